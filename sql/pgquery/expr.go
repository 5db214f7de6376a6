package pgquery

import (
	"slices"
	"strconv"
	"strings"

	"aergo/internal/lists"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// expr is a compiled expression.
type expr struct {
	typ    pgtype.Type
	mod    pgtype.Mod
	fields []pgtype.Field // the fields of a record or of an array of records, if known
	eval   func() value
	// evalStored is like eval, but may give an Exception. It is set only for a subquery.
	evalStored func() value

	uses        frames // the frames that the expression reads
	size        int    // the number of operations per evaluation, excluding subqueries
	subqueries  int    // the number of correlated subqueries
	isVolatile  bool   // each evaluation may give a different value
	isLiteral   bool   // the expression consists only of literals
	isLoose     bool   // a computed text that takes its type from its context; see additions.go
	isAny       bool   // a loose text that stands for a stored value of any type; see anyvalues.go
	isRow       bool   // a record whose fields are args
	ignoresCase bool   // see Column.IgnoresCase
	param       int    // n for a parameter $n whose type is unknown; otherwise 0

	// frame and at are set if the expression is a plain read of frame.row[at].
	frame *frame
	at    int

	args     []*expr // the operands; nil for a literal, a value of a frame or a subquery
	operator string  // the operator applied to args, or widening; otherwise empty

	conjuncts  []*expr     // the operands, if the expression is an AND
	disjuncts  []*expr     // the operands, if the expression is an OR
	comparison *comparison // set if the expression can drive a search or a hash join
}

// widening is the value of expr.operator for a conversion from an integer to a numeric.
const widening = "::numeric"

// comparison is a condition of the form left operator right, with the operands converted.
type comparison struct {
	operator    string // as in Term.Operator
	left, right *expr
	element     pgtype.Type // the element type of right, for "in"
	hasLiterals bool        // right is a list of literals
	isImplied   bool        // the comparison follows from the condition, which may be stricter
}

func constant(t pgtype.Type, v value) *expr {
	return &expr{typ: t, mod: pgtype.NoMod, isLiteral: true, eval: func() value { return v }}
}

// derive returns an expression of type t whose value the function eval computes from the operands args. The
// expression inherits properties of its operands, such as being volatile.
func derive(t pgtype.Type, eval func() value, args ...*expr) *expr {
	x := &expr{typ: t, mod: pgtype.NoMod, eval: eval, args: args, isLiteral: len(args) > 0}
	for _, a := range args {
		x.uses = x.uses.union(a.uses)
		x.isVolatile = x.isVolatile || a.isVolatile
		x.isLiteral = x.isLiteral && a.isLiteral
		x.size += 1 + a.size
		x.subqueries += a.subqueries
	}
	if x.size > maxNodes { // an operand that is used twice can double the size at each level
		panic(errorf(pgparse.CodeLimit, "an expression has more than %d operations", maxNodes))
	}
	return x
}

// isStable reports whether an expression has one value throughout the statement.
func (x *expr) isStable() bool { return len(x.uses) == 0 && !x.isVolatile }

// column returns the description of a column that has the values of an expression.
func (x *expr) column(name string) Column {
	return Column{Name: name, Type: x.typ, Mod: x.mod, fields: x.fields, IgnoresCase: x.ignoresCase, isLoose: x.isLoose, IsAny: x.isAny}
}

// fold makes a computed expression charge its results to the memory budget. If the expression is stable, its
// value is computed once and cached.
func (c *compiler) fold(x *expr) *expr {
	x = c.chargeResults(x)
	if !x.isStable() {
		return x
	}
	var v value
	eval, isKnown := x.eval, false
	x.eval = func() value {
		if !isKnown {
			v = eval()
			isKnown = true
		}
		return v
	}
	if x.isLiteral && c.guarded == 0 {
		c.constants = append(c.constants, x)
	}
	return x
}

func (c *compiler) exprs(list []*pgparse.Expr, sc *scope) []*expr {
	return lists.Map(list, func(e *pgparse.Expr) *expr { return c.expr(e, sc) })
}

func evalAll(dst []value, all []*expr) []value {
	dst = dst[:0]
	for _, x := range all {
		dst = append(dst, x.eval())
	}
	return dst
}

func typesOf(all []*expr) []pgtype.Type {
	return lists.Map(all, func(x *expr) pgtype.Type { return x.typ })
}

// expr compiles an expression.
func (c *compiler) expr(e *pgparse.Expr, sc *scope) *expr {
	c.countNode(len(e.Args))
	if sc.output != nil && e.Op != pgparse.Column {
		if x := c.groupKey(e, sc); x != nil {
			return x
		}
	}

	switch e.Op {
	case pgparse.Null:
		return constant(pgtype.Unknown, nil)
	case pgparse.Bool:
		return constant(pgtype.Bool, e.Text == "true")
	case pgparse.Number:
		v, t, err := pgtype.ParseNumber(e.Text)
		check(err)
		return constant(t, v)
	case pgparse.String:
		return constant(pgtype.Unknown, e.Text)
	case pgparse.Param:
		return c.parameter(e.N)
	case pgparse.Column:
		return c.columnRef(e, sc)
	case pgparse.Star:
		return c.wholeRow(e, sc)
	case pgparse.Field:
		return c.field(c.expr(e.Args[0], sc), e.Text)
	case pgparse.Index, pgparse.Slice:
		return c.subscript(e, sc)
	case pgparse.Call:
		return c.call(e, sc)
	case pgparse.Cast:
		return c.cast(e, sc)
	case pgparse.Collate:
		return c.collate(c.expr(e.Args[0], sc), e.Text)
	case pgparse.Case:
		return c.caseExpr(e, sc)
	case pgparse.Array:
		return c.array(e, sc, 0)
	case pgparse.Row:
		return c.row(e, sc)
	case pgparse.Subquery:
		return c.scalarSubquery(e.Query, sc)
	case pgparse.Default:
		panic(errorf(pgparse.CodeSyntax, "DEFAULT is not allowed in this context"))
	case pgparse.Bits:
		panic(pgparse.Unsupported("bit strings").WithHint(`write bytes as '\x00ff'::bytea`))
	}
	return c.predicate(e, sc)
}

func (c *compiler) parameter(n int) *expr {
	if n > len(c.Params) || len(c.views) > 0 {
		panic(errorf(pgparse.CodeNoParameter, "there is no parameter $%d", n))
	}
	x := &expr{typ: c.Params[n-1], mod: pgtype.NoMod, eval: func() value { return c.Values[n-1] }}
	if x.typ == 0 || x.typ == pgtype.Unknown {
		x.typ, x.param = pgtype.Unknown, n
	}
	return x
}

// collate implements COLLATE. It accepts only collations that sort by bytes, because all text is sorted that
// way.
func (c *compiler) collate(x *expr, name string) *expr {
	if !slices.Contains([]string{"C", "POSIX", "default", "ucs_basic", "C.utf8"}, name) {
		panic(unsupported("the collation %q", name))
	}
	if x.typ != pgtype.Unknown && x.typ.Info().Category != "S" && x.typ.Element().Info().Category != "S" {
		panic(errorf(pgparse.CodeTypeMismatch, "collations are not supported by type %s", x.typ))
	}
	return x
}

// guard calls compile for a part of an expression that may never be evaluated, such as a branch of CASE.
// Constants in that part are not evaluated in advance, so they cannot raise errors early.
func (c *compiler) guard(compile func()) {
	c.guarded++
	compile()
	c.guarded--
}

// shareEvaluation lets several comparisons share one evaluation of x. It returns an expression, held, and a
// function, set. Each call of set evaluates x, and held evaluates to the latest result.
func shareEvaluation(x *expr) (held *expr, set func()) {
	if x.isStable() || x.frame != nil {
		return x, func() {}
	}
	var v value
	held = derive(x.typ, func() value { return v }, x)
	held.mod, held.fields = x.mod, x.fields
	return inheritAny(held, x), func() { v = x.eval() }
}

func (c *compiler) caseExpr(e *pgparse.Expr, outer *scope) *expr {
	sc := outer.withoutSets("CASE")
	var operand *expr
	set := func() {}
	if e.Args[0] != nil {
		operand, set = shareEvaluation(c.resolveUnknown(c.expr(e.Args[0], sc)))
	}

	var tests []*expr
	results := []*expr{constant(pgtype.Unknown, nil)} // ELSE comes first, as it does when Postgres picks the type
	c.guard(func() {
		for i := 1; i+1 < len(e.Args); i += 2 {
			test := c.expr(e.Args[i], sc)
			if operand != nil {
				test = c.operator("=", operand, test)
			}
			tests = append(tests, c.boolean(test, "CASE/WHEN"))
			results = append(results, c.expr(e.Args[i+1], sc))
		}
		if otherwise := e.Args[len(e.Args)-1]; otherwise != nil {
			results[0] = c.expr(otherwise, sc)
		}
		c.unify("CASE", results)
	})

	return inheritFromBranches(results, derive(results[0].typ, func() value {
		set()
		for i, test := range tests {
			if isTrue(test.eval()) {
				return results[i+1].eval()
			}
		}
		return results[0].eval()
	}, slices.Concat(tests, results)...))
}

// withoutSets returns the scope for the operands of a construct that allows no set-returning functions.
func (sc *scope) withoutSets(construct string) *scope {
	if sc.sets == nil {
		return sc
	}
	out := *sc
	out.sets, out.clause = nil, construct
	return &out
}

// inheritFromBranches completes and returns x, an expression such as CASE that takes the value of one of its
// branches. x gets the branches' type modifier if they all have the same, and their record fields if any are
// known.
func inheritFromBranches(branches []*expr, x *expr) *expr {
	if !slices.ContainsFunc(branches, func(b *expr) bool { return b.mod != branches[0].mod }) {
		x.mod = branches[0].mod
	}
	for _, b := range branches {
		if b.fields != nil {
			x.fields = b.fields
		}
	}
	return inheritAny(x, branches...)
}

// array compiles ARRAY[...] or ARRAY(query). element is the type that a cast around it asks for, or 0.
func (c *compiler) array(e *pgparse.Expr, sc *scope, element pgtype.Type) *expr {
	if e.Query != nil {
		return c.arraySubquery(e.Query, sc)
	}
	elements := c.exprs(e.Args, sc)
	switch {
	case slices.ContainsFunc(elements, func(x *expr) bool { return x.typ.Element() != 0 }):
		panic(unsupported("arrays with several dimensions"))
	case element != 0:
		for i, x := range elements {
			elements[i] = c.convert(x, element, pgtype.NoMod, pgtype.Explicit)
		}
	case len(elements) == 0:
		panic(errorf(codeNoType, "cannot determine type of empty array"))
	default:
		element = c.unify("ARRAY", elements)
	}

	x := c.fold(derive(element.MustArray(), func() value {
		return pgtype.Array{Lower: 1, Elements: evalAll(make([]value, 0, len(elements)), elements)}
	}, elements...))
	if len(elements) > 0 && !slices.ContainsFunc(elements, func(other *expr) bool { return other.mod != elements[0].mod }) {
		x.mod = elements[0].mod
	}
	return x
}

// nameSubscript returns a byte of a name, counted from 0. Zeros pad a name to its full size.
func (c *compiler) nameSubscript(name, index *expr) *expr {
	return derive(pgtype.Char, func() value {
		text, hasText := name.eval().(string)
		at, hasIndex := index.eval().(int64)
		if !hasText || !hasIndex || at < 0 || at > pgparse.MaxNameBytes {
			return nil
		}
		return must(pgtype.Parse(c.Env, pgtype.Char, strings.ToValidUTF8(text[min(int(at), len(text)):], "\uFFFD")))
	}, name, index)
}

// subscript compiles a[i] and a[i:j].
func (c *compiler) subscript(e *pgparse.Expr, sc *scope) *expr {
	base := c.expr(e.Args[0], sc)
	if base.typ == pgtype.JSONB && e.Op == pgparse.Index {
		return c.jsonSubscript(base, c.resolveUnknown(c.expr(e.Args[1], sc)))
	}
	if base.typ == pgtype.Name && e.Op == pgparse.Index {
		return c.nameSubscript(base, c.require(c.expr(e.Args[1], sc), pgtype.Int4, "a subscript"))
	}
	if base.typ == pgtype.JSONB || base.typ == pgtype.Name {
		panic(unsupported("subscripts of %s", base.typ))
	}
	if op := e.Args[0].Op; op == pgparse.Slice || op == pgparse.Index {
		panic(unsupported("several subscripts"))
	}
	if base.typ.Element() == 0 {
		panic(errorf(pgparse.CodeTypeMismatch, "cannot subscript type %s because it does not support subscripting", base.typ))
	}

	args := []*expr{base, constant(pgtype.Int8, int64(-1<<31)), constant(pgtype.Int8, int64(1<<31-1))}
	for i, bound := range e.Args[1:] {
		if bound != nil {
			args[1+i] = c.convert(c.expr(bound, sc), pgtype.Int4, pgtype.NoMod, pgtype.Assignment)
		}
	}
	t := base.typ.Element()
	if e.Op == pgparse.Slice {
		t = t.MustArray()
	}
	x := derive(t, func() value {
		a, isArray := base.eval().(pgtype.Array)
		low, hasLow := args[1].eval().(int64)
		high, hasHigh := args[2].eval().(int64)
		switch {
		case !isArray || !hasLow || !hasHigh:
			return nil
		case e.Op == pgparse.Slice:
			return a.Slice(low, high)
		}
		return a.At(low)
	}, args...)
	x.mod, x.fields = base.mod, base.fields
	return x
}

// jsonSubscript compiles a subscript of a jsonb, which is one step of a path.
func (c *compiler) jsonSubscript(base, step *expr) *expr {
	if !pgtype.CanCast(step.typ, pgtype.Int4, pgtype.Implicit) && !pgtype.CanCast(step.typ, pgtype.Text, pgtype.Implicit) {
		panic(errorf(pgparse.CodeTypeMismatch, "subscript type %s is not supported", step.typ))
	}
	args := []*expr{base, c.convert(step, pgtype.Text, pgtype.NoMod, pgtype.Explicit)}
	return c.apply(must(pgtype.FindFunction("jsonb_extract_path", typesOf(args))), args)
}

// members returns the values of ROW(...), with stars expanded.
func (c *compiler) members(e *pgparse.Expr, sc *scope) (all []*expr) {
	for _, arg := range e.Args {
		for _, item := range c.expandItems([]pgparse.Item{{Value: arg}}, sc) {
			all = append(all, c.expr(item.Value, sc))
		}
	}
	return all
}

func (c *compiler) row(e *pgparse.Expr, sc *scope) *expr {
	members := c.members(e, sc)
	fields := make([]pgtype.Field, len(members))
	for i, x := range members {
		members[i] = c.resolveUnknown(x)
		fields[i] = pgtype.Field{Name: "f" + strconv.Itoa(i+1), Type: members[i].typ}
	}
	return c.recordOf(fields, members)
}

func (c *compiler) recordOf(fields []pgtype.Field, members []*expr) *expr {
	x := derive(pgtype.RecordType, func() value {
		return pgtype.Record{Fields: fields, Values: evalAll(make([]value, 0, len(members)), members)}
	}, members...)
	x.fields, x.isRow = fields, true
	return c.chargeResults(x)
}

// wholeRow compiles the name of a table as a value. It is NULL where an outer join has found no row.
func (c *compiler) wholeRow(e *pgparse.Expr, sc *scope) *expr {
	if len(e.Names) == 0 {
		panic(errorf(pgparse.CodeSyntax, "* is not allowed here"))
	}
	var fields []pgtype.Field
	var members []*expr
	for _, item := range c.expandStar(e, sc) {
		x := c.expr(item.Value, sc)
		fields, members = append(fields, pgtype.Field{Name: item.Name(), Type: x.typ}), append(members, x)
	}

	t, _ := sc.findTable(e.Names[len(e.Names)-1])
	x := c.recordOf(fields, members)
	if t.frame == nil || t.frame.width == 0 {
		return x
	}
	t.frame.tracksPresence = true
	eval := x.eval
	x.eval = func() value {
		if t.frame.isNull() {
			return nil
		}
		return eval()
	}
	return x
}

func (c *compiler) fieldsOf(record *expr) []pgtype.Field {
	if record.typ != pgtype.RecordType {
		panic(errorf(codeWrongObject, "type %s is not composite", record.typ))
	}
	if record.fields == nil {
		panic(unsupported("taking fields from this record"))
	}
	return record.fields
}

func (c *compiler) field(record *expr, name string) *expr {
	fields := c.fieldsOf(record)
	at := slices.IndexFunc(fields, func(f pgtype.Field) bool { return f.Name == name })
	if at < 0 {
		panic(errorf(pgparse.CodeUndefinedColumn, "could not identify column %q in record data type", name))
	}
	return derive(fields[at].Type, func() value {
		r, ok := record.eval().(pgtype.Record)
		if !ok {
			return nil
		}
		if at >= len(r.Values) || r.Fields[at].Type != fields[at].Type {
			panic(errorf(pgparse.CodeTypeMismatch, "the records have different fields"))
		}
		return r.Values[at]
	}, record)
}
