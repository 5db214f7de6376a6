package resolver

import (
	"slices"
	"strconv"
	"strings"

	"aergo/internal/lists"
)

// origin is the source of a value that a rule reads: base, ours, theirs, author, tx or cell.
type origin uint8

const (
	fromBase origin = iota
	fromOurs
	fromTheirs
	fromAuthor
	fromTx
	fromCell
	originCount = iota
)

var originNames = [originCount]string{"base", "ours", "theirs", "author", "tx", "cell"}

// originColumns lists the columns that a rule can read from author, tx and cell, the three sources of values
// that are not table rows.
var originColumns = [originCount][]string{
	fromAuthor: {"name", "key", "roles"},
	fromTx:     {"time"},
	fromCell:   {"table_name", "row_key", "field"},
}

func originOf(name string) (origin, bool) {
	i := slices.IndexFunc(originNames[:], func(n string) bool { return strings.EqualFold(n, name) })
	return origin(max(i, 0)), i >= 0
}

// ref is a value that a rule reads, bound to a parameter of its statement.
type ref struct {
	origin origin
	column string // empty for the cell's own value
	// integerOpAt is the source offset of an operator on this value that would treat a decimal as a float, or
	// compare it as text. It is -1 if there is no such operator.
	integerOpAt int
	integerOp   string // the operator at integerOpAt
}

func (r ref) String() string {
	if r.column == "" {
		return originNames[r.origin]
	}
	return originNames[r.origin] + "." + r.column
}

// rewriter turns a rule's body into an SQL statement. Each reference to a value becomes a parameter that is
// padded to the same length, so that offsets in the statement map to offsets in the source. If the body names
// base, ours or theirs in a FROM clause, they become tables instead.
type rewriter struct {
	source     []byte
	rule       *Rule
	out        []byte
	usesTables bool
	isTable    []bool   // by token: whether it names a table
	calls      []string // the function name for each open parenthesis
}

func (r *Rule) rewrite(source []byte) error {
	end := r.body[len(r.body)-1].end
	w := &rewriter{source: source, rule: r, out: []byte(string(source[r.offset:end]))}
	if err := w.checkCommonTables(); err != nil {
		return err
	}
	w.findTables()
	for i := 0; i < len(r.body); i++ {
		t := r.body[i]
		switch {
		case t.is(source, "("):
			name := ""
			if i > 0 && r.body[i-1].kind == tokenWord {
				name = strings.ToLower(r.body[i-1].text(source))
			}
			w.calls = append(w.calls, name)
		case t.is(source, ")"):
			w.calls = w.calls[:len(w.calls)-1]
		case t.is(source, "collate"):
			if name := strings.ToLower(w.at(i + 1).name(source)); !slices.Contains(collations[:], name) {
				return errorAtOffset(t.start, "expected COLLATE, followed by one of %s", strings.Join(collations[:], ", "))
			}
			i++
		case t.kind == tokenWord:
			n, err := w.rewriteWord(i)
			if err != nil {
				return err
			}
			i += n
		}
	}
	for _, ref := range r.refs {
		if ref.column != "" && ref.origin <= fromTheirs && !slices.Contains(r.columns, ref.column) {
			r.columns = append(r.columns, ref.column)
		}
	}
	slices.Sort(r.columns)
	head, tail := "SELECT (", "\n)"
	if w.usesTables {
		var err error
		if head, tail, err = w.frame(); err != nil {
			return err
		}
	}
	r.text = head + string(w.out) + tail
	r.shift = len(head) - r.offset
	return nil
}

// at returns the body's token with index i, or the zero token if i is out of range.
func (w *rewriter) at(i int) token {
	if i < 0 || i >= len(w.rule.body) {
		return token{}
	}
	return w.rule.body[i]
}

func (w *rewriter) is(i int, what ...string) bool {
	return slices.ContainsFunc(what, func(s string) bool { return w.at(i).is(w.source, s) })
}

