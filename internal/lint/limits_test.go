package lint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// These limits only fall. Each is today's count of a thing of which there should be fewer: set it to the
// number that the test names when your change has lowered the count, and never raise it.
const (
	// New work on files gets a type of its own.
	treeMethods = 103

	// Commits are made in one edition. Only code that reads or copies stored blocks asks for another's rules.
	editionQuestions = 29

	// A name that changes keeps no alias. If the manual shows it, it gets an upgrade step in CHANGELOG.md.
	deprecatedNames = 0

	// Commands go through the API.
	insideLines = 26

	// Return at the first error, in an if of its own.
	errorsOrElse = 1631

	// Say why nothing happens.
	silentCases = 342
)

// A limit bounds the number of places in the program, without its tests, that find returns.
type limit struct {
	name string
	max  int
	find func(s *source) []token.Pos
}

func TestCountsOnlyFall(t *testing.T) {
	for _, l := range []limit{
		{"treeMethods", treeMethods, findTreeMethods},
		{"editionQuestions", editionQuestions, findEditionQuestions},
		{"deprecatedNames", deprecatedNames, findDeprecatedNames},
		{"insideLines", insideLines, findInsideLines},
		{"errorsOrElse", errorsOrElse, findErrorsOrElse},
		{"silentCases", silentCases, findSilentCases},
	} {
		var places []string
		for _, s := range sources(t) {
			if s.isTest() || ast.IsGenerated(s.file) {
				continue
			}
			for _, p := range l.find(s) {
				places = append(places, s.at(p))
			}
		}

		switch n := len(places); {
		case n > l.max:
			t.Errorf("%s has grown from %d to %d; -v lists the places, and limits_test.go says what to do instead", l.name, l.max, n)
			if testing.Verbose() {
				t.Log(strings.Join(places, "\n"))
			}
		case n < l.max:
			t.Errorf("the count has fallen: set %s = %d in internal/lint/limits_test.go", l.name, n)
		}
	}
}

// findTreeMethods finds the methods of worktree.Tree.
func findTreeMethods(s *source) (found []token.Pos) {
	if s.folder() != "worktree" {
		return nil
	}
	for _, d := range s.file.Decls {
		f, ok := d.(*ast.FuncDecl)
		if ok && f.Recv != nil && strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*") == "Tree" {
			found = append(found, f.Pos())
		}
	}
	return found
}

// findEditionQuestions finds the calls of editions.Of above the ledger's layers.
func findEditionQuestions(s *source) (found []token.Pos) {
	isAPI := s.folder() == "repo" || isIn(s.folder(), "repo/local", "repo/shape", "repo/diagram", "repo/gather")
	if !isAPI && !isIn(s.folder(), "format", "ops", "sql", "net", "worktree", "bridge", "server", "cmd") {
		return nil
	}
	for n := range ast.Preorder(s.file) {
		if selector(n) == "editions.Of" {
			found = append(found, n.Pos())
		}
	}
	return found
}

// findDeprecatedNames finds the comments that mark a name as deprecated.
func findDeprecatedNames(s *source) (found []token.Pos) {
	for _, group := range s.file.Comments {
		for _, c := range group.List {
			if strings.HasPrefix(c.Text, "// Deprecated:") {
				found = append(found, c.Pos())
			}
		}
	}
	return found
}

// findInsideLines finds the lines of commands that reach behind the API by a call of Inside.
func findInsideLines(s *source) (found []token.Pos) {
	if !isIn(s.folder(), "cmd") {
		return nil
	}
	for n := range ast.Preorder(s.file) {
		if method, ok := n.(*ast.SelectorExpr); ok && method.Sel.Name == "Inside" {
			found = append(found, method.Sel.Pos())
		}
	}
	return slices.CompactFunc(found, func(a, b token.Pos) bool { return s.at(a) == s.at(b) })
}

// findErrorsOrElse finds the conditions that join err != nil to another outcome with ||, on either side.
func findErrorsOrElse(s *source) (found []token.Pos) {
	for n := range ast.Preorder(s.file) {
		or, ok := n.(*ast.BinaryExpr)
		if ok && or.Op == token.LOR && (isErrorTest(or.X) || isErrorTest(or.Y)) {
			found = append(found, or.OpPos)
		}
	}
	return found
}

func isErrorTest(e ast.Expr) bool {
	test, ok := ast.Unparen(e).(*ast.BinaryExpr)
	return ok && test.Op == token.NEQ && types.ExprString(test.X) == "err" && types.ExprString(test.Y) == "nil"
}

// findSilentCases finds the cases of a switch that have no body, and no comment on or below their line.
func findSilentCases(s *source) (found []token.Pos) {
	for n := range ast.Preorder(s.file) {
		block, ok := n.(*ast.BlockStmt)
		if !ok {
			continue
		}
		for i, statement := range block.List {
			clause, ok := statement.(*ast.CaseClause)
			if !ok || len(clause.Body) > 0 {
				continue
			}
			end := block.Rbrace
			if i+1 < len(block.List) {
				end = block.List[i+1].Pos()
			}
			if !slices.ContainsFunc(s.file.Comments, func(c *ast.CommentGroup) bool { return clause.Pos() < c.Pos() && c.Pos() < end }) {
				found = append(found, clause.Pos())
			}
		}
	}
	return found
}

func TestLimitedThingsAreFound(t *testing.T) {
	const text = `package p
func (t *Tree) a() { r.Inside().Join(r.Inside()) }
func (Tree) b()    { r.Inside() }
// Deprecated: use a.
func (o *Other) c() {
	_ = editions.Of(l.Edition).Holds
	_ = err != nil || x
	_ = x || y || (err != nil)
	_ = err != nil && x || err == nil
	switch {
	case a:
	case b: // why
	case c:
		// why
	case d:
		return
	default:
	}
}`
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, "", text, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string][6]int{
		"worktree/a.go": {2, 1, 1, 0, 2, 2}, "cmd/aergo/a.go": {0, 1, 1, 2, 2, 2}, "branch/a.go": {0, 0, 1, 0, 2, 2},
	} {
		s := &source{path: path, file: file, fset: fset}
		got := [6]int{
			len(findTreeMethods(s)), len(findEditionQuestions(s)), len(findDeprecatedNames(s)),
			len(findInsideLines(s)), len(findErrorsOrElse(s)), len(findSilentCases(s)),
		}
		if got != want {
			t.Errorf("%s has %v, want %v", path, got, want)
		}
	}
}
