// Command long prints the arguments of go test that select the long tier of the module in the current folder:
//
//	AERGO_TIER=long go test $(go run ./.ci/long all)
package main

import (
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"io/fs"
	"log"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A selection describes a set of tests.
type selection struct {
	isLong  bool     // the tests named TestLong belong to it, and it needs their build tag
	callees []string // the tests that call one of these functions belong to it
}

// longModes maps the command's argument to its tests. The functions of package tier shorten a test in other
// tiers. without-rounds leaves randomized tests to make test-all, which tries fewer seeds. stores selects the
// ordinary tests that also run on a real object store.
var longModes = map[string]selection{
	"all":            {true, []string{"tier.Stride", "tier.Rounds", "tier.Flag"}},
	"without-rounds": {true, []string{"tier.Stride"}},
	"stores":         {false, []string{"objectstore.Each", "objectstore.Real"}},
}

func main() {
	if len(os.Args) != 2 || longModes[os.Args[1]].callees == nil {
		log.Fatal("usage: long all|without-rounds|stores")
	}
	args, err := longArgs(".", longModes[os.Args[1]])
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(strings.Join(args, " "))
}

// longArgs returns the arguments of go test that select tests of the module in root. They are found by
// reading the source, so there is no list from which a test could be missing.
func longArgs(root string, wanted selection) ([]string, error) {
	var packages, tests []string
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		if name := entry.Name(); path != root && (name == "testdata" || strings.HasPrefix(name, ".")) {
			return filepath.SkipDir
		}
		found, err := findLongTests(path, wanted)
		if len(found) > 0 {
			packages = append(packages, "./"+filepath.ToSlash(path))
			tests = append(tests, found...)
		}
		return err
	})
	slices.Sort(tests)
	run := "^(" + strings.Join(slices.Compact(tests), "|") + ")$"
	args := append([]string{"-run", run}, packages...)
	if wanted.isLong {
		args = append([]string{"-tags", "long"}, args...)
	}
	return args, err
}

// findLongTests returns the wanted tests in one folder.
func findLongTests(folder string, wanted selection) ([]string, error) {
	paths, err := filepath.Glob(filepath.Join(folder, "*_test.go"))
	if err != nil {
		return nil, err
	}
	withTag := build.Default
	if wanted.isLong {
		withTag.BuildTags = []string{"long"}
	}

	var tests []string
	uses := useGraph{}
	for _, path := range paths {
		if ok, _ := withTag.MatchFile(folder, filepath.Base(path)); !ok {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		isUsual, _ := build.Default.MatchFile(folder, filepath.Base(path))
		for _, name := range uses.add(file) {
			if !isUsual && strings.HasPrefix(name, "TestLong") {
				tests = append(tests, name)
			}
		}
	}

	for _, name := range uses.reaching(wanted.callees) {
		if strings.HasPrefix(name, "Test") && name != "TestMain" && !strings.HasPrefix(name, "TestMore") {
			tests = append(tests, name)
		}
	}
	slices.Sort(tests)
	return slices.Compact(tests), nil
}

// A useGraph maps each function, method and variable of a package to the names that it mentions. It ignores
// types and scopes, so it may see a use where there is none, which only makes a test run once more.
type useGraph map[string][]string

// add records the declarations of a file, and returns their names.
func (g useGraph) add(file *ast.File) []string {
	var names []string
	ast.Inspect(file, func(node ast.Node) bool {
		var name string
		switch node := node.(type) {
		case *ast.FuncDecl:
			name = node.Name.Name
		case *ast.ValueSpec:
			name = node.Names[0].Name
		default:
			return true
		}
		names = append(names, name)
		g[name] = append(g[name], mentions(node)...)
		return false
	})
	return names
}

// mentions returns the identifiers in a declaration, and each selection from an identifier, such as
// "tier.Rounds".
func mentions(declaration ast.Node) []string {
	var names []string
	for node := range ast.Preorder(declaration) {
		switch node := node.(type) {
		case *ast.Ident:
			names = append(names, node.Name)
		case *ast.SelectorExpr:
			if from, ok := node.X.(*ast.Ident); ok {
				names = append(names, from.Name+"."+node.Sel.Name)
			}
		}
	}
	return names
}

// reaching returns the declarations that mention one of the targets, directly or through others.
func (g useGraph) reaching(targets []string) []string {
	targets = slices.Clone(targets)
	found := map[string]bool{}
	for len(targets) > 0 {
		target := targets[0]
		targets = targets[1:]
		for name, mentioned := range g {
			if !found[name] && slices.Contains(mentioned, target) {
				found[name] = true
				targets = append(targets, name)
			}
		}
	}
	return slices.Collect(maps.Keys(found))
}
