package main

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// guardSwitch is the source of a file that is added to the package under test. The file's function logs each
// guard (a condition that refuses an input) that triggers, and disables the guard that the environment
// variable GUARD_OFF names.
const guardSwitch = `package %s

import ("os"; "strconv"; "sync")

var guardOff, guardLog, guardSeen = os.Getenv("GUARD_OFF"), os.Getenv("GUARD_LOG"), new(sync.Map)

func guardSwitch(id int, triggered bool) bool {
	if triggered && guardLog != "" {
		if _, seen := guardSeen.LoadOrStore(id, true); !seen {
			f, _ := os.OpenFile(guardLog, os.O_WRONLY|os.O_APPEND, 0)
			f.WriteString(strconv.Itoa(id) + "\n")
			f.Close()
		}
	}
	return triggered && guardOff != strconv.Itoa(id)
}
`

// instrument writes copies of a package's files into the folder work. In the copies, each condition that
// findGuards returns (a guard) is wrapped in a call of the function that [guardSwitch] defines. instrument
// returns the positions of the guards, and a file for the -overlay option of go test.
func instrument(dir, glob, work string) (guards []string, overlay string, err error) {
	names, err := filepath.Glob(filepath.Join(dir, glob))
	if err != nil {
		return nil, "", err
	}
	copies := map[string][]byte{}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, "", err
		}
		fset := token.NewFileSet()
		file, err := parser.ParseFile(fset, name, text, parser.SkipObjectResolution)
		if err != nil {
			return nil, "", err
		}

		var out []byte
		copied := 0
		for _, condition := range findGuards(file) {
			from, to := fset.Position(condition.Pos()), fset.Position(condition.End())
			if from.Offset < copied {
				continue // the guard is nested in the condition of another guard
			}
			out = fmt.Appendf(out, "%sguardSwitch(%d, %s)", text[copied:from.Offset], len(guards), text[from.Offset:to.Offset])
			copied = to.Offset
			guards = append(guards, fmt.Sprintf("%s:%d", name, from.Line))
		}
		copies[name] = append(out, text[copied:]...)
		copies[filepath.Join(dir, "guardswitch.go")] = fmt.Appendf(nil, guardSwitch, file.Name.Name)
	}
	overlay, err = writeOverlay(work, copies)
	return guards, overlay, err
}

func writeOverlay(work string, copies map[string][]byte) (string, error) {
	replace := map[string]string{}
	for name, text := range copies {
		replace[name] = filepath.Join(work, filepath.Base(name))
		if err := os.WriteFile(replace[name], text, 0o600); err != nil {
			return "", err
		}
	}
	overlay := filepath.Join(work, "overlay.json")
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	return overlay, os.WriteFile(overlay, text, 0o600)
}

// findGuards returns the conditions of the if statements and switch cases that lead straight to a refusal, in
// the order of the source. Passing on the error of a call is not a guard.
func findGuards(file *ast.File) []ast.Expr {
	var conditions []ast.Expr
	add := func(condition ast.Expr, body []ast.Stmt) {
		if len(body) > 0 && isRefusal(body[len(body)-1]) && !mentions(condition, errorVariable) {
			conditions = append(conditions, condition)
		}
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.IfStmt:
			add(n.Cond, n.Body.List)
		case *ast.SwitchStmt:
			for _, s := range n.Body.List {
				if clause := s.(*ast.CaseClause); n.Tag == nil && len(clause.List) == 1 {
					add(clause.List[0], clause.Body)
				}
			}
		}
		return true
	})
	slices.SortFunc(conditions, func(a, b ast.Expr) int { return int(a.Pos() - b.Pos()) })
	return conditions
}

var (
	panicCall     = regexp.MustCompile(`^panic$`)
	errorVariable = regexp.MustCompile(`^(err|\w+Err|failed)$`)
	newError      = regexp.MustCompile(`^(Err|err[A-Z]|Fault|New$|Unsupported|tooLarge|[Rr]efus|invalid|malformed|\w+Error$)`)
)

// isRefusal reports whether a statement returns a new error, or panics, which is how some parsers report
// their errors.
func isRefusal(s ast.Stmt) bool {
	if call, ok := s.(*ast.ExprStmt); ok {
		return mentions(call.X, panicCall)
	}
	ret, ok := s.(*ast.ReturnStmt)
	return ok && len(ret.Results) > 0 && mentions(ret.Results[len(ret.Results)-1], newError)
}

func mentions(e ast.Expr, name *regexp.Regexp) bool {
	for n := range ast.Preorder(e) {
		if id, ok := n.(*ast.Ident); ok && name.MatchString(id.Name) {
			return true
		}
	}
	return false
}
