package edit

import (
	"bytes"
	"slices"

	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/roweffect"
)

// Rewrite is a write that leaves a row as it is. It adds nothing to the history. But if another transaction
// changes the row before this write is applied, the write has to run again.
type Rewrite struct {
	Table   string
	Key     []rowkey.Component
	IsOfKey bool // only the row's existence matters
}

// maxRewrites is how many writes of unchanged values (see [Rewrite]) a draft records. A draft with more such
// writes is taken to depend on the whole state.
const maxRewrites = 100_000

// NoteRewrite records a write that leaves a row's values as they are. The draft then depends on that row as
// if the write had changed it.
func (d *Draft) NoteRewrite(r Rewrite) {
	d.rewriteCount++
	if d.rewriteCount > maxRewrites {
		return
	}
	t := d.top()
	t.rewrites = append(t.rewrites, r)
}

// WrittenKeys returns the state keys of the rows that the draft changes, or sets to the values that they
// already have (see [Rewrite]).
func (d *Draft) WrittenKeys() [][]byte {
	writes := d.writes()
	keys := make([][]byte, 0, len(writes))
	for _, specs := range writes {
		for i := range specs {
			if len(specs[i].Key) == 0 {
				continue
			}
			if k, err := rowkey.Row(specs[i].Table, specs[i].Key...); err == nil {
				keys = append(keys, k)
			}
		}
	}
	return keys
}

// writes returns the recorded transactions, except for those that have spilled. For each recorded write that
// left a row's values unchanged (a rewrite), it adds a placeholder that has only the table and the key.
func (d *Draft) writes() [][]table.Spec {
	var all [][]table.Spec
	for _, t := range d.levels {
		all = append(all, t.rows.tail...)
		for _, r := range t.rewrites {
			if !r.IsOfKey {
				all = append(all, []table.Spec{{Table: r.Table, Key: r.Key}})
			}
		}
	}
	return all
}

// checkKeys returns ErrOverlap if now has lost a row whose key the draft rewrites.
func (d *Draft) checkKeys(now Base) error {
	var rows [][]table.Spec
	for _, t := range d.levels {
		for _, r := range t.rewrites {
			if r.IsOfKey {
				rows = append(rows, []table.Spec{{Table: r.Table, Key: r.Key}})
			}
		}
	}
	return d.compareRows(now, rows, func(was, is []byte) bool { return was == nil || is != nil })
}

// KeepsWrittenRow reports whether a row of WrittenKeys is in the draft as it is in its base. The draft's
// transactions then say nothing of that row.
func (d *Draft) KeepsWrittenRow() (bool, error) {
	if d.rewriteCount == 0 || d.rewriteCount > maxRewrites {
		return d.rewriteCount > 0, nil
	}
	now, err := d.State()
	if err != nil {
		return false, err
	}
	keys := d.WrittenKeys()
	slices.SortFunc(keys, bytes.Compare)
	keys = slices.CompactFunc(keys, bytes.Equal)
	was, is, err := state.GetBoth(d.ctx, d.base.tree(), now.Tree, keys, 1)
	if err != nil {
		return false, err
	}
	for i := range keys {
		if was[i] != nil && roweffect.Equal(was[i], is[i]) {
			return true, nil
		}
	}
	return false, nil
}
