package programs

import (
	"slices"
	"strings"
)

// Wild forms are templates for program text that use the whole language and mix kinds of values, so many of
// them are refused at run time. In addition to the placeholders of Writer.form, they use $E for an expression
// of any kind, $Y for bytes, $V for a variable to assign, $H for a huge number, and $F for a function. $a and
// $b bring the columns of the table a or b into scope for the rest of the template.

// forms holds templates for generating random contract code: the templates that are valid in the first
// edition, and the templates that the second edition adds.
type forms struct{ first, second []string }

var wildNumbers = forms{[]string{
	"($N * $N)", "($N % $N)", "(- $N)", "($N + $N * $N - $N)", "999999999999999999", "-0.000000000000000007", "($H * $N)",
	"abs($N)", "floor($N)", "ceil($N)", "sign($N)", "round($N)", "round($N, $N)", "least($N, $N, $N)", "greatest($N, $N)", "instr($T, $T)",
	"ifnull($N, $N)", "nullif($N, $N)", "coalesce(NULL, $N, $E, $N)", "iif($C, $N, $N)", "signed_at()", "nowhere", "r.n",
	"CASE $N WHEN $N THEN $N WHEN $N THEN $E END", "CASE $T WHEN $T THEN $N ELSE $N END", "CASE WHEN $C THEN $N WHEN $C THEN $N END",
	"CASE WHEN $C THEN $N WHEN TRUE THEN $N WHEN $C THEN $N ELSE $E END", "CAST($E AS DECIMAL(4, 1))", "CAST($E AS INTEGER)",
	"(SELECT $N)", "(SELECT $a$N FROM a WHERE id = $N AND $C)", "(SELECT$a count(*) FROM a WHERE $C AND $C AND $C)",
	"(SELECT$a sum($N) + count(DISTINCT $E) FROM a WHERE $N $O n)", "(SELECT$b avg($N) FROM b WHERE no BETWEEN $N AND $N)",
	"(SELECT$a max($N) FROM a GROUP BY $E HAVING count(*) $O sum($N) ORDER BY 1 LIMIT 1)",
	"(SELECT$a DISTINCT $N FROM a ORDER BY $E DESC LIMIT 1 OFFSET $N)", "(SELECT n FROM a ORDER BY s, id DESC LIMIT $N)",
	"(SELECT$a$b count($N) FROM a LEFT JOIN b ON $C AND no $O $N WHERE $C)", "(SELECT$a$b min($N) FROM a, b WHERE $C AND $T = k)",
	"(SELECT count(*) FROM a AS l JOIN a AS r ON r.id = l.n + $N WHERE l.n NOT BETWEEN $N AND r.stock)",
	"(SELECT $N UNION SELECT$a $N FROM a WHERE $C ORDER BY 1 LIMIT 1)", "(SELECT * FROM a WHERE id = $N)", "(SELECT 1 FROM missing)",
	"(SELECT 1 FROM a WHERE count(*) $O $N)", "(SELECT count(*) FROM a WHERE n = (SELECT 1 FROM missing))",
}, []string{"[$E, $N, $E][$N]", "block_height()", "file_size($E)", "length($Y)"}}

var wildTexts = forms{[]string{
	"($T || $T || $T)", "lower($T)", "trim($T, $T)", "replace($T, $T, $T)", "char($N + 65)", "substr($T, $N, $N)", "CAST($E AS TEXT)",
	"NULL", "'p%'", "'a text that is long enough to cost a step of its own whenever it is read'", "CASE WHEN $C THEN $T ELSE $T END",
	"(SELECT$b max($T) FROM b WHERE $C)",
}, []string{"self()", "hex($Y)"}}

var wildConditions = forms{[]string{
	"($C AND $C)", "($C OR $C)", "($C AND $C OR $C)", "(NOT $C)", "TRUE", "FALSE", "NULL", "($N IS $N)", "($E IS NOT $E)", "(($C) = ($C))",
	"($N BETWEEN $N AND $N)", "($T NOT BETWEEN $T AND $T)", "($N BETWEEN $N AND $N BETWEEN FALSE AND ($C))", "($T NOT LIKE $T)",
	"($N NOT IN ($N, $E, $N))", "($N IN ())", "($N NOT IN (SELECT$a $N FROM a WHERE $C))", "EXISTS (SELECT$a$b * FROM a JOIN b ON $C)",
	"CASE WHEN $C THEN $C ELSE $C END",
}, []string{"($N NOT IN $L)", "($N IN coalesce($E, $L))", "may($T, 'write')", "($Y $O $Y)", "verify_ed25519($Y, $Y, $Y)"}}

