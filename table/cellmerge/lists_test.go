package cellmerge_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/random"
	"aergo/table/execution"
	"aergo/table/value"
)

// listBranch is a branch together with the model's record of the elements added and removed on it. Each
// element is added once, by one person.
type listBranch struct {
	*block
	added, removed map[int64]bool
}

func elementsOf(list []byte) (out []int64) {
	for e := range value.Elements(list) {
		n, _, _ := value.AsSmall(e)
		out = append(out, n)
	}
	return out
}

// TestHistoriesOfLists lets three people reorder one list, add and remove elements, and merge. After every
// step without a conflict, the list must hold exactly the elements that were added and not removed, each
// once.
func TestHistoriesOfLists(t *testing.T) {
	first, merges, open := random.Seed(t), 0, 0
	for seed := first; seed < first+uint64(histories.For(t)); seed++ {
		r, w := rand.New(rand.NewPCG(seed, 0)), newWorld(false, true)
		start := listBranch{w.Start().Head.(*block), map[int64]bool{4: true, 1: true, 3: true, 2: true}, map[int64]bool{}}
		start.block = w.commit(start.block, writeList([]int64{4, 1, 3, 2}))
		heads := []listBranch{start, start, start}

		var story []string
		for step := range int64(16) {
			person, from := r.IntN(len(heads)), r.IntN(len(heads))
			b := listBranch{heads[person].block, maps.Clone(heads[person].added), maps.Clone(heads[person].removed)}
			if person == from || r.IntN(3) == 0 {
				from, b.block = -1, w.commit(b.block, b.editList(r, 10+step))
			} else {
				b.block = w.merge(b.block, heads[from].block)
				maps.Copy(b.added, heads[from].added)
				maps.Copy(b.removed, heads[from].removed)
				merges++
			}

			cell := b.rows["r"].Cell("v")
			if cell.IsOpen() { // discard a merge with a conflict
				open++
				continue
			}
			heads[person] = b
			got := elementsOf(cell.Shown())
			story = append(story, fmt.Sprintln(person, "<", from, got))
			want := slices.DeleteFunc(slices.Sorted(maps.Keys(b.added)), func(e int64) bool { return b.removed[e] })
			if !slices.Equal(slices.Sorted(slices.Values(got)), want) {
				t.Fatalf("history %d: want the elements %v:\n%s", seed, want, story)
			}
		}
	}
	t.Logf("%d of %d merges leave the list open", open, merges)
	if open > merges/5 {
		t.Error("that is more than one in five")
	}
}

func writeList(elements []int64) op {
	var encoded [][]byte
	for _, e := range elements {
		encoded = append(encoded, value.AppendInt(nil, e))
	}
	return op{row: "r", fields: []execution.FieldEffect{{Name: "v", Value: value.AppendList(nil, encoded...)}}}
}

// editList returns a write that sorts the list, or moves, removes or inserts an element.
func (b *listBranch) editList(r *rand.Rand, fresh int64) op {
	list := elementsOf(b.rows["r"].Cell("v").Shown())
	switch at, kind := r.IntN(len(list)+1), r.IntN(6); {
	case kind == 0:
		slices.Sort(list)
	case kind <= 3 && at < len(list):
		element := list[at]
		list = slices.Delete(list, at, at+1)
		if kind == 1 {
			list = slices.Insert(list, r.IntN(len(list)+1), element)
		} else {
			b.removed[element] = true
		}
	default:
		list, b.added[fresh] = slices.Insert(list, at, fresh), true
	}
	return writeList(list)
}

// The hub merges ben's element 12 into its list and then chooses that list. Cyd's second write has not seen
// 12, so it must not remove it.
func TestTheChoiceOfAJoinedListKeepsItsElements(t *testing.T) {
	w := newWorld(false, true)
	s := story{t, w, w.commit(w.Start().Head.(*block), writeList([]int64{5, 6, 7})), map[string]*block{}}
	for _, line := range []string{
		"ann: r.v=[5,6]", "ben: r.v=[5,6,7,12]", "cyd: r.v=[5,6]",
		"hub < ben", "hub < cyd", "hub < ann", "hub ? r.v [5,6,12]|[5,6]", "hub: r.v=[5,6,12]",
		"cyd: r.v=[13,5,6]", "cyd < hub", "cyd ? r.v [13,5,6,12]",
	} {
		s.play(strings.Fields(line))
	}
}
