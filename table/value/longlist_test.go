package value_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
	"aergo/table/value"
)

// pieceStore holds the pieces of long values in memory.
type pieceStore map[object.Hash][]byte

func (p pieceStore) Get(_ context.Context, h object.Hash) ([]byte, error) {
	data, ok := p[h]
	if !ok {
		return nil, fmt.Errorf("piece %s is not there", h.Short())
	}
	return data, nil
}

func (p pieceStore) put(h object.Hash, data []byte) error {
	p[h] = bytes.Clone(data)
	return nil
}

func randomNumbers(r *rand.Rand, n, below int) [][]byte {
	var out [][]byte
	for range n {
		out = append(out, value.AppendUint(nil, uint64(r.IntN(below))))
	}
	return out
}

// Adding elements to a long list and removing them gives the same result as for a list inside a row, no
// matter when the long list is rewritten.
func TestLongListsChangeLikeOthers(t *testing.T) {
	r := random.New(t)
	for range 200 {
		store := pieceStore{}
		inRow := value.AppendList(nil, randomNumbers(r, 1+r.IntN(3000), 2000)...)
		long, err := value.AppendLong(nil, inRow, store.put)
		must.Do(t, err)
		for range 1 + r.IntN(8) {
			elements := randomNumbers(r, 1+r.IntN(20), 3000)
			slices.SortFunc(elements, bytes.Compare)
			var changes []value.SetChange
			for _, e := range slices.CompactFunc(elements, bytes.Equal) {
				changes = append(changes, value.SetChange{Element: e, Remove: r.IntN(2) == 0})
			}
			inRow, err = value.AppendChangedSet(nil, inRow, changes)
			must.Do(t, err)
			long, err = value.AppendChangedSet(nil, long, changes)
			must.Do(t, err)
			must.Do(t, value.Check(long))
			if !value.HasChanges(long) || len(long) > 2000 {
				t.Fatalf("the long list is %x", long)
			}
			for _, c := range changes {
				if has, known := value.Holds(long, c.Element); !known || has == c.Remove {
					t.Fatalf("%x is there: %v, %v", c.Element, has, known)
				}
			}
			whole, err := value.Whole(t.Context(), store, long)
			must.Do(t, err)
			if !bytes.Equal(whole, inRow) {
				t.Fatalf("%s in a row is %s", value.AppendJSON(nil, whole), value.AppendJSON(nil, inRow))
			}
			if r.IntN(3) > 0 {
				continue
			}
			anew, err := value.AppendAnew(t.Context(), nil, store, long, store.put)
			must.Do(t, err)
			must.Do(t, value.Check(anew))
			if !value.IsAnew(anew, long) || value.IsAnew(anew, inRow) || !value.Equal(anew, inRow) ||
				value.Equal(long, inRow) || value.HasChanges(anew) {
				t.Fatalf("%x stands for %x", anew, long)
			}
			long = anew
		}
	}
}

// Check refuses malformed changes of a long list.
func TestBadChangesOfLongListsAreRefused(t *testing.T) {
	name, err := value.AppendLong(nil, listOf("a b"), nil)
	must.Do(t, err)
	text, err := value.AppendLong(nil, value.AppendText(nil, "a"), nil)
	must.Do(t, err)
	a, b := value.AppendText(nil, "a"), value.AppendText(nil, "b")
	array := func(elements ...[]byte) []byte {
		return append(object.AppendArray(nil, len(elements)), bytes.Join(elements, nil)...)
	}
	changed := func(name []byte, lists ...[]byte) []byte {
		return append(append([]byte{0x85 + byte(len(lists))}, name[1:]...), bytes.Join(lists, nil)...)
	}
	for what, enc := range map[string][]byte{
		"no changes": changed(name, array(), array()), "the same on both sides": changed(name, array(a), array(a, b)),
		"out of order": changed(name, array(b, a), array()),
		"of a text":    changed(text, array(a), array()), "a short hash": changed(name, object.AppendBytes(nil, []byte{1})),
		"absent elements": changed(name, array(array()), array()),
		"a long element":  changed(name, array(name), array()), "three lists": changed(name, array(a), array(b), array()),
	} {
		if value.Check(enc) == nil {
			t.Errorf("%s: %x is a value", what, enc)
		}
	}
	for _, good := range [][]byte{
		changed(name, array(a, b), array()), changed(name, array(b), array(a)),
		changed(name, object.AppendBytes(nil, make([]byte, value.HashSize))),
	} {
		must.Do(t, value.Check(good))
	}
}

func BenchmarkAppendToList(b *testing.B) {
	r := rand.New(rand.NewPCG(1, 2))
	list, err := value.AppendChangedSet(nil, value.AppendList(nil, randomNumbers(r, 12_000, 1<<30)...), nil)
	must.Do(b, err)
	long, err := value.AppendLong(nil, list, nil)
	must.Do(b, err)
	change := []value.SetChange{{Element: value.AppendUint(nil, 1<<29)}}
	for name, list := range map[string][]byte{"row": list, "long": long} {
		b.Run(name, func(b *testing.B) {
			var out []byte
			for b.Loop() {
				if out, err = value.AppendChangedSet(out[:0], list, change); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// Copy writes the same JSON for a value that is stored in pieces as AppendJSON does for the whole value.
func TestCopyWritesWhatValuesHold(t *testing.T) {
	r := random.New(t)
	for _, n := range []int{0, 1, 5000, 70_000} {
		elements := randomNumbers(r, n, 1<<30)
		for i := range elements {
			if n > 5000 {
				continue // keep them small: more elements than a piece has bytes
			}
			if i%3 == 0 {
				elements[i] = value.AppendList(nil, randomNumbers(r, r.IntN(40), 1000)...)
			} else if i%3 == 1 {
				elements[i] = value.AppendText(nil, string(bytes.Repeat([]byte("é\n"), r.IntN(60))))
			}
		}
		list, store := value.AppendList(nil, elements...), pieceStore{}
		long, err := value.AppendLong(nil, list, store.put)
		must.Do(t, err)
		changed, err := value.AppendChangedSet(nil, long, []value.SetChange{{Element: value.AppendBool(nil, true)}})
		must.Do(t, err)
		whole, err := value.Whole(t.Context(), store, changed)
		must.Do(t, err)
		for _, c := range []struct{ enc, want []byte }{{list, list}, {long, list}, {changed, whole}} {
			var out bytes.Buffer
			must.Do(t, value.Copy(t.Context(), &out, store, c.enc))
			if want := value.AppendJSON(nil, c.want); !bytes.Equal(out.Bytes(), want) {
				t.Errorf("a list of %d is %.200s, want %.200s", n, out.Bytes(), want)
			}
		}
		clear(store)
		if value.Copy(t.Context(), &bytes.Buffer{}, store, long) == nil {
			t.Error("a list without its pieces is copied")
		}
	}
}
