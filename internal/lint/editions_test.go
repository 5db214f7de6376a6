package lint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"slices"
	"testing"
)

var (
	// editionVariable matches the names of variables, fields and methods that hold an edition.
	editionVariable = regexp.MustCompile(`(^e|E)dition$|^MadeBy$`)
	// editionConstant matches the qualified names of constants that stand for one edition.
	editionConstant = regexp.MustCompile(`Edition\d*$`)
)

// comparableConstants may be compared with an edition. The first three mean "the newest edition that this
// program knows", and the next two are limits rather than behaviours. The others are not block editions.
var comparableConstants = []string{
	"editions.Latest", "branch.Edition", "plumbing.NewEdition", "editions.OldestWritten", "directory.LastUnrecordedEdition",
	"syntax.First", "syntax.Second", "syntax.Third", "consensus.MaxDelegatesEdition2",
	"object.ExtensionEdition", "branch.FaultEdition",
}

// editionSwitches are the files that choose an implementation for each edition, in a switch.
var editionSwitches = []string{"merge/mergers.go", "ops/plumbing/ledger.go"}

// constantSet holds the names of package-level constants, as "package.Name".
type constantSet map[string]bool

func constantsOf(files []*source) constantSet {
	set := constantSet{}
	for _, s := range files {
		for _, decl := range s.file.Decls {
			group, ok := decl.(*ast.GenDecl)
			if !ok || group.Tok != token.CONST || s.isTest() {
				continue
			}
			for _, spec := range group.Specs {
				for _, name := range spec.(*ast.ValueSpec).Names {
					set[s.file.Name.Name+"."+name.Name] = true
				}
			}
		}
	}
	return set
}

// lookup returns the qualified name of the constant that e names in package pkg, or "" if it names none.
func (set constantSet) lookup(pkg string, e ast.Expr) string {
	var name string
	switch e := e.(type) {
	case *ast.Ident:
		name = pkg + "." + e.Name
	case *ast.SelectorExpr:
		if qualifier, ok := e.X.(*ast.Ident); ok {
			name = qualifier.Name + "." + e.Sel.Name
		}
	}
	if !set[name] {
		return ""
	}
	return name
}

// holdsEdition reports whether e is a variable, field or call that is named as an edition.
func holdsEdition(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Ident:
		return editionVariable.MatchString(e.Name)
	case *ast.SelectorExpr:
		return holdsEdition(e.Sel)
	case *ast.CallExpr:
		return len(e.Args) == 0 && holdsEdition(e.Fun)
	}
	return false
}

// fixesEdition reports whether comparing x with y tests an edition against the fixed number y.
func (set constantSet) fixesEdition(pkg string, x, y ast.Expr) bool {
	if literal, ok := y.(*ast.BasicLit); ok {
		return literal.Kind == token.INT && holdsEdition(x)
	}
	name := set.lookup(pkg, y)
	if name == "" || slices.Contains(comparableConstants, name) {
		return false
	}
	return holdsEdition(x) || editionConstant.MatchString(name)
}

// comparesEdition reports whether n is a comparison of an edition with a fixed number, or a switch on one.
func (set constantSet) comparesEdition(pkg string, n ast.Node, maySwitch bool) bool {
	switch n := n.(type) {
	case *ast.BinaryExpr:
		isComparison := n.Op.Precedence() == token.EQL.Precedence()
		return isComparison && (set.fixesEdition(pkg, n.X, n.Y) || set.fixesEdition(pkg, n.Y, n.X))
	case *ast.SwitchStmt:
		return !maySwitch && holdsEdition(n.Tag)
	}
	return false
}

func TestEditionsAreNotComparedWithNumbers(t *testing.T) {
	constants := constantsOf(sources(t))
	for _, s := range sources(t) {
		if s.isTest() || isIn(s.folder(), "internal/test") {
			continue
		}
		maySwitch := slices.Contains(editionSwitches, s.path)
		ast.Inspect(s.file, func(n ast.Node) bool {
			if constants.comparesEdition(s.file.Name.Name, n, maySwitch) {
				t.Errorf("%s compares an edition with a fixed one: read a field of editions.Rules", s.at(n.Pos()))
			}
			return true
		})
	}
}

func TestEditionComparisonsAreRecognized(t *testing.T) {
	constants := constantsOf(sources(t))
	for code, want := range map[string]bool{
		"edition == 0":                    true,
		"1 < l.Edition":                   true,
		"rt.Edition() >= 2":               true,
		"theirs >= editions.Edition2":     true,
		"d.MadeBy > editions.Edition1":    true,
		"ch.edition < table.TypesEdition": true,
		"switch l.Edition {}":             true,
		"edition > l.Edition":             false,
		"edition > branch.Edition":        false,
		"p.edition >= syntax.Second":      false,
		"edition + 1":                     false,
		"switch { case len(rows) > 0: }":  false,
	} {
		parsed, err := parser.ParseExpr("func() { " + code + " }")
		if err != nil {
			t.Fatal(err)
		}
		got := false
		ast.Inspect(parsed, func(n ast.Node) bool {
			got = got || constants.comparesEdition("directory", n, false)
			return true
		})
		if got != want {
			t.Errorf("%s: reported is %t, want %t", code, got, want)
		}
	}
}