// rewriteWord replaces the word at index i of the body with a parameter, if it begins a reference to a value.
// It returns the number of following tokens that belong to the reference.
func (w *rewriter) rewriteWord(i int) (int, error) {
	t := w.at(i)
	o, known := originOf(t.text(w.source))
	if !known || w.is(i-1, ".") || w.is(i+1, "(") {
		return 0, nil
	}
	if !w.is(i+1, ".") {
		if o > fromTheirs || w.isTable[i] {
			return 0, nil
		}
		if w.is(i-1, "as") {
			return 0, errorAtOffset(t.start, "%s is a reserved name; choose another", t.text(w.source))
		}
		return 0, w.replace(i, i, ref{origin: o})
	}
	c := w.at(i + 2)
	if w.is(i+2, "*") {
		return 0, errorAtOffset(c.start, "* cannot be used here; list the columns that you need")
	}
	if c.kind != tokenWord && c.kind != tokenQuoted {
		return 0, errorAtOffset(t.start, "expected a name after %s and the dot", originNames[o])
	}
	if w.is(i+3, ".") {
		return 0, errorAtOffset(c.start, `quote a name that contains a dot, as in %s."a.b"`, originNames[o])
	}
	name := c.name(w.source)
	if columns := originColumns[o]; columns != nil {
		name = strings.ToLower(name)
		if !slices.Contains(columns, name) {
			return 0, errorAtOffset(c.start, "%s has no %s, only %s", originNames[o], name, strings.Join(columns, ", "))
		}
	} else if name == "" {
		return 0, errorAtOffset(c.start, "the name is empty")
	}
	return 2, w.replace(i, i+2, ref{origin: o, column: name})
}

// replace replaces the tokens from first to last with the parameter for v.
func (w *rewriter) replace(first, last int, v ref) error {
	v.integerOpAt = -1
	pos := slices.IndexFunc(w.rule.refs, func(r ref) bool { return r.origin == v.origin && r.column == v.column })
	if pos < 0 {
		pos = len(w.rule.refs)
		if pos == maxRefs {
			return errorAtOffset(w.at(first).start, "the rule reads more than %d values", maxRefs)
		}
		w.rule.refs = append(w.rule.refs, v)
	}
	r := &w.rule.refs[pos]
	if r.integerOpAt < 0 {
		r.integerOpAt, r.integerOp = w.integerOperator(first, last)
	}
	if w.usesTables {
		return nil
	}
	from, to := w.at(first).start-w.rule.offset, w.at(last).end-w.rule.offset
	for i := from; i < to; i++ {
		if w.out[i] != '\n' {
			w.out[i] = ' '
		}
	}
	copy(w.out[from:to], "?"+strconv.Itoa(pos+1))
	return nil
}

// integerOperator checks whether the tokens with the indexes first through last are an operand of an operator
// that works only on integers, or an argument of min or max. It returns the source offset and the name of
// that operator or function. The offset is -1 if there is none.
func (w *rewriter) integerOperator(first, last int) (int, string) {
	for _, i := range []int{first - 1, last + 1} {
		if w.is(i, "+", "-", "*", "/", "%", "<", ">", "<=", ">=", "between") {
			return w.at(i).start, w.at(i).text(w.source)
		}
	}
	if n := len(w.calls); n > 0 && (w.calls[n-1] == "min" || w.calls[n-1] == "max") && w.is(first-1, "(", ",") && w.is(last+1, ")", ",") {
		return w.at(first).start, w.calls[n-1]
	}
	return -1, ""
}

// findTables sets w.isTable for each token in the rule's body that uses one of the rule's inputs, such as
// base or ours (see [origin]), as a table in a FROM clause.
func (w *rewriter) findTables() {
	w.isTable = make([]bool, len(w.rule.body))
	inFrom := []bool{false} // one entry per open parenthesis
	for i, t := range w.rule.body {
		last := len(inFrom) - 1
		switch {
		case w.is(i, "("):
			inFrom = append(inFrom, false)
		case w.is(i, ")"):
			inFrom = inFrom[:last]
		case w.is(i, "from", "join"):
			inFrom[last] = true
		case w.is(i, "select", "where", "group", "having", "order", "limit", "on", "values", "union", "except", "intersect"):
			inFrom[last] = false
		case t.kind == tokenWord && inFrom[last] && w.is(i-1, "from", "join", ",") && !w.is(i+1, ".", "("):
			_, w.isTable[i] = originOf(t.text(w.source))
			w.usesTables = w.usesTables || w.isTable[i]
		}
	}
}

