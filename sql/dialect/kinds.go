package dialect

import (
	"slices"
	"strings"

	"aergo/sql/lexer"
	"aergo/table/decimal"
)

// commonKind returns the [Kind] that can represent values of all the given kinds, or Unknown if there is
// none.
func commonKind(kinds ...Kind) Kind {
	out := Null
	for _, k := range kinds {
		switch {
		case out == k || k == Null:
		case out == Null:
			out = k
		case out.isNative() && k.isNative():
			out = Integer
		case out.isDate() && (k.isDate() || k == Text) || out == Text && k.isDate():
			out = Dated
		case out.isExact() && (k.isExact() || k.isNative()) || out.isNative() && k.isExact():
			if k == Any || out == Any {
				out = Any
			} else {
				out = Number
			}
		default:
			return Unknown
		}
	}
	return out
}

func kindOf(all ...*expr) Kind {
	var kinds []Kind
	for _, e := range all {
		if e != nil {
			kinds = append(kinds, e.kind)
		}
	}
	return commonKind(kinds...)
}

func (r *resolver) resolveAll(list []*expr, sc *scope) {
	for _, e := range list {
		if e != nil {
			r.resolveExpr(e, sc)
		}
	}
}

// resolveValues resolves expressions that a clause uses as values, as LIMIT does.
func (r *resolver) resolveValues(sc *scope, list ...*expr) {
	r.resolveAll(list, sc)
	for _, e := range list {
		e.guardBy(guardValue)
	}
}

// resolveConditions resolves expressions that a clause tests, as WHERE does.
func (r *resolver) resolveConditions(sc *scope, list ...*expr) {
	r.resolveValues(sc, list...)
	convertConditions(list...)
}

// resolveTerms resolves the terms of ORDER BY. results are the columns that a term can refer to by name or
// number.
func (r *resolver) resolveTerms(list []*term, sc *scope, results []Column) {
	for _, t := range list {
		r.resolveExpr(t.value, sc)
		t.sortLast(results)
	}
}

func (r *resolver) resolveWindow(w *window, sc *scope) {
	r.resolveAll(w.partition, sc)
	r.resolveTerms(w.order, sc, nil)
	r.resolveRange(w, sc)
}

// resolveExpr infers the kind of an expression, and how it has to be written for that kind.
func (r *resolver) resolveExpr(e *expr, sc *scope) {
	e.kind, e.source, e.as, e.wrap = Unknown, nil, "", nil
	e.odd, e.guard, e.conversion = false, "", ""
	if e.isSearch() {
		before := len(e.args)
		e.expandSearchColumns(sc)
		r.chargeMemory(e.token.At, 2*tokenBytes*(len(e.args)-before))
	}

	r.height++
	if r.height > maxHeight {
		check(ErrorAt(r.source, e.token.At, "", "more than %d operations are chained here", maxHeight).Because(TooComplex))
	}
	r.resolveAll(e.args, sc)
	if e.query != nil {
		r.resolveQuery(e.query, sc, nil)
	}
	r.height--

	e.convertOperands()
	r.resolveOperation(e, sc)
	e.guardOperands()
	r.checkDates(e)
}

// resolveOperation resolves an expression whose operands are resolved.
func (r *resolver) resolveOperation(e *expr, sc *scope) {
	switch e.op {
	case opLiteral:
		r.resolveLiteral(e)
	case opColumn:
		sc.resolveColumn(e)
	case opCall:
		r.resolveCall(e, sc)
	case opPrefix:
		r.resolvePrefix(e)
	case opInfix:
		r.resolveInfix(e)
	case opPostfix, opExists:
		e.kind = Bool
	case opBetween:
		makeComparable(e.args...)
		e.kind = Bool
	case opIn:
		makeComparable(e.args...)
		if e.query != nil && len(e.query.columns) == 1 {
			if kind := e.query.outputs[0].kind; kind.isExact() {
				e.args[0].makeExact()
			} else if kind.isDate() {
				e.args[0].collateAsDate()
			} else if e.args[0].kind.isExact() {
				for _, p := range e.query.parts {
					p.unify(0, Number)
				}
			}
		}
		e.kind = Bool
	case opCase:
		when, results := splitBranches(e.args[1:])
		if e.args[0] != nil {
			makeComparable(append(e.args[:1:1], when...)...)
		}
		e.setKindOfChoice(results)
	case opCast:
		r.resolveCast(e)
	case opCollate:
		e.kind = e.args[0].kind
	case opQuery:
		if len(e.query.columns) == 1 {
			e.setResultKind(e.query.columns[0].Kind)
		}
	case opList:
		if len(e.args) == 1 {
			e.kind = e.args[0].kind
		}
	}
}

// setResultKind sets the inferred type of an expression whose result loses its collation in SQLite, and wraps
// the expression in the SQL that restores the collation.
func (e *expr) setResultKind(kind Kind) {
	e.kind = kind
	if kind.isExact() {
		e.wrap = &wrapExact
	} else if kind.isCollated() {
		e.wrap = &wrapDates
	}
}

