// Package templates holds the contracts that ship with aergo. Each is an AERGOSQL file with its test cases,
// and its first line describes it. Templates have these placeholders:
//
//   - {{name}} is the name of the contract, and {{table}} the prefix of its tables' names, so that a
//     repository can hold two contracts from one template.
//   - {{payments}} is parts/payments.sql, the code to receive and pay out tokens that is shared by the
//     contracts that hold tokens for others.
//   - {{peers}} is parts/peers.sql, the code by which coins and items trust other ledgers.
//   - {{token}} is the template token, without its first comment.
//
// The package only returns sources; it neither compiles nor stores them.
package templates

import (
	"embed"
	"io/fs"
	"strings"
	"unicode"
)

//go:embed *.sql
var files embed.FS

//go:embed parts/payments.sql
var payments string

//go:embed parts/peers.sql
var peers string

// Starter is the template of a first contract.
const Starter = "shop"

// Names returns the names of the templates, ascending.
func Names() []string {
	names, _ := fs.Glob(files, "*.sql") // whose pattern is sound
	for i, name := range names {
		names[i] = strings.TrimSuffix(name, ".sql")
	}
	return names
}

// Source returns a template as the source of a contract of a name, and false if there is no such template.
func Source(template, name string) (string, bool) {
	text, err := files.ReadFile(template + ".sql")
	if err != nil {
		return "", false
	}

	whole := strings.NewReplacer("{{payments}}\n", payments, "{{peers}}\n", peers).Replace(string(text))
	if strings.Contains(whole, "{{token}}") {
		token, _ := files.ReadFile("token.sql")
		_, body, _ := strings.Cut(string(token), "\n\n")
		whole = strings.Replace(whole, "{{token}}\n", body, 1)
	}
	return strings.NewReplacer("{{name}}", name, "{{table}}", identifier(name)).Replace(whole), true
}

// identifier returns a name as a program writes it without quotes.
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
