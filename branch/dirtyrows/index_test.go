package dirtyrows

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/state"
	"aergo/table/execution"
)

// indexedRows is a tree of rows whose term is their data, with changes on top.
type indexedRows struct {
	t       *testing.T
	tree    state.Tree
	nodes   state.NodeWriter
	rows    Rows
	indexes Indexes
	recent  []Entry
	work    int // rows visited or indexed
}

func newIndexedRows(t *testing.T) *indexedRows {
	nodes, stored := state.NewOverlay(nil), &Rows{}
	root, err := state.WriteEmpty(nodes)
	must.Do(t, err)
	for i := range 10 {
		stored.Set(fmt.Sprint("b", 3*i), Row{fmt.Append(nil, i%4), true})
	}
	tree, err := state.New(nodes, root).Update(t.Context(), nodes, stored.Edits(), 1)
	must.Do(t, err)
	return &indexedRows{t: t, tree: tree, nodes: nodes}
}

// store moves the changed rows into the tree.
func (x *indexedRows) store() {
	tree, err := x.tree.Update(x.t.Context(), x.nodes, x.rows.Edits(), 1)
	must.Do(x.t, err)
	x.tree, x.rows = tree, Rows{}
}

func (x *indexedRows) set(k string, r Row) {
	x.rows.Set(k, r)
	x.indexes.Add([]byte(k), r)
}

// search returns the keys below "b" of the rows that have a term or are damaged. The term "1-2" is a range of
// ranks instead.
func (x *indexedRows) search(indexes *Indexes, seek execution.Seek, term string) (keys []string) {
	from, to, isRange := strings.Cut(term, "-")
	seek.Filter = &execution.Filter{Term: []byte(term)}
	if isRange {
		seek.Filter = &execution.Filter{From: []byte(from), To: []byte(to), Name: "range"}
		seek.Filter.RankOf = func(_, row []byte) ([]byte, error) { return row, nil }
	} else {
		to = from
	}
	seek.Filter.TermOf = func(_, row []byte) ([]byte, error) {
		x.work++
		switch {
		case string(row) == "damaged":
			return nil, errors.New("damaged")
		case isRange:
			return nil, nil
		}
		return row, nil
	}
	get := func(k []byte) (Row, bool) { return x.rows.Get(string(k)) }
	own, hasSought := Layer{Each: x.rows.Each([]byte("b")), Get: get, Indexes: indexes, Recent: x.recent}, false
	must.Do(x.t, ScanLazy(x.t.Context(), own, x.tree, []byte("b"), func(k, row []byte) (bool, error) {
		if !hasSought {
			hasSought = true
			return false, &seek
		}
		x.work++
		if from <= string(row) && string(row) <= to || string(row) == "damaged" {
			keys = append(keys, string(k))
		}
		return true, nil
	}))
	return keys
}

func TestFilteredScanFindsSameRows(t *testing.T) {
	rng, x := random.New(t), newIndexedRows(t)
	row := func() Row { return Row{fmt.Append(nil, rng.IntN(4)), rng.IntN(4) > 0} }
	for i := range 1000 {
		x.set(fmt.Sprintf("%c%d", 'a'+rng.IntN(3), rng.IntN(40)), row())
		if i == 900 {
			x.set("b2x", Row{[]byte("damaged"), true})
		}
		if i%60 == 59 {
			x.store()
		}
		x.recent = []Entry{{fmt.Append(nil, "b", rng.IntN(40)), row()}}[:rng.IntN(2)]
		seek, term := execution.Seek{Key: fmt.Append(nil, "b", rng.IntN(40)), Back: rng.IntN(2) == 0}, fmt.Sprint(rng.IntN(4))
		term += []string{"", "", "-1", "-20", "-3"}[rng.IntN(5)]
		if got, want := x.search(&x.indexes, seek, term), x.search(nil, seek, term); !slices.Equal(got, want) {
			t.Fatalf("search %d finds %v, want %v", i, got, want)
		}
	}
}

func TestFilteredScanSkipsOtherRows(t *testing.T) {
	const rows = 1000
	for _, isStored := range []bool{false, true} {
		for _, format := range []string{"%s", "%s-%[1]s "} {
			x := newIndexedRows(t)
			for i := range rows {
				k := fmt.Sprint("b", i)
				x.set(k, Row{[]byte(k), true})
			}
			if isStored {
				x.store()
			}
			for i := range rows {
				k := fmt.Sprint("b", i)
				if got := x.search(&x.indexes, execution.Seek{Key: []byte("b")}, fmt.Sprintf(format, k)); !slices.Equal(got, []string{k}) {
					t.Fatalf("the search for %s finds %v", k, got)
				}
			}
			if x.work > 15*rows {
				t.Errorf("stored: %t; %d searches like %q look at %d rows", isStored, rows, format, x.work)
			}
		}
	}
}