// setKindOfChoice sets the kind of an expression whose result is one of values. A choice between texts and
// values of any type, as in coalesce(before, '0'), has no kind, but its numbers must still compare by value.
func (e *expr) setKindOfChoice(values []*expr) {
	e.setResultKind(kindOf(values...))
	isAny := func(v *expr) bool { return v != nil && v.kind == Any }
	isOther := func(v *expr) bool { return v != nil && v.kind != Any && v.kind != Text && v.kind != Null }
	if slices.ContainsFunc(values, isAny) && !slices.ContainsFunc(values, isOther) {
		e.wrap = &wrapExact
	}
}

// useExactFunction makes e a call of the exact-arithmetic function num_NAME.
func (e *expr) useExactFunction(name string) {
	e.as, e.kind, e.wrap = "num_"+name, Number, &wrapExact
}

func (r *resolver) resolveLiteral(e *expr) {
	switch e.token.Kind {
	case lexer.String:
		e.kind = Text
	case lexer.Bytes:
		e.kind = Bytes
	case lexer.Number:
		e.kind = Integer
		if lexer.IsHex(e.token.Text) {
			return
		}
		e.as = strings.ReplaceAll(e.token.Text, "_", "") // digit separators, as in 1_000
		n, ok := decimal.ParseLenient([]byte(e.as))
		if !ok {
			check(ErrorAt(r.source, e.token.At, "", "%s is not a number", e.token.Text).Because(BadValue))
		}
		if _, fits := n.Int64(); !fits || n.Scale() > 0 || n.Coefficient().String() != e.as {
			e.kind, e.wrap, e.as = Number, &wrapExact, "'"+string(n.Append(nil))+"'"
			r.chargeMemory(e.token.At, max(len(e.as)-len(e.token.Text), 0)) // a literal such as 1e900 expands to many digits
		}
	default:
		switch e.word {
		case "null":
			e.kind = Null
		case "true", "false":
			e.kind = Bool
		default:
			e.kind = Text
		}
	}
}

// shortDigits is how many decimal digits a float holds exactly.
const shortDigits = 15

// isShort reports whether an expression is a literal that SQLite compares correctly with integers.
func (e *expr) isShort() bool { return e.op == opLiteral && len(e.token.Text) <= shortDigits }

// makeComparable makes values comparable with each other: native integers become exact numbers if other
// values are exact, and dates get their collation.
func makeComparable(all ...*expr) {
	makeDatesComparable(all...)
	if !slices.ContainsFunc(all, func(e *expr) bool { return e != nil && e.kind.isExact() && !e.isShort() }) {
		return
	}
	for _, e := range all {
		if e != nil && e.op != opLiteral {
			e.makeExact()
		}
	}
}

func (r *resolver) resolvePrefix(e *expr) {
	operand := e.args[0]
	switch {
	case e.word == "not":
		e.kind = Bool
	case e.word == "~":
		operand.makeNativeInteger()
		e.kind = Integer
	case e.word == "+" || operand.op == opLiteral && operand.kind == Integer:
		e.kind = operand.kind // a literal such as -5 needs no function
	case operand.kind.isNative() && !r.wide:
		e.as, e.kind = "int_neg", Integer
	default:
		e.useExactFunction("neg")
	}
}

// makeNativeInteger makes an expression yield one of SQLite's own integers, which bitwise operators need.
func (e *expr) makeNativeInteger() {
	if !e.kind.isNative() {
		e.wrap = &wrapInteger
	}
}

func (r *resolver) resolveInfix(e *expr) {
	names := map[string]string{"+": "add", "-": "sub", "*": "mul", "%": "mod", "/": "div"}
	switch e.word {
	case "+", "-", "*", "%", "/":
		if native := commonKind(Bool, kindOf(e.args...)).isNative(); native && !r.wide && e.word != "/" {
			e.as, e.kind = "int_"+names[e.word], Integer
			return
		}
		e.useExactFunction(names[e.word])
	case "&", "|", "<<", ">>":
		e.args[0].makeNativeInteger()
		e.args[1].makeNativeInteger()
		e.kind = Integer
	case "||":
		e.kind = Text
	case "->":
		e.kind = JSON
	case "->>":
	default:
		if !strings.HasSuffix(e.word, "like") && !strings.HasSuffix(e.word, "glob") {
			makeComparable(e.args...)
		}
		e.kind = Bool
	}
}

// resolveCast resolves a CAST. SQLite's own CAST would turn decimals into floats, and a date into its year.
func (r *resolver) resolveCast(e *expr) {
	is := func(words ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(e.word, w) })
	}
	switch operand := e.args[0]; {
	case is("int") && operand.kind.isNative():
		e.kind = Integer
	case is("int") && !r.wide:
		e.as, e.kind = "int_trunc", Integer
	case is("int"):
		e.useExactFunction("trunc")
	case is("char", "clob", "text"):
		e.kind = Text
	case is("blob"):
		e.kind = Bytes
	case is("real", "floa", "doub"): //nolint:misspell // the beginning of double
		e.kind = Float
	case e.word == "date" || e.word == "time" || e.word == "datetime":
		e.as, e.kind = e.word, Text
	case is("timestamp"):
		e.as = "timestamp"
		e.setResultKind(Dated)
	default:
		e.useExactFunction("cast")
	}
}
