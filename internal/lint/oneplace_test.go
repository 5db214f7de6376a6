package lint

import (
	"cmp"
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"testing"
)

// eachOperationExpr calls fn for each expression in the layers that serve requests, without their tests.
func eachOperationExpr(t *testing.T, fn func(s *source, e ast.Expr)) {
	for _, s := range sources(t) {
		if s.isTest() || !isIn(s.folder(), "ops", "sql", "net", "worktree", "server", "cmd") {
			continue
		}
		for n := range ast.Preorder(s.file) {
			if e, ok := n.(ast.Expr); ok {
				fn(s, e)
			}
		}
	}
}

func TestOnlyAccessReadsPermissions(t *testing.T) {
	lookups := []string{"Permission", "MayAct", "MayRead", "MayWrite", "MayPush"}
	// Methods of the same names take a context or a repository's name first; those of a Directory take a key.
	notAKey := regexp.MustCompile(`(ctx|Context\(\)|^name)$`)
	eachOperationExpr(t, func(s *source, e ast.Expr) {
		call, ok := e.(*ast.CallExpr)
		if !ok || len(call.Args) < 2 || s.folder() == "ops/access" {
			return
		}
		method, ok := call.Fun.(*ast.SelectorExpr)
		if ok && slices.Contains(lookups, method.Sel.Name) && !notAKey.MatchString(types.ExprString(call.Args[0])) {
			t.Errorf("%s calls %s; use access.Authorize", s.path, types.ExprString(method))
		}
	})
}

func TestOperationsAskForCapabilities(t *testing.T) {
	kind := regexp.MustCompile(`\.(Config\(\)\.(Network|Shared)|Opts\.Daemon|(Lower|Partial\(\)) [!=]= nil)$`)
	eachOperationExpr(t, func(s *source, e ast.Expr) {
		switch e.(type) {
		case *ast.SelectorExpr, *ast.BinaryExpr:
			if text := types.ExprString(e); kind.MatchString(text) && !isIn(s.path, "ops/plumbing/capabilities.go", "ops/plumbing/overlay.go") {
				t.Errorf("%s tests %s; use Repository.Capabilities", s.path, text)
			}
		}
	})
}

func TestPlaceholdersCountAsFiles(t *testing.T) {
	eachOperationExpr(t, func(s *source, e ast.Expr) {
		if method, ok := e.(*ast.SelectorExpr); ok && method.Sel.Name == "IsRegular" {
			t.Errorf("%s calls IsRegular, which is false for files in OneDrive; use durable.IsFile", s.path)
		}
	})
}

func TestOnlyMergingRunsAMerge(t *testing.T) {
	for _, s := range sources(t) {
		if s.isTest() || isIn(s.folder(), "ops/merging", "internal/test") {
			continue
		}
		for _, spec := range s.file.Imports {
			if spec.Path.Value != `"aergo/merge"` {
				continue
			}
			name := cmp.Or(spec.Name, ast.NewIdent("merge")).Name
			for n := range ast.Preorder(s.file) {
				if selector(n) == name+".Merge" {
					t.Errorf("%s calls merge.Merge, and so misses the checks around it; use package merging", s.at(n.Pos()))
				}
			}
		}
	}
}

// Whether an operation creates or deletes a row depends on what its author saw, and only merge/lineage knows.
func TestOnlyLineageSaysWhichRowWasMeant(t *testing.T) {
	for _, s := range sources(t) {
		if s.isTest() || s.folder() != "merge/hold" {
			continue
		}
		for n := range ast.Preorder(s.file) {
			method, ok := n.(*ast.SelectorExpr)
			if ok && (method.Sel.Name == "MakesRow" || selector(n) == "operation.Insert") {
				t.Errorf("%s tests %s; use the event that merge/lineage gives the operation", s.at(n.Pos()), types.ExprString(method))
			}
		}
	}
}
