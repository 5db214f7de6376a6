// Package templates holds the contracts that ship with aergo. Each is an AERGOSQL file with its test cases,
// and its first line describes it. Templates have these placeholders:
//
//   - {{name}} is the name of the contract, and {{table}} the prefix of its tables' names, so that a
//     repository can hold two contracts from one template.
//   - {{PART}}, on a line of its own, is parts/PART.sql: code that several templates share. payments
//     receives and pays out tokens, transfers keeps a token's balances, peers trusts other ledgers, and moves
//     sends tokens there.
//   - {{token}} is the template token, without its first comment.
//
// The package only returns sources; it neither compiles nor stores them.
package templates

import (
	"embed"
	"io/fs"
	"slices"
	"strings"
	"unicode"
)

//go:embed *.sql parts/*.sql
var files embed.FS

// Starter is the name of the template for a user's first contract.
const Starter = "shop"

// Names returns the names of the templates, ascending.
func Names() []string {
	names, _ := fs.Glob(files, "*.sql") // the pattern is valid
	for i, name := range names {
		names[i] = strings.TrimSuffix(name, ".sql")
	}
	return names
}

// Source returns the source of a template for a contract with the given name, and false if there is no such
// template.
func Source(template, name string) (string, bool) {
	text, err := files.ReadFile(template + ".sql")
	if err != nil {
		return "", false
	}

	if HasFixedName(template) {
		name = template
	}
	return strings.NewReplacer("{{name}}", name, "{{table}}", identifier(name)).Replace(expandParts(string(text))), true
}

// HasFixedName reports whether a contract has to have its template's name, because other contracts call it or
// trust it by that name.
func HasFixedName(template string) bool {
	return slices.Contains([]string{"governor", "puzzles", "reputation", "stake", "treasury"}, template)
}

// expandParts replaces each line of the form {{NAME}} with the code in parts/NAME.sql. The line {{token}} is
// replaced with the body of the template token.sql instead.
func expandParts(text string) string {
	var whole strings.Builder
	for line := range strings.Lines(text) {
		switch name := strings.Trim(line, "{}\n"); {
		case line != "{{"+name+"}}\n":
			whole.WriteString(line)
		case name == "token":
			token, _ := files.ReadFile("token.sql")
			_, body, _ := strings.Cut(string(token), "\n\n")
			whole.WriteString(expandParts(body))
		default:
			part, _ := files.ReadFile("parts/" + name + ".sql") // if the part is missing, the template fails its cases
			whole.Write(part)
		}
	}
	return whole.String()
}

// identifier converts name to an AERGOSQL identifier that needs no quotes.
func identifier(name string) string {
	name = strings.Map(func(c rune) rune {
		if unicode.IsLetter(c) || unicode.IsDigit(c) {
			return c
		}
		return '_'
	}, name)
	if name == "" || name[0] >= '0' && name[0] <= '9' {
		return "_" + name
	}
	return name
}
