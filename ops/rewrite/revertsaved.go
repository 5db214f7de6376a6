package rewrite

import (
	"slices"

	"aergo/branch"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/roweffect"
	"aergo/table/saved"
)

// countSaved returns how many of the last transactions write one saved version of a file, and delete those
// that it replaces.
func countSaved(applied []branch.TxTrace) (n int) {
	for _, t := range slices.Backward(applied) {
		if len(t.Effects) != 1 {
			break
		}
		if _, name, _, _ := rowkey.Split(t.Effects[0].Key); !saved.IsTable(name) {
			break
		}
		n++
		if t.After[0] != nil {
			break
		}
	}
	return n
}

// revertSaved reverts the transactions that countSaved has counted. If the file has been saved since, it does
// nothing, and the newer version gets the reverted rows. A version returns under a new key: under its old
// one, it would conflict with its deletion on another branch.
func (u *reverter) revertSaved(all []branch.TxTrace) error {
	for i := range all {
		t := &all[i]
		_, name, tuple, _ := rowkey.Split(t.Effects[0].Key)
		comps, err := rowkey.Decode(tuple)
		if err != nil || len(comps) == 0 {
			return err
		}
		current, _, err := u.overlay.Row(t.Effects[0].Key)
		if err == nil && current == nil { // also finds a version that an earlier revert has brought back
			comps[len(comps)-1] = rowkey.Text(comps[len(comps)-1].String() + "r")
			tuple = rowkey.Append(nil, comps...)
			current, _, err = u.overlay.Row(rowkey.RowFromEncoded(name, tuple))
		}
		op, differs := table.DiffRows(name, tuple, current, t.Before[0])
		if err != nil || !differs || !roweffect.Equal(current, t.After[0]) {
			return err
		}
		u.savedCount++
		if err := u.addInverse(t, []table.Op{op}); err != nil {
			return err
		}
	}
	return nil
}
