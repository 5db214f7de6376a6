package languages_test

import (
	"testing"

	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/contract/link"
	"aergo/contract/link/ethereum"
	"aergo/contract/link/witness"
	"aergo/internal/test/contracttest"
	"aergo/internal/test/must"
	"aergo/repo/editions"
)

func TestOnlyEdition3TakesObservations(t *testing.T) {
	chain := ethereum.Chain{ID: 1}
	trust := (&witness.Trust{Witnesses: contracttest.OneWitness()}).WithChain(chain)
	body, err := (&witness.Observation{Rows: &witness.Rows{Table: ethereum.LogsTable()}}).Encode()
	must.Do(t, err)
	args := []lang.Value{lang.OfText("eth"), contracttest.Value((&witness.Statement{Body: body}).Encode())}

	for edition, refusal := range map[uint64]string{editions.Edition2: "no kind of link", editions.Edition3: ""} {
		links := languages.Builtins(edition)[0].New(link.Contract)
		contracttest.Expect(t, contracttest.New(t, links).Run("add", "eth", ethereum.Name, nil, chain.Lineage(), nil, trust), refusal)
		contracttest.Equal(t, "whether a quote makes a table", len(links.Defines(links.Function("quote"), args)) == 1, refusal == "")
	}
}
