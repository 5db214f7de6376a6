package ethereum_test

import (
	"fmt"
	"math"
	"testing"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/ethereum"
	"aergo/contract/link/message"
	"aergo/contract/link/witness"
	"aergo/internal/test/contracttest"
	"aergo/internal/test/must"
	"aergo/repo/object"
)

// fixture is a ledger without a link yet, and an observation of one log.
type fixture struct {
	*contracttest.Ledger
	chain       ethereum.Chain
	lineage     object.Hash
	trust       witness.Trust
	observation witness.Observation
}

func newFixture(t *testing.T) *fixture {
	kinds := link.Kinds{ethereum.Name: ethereum.Kind{}}
	f := &fixture{chain: ethereum.Chain{ID: 1, Start: 10}, trust: witness.Trust{Witnesses: contracttest.OneWitness()}}
	f.Ledger = contracttest.New(t, builtin.New(link.Contract, "", kinds.Part(), witness.Part()))
	f.lineage = f.chain.Lineage()

	key := []lang.Value{lang.OfText("0xab"), lang.OfInt(0)}
	logs := &witness.Rows{Table: ethereum.LogsTable(), Rows: []link.Row{{Key: key, Values: link.Record{"tx": key[0], "n": key[1]}}}}
	f.observation = witness.Observation{Block: link.Block{Height: 50, ID: object.Hash{1}}, Depth: 3, Rows: logs}
	return f
}

func (f *fixture) add() error {
	return f.Run("add", "eth", ethereum.Name, nil, f.lineage, nil, f.trust.WithChain(f.chain), 3)
}

func newLinked(t *testing.T) *fixture {
	f := newFixture(t)
	must.Do(t, f.add())
	return f
}

func (f *fixture) follow() error { return f.Run("follow", "eth", f.Certify("eth", &f.observation)) }

func TestAddRefusesChains(t *testing.T) {
	check := contracttest.Refusals(t, newFixture, (*fixture).add)
	check("no witnesses", "needs witnesses", func(f *fixture) { f.trust.Witnesses = nil })
	check("unknown witness", "neither in the Directory nor a key", func(f *fixture) { f.trust.Witnesses[0].Name = "eve" })
	check("another chain", "lineage of another chain", func(f *fixture) { f.chain.ID++ })
	check("another gateway", "lineage of another chain", func(f *fixture) { f.chain.Gateway[0]++ })
	check("huge start", "names no Ethereum chain", func(f *fixture) { f.chain.Start = math.MaxUint64 })

	for _, kind := range []string{``, `[]`, `{"start":10,"id":1,"scanned":0}`} {
		f := newFixture(t)
		f.trust.Kind = []byte(kind)
		contracttest.Expect(t, f.Run("add", "eth", ethereum.Name, nil, f.lineage, nil, &f.trust), "names no Ethereum chain")
	}
}

func TestQuoteRefusesStatements(t *testing.T) {
	const onlyFacts = "only logs, messages and outcomes that exist"
	check := contracttest.Refusals(t, newLinked, func(f *fixture) error { return f.Run("quote", "eth", f.Certify("eth", &f.observation)) })
	check("too shallow", "waited for 2 blocks, but link eth needs 3", func(f *fixture) { f.observation.Depth = 2 })
	check("another table", onlyFacts, func(f *fixture) { f.observation.Rows.Table.Name = "balances" })
	check("no rows", "does not show a table", func(f *fixture) { f.observation.Rows = nil })
	check("an absence", onlyFacts, func(f *fixture) {
		f.observation.Rows.Table.Name, f.observation.Rows.Rows[0].Values = message.Inbox, nil
	})

	f := newLinked(t)
	body, err := f.observation.Encode()
	must.Do(t, err)
	contracttest.Expect(t, f.Run("quote", "eth", (&witness.Statement{Link: "eth", Number: 1, Body: body}).Encode()), "have not passed")
}

func TestOnlyACompleteBlockMovesTheScan(t *testing.T) {
	f := newLinked(t)
	expect := func(want string) {
		t.Helper()
		l, err := link.Get(f, "eth")
		must.Do(t, err)
		trust, chain, err := ethereum.ChainOf(l)
		must.Do(t, err)
		contracttest.Equal(t, "height, scanned and statements", fmt.Sprint(l.Height, chain.Scanned, trust.Statements), want)
	}
	expect("0 10 0")

	f.observation.IsComplete = true // only for its logs, so the scan stays
	must.Do(t, f.follow())
	expect("50 10 1")
	f.observation = witness.Observation{Block: link.Block{Height: 45, ID: object.Hash{2}}, Depth: 3}
	must.Do(t, f.follow())
	expect("50 10 2")
	f.observation.IsComplete = true
	must.Do(t, f.follow())
	expect("50 45 3")
	f.observation.Height = 40
	must.Do(t, f.follow())
	expect("50 45 4")

	f.Do("resume", "eth", 30)
	expect("30 30 4")
	f.Do("resume", "eth", 0)
	expect("0 10 4")
}

func TestAnotherBlockAtTheHeightFreezesTheLink(t *testing.T) {
	f := newLinked(t)
	must.Do(t, f.follow())
	f.observation.ID[0]++
	must.Do(t, f.follow())
	contracttest.Expect(t, f.Run("follow", "eth", []byte{}), "is frozen: it has two blocks at height 50")
}
