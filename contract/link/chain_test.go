package link_test

import (
	"context"
	"testing"

	"aergo/branch/ancestry"
	"aergo/contract/builtin"
	"aergo/contract/link"
	"aergo/internal/test/contracttest"
	"aergo/internal/test/must"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
)

// newEdition3 returns a ledger of edition 3 with a link named acme of the given kind, and the ledger's link
// contract.
func newEdition3(t *testing.T, kind link.Kind, trust any) (*contracttest.Ledger, *builtin.Contract) {
	contract := builtin.New(link.Contract, "", link.Kinds{link.Aergo: kind}.Part(), link.RangesPart(), link.SplitsPart(), link.ChainPart())
	l := contracttest.New(t, contract)
	l.Edition = editions.Edition3
	l.Do("add", "acme", link.Aergo, nil, acmeLineage, "master", trust)
	return l, contract
}

// history holds the headers of a branch, indexed by height.
type history []*object.Header

// grow returns a copy of h with the given number of blocks appended. Histories that grow with different salts
// diverge.
func (h history) grow(blocks int, salt uint64) history {
	h = append(history{}, h...)
	for range blocks {
		next := contracttest.NewHeader(acmeLineage, state.EmptyRoot())
		next.Height, next.TimeMillis, next.Slot = uint64(len(h)), 1000*uint64(len(h)+1), salt
		var shortcuts []ancestry.Shortcut
		for i := range ancestry.CountShortcuts(next.Height) {
			shortcuts = append(shortcuts, ancestry.Shortcut{To: h.id(next.Height - ancestry.Span(i))})
		}
		if len(shortcuts) > 0 {
			data := []byte(ancestry.EncodeShortcuts(shortcuts...))
			next.Extensions = append(next.Extensions, object.Extension{ID: object.ExtensionShortcuts, Data: data})
		}
		if len(h) > 0 {
			next.Parent = h.id(next.Height - 1)
		}
		h = append(h, next)
	}
	return h
}

func (h history) id(height uint64) object.Hash { return object.Sum(h[height].Encode()) }

func (h history) trail(t *testing.T, from, to uint64) [][]byte {
	encoded := map[object.Hash][]byte{}
	for _, header := range h {
		encoded[object.Sum(header.Encode())] = header.Encode()
	}
	read := func(_ context.Context, id object.Hash) ([]byte, error) { return encoded[id], nil }
	trail, end, err := link.FindTrail(t.Context(), read, h[from], to)
	must.Do(t, err)
	contracttest.Equal(t, "the end of the trail", end, h.id(to))
	return trail
}

// chainFixture is a link that has followed the history kept from block 1 to block 5. The history dropped
// forks from kept after block 2.
type chainFixture struct {
	*proofFixture
	kept, dropped history
}

func newChainFixture(t *testing.T) *chainFixture {
	common := history{}.grow(3, 0)
	f := &chainFixture{proofFixture: &proofFixture{}, kept: common.grow(300, 1), dropped: common.grow(10, 2)}
	f.trust = link.Trust{Key: owner.Public(), Branch: common[0].Branch}
	f.Ledger, _ = newEdition3(t, link.Ledger{Rules: editions.Of(editions.Edition3)}, f.trust)
	f.prove(f.kept, 1, 1)
	must.Do(t, f.follow())
	f.prove(f.kept, 5, 1)
	must.Do(t, f.follow())
	f.prove(f.kept, 8, 5)
	return f
}

// prove sets f.proof to a proof of the block of h at height. If since is lower, the proof has a trail of
// headers down to since.
func (f *chainFixture) prove(h history, height, since uint64) {
	f.seal(owner, h[height])
	f.proof.Trail = nil
	if since < height {
		f.proof.Trail = h.trail(f.T, height, since)
	}
}

