package directorytree

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"aergo/internal/test/random"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// randomTree returns a random tree. It draws from few names and hashes, so that two trees have much in
// common.
func randomTree(rng *rand.Rand) *Tree {
	hash := func() object.Hash { return object.Sum([]byte{byte(rng.IntN(4))}) }
	branches := []ref.Branch{{Name: "master", ID: hash(), Root: hash(), Head: hash()}}
	var tags []ref.Tag
	for i := range 8 {
		name := ref.Name(fmt.Sprintf("name-%d", i))
		switch rng.IntN(3) {
		case 0:
			branches = append(branches, ref.Branch{Name: name, ID: hash(), Root: hash(), Head: hash(), Nonce: rng.Uint64N(3)})
		case 1:
			tags = append(tags, ref.Tag{Name: "tag-" + name, Object: hash(), Block: hash()})
		}
	}
	return NewTree(hash(), branches[rng.IntN(len(branches))].Name, branches, tags)
}

// TestChangesLeadFromOneTreeToAnother applies the Diff of random pairs of trees.
func TestChangesLeadFromOneTreeToAnother(t *testing.T) {
	seed := random.Seed(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	for range 2000 {
		from, to := randomTree(rng), randomTree(rng)
		content := Content{Tree: to.Hash(), Change: Diff(from, to)}
		read, err := DecodeContent(content.Encode())
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		got, err := from.Apply(read.Change)
		if err != nil || got.Hash() != content.Tree {
			t.Fatalf("seed %d: from %+v by %+v to %+v, want %+v: %v", seed, from, read.Change, got, to, err)
		}
		again, err := DecodeTree(to.Encode())
		if err != nil || again.Hash() != to.Hash() {
			t.Fatalf("seed %d: a tree does not come back: %v", seed, err)
		}
		if (from.Hash() == to.Hash()) != read.Change.IsEmpty() {
			t.Fatalf("seed %d: trees are equal: %t, the change is empty: %t", seed, from.Hash() == to.Hash(), read.Change.IsEmpty())
		}
	}
}

func TestApplyRejectsInvalidChanges(t *testing.T) {
	master := ref.Branch{Name: "master", Head: object.Sum([]byte("1"))}
	tree := NewTree(object.Sum(nil), "master", []ref.Branch{master}, []ref.Tag{{Name: "v1"}})
	for name, c := range map[string]Change{
		"it says what holds":            {Branches: []ref.Branch{master}},
		"the default branch is removed": {Removed: []ref.Name{"master"}},
		"what is not there is removed":  {Removed: []ref.Name{"other"}},
		"a branch like a tag":           {Branches: []ref.Branch{{Name: "v1"}}},
		"changed and removed":           {Tags: []ref.Tag{{Name: "v1", Block: master.Head}}, Removed: []ref.Name{"v1"}},
		"no such default":               {Default: "other"},
	} {
		if _, err := tree.Apply(c); !errors.Is(err, ErrInvalid) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// rootOf computes the root of a log directly, as section 2.1 of RFC 6962 defines it.
func rootOf(leaves []object.Hash) object.Hash {
	switch len(leaves) {
	case 0:
		return sha256.Sum256(nil)
	case 1:
		return sha256.Sum256(append([]byte{0}, leaves[0][:]...))
	}
	k := 1
	for 2*k < len(leaves) {
		k *= 2
	}
	left, right := rootOf(leaves[:k]), rootOf(leaves[k:])
	return sha256.Sum256(append(append([]byte{1}, left[:]...), right[:]...))
}

func TestHistoryIsALogOfRFC6962(t *testing.T) {
	var h History
	var leaves []object.Hash
	for i := range 200 {
		if got, want := h.Root(), rootOf(leaves); got != want || h.Size() != uint64(i) {
			t.Fatalf("%d blocks: root %s, want %s", i, got, want)
		}
		read, err := DecodeHistory(h.Encode())
		if err != nil || read.Root() != h.Root() {
			t.Fatalf("%d blocks: it does not come back: %v", i, err)
		}
		id := object.Sum(fmt.Appendf(nil, "block %d", i))
		fork := h.Append(object.Sum([]byte("another one"))) // a fork must not affect h
		h, leaves = h.Append(id), append(leaves, id)
		if fork.Root() == h.Root() {
			t.Fatalf("%d blocks: a fork has the same root", i)
		}
	}
}

func FuzzRecords(f *testing.F) {
	rng := rand.New(rand.NewPCG(1, 1))
	from, to := randomTree(rng), randomTree(rng)
	f.Add(to.Encode())
	f.Add((&Content{Tree: to.Hash(), Change: Diff(from, to)}).Encode())
	place, _ := to.Prove("master")
	f.Add(place.Encode())
	f.Add(History{}.Append(to.Hash()).Encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		if tree, err := DecodeTree(data); err == nil && string(tree.Encode()) != string(data) {
			t.Errorf("a tree has two encodings")
		}
		if c, err := DecodeContent(data); err == nil && string(c.Encode()) != string(data) {
			t.Errorf("a content has two encodings")
		}
		if p, err := DecodeInclusionProof(data); err == nil {
			if string(p.Encode()) != string(data) {
				t.Errorf("a place has two encodings")
			}
			_, _, _ = p.Head()
		}
		if h, err := DecodeHistory(data); err == nil && string(h.Encode()) != string(data) {
			t.Errorf("a history has two encodings")
		}
	})
}
