package hashchain

import (
	"testing"

	"aergo/repo/key"
	"aergo/repo/object"
)

func TestEachValueHashesToTheOneBefore(t *testing.T) {
	for _, length := range []int{0, 1, 3, step - 1, step, step + 1, 2*step + 7} {
		seed := object.Sum([]byte{byte(length)})
		c := New(seed, length)
		at := c.Anchor()
		for left := length; left > 0; left-- {
			next, ok := c.Next(at)
			if left%97 == 0 && c.Remaining(at) != left || !ok || object.Sum(next[:]) != at {
				t.Fatalf("length %d: %d left: %v, Left says %d", length, left, ok, c.Remaining(at))
			}
			at = next
		}
		if _, more := c.Next(at); more || at != seed || c.Remaining(seed) != 0 {
			t.Errorf("length %d: there is a value behind the seed", length)
		}
		if c.Remaining(object.Hash{1}) != -1 {
			t.Errorf("length %d: it knows a value that it does not have", length)
		}
	}
	if c := New(object.Hash{}, 1<<20); len(c.kept) != 1025 || len(c.number) != 1025 {
		t.Errorf("%d of 1<<20 values are kept", len(c.kept))
	}
}

func TestSeedsDifferAndCanBeMadeAgain(t *testing.T) {
	seen := map[object.Hash]bool{}
	for _, private := range []key.Private{key.FromSeed([key.SeedSize]byte{1}), key.FromSeed([key.SeedSize]byte{2})} {
		for _, lineage := range []object.Hash{{1}, {2}} {
			for number := range uint64(3) {
				seed := Seed(private, lineage, number)
				if seed != Seed(private, lineage, number) {
					t.Error("a seed is another one the second time")
				}
				if seen[seed] {
					t.Errorf("two seeds are %s", seed.Short())
				}
				seen[seed] = true
			}
		}
	}
}

func TestAnchorsAreFoundAgain(t *testing.T) {
	private, lineage := key.FromSeed([key.SeedSize]byte{3}), object.Hash{1}
	anchor := AnchorOf(private, lineage, 1)
	if !IsOwn(private, lineage, anchor) {
		t.Error("the anchor of chain 1 is not found")
	}
	if IsFirst(private, lineage, anchor) {
		t.Error("the anchor of chain 1 passes for the first")
	}
	if got := New(Seed(private, lineage, 1), Length).Anchor(); got != anchor {
		t.Errorf("the anchor is %s, the chain's %s", anchor.Short(), got.Short())
	}
}

func TestChainsAreMadeWhenTheyAreNeeded(t *testing.T) {
	private, lineage := key.FromSeed([key.SeedSize]byte{3}), object.Hash{1}
	all := NewChains(private, lineage, 100)
	value, _ := New(Seed(private, lineage, 2), 100).Next(New(Seed(private, lineage, 2), 100).Anchor())
	if n := all.Find(value); n != 2 || len(all.all) != 3 {
		t.Errorf("a value of chain 2 is found in chain %d of %d", n, len(all.all))
	}
	if n := all.Find(object.Hash{9}); n != -1 || all.At(maxChains) != nil {
		t.Errorf("a value of no chain is found in chain %d", n)
	}
	if list := FixedChains(all.At(2)); list.Find(value) != 0 || list.At(1) != nil {
		t.Error("a list has the chains that it was given, and no more")
	}
}
