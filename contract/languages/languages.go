// Package languages is the registry of contract languages and built-in contracts. A contract's row names its
// language by number, so a number is never reassigned.
//
// It uses the languages only through the interfaces of package lang.
package languages

import (
	"slices"

	"aergo/contract/aergosql"
	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
	"aergo/contract/wasm"
	"aergo/internal/lists"
	"aergo/repo/editions"
)

// First is the language of contracts whose rows name none.
const First = 1

// WebAssembly is the language of modules.
const WebAssembly = 3

// Language is an entry of the registry: a language with its number and name.
type Language struct {
	lang.Language
	Number  uint64
	Name    string
	Edition uint64 // the first edition of blocks that supports the language

	unrevised lang.Language // the language before its grammar was revised, or nil
}

// CompileAs compiles source as the contract with the given name. The error is a *lang.Error.
func (l Language) CompileAs(name, source string) (lang.Program, error) {
	p, err := l.Compile(source)
	if named, ok := p.(lang.TableNamer); ok {
		return named.As(name), nil
	}
	return p, err
}

// CompileStored is like CompileAs, for the source in a contract's row. The revised grammar refuses some
// sources that an earlier edition has stored. Those compile as they did then, so that an upgrade of the
// repository does not stop their contracts.
func (l Language) CompileStored(name, source string) (lang.Program, error) {
	p, err := l.CompileAs(name, source)
	if err == nil || l.unrevised == nil {
		return p, err
	}

	earlier, earlierErr := Language{Language: l.unrevised}.CompileAs(name, source)
	if earlierErr != nil {
		return nil, err
	}
	return earlier, nil
}

// Registry is a list of languages, by ascending number.
type Registry []Language

// Of returns the languages that blocks of the given edition support.
func Of(edition uint64) Registry {
	second := Language{Number: 2, Name: "AERGOSQL 2", Edition: 2, Language: aergosql.Edition(syntax.Second)}
	if editions.Of(edition).RevisedGrammar {
		second.unrevised = second.Language
		second.Language = aergosql.Edition(syntax.Third)
	}
	all := Registry{
		{Number: First, Name: "AERGOSQL 1", Edition: 1, Language: aergosql.Edition(1)},
		second,
		{Number: WebAssembly, Name: "WebAssembly", Edition: 2, Language: &wasm.Language{}},
	}
	return slices.DeleteFunc(all, func(l Language) bool { return l.Edition > edition })
}

// ByNumber returns the language of a number, and false if there is none.
func (r Registry) ByNumber(number uint64) (Language, bool) {
	return lists.Find(r, func(l Language) bool { return l.Number == number })
}

// ForSource returns the newest language that recognizes source, and false if none does.
func (r Registry) ForSource(source string) (Language, bool) {
	for _, l := range slices.Backward(r) {
		if l.Recognizes(source) {
			return l, true
		}
	}
	return Language{}, false
}
