package lint

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode/utf8"
)

// maxCommentWidth bounds a line that holds only a comment. A tab counts as four columns.
const maxCommentWidth = 110

// bannedPackageNames are names that say nothing about a package's contents.
var bannedPackageNames = []string{
	"util", "utils", "common", "helper", "helpers", "misc", "shared", "global", "globals", "lib", "tools", "types", "base", "data",
}

// enterRoot runs the rest of a test in the root of the module. TestMain cannot do this: go test would miss
// the move, watch the wrong files, and report a cached pass after any change.
func enterRoot(t *testing.T) {
	t.Helper()
	if _, err := os.Stat("go.mod"); err != nil {
		t.Chdir("../..")
	}
}

// source is one parsed Go file.
type source struct {
	path  string // relative to the module's root, with slashes
	file  *ast.File
	fset  *token.FileSet
	text  string
	lines int
}

func (s *source) isTest() bool { return strings.HasSuffix(s.path, "_test.go") }
func (s *source) folder() string {
	return filepath.ToSlash(filepath.Dir(s.path))
}
func (s *source) at(p token.Pos) string {
	return fmt.Sprintf("%s:%d", s.path, s.fset.Position(p).Line)
}

// textBefore returns the text between the start of p's line and p.
func (s *source) textBefore(p token.Pos) string {
	at := s.fset.Position(p)
	return s.text[at.Offset-at.Column+1 : at.Offset]
}

// walkModule calls fn for every file of the module.
func walkModule(t *testing.T, fn func(path string)) {
	t.Helper()
	enterRoot(t)
	if err := eachFile(func(path string) error { fn(path); return nil }); err != nil {
		t.Fatal(err)
	}
}

// eachFile calls fn for every file of the module, including testdata but excluding hidden folders.
func eachFile(fn func(path string) error) error {
	return filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			if name := d.Name(); name != "." && strings.HasPrefix(name, ".") {
				return filepath.SkipDir
			}
			return nil
		}
		return fn(filepath.ToSlash(path))
	})
}

