package directory

import (
	"testing"

	"aergo/internal/test/memstore"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
)

func TestLoadRefusesInvalidBlocksAndTooManyForks(t *testing.T) {
	objects, err := memstore.New().Begin(t.Context())
	must.Do(t, err)
	empty, err := state.WriteEmpty(objects)
	must.Do(t, err)
	owner := key.FromSeed([key.SeedSize]byte{1})

	// put seals and stores a genesis block. If change is not nil, it alters the header first.
	put := func(upstream *Directory, change func(*object.Header)) object.Hash {
		h := Genesis(object.Identity{Key: owner.Public(), Name: "ada"}, [NonceSize]byte{}, 1, upstream, Roots{State: empty})
		if change != nil {
			change(h)
		}
		id, lineage := object.Sum(h.Encode()), h.Lineage
		if lineage.IsZero() {
			lineage = id
		}
		seal := owner.Sign(key.DomainBlock, lineage, id)
		must.Do(t, objects.PutSealed(object.KindHeader, id, h.Encode(), seal[:]))
		return id
	}
	first, err := Load(t.Context(), objects, put(nil, nil))
	must.Do(t, err)
	child := func(height uint64, absorbed object.Hash) object.Hash {
		return put(first, func(h *object.Header) { h.Parent, h.Height, h.Absorbed = first.ID, height, absorbed })
	}
	clone := put(first, nil)
	for _, valid := range []object.Hash{clone, child(1, object.Hash{})} {
		_, err := NewSet().at(t.Context(), objects, valid, 1)
		must.Do(t, err)
	}

	for _, c := range []struct {
		name      string
		id        object.Hash
		forksLeft int
		words     string
	}{
		{"block of a branch", put(first, func(h *object.Header) { h.Branch[0]++ }), 1, "belongs to a branch"},
		{"short nonce", put(nil, func(h *object.Header) { h.Consensus = h.Consensus[1:] }), 1, "not a valid genesis block"},
		{"lineage without an upstream", put(nil, func(h *object.Header) { h.Lineage = first.Lineage }), 1, "not a valid genesis block"},
		{"other delegates", put(nil, func(h *object.Header) { h.Delegates[0]++ }), 1, "does not match its producer"},
		{"fork of another lineage", put(first, func(h *object.Header) { h.Lineage[0]++ }), 1, "unrelated repository"},
		{"gap in the heights", child(2, object.Hash{}), 1, "does not follow"},
		{"absorbs without being a fork", child(1, first.ID), 1, "it merges a block"},
		{"one fork too many", clone, 0, "more than 64 forks"},
		{"absorbs one fork too many", child(1, first.ID), 0, "more than 64 forks"},
	} {
		_, err := NewSet().at(t.Context(), objects, c.id, c.forksLeft)
		wantRefusal(t, c.name, err, ErrInvalid, c.words)
	}
}