var wildBytes = forms{[]string{"x'00ff'", "CAST($T AS BYTES)", "unhex($T)", "key_of($T)", "($Y || $Y)"}, nil}

var wildStatements = forms{[]string{
	"LET $V = $N", "LET $V = $N + $N", "LET $V = $N $O $N", "LET $V = $T || $E", "REQUIRE $C", "REQUIRE $C ELSE $E", "CALL $F($N, $T)",
	"CALL self.$F($E, $T)", "CALL self.f0(1)", "CALL other.f()", "EMIT noted($E, $E, $E)", "IF $C THEN\n$BEND IF",
	"IF $C THEN ELSEIF $C THEN\n$BELSEIF $C THEN RETURN $E; END IF", "IF $C THEN\n$BELSE EMIT otherwise();\n$BEND IF",
	"FOR r IN (SELECT * FROM a WHERE n $O $N) LOOP\n$BEND LOOP", "FOR r IN (SELECT b.*, $N AS n FROM b) LOOP\n$BEND LOOP",
	"FOR r IN (SELECT$a count(*) AS n FROM a GROUP BY s ORDER BY sum($N)) LOOP EMIT grouped(r.n); END LOOP",
	"INSERT INTO a (id, n) VALUES ($K + 5, $E), ($K + 9, $E)", "INSERT INTO missing (id) VALUES ($N)", "INSERT INTO a (id) SELECT 1, $N",
	"UPDATE a$a SET n = $N, s = $T WHERE $C AND $C", "UPDATE a SET n = $N, id = 1", "UPDATE a SET nowhere = 1 WHERE id = $N",
	"DELETE FROM b$b WHERE $C", "DELETE FROM a WHERE id BETWEEN $N AND $N",
}, []string{
	"IF $C THEN RETURN; END IF", "CALL x.f0(1, 'p')", "TRY\n$BCATCH END TRY", "TRY\n$BRETURN $E; CATCH\n$BEND TRY",
	"FOR i IN $N..$N LOOP LET i = i + $N;\n$BEMIT round(i); END LOOP", "FOR e IN coalesce($E, $L) LOOP\n$BLET $V = e; END LOOP",
	"FOR i IN 999999999999999998..1000000000000000001 LOOP LET $V = i; END LOOP", "FOR i IN 1.0..3.00 LOOP LET $V = i; END LOOP",
	"SEND shop.c.f($E) WITHIN $N BLOCKS",
}}

// isWildNow randomly decides whether the next piece of program text comes from a wild template, which mixes
// kinds of values and so is often refused at run time.
func (w *Writer) isWildNow() bool { return w.IsWild && w.IntN(2) == 0 }

// wildExpr generates an expression from one of the templates in f, which use the whole language and mix kinds
// of values. Occasionally it generates an expression of any kind instead.
func (w *Writer) wildExpr(depth int, f forms) string {
	if w.IntN(25) == 0 {
		return w.anyExpr(depth)
	}
	return w.form(depth, f.first, f.second...)
}

func (w *Writer) anyExpr(depth int) string {
	return w.form(depth, []string{"$N", "$N", "$N", "$T", "($C)"}, "$L", "$Y")
}

// fillWild returns the source text that replaces a placeholder letter in a program template. It handles the
// letters that only the templates in this file use.
func (w *Writer) fillWild(letter byte, depth int) string {
	switch letter {
	case 'E':
		return w.anyExpr(depth)
	case 'Y':
		if depth <= 0 {
			return wildBytes.first[0]
		}
		return w.form(depth-1, wildBytes.first)
	case 'H': // its product with most numbers has too many digits
		return strings.Repeat("9", 1000)
	case 'V':
		return w.pick("x", "x", "y", w.name())
	case 'F':
		return "f" + w.pick("0", "0", "1", "2", "3")
	case 'a':
		w.numbers, w.texts = append(slices.Clip(w.numbers), "id", "n", "a.stock"), append(slices.Clip(w.texts), "s")
	case 'b':
		w.numbers, w.texts = append(slices.Clip(w.numbers), "no", "b.v"), append(slices.Clip(w.texts), "k")
	}
	return ""
}
