package roworder

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// versionOf returns the Version of a file whose rows have the given marks, in that order. Each mark also
// serves as its row's key.
func versionOf(file ...Mark) Version {
	v := Version{Rows: slices.Sorted(slices.Values(file))}
	for _, mark := range file {
		v.Order = append(v.Order, slices.Index(v.Rows, mark))
	}
	return v
}

func arranged(patches []Patch, rows ...Mark) []Mark {
	v := versionOf(rows...)
	return Version{v.Rows, Arrange(v.Rows, patches)}.marks()
}

func TestPatchesGiveTheOrderOfTheFile(t *testing.T) {
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		var file []Mark
		var patches []Patch
		for range 80 {
			before := versionOf(file...)
			for range 1 + random.IntN(3) {
				mark := Mark(1 + random.IntN(90))
				file = slices.DeleteFunc(file, func(m Mark) bool { return m == mark })
				switch n := random.IntN(40); {
				case n == 0:
					slices.Sort(file)
				case n == 1:
					slices.Reverse(file)
				case n > 8:
					file = slices.Insert(file, random.IntN(len(file)+1), mark)
				}
			}
			p, _ := Diff(patches, before, versionOf(file...))
			p, err := Decode(p.Encode())
			if p.IsSort() {
				patches = nil
			}
			patches = append(patches, p)
			if got := arranged(patches, file...); err != nil || !slices.Equal(got, file) {
				t.Fatalf("seed %d: got %v, %v, want %v", seed, got, err, file)
			}
		}
	}
}

func TestInsertionFollowsItsNeighbour(t *testing.T) {
	insertion, _ := Diff(nil, versionOf(1, 2, 3, 4), versionOf(1, 2, 9, 3, 4))
	sort, _ := Diff(nil, versionOf(1, 2, 3, 4), versionOf(4, 3, 2, 1))
	if n := len(insertion.Encode()); n > 32 {
		t.Errorf("one row takes %d bytes", n)
	}
	if got := arranged([]Patch{insertion, sort}, 1, 2, 3, 4, 9); !slices.Equal(got, []Mark{4, 3, 2, 9, 1}) {
		t.Errorf("beside a sort: %v", got)
	}
	if got := arranged([]Patch{insertion}, 1, 3, 4, 9); !slices.Equal(got, []Mark{1, 9, 3, 4}) {
		t.Errorf("beside a deletion: %v", got)
	}
	if _, needed := Diff(nil, versionOf(1, 3), versionOf(1, 2, 3)); needed {
		t.Error("a row at the place of its key needs a patch")
	}
}

func TestDecodeRefusesDamage(t *testing.T) {
	for _, data := range []string{"", "\x03", "\x00\x01short", "\x00\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"} {
		if _, err := Decode([]byte(data)); err == nil {
			t.Errorf("%q is a patch", data)
		}
	}
}

func TestSortOfRowsThatAreGoneGivesWay(t *testing.T) {
	kept := Patch{Base: Ascending, Moves: []Move{{Rows: []Mark{5, 1, 3}}}}
	gone := Patch{Base: Ascending, Moves: []Move{{Rows: []Mark{15, 11, 13}}}}
	for _, patches := range [][]Patch{{kept, gone}, {gone, kept}} {
		if got := Arrange([]Mark{1, 3, 5}, patches); !slices.Equal(got, []int{2, 0, 1}) {
			t.Errorf("got the order %v, want [2 0 1]", got)
		}
	}
}
