package bitcoin_test

import (
	"testing"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/bitcoin"
	"aergo/contract/link/bitcoin/block"
	"aergo/contract/link/witness"
	"aergo/internal/test/contracttest"
	"aergo/internal/test/must"
)

// unspentFixture is a link with a witness at block 12, and an observation of that block.
type unspentFixture struct {
	*fixture
	observation witness.Observation
}

func newUnspent(t *testing.T, kind bitcoin.Kind) *unspentFixture {
	f := &unspentFixture{fixture: newFixture(t)}
	f.Ledger = contracttest.New(t, builtin.New(link.Contract, "", link.Kinds{bitcoin.Name: kind}.Part(), witness.Part(), bitcoin.Part()))
	must.Do(t, f.add())
	f.followNode()
	f.Do("appoint", "btc", []any{[]any{contracttest.OneWitness()[0].Name, 1}})

	row := link.Row{Key: []lang.Value{lang.OfText("51")}, Values: link.Record{"script": lang.OfText("51")}}
	f.observation.ID = block.Sum(f.header(12)).Reversed()
	f.observation.Rows = &witness.Rows{Table: bitcoin.UnspentTable(), Rows: []link.Row{row}}
	return f
}

func (f *unspentFixture) quote() error {
	return f.Run("quote", "btc", f.Certify("btc", &f.observation))
}

func TestQuoteRefusesUnspentOutputs(t *testing.T) {
	setUp := func(t *testing.T) *unspentFixture { return newUnspent(t, bitcoin.Kind{TakesUnspent: true}) }
	check := contracttest.Refusals(t, setUp, (*unspentFixture).quote)
	check("another table", "not about unspent", func(f *unspentFixture) { f.observation.Rows.Table.Name = bitcoin.Outputs })
	check("other columns", "not about unspent", func(f *unspentFixture) { f.observation.Rows.Table.Columns[1].Name = "coins" })
	check("unknown block", "is not confirmed", func(f *unspentFixture) { f.observation.ID[5]++ })
	check("dropped block", "is not confirmed", func(f *unspentFixture) { f.Do("resume", "btc", 11) })
	check("too shallow", "waited for 0 blocks", func(f *unspentFixture) { f.Do("change", "btc", nil, 1) })

	contracttest.Expect(t, newUnspent(t, bitcoin.Kind{}).quote(), "not a proof for a link to Bitcoin")
}
