package sqledit

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"slices"

	"aergo/internal/lists"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

// Tools such as pandas replace a table by dropping it, creating it and inserting all rows. The new table
// takes the identities of the old columns and rows where it can, so that a diff shows only what has changed.

// maxReplacingCommits bounds the search for the old table. A daemon commits each step of a replacement.
const maxReplacingCommits = 4

// FindReplaced returns the schema and the state that an empty or missing table had in the last commit, or
// just before a recent drop. The schema is nil if there is no such table.
func (w *Workspace) FindReplaced(ctx context.Context, id string) (*table.Schema, state.Tree, error) {
	on, prefix := w.tx.opts.Base, rowkey.TablePrefix(id)
	var empty *table.Schema // of the last commit, if the table has no rows there
	b, wasDropped := on.Head, false
	for age := range maxReplacingCommits {
		tree := on.Ledger.State(b)
		schema, err := query.Snapshot{Ledger: on.Ledger, Tree: tree}.Schemas(ctx).Of(id)
		if plumbing.IsLacking(err) || errors.Is(err, store.ErrNotFound) || err == nil && schema == nil {
			break
		}
		if err != nil || wasDropped && !schema.IsDropped {
			return schema, tree, err
		}
		if age == 0 && !schema.IsDropped {
			rows, err := tree.CountRange(ctx, prefix, rowkey.PrefixEnd(prefix))
			if err != nil || rows > 0 {
				return schema, tree, err
			}
			empty = schema
		}

		wasDropped = schema.IsDropped
		if b.Parent.IsZero() {
			break
		}
		if b, err = on.Ledger.Block(ctx, b.Parent); err != nil {
			return nil, tree, err
		}
	}
	return empty, on.Ledger.State(on.Head), nil
}

// HiddenKeys generates the keys of a table without a primary key, in ascending order. If the transaction has
// found the table empty, a row that equals one of the next rows of the replaced table gets that row's key.
type HiddenKeys struct {
	workspace *Workspace
	last      string
	fresh     func() string // nil until it is needed
	old       *replacedRows // nil if there are none
}

// replacedRows reads the rows of a replaced table, a few ahead of the rows that replace them.
type replacedRows struct {
	schema  *table.Schema
	prefix  []byte
	cursor  *state.Cursor
	hasMore bool
	ahead   []replacedRow
}

type replacedRow struct {
	key    string
	fields []value.Field // by column name, without nulls
}

// maxRowsAhead is the longest run of removed rows after which the remaining rows are still recognized.
const maxRowsAhead = 64

// HiddenKeys returns the generator of a table's keys for the current statement.
func (w *Workspace) HiddenKeys(ctx context.Context, id string) (*HiddenKeys, error) {
	last, err := w.lastKey(ctx, id)
	if err != nil || last != "" {
		return &HiddenKeys{workspace: w, last: last, old: w.tx.replaced[id]}, err
	}
	schema, tree, err := w.FindReplaced(ctx, id)
	if schema == nil || !hiddenkey.Is(schema.Key) {
		return &HiddenKeys{workspace: w}, err
	}

	old := &replacedRows{schema: schema, prefix: rowkey.TablePrefix(id), cursor: tree.Cursor(w.tx.ctx)}
	old.hasMore = old.cursor.Seek(old.prefix)
	lists.Put(&w.tx.replaced, id, old)
	return &HiddenKeys{workspace: w, old: old}, err
}

// takeKeyMark returns the ending of generated keys, which is the same in each run of a step. s may be nil.
func (s *Step) takeKeyMark() string {
	if s == nil {
		return hiddenkey.NewMark()
	}
	if s.keyMark == "" {
		s.keyMark = hiddenkey.NewMark()
	}
	return s.keyMark
}

// Next returns the key for a new row, whose fields have the names of their columns and are not null.
func (k *HiddenKeys) Next(fields []value.Field) (string, error) {
	if k.old != nil {
		if err := k.readAhead(); err != nil {
			return "", err
		}
	}
	if k.old == nil || len(k.old.ahead) == 0 {
		if k.fresh == nil {
			k.fresh = hiddenkey.MarkedKeysAfter(k.last, k.workspace.step.takeKeyMark())
		}
		return k.fresh(), nil
	}

	ahead := k.old.ahead
	if at := slices.IndexFunc(ahead, func(r replacedRow) bool { return r.equals(fields) }); at >= 0 {
		k.workspace.DependOnReads() // another transaction may take the same key
		k.last = ahead[at].key
		return k.last, nil
	}
	around := []string{cmp.Or(k.last, "0"), "", ahead[0].key}
	hiddenkey.Fill(around, []string{k.last, ahead[0].key}, rand.Text())
	k.last = around[1]
	return k.last, nil
}

func (r replacedRow) equals(fields []value.Field) bool {
	return len(fields) == len(r.fields) && !slices.ContainsFunc(fields, func(f value.Field) bool {
		return !slices.ContainsFunc(r.fields, func(o value.Field) bool { return o.Name == f.Name && bytes.Equal(o.Enc, f.Enc) })
	})
}

// readAhead makes k.old.ahead the replaced rows that follow k.last.
func (k *HiddenKeys) readAhead() error {
	old, tx := k.old, k.workspace.tx
	for len(old.ahead) > 0 && old.ahead[0].key <= k.last {
		old.ahead = old.ahead[1:]
	}
	for ; old.hasMore && len(old.ahead) < maxRowsAhead; old.hasMore = old.cursor.Next() {
		tuple, isOfTable := bytes.CutPrefix(old.cursor.Key(), old.prefix)
		if !isOfTable {
			break
		}
		key, err := rowkey.Decode(tuple)
		if err != nil {
			return err
		}
		text, _ := key[0].Text()
		if text <= k.last || text[0] > '9' { // see lastKey
			continue
		}

		fields := slices.DeleteFunc(table.FieldList(old.schema.Show(old.cursor.Value())), func(f value.Field) bool { return isNull(f.Enc) })
		for i := range fields {
			if whole, err := value.Whole(tx.ctx, tx.opts.Base.Ledger.Objects, fields[i].Enc); err == nil { // or else no row equals it
				fields[i].Enc = whole
			}
		}
		old.ahead = append(old.ahead, replacedRow{text, fields})
	}
	return old.cursor.Err()
}

// isNull reports whether an encoded value is null or absent, both of which are NULL in SQL.
func isNull(enc []byte) bool { return value.Absent(enc) || value.KindOf(enc) == value.KindNull }
