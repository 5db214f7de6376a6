package vm

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"aergo/contract/lang"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
)

// model holds the expected rows of the table t (id, a, b), by id.
type model map[int][3]int

// randomWalk applies the same random changes, marks and reverts to a table and to its model, and compares the
// results of searches in both.
type randomWalk struct {
	t      *testing.T
	rand   *rand.Rand
	ledger lang.Ledger
	table  *lang.Table
	rows   model
}

func (w *randomWalk) change() {
	id, a := w.rand.IntN(30), w.rand.IntN(5)
	row, err := w.ledger.Row(w.table, []lang.Value{lang.OfInt(int64(id))})
	must.Do(w.t, err)
	switch had, exists := w.rows[id]; {
	case exists != (row != nil):
		w.t.Fatalf("row %d is there: %v, want %v", id, row != nil, exists)
	case !exists:
		b := w.rand.IntN(5)
		w.rows[id] = [3]int{id, a, b}
		must.Do(w.t, w.ledger.Insert(w.table, []string{"id", "a", "b"},
			[]lang.Value{lang.OfInt(int64(id)), lang.OfInt(int64(a)), lang.OfInt(int64(b))}))
	case a == 0:
		delete(w.rows, id)
		must.Do(w.t, w.ledger.Delete(w.table, row))
	default:
		w.rows[id] = [3]int{id, a, had[2]}
		must.Do(w.t, w.ledger.Update(w.table, row, []string{"a"}, []lang.Value{lang.OfInt(int64(a))}))
	}
}

func (w *randomWalk) search() {
	var s lang.Search
	want := slices.Sorted(maps.Keys(w.rows))
	for range w.rand.IntN(3) {
		column, than, relation := 1+w.rand.IntN(2), w.rand.IntN(5), lang.Relation(max(0, w.rand.IntN(8)-3))
		s.Where = append(s.Where, lang.Condition{Column: column, Relation: relation, Value: lang.OfInt(int64(than))})
		want = slices.DeleteFunc(want, func(id int) bool {
			v := w.rows[id][column]
			return ![]bool{v == than, v < than, v <= than, v > than, v >= than}[relation]
		})
	}
	if column := w.rand.IntN(3); column > 0 {
		sign := 1 - 2*w.rand.IntN(2)
		s.Order = []lang.SortKey{{Column: column, Descending: sign < 0}}
		slices.SortStableFunc(want, func(x, y int) int { return sign * cmp.Compare(w.rows[x][column], w.rows[y][column]) })
	}

	var got []int
	must.Do(w.t, w.ledger.Rows(w.table, s, func(r lang.Row) (bool, error) {
		v, err := r.Value(0)
		id, _ := v.Int(0, 100)
		got = append(got, id)
		return true, err
	}))
	if !slices.Equal(got, want) {
		w.t.Fatalf("%+v finds %v, want %v", s, got, want)
	}
}

func (w *randomWalk) steps(n int) {
	for range n {
		switch choice := w.rand.IntN(10); {
		case choice < 4:
			w.change()
		case choice < 9:
			w.search()
		default:
			mark, before := w.ledger.Mark(), maps.Clone(w.rows)
			w.steps(n / 4)
			if w.rand.IntN(2) == 0 {
				w.ledger.Revert(mark)
				w.rows = before
			} else {
				_, err := w.ledger.Keep(mark)
				must.Do(w.t, err)
			}
		}
	}
}

const numbers = `CREATE TABLE t (id INTEGER PRIMARY KEY, a INTEGER, b INTEGER);`

func TestSearchesAndMarksAgreeWithModel(t *testing.T) {
	w := newWorld(t)
	w.set("tables", 2, numbers)
	at := &randomWalk{t: t, rand: random.New(t), rows: model{}}
	w.add("c", lang.Function{Name: "walk"}, func(l lang.Ledger, _ []lang.Value) (_ lang.Value, err error) {
		at.ledger = l
		if at.table, err = l.Table("t"); err == nil {
			at.steps(100)
		}
		return lang.Value{}, err
	})
	for range 40 {
		w.answers("null", "c.walk")
	}
}

func TestRepeatedSearchesReadTheTableSeldom(t *testing.T) {
	w := newWorld(t)
	w.set("tables", 2, numbers)
	w.add("c", lang.Function{Name: "ask"}, func(l lang.Ledger, _ []lang.Value) (lang.Value, error) {
		table, err := l.Table("t")
		for i := int64(0); i < 100 && err == nil; i++ {
			err = l.Rows(table, lang.Search{Where: []lang.Condition{{Column: 1, Relation: lang.Relation(i % 5), Value: lang.OfInt(i)}}}, nil)
		}
		return lang.Value{}, err
	})
	w.answers("null", "c.ask")
	if w.scans != 2*(scansBeforeIndex+1) {
		t.Errorf("100 searches of two forms have read the table %d times", w.scans)
	}
}
