package vm

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/tidwall/btree"

	"aergo/internal/lists"
	"aergo/repo/state/key"
	"aergo/table/execution"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// stagedRow is a row with its value before a call, and its current value.
type stagedRow struct {
	key, before, now []byte // before and now are nil if the row is absent
	tuple            []byte
	existed, exists  bool
}

// changeSet holds the rows that a call has changed, and an undo log.
type changeSet struct {
	order []*stagedRow // in order of first change
	log   []undoEntry

	tree   btree.Map[string, *stagedRow] // by state key: see sorted
	inTree int                           // the number of rows of order that are in tree
}

// fewRows is the number of changed rows up to which a list is faster to search than a tree.
const fewRows = 8

// sorted returns the changed rows in a B-tree, ordered by state key. Most calls change few rows and search no
// range, so rows are added to the B-tree only when sorted is called.
func (c *changeSet) sorted() *btree.Map[string, *stagedRow] {
	for _, r := range c.order[c.inTree:] {
		c.tree.Set(string(r.key), r)
	}
	c.inTree = len(c.order)
	return &c.tree
}

// undoEntry records the value of a row before one change.
type undoEntry struct {
	row     *stagedRow
	was     []byte
	existed bool
	isFirst bool // this was the row's first change
}

// set replaces r's fields, or deletes r if now is nil.
func (c *changeSet) set(r *stagedRow, now []byte) {
	if c.log == nil {
		c.order, c.log = make([]*stagedRow, 0, fewRows/2), make([]undoEntry, 0, fewRows/2)
	}
	had := c.has(r.key)
	if !had {
		c.order = append(c.order, r)
	}
	c.log = append(c.log, undoEntry{row: r, was: r.now, existed: r.exists, isFirst: !had})
	r.now, r.exists = now, now != nil
}

// revert undoes the latest changes, until the undo log has only the given number of entries left.
func (c *changeSet) revert(kept int) {
	for _, u := range slices.Backward(c.log[kept:]) {
		u.row.now, u.row.exists = u.was, u.existed
		if u.isFirst {
			c.order = c.order[:len(c.order)-1]
		}
		if c.inTree > len(c.order) {
			c.tree.Delete(string(u.row.key))
			c.inTree--
		}
	}
	c.log = c.log[:kept]
}

// get returns the changed row of a state key, or nil.
func (c *changeSet) get(k []byte) *stagedRow {
	if len(c.order) <= fewRows {
		for _, r := range c.order {
			if bytes.Equal(r.key, k) {
				return r
			}
		}
		return nil
	}
	r, _ := c.sorted().Get(string(k))
	return r
}

// has reports whether the row of a state key is changed.
func (c *changeSet) has(k []byte) bool { return c.get(k) != nil }

// hasChanged reports whether the row with the state key k has been changed by any entry of c.log[first:].
func (c *changeSet) hasChanged(k []byte, first int) bool {
	return slices.ContainsFunc(c.log[first:], func(u undoEntry) bool { return bytes.Equal(u.row.key, k) })
}

// withPrefix returns the changed rows whose keys begin with a prefix, ascending.
func (c *changeSet) withPrefix(prefix []byte) []*stagedRow {
	return c.within(keyRange{from: prefix, to: key.PrefixEnd(prefix)})
}

// within returns the changed rows in a range of keys, in descending order if the range is descending.
func (c *changeSet) within(s keyRange) (rows []*stagedRow) {
	c.sorted().Ascend(string(s.from), func(_ string, r *stagedRow) bool {
		if !s.has(r.key) {
			return false
		}
		rows = append(rows, r)
		return true
	})
	if s.isDescending {
		slices.Reverse(rows)
	}
	return rows
}

// rowsAt returns the changed rows with the values that they had before the changes in c.log[first:].
func (c *changeSet) rowsAt(first int) []*stagedRow {
	then := map[*stagedRow]*stagedRow{}
	for _, u := range slices.Backward(c.log[first:]) {
		r := *u.row
		r.now, r.exists = u.was, u.existed
		then[u.row] = &r
	}

	return lists.Map(c.order, func(r *stagedRow) *stagedRow { return cmp.Or(then[r], r) })
}

// addEffects adds to out the net change of each row in rows: a deletion, a new row, or changed fields.
func addEffects(out *execution.Outcome, rows []*stagedRow) {
	for _, r := range rows {
		switch {
		case !r.exists && !r.existed, r.exists == r.existed && bytes.Equal(r.before, r.now):
		case !r.exists:
			out.Add(r.key, execution.EffectDelete)
		case !r.existed:
			out.Add(r.key, execution.EffectPut).Row = r.now
		default:
			e := out.Add(r.key, execution.EffectFields)
			e.Fields = appendFieldEffects(e.Fields, r.before, r.now)
		}
	}
}

// appendFieldEffects appends the effects that turn the fields of one row into the fields of another row.
// Unlike table.DiffRows, it does not hash the old values.
func appendFieldEffects(effects []execution.FieldEffect, before, now []byte) []execution.FieldEffect {
	add := func(name, enc []byte) {
		e := execution.FieldEffect{Name: string(name), Kind: execution.FieldUnset}
		if enc != nil && !value.Absent(enc) {
			e.Kind, e.Value = execution.FieldSet, enc
		}
		effects = append(effects, e)
	}

	a, b := rowcodec.CursorOf(before), rowcodec.CursorOf(now)
	for inA, inB := a.Next(), b.Next(); inA || inB; {
		switch order := bytes.Compare(a.Name, b.Name); {
		case !inB || inA && order < 0:
			add(a.Name, nil)
			inA = a.Next()
		case !inA || order > 0:
			add(b.Name, b.Value)
			inB = b.Next()
		default:
			if !value.Equal(a.Value, b.Value) {
				add(b.Name, b.Value)
			}
			inA, inB = a.Next(), b.Next()
		}
	}
	return effects
}
