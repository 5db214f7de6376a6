//go:build ethereum

package ethereumnode_test

import (
	"bytes"
	"math"
	"math/big"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/bridge/ethereumnode"
	"aergo/contract/evm/wire"
	"aergo/internal/test/ethchain"
	"aergo/internal/test/must"
	"aergo/repo/object"
)

// These tests run Gateway.sol in anvil: make interop SUITE=gateway.

const (
	ann, ben       = ethchain.Ann, ethchain.Ben
	startSignature = "start(address[],uint256[],uint256)"
)

type fixture struct {
	*ethchain.Chain
	t              *testing.T
	token, address string
	witnesses      []wire.Account // sorted by address
	releases       byte
}

func newFixture(t *testing.T, token string) *fixture {
	folder := os.Getenv("AERGO_TEST_ANVIL")
	if folder == "" {
		t.Fatal("AERGO_TEST_ANVIL is not set")
	}
	f := &fixture{Chain: ethchain.New(t, time.Now(), folder), t: t}
	f.token = f.Deploy(token, "()")
	f.deploy()
	return f
}

func (f *fixture) deploy() {
	f.address = f.Deploy("Gateway", "(address,bytes32,string)", f.token, wire.Hash{7}, "coin")
	f.Send(ann, f.token, "approve(address,uint256)", f.address, 1000)
}

func sorted(accounts []wire.Account) []wire.Account {
	slices.SortFunc(accounts, func(a, b wire.Account) int { return bytes.Compare(a.Address[:], b.Address[:]) })
	return accounts
}

func (f *fixture) start(witnesses int) {
	f.witnesses = sorted(newAccounts(witnesses))
	args := signersOf(f.witnesses).Arguments()
	f.Send(ann, f.address, startSignature, args[0], args[1], args[2])
}

// newStarted returns a gateway that holds 900 tokens.
func newStarted(t *testing.T, witnesses int) *fixture {
	f := newFixture(t, "Token")
	f.start(witnesses)
	f.Send(ann, f.address, "deposit(string,uint256)", "ada", 900)
	return f
}

func (f *fixture) open() *ethereumnode.Gateway {
	node, err := ethereumnode.New(ethereumnode.Prefix + f.URL)
	must.Do(f.t, err)
	height, err := node.Height(f.t.Context())
	must.Do(f.t, err)
	var address wire.Address
	must.Do(f.t, address.UnmarshalText([]byte(f.address)))
	g, err := node.OpenGateway(f.t.Context(), ethchain.ID, address, height)
	must.Do(f.t, err)
	return g
}

// order returns an order with the given number of new releases, each of one token to a new receiver.
func (f *fixture) order(releases int) (o ethereumnode.Order) {
	for range releases {
		f.releases++
		o.Releases = append(o.Releases, ethereumnode.Release{
			ID: object.Sum([]byte{f.releases}), Receiver: wire.Address(bytes.Repeat([]byte{f.releases}, 20)),
			Amount: big.NewInt(1), DeadlineSeconds: math.MaxInt32 * 2,
		})
	}
	return o
}

func (f *fixture) sign(g *ethereumnode.Gateway, o ethereumnode.Order, signers ...wire.Account) (votes []byte) {
	digest, err := g.Digest(o)
	must.Do(f.t, err)
	for _, a := range signers {
		signature := a.Sign(digest)
		votes = append(votes, signature[:]...)
	}
	return votes
}

// expect checks that a call from Ben reverts with a message that contains words. If words is empty, the call
// must succeed, and expect mines it and returns the gas used.
func (f *fixture) expect(input []byte, words string) uint64 {
	f.t.Helper()
	if got := f.Try(ben, f.address, input); !strings.Contains(got, words) || words == "" && got != "" {
		f.t.Fatalf("got %q, want %q", got, words)
	}
	if words != "" {
		return 0
	}
	return uint64(f.SendData(ben, f.address, input).GasUsed)
}

