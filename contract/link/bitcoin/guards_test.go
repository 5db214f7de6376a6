package bitcoin_test

import (
	"bytes"
	"encoding/hex"
	"math"
	"testing"

	"aergo/contract/builtin"
	"aergo/contract/link"
	"aergo/contract/link/bitcoin"
	"aergo/contract/link/bitcoin/block"
	"aergo/contract/link/witness"
	"aergo/internal/test/contracttest"
	"aergo/internal/test/miner"
	"aergo/internal/test/must"
	"aergo/repo/key"
)

// The hash and the header of Bitcoin's genesis block.
const (
	mainLineage = "000000000019d6689c085ae165831e934ff763ae46a2a6c172b3f1b60a8ce26f"
	mainGenesis = "0100000000000000000000000000000000000000000000000000000000000000000000003ba3edfd7a7b12b27ac72c3e" +
		"67768f617fc81bc3888a51323a9fb8aa4b1e5e4a29ab5f49ffff001d1dac2b7c"
)

// fixture is a regtest chain with 12 blocks after its genesis block, and a ledger that has no link to the
// chain yet.
type fixture struct {
	*contracttest.Ledger
	node    *miner.Node
	lineage string
	chain   bitcoin.Chain
	trust   witness.Trust
	proof   bitcoin.Proof
}

func newFixture(t *testing.T) *fixture {
	kinds := link.Kinds{bitcoin.Name: bitcoin.Kind{}}
	f := &fixture{node: miner.New()}
	f.Ledger = contracttest.New(t, builtin.New(link.Contract, "", kinds.Part(), witness.Part(), bitcoin.Part()))
	f.node.Mine(12)
	f.lineage = miner.ID(f.header(0))
	f.chain.Start = hex.EncodeToString(f.header(0))
	return f
}

func (f *fixture) header(height int) []byte { return f.node.Chain()[height].Header }

func (f *fixture) add() error {
	return f.Run("add", "btc", bitcoin.Name, nil, f.lineage, nil, f.trust.WithChain(f.chain))
}

func (f *fixture) follow() error { return f.Run("follow", "btc", f.proof.Encode()) }

// followNode submits all headers of the node's chain to the link.
func (f *fixture) followNode() {
	var p bitcoin.Proof
	for _, b := range f.node.Chain()[1:] {
		p.Headers = append(p.Headers, b.Header...)
	}
	f.Do("follow", "btc", p.Encode())
}

// mine sets the proof to the header of a child of block 12 whose time is the given number of seconds after
// its parent's.
func (f *fixture) mine(seconds int64, bits uint32) {
	parent := f.header(12)
	f.proof.Headers = miner.Header(parent, make([]byte, 32), uint32(block.Header(parent).Time()+seconds), bits)
}

// newFollowed returns a fixture whose link is at block 12, with a proof of the next header.
func newFollowed(t *testing.T) *fixture {
	f := newFixture(t)
	must.Do(t, f.add())
	f.followNode()
	f.mine(1, miner.Easy)
	return f
}

// withoutWork changes the nonce of a regtest header until its hash misses the target.
func withoutWork(header []byte) []byte {
	header = bytes.Clone(header)
	for miner.Sum(header)[31] < 0x80 {
		header[76]++
	}
	return header
}

func TestAddRefusesChains(t *testing.T) {
	const noStart = "names no header to start from"
	check := contracttest.Refusals(t, newFixture, (*fixture).add)
	check("unknown chain", "neither Bitcoin nor its regtest", func(f *fixture) { f.lineage = miner.ID(f.header(1)) })
	check("bad digits", noStart, func(f *fixture) { f.chain.Start += "x" })
	check("short header", noStart, func(f *fixture) { f.chain.Start = f.chain.Start[2:] })
	check("no work", noStart, func(f *fixture) { f.chain.Start = hex.EncodeToString(withoutWork(f.header(0))) })
	check("huge height", noStart, func(f *fixture) { f.chain.Height = math.MaxInt32 + 1 })
	check("unknown tip", "must resume at a height", func(f *fixture) { f.chain.Tip = f.lineage })
	for name, c := range map[string]struct {
		height uint64
		want   string
	}{"start of a period": {block.Period, ""}, "inside a period": {1, "starts at a multiple of 2016"}} {
		check(name, c.want, func(f *fixture) {
			f.lineage = mainLineage
			f.chain = bitcoin.Chain{Start: mainGenesis, Height: c.height}
		})
	}

	f := newFixture(t)
	f.trust.Kind = []byte(`{"height":0,"start":"` + f.chain.Start + `"}`) // the right fields in the wrong order
	contracttest.Expect(t, f.Run("add", "btc", bitcoin.Name, nil, f.lineage, nil, &f.trust), noStart)
}