func TestALinkTakesOnlyBlocksOfItsChain(t *testing.T) {
	check := contracttest.Refusals(t, newChainFixture, (*chainFixture).follow)
	check("the next block", "", func(f *chainFixture) { f.prove(f.kept, 6, 6) })
	check("a gap", link.NotContinuous, func(f *chainFixture) { f.proof.Trail = nil })
	check("a short trail", link.NotContinuous, func(f *chainFixture) { f.prove(f.kept, 8, 6) })
	check("a trail through the link's block", "", func(f *chainFixture) { f.prove(f.kept, 8, 1) })
	check("a longer rewritten history", link.NotContinuous, func(f *chainFixture) { f.prove(f.dropped, 8, 8) })
	check("a trail of another history", "do not form a chain", func(f *chainFixture) { f.seal(owner, f.dropped[8]) })
	check("an earlier block that it has passed", "", func(f *chainFixture) { f.prove(f.kept, 3, 3) })
	check("an earlier dropped block", link.NotContinuous, func(f *chainFixture) { f.prove(f.dropped, 3, 3) })
	check("an earlier block below a dropped one", "", func(f *chainFixture) {
		f.proof.Trail = nil
		f.seal(owner, f.dropped[3], f.dropped[2])
	})
	check("shortcuts", "", func(f *chainFixture) {
		f.prove(f.kept, 300, 5)
		contracttest.Equal(f.T, "a trail of under 50 headers", len(f.proof.Trail) < 50, true)
	})

	skip := func(f *chainFixture) {
		f.prove(f.kept, 300, 5)
		must.Do(f.T, f.follow())
		f.prove(f.kept, 286, 286)
	}
	check("a block that a shortcut has passed", link.NotContinuous, skip)
	check("that block below a known one", "", func(f *chainFixture) {
		skip(f)
		f.seal(owner, f.kept[287], f.kept[286])
	})
	check("a block that the link knew before it was resumed", link.NotContinuous, func(f *chainFixture) {
		f.Do("resume", "acme", 2)
		f.prove(f.dropped, 8, 8)
		must.Do(f.T, f.follow())
		f.prove(f.kept, 4, 4)
	})
}

func TestATrailToAnotherBlockFreezesALink(t *testing.T) {
	f := newChainFixture(t)
	f.prove(f.dropped, 8, 5)
	contracttest.Expect(t, f.Run("quote", "acme", f.proof.Encode()), "contradicts link acme: it has two blocks at height 5")
	must.Do(t, f.follow())
	contracttest.Expect(t, f.follow(), link.IsFrozen)
}

func TestALongTrailComesInParts(t *testing.T) {
	f := newChainFixture(t)
	approach := func(trail [][]byte) error { return f.Run("approach", "acme", link.EncodeTrail(trail)) }
	trail := f.kept.trail(t, 12, 5)
	f.prove(f.kept, 12, 9)
	contracttest.Expect(t, f.Run("approach", "acme", []byte{1}), "do not form a chain")
	contracttest.Expect(t, approach(nil), link.NotContinuous)
	contracttest.Expect(t, approach(trail[2:4]), link.NotContinuous)
	contracttest.Expect(t, approach(f.dropped.trail(t, 12, 5)), link.NotContinuous)
	must.Do(t, approach(trail[4:]))
	contracttest.Expect(t, f.follow(), link.NotContinuous)
	must.Do(t, approach(trail[2:4]))
	must.Do(t, f.follow())

	// The link has moved on, so the block that it had approached no longer connects a proof to it.
	f.prove(f.kept[:10].grow(6, 3), 15, 15)
	contracttest.Expect(t, f.follow(), link.NotContinuous)
	contracttest.Equal(t, "the approached block", f.Cell(link.HeadsTable, "block", "acme", 12), f.kept.id(12).String())
}

func TestEdition2TakesNoTrail(t *testing.T) {
	f := newOwnerProof(t)
	f.seal(owner, contracttest.ChildOf(f.head))
	f.proof.Trail = [][]byte{f.head.Encode()}
	contracttest.Expect(t, f.follow(), "not a proof for link")
}
