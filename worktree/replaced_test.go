package worktree_test

import (
	"os"
	"testing"

	"aergo/internal/test/must"
	"aergo/worktree"
)

func TestLostListOfReplacedCellsLosesNoText(t *testing.T) {
	for _, isRepaired := range []bool{false, true} {
		ada, ben := newPrices(t, smallPieces)
		ada.commitEdit("4.5", `"4.50"`)
		ada.putPrice(1, "9")
		ada.putPrice(2, "9")
		must.Do(t, ada.tree(func(w *worktree.Tree) error {
			if err := os.Remove(ada.ownFiles(w.ReplacedList(ada.name))[0]); err != nil || !isRepaired {
				return err
			}
			done, err := w.RepairCopies(ada.context())
			if len(done) != 1 || done[0].IsLost {
				t.Errorf("got the repairs %+v, want one that keeps the file", done)
			}
			return err
		}))
		ada.putPrice(1, "4.5")
		ben.wantFileOf(ada)
	}
}
