package dirtyrows

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/state"
	"aergo/table/execution"
)

// A copy must not see later changes.
func TestBelowListsTheRowsOfAPrefix(t *testing.T) {
	c := &Rows{}
	for _, k := range []string{"a/1", "a/2", "a/3", "b/1"} {
		c.Set(k, Row{Data: []byte("old"), Exists: true})
	}
	before := c.Copy()
	c.Set("a/4", Row{Exists: true})
	var got []string
	for _, e := range before.Below([]byte("a/")) {
		got = append(got, string(e.Key)+string(e.Data))
	}
	if want := []string{"a/1old", "a/2old", "a/3old"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
	if _, ok := before.Get("a/4"); ok {
		t.Error("a copy changes")
	}
	if none := (*Rows)(nil).Below([]byte("a/")); len(none) != 0 {
		t.Errorf("nothing has %v", none)
	}
}

// TestEachIteratesFromSeekKeyInBothDirections compares iteration from a random key, in both directions, with
// the sorted list of all rows.
func TestEachIteratesFromSeekKeyInBothDirections(t *testing.T) {
	r := random.New(t)
	anyKey := func() string { return string([]byte{'a' + byte(r.IntN(3)), byte(r.IntN(8))}[:1+min(r.IntN(5), 1)]) }
	for range 500 {
		c, above, all, prefix := &Rows{}, &Rows{}, map[string]Row{}, []byte("b")
		for range r.IntN(12) {
			k := anyKey()
			c.Set(k, Row{Exists: true})
			all[k] = Row{Exists: true}
		}
		for range r.IntN(12) {
			k := anyKey()
			above.Set(k, Row{})
			all[k] = Row{}
		}

		at := execution.Seek{Key: []byte("b" + anyKey()[1:]), Back: r.IntN(2) == 0}
		var want []Entry
		for _, k := range slices.Sorted(maps.Keys(all)) {
			if k[0] == 'b' && k < string(at.Key) == at.Back {
				want = append(want, Entry{[]byte(k), all[k]})
			}
		}
		if at.Back {
			slices.Reverse(want)
		}
		got := slices.Collect(withAbove(above.Below(prefix), c.Each(prefix))(at))
		if !slices.EqualFunc(got, want, func(a, b Entry) bool { return bytes.Equal(a.Key, b.Key) && a.Exists == b.Exists }) {
			t.Fatalf("from %v it gives %v, want %v", at, got, want)
		}
	}
}

// A seek must not scan the changed rows, because a contract pays the same for it however many rows its block
// has changed.
func TestASeekPassesNoRows(t *testing.T) {
	keys, asked := make([]uint16, 1<<16), 0
	for i := range keys {
		keys[i] = uint16(i)
	}
	keyOf := func(k uint16) []byte { asked++; return []byte{byte(k >> 8), byte(k)} }
	for _, back := range []bool{false, true} {
		for range From(execution.Seek{Key: []byte{0x80, 0}, Back: back}, keys, keyOf, func(uint16) Row { return Row{} }) {
			break
		}
	}
	if asked > 40 {
		t.Errorf("two seeks look at %d keys", asked)
	}
}

// A narrowed scan skips the rows of the tree that were not named, and none of the changed ones.
func TestNarrowedScanSkipsUnnamedRowsButNotChangedOnes(t *testing.T) {
	nodes := state.NewOverlay(nil)
	root, err := state.WriteEmpty(nodes)
	must.Do(t, err)
	stored := &Rows{}
	for _, k := range strings.Fields("a9 b1 b2 b3 b4 b5 b6 b8 c1") {
		stored.Set(k, Row{Data: []byte("."), Exists: true})
	}
	tree, err := state.New(nodes, root).Update(t.Context(), nodes, stored.Edits(), 1)
	must.Do(t, err)
	changed := Row{Data: []byte("!"), Exists: true}
	own := []Entry{{[]byte("b3"), changed}, {[]byte("b4"), Row{}}, {[]byte("b6"), changed}, {[]byte("b9"), changed}}

	for _, c := range []struct {
		from       string
		back, ok   bool
		keys, want string
	}{
		{"b2", false, true, "b1 b2 b4 b6 b7 b8 c1", "b2. b3! b6! b8. b9!"},
		{"b8", true, true, "a9 b1 b4 b55 b8", "b6! b3! b1."},
		{"b4", false, true, "", "b6! b9!"},
		{"b4", false, false, "", "b5. b6! b8. b9!"},
	} {
		seek := &execution.Seek{Key: []byte(c.from), Back: c.back, Narrow: func(context.Context, state.Tree) ([][]byte, bool) {
			return bytes.Fields([]byte(c.keys)), c.ok
		}}
		var got []string
		must.Do(t, Scan(t.Context(), own, tree, []byte("b"), func(k, row []byte) (bool, error) {
			if to := seek; to != nil {
				seek = nil
				return false, to
			}
			got = append(got, string(k)+string(row))
			return true, nil
		}))
		if strings.Join(got, " ") != c.want {
			t.Errorf("%+v gives %v", c, got)
		}
	}
}
