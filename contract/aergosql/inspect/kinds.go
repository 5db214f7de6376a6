package inspect

import (
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// kindInferrer infers the kinds of a function's values, where these are the same in every run.
type kindInferrer struct {
	*warner
	variables []lang.Kind // by slot; Null if not assigned yet
	isSigned  []bool      // by slot: whether the value derives from signed_at()
	at        int         // source offset of the current statement
}

// checkComparisons warns of comparisons between values of different kinds, and of comparisons that use
// signed_at() where block_time() would be safe.
func (w *warner) checkComparisons(f *syntax.Function) {
	k := &kindInferrer{warner: w, variables: make([]lang.Kind, len(f.Variables)), isSigned: make([]bool, len(f.Variables))}
	for i, p := range f.Head.Parameters {
		k.variables[i], _ = syntax.KindOf(p.Type)
	}
	for range 2 { // in a loop, a variable may be read above where it is set
		syntax.EachStatement(f.Body, k.noteStatement)
	}

	syntax.EachStatement(f.Body, func(s syntax.Statement) {
		k.at = s.Begins().Offset
		eachExpression(s, k.checkComparison)
		if r, ok := s.(*syntax.Return); ok && r.X != nil {
			if wanted, _ := syntax.KindOf(f.Head.Returns); kindsDiffer(wanted, k.kindOf(r.X, nil)) {
				k.warn("kinds", k.at, "", "%s is declared to return %s, but this is %s", f.Head.Name, wanted, k.kindOf(r.X, nil))
			}
		}
	})
}

// noteStatement records the kind of value, such as number or text, of the variable that s assigns, if any.
func (k *kindInferrer) noteStatement(s syntax.Statement) {
	switch s := s.(type) {
	case *syntax.Let:
		if s.Call != nil {
			k.set(s.Slot, k.kindOfCall(s.Call))
			return
		}
		k.set(s.Slot, k.kindOf(s.X, nil))
		k.isSigned[s.Slot] = k.isSigned[s.Slot] || k.dependsOnSignedAt(s.X)
	case *syntax.ForValues:
		if s.Last != nil {
			k.set(s.Slot, lang.Number)
		} else {
			k.set(s.Slot, lang.Unknown)
		}
	case *syntax.Try:
		if s.Slot >= 0 {
			k.set(s.Slot, lang.Text)
		}
	}
}

func (k *kindInferrer) set(slot int, kind lang.Kind) {
	switch had := k.variables[slot]; {
	case had == lang.Null:
		k.variables[slot] = kind
	case had != kind && kind != lang.Null:
		k.variables[slot] = lang.Unknown
	}
}

func (k *kindInferrer) kindOfCall(c *syntax.Call) lang.Kind {
	if !c.IsOwn() {
		return lang.Unknown
	}
	kind, _ := syntax.KindOf(k.Function(c.Name).Head.Returns)
	return kind
}

// checkComparison checks the operands of x if x is a comparison, BETWEEN, IN or CASE.
func (k *kindInferrer) checkComparison(x syntax.Expr, in scope) {
	var a syntax.Expr
	var others []syntax.Expr
	switch x := x.(type) {
	case *syntax.Binary:
		if !slices.Contains([]string{"=", "<>", "<", "<=", ">", ">=", "IS", "IS NOT"}, x.Op) {
			return
		}
		a, others = x.X, []syntax.Expr{x.Y}
	case *syntax.Between:
		a, others = x.X, []syntax.Expr{x.Low, x.High}
	case *syntax.In:
		a, others = x.X, x.List
	case *syntax.Case:
		a, others = x.Operand, x.When
	}
	if a == nil {
		return
	}

	for _, b := range others {
		if one, other := k.kindOf(a, in.tables), k.kindOf(b, in.tables); kindsDiffer(one, other) {
			k.warn("kinds", k.at, "convert one of them with CAST(... AS type)", "comparing %s with %s makes the call fail", one, other)
		}
		if k.Edition >= syntax.Second && (k.dependsOnSignedAt(a) && !isBlockTime(b) || k.dependsOnSignedAt(b) && !isBlockTime(a)) {
			k.warn("signed-at", k.at, "use block_time() instead", "signed_at() is compared, but the caller can set it to any time")
		}
	}
}

// kindsDiffer reports whether two kinds are known, and not the same.
func kindsDiffer(a, b lang.Kind) bool {
	isKnown := func(k lang.Kind) bool { return k != lang.Unknown && k != lang.Null }
	return isKnown(a) && isKnown(b) && a != b
}

// dependsOnSignedAt reports whether x derives from signed_at() without also using block_time().
func (k *kindInferrer) dependsOnSignedAt(x syntax.Expr) bool {
	return !isBlockTime(x) && contains(x, func(x syntax.Expr) bool {
		v, isVariable := x.(*syntax.Variable)
		return isVariable && k.isSigned[v.Slot] || isBuiltin(x, "signed_at")
	})
}

func isBlockTime(x syntax.Expr) bool {
	return contains(x, func(x syntax.Expr) bool { return isBuiltin(x, "block_time") })
}

func isBuiltin(x syntax.Expr, name string) bool {
	b, ok := x.(*syntax.Builtin)
	return ok && b.Name == name
}

func contains(x syntax.Expr, is func(syntax.Expr) bool) bool {
	found := is(x)
	x.Parts(func(part syntax.Expr) { found = found || contains(part, is) })
	return found
}

// kindOf returns the kind of x, or lang.Unknown. tables are the tables in scope.
func (k *kindInferrer) kindOf(x syntax.Expr, tables []syntax.Source) lang.Kind {
	switch x := x.(type) {
	case *syntax.Literal:
		return x.Value.Kind()
	case *syntax.Variable:
		return k.variables[x.Slot]
	case *syntax.Column:
		return k.kindOfColumn(x, tables)
	case *syntax.Unary:
		if x.Op == "NOT" {
			return lang.Bool
		}
		return lang.Number
	case *syntax.Binary:
		return k.kindOfBinary(x, tables)
	case *syntax.IsNull, *syntax.Between, *syntax.In, *syntax.Like, *syntax.Exists:
		return lang.Bool
	case *syntax.List:
		return lang.List
	case *syntax.Cast:
		kind, _ := syntax.KindOf(x.To)
		return kind
	case *syntax.Builtin:
		s, _ := syntax.SignatureOf(x.Name)
		if s.Gives == lang.Unknown {
			return k.kindOf(x.Args[0], tables)
		}
		return s.Gives
	case *syntax.Aggregate:
		if x.Name == "min" || x.Name == "max" {
			return k.kindOf(x.Arg, tables)
		}
		return lang.Number
	case *syntax.Scalar:
		if q := x.Query; q.Union == nil && q.Items[0].X != nil {
			return k.kindOf(q.Items[0].X, slices.Concat(tables, q.From))
		}
	}
	return lang.Unknown
}

func (k *kindInferrer) kindOfBinary(x *syntax.Binary, tables []syntax.Source) lang.Kind {
	switch x.Op {
	case "+", "-", "*", "/", "%":
		return lang.Number
	case "||":
		kind := k.kindOf(x.Y, tables)
		if kind == lang.Number || kind == lang.Bool {
			return lang.Text
		}
		return kind
	}
	return lang.Bool
}

// kindOfColumn returns the kind of a column of a table that the program defines, and lang.Unknown for other
// columns.
func (k *kindInferrer) kindOfColumn(c *syntax.Column, tables []syntax.Source) lang.Kind {
	for _, s := range slices.Backward(tables) {
		if c.Table != "" && c.Table != s.Alias {
			continue
		}
		at := slices.IndexFunc(k.Tables, func(t *lang.Table) bool { return t.Name == s.Table })
		if at < 0 {
			break
		}
		if t := k.Tables[at]; t.ColumnIndex(c.Name) >= 0 {
			kind, _ := syntax.KindOf(t.Columns[t.ColumnIndex(c.Name)].Type)
			return kind
		}
	}
	return lang.Unknown
}