func TestFollowRefusesHeaders(t *testing.T) {
	const badSize = "up to 2000 headers of 80 bytes"
	check := contracttest.Refusals(t, newFollowed, (*fixture).follow)
	check("part of a header", badSize, func(f *fixture) { f.proof.Headers = f.proof.Headers[:79] })
	check("too many", badSize, func(f *fixture) { f.proof.Headers = bytes.Repeat(f.proof.Headers, bitcoin.MaxHeaders+1) })
	check("unknown parent", "does not have the block before", func(f *fixture) { f.proof.Headers[4]++ })
	check("no work", "hash is above its target", func(f *fixture) { f.proof.Headers = withoutWork(f.proof.Headers) })
	check("no chain", "not a child of the previous", func(f *fixture) { f.proof.Headers = bytes.Repeat(f.proof.Headers, 2) })
	check("another target", "not the expected one", func(f *fixture) { f.mine(1, miner.Easy-1) })
	check("above the median", "", func(f *fixture) { f.mine(-4, miner.Easy) })
	check("at the median", "not above the median", func(f *fixture) { f.mine(-5, miner.Easy) })
	check("two hours ahead", "", func(f *fixture) { f.Millis = (block.Header(f.proof.Headers).Time() - 7200) * 1000 })
	check("further ahead", "two hours ahead", func(f *fixture) { f.Millis = (block.Header(f.proof.Headers).Time() - 7201) * 1000 })
	check("not witnessed", "have not passed", func(f *fixture) {
		f.Do("appoint", "btc", []any{[]any{key.FromSeed([key.SeedSize]byte{1}).Public(), 1}})
	})

	f := newFollowed(t)
	contracttest.Expect(t, f.Run("follow", "btc", bytes.Replace(f.proof.Encode(), []byte("v1"), []byte("v2"), 1)), "not a proof for a link")
	contracttest.Expect(t, f.Run("follow", "btc", append(f.proof.Encode(), 0)), "not a proof for a link")
}

func TestAHeaderWaitsForTheDepthAndTheDelay(t *testing.T) {
	for _, c := range []struct {
		depth, delay int
		height       string
	}{{0, 0, "13"}, {1, 0, "12"}, {0, 1, "12"}} {
		f := newFollowed(t)
		f.Do("change", "btc", nil, c.depth, c.delay)
		must.Do(t, f.follow())
		contracttest.Equal(t, "the height", f.Cell(link.Table, "height", "btc"), c.height)
	}
}

func TestOnlyAHeavierForkFreezesTheLink(t *testing.T) {
	f := newFollowed(t)
	f.node.Drop(2)
	f.node.Mine(2)
	f.followNode()
	f.node.Mine(1)
	f.followNode() // a frozen link would refuse this call
	contracttest.Expect(t, f.follow(), "replaced its confirmed blocks above height 10")

	contracttest.Expect(t, f.Run("resume", "btc", 11), "must resume at a height before the chains forked")
	contracttest.Expect(t, f.Run("resume", "btc", 10), "")
}

func TestQuoteRefusesTransactions(t *testing.T) {
	setUp := func(t *testing.T) *fixture {
		f := newFollowed(t)
		last := f.node.Chain()[12]
		coinbase := block.Branch{Transaction: last.Transactions[0]}
		f.proof = bitcoin.Proof{Block: block.Sum(last.Header), Inclusion: &block.Inclusion{Wanted: coinbase, Coinbase: coinbase}}
		return f
	}
	check := contracttest.Refusals(t, setUp, func(f *fixture) error { return f.Run("quote", "btc", f.proof.Encode()) })
	check("unknown block", "is not confirmed", func(f *fixture) { f.proof.Block[0]++ })
	check("too shallow", "is not confirmed", func(f *fixture) {
		f.Do("resume", "btc", 11)
		f.Do("change", "btc", nil, 1)
	})
	check("another block", "does not have the transaction", func(f *fixture) { f.proof.Block = block.Sum(f.header(11)) })
}
