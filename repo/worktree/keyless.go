package worktree

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"aergo/contract/table"
	"aergo/contract/table/format"
	"aergo/contract/table/keyless"
	"aergo/contract/value"
	"aergo/repo"
)

// Of a file that shows no key, the keys of its copy's rows are kept beside the copy. Each reading of the file gives its
// rows the keys of those that they were.

// recall has the reading of a file know the rows of its copy.
func (t *Tree) recall(w *written) error {
	if w.Rows == "" {
		return nil
	}
	data, err := t.kept(w.Rows)
	if err == nil {
		w.Reading.known, err = keyless.Parse(data)
	}
	return err
}

// remember keeps the keys of what is to be the copy of a file, if that does not show them.
func (t *Tree) remember(w *written, copied content) (err error) {
	if w.Rows = ""; copied.opt.Heads == nil {
		return nil
	}
	if w.Reading.known, err = keyless.Remember(copied.rows); err == nil {
		w.Rows, err = t.keep(w.Reading.known.Bytes())
	}
	return err
}

// identify is remember for a copy whose rows the table has now.
func (t *Tree) identify(ctx context.Context, w *written, data []byte, schema *table.Schema) (err error) {
	if err := t.follow(ctx, &w.Reading); err != nil {
		return err
	}
	if w.Reading.known, err = t.rowsAt(ctx, w.Table, schema, ""); err != nil || w.Reading.known == nil {
		return err
	}
	copied, err := w.readOwn(data, schema)
	if err != nil {
		return err
	}
	return t.remember(w, copied)
}

// rowsAt returns the rows that a table has at some revisions, each as at the first that has it; nil if its files show
// the key.
func (t *Tree) rowsAt(ctx context.Context, tableName string, schema *table.Schema, revs ...string) (*keyless.Known, error) {
	if !keyless.Is(schema.Key) {
		return nil, nil
	}
	known, seen := keyless.Of(schema), map[string]bool{}
	for i, rev := range revs {
		err := t.door.Rows(ctx, tableName, rev, repo.WholeRows(ctx, t.door, func(row repo.Row) error {
			if seen[string(row.Tuple)] {
				return nil
			}
			if i+1 < len(revs) {
				seen[string(row.Tuple)] = true
			}
			return known.Add(row.Tuple, row.Data)
		}))
		if err != nil {
			return nil, err
		}
	}
	return known, nil
}

// byValues returns what aergo has written with the keys that the rows have in a file that was saved over it. A
// file without a key does not tell that a row is one which others have deleted since, or changed in most cells:
// it reads as a new row, and is known by its values alone.
func (c content) byValues(written, saved changes) (out changes) {
	if c.opt.Heads == nil {
		return written
	}
	fresh, byKey := map[string]changes{}, saved.byKey()
	for _, row := range saved.inverse() {
		if row.Removed {
			fresh[valuesOf(&row)] = append(fresh[valuesOf(&row)], row)
		}
	}
	for _, row := range written {
		old, gone := row, byKey[string(row.Tuple)]
		if gone != nil && gone.Removed && !row.Added {
			old = joined(&row, gone)
		}
		alike := fresh[valuesOf(&old)]
		if !old.Removed || len(alike) == 0 || gone != nil && gone.Added {
			out = append(out, row)
			continue
		}
		out, fresh[valuesOf(&old)] = append(out, alike[0]), alike[1:]
		if !row.Removed {
			out = append(out, changes{*gone}.inverse()...)
		}
	}
	return out
}

// valuesOf returns a text that equal rows have in common, of a row that is removed.
func valuesOf(row *format.Change) string {
	var cells []string
	for _, f := range row.Fields {
		text := plainText(f.Before)
		if value.IsNumber(f.Before) && strings.Contains(text, ".") {
			text = strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
		}
		cells = append(cells, strconv.Quote(f.Name)+strconv.Quote(text))
	}
	slices.Sort(cells)
	return strings.Join(cells, "")
}
