package languages

import (
	"aergo/contract/builtin"
	"aergo/contract/link"
)

// links returns the contract by which ledgers rely on each other, with all its kinds of link and all its parts.
func links(name string) *builtin.Contract {
	kinds := link.Kinds{}
	kinds[link.Aergo] = link.Ledger{}

	return builtin.New(name, link.Comment,
		kinds.Part(),
	)
}
