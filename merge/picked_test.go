package merge

import (
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/object"
)

// A later step of a source builds on what the target has picked from it. Edition 1 took the pick for a change
// of the target's own, and left the step in dispute.
func TestStepsAfterAPick(t *testing.T) {
	for edition, want := range map[uint64]struct {
		row      string
		excluded int
	}{1: {`{"n":1}`, 1}, 2: {`{"n":2}`, 0}} {
		b := newTestLedger(t)
		b.Edition = edition
		ours := b.line(1, b.root)
		ours.commit(put("r", num("n", 0)))
		theirs := b.line(2, ours.head)
		first := theirs.commit(put("r", num("n", 1)))
		theirs.commit(put("r", num("n", 2)), put("s", num("n", 2)))
		_, err := ours.order(object.OrderPick, object.Selection{Batch: first.ID, Count: 1})
		must.Do(t, err)
		_, res := ours.merge(theirs.head, object.ModeExclude)
		if ours.row("r") != want.row || ours.row("s") != `{"n":2}` || len(res.Excluded) != want.excluded {
			t.Errorf("edition %d: r is %s, s is %s, excluded are %+v", edition, ours.row("r"), ours.row("s"), res.Excluded)
		}
	}
}
