package aergosql_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

// emptyImporter imports every package as an empty one.
type emptyImporter struct{}

func (emptyImporter) Import(name string) (*types.Package, error) {
	p := types.NewPackage(name, path.Base(name))
	p.MarkComplete()
	return p, nil
}

// TestNothingDependsOnTheMachine checks the source of this package and of its parser. Neither may range over
// a map, use floating point, or import a package that gives access to the time, random numbers or the system.
func TestNothingDependsOnTheMachine(t *testing.T) {
	checkDeterministic(t, "*.go")
	checkDeterministic(t, "syntax/*.go")
}

func checkDeterministic(t *testing.T, pattern string) {
	t.Helper()
	fset := token.NewFileSet()
	names, err := filepath.Glob(pattern)
	must.Do(t, err)
	var files []*ast.File
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(fset, name, nil, parser.SkipObjectResolution)
		must.Do(t, err)
		files = append(files, f)
		for _, i := range f.Imports {
			switch name := strings.Trim(i.Path.Value, `"`); name {
			case "aergo/contract/lang", "aergo/internal/lists", "aergo/repo/editions", "aergo/table/decimal", "aergo/table/value",
				"aergo/contract/aergosql/crypt", "aergo/contract/aergosql/inspect", "aergo/contract/aergosql/syntax",
				"cmp", "crypto/sha256", "encoding/hex", "errors", "fmt", "iter", "math", "math/big", "slices", "strconv", "strings",
				"sync", "sync/atomic", "unicode/utf8":
			default:
				t.Errorf("%s imports %s", fset.Position(i.Pos()), name)
			}
		}
	}
	info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}}
	conf := types.Config{Importer: emptyImporter{}, Error: func(error) {}} // imported names stay unresolved
	_, _ = conf.Check("aergo/contract/aergosql", fset, files, info)
	maps := 0
	for _, v := range info.Types {
		if _, isMap := v.Type.Underlying().(*types.Map); isMap {
			maps++
		}
	}
	if maps == 0 {
		t.Fatal("the package has maps, and none was found")
	}
	for _, f := range files {
		ast.Inspect(f, func(n ast.Node) bool {
			if r, ok := n.(*ast.RangeStmt); ok {
				of := info.TypeOf(r.X)
				if of == nil {
					return true // an imported value; no allowed import returns maps
				}
				if _, isMap := of.Underlying().(*types.Map); isMap {
					t.Errorf("%s goes over a map", fset.Position(r.Pos()))
				}
			}
			if x, ok := n.(ast.Expr); ok {
				if b, ok := info.TypeOf(x).(*types.Basic); ok && b.Info()&(types.IsFloat|types.IsComplex) != 0 {
					t.Errorf("%s has a float", fset.Position(x.Pos()))
				}
			}
			return true
		})
	}
}
