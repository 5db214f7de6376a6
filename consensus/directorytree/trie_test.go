package directorytree

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"aergo/internal/test/random"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// TestTrieAgreesWithMapModel changes tries at random, and compares their contents and diffs with a model made
// of maps.
func TestTrieAgreesWithMapModel(t *testing.T) {
	seed := random.Seed(t)
	rng := rand.New(rand.NewPCG(seed, 1))
	fail := func(format string, args ...any) {
		t.Helper()
		t.Fatalf("seed %d: "+format, append([]any{seed}, args...)...)
	}
	type state struct {
		trie  *trie
		model map[ref.Name]ref.Tag
	}
	states := []state{{nil, map[ref.Name]ref.Tag{}}}
	for range 500 {
		from := states[rng.IntN(len(states))]
		model, gone, changed := maps.Clone(from.model), map[ref.Name]bool{}, map[ref.Name]ref.Tag{}
		size := 1 << rng.IntN(10) // both small and large changes
		for range size {
			name := ref.Name(fmt.Sprintf("t%d", rng.IntN(1000)))
			if rng.IntN(3) == 0 {
				gone[name] = true
				delete(changed, name)
				delete(model, name)
				continue
			}
			delete(gone, name)
			changed[name] = ref.Tag{Name: name, Block: object.Hash{byte(rng.IntN(3))}}
			model[name] = changed[name]
		}
		next := state{from.trie.merge(trieOfTags(sorted(changed))), model}
		for name := range gone {
			next.trie = next.trie.without(name)
		}
		want := sorted(model)
		if got := slices.Collect((&Tree{tags: next.trie}).Tags()); !slices.Equal(got, want) || next.trie.len() != len(want) {
			fail("%d records of size %d, not %d", len(got), next.trie.len(), len(want))
		}
		if next.trie.root() != trieOfTags(want).root() {
			fail("the hash depends on the way to the records")
		}
		for range 20 {
			name := ref.Name(fmt.Sprintf("t%d", rng.IntN(1100)))
			got, known := (&Tree{tags: next.trie}).Tag(name)
			if want, there := model[name]; got != want || known != there {
				fail("%s is %+v, %t", name, got, known)
			}
		}
		other := states[rng.IntN(len(states))]
		different, lost := difference(other.trie, next.trie)
		for name, old := range other.model {
			if now, there := model[name]; there && now == old {
				delete(model, name)
			}
		}
		if !slices.Equal(different, sorted(model)) {
			fail("%d differ, not %d", len(different), len(model))
		}
		for _, name := range lost {
			if _, was := other.model[name]; !was {
				fail("%s is gone, and never was there", name)
			}
		}
		if want := len(other.model) + len(different) - next.trie.len(); len(lost)+countExisting(other.model, different) != want {
			fail("%d are gone, %d changed, not %d together", len(lost), countExisting(other.model, different), want)
		}
		next.model = map[ref.Name]ref.Tag{}
		for r := range (&Tree{tags: next.trie}).Tags() {
			next.model[r.Name] = r
		}
		states = append(states, next)
		if len(states) > 20 {
			states = states[1:]
		}
	}
}

func sorted(model map[ref.Name]ref.Tag) []ref.Tag {
	var out []ref.Tag
	for _, name := range slices.Sorted(maps.Keys(model)) {
		out = append(out, model[name])
	}
	return out
}

// countExisting returns the number of records whose names are in before.
func countExisting(before map[ref.Name]ref.Tag, records []ref.Tag) int {
	n := 0
	for _, r := range records {
		if _, was := before[r.Name]; was {
			n++
		}
	}
	return n
}

// difference returns the changed tags and the removed names that diff reports between two tries.
func difference(from, to *trie) (changed []ref.Tag, gone []ref.Name) {
	from.diff(to, func(r record) { changed = append(changed, *r.tag) }, func(name ref.Name) { gone = append(gone, name) })
	return changed, gone
}

// Changing one record copies only the trie nodes on the path to it.
func TestTriesShareWhatIsTheSame(t *testing.T) {
	var all []ref.Tag
	for i := range 10_000 {
		all = append(all, ref.Tag{Name: ref.Name(fmt.Sprintf("t%06d", i))})
	}
	from := trieOfTags(all)
	to := from.merge(trieOfTags([]ref.Tag{{Name: "t005000", Block: object.Hash{1}}}))
	if n := countNewNodes(from, to); n > 30 {
		t.Errorf("%d parts of %d records are new", n, to.len())
	}
}

// countNewNodes returns the number of nodes of to that are not shared with from.
func countNewNodes(from, to *trie) int {
	if from == to || to == nil {
		return 0
	}
	if from == nil {
		from = &trie{}
	}
	return 1 + countNewNodes(from.halves[0], to.halves[0]) + countNewNodes(from.halves[1], to.halves[1])
}

// TestInclusionProofsVerify verifies the inclusion proofs of all branches and tags of random trees.
func TestInclusionProofsVerify(t *testing.T) {
	seed := random.Seed(t)
	rng := rand.New(rand.NewPCG(seed, 2))
	for range 500 {
		tree := randomTree(rng)
		heads := map[ref.Name]object.Hash{}
		for b := range tree.Branches() {
			heads[b.Name] = b.Head
		}
		for g := range tree.Tags() {
			heads[g.Name] = g.Block
		}
		for name, head := range heads {
			p, known := tree.Prove(name)
			read, err := DecodeInclusionProof(p.Encode())
			if !known || err != nil {
				t.Fatalf("seed %d: %s: %t, %v", seed, name, known, err)
			}
			gotName, got, err := read.Head()
			if err != nil || gotName != name || got != head || read.Tree() != tree.Hash() {
				t.Fatalf("seed %d: %s at %s is shown as %s at %s in %s: %v", seed, name, head, gotName, got, read.Tree(), err)
			}
			read.record[len(read.record)-1] ^= 1
			if read.Tree() == tree.Hash() {
				t.Fatalf("seed %d: %s: another record has the same place", seed, name)
			}
		}
		if _, known := tree.Prove("nobody"); known {
			t.Fatalf("seed %d: a place of nothing", seed)
		}
		if _, _, err := (InclusionProof{record: tree.encodeTop()}).Head(); !errors.Is(err, object.ErrMalformed) {
			t.Fatalf("seed %d: the top is taken for a tag: %v", seed, err)
		}
	}
}