func (f *fixture) submit(o ethereumnode.Order, votes []byte, words string) uint64 {
	f.t.Helper()
	input, err := o.Input(math.MaxUint32, votes)
	must.Do(f.t, err)
	return f.expect(input, words)
}

func TestGatewayNeedsAQuorumOnce(t *testing.T) {
	f := newStarted(t, 4)
	g, o, w := f.open(), f.order(1), f.witnesses
	votes := f.sign(g, o, w[:3]...)

	f.submit(o, nil, "no quorum")
	f.submit(o, f.sign(g, o, w[:2]...), "no quorum")
	f.submit(o, f.sign(g, o, sorted(append(newAccounts(9)[4:], w[:2]...))...), "no quorum")
	f.submit(o, f.sign(g, o, w[0], w[1], w[1]), "do not ascend")
	f.submit(o, f.sign(g, o, w[1], w[0], w[2]), "do not ascend")
	f.submit(o, append(make([]byte, 65), votes...), "do not ascend")
	f.submit(o, votes[1:], "65 bytes")

	// Votes that were signed for different data recover to unknown addresses in arbitrary order, so the
	// reason for the revert varies.
	for _, change := range []func(*ethereumnode.Gateway, *ethereumnode.Release){
		func(g *ethereumnode.Gateway, _ *ethereumnode.Release) { g.ChainID++ },
		func(g *ethereumnode.Gateway, _ *ethereumnode.Release) { g.Address[0]++ },
		func(_ *ethereumnode.Gateway, r *ethereumnode.Release) { r.ID[0]++ },
		func(_ *ethereumnode.Gateway, r *ethereumnode.Release) { r.Receiver[0]++ },
		func(_ *ethereumnode.Gateway, r *ethereumnode.Release) { r.Amount = big.NewInt(2) },
		func(_ *ethereumnode.Gateway, r *ethereumnode.Release) { r.DeadlineSeconds++ },
	} {
		elsewhere, other := *g, ethereumnode.Order{Releases: slices.Clone(o.Releases)}
		change(&elsewhere, &other.Releases[0])
		f.submit(o, f.sign(&elsewhere, other, w[:3]...), "revert")
	}

	f.submit(o, votes, "")
	f.submit(o, votes, "released already")
	again := ethereumnode.Order{Releases: append(f.order(1).Releases, o.Releases...)}
	f.submit(again, f.sign(g, again, w[1:]...), "released already")
	if got := f.Read(f.token, "balanceOf(address)(uint256)", f.address); got != "899" {
		t.Errorf("the gateway has %s tokens", got)
	}

	late := f.order(1)
	late.Releases[0].DeadlineSeconds = uint64(time.Now().Add(-time.Hour).Unix())
	f.submit(late, f.sign(g, late, w...), "deadline has passed")
}

func TestGatewayRotatesItsWitnesses(t *testing.T) {
	f := newStarted(t, 4)
	g, old, next := f.open(), f.witnesses, sorted(newAccounts(6)[4:])
	rotation := ethereumnode.Order{Next: signersOf(next)}
	rotation.Next.Weights[next[0].Address], rotation.Next.Quorum = big.NewInt(5), big.NewInt(5)
	votes := f.sign(g, rotation, old[:3]...)

	f.submit(rotation, f.sign(g, rotation, next...), "no quorum")
	f.submit(rotation, f.sign(g, rotation, old[:2]...), "no quorum")
	f.submit(rotation, votes, "")
	g = f.open()
	if g.Epoch != 2 || !g.Witnesses.Equal(rotation.Next) {
		t.Errorf("epoch %d has the witnesses %v", g.Epoch, g.Witnesses)
	}

	o := f.order(1)
	f.submit(o, f.sign(g, o, old...), "no quorum")
	f.submit(o, f.sign(g, o, next[1]), "no quorum")
	f.submit(o, f.sign(g, o, next[0]), "")

	// Even after the old witnesses are reinstated, their votes from an earlier epoch must not count.
	back := ethereumnode.Order{Next: signersOf(old)}
	f.submit(back, f.sign(g, back, next[0]), "")
	f.submit(rotation, votes, "revert")
}