// frame returns the SQL that precedes and follows a rule's body if the body uses base, ours, theirs or
// another [origin] as a table. Each origin becomes a one-row table with the columns that the rule reads. The
// conflicting cell's value is in a column that has the same name as the table. The tables are also in scope
// without a FROM clause.
func (w *rewriter) frame() (head, tail string, err error) {
	var defined, named []string
	for o := range origin(originCount) {
		var columns, parameters []string
		for i, r := range w.rule.refs {
			if r.origin == o {
				name := r.column
				if name == "" {
					name = originNames[o]
				}
				if slices.ContainsFunc(columns, func(c string) bool { return strings.EqualFold(c, quote(name)) }) {
					return "", "", errorAtOffset(w.rule.offset,
						"%s differs from another column only in case, so the rule cannot use %s in FROM", r, originNames[o])
				}
				columns = append(columns, quote(name))
				parameters = append(parameters, "?"+strconv.Itoa(i+1))
			}
		}
		if columns == nil {
			if o > fromTheirs {
				continue
			}
			columns, parameters = []string{quote(originNames[o])}, []string{"NULL"}
		}
		defined = append(defined, originNames[o]+"("+strings.Join(columns, ",")+") AS (SELECT "+strings.Join(parameters, ",")+")")
		named = append(named, originNames[o])
	}
	return "WITH " + strings.Join(defined, ", ") + " SELECT (", "\n) FROM " + strings.Join(named, ", "), nil
}

func quote(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// checkCommonTables collects the names that WITH defines, and bounds the number of times that SQLite would
// expand them: each use is a copy, and nested copies multiply.
func (w *rewriter) checkCommonTables() error {
	selects := 0
	for i, t := range w.rule.body {
		if w.is(i, "select", "values") {
			selects++
			if selects > maxSelects {
				return errorAtOffset(t.start, "more than %d SELECTs in a rule", maxSelects)
			}
		}
		if name := strings.ToLower(t.name(w.source)); w.isCommonTableName(i) && !slices.Contains(w.rule.commonTables, name) {
			if _, known := originOf(name); known || isSQLiteTable(name) {
				return errorAtOffset(t.start, "%s is a reserved name; choose another", name)
			}
			if len(w.rule.commonTables) == maxSelects {
				return errorAtOffset(t.start, "WITH defines more than %d names", maxSelects)
			}
			w.rule.commonTables = append(w.rule.commonTables, name)
		}
	}
	copies := 1
	for _, name := range w.rule.commonTables {
		uses := lists.Count(w.rule.body, func(t token) bool {
			return (t.kind == tokenWord || t.kind == tokenQuoted) && strings.EqualFold(t.name(w.source), name)
		})
		copies *= uses
		if copies > maxCopies {
			return errorAtOffset(w.rule.offset, "the names defined by WITH refer to each other too often")
		}
	}
	return nil
}

// isCommonTableName reports whether the body's token with index i is a name that WITH defines: it is followed
// by an optional column list, AS and a parenthesis.
func (w *rewriter) isCommonTableName(i int) bool {
	if k := w.at(i).kind; k != tokenWord && k != tokenQuoted {
		return false
	}
	i++
	if w.is(i, "(") {
		for i++; w.at(i).kind == tokenWord || w.at(i).kind == tokenQuoted || w.is(i, ","); {
			i++
		}
		i++ // skip the closing parenthesis; anything else fails the test for AS
	}
	if !w.is(i, "as") {
		return false
	}
	for i++; w.is(i, "not", "materialized"); {
		i++
	}
	return w.is(i, "(")
}

// isSQLiteTable reports whether a name belongs to a table of SQLite's own.
func isSQLiteTable(name string) bool {
	return slices.ContainsFunc([]string{"sqlite_", "pragma_", "json_", "generate_series"}, func(s string) bool {
		return strings.HasPrefix(name, s)
	})
}
