package datamerge

import (
	"testing"

	"aergo/format/linemerge"
	"aergo/internal/test/guests"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
)

func TestEditsStayWithTheirRows(t *testing.T) {
	first, rounds, clean := random.Seed(t), tier.Rounds(t, 5000), 0
	for i := range uint64(rounds) {
		w, b := guests.New(first + i)
		edit := func(l guests.List, n int) guests.List {
			for range n {
				l = w.Edit(l)
			}
			return l
		}
		picked := edit(b, w.IntN(2))
		o, th := edit(picked, 1+w.IntN(3)), edit(picked, 1+w.IntN(3))
		r, err := Merge(w.Name, linemerge.Versions{Base: w.Write(b), Ours: w.Write(o), Theirs: w.Write(th)}, Options{})
		if err != nil || r.Text.Conflicts() > 0 || !guests.AreTraceable(b, o, th) {
			continue
		}
		clean++
		merged, err := w.Read(string(r.Text.Ours()))
		if err == nil {
			err = guests.Check(b, o, th, merged)
		}
		if err != nil {
			t.Errorf("seed %d: %v\n%s\n%s\n%s\n%s", first+i, err, w.Write(b), w.Write(o), w.Write(th), r.Text.Ours())
		}
	}
	t.Logf("%d of %d merges are clean", clean, rounds)
	if 2*clean < rounds {
		t.Error("too few")
	}
}
