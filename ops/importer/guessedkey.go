package importer

import (
	"context"
	"errors"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/findkey"
	"aergo/internal/lists"
	"aergo/ops/importer/change"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/keyguess"
	"aergo/table/value"
)

// guessedKey returns the column that was taken for the table's key without anybody stating it. It may have
// given way to hidden keys since.
func (t *Table) guessedKey() (table.Column, bool) {
	return t.Schema.Column(change.NamesIn(t.Schema)[t.Schema.Note(keyguess.Note)])
}

// formerKey returns the column by which people know the rows of a table with hidden keys: the guessed key
// that has given way, or else a column that is headed like an identifier. It returns "" if there is none.
func (t *Table) formerKey() string {
	if t.Schema == nil || !hiddenkey.Is(t.Schema.Key) {
		return ""
	}
	if column, ok := t.guessedKey(); ok {
		return column.Name
	}
	names := lists.Map(t.Schema.Columns, func(c table.Column) string { return c.Name })
	return findkey.OwnIdentifier(names, t.Name)
}

// MayLoseKey reports whether the table's key is a guess, and readErr may mean that a file has disproved it.
func (t *Table) MayLoseKey(readErr error) bool {
	return keyguess.IsGuess(t.Schema) && errors.As(readErr, new(*format.Error))
}

// HasStatedKey reports whether somebody has said what identifies the table's rows.
func (t *Table) HasStatedKey() bool {
	return !keyguess.IsGuess(t.Schema) && !hiddenkey.Is(t.Schema.Key)
}

// HasLostKey reports whether the table's guessed key has given way to hidden keys.
func (t *Table) HasLostKey() bool {
	_, ok := t.guessedKey()
	return ok && hiddenkey.Is(t.Schema.Key)
}

// withoutKey returns the table as if it had hidden keys, to read a file whose rows have no key.
func (t *Table) withoutKey() *Table {
	keyless := *t
	if !hiddenkey.Is(t.Schema.Key) {
		keyless.Schema = t.Schema.With(table.Column{Name: hiddenkey.Column, Type: value.TypeText, Position: t.Schema.Next()})
		keyless.Schema.Key = []string{hiddenkey.Column}
	}
	return &keyless
}

// FindWithoutKey is like Find, but returns the edits that the file would have if the table had hidden keys.
// They can be shown, but not applied.
func (e *Edits) FindWithoutKey(v View, data []byte) (*Edits, error) {
	t := e.Table.withoutKey()
	copied, err := v.ReadOwn(t, e.Copy.Data)
	if err != nil {
		return nil, err
	}
	r := copied.Reading
	if copied.IsWorkbook() {
		if r.Sheet, err = copied.FollowSheet(data); err != nil {
			return nil, err
		}
	}
	r.Known = copied.Snapshot()
	out := &Edits{Table: t, Copy: copied}
	return out, out.Find(&v, r, data, false)
}

// KeyMap translates the former keys of a table for which HasLostKey is true.
type KeyMap struct {
	column table.Column
	hidden map[string][]byte // by the text of the former key
	next   func() string
}

// MapKeys reads data, a version of the file from when the table had its guessed key. It returns the version's
// rows under their hidden keys.
func (v View) MapKeys(ctx context.Context, t *Table, data []byte) (f File, m KeyMap, err error) {
	if v.Reading.Known, err = t.Known(ctx, ""); err != nil {
		return f, m, err
	}
	if f, err = v.ReadOwn(t, data); err != nil {
		return f, m, err
	}
	m = KeyMap{hidden: map[string][]byte{}, next: hiddenkey.KeysAfter("")}
	m.column, _ = t.guessedKey()
	inFile := v.Columns[m.column.Field()]
	err = f.Rows.Each(func(i int, _, row []byte) error {
		m.hidden[change.PlainText(cellIn(row, inFile))] = f.tuples()[i]
		return nil
	})
	return f, m, err
}

// Translate returns changes under hidden keys, in which the former key is a cell.
func (m KeyMap) Translate(all change.List) (out change.List, err error) {
	var cells change.List
	for _, c := range all {
		comps, err := key.Decode(c.Tuple)
		if err != nil {
			return nil, err
		}
		enc, err := format.ValueOf(nil, comps[0])
		if err != nil {
			return nil, err
		}
		former := change.PlainText(enc)
		if m.hidden[former] == nil { // the version lacks the row
			m.hidden[former] = key.Append(nil, key.Text(m.next()))
		}

		c.Tuple = m.hidden[former]
		if c.Added {
			c.Fields = append(c.Fields, format.FieldChange{Name: m.column.Name, After: enc})
		} else if c.Removed {
			c.Fields = append(c.Fields, format.FieldChange{Name: m.column.Name, Before: enc})
		}
		slices.SortFunc(c.Fields, func(a, b format.FieldChange) int { return strings.Compare(a.Name, b.Name) })
		cells = append(cells, c)
	}
	return out.Then(cells), nil
}
