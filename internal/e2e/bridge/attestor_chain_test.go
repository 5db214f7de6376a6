package bridge_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/bitcoin"
	"aergo/contract/link/bitcoin/block"
	"aergo/internal/test/miner"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

func (s *shop) follow() *link.Link {
	s.t.Helper()
	l, err := s.Follow("btc")
	must.Do(s.t, err)
	return l
}

func (s *shop) submitHeaders(headers ...[]byte) error {
	return s.Client.Submit(s.t.Context(), "Headers",
		links.CallOf("follow", "btc", (&bitcoin.Proof{Headers: slices.Concat(headers...)}).Encode()))
}

func (s *shop) resume(name string, height uint64) error {
	return s.Client.Submit(s.t.Context(), "Resume",
		links.Call{Function: "resume", Args: []lang.Value{link.Text(name), link.Number(height), {}}})
}

// A table of Bitcoin cannot be quoted as a whole, so the advice must not suggest that.
func TestUnprovenScanOfBitcoinAdvisesSearchByKey(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	node := s.linkChain(link.Policy{Depth: 1})
	payment := miner.Pay(1, 500, []byte{0x51})
	node.Mine(3, payment)
	node.Mine(3)
	s.follow()
	must.Do(t, s.TryQuote("btc", "outputs", miner.ID(payment)))

	advice := ""
	req := repo.QueryRequest{SQL: "SELECT * FROM btc.outputs", LeftOut: true, Stale: true}
	must.Do(t, s.Client.API.Query(t.Context(), req, func(row repo.QueryRow) error {
		for _, read := range row.Unproven {
			advice += read.Advice()
		}
		return nil
	}))
	want(t, advice, "search by txid, and run aergo quote btc outputs TXID")
}

func TestAReorganisationCountsFromTheDepthOn(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	node := s.linkChain(link.Policy{Depth: 3})
	payment := miner.Pay(1, 500, []byte{0x6a, 3, 'h', 'i', '!'})
	quote := func() error { return s.TryQuote("btc", "outputs", miner.ID(payment)) }
	node.Mine(2)
	node.Mine(3, payment)
	s.follow()
	wantError(t, quote(), "is not confirmed until height 6")
	header, all, err := block.Parse(node.Chain()[3].Bytes())
	must.Do(t, err)
	inclusion := block.Include(all, 1)
	early := links.CallOf("quote", "btc", (&bitcoin.Proof{Block: header.Hash(), Inclusion: &inclusion}).Encode())
	wantError(t, s.Client.Submit(t.Context(), "Early", early), "not confirmed")

	node.Drop(3)
	node.Mine(1)
	node.Mine(4, payment)
	must.Do(t, quote())
	want(t, s.Cells("btc.outputs", "n", "satoshis", "data", "height")+s.Linked("btc").Frozen, "0 500 686921 4")

	// A fork with no more work than the confirmed chain changes nothing.
	node.Drop(4)
	node.Mine(4)
	want(t, s.follow().Frozen, "")
	node.Mine(1)
	wantError(t, errorOf(s.Follow("btc")), "link is frozen: a heavier chain has replaced its confirmed blocks above height 3")

	wantError(t, s.resume("btc", 4), "before the chains forked")
	must.Do(t, s.resume("btc", 3))
	want(t, s.Cells(link.QuotesTable, "dropped"), "true")
	want(t, s.follow().ID.String(), miner.ID(node.Chain()[5].Header))
	wantError(t, s.Client.Submit(t.Context(), "Orphan", early), "not confirmed")
	repotest.Verify(t, s)
}

// TestNoOrphanIsConfirmed creates random forks that stay within the link's confirmation depth or delay. Only
// blocks of the best chain may be confirmed.
func TestNoOrphanIsConfirmed(t *testing.T) {
	t.Parallel()
	const depth = 4
	for name, policy := range map[string]link.Policy{"depth": {Depth: depth}, "time": {DelayMillis: depth*60_000 + 30_000}} {
		t.Run(name, func(t *testing.T) {
			s, rng := newShop(t), random.New(t)
			node := s.linkChain(policy)
			node.Mine(1)
			for range 30 {
				s.pass(time.Minute)
				dropped := rng.IntN(min(depth+1, len(node.Chain())-1))
				node.Drop(dropped)
				node.Mine(dropped + 1)
				s.follow()
			}

			l, chain := s.Linked("btc"), node.Chain()
			var best []string
			for _, b := range chain[:l.Height+1] {
				best = append(best, miner.ID(b.Header))
			}
			want(t, s.Cells(bitcoin.Confirmed, "hash")+l.Frozen, strings.Join(best, ", "))
			if behind := len(chain) - 1 - int(l.Height); behind < depth || behind > 3*depth {
				t.Errorf("the link is %d blocks behind", behind)
			}
		})
	}
}

func TestBadHeadersAreRefused(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	node := s.linkChain(link.Policy{})
	node.Mine(11)
	s.follow()

	const first = 1296688602 // the time of regtest's first block
	tip, root, now := node.Chain()[11].Header, make([]byte, 32), uint32(s.millis.Load()/1000)
	good := miner.Header(tip, root, first+7, miner.Easy)
	lazy := slices.Clone(good)
	for miner.Sum(lazy)[31] < 0x80 {
		lazy[76]++
	}
	for words, headers := range map[string][][]byte{
		"above its target":   {lazy},
		"expected one":       {miner.Header(tip, root, now, miner.Easy-1)},
		"median":             {miner.Header(tip, root, first+6, miner.Easy)},
		"two hours":          {miner.Header(tip, root, now+7300, miner.Easy)},
		"the block before":   {miner.Header(good, root, now, miner.Easy)},
		"not a child":        {good, good},
		"headers of 80":      {good[:79]},
		"up to 2000 headers": slices.Repeat([][]byte{good}, bitcoin.MaxHeaders+1),
	} {
		wantError(t, s.submitHeaders(headers...), words)
	}
	must.Do(t, s.submitHeaders(good))
}

func TestWitnessesVouchForHeaders(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	node := s.linkChain(link.Policy{Depth: 1}, 1, 1)
	node.Mine(3)
	wantError(t, s.submitHeaders(node.Chain()[1].Header), "have not passed")
	want(t, s.witness("ada", "btc"), "1 open")

	// Bob's node is behind, and then it is on another chain.
	node.Drop(1)
	want(t, s.witness("bob", "btc"), "1 open, 2 open")
	node.Mine(2)
	want(t, s.witness("bob", "btc"), "1 rejected, 2 open, 3 open")
	want(t, s.witness("ada", "btc"), "2 passed, 3 passed")
	want(t, strconv.FormatUint(s.Linked("btc").Height, 10), "3")
}
