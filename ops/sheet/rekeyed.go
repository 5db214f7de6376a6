package sheet

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"aergo/format"
	"aergo/internal/lists"
	"aergo/ops/draft"
	"aergo/ops/importer/change"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

// A draft names a row by the key that it had when its author saw it. If the table has got another key since,
// the row keeps the old one in its cells, and is found by these.

// followKeys gives the rows of a draft the keys that they have at the head.
func (d *Session) followKeys(ctx context.Context, f *draft.Draft) error {
	type version struct {
		table string
		at    object.Hash
	}
	changes, hasMoved := map[version]*keyChange{}, false
	for _, r := range f.Rows {
		at := r.Deleted
		if at.IsZero() && len(r.Cells) > 0 {
			at = r.Cells[0].At
		}
		if r.IsNew() || at.IsZero() || at == d.head.ID {
			continue
		}
		k, known := changes[version{r.Table, at}]
		if !known {
			var err error
			if k, err = d.findKeyChange(ctx, r.Table, at); err != nil {
				return err
			}
			changes[version{r.Table, at}] = k
		}
		if k == nil {
			continue
		}
		if err := k.moveRow(ctx, r); err != nil {
			return err
		}
		hasMoved = true
	}
	if hasMoved {
		joinRows(f)
	}
	return nil
}

// joinRows joins the edits of a row that a draft has under both keys, as from a page that was not up to date.
func joinRows(f *draft.Draft) {
	first := map[[2]string]*draft.Row{}
	f.Rows = slices.DeleteFunc(f.Rows, func(r *draft.Row) bool {
		into := first[[2]string{r.Table, r.ID}]
		if into == nil {
			first[[2]string{r.Table, r.ID}] = r
			return false
		}
		for _, c := range r.Cells {
			into.Unset(c.Field)
		}
		into.Cells, into.Deleted = append(into.Cells, r.Cells...), cmp.Or(r.Deleted, into.Deleted)
		return true
	})
}

// keyChange translates the keys that a table had in an earlier block.
type keyChange struct {
	*grid
	oldKey  []string          // its fields
	newKeys map[string][]byte // by describeKey; nil if several rows have these values
}

// findKeyChange returns nil if a table has the same key as in the block at, or if that is unknown.
func (d *Session) findKeyChange(ctx context.Context, tableName string, at object.Hash) (*keyChange, error) {
	g, err := d.openGrid(ctx, tableName)
	var then query.Snapshot
	if err == nil {
		then, err = d.reader.State(ctx, at.String())
	}
	var old *table.Schema
	if err == nil {
		old, err = then.Schemas(ctx).Of(g.ID())
	}
	if errors.Is(err, query.ErrNoTable) || errors.Is(err, plumbing.ErrNoRevision) || plumbing.IsLacking(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if old == nil || len(old.Key) == 0 || slices.Equal(old.KeyFields(), g.Schema.KeyFields()) {
		return nil, nil
	}

	k := &keyChange{grid: g, oldKey: old.KeyFields(), newKeys: map[string][]byte{}}
	c := g.Rows(ctx)
	for ok := c.Seek(nil, nil); ok; ok = c.Next() {
		text, tuple := k.describeKey(g.Schema.KeyFields(), c.Tuple(), c.Stored()), slices.Clone(c.Tuple())
		if _, isRepeated := k.newKeys[text]; isRepeated {
			tuple = nil
		}
		k.newKeys[text] = tuple
	}
	return k, c.Err()
}

// cellOf returns a field of a stored row, whose key consists of the fields key.
func cellOf(field string, key []string, tuple, row []byte) []byte {
	parts, _ := rowkey.Decode(tuple) // a damaged key has no cells
	if i := slices.Index(key, field); i >= 0 && i < len(parts) {
		enc, _ := format.ValueOf(nil, parts[i])
		return enc
	}
	enc, _ := table.Lookup(row, field)
	return enc
}

// describeKey returns the values that a row has in the fields of the old key.
func (k *keyChange) describeKey(key []string, tuple, row []byte) (text string) {
	for _, field := range k.oldKey {
		text += fmt.Sprintf("%q", change.PlainText(cellOf(field, key, tuple, row)))
	}
	return text
}

// unknownBlock is the block of an edit that must clash. Its real block has the row under another key.
var unknownBlock = object.Hash{1}

// moveRow gives a draft's row its new key. An edit of a cell that nobody has changed then counts as made at
// the head. Any other edit clashes.
func (k *keyChange) moveRow(ctx context.Context, r *draft.Row) error {
	old, err := tupleOf(r.ID)
	if err != nil {
		return err
	}
	tuple := k.newKeys[k.describeKey(k.oldKey, old, nil)]
	if tuple == nil { // the row is gone
		return nil
	}
	head := k.session.head.ID
	now, err := k.storedRow(ctx, head, tuple)
	if err != nil {
		return err
	}
	follow := func(at *object.Hash, fields ...string) error {
		then, err := k.storedRow(ctx, *at, old)
		isChanged := func(field string) bool {
			return !sameValue(cellOf(field, k.oldKey, old, then), cellOf(field, k.Schema.KeyFields(), tuple, now))
		}
		*at = unknownBlock
		if then != nil && !slices.ContainsFunc(fields, isChanged) {
			*at = head
		}
		return err
	}

	r.ID = hex.EncodeToString(tuple)
	for i := range r.Cells {
		if err := follow(&r.Cells[i].At, r.Cells[i].Field); err != nil {
			return err
		}
	}
	if r.Deleted.IsZero() {
		return nil
	}
	all := lists.Map(k.columns, func(c *Column) string { return c.field })
	return follow(&r.Deleted, all...)
}
