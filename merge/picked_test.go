package merge

import (
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/object"
)

// A later commit of the source builds on a transaction that the target has cherry-picked from it. Edition 1
// treats the pick as the target's own change and excludes the later commit; edition 2 applies it.
func TestStepsAfterAPick(t *testing.T) {
	for edition, want := range map[uint64]struct {
		row      string
		excluded int
	}{1: {`{"n":1}`, 1}, 2: {`{"n":2}`, 0}} {
		b := newTestLedger(t)
		b.Edition = edition
		ours := b.newBranch(1, b.root)
		ours.commit(put("r", num("n", 0)))
		theirs := b.newBranch(2, ours.head)
		first := theirs.commit(put("r", num("n", 1)))
		theirs.commit(put("r", num("n", 2)), put("s", num("n", 2)))
		_, err := ours.applyOrder(object.OrderPick, object.Selection{Batch: first.ID, Count: 1})
		must.Do(t, err)
		_, res := ours.merge(theirs.head, object.ModeExclude)
		if ours.row("r") != want.row || ours.row("s") != `{"n":2}` || len(res.Excluded) != want.excluded {
			t.Errorf("edition %d: r is %s, s is %s, excluded are %+v", edition, ours.row("r"), ours.row("s"), res.Excluded)
		}
	}
}
