package languages

import (
	"slices"

	"aergo/contract/builtin"
	"aergo/contract/evm"
	"aergo/contract/link"
)

// Builtin is a contract that every repository has.
type Builtin struct {
	Name    string
	Edition uint64 // of the rules of blocks, from which on it is there
	// New makes the contract. That is left to who needs it, so that other commands do not pay for it.
	New func(name string) *builtin.Contract
}

// Builtins returns the contracts that blocks of an edition find in every repository.
func Builtins(edition uint64) []Builtin {
	all := []Builtin{
		{Name: link.Contract, Edition: link.Edition, New: links},
		{Name: evm.Name, Edition: 2, New: evm.New},
	}
	return slices.DeleteFunc(all, func(b Builtin) bool { return b.Edition > edition })
}
