package aergosql

import (
	"crypto/sha256"
	"slices"

	"aergo/contract/aergosql/inspect"
	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// linkedFunction is a function with the effects of its own statements, excluding the effects of the functions
// that it calls.
type linkedFunction struct {
	lang.Function
	text       string
	callees    []int  // indexes of the program's functions that this function calls
	isAssigned []bool // by parameter: whether a LET assigns to it
}

// linkFunctions checks the calls between the functions of a program. It returns a description of each
// function that includes the effects of all functions that it calls.
func linkFunctions(tree *syntax.Program) ([]*lang.Function, error) {
	own := make([]linkedFunction, len(tree.Functions))
	for i, f := range tree.Functions {
		l := &own[i]
		l.Function, l.text = f.Head, f.Text
		l.HasUses = f.Uses != nil
		l.isAssigned = make([]bool, len(l.Parameters))
		syntax.EachStatement(f.Body, func(s syntax.Statement) {
			if let, ok := s.(*syntax.Let); ok && let.Slot < len(l.isAssigned) {
				l.isAssigned[let.Slot] = true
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

// noteStatement records the line of s, the tables that it reads and writes, and the event that it emits.
func (l *linkedFunction) noteStatement(s syntax.Statement) {
	l.Lines = append(l.Lines, s.Begins().Line)
	l.Reads = append(l.Reads, inspect.QueriedTables(s)...)
	l.AsksPermission = l.AsksPermission || inspect.CallsBuiltin(s, "may")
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

// noteEvent records an emitted event with the names and types of its values.
func (l *linkedFunction) noteEvent(s *syntax.Emit) {
	e := lang.Event{Name: s.Name, Values: len(s.Args)}
	for _, x := range s.Args {
		name, typ := l.describe(x)
		e.Names, e.Types = append(e.Names, name), append(e.Types, typ)
	}
	l.Emits = lang.AddEvent(l.Emits, e)
}

// describe returns the name of the expression x, if x is a variable or a column. It also returns the type of
// x, or "any" if the type cannot be known without running the code.
func (l *linkedFunction) describe(x syntax.Expr) (name, typ string) {
	switch x := x.(type) {
	case *syntax.Variable:
		if x.Slot < len(l.Parameters) && !l.isAssigned[x.Slot] {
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

// noteCall records a call. It returns an error if the callee should be in this program but is missing, is an
// upgrade function, or takes another number of arguments.
func (l *linkedFunction) noteCall(tree *syntax.Program, c *syntax.Call) error {
	switch {
	case c.Through != nil:
		// In the second edition of the language, this call goes to the contract whose name a variable holds.
		// The first edition reads the same text as the name of a contract itself. The suffix changes the
		// function's digest, so that a call signed for one meaning cannot run with the other.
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
	l.callees = append(l.callees, slices.Index(tree.Functions, called))
	return nil
}

// checkHandlers checks the functions that receive the outcome of a message. Each must exist, take the outcome
// as an extra parameter, and be private, so that it cannot be called with a false outcome.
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

// describeTransitive describes the function own[pos], including the effects of all functions that it calls
// directly or indirectly.
func describeTransitive(own []linkedFunction, pos int) *lang.Function {
	all, seen := []int{pos}, make([]bool, len(own))
	seen[pos] = true
	for i := 0; i < len(all); i++ {
		for _, called := range own[all[i]].callees {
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
		f.AsksPermission = f.AsksPermission || g.AsksPermission
		_, _ = h.Write(append([]byte(g.text), 0))
	}
	slices.Sort(f.Reads)
	f.Reads = slices.Compact(f.Reads)
	slices.Sort(f.Writes)
	f.Writes, f.Lines, f.Digest = slices.Compact(f.Writes), slices.Compact(f.Lines), [sha256.Size]byte(h.Sum(nil))
	return &f
}