func TestGatewayStartsOnceWithASoundSet(t *testing.T) {
	f := newFixture(t, "Token")
	f.submit(f.order(1), nil, "has not started")
	f.submit(ethereumnode.Order{Next: signersOf(newAccounts(1))}, nil, "has not started")
	f.expect(ethchain.Input(t, "deposit(string,uint256)", "ada", 1), "has not started")
	f.expect(ethchain.Input(t, startSignature, []string{ben}, []int{1}, 1), "only the founder")

	many := signersOf(newAccounts(65)).Arguments()
	for _, c := range []struct {
		addresses, weights, quorum any
		want                       string
	}{
		{[]string{ben, ann}, []int{2, 1}, 3, ""},
		{[]string{ben, ann}, []int{2, 1}, 2, "not above two thirds"},
		{[]string{ben, ann}, []int{2, 1}, 4, "out of reach"},
		{[]string{}, []int{}, 0, "not above two thirds"},
		{[]string{ben, ben}, []int{1, 1}, 2, "do not ascend"},
		{[]wire.Address{{}}, []int{1}, 1, "do not ascend"},
		{[]string{ben}, []int{1, 1}, 1, "each with a weight"},
		{many[0], many[1], many[2], "up to 64"},
	} {
		got := f.Try(ann, f.address, ethchain.Input(t, startSignature, c.addresses, c.weights, c.quorum))
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%v: got %q", c, got)
		}
	}

	f.start(1)
	if got := f.Try(ann, f.address, ethchain.Input(t, startSignature, []string{ann}, []int{1}, 1)); !strings.Contains(got, "only once") {
		t.Errorf("a second start: got %q", got)
	}
}

func TestGatewayTakesOnlyWholeDeposits(t *testing.T) {
	deposit := func(receiver string, amount int) []byte {
		return ethchain.Input(t, "deposit(string,uint256)", receiver, amount)
	}
	f := newStarted(t, 1)
	f.expect(deposit("ada", 1), "the token refused")
	f.expect(deposit("ada", 0), "name a receiver and an amount")
	f.expect(deposit("", 1), "name a receiver and an amount")
	f.expect(deposit(strings.Repeat("a", 257), 1), "name a receiver and an amount")

	f = newFixture(t, "TaxedToken")
	f.start(1)
	if got := f.Try(ann, f.address, deposit("ada", 5)); !strings.Contains(got, "another amount") {
		t.Errorf("a token with a fee: got %q", got)
	}

	f = newFixture(t, "OddToken")
	f.start(1)
	f.expect(deposit("ada", 5), "")
	o := f.order(1)
	f.submit(o, f.sign(f.open(), o, f.witnesses...), "the token refused")
}

// TestGatewayGasPerReleaseIsLowerInFullOrder compares the gas for a release whose votes are verified for it
// alone with the gas per release in a full order, which verifies the votes once.
func TestGatewayGasPerReleaseIsLowerInFullOrder(t *testing.T) {
	for _, n := range []int{4, 16, 64} {
		f := newStarted(t, n)
		g, quorum := f.open(), f.witnesses[:2*n/3+1]
		one, many := f.order(1), f.order(ethereumnode.MaxReleases)
		alone := f.submit(one, f.sign(g, one, quorum...), "")
		shared := f.submit(many, f.sign(g, many, quorum...), "") / ethereumnode.MaxReleases
		t.Logf("%d witnesses, %d votes: %d gas alone, %d gas in an order of %d", n, len(quorum), alone, shared, ethereumnode.MaxReleases)
		if shared >= alone {
			t.Error("sharing the votes saves nothing")
		}
	}
}
