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
)

// Contract is what a client is written from.
type Contract struct {
	Name    string
	Hash    string // of the source
	Program *lang.Interface
}

// Languages are those that Write knows.
func Languages() []string { return []string{"go", "ts"} }

// Write returns the client for a contract in a language, and false if it knows none of the name.
func Write(c Contract, language string) (string, bool) {
	switch language {
	case "go":
		return goClient(c), true
	case "ts":
		return tsClient(c), true
	}
	return "", false
}

// camelCase returns a name as programs write it: with a capital for each word, and for the first one if it is
// exported.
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

// formatParameters returns the parameters of a function, written by each.
func formatParameters(f *lang.Function, each func(name string, c lang.Column) string) string {
	var out []string
	for i, name := range parameterNames(f) {
		out = append(out, each(name, f.Parameters[i]))
	}
	return strings.Join(out, ", ")
}

// nameSet are those that something has. Each is given once.
type nameSet []string

// allocate returns a name as programs write it, with a mark behind it if something else has it.
func (n *nameSet) allocate(name string, exported bool) string {
	name = camelCase(name, exported)
	for slices.Contains(*n, name) {
		name += "_"
	}
	*n = append(*n, name)
	return name
}

// reserved are the names that languages and clients use.
func reserved() nameSet {
	return strings.Fields(`break case chan const continue default defer else fallthrough for func go goto if import interface map package range return select
		struct switch type var class delete do enum export extends false finally function in instanceof new
		null super this throw true try typeof void while
		with yield let static await ctx c string strconv digits exact call main`)
}

// reservedInModules are the names that no variable or function of a client in TypeScript can have.
func reservedInModules() nameSet {
	return append(reserved(), strings.Fields("arguments catch debugger eval implements private protected public Exact Ledger")...)
}

// parameterNames returns the names of a function's parameters.
func parameterNames(f *lang.Function) []string {
	taken := append(reservedInModules(), strings.Fields(`at called err any big bool object Answered integerWord boolWord listWord fileWord
		readText readInteger readBool readList readFile`)...)
	var out []string
	for _, p := range f.Parameters {
		out = append(out, taken.allocate(p.Name, false))
	}
	return out
}

// publicFunctions returns the functions that others may call.
func publicFunctions(p *lang.Interface) (out []*lang.Function) {
	for _, f := range p.Functions {
		if !f.Private {
			out = append(out, f)
		}
	}
	return out
}

// signature returns how a function is called, for a comment.
func signature(f *lang.Function) string {
	var names []string
	for _, p := range f.Parameters {
		names = append(names, p.Name+" "+p.Type)
	}
	return f.Name + "(" + strings.Join(names, ", ") + ")"
}

// isReadOnly reports whether a function is there to be asked: it changes no row and emits nothing by itself.
func isReadOnly(f *lang.Function) bool { return len(f.Writes) == 0 && !f.Tells && !f.Upgrade }

// valueNames returns a name for each value of an event; those without one are called by their indexes.
func valueNames(e lang.Event, taken nameSet, exported bool) []string {
	out := make([]string, len(e.Names))
	for i, name := range e.Names {
		out[i] = taken.allocate(cmp.Or(name, fmt.Sprintf("value%d", i+1)), exported)
	}
	return out
}

// commentLines returns paragraphs as the lines of a comment. Whatever else ends a line in some language, or
// that a compiler refuses or a reader cannot see, becomes a space.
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
