package pgquery

import (
	"slices"
	"strings"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// call compiles a call of any kind of function.
func (c *compiler) call(e *pgparse.Expr, sc *scope) *expr {
	c.refuseStoredAddition(e)
	switch {
	case e.Call.Over != nil:
		return c.windowCall(e, sc)
	case len(e.Names) > 0, pgtype.IsAddition(e.Text, len(e.Args)):
	case pgtype.IsAggregate(e.Text):
		return c.aggregateCall(e, sc)
	case isWindowFunction(e.Text) && e.Call.Within != nil:
		panic(unsupported("%s with WITHIN GROUP", e.Text))
	case isWindowFunction(e.Text):
		panic(errorf(codeWrongObject, "window function %s requires an OVER clause", e.Text))
	}
	if k := e.Call; k.Star || k.Distinct || k.Order != nil || k.Filter != nil || k.Within != nil {
		c.findFunction(e, c.exprs(e.Args, sc))
		panic(errorf(codeWrongObject, "%s is not an aggregate function", e.Text))
	}
	if x := c.specialCall(e, sc); x != nil {
		return x
	}

	before := sc.sets.count()
	args := c.exprs(e.Args, sc)
	call, args := c.findFunction(e, args)
	if call.Function.Rows == nil {
		x := c.applyNamed(e, call, args)
		if e.Text == "matches" && len(e.Names) == 0 {
			x.comparison = wordSearch(args)
		}
		return x
	}
	if sc.sets == nil {
		panic(errorf(pgparse.CodeUnsupported, "set-returning functions are not allowed in %s", sc.clause))
	}
	if sc.sets.count() > before {
		panic(unsupported("set-returning functions inside each other"))
	}
	return sc.sets.add(c, c.callRows(call, args))
}

// applyNamed is like apply, but keeps a catalog function from being evaluated ahead of the rows. Such a
// function may depend on the session, as current_setting does, even if its arguments are literals.
func (c *compiler) applyNamed(e *pgparse.Expr, call *pgtype.Call, args []*expr) (x *expr) {
	if !slices.ContainsFunc(c.Catalogs, func(catalog Catalog) bool { return catalog.Functions(e.Text) != nil }) {
		return c.apply(call, args)
	}
	c.guard(func() { x = c.apply(call, args) })
	x.isLiteral = false
	return x
}

// wordSearch converts a full-text search, matches(columns..., pattern), to a comparison that a table can use
// to find its rows. It returns nil unless all the searched arguments are text columns of one table, or its
// row.
func wordSearch(args []*expr) *comparison {
	columns, pattern := args[:len(args)-1], args[len(args)-1]
	isRow := len(columns) == 1 && columns[0].isRow
	if isRow {
		columns = columns[0].args
	}
	first := slices.IndexFunc(columns, func(x *expr) bool { return isText(x.typ) })
	isOther := func(x *expr) bool {
		return x.frame == nil || x.frame != columns[first].frame || !isRow && !isText(x.typ)
	}
	if first < 0 || slices.ContainsFunc(columns, isOther) {
		return nil
	}
	k := &comparison{operator: "matches", left: columns[first], right: pattern}
	if len(columns) > 1 {
		k.operator = "any matches"
	}
	return k
}

// findFunction resolves a call, and returns the function and the arguments in the order of its parameters.
func (c *compiler) findFunction(e *pgparse.Expr, args []*expr) (*pgtype.Call, []*expr) {
	var candidates []*pgtype.Function
	if len(e.Names) == 0 {
		for _, catalog := range c.Catalogs {
			candidates = append(candidates, catalog.Functions(e.Text)...)
		}
	}
	if c.Store != nil {
		candidates = append(candidates, must(c.Store.Functions(strings.Join(e.Names, "."), e.Text, c.revision))...)
	}
	name := strings.Join(append(slices.Clone(e.Names), e.Text), ".")
	if e.Call.Names != nil {
		args = orderArguments(name, e.Call.Names, args)
	}
	return must(pgtype.FindFunction(name, typesOf(args), candidates...)), args
}

// orderArguments puts named arguments into positional order. Only make_interval supports named arguments.
func orderArguments(function string, given []string, args []*expr) []*expr {
	f := pgtype.FindWithArgNames(function)
	if f == nil {
		panic(unsupported("named arguments for %s", function))
	}

	ordered := make([]*expr, len(f.ArgNames))
	for i, name := range given {
		at := i
		if name != "" {
			at = slices.Index(f.ArgNames, name)
		}
		if at < 0 || at >= len(ordered) || ordered[at] != nil {
			panic(errorf(codeUndefinedFunction, "function %s does not take these arguments", function))
		}
		ordered[at] = args[i]
	}
	for i, x := range ordered {
		switch {
		case x != nil:
		case i < len(ordered)-f.Optional:
			panic(errorf(codeUndefinedFunction, "function %s needs the argument %s", function, f.ArgNames[i]))
		default:
			ordered[i] = constant(pgtype.Int4, int64(0))
		}
	}
	return ordered
}

// convertArguments converts arguments, in place, to the types of a function's parameters.
func (c *compiler) convertArguments(call *pgtype.Call, args []*expr) {
	for i, x := range args {
		if t := call.Args[i]; t == pgtype.Unknown || t == pgtype.Any {
			args[i] = c.resolveUnknown(x)
		} else {
			args[i] = c.implicit(x, t)
		}
	}
	if call.Function.IsVolatile {
		c.volatile++
	}
}

// apply returns an expression that calls a scalar function. It converts the arguments in place.
func (c *compiler) apply(call *pgtype.Call, args []*expr) *expr {
	c.convertArguments(call, args)
	call.Env = c.Env
	values := make([]value, len(args))
	x := derive(call.Result, func() value {
		for i, a := range args {
			values[i] = a.eval()
		}
		if !call.Function.TakesNull && hasNull(values) {
			return nil
		}
		return must(call.Function.Eval(call, values)) // unlike call.Eval it may panic, as all closures here do
	}, args...)
	x.isVolatile = x.isVolatile || call.Function.IsVolatile
	x.isLoose = call.Result == pgtype.Unknown
	if call.Result == pgtype.RecordType {
		x.fields = call.Function.Columns
	}
	return c.fold(x)
}

// specialCall compiles the constructs that only look like functions, and returns nil for others.
func (c *compiler) specialCall(e *pgparse.Expr, sc *scope) *expr {
	switch n := len(e.Args); {
	case len(e.Names) > 0 || n == 0:
	case e.Text == "coalesce":
		return c.coalesce(e, sc.withoutSets("COALESCE"))
	case e.Text == "ifnull" && n == 2, e.Text == "iif" && n >= 2:
		return c.looseChoice(e, sc.withoutSets(e.Text))
	case e.Text == "greatest", e.Text == "least", e.Text == "max", e.Text == "min":
		return c.extreme(e.Text, c.exprs(e.Args, sc))
	case e.Text == "nullif" && n == 2:
		return c.nullIf(c.expr(e.Args[0], sc), c.expr(e.Args[1], sc))
	case e.Text == "grouping":
		return c.groupingCall(e, sc)
	case e.Text == "pg_typeof" && n == 1:
		x := c.expr(e.Args[0], sc)
		return derive(pgtype.RegType, func() value {
			x.eval()
			return int64(x.typ)
		}, x)
	case n == 1 && slices.Contains(castFunctions, e.Text):
		x := c.expr(e.Args[0], sc)
		t, mod := c.lookupType(&pgparse.Type{Name: e.Text})
		if t == pgtype.Date && x.typ == pgtype.Unknown && e.Args[0].Op == pgparse.Param {
			x = c.castValue(x, pgtype.TimestampZ, mod) // Postgres picks the function date(timestamptz)
		}
		if x.typ == pgtype.Unknown || pgtype.CanCast(x.typ, t, pgtype.Explicit) {
			return c.castValue(x, t, mod)
		}
	}
	return nil
}

// castFunctions are the types whose names can be called to cast a value.
var castFunctions = []string{"bool", "date", "float4", "float8", "int2", "int4", "int8", "name", "oid", "text", "timestamptz", "uuid"}

func (c *compiler) coalesce(e *pgparse.Expr, sc *scope) *expr {
	args := c.exprs(e.Args[:1], sc)
	c.guard(func() {
		args = append(args, c.exprs(e.Args[1:], sc)...)
		c.unify("COALESCE", args)
	})
	return firstValue(args...)
}

// firstValue returns an expression for the first of args that is not NULL. All args must have the same type.
func firstValue(args ...*expr) *expr {
	return inheritFromBranches(args, derive(args[0].typ, func() value {
		for _, x := range args {
			if v := x.eval(); v != nil {
				return v
			}
		}
		return nil
	}, args...))
}

// extreme compiles GREATEST and LEAST, which skip nulls, and max and min of several values, which do not.
func (c *compiler) extreme(name string, args []*expr) *expr {
	t := c.unify(strings.ToUpper(name), args)
	compare := must(pgtype.Comparer(t))
	if t == pgtype.Text && slices.ContainsFunc(args, func(x *expr) bool { return x.isAny }) {
		compare = compareAny
	}
	sign, isStrict := 1, name == "max" || name == "min"
	if name == "least" || name == "min" {
		sign = -1
	}
	return inheritFromBranches(args, derive(t, func() (best value) {
		for _, x := range args {
			v := x.eval()
			if v == nil && isStrict {
				return nil
			}
			if v != nil && (best == nil || sign*compare(v, best) > 0) {
				best = v
			}
		}
		return best
	}, args...))
}

func (c *compiler) nullIf(left, right *expr) *expr {
	call := must(pgtype.FindOperator("=", left.typ, right.typ))
	// Postgres compares two integer types, two float types, or two date or timestamp types without converting
	// them, so the result keeps the type of the first operand.
	result := left
	isFloat := func(t pgtype.Type) bool { return t == pgtype.Float4 || t == pgtype.Float8 }
	isMoment := func(t pgtype.Type) bool { return t == pgtype.Date || t == pgtype.Timestamp || t == pgtype.TimestampZ }
	if a, b := left.typ, right.typ; !(isInteger(a) && isInteger(b) || isFloat(a) && isFloat(b) || isMoment(a) && isMoment(b)) {
		result = c.implicit(left, call.Args[0])
	}

	result, set := shareEvaluation(result)
	equal := c.apply(call, []*expr{result, right})
	x := derive(result.typ, func() value {
		set()
		if isTrue(equal.eval()) {
			return nil
		}
		return result.eval()
	}, equal)
	x.mod = result.mod
	return inheritAny(x, result)
}

// callRows returns the rows of a set-returning function.
func (c *compiler) callRows(call *pgtype.Call, args []*expr) *relation {
	c.convertArguments(call, args)
	all := derive(0, nil, args...)
	r := &relation{uses: all.uses, isVolatile: all.isVolatile || call.Function.IsVolatile}
	for _, f := range call.Columns() {
		isAny := slices.Contains(call.Function.AnyColumns, f.Name)
		r.columns = append(r.columns, Column{Name: f.Name, Type: f.Type, Mod: pgtype.NoMod, IsAny: isAny})
	}
	if call.Function.Columns == nil {
		r.columns = []Column{{Type: call.Result, Mod: pgtype.NoMod}}
		if call.Result == pgtype.RecordType && len(args) > 0 {
			r.columns[0].fields = args[0].fields
		}
	}

	r.run = c.runOf(func(yield func([]value) bool) error { return call.Rows(c.Env, evalAll(nil, args), yield) })
	return r
}

// zipRelations returns a relation whose nth row concatenates the nth rows of all the relations. Shorter
// relations are padded with NULLs.
func (c *compiler) zipRelations(all []*relation) *relation {
	if len(all) == 1 {
		return all[0]
	}
	out := &relation{}
	for _, r := range all {
		out.columns = append(out.columns, r.columns...)
		out.uses = out.uses.union(r.uses)
		out.isVolatile = out.isVolatile || r.isVolatile
	}
	out.run = func(yield func([]value) bool) bool {
		kept := c.newAccount()
		defer kept.release()
		rows, longest := make([][][]value, len(all)), 0
		for i, r := range all {
			rows[i] = collect(r, kept)
			longest = max(longest, len(rows[i]))
		}

		row := make([]value, len(out.columns))
		for n := range longest {
			clear(row)
			at := 0
			for i, r := range all {
				if n < len(rows[i]) {
					copy(row[at:], rows[i][n])
				}
				at += len(r.columns)
			}
			if !yield(row) {
				return false
			}
		}
		return true
	}
	return out
}

// setCalls holds the set-returning functions in the select list of a SELECT. They advance in lockstep.
type setCalls struct {
	calls []*relation
	frame *frame // the current rows of the calls, concatenated
}

func newSetCalls() *setCalls { return &setCalls{frame: newFrame(0)} }

func (s *setCalls) count() int {
	if s == nil {
		return 0
	}
	return len(s.calls)
}

// add adds a call of a set-returning function, given as the relation r of its results. It returns an
// expression that yields the current row of these results.
func (s *setCalls) add(c *compiler, r *relation) *expr {
	s.calls = append(s.calls, r)
	c.use(frames{s.frame})
	var fields []pgtype.Field
	var members []*expr
	for _, col := range r.columns {
		fields = append(fields, pgtype.Field{Name: col.Name, Type: col.Type})
		members = append(members, slot(s.frame, s.frame.addSlot(), col))
	}
	if len(members) == 1 {
		return members[0]
	}
	return c.recordOf(fields, members)
}

// expand returns a loop that, for each row of the loop input, iterates over the rows that the set-returning
// functions in s produce.
func (s *setCalls) expand(c *compiler, input loop) loop {
	if s.count() == 0 {
		return input
	}
	rows := c.zipRelations(s.calls)
	return func(yield func() bool) bool {
		return input(func() bool {
			return rows.run(func(row []value) bool {
				s.frame.row = row
				return yield()
			})
		})
	}
}
