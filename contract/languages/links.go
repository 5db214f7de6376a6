package languages

import (
	"aergo/contract/builtin"
	"aergo/contract/link"
	"aergo/contract/link/handover"
	"aergo/contract/link/message"
	"aergo/contract/link/via"
)

// links returns the contract by which ledgers rely on each other, with all its kinds of link and all its parts.
func links(name string) *builtin.Contract {
	kinds := link.Kinds{}
	kinds[link.Aergo] = link.Ledger{}
	kinds[via.Name] = via.Kind{Kinds: kinds}

	return builtin.New(name, link.Comment,
		kinds.Part(),
		handover.Part(kinds),
		message.Part(kinds),
	)
}