// parsed is every Go file of the module, read once for all tests.
var parsed = sync.OnceValues(func() ([]*source, error) {
	var all []*source
	fset := token.NewFileSet()
	err := eachFile(func(path string) error {
		if !strings.HasSuffix(path, ".go") {
			return nil
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		f, err := parser.ParseFile(fset, path, text, parser.ParseComments|parser.SkipObjectResolution)
		if err == nil {
			lines := fset.File(f.FileStart).LineCount()
			all = append(all, &source{path: path, file: f, fset: fset, text: string(text), lines: lines})
		}
		return err
	})
	return all, err
})

func sources(t *testing.T) []*source {
	t.Helper()
	enterRoot(t)
	all, err := parsed()
	if err != nil {
		t.Fatal(err)
	}
	if len(all) < 50 {
		t.Fatalf("found %d Go files only: is this the root of the module?", len(all))
	}
	return all
}

func TestCommentsAreNarrow(t *testing.T) {
	for _, s := range sources(t) {
		if ast.IsGenerated(s.file) {
			continue
		}
		for _, group := range s.file.Comments {
			for _, c := range group.List {
				indent := s.textBefore(c.Pos())
				if strings.Trim(indent, "\t") != "" || strings.HasPrefix(c.Text, "//go:") {
					continue
				}
				if n := 4*len(indent) + utf8.RuneCountInString(c.Text); n > maxCommentWidth {
					t.Errorf("%s: the comment is %d wide, more than %d", s.at(c.Pos()), n, maxCommentWidth)
				}
			}
		}
	}
}

func TestEveryPackageIsNamedAndExplained(t *testing.T) {
	explained := map[string]bool{}
	for _, s := range sources(t) {
		name := strings.TrimSuffix(s.file.Name.Name, "_test")
		if slices.Contains(bannedPackageNames, name) {
			t.Errorf("%s: package %s is named after nothing in particular", s.path, name)
		}
		if s.isTest() {
			continue
		}
		explained[s.folder()] = explained[s.folder()] || s.file.Doc != nil
	}
	for folder, ok := range explained {
		if !ok {
			t.Errorf("%s: no package comment", folder)
		}
	}
}

// TestNothingRunsBeforeMain forbids init functions and mutable package variables, so that no work runs at
// start-up and packages have no state.
func TestNothingRunsBeforeMain(t *testing.T) {
	tables := map[string]map[string]bool{} // folder -> package variables
	var all []*source
	for _, s := range sources(t) {
		// Only tests import benchrun, and sentinel.go registers all packages' errors.
		if s.isTest() || s.folder() == "internal/test/benchrun" || s.path == "internal/problem/sentinel.go" {
			continue
		}
		all = append(all, s)
		for _, d := range s.file.Decls {
			switch d := d.(type) {
			case *ast.FuncDecl:
				if d.Recv == nil && d.Name.Name == "init" {
					t.Errorf("%s: func init", s.at(d.Pos()))
				}
			case *ast.GenDecl:
				if d.Tok != token.VAR {
					continue
				}
				for _, spec := range d.Specs {
					for _, name := range checkVariable(t, s, d, spec.(*ast.ValueSpec)) {
						if tables[s.folder()] == nil {
							tables[s.folder()] = map[string]bool{}
						}
						tables[s.folder()][name] = true
					}
				}
			}
		}
	}
	for _, s := range all {
		checkNotChanged(t, s, tables[s.folder()])
	}
}

// checkVariable reports a package variable that is not an error, an embedded file or a table of constants. It
// returns the names of all variables in spec that are not errors.
func checkVariable(t *testing.T, s *source, d *ast.GenDecl, spec *ast.ValueSpec) []string {
	t.Helper()
	var names []string
	for i, n := range spec.Names {
		if n.Name == "_" || strings.HasPrefix(n.Name, "Err") || strings.HasPrefix(n.Name, "err") {
			continue
		}
		embedded := d.Doc != nil && slices.ContainsFunc(d.Doc.List, func(c *ast.Comment) bool {
			return strings.HasPrefix(c.Text, "//go:embed ")
		})
		if !embedded && (i >= len(spec.Values) || !isConstantExpr(spec.Values[i])) {
			t.Errorf("%s: package variable %s is not a table of constants", s.at(n.Pos()), n.Name)
		}
		names = append(names, n.Name)
	}
	return names
}

// isConstantExpr reports whether e is a literal or an identifier, or the conversion of one to a slice type.
func isConstantExpr(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.CompositeLit, *ast.BasicLit, *ast.Ident:
		return true
	case *ast.CallExpr:
		_, slice := e.Fun.(*ast.ArrayType)
		return slice && len(e.Args) == 1 && isConstantExpr(e.Args[0])
	}
	return false
}

// checkNotChanged reports assignments to package variables. It matches by name only, so it skips a name in
// any declaration that also declares that name locally.
func checkNotChanged(t *testing.T, s *source, names map[string]bool) {
	t.Helper()
	for _, d := range s.file.Decls {
		local := map[string]bool{}
		ast.Inspect(d, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.AssignStmt:
				if n.Tok == token.DEFINE {
					for _, e := range n.Lhs {
						local[rootIdentifier(e)] = true
					}
				}
			case *ast.ValueSpec:
				for _, name := range n.Names {
					local[name.Name] = true
				}
			case *ast.Field:
				for _, name := range n.Names {
					local[name.Name] = true
				}
			}
			return true
		})
		refuse := func(e ast.Expr) {
			if name := rootIdentifier(e); names[name] && !local[name] {
				t.Errorf("%s: package variable %s is changed", s.at(e.Pos()), name)
			}
		}
		ast.Inspect(d, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.AssignStmt:
				for _, e := range n.Lhs {
					refuse(e)
				}
			case *ast.IncDecStmt:
				refuse(n.X)
			}
			return true
		})
	}
}

