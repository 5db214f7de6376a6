// Package codegen generates typed clients for a contract's functions, rows and events: in Go, for programs
// that open the repository, and in TypeScript, for browsers and other programs that use HTTP.
//
// Each generated function carries the digest of the contract's function, so an outdated client gets an error.
// The caller passes in the compiled contract; the package reads no repository.
package codegen

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"aergo/contract/lang"
	"aergo/internal/lists"
)

// Contract is the input from which a client is generated.
type Contract struct {
	Name    string
	Hash    string // hash of the source
	Program *lang.Interface
}

// Languages returns the languages that Write supports.
func Languages() []string { return []string{"go", "ts"} }

// Write returns the source of a client for c in the given language. It returns false if the language is not
// supported.
func Write(c Contract, language string) (string, bool) {
	switch language {
	case "go":
		return goClient(c), true
	case "ts":
		return tsClient(c), true
	}
	return "", false
}

// camelCase converts name to a camel-case identifier, whose first letter is capitalized if exported is set.
func camelCase(name string, exported bool) string {
	var b strings.Builder
	up := exported
	for _, r := range name {
		switch {
		case r >= 'a' && r <= 'z' && up:
			b.WriteRune(r - 'a' + 'A')
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9' && b.Len() > 0:
			b.WriteRune(r)
		default:
			up = b.Len() > 0 || exported
			continue
		}
		up = false
	}
	if b.Len() == 0 {
		return fmt.Sprintf("x%x", name)
	}
	return b.String()
}

// formatParameters calls the given function to format every parameter of f, and joins the results with
// commas.
func formatParameters(f *lang.Function, each func(name string, c lang.Column) string) string {
	var out []string
	for i, name := range parameterNames(f) {
		out = append(out, each(name, f.Parameters[i]))
	}
	return strings.Join(out, ", ")
}

// nameSet holds the identifiers that are already taken in one scope.
type nameSet []string

// allocate converts name to an identifier, appends underscores until it is unique, and adds it to the set.
func (n *nameSet) allocate(name string, exported bool) string {
	name = camelCase(name, exported)
	for slices.Contains(*n, name) {
		name += "_"
	}
	*n = append(*n, name)
	return name
}

// reserved returns the keywords of the target languages, and the identifiers that generated clients use.
func reserved() nameSet {
	return strings.Fields(`break case chan const continue default defer else fallthrough for func go goto if import interface map package range return select
		struct switch type var class delete do enum export extends false finally function in instanceof new
		null super this throw true try typeof void while
		with yield let static await ctx c string strconv digits exact call main`)
}

// reservedInModules returns the names that a variable or function in a TypeScript client cannot have.
func reservedInModules() nameSet {
	return append(reserved(), strings.Fields("arguments catch debugger eval implements private protected public Exact Ledger")...)
}

// parameterNames returns the names of a function's parameters.
func parameterNames(f *lang.Function) []string {
	taken := append(reservedInModules(), strings.Fields(`at called err any big bool object Answered integerWord boolWord listWord fileWord
		readText readInteger readBool readList readFile`)...)
	return lists.Map(f.Parameters, func(p lang.Column) string { return taken.allocate(p.Name, false) })
}

// publicFunctions returns the functions that are not private.
func publicFunctions(p *lang.Interface) (out []*lang.Function) {
	return lists.Filter(p.Functions, func(f *lang.Function) bool { return !f.Private })
}

// signature formats the name and the parameters of f for a comment.
func signature(f *lang.Function) string {
	names := lists.Map(f.Parameters, func(p lang.Column) string { return p.Name + " " + p.Type })
	return f.Name + "(" + strings.Join(names, ", ") + ")"
}

// isReadOnly reports whether f is a query: it changes no row, emits no event and is not an upgrade.
func isReadOnly(f *lang.Function) bool { return len(f.Writes) == 0 && !f.Tells && !f.Upgrade }

// valueNames returns an identifier for each value of an event. Unnamed values are called value1, value2 and
// so on, by position.
func valueNames(e lang.Event, taken nameSet, exported bool) []string {
	out := make([]string, len(e.Names))
	for i, name := range e.Names {
		out[i] = taken.allocate(cmp.Or(name, fmt.Sprintf("value%d", i+1)), exported)
	}
	return out
}

// commentLines splits paragraphs into the lines of a comment. It replaces non-graphic characters with spaces,
// because they might end a line in some language, be rejected by a compiler, or be invisible to a reader.
func commentLines(paragraphs ...string) []string {
	text := strings.Join(slices.DeleteFunc(paragraphs, func(p string) bool { return p == "" }), "\n\n")
	return strings.Split(strings.Map(func(r rune) rune {
		if r != '\n' && !unicode.IsGraphic(r) {
			return ' '
		}
		return r
	}, text), "\n")
}

// isRequired reports whether a column always has a value.
func isRequired(t *lang.Table, column string) bool {
	return slices.Contains(t.Key, column) || slices.ContainsFunc(t.Rules, func(r lang.Rule) bool {
		return r.Kind == lang.RuleRequired && slices.Contains(r.Columns, column)
	})
}
