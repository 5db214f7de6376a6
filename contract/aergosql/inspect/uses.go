package inspect

import (
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// CheckUses rejects a program in which a function accesses more than its USES clause lists, directly or
// through the functions that it calls. A source names all its tables and built-in functions, so nothing is
// left to check at run time. Unlike a warning, the outcome affects the validity of blocks.
//
// The functions that the program calls must exist. The error is a *lang.Error.
func CheckUses(p *syntax.Program) error {
	byName := map[string]*syntax.Function{}
	for _, f := range p.Functions {
		byName[f.Head.Name] = f
	}
	for _, f := range p.Functions {
		if f.Uses == nil {
			continue
		}
		if err := checkUses(p.Source, f, byName); err != nil {
			return err
		}
	}
	return nil
}

func checkUses(source string, declaring *syntax.Function, byName map[string]*syntax.Function) (err error) {
	reached, isReached := []*syntax.Function{declaring}, map[string]bool{declaring.Head.Name: true}
	for i := 0; i < len(reached) && err == nil; i++ {
		syntax.EachStatement(reached[i].Body, func(s syntax.Statement) {
			if c := syntax.CallOf(s); c != nil && c.IsOwn() && !isReached[c.Name] {
				reached, isReached[c.Name] = append(reached, byName[c.Name]), true
			}
			for _, u := range usesOf(s) {
				if err == nil && !permits(declaring.Uses, u) {
					err = lang.ErrorAt(source, s.Begins().Offset, "add "+u.String()+" to the USES of "+declaring.Head.Name,
						"%s does not declare %s", declaring.Head.Name, u)
				}
			}
		})
	}
	return err
}

// permits reports whether the accesses that clause declares allow the access u. Declaring WRITE on a table
// also allows READ on it, and declaring CALL * allows every call.
func permits(clause []syntax.Use, u syntax.Use) bool {
	return slices.ContainsFunc(clause, func(d syntax.Use) bool {
		return d == u || u.Kind == "READ" && d == syntax.Use{Kind: "WRITE", Name: u.Name} ||
			u.Kind == "CALL" && d == syntax.Use{Kind: "CALL"}
	})
}

// usesOf returns the USES entries that s needs, not counting its nested statements.
func usesOf(s syntax.Statement) (uses []syntax.Use) {
	if table := writtenTable(s); table != "" {
		uses = append(uses, syntax.Use{Kind: "WRITE", Name: table})
	}
	for _, table := range QueriedTables(s) {
		uses = append(uses, syntax.Use{Kind: "READ", Name: table})
	}
	if c := syntax.CallOf(s); c != nil && !c.IsOwn() {
		u := syntax.Use{Kind: "CALL", Name: c.Contract}
		if u.Name == syntax.Calls { // this built-in contract can call any contract
			u.Name = ""
		}
		uses = append(uses, u)
	}
	eachExpression(s, func(x syntax.Expr, _ scope) {
		if kind := contextOf(x); kind != "" {
			uses = append(uses, syntax.Use{Kind: kind})
		}
	})
	return uses
}

// writtenTable returns the table that a statement changes, or "".
func writtenTable(s syntax.Statement) string {
	switch s := s.(type) {
	case *syntax.Insert:
		return s.Table
	case *syntax.Update:
		return s.Table
	case *syntax.Delete:
		return s.Table
	}
	return ""
}

// contextOf returns the kind of information about a call's context that x reads, if x is a call of a built-in
// function: "TIME", "CALLER" or "MEMBERS". Otherwise it returns "".
func contextOf(x syntax.Expr) string {
	b, ok := x.(*syntax.Builtin)
	if !ok {
		return ""
	}
	switch b.Name {
	case "block_time", "block_height", "signed_at":
		return "TIME"
	case "caller":
		return "CALLER"
	case "has_role", "roles_of", "may", "key_of":
		return "MEMBERS"
	}
	return ""
}