// rootIdentifier returns "x" for x, x.y, x[i] and combinations of these, and "" for other expressions.
func rootIdentifier(e ast.Expr) string {
	for {
		switch x := e.(type) {
		case *ast.IndexExpr:
			e = x.X
		case *ast.SelectorExpr:
			e = x.X
		case *ast.Ident:
			return x.Name
		default:
			return ""
		}
	}
}

// TestOnlyTheCommandSeesTheTerminal checks that library code does not use the process's arguments,
// environment, standard streams, working directory or exit.
func TestOnlyTheCommandSeesTheTerminal(t *testing.T) {
	processAPIs := []string{
		"os.Args", "os.Exit", "os.Getenv", "os.LookupEnv", "os.Environ", "os.Stdin", "os.Stdout", "os.Stderr", "os.Getwd", "os.Chdir",
		"fmt.Print", "fmt.Printf", "fmt.Println",
	}
	exempt := []string{"cmd", "internal/test/evmtest", "internal/test/random", "internal/test/testdata/goshim", "internal/test/tier"}
	for _, s := range sources(t) {
		if s.isTest() || isIn(s.folder(), exempt...) {
			continue
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			name := selector(n)
			// Object store credentials belong to the process, like its proxy settings: no caller holds them,
			// so no caller can store them.
			isForKeys := name == "os.Getenv" && s.path == "repo/store/bucket/s3/client.go"
			if slices.Contains(processAPIs, name) && !isForKeys {
				t.Errorf("%s: %s is for cmd/aergo", s.at(n.Pos()), name)
			}
			return true
		})
	}
}

func TestTestsNeitherSkipNorSleep(t *testing.T) {
	skips := regexp.MustCompile(`^(t|b|f|tb)\.Skip(f|Now)?$`)
	for _, s := range sources(t) {
		if !s.isTest() {
			continue
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			if name := selector(n); name == "time.Sleep" || skips.MatchString(name) {
				t.Errorf("%s: %s", s.at(n.Pos()), name)
			}
			return true
		})
	}
}

// TestRandomTestsCanBeRunAgain forbids unseeded random numbers in tests. Tests use internal/test/random,
// which logs its seed and can rerun with it.
func TestRandomTestsCanBeRunAgain(t *testing.T) {
	drawn := regexp.MustCompile(`^rand\.(Uint|Int|Float|Perm|Shuffle)`)
	for _, s := range sources(t) {
		if !s.isTest() {
			continue
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			if name := selector(n); drawn.MatchString(name) {
				t.Errorf("%s: %s is another number each time", s.at(n.Pos()), name)
			}
			return true
		})
	}
}

func TestNothingIsLeftOpen(t *testing.T) {
	open := regexp.MustCompile(`\b(TO` + `DO|FIX` + `ME|XX` + `X|HA` + `CK)\b`)
	for _, s := range sources(t) {
		for _, group := range s.file.Comments {
			for _, c := range group.List {
				if open.MatchString(c.Text) {
					t.Errorf("%s: %s", s.at(c.Pos()), c.Text)
				}
			}
		}
	}
}

// selector returns "x.y" if n is a selector on the identifier x, and "" otherwise.
func selector(n ast.Node) string {
	sel, ok := n.(*ast.SelectorExpr)
	if !ok {
		return ""
	}
	x, ok := sel.X.(*ast.Ident)
	if !ok {
		return ""
	}
	return x.Name + "." + sel.Sel.Name
}

