package lint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// errorTextReaders lists the files that may decide by the text of an error, and whose texts they read.
var errorTextReaders = map[string]string{
	"cmd/aergo/cli/command.go":        "pflag's",
	"format/document/yaml.go":         "the YAML parser's",
	"format/workbook/open.go":         "archive/zip's",
	"net/peer/relayed.go":             "libp2p's",
	"sql/sqlquery/errors.go":          "SQLite's",
	"contract/cases/call.go":          "those of a user's contract, which its cases quote",
	"cmd/aergo-fabric/peer/submit.go": "those of a chaincode's contract, which name Fabric's validation codes",
	"merge/cellwise/overdrafts.go":    "stored refusals, by a rule that edition 3 has frozen",
}

func TestNothingDecidesByTheTextOfAnError(t *testing.T) {
	unused := maps.Clone(errorTextReaders)
	for _, s := range sources(t) {
		if s.isTest() || isIn(s.folder(), "internal/test") {
			continue
		}
		for _, at := range findErrorTextReads(s.file) {
			delete(unused, s.path)
			if errorTextReaders[s.path] == "" {
				t.Errorf("%s reads the text of an error; give the error a kind where it is made, or use contract/refusals", s.at(at))
			}
		}
	}
	for path := range unused {
		t.Errorf("%s no longer needs its entry in errorTextReaders", path)
	}
}

func TestReadsOfErrorTextsAreFound(t *testing.T) {
	for body, want := range map[string]int{
		`strings.Contains(err.Error(), "x")`:                           1,
		`strings.HasSuffix(line, ErrX.Error())`:                        1,
		`text := strings.ToLower(err.Error()); strings.Cut(text, "x")`: 1,
		`pattern.MatchString(string(x.Found))`:                         1,
		`strings.Index(refusals.Text(err), "x")`:                       1,
		`_ = err.Error() == "x"`:                                       1,
		`switch err.Error() {}`:                                        1,
		`parse(err.Error())`:                                           1,
		`parse(name)`:                                                  0,
		`print(strings.TrimPrefix(err.Error(), "x"))`:                  0,
		`_ = err.Error() != lastLogged`:                                0,
	} {
		text := `package p; func parse(s string) { strings.Cut(s, "x") }; func f() { ` + body + ` }`
		file, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(findErrorTextReads(file)); got != want {
			t.Errorf("%s: %d reads, want %d", body, got, want)
		}
	}
}

// findErrorTextReads returns the places that search the text of an error or a refusal, or compare it with a
// literal. It follows a text through variables, and into the functions of the same file.
func findErrorTextReads(file *ast.File) []token.Pos {
	flow := textFlow{functions: map[string]*ast.FuncDecl{}, holders: map[variable]bool{}}
	for _, d := range file.Decls {
		if f, ok := d.(*ast.FuncDecl); ok && f.Recv == nil {
			flow.functions[f.Name.Name] = f
		}
	}

	for {
		var reads []token.Pos
		known := len(flow.holders)
		for _, flow.current = range file.Decls {
			for n := range ast.Preorder(flow.current) {
				flow.follow(n)
				if flow.isRead(n) {
					reads = append(reads, n.Pos())
				}
			}
		}
		if len(flow.holders) == known {
			return reads
		}
	}
}

// variable is a name within a declaration.
type variable struct {
	in   ast.Decl
	name string
}

// textFlow records which variables of a file hold the text of an error.
type textFlow struct {
	functions map[string]*ast.FuncDecl
	holders   map[variable]bool
	current   ast.Decl
}

// follow records the variables and parameters to which n gives the text of an error.
func (f *textFlow) follow(n ast.Node) {
	switch n := n.(type) {
	case *ast.AssignStmt:
		for i, value := range n.Rhs {
			if name, ok := n.Lhs[i].(*ast.Ident); ok && f.isText(value) {
				f.holders[variable{f.current, name.Name}] = true
			}
		}
	case *ast.CallExpr:
		name, ok := n.Fun.(*ast.Ident)
		if !ok || f.functions[name.Name] == nil {
			return
		}
		callee := f.functions[name.Name]
		var parameters []*ast.Ident
		for _, field := range callee.Type.Params.List {
			parameters = append(parameters, field.Names...)
		}
		for i := range min(len(parameters), len(n.Args)) {
			if f.isText(n.Args[i]) {
				f.holders[variable{callee, parameters[i].Name}] = true
			}
		}
	}
}

// isText reports whether e is made of the text of an error or a refusal.
func (f *textFlow) isText(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Ident:
		return f.holders[variable{f.current, e.Name}]
	case *ast.SelectorExpr:
		return e.Sel.Name == "Found" || e.Sel.Name == "Refusal"
	case *ast.BinaryExpr:
		return e.Op == token.ADD && (f.isText(e.X) || f.isText(e.Y))
	case *ast.CallExpr:
		name := types.ExprString(e.Fun)
		if name == "string" || strings.HasPrefix(name, "strings.") {
			return slices.ContainsFunc(e.Args, f.isText)
		}
		return name == "refusals.Text" || strings.HasSuffix(name, ".Error") && len(e.Args) == 0
	}
	return false
}

var searchFunction = regexp.MustCompile(
	`^(strings|bytes)\.(Contains|Has|Cut|Index|LastIndex|Split|Fields|EqualFold)|^fmt\.Sscan|\.(Match|Find|FindAll)String`)

// isRead reports whether n decides by the text of an error.
func (f *textFlow) isRead(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.CallExpr:
		return slices.ContainsFunc(n.Args, f.isText) && searchFunction.MatchString(types.ExprString(n.Fun))
	case *ast.SwitchStmt:
		return f.isText(n.Tag)
	case *ast.BinaryExpr:
		literal, ok := n.Y.(*ast.BasicLit)
		return ok && n.Op != token.ADD && literal.Kind == token.STRING && literal.Value != `""` && f.isText(n.X)
	}
	return false
}
