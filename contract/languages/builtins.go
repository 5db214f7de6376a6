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

// Quoting is the name of the built-in contract that creates tables of the form LINK.TABLE.
const Quoting = link.Contract

// Builtin is a contract that every repository has.
type Builtin struct {
	Name    string
	Edition uint64 // the first edition of blocks that has the contract
	// New builds the contract. It is called on demand, so that commands that do not need the contract start
	// quickly.
	New func(name string) *builtin.Contract
}

// Builtins returns the built-in contracts that are available to blocks of the given edition.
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

// CutName splits CONTRACT.NAME, and reports whether s has a NAME. It recognizes built-in contracts, whose own
// names contain a dot.
func CutName(s string) (contract, name string, found bool) {
	for _, b := range Builtins(math.MaxUint64) {
		if rest, ok := strings.CutPrefix(s, b.Name); ok && (rest == "" || rest[0] == '.') {
			return b.Name, strings.TrimPrefix(rest, "."), rest != ""
		}
	}
	return strings.Cut(s, ".")
}