// TestDocumentsNameWhatExists checks that the documents' relative links, and the files that they name in
// backticks, exist.
func TestDocumentsNameWhatExists(t *testing.T) {
	link := regexp.MustCompile(`\]\(([^)#:, ]+)(#[^)]*)?\)`)
	named := regexp.MustCompile("`([a-z0-9_./-]+/[a-zA-Z0-9_.-]+\\.(?:go|md|json|csv|jsonl))`")
	documents := 0
	walkModule(t, func(path string) {
		if !strings.HasSuffix(path, ".md") {
			return
		}
		documents++
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range link.FindAllSubmatch(text, -1) {
			if !exists(filepath.Join(filepath.Dir(path), string(m[1]))) {
				t.Errorf("%s: a link leads to %s, which is not there", path, m[1])
			}
		}
		for _, m := range named.FindAllSubmatch(text, -1) {
			if !exists(string(m[1])) && !exists(filepath.Join(filepath.Dir(path), string(m[1]))) {
				t.Errorf("%s: names %s, which is not there", path, m[1])
			}
		}
	})
	if documents < 5 {
		t.Errorf("found %d documents only", documents)
	}
}

// TestDocumentsNameWhatIsDeclared checks that the Go names that the documents write in backticks, such as
// store.Writer.Commit, are declared somewhere.
func TestDocumentsNameWhatIsDeclared(t *testing.T) {
	declared := map[string]bool{}
	for _, s := range sources(t) {
		ast.Inspect(s.file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				declared[n.Name.Name] = true
			case *ast.TypeSpec:
				declared[n.Name.Name] = true
			case *ast.ValueSpec:
				for _, name := range n.Names {
					declared[name.Name] = true
				}
			case *ast.Field: // includes the methods of interfaces
				for _, name := range n.Names {
					declared[name.Name] = true
				}
			}
			return true
		})
	}
	named := regexp.MustCompile("`(?:[A-Za-z]+\\.)+([A-Z][A-Za-z]*[a-z][A-Za-z]*)`")
	found := 0
	for path, text := range pages(t, ".md") {
		if !strings.HasPrefix(path, "docs/") {
			continue
		}
		for _, m := range named.FindAllStringSubmatch(text, -1) {
			found++
			if !declared[m[1]] {
				t.Errorf("%s: names %s, which is not declared", path, m[0])
			}
		}
	}
	if found < 10 {
		t.Errorf("found %d names only", found)
	}
}

func exists(path string) bool {
	_, err := os.Stat(filepath.FromSlash(path))
	return err == nil
}

// TestIfHidesNoStatement allows an if to begin only with a declaration, or with an assignment to an error or
// to ok. Any other statement outlives the if, and is easily overlooked there. An else if has no other place
// for it.
func TestIfHidesNoStatement(t *testing.T) {
	for _, s := range sources(t) {
		if ast.IsGenerated(s.file) || strings.Contains(s.path, "testdata/") {
			continue
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			if n, ok := n.(*ast.IfStmt); ok && !mayBeginIf(n.Init) && !strings.HasSuffix(s.textBefore(n.Pos()), "else ") {
				t.Errorf("%s: move the statement in front of the if", s.at(n.Pos()))
			}
			return true
		})
	}
}

func mayBeginIf(init ast.Stmt) bool {
	assign, ok := init.(*ast.AssignStmt)
	if !ok {
		return init == nil
	}
	return assign.Tok == token.DEFINE || slices.ContainsFunc(assign.Lhs, func(e ast.Expr) bool {
		if field, ok := e.(*ast.SelectorExpr); ok {
			e = field.Sel
		}
		id, ok := e.(*ast.Ident)
		return ok && (id.Name == "ok" || strings.HasSuffix(strings.ToLower(id.Name), "err"))
	})
}

// TestProgramsHaveNoUnsafeOrAssembly also rules out go:linkname, which needs the import of unsafe.
func TestProgramsHaveNoUnsafeOrAssembly(t *testing.T) {
	for _, s := range sources(t) {
		for _, imported := range s.file.Imports {
			if imported.Path.Value == `"unsafe"` && !s.isTest() {
				t.Errorf("%s imports unsafe", s.at(imported.Pos()))
			}
		}
		for _, declared := range s.file.Decls {
			if f, ok := declared.(*ast.FuncDecl); ok && f.Body == nil {
				t.Errorf("%s: %s is not written in Go", s.at(f.Pos()), f.Name)
			}
		}
	}
}
