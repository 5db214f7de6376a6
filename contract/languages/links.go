package languages

import (
	"aergo/contract/builtin"
	"aergo/contract/link"
	"aergo/contract/link/bitcoin"
	"aergo/contract/link/handover"
	"aergo/contract/link/message"
	"aergo/contract/link/via"
	"aergo/contract/link/witness"
)

// linksContract returns the contract by which ledgers rely on each other, with all its kinds of link and all
// its parts.
func linksContract(name string) *builtin.Contract {
	kinds := link.Kinds{}
	kinds[link.Aergo] = link.Ledger{}
	kinds[via.Name] = via.Kind{Kinds: kinds}
	kinds[witness.DatabaseKind] = witness.Database{}
	kinds[bitcoin.Name] = bitcoin.Kind{}

	return builtin.New(name, link.Comment,
		kinds.Part(),
		handover.Part(kinds),
		message.Part(kinds),
		witness.Part(),
		bitcoin.Part(),
	)
}
