package sheet

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/repo"
	rowkey "aergo/repo/state/key"
)

// modelRow is a row of the plain model that views are compared with.
type modelRow struct {
	id      int
	name    string
	cents   int
	isEmpty bool // the row has no price
}

func randomRow(rng *rand.Rand, id int) modelRow {
	start := []string{"", "a", "Ab", "A long and common start ", "a long and common start"}[rng.IntN(5)]
	return modelRow{id, start + strings.Repeat(fmt.Sprint(rng.IntN(30)), rng.IntN(3)), rng.IntN(40_000) - 9000, rng.IntN(9) == 0}
}

func formatCents(cents int) string { return fmt.Sprintf("%.2f", float64(cents)/100) }

func (r modelRow) price() string {
	if r.isEmpty {
		return ""
	}
	return formatCents(r.cents)
}

// modelView is a View together with the lower bound of its price filter, in cents.
type modelView struct {
	View
	above int
}

func randomView(rng *rand.Rand) modelView {
	v := modelView{View{Sort: []string{"", "id", "name", "price"}[rng.IntN(4)], Descending: rng.IntN(2) == 0}, rng.IntN(9000) - 9000}
	v.Search = []string{"", "", "", "1", "AB", "t 2", ".5"}[rng.IntN(7)]
	v.Filters = [][]Filter{nil, nil, {{"price", ">", formatCents(v.above)}}, {{"name", "lacks", "long"}}}[rng.IntN(4)]
	return v
}

func (v modelView) has(r modelRow) bool {
	found := strings.Contains(strings.ToLower(fmt.Sprint(r.id, "\n", r.name, "\n", r.price())), strings.ToLower(v.Search))
	switch {
	case len(v.Filters) == 0:
		return found
	case v.Filters[0].Column == "price":
		return found && !r.isEmpty && r.cents > v.above
	}
	return found && !strings.Contains(r.name, "long")
}

func (v modelView) compare(a, b modelRow) int {
	by, isEmpty := 0, func(r modelRow) bool { return v.Sort == "name" && r.name == "" || v.Sort == "price" && r.isEmpty }
	switch {
	case isEmpty(a) && isEmpty(b):
	case isEmpty(a):
		return 1
	case isEmpty(b):
		return -1
	case v.Sort == "id":
		by = a.id - b.id
	case v.Sort == "name":
		by = strings.Compare(strings.ToLower(a.name), strings.ToLower(b.name))
	case v.Sort == "price":
		by = a.cents - b.cents
	}
	if v.Descending {
		by = -by
	}
	return cmp.Or(by, a.id-b.id)
}

// rows returns the expected rows of the view. An edited row keeps the position of its committed values. Rows
// that match the view only because of their edits come last.
func (v modelView) rows(committed, edited map[int]modelRow) (out []modelRow) {
	for _, r := range committed {
		if v.has(r) {
			out = append(out, r)
		}
	}
	slices.SortFunc(out, v.compare)
	for _, id := range slices.Sorted(maps.Keys(edited)) {
		if !v.has(committed[id]) && v.has(edited[id]) {
			out = append(out, edited[id])
		}
	}
	for i, r := range out {
		out[i] = cmp.Or(edited[r.id], r)
	}
	return out
}

func (s *shop) checkRows(v View, from int, want []modelRow) {
	s.t.Helper()
	w := s.window("Bo", Request{View: v, From: from})
	if w.Total != len(want) || len(w.Rows) != min(100, len(want)-from) {
		s.t.Fatalf("%+v has %d rows, want %d", v, w.Total, len(want))
	}
	for i, row := range w.Rows {
		if r := want[from+i]; !slices.Equal(row.Cells, []string{fmt.Sprint(r.id), r.name, r.price()}) {
			s.t.Fatalf("row %d of %+v is %q, want %+v", from+i, v, row.Cells, r)
		}
	}
}

func (s *shop) checkView(rng *rand.Rand, v View, want []modelRow) {
	s.t.Helper()
	from := rng.IntN(len(want) + 1)
	for _, from := range []int{0, from, max(0, len(want)-100)} {
		s.checkRows(v, from, want)
	}

	from /= 4
	count, cents, prices := rng.IntN(2*len(want)+1), 0, 0
	for _, r := range want[from:min(len(want), from+count)] {
		if !r.isEmpty {
			cents, prices = cents+r.cents, prices+1
		}
	}
	got, err := s.session("Bo").Summarize(s.t.Context(), Request{Table: "prices", View: v, From: from, Count: count}, 2, 2)
	if err != nil || got.Count != prices || prices > 0 && got.Sum != formatCents(cents) {
		s.t.Fatalf("%d rows from %d of %+v are %+v, want %d prices and %d cents: %v", count, from, v, got, prices, cents, err)
	}
}

