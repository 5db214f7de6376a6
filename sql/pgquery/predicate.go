package pgquery

import (
	"slices"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

func isTrue(v value) bool {
	truth, _ := v.(bool)
	return truth
}

// mirrored returns the comparison that holds when the operands are swapped, or "" for another operator.
func mirrored(operator string) string {
	switch operator {
	case "=":
		return "="
	case "<":
		return ">"
	case "<=":
		return ">="
	case ">":
		return "<"
	case ">=":
		return "<="
	}
	return ""
}

// predicate compiles operators and the boolean constructs IS, BETWEEN, IN, ANY, ALL and EXISTS.
func (c *compiler) predicate(e *pgparse.Expr, sc *scope) *expr {
	switch e.Op {
	case pgparse.Is:
		return c.isTest(e, sc)
	case pgparse.Between:
		low := &pgparse.Expr{Op: pgparse.Operator, Text: ">=", Args: []*pgparse.Expr{e.Args[0], e.Args[1]}}
		high := &pgparse.Expr{Op: pgparse.Operator, Text: "<=", Args: []*pgparse.Expr{e.Args[0], e.Args[2]}}
		return combineConditions("and", c.expr(low, sc), c.expr(high, sc))
	case pgparse.In:
		if e.Query != nil {
			return c.quantifiedSubquery("=", false, e, sc)
		}
		return c.inList(e, sc)
	case pgparse.Any, pgparse.All:
		if e.Query != nil {
			return c.quantifiedSubquery(e.Text, e.Op == pgparse.All, e, sc)
		}
		return c.quantifiedArray(e.Text, e.Op == pgparse.All, c.expr(e.Args[0], sc), c.expr(e.Args[1], sc))
	case pgparse.Exists:
		return c.exists(e.Query, sc)
	}

	switch {
	case e.Text == "not":
		return negate(c.boolean(c.expr(e.Args[0], sc), "NOT"))
	case e.Text == "and", e.Text == "or":
		left := c.boolean(c.expr(e.Args[0], sc), "AND or OR")
		var right *expr
		c.guard(func() { right = c.boolean(c.expr(e.Args[1], sc), "AND or OR") })
		return combineConditions(e.Text, left, right)
	case len(e.Args) == 1:
		x := c.expr(e.Args[0], sc)
		return c.apply(must(pgtype.FindOperator(e.Text, 0, x.typ)), []*expr{x})
	case e.Args[0].Op == pgparse.Row && e.Args[1].Op == pgparse.Row:
		return c.compareRows(e.Text, c.members(e.Args[0], sc), c.members(e.Args[1], sc))
	case e.Args[0].Op == pgparse.Row && e.Args[1].Op == pgparse.Subquery:
		return c.compareRows(e.Text, c.members(e.Args[0], sc), c.rowSubquery(e.Args[1].Query, sc))
	}
	return c.operator(e.Text, c.expr(e.Args[0], sc), c.expr(e.Args[1], sc))
}

// operator applies an operator to two operands.
func (c *compiler) operator(name string, left, right *expr) *expr {
	if isAnyOrder(name, left, right) {
		left, right = orderOf(c.resolveUnknown(left), c.resolveUnknown(right), compareAny), constant(pgtype.Int4, int64(0))
	} else if left.isLoose && right.isLoose && name != "=" && mirrored(name) != "" {
		left, right = orderOf(left, right, pgtype.CompareLoosely), constant(pgtype.Int4, int64(0))
	}
	right = c.dateBound(name, left, right)
	args := []*expr{c.typeOperand(name, left, right), c.typeOperand(name, right, left)}
	x := c.apply(must(pgtype.FindOperator(name, args[0].typ, args[1].typ)), args)
	x.operator = name
	if mirrored(name) != "" || name == "<>" {
		x.comparison = &comparison{operator: name, left: args[0], right: args[1]}
	}
	return x
}

func negate(x *expr) *expr {
	return derive(pgtype.Bool, func() value {
		if truth, ok := x.eval().(bool); ok {
			return !truth
		}
		return nil
	}, x)
}

// combineConditions joins conditions with "and" or "or", using three-valued logic.
func combineConditions(word string, all ...*expr) *expr {
	if len(all) == 1 {
		return all[0]
	}
	decisive := word == "or"
	x := derive(pgtype.Bool, func() value {
		var result value = !decisive
		for _, operand := range all {
			if truth, ok := operand.eval().(bool); !ok {
				result = nil
			} else if truth == decisive {
				return decisive
			}
		}
		return result
	}, all...)
	if decisive {
		x.comparison, x.disjuncts = impliedList(all), all
	} else {
		x.conjuncts = all
	}
	return x
}

// equations returns the conjuncts of x that test a column for equality with a value or for membership in a
// list.
func equations(x *expr) (all []comparison) {
	for _, part := range appendConjuncts(nil, x) {
		k := part.comparison
		switch {
		case k == nil || part.isVolatile:
		case k.operator == "in" && k.left.frame != nil:
			all = append(all, *k)
		case k.operator == "=" && k.left.frame != nil:
			all = append(all, comparison{operator: "=", left: k.left, right: k.right, element: k.right.typ})
		case k.operator == "=" && k.right.frame != nil:
			all = append(all, comparison{operator: "=", left: k.right, right: k.left, element: k.left.typ})
		}
	}
	return all
}

// impliedList returns an IN comparison that holds whenever any of the alternatives holds, or nil. For a = 1
// AND b = 2 OR a = 3, it returns a IN (1, 3).
func impliedList(alternatives []*expr) *comparison {
	for _, first := range equations(alternatives[0]) {
		var lists []*expr
		var isList []bool
		for _, x := range alternatives {
			all := equations(x)
			at := slices.IndexFunc(all, func(k comparison) bool {
				return k.left.frame == first.left.frame && k.left.at == first.left.at && k.element == first.element
			})
			if at < 0 {
				break
			}
			lists, isList = append(lists, all[at].right), append(isList, all[at].operator == "in")
		}
		if len(lists) < len(alternatives) {
			continue
		}

		list := derive(pgtype.Unknown, func() value {
			var a pgtype.Array
			for i, x := range lists {
				if v := x.eval(); isList[i] {
					a.Elements = append(a.Elements, v.(pgtype.Array).Elements...)
				} else {
					a.Elements = append(a.Elements, v)
				}
			}
			return a
		}, lists...)
		return &comparison{operator: "in", left: first.left, right: list, element: first.element, isImplied: true}
	}
	return nil
}

// appendConjuncts appends the conditions that all have to hold for x to hold.
func appendConjuncts(dst []*expr, x *expr) []*expr {
	if x.conjuncts == nil {
		return append(dst, x)
	}
	for _, part := range x.conjuncts {
		dst = appendConjuncts(dst, part)
	}
	return dst
}

// compareRows compares two lists of values pair by pair. For <, <=, > and >=, the first unequal pair decides
// the result.
func (c *compiler) compareRows(operator string, left, right []*expr) *expr {
	if len(left) != len(right) {
		panic(errorf(pgparse.CodeSyntax, "unequal number of entries in row expressions"))
	}
	if len(left) == 0 || len(left) > 1 && mirrored(operator) == "" && operator != "<>" {
		panic(unsupported("the operator %s between these rows", operator))
	}

	tests := make([]*expr, len(left))
	for i := range left {
		tests[i] = c.boolean(c.operator(operator, left[i], right[i]), "a row comparison")
	}
	switch {
	case operator == "=" || len(tests) == 1:
		return combineConditions("and", tests...)
	case operator == "<>":
		return combineConditions("or", tests...)
	}

	equal := make([]*expr, len(left)-1)
	for i := range equal {
		equal[i] = c.operator("=", left[i], right[i])
	}
	order := derive(pgtype.Bool, func() value {
		for i, test := range equal {
			if !isTrue(test.eval()) {
				return tests[i].eval()
			}
		}
		return tests[len(equal)].eval()
	}, tests...)
	// Add the implied bound on the first column, which lets a search seek to the right place.
	return combineConditions("and", c.operator(operator[:1]+"=", left[0], right[0]), order)
}

// isTest compiles IS NULL, IS TRUE, IS DISTINCT FROM and the like.
func (c *compiler) isTest(e *pgparse.Expr, sc *scope) *expr {
	if e.Text == "distinct" {
		return c.distinctFrom(e.Args[0], e.Args[1], sc)
	}

	x := c.expr(e.Args[0], sc)
	var want value
	switch e.Text {
	case "null", "not null":
		wantsNull := e.Text == "null"
		return derive(pgtype.Bool, func() value {
			v := x.eval()
			if r, ok := v.(pgtype.Record); ok { // every field of a record must pass the test
				return !slices.ContainsFunc(r.Values, func(field value) bool { return field == nil != wantsNull })
			}
			return v == nil == wantsNull
		}, x)
	case "true", "false":
		want = e.Text == "true"
	}
	x = c.boolean(x, "IS")
	return derive(pgtype.Bool, func() value { return x.eval() == want }, x)
}

func (c *compiler) distinctFrom(a, b *pgparse.Expr, sc *scope) *expr {
	if a.Op != pgparse.Row || b.Op != pgparse.Row {
		return c.isDistinct(c.expr(a, sc), c.expr(b, sc))
	}
	left, right := c.members(a, sc), c.members(b, sc)
	if len(left) != len(right) {
		panic(errorf(pgparse.CodeSyntax, "unequal number of entries in row expressions"))
	}
	tests := make([]*expr, len(left))
	for i := range left {
		tests[i] = c.isDistinct(left[i], right[i])
	}
	return combineConditions("or", tests...)
}

// isDistinct compiles IS DISTINCT FROM.
func (c *compiler) isDistinct(left, right *expr) *expr {
	for _, pair := range [...][2]*expr{{left, right}, {right, left}} {
		if null, other := pair[0], pair[1]; null.typ == pgtype.Unknown && null.isLiteral && null.eval() == nil {
			return derive(pgtype.Bool, func() value { return other.eval() != nil }, other)
		}
	}

	call := must(pgtype.FindOperator("=", left.typ, right.typ))
	left, right = c.implicit(left, call.Args[0]), c.implicit(right, call.Args[1])
	args := make([]value, 2)
	return derive(pgtype.Bool, func() value {
		args[0], args[1] = left.eval(), right.eval()
		if args[0] == nil || args[1] == nil {
			return args[0] != nil || args[1] != nil
		}
		return !isTrue(must(call.Eval(c.Env, args)))
	}, left, right)
}

// inList compiles x IN (a, b). As in Postgres, the items that refer to no column are converted to a type that
// they have in common with x, if there is one. The other items are compared one by one.
func (c *compiler) inList(e *pgparse.Expr, sc *scope) *expr {
	var tests []*expr
	if e.Args[0].Op == pgparse.Row {
		for _, item := range e.Args[1:] {
			tests = append(tests, c.expr(&pgparse.Expr{Op: pgparse.Operator, Text: "=", Args: []*pgparse.Expr{e.Args[0], item}}, sc))
		}
		return combineConditions("or", tests...)
	}

	left, items := c.expr(e.Args[0], sc), c.exprs(e.Args[1:], sc)
	isFixed := func(x *expr) bool { return len(x.uses) == 0 && !left.isLoose }
	fixed := slices.DeleteFunc(slices.Clone(items), func(x *expr) bool { return !isFixed(x) })
	t, err := pgtype.CommonType("IN", append([]pgtype.Type{left.typ}, typesOf(fixed)...)...)
	if len(fixed) > 1 && err == nil && t.Array() != 0 && t != pgtype.RecordType {
		for i, x := range fixed {
			fixed[i] = c.implicit(x, t)
		}
		list := c.fold(derive(t.Array(), func() value { return pgtype.Array{Lower: 1, Elements: evalAll(nil, fixed)} }, fixed...))
		tests = append(tests, c.quantifiedArray("=", false, left, list))
		if k := tests[0].comparison; k != nil {
			k.hasLiterals = !slices.ContainsFunc(fixed, func(x *expr) bool { return !isPlainLiteral(x) })
		}
		items = slices.DeleteFunc(items, isFixed)
	}
	for _, item := range items {
		tests = append(tests, c.operator("=", left, item))
	}
	return combineConditions("or", tests...)
}

// quantifiedArray compiles x operator ANY (array), or ALL.
func (c *compiler) quantifiedArray(operator string, isAll bool, left, list *expr) *expr {
	if list.typ == pgtype.Unknown {
		list = c.implicit(list, must(pgtype.FindOperator(operator, left.typ, pgtype.Unknown)).Args[1].MustArray())
	}
	if list.typ.Element() == 0 {
		panic(errorf(codeWrongObject, "op ANY/ALL (array) requires array on right side"))
	}

	list, set := shareEvaluation(list)
	elements := &relation{columns: []Column{{Type: list.typ.Element()}}, uses: list.uses, isVolatile: list.isVolatile}
	elements.run = func(yield func([]value) bool) bool {
		set()
		a, _ := list.eval().(pgtype.Array)
		for i := range a.Elements {
			if !yield(a.Elements[i : i+1]) {
				return false
			}
		}
		return true
	}

	x := c.quantify(operator, isAll, []*expr{left}, elements)
	test := x.eval
	x.eval = func() value {
		result := test()
		if list.eval() == nil {
			return nil
		}
		return result
	}
	return x
}
