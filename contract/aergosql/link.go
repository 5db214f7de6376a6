package aergosql

import (
	"crypto/sha256"
	"slices"

	"aergo/contract/aergosql/inspect"
	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// linkedFunction is a function with the effects of its own statements, excluding those of the functions that
// it calls.
type linkedFunction struct {
	lang.Function
	text  string
	runs  []int  // the functions of the program that it calls, by their indexes
	isSet []bool // by parameter: a LET changes it
}

// linkFunctions checks that the functions that others run are there, and describes each with all that it
// runs.
func linkFunctions(tree *syntax.Program) ([]*lang.Function, error) {
	own := make([]linkedFunction, len(tree.Functions))
	for i, f := range tree.Functions {
		l := &own[i]
		l.Function, l.text = f.Head, f.Text
		l.isSet = make([]bool, len(l.Parameters))
		syntax.EachStatement(f.Body, func(s syntax.Statement) {
			if let, ok := s.(*syntax.Let); ok && let.Slot < len(l.isSet) {
				l.isSet[let.Slot] = true
			}
		})

		var err error
		syntax.EachStatement(f.Body, func(s syntax.Statement) {
			l.noteStatement(s)
			if c := syntax.CallOf(s); c != nil && err == nil {
				err = l.noteCall(tree, c)
			}
		})
		if err != nil {
			return nil, err
		}
	}

	functions := make([]*lang.Function, len(own))
	for i := range own {
		functions[i] = describeTransitive(own, i)
	}
	return functions, nil
}

// noteStatement takes a statement into account.
func (l *linkedFunction) noteStatement(s syntax.Statement) {
	l.Lines = append(l.Lines, s.Begins().Line)
	l.Reads = append(l.Reads, inspect.QueriedTables(s)...)
	switch s := s.(type) {
	case *syntax.Insert:
		l.Writes = append(l.Writes, s.Table)
	case *syntax.Update:
		l.Writes = append(l.Writes, s.Table)
	case *syntax.Delete:
		l.Writes = append(l.Writes, s.Table)
	case *syntax.Emit:
		l.noteEvent(s)
	}
}

// noteEvent takes an event into account.
func (l *linkedFunction) noteEvent(s *syntax.Emit) {
	e := lang.Event{Name: s.Name, Values: len(s.Args)}
	for _, x := range s.Args {
		name, typ := l.describe(x)
		e.Names, e.Types = append(e.Names, name), append(e.Types, typ)
	}
	l.Emits = lang.AddEvent(l.Emits, e)
}

// describe returns the name of a value, if it has one, and its type where that is certain without running.
func (l *linkedFunction) describe(x syntax.Expr) (name, typ string) {
	switch x := x.(type) {
	case *syntax.Variable:
		if x.Slot < len(l.Parameters) && !l.isSet[x.Slot] {
			return x.Name, l.Parameters[x.Slot].Type
		}
		return x.Name, "any"
	case *syntax.Column:
		return x.Name, "any"
	case *syntax.Literal:
		if x.Value.Kind() == lang.Text {
			return "", "text"
		}
	case *syntax.Builtin:
		if x.Name == "caller" || x.Name == "self" {
			return "", "text"
		}
	}
	return "", "any"
}

// noteCall takes a call into account, and refuses one of a function that the program lacks.
func (l *linkedFunction) noteCall(tree *syntax.Program, c *syntax.Call) error {
	switch {
	case c.Through != nil:
		// To the first edition the same text names a contract: a call that was signed for that is not one of
		// this.
		l.CallsAny, l.text = true, l.text+"\x00through"
		return nil
	case c.Contract != "":
		l.Calls = append(l.Calls, lang.ExternalFunction{Contract: c.Contract, Function: c.Name})
		return checkHandlers(tree, c.Handlers)
	}

	called := tree.Function(c.Name)
	switch {
	case called == nil:
		return lang.ErrorAt(tree.Source, c.Offset, "to call another contract's function, write CONTRACT."+c.Name,
			"there is no function %s", c.Name)
	case called.Head.Upgrade:
		return lang.ErrorAt(tree.Source, c.Offset, "move the shared code into a PRIVATE function", "%s is an upgrade, which runs once",
			c.Name)
	case len(called.Head.Parameters) != len(c.Args):
		return lang.ErrorAt(tree.Source, c.Offset, "", "%s takes %d arguments, not %d", c.Name, len(called.Head.Parameters), len(c.Args))
	}
	l.runs = append(l.runs, slices.Index(tree.Functions, called))
	return nil
}

// checkHandlers refuses functions that cannot take the outcome of a message, or that anybody could call with
// a false one.
func checkHandlers(tree *syntax.Program, handlers []*syntax.Call) error {
	for _, h := range handlers {
		switch f := tree.Function(h.Name); {
		case f == nil:
			return lang.ErrorAt(tree.Source, h.Offset, "ON must name a PRIVATE function of this contract", "there is no function %s",
				h.Name)
		case !f.Head.Private:
			return lang.ErrorAt(tree.Source, h.Offset, "write CREATE PRIVATE FUNCTION "+h.Name, "anybody could call %s with a false outcome", h.Name)
		case len(f.Head.Parameters) != len(h.Args)+1:
			return lang.ErrorAt(tree.Source, h.Offset, "its last parameter receives the answer, or the reason why there is none",
				"%s takes %d arguments, but gets %d, including the outcome", h.Name, len(f.Head.Parameters), len(h.Args)+1)
		}
	}
	return nil
}

// describeTransitive describes the function at an index with all that it runs.
func describeTransitive(own []linkedFunction, pos int) *lang.Function {
	all, seen := []int{pos}, make([]bool, len(own))
	seen[pos] = true
	for i := 0; i < len(all); i++ {
		for _, called := range own[all[i]].runs {
			if !seen[called] {
				all, seen[called] = append(all, called), true
			}
		}
	}

	f := own[pos].Function
	f.Reads, f.Writes, f.Calls = nil, nil, nil
	h := sha256.New()
	for _, i := range all {
		g := &own[i]
		f.Writes, f.Calls = append(f.Writes, g.Writes...), append(f.Calls, g.Calls...)
		f.Reads = append(f.Reads, g.Reads...)
		f.Tells, f.CallsAny = f.Tells || len(g.Emits) > 0, f.CallsAny || g.CallsAny
		_, _ = h.Write(append([]byte(g.text), 0))
	}
	slices.Sort(f.Reads)
	f.Reads = slices.Compact(f.Reads)
	slices.Sort(f.Writes)
	f.Writes, f.Lines, f.Digest = slices.Compact(f.Writes), slices.Compact(f.Lines), [sha256.Size]byte(h.Sum(nil))
	return &f
}