// TestViewsAgreeWithAModel sorts, filters, searches and sums a table of several segments, between random
// edits and commits. Every other round has a cache that holds only some segments.
func TestViewsAgreeWithAModel(t *testing.T) {
	const size, smallCache = 2500, 30 << 10
	rng, committed := random.New(t), map[int]modelRow{}
	file := []byte("id,name,price\n")
	for id := 1; id <= size; id++ {
		committed[id] = randomRow(rng, id)
		file = fmt.Appendf(file, "%d,%s,%s\n", id, committed[id].name, committed[id].price())
	}
	s := &shop{t: t, r: repotest.New(t)}
	s.add("prices", string(file), "id")

	followed := []modelView{{View: View{Sort: "name"}}, {View: View{Sort: "price", Descending: true, Search: "a"}}, {View: View{Search: "2"}}}
	for round := range max(4, tier.Rounds(t, 28)) {
		s.cache.maxSegmentBytes = round / 2 % 2 * smallCache
		if round%4 == 2 { // outside this test the limit never shrinks
			s.cache.segments.entries = nil
		}
		s.cache.topRows = []int{100, 103, 0}[round%3]
		edited := map[int]modelRow{}
		var edits []Edit
		for range 6 {
			r := randomRow(rng, 1+rng.IntN(size))
			if top := followed[rng.IntN(len(followed))].rows(committed, nil); rng.IntN(2) == 0 {
				r.id = top[rng.IntN(110)].id
			}
			id := fmt.Sprintf("%x", rowkey.Append(nil, rowkey.Int(int64(r.id))))
			edited[r.id] = r
			edits = append(edits, Edit{Do: Set, Row: id, Column: "name", Text: r.name}, Edit{Do: Set, Row: id, Column: "price", Text: r.price()})
		}
		s.edit("Bo", edits...)
		for _, v := range followed { // read only their first rows, so they stay partially computed
			s.checkRows(v.View, 0, v.rows(committed, edited))
		}
		for range 8 {
			v := randomView(rng)
			s.checkView(rng, v.View, v.rows(committed, edited))
		}
		must.Do(t, s.commit("Bo"))
		maps.Copy(committed, edited)

		cached := 0
		for _, e := range s.cache.segments.entries {
			cached += e.sizeBytes
		}
		if cached == 0 || cached > cmp.Or(s.cache.maxSegmentBytes, segmentBytes) {
			t.Fatalf("round %d: the cache holds %d bytes", round, cached)
		}
	}
}

func TestASearchDoesNotFindErasedValues(t *testing.T) {
	s := newShop(t)
	s.shows("Bo", Request{View: View{Search: "glue"}}, glue)
	before := repotest.Head(t, s.r)
	s.edit("Bo", s.set("a1", "name", "Paste"))
	must.Do(t, s.commit("Bo"))
	_, err := s.r.Erase(t.Context(), repo.EraseRequest{Table: "prices", Key: "a1", Reason: "a secret"})
	must.Do(t, err)

	d, err := Open(t.Context(), s.r.Inside(), &s.cache, Viewer{Branch: "master", At: before})
	must.Do(t, err)
	for _, word := range []string{"glue", "glu"} { // a cached view, and a new one
		if w, err := d.Window(t.Context(), Request{Table: "prices", View: View{Search: word}}); err != nil || w.Total > 0 {
			t.Errorf("a search for %s finds %d rows: %v", word, w.Total, err)
		}
	}
}

func TestSumsAreExactAndFollowTheDraft(t *testing.T) {
	s := newShop(t)
	s.edit("Bo", s.set("a1", "price", "90.071.992.547.409.930,01"),
		Edit{Do: Delete, Row: s.row("Bo", "b2").ID}, s.set("new-1", "price", "0,1"))
	got, err := s.session("Bo").Summarize(t.Context(), Request{Table: "prices", Count: 9}, 1, 2)
	if err != nil || got.Count != 5 || got.Numbers != 3 || got.Sum != "90071992547409931.10" || got.Shown != "90.071.992.547.409.931,10" {
		t.Errorf("the summary is %+v: %v", got, err)
	}
	for _, columns := range [][2]int{{-1, 0}, {2, 1}, {0, 5}} {
		if _, err := s.session("Bo").Summarize(t.Context(), Request{Table: "prices"}, columns[0], columns[1]); err == nil {
			t.Errorf("columns %v are summed", columns)
		}
	}
}
