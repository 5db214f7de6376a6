package links

import (
	"fmt"

	"aergo/contract/link"
	"aergo/contract/link/ethereum"
	"aergo/contract/link/witness"
	"aergo/contract/refusals"
	"aergo/internal/hint"
	"aergo/repo/editions"
)

// adviseUpgrade adds an explanation to err if a call was refused because it needs edition 3, such as a proof
// with an edition 3 schema. The text of that refusal is fixed by edition 2, and blames the proof. err may be
// nil.
func adviseUpgrade(err error, calls []Call) error {
	if err == nil {
		return nil
	}
	for _, call := range calls {
		if needsWitnessedChains(call, refusals.Text(err)) {
			return hint.With(fmt.Errorf("%w: it needs edition 3, but this repository uses an older edition", err), hintUpgrade)
		}
		if call.Function != "quote" || len(call.Args) != 2 {
			continue
		}
		proof := []byte(call.Args[1].Text())
		name, latestErr := openProof(link.Ledger{Rules: editions.Of(editions.Latest)}, proof)
		_, refusal := openProof(link.Ledger{RefusesParts: true}, proof)
		if latestErr == nil && refusal != nil && refusals.Quotes(err, refusal) {
			return hint.With(fmt.Errorf("%w: the schema of %s needs edition 3, but this repository uses an older edition", err, name),
				hintUpgrade)
		}
	}
	return err
}

const hintUpgrade = "this repository's owner, or each of its delegates, must run aergo upgrade"

// needsWitnessedChains reports whether call was refused because edition 2 supports neither links to Ethereum
// nor statements about Bitcoin's unspent outputs.
func needsWitnessedChains(call Call, refusal string) bool {
	if len(call.Args) < 2 {
		return false
	}
	second := call.Args[1].Text()
	return call.Function == "add" && second == ethereum.Name && refusals.NoLinkKind.Matches(refusal) ||
		call.Function == "quote" && refusals.NoBitcoinProof.Matches(refusal) && witness.ObservedTable([]byte(second)) != nil
}

// openProof checks the rows of an encoded proof against the block header that the proof itself contains, and
// returns the name of the rows' table.
func openProof(kind link.Ledger, data []byte) (table string, err error) {
	p, err := kind.DecodeProof(data)
	if err != nil || len(p.Headers) == 0 {
		return "", err
	}
	block, err := headerOf(p.Headers[len(p.Headers)-1])
	if err == nil {
		_, err = p.Open(block.id, block.Header)
	}
	return p.Table, err
}
