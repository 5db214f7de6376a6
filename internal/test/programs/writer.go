package programs

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"aergo/contract/lang"
)

// Functions is the number of random functions in a program. They are named f0, f1 and so on, and have the
// parameters x INTEGER and y TEXT.
const Functions = 4

const tables = `CREATE TABLE a (id INTEGER PRIMARY KEY, n INTEGER, s TEXT, stock INTEGER);
CREATE TABLE b (k TEXT, no INTEGER, v DECIMAL, PRIMARY KEY (k, no));
CREATE FUNCTION fill() AS
  INSERT INTO a (id, n, s, stock) VALUES (0, 3, 'p', 1), (1, NULL, 'q', 0), (3, 1, 'p', 4), (4, 3, NULL, 2);
  INSERT INTO b (k, no, v) VALUES ('p', 0, 1.5), ('p', 2, 1.50), ('q', 1, NULL), ('q', 2, 3);
END;
`

// Writer generates random contracts. Most of their calls execute many statements before they are refused, if
// they are refused at all. Each contract has a function named fill that inserts some rows.
type Writer struct {
	*rand.Rand
	Edition int
	IsWild  bool // take half of the forms from wild.go

	function int      // the index of the function being written
	numbers  []string // the numeric variables and columns in scope
	texts    []string
	names    int // the number of names generated so far
}

// Program returns the source of a random program.
func (w *Writer) Program() string {
	source := []string{tables}
	for w.function = range Functions {
		w.numbers, w.texts = []string{"x"}, []string{"y"}
		head := "(x INTEGER, y TEXT)"
		if w.isWildNow() {
			head = w.form(0, []string{head, "(x DECIMAL, y ANY)"}, head+" RETURNS INTEGER")
		}
		body := w.statements(2)
		if !w.isWildNow() {
			body += "RETURN " + w.number(2) + "; "
		}
		source = append(source, fmt.Sprintf("CREATE FUNCTION f%d%s AS\n%sEND;\n", w.function, head, body))
	}
	return strings.Join(source, "")
}

// Arguments returns random arguments for any of the generated functions.
func (w *Writer) Arguments() []lang.Value {
	return []lang.Value{lang.OfInt(int64(w.IntN(6))), lang.OfText(w.pick("p", "q", "self"))}
}

func (w *Writer) pick(among ...string) string { return among[w.IntN(len(among))] }

func (w *Writer) name() string {
	w.names++
	return fmt.Sprint("v", w.names)
}

// form picks a template from first or, in the second edition, also from second, and fills in its
// placeholders: $N for a number, $K for a key, $T for a text, $C for a condition, $L for a list, $B for a
// body, and $O for an operator.
func (w *Writer) form(depth int, first []string, second ...string) string {
	if w.Edition > 1 {
		first = slices.Concat(first, second)
	}
	return w.fill(w.pick(first...), depth)
}

func (w *Writer) fill(form string, depth int) string {
	numbers, texts := w.numbers, w.texts
	defer func() { w.numbers, w.texts = numbers, texts }()

	parts := strings.Split(form, "$")
	var out strings.Builder
	out.WriteString(parts[0])
	for _, part := range parts[1:] {
		switch part[0] {
		case 'N':
			out.WriteString(w.number(depth - 1))
		case 'K':
			out.WriteString("CAST(" + w.number(depth-1) + " AS INTEGER)")
		case 'T':
			out.WriteString(w.text(depth - 1))
		case 'C':
			out.WriteString(w.condition(depth - 1))
		case 'L':
			out.WriteString(w.form(depth-1, []string{"[$N, $N]", "[1, 2, 4]", "[SELECT id FROM a WHERE n $O $N]", "([$N] || [0])"}))
		case 'B':
			out.WriteString(w.statements(depth - 1))
		case 'O':
			out.WriteString(w.pick("=", "=", "<", "<=", ">", ">=", "<>"))
		default:
			out.WriteString(w.fillWild(part[0], depth))
		}
		out.WriteString(part[1:])
	}
	return out.String()
}

func (w *Writer) number(depth int) string {
	if depth <= 0 || w.IntN(3) == 0 {
		return w.pick(w.pick(w.numbers...), w.pick(w.numbers...), "0", "1", "2", "3", w.pick("4", "1.5", "3.0", "NULL"))
	}
	if w.isWildNow() {
		return w.wildExpr(depth, wildNumbers)
	}
	return w.form(depth, []string{
		"($N + $N)", "($N - $N)", "($N * 9007199254740993 % 5)", "($N / $N)", "round($N / 7, 2)", "coalesce($N, $N)", "length($T)",
		"CASE WHEN $C THEN $N ELSE $N END", "(SELECT n FROM a WHERE id = $N)",
		"(SELECT id FROM a WHERE id = $N)", "(SELECT 2 FROM a WHERE id = $N)",
		"(SELECT count(*) FROM a WHERE n $O $N AND $C)", "(SELECT max(n) FROM a WHERE s = $T)", "(SELECT min(v) FROM b WHERE $N $O no)",
		"(SELECT id FROM a WHERE n BETWEEN $N AND $N ORDER BY n DESC, s LIMIT 1)", "(SELECT no FROM b WHERE k = $T ORDER BY v LIMIT 1 OFFSET 1)",
		"(SELECT sum(v) FROM a JOIN b ON k = s AND no $O n WHERE id $O $N)", "(SELECT no FROM a LEFT JOIN b ON k = $T AND no = 2 WHERE id = $N)",
		"(SELECT count(*) FROM a WHERE n $O (SELECT max(no) FROM b WHERE k = s))",
		"(SELECT 1 FROM a WHERE id = $N UNION ALL SELECT 2 FROM a WHERE id = $N)",
		"(SELECT count(*) FROM a WHERE id = $N AND id = $N)",
	}, "$L[$N]", "length($L)", "(block_time() % 7)")
}

