package languages

import (
	"math"
	"slices"
	"strings"

	"aergo/contract/builtin"
	"aergo/contract/evm"
	"aergo/contract/link"
	"aergo/repo/editions"
)

// Quoting is the built-in contract that makes tables of the form LINK.TABLE.
const Quoting = link.Contract

// Builtin is a contract that every repository has.
type Builtin struct {
	Name    string
	Edition uint64 // of the rules of blocks, from which on it is there
	// New makes the contract. That is left to who needs it, so that other commands do not pay for it.
	New func(name string) *builtin.Contract
}

// Builtins returns the contracts that blocks of an edition find in every repository.
func Builtins(edition uint64) []Builtin {
	newLinks := func(name string) *builtin.Contract { return linksContract(name, editions.Of(edition)) }
	all := []Builtin{
		{Name: link.Contract, Edition: link.Edition, New: newLinks},
		{Name: evm.Name, Edition: 2, New: evm.New},
	}
	if editions.Of(edition).CallsByName {
		all = append(all, Builtin{Name: Calls, New: callsContract})
	}
	return slices.DeleteFunc(all, func(b Builtin) bool { return b.Edition > edition })
}

// CutName splits CONTRACT.NAME, and says whether there is a name. Built-in contracts have a dot in their own.
func CutName(s string) (contract, name string, found bool) {
	for _, b := range Builtins(math.MaxUint64) {
		if rest, ok := strings.CutPrefix(s, b.Name); ok && (rest == "" || rest[0] == '.') {
			return b.Name, strings.TrimPrefix(rest, "."), rest != ""
		}
	}
	return strings.Cut(s, ".")
}
