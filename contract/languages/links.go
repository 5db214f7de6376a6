package languages

import (
	"aergo/contract/builtin"
	"aergo/contract/link"
	"aergo/contract/link/bitcoin"
	"aergo/contract/link/ethereum"
	"aergo/contract/link/handover"
	"aergo/contract/link/message"
	"aergo/contract/link/via"
	"aergo/contract/link/witness"
	"aergo/repo/editions"
)

// linksContract assembles the contract aergo.links. The edition's rules decide which kinds of link, and which
// groups of tables and functions, it has.
func linksContract(name string, rules editions.Rules) *builtin.Contract {
	ledger := link.Ledger{RefusesParts: !rules.SchemaCells, Rules: rules}
	kinds := link.Kinds{}
	kinds[link.Aergo] = ledger
	kinds[via.Name] = via.Kind{Kinds: kinds, Ledger: ledger}
	kinds[witness.DatabaseKind] = witness.Database{TakesRanges: rules.CompleteQuotes}
	kinds[bitcoin.Name] = bitcoin.Kind{TakesUnspent: rules.WitnessedChains}
	if rules.WitnessedChains {
		kinds[ethereum.Name] = ethereum.Kind{}
	}

	parts := []builtin.Part{kinds.Part(), handover.Part(kinds), message.Part(kinds), witness.Part(), bitcoin.Part()}
	if rules.CompleteQuotes {
		parts = append(parts, link.RangesPart())
	}
	if rules.GuardedSplits {
		parts = append(parts, link.SplitsPart())
	}
	if rules.ContinuousHeads {
		parts = append(parts, link.ChainPart())
	}
	return builtin.New(name, link.Comment, parts...)
}