func (w *Writer) text(depth int) string {
	if depth <= 0 || w.IntN(2) == 0 {
		return w.pick(w.pick(w.texts...), "'p'", "'q'", "'é'")
	}
	if w.isWildNow() {
		return w.wildExpr(depth, wildTexts)
	}
	return w.form(depth, []string{"($T || $N)", "substr($T, 1, 1)", "caller()", "(SELECT s FROM a WHERE id = $N)", "upper($T)"},
		"substr(hex(sha256($T)), 1, 4)", "hex(keccak256($T))", "CAST(CAST($T AS BYTES) AS TEXT)")
}

func (w *Writer) condition(depth int) string {
	if depth <= 0 {
		return w.fill("$N $O $N", 0)
	}
	if w.isWildNow() {
		return w.wildExpr(depth, wildConditions)
	}
	return w.form(depth+1, []string{"$N $O $N",
		"$T $O $T", "$N IS NULL", "$N IS NOT NULL", "$N IN (SELECT id FROM a WHERE id = $N)", "$N IN ($N, $N)",
		"EXISTS (SELECT 1 FROM b WHERE k = $T AND no = $N)", "NOT EXISTS (SELECT 1 FROM a WHERE id = $N)", "($N = 1 OR $N > 1)", "$T LIKE 'p%'",
	}, "$N IN $L", "has_role($T, 'teller')")
}

func (w *Writer) statements(depth int) (out string) {
	numbers, texts := w.numbers, w.texts
	for range 1 + w.IntN(3) {
		out += w.statement(depth) + ";\n"
	}
	if depth < 2 {
		w.numbers, w.texts = numbers, texts
	}
	return out
}

func (w *Writer) statement(depth int) string {
	switch n := w.IntN(10); {
	case depth > 0 && w.isWildNow():
		return w.form(depth, wildStatements.first, wildStatements.second...)
	case n < 2:
		return w.let()
	case n < 5 && depth > 0:
		return w.compound(depth)
	}
	return w.form(3, []string{
		"REQUIRE $C OR $C ELSE 'no: ' || $T", "EMIT happened($N, $T)", "IF $C THEN RETURN $N; END IF",
		"INSERT INTO a (id, n, s, stock) VALUES (coalesce($K, 9) + 2, $K, $T, 1)",
		"INSERT INTO b (k, no, v) SELECT 'r', id, 1 / n FROM a WHERE id = $N",
		"UPDATE a SET stock = stock - $K WHERE id = $N", "UPDATE a SET n = $K WHERE n $O $N AND s $O $T",
		"UPDATE b SET v = $N WHERE k = $T AND no = $N",
		"UPDATE a SET n = 1 / 0 WHERE id = $N + 4", "DELETE FROM a WHERE id = $N", "DELETE FROM b WHERE k = $T AND v $O $N",
	})
}

// let returns a LET statement that sets a new or existing variable to a number, or to the result of calling
// an earlier function.
func (w *Writer) let() string {
	name, to := w.pick("x", w.name()), w.number(2)
	if w.function > 0 && w.IntN(2) == 0 {
		contract := w.pick("", "self.")
		if w.Edition > 1 {
			contract = w.pick("", "self.", "y.")
		}
		to = fmt.Sprintf("CALL %sf%d%s", contract, w.IntN(w.function), w.fill("($K, $T)", 1))
	}
	w.numbers = append(slices.Clip(w.numbers), name)
	return "LET " + name + " = " + to
}

func (w *Writer) compound(depth int) string {
	numbers, texts, name := w.numbers, w.texts, w.name()
	defer func() { w.numbers, w.texts = numbers, texts }()

	var head string
	switch w.IntN(2 + 3*(w.Edition-1)) {
	case 0:
		return w.fill("IF $C THEN\n$BELSEIF $C THEN\n$BELSE EMIT otherwise();\n$BEND IF", depth)
	case 1:
		head = w.fill("FOR "+name+" IN (SELECT id, s FROM a WHERE "+w.pick("id", "n")+" $O $N ORDER BY n LIMIT 3) LOOP\n", 2)
		w.numbers, w.texts = append(slices.Clip(numbers), name+".id"), append(slices.Clip(texts), name+".s")
	case 2:
		head = w.fill("FOR "+name+" IN "+w.pick("$L", "1..$K % 4")+" LOOP\n", 2)
		w.numbers = append(slices.Clip(numbers), name)
	default:
		head = w.fill("TRY\n$BCATCH ("+name+")\nEMIT caught("+name+");\n", depth)
		return head + w.statements(depth-1) + "END TRY"
	}
	return head + w.statements(depth-1) + "END LOOP"
}
