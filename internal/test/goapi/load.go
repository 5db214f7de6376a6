package goapi

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os/exec"
	"path/filepath"
)

// listedPackage is a package as go list prints it.
type listedPackage struct {
	ImportPath string
	Dir        string
	GoFiles    []string
	ImportMap  map[string]string // for the packages that the standard library vendors
}

// importer resolves the imports of one package among the packages that are loaded already.
type importer struct {
	loaded  map[string]*types.Package
	renamed map[string]string
}

// Import implements types.Importer.
func (i importer) Import(path string) (*types.Package, error) {
	if actual, ok := i.renamed[path]; ok {
		path = actual
	}
	if pkg, ok := i.loaded[path]; ok {
		return pkg, nil
	}
	return nil, fmt.Errorf("package %s is not loaded", path)
}

// load type-checks the declarations of some packages of the module in dir, and of their dependencies. It
// returns them by import path, and leaves out the packages that do not exist.
//
// The packages are read for linux/amd64, so that a description is the same on every machine.
func load(ctx context.Context, dir string, paths []string) (map[string]*types.Package, error) {
	var stderr bytes.Buffer
	list := exec.CommandContext(ctx, "go", append([]string{"list", "-e", "-deps", "-json=ImportPath,Dir,GoFiles,ImportMap"}, paths...)...)
	list.Dir = dir
	list.Env = append(list.Environ(), "GOOS=linux", "GOARCH=amd64", "CGO_ENABLED=0")
	list.Stderr = &stderr
	output, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w: %s", err, &stderr)
	}

	files := token.NewFileSet()
	loaded := map[string]*types.Package{"unsafe": types.Unsafe}
	for decoder := json.NewDecoder(bytes.NewReader(output)); decoder.More(); { // dependencies come first
		var listed listedPackage
		if err := decoder.Decode(&listed); err != nil {
			return nil, err
		}
		if len(listed.GoFiles) == 0 || listed.ImportPath == "unsafe" {
			continue
		}
		pkg, err := checkPackage(files, listed, loaded)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", listed.ImportPath, err)
		}
		loaded[listed.ImportPath] = pkg
	}
	return loaded, nil
}

func checkPackage(files *token.FileSet, listed listedPackage, loaded map[string]*types.Package) (*types.Package, error) {
	var parsed []*ast.File
	for _, name := range listed.GoFiles {
		file, err := parser.ParseFile(files, filepath.Join(listed.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		for _, decl := range file.Decls {
			if function, ok := decl.(*ast.FuncDecl); ok && function.Body != nil {
				function.Body.List = nil // bodies are most of the memory, and are not checked
			}
		}
		parsed = append(parsed, file)
	}

	config := types.Config{Importer: importer{loaded, listed.ImportMap}, IgnoreFuncBodies: true, Sizes: types.SizesFor("gc", "amd64")}
	return config.Check(listed.ImportPath, files, parsed, nil)
}
