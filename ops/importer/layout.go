package importer

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"

	"aergo/format/formats"
	"aergo/format/roworder"
	"aergo/format/spelling"
	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// The fields of rows in query.LayoutTable. Each row has exactly one of these fields.
const (
	orderField    = "order"    // a roworder.Patch
	spellingField = "spelling" // a change of a spelling.Spelling
)

// Layout holds the order of the rows in one working file, and its spelling: the quotes, spaces and notations
// with which values are written. All clones share it.
//
// It is stored as entries in query.LayoutTable, each under the key (table, path, clock, unique text). An
// entry is written once, in a transaction that changes no row of the table, and may later be deleted but
// never changed. So no two branches ever write the same cell, and merging them gives the union of their
// entries without a conflict. The clock is one more than the highest clock among the entries that the author
// had, so in key order each entry follows the entries that it builds on.
type Layout struct {
	table, path string
	values      query.ValueReader
	entries     []layoutEntry
	clock       uint64
}

type layoutEntry struct {
	key   []key.Component
	clock uint64
	sum   string // see sumDigits
	field string
	enc   []byte // may be a long value, which is not read yet
}

// sumDigits is the number of digits of an entry's hash with which its text begins. More would give away an
// erased entry.
const sumDigits = 2

// compare orders entries by their clocks, and then by their contents, never by chance.
func (e layoutEntry) compare(other layoutEntry) int {
	return cmp.Or(cmp.Compare(e.clock, other.clock), cmp.Compare(e.sum, other.sum), bytes.Compare(e.enc, other.enc))
}

// Layouts has the layouts of all working files.
type Layouts struct {
	values query.ValueReader
	byFile map[[2]string]*Layout // by table and path
}

// ReadLayouts reads the layouts of all files, including pending changes.
func ReadLayouts(ctx context.Context, api rowReader) (*Layouts, error) {
	return readLayouts(ctx, api, nil)
}

// ReadLayout is ReadLayouts and then [Layouts.Of], but decodes no entries of other files.
func ReadLayout(ctx context.Context, api rowReader, tableName, path string) (*Layout, error) {
	all, err := readLayouts(ctx, api, key.Append(nil, key.Text(tableName), key.Text(path)))
	return all.Of(tableName, path), err
}

// ReadTableLayouts is like ReadLayouts for the files of one table at a revision, and reads no other entries.
// first is the path of the first of these files, or "".
func ReadTableLayouts(ctx context.Context, r *query.Reader, rev, tableID string) (all *Layouts, first string, _ error) {
	all = &Layouts{values: r, byFile: map[[2]string]*Layout{}}
	entries, err := r.Table(ctx, query.LayoutTable, rev)
	if err != nil {
		return all, "", IgnoreAbsentTable(err)
	}
	prefix, c := key.Append(nil, key.Text(tableID)), entries.Rows(ctx)
	for ok := c.Seek(prefix, nil); ok && bytes.HasPrefix(c.Tuple(), prefix); ok = c.Next() {
		if comps, err := key.Decode(c.Tuple()); err == nil && len(comps) == 4 {
			all.Of(tableID, comps[1].String()).add(comps, c.Data())
			first = cmp.Or(first, comps[1].String())
		}
	}
	return all, first, IgnoreAbsentTable(c.Err())
}

// readLayouts reads the entries whose keys begin with prefix.
func readLayouts(ctx context.Context, api rowReader, prefix []byte) (*Layouts, error) {
	all := &Layouts{values: api, byFile: map[[2]string]*Layout{}}
	err := api.Rows(ctx, query.LayoutTable, "", func(row query.Row) error {
		if !bytes.HasPrefix(row.Tuple, prefix) {
			return nil
		}
		if comps, err := key.Decode(row.Tuple); err == nil && len(comps) == 4 {
			all.Of(comps[0].String(), comps[1].String()).add(comps, row.Data)
		}
		return nil
	})
	return all, IgnoreAbsentTable(err)
}

// Of returns the [Layout], the row order and spelling, of the working file at path that shows the named
// table.
func (all *Layouts) Of(tableName, path string) *Layout {
	file := [2]string{tableName, path}
	if all.byFile[file] == nil {
		all.byFile[file] = &Layout{table: tableName, path: path, values: all.values}
	}
	return all.byFile[file]
}

func (l *Layout) add(comps []key.Component, row []byte) {
	clock, _ := strconv.ParseUint(comps[2].String(), 10, 62)
	l.clock = max(l.clock, clock)
	id := comps[3].String()
	for _, field := range []string{orderField, spellingField} {
		if enc, found := table.Lookup(row, field); found {
			l.entries = append(l.entries, layoutEntry{comps, clock, id[:min(len(id), sumDigits)], field, bytes.Clone(enc)})
		}
	}
}

// IsEmpty reports whether the rows are sorted by key, and written in the default style.
func (l *Layout) IsEmpty() bool { return !l.has(orderField) && !l.HasStyle() }

// HasStyle reports whether the file may be written in another style than the default.
func (l *Layout) HasStyle() bool { return l.has(spellingField) }

func (l *Layout) has(field string) bool {
	touched := value.AppendBytes(nil, nil)
	return slices.ContainsFunc(l.entries, func(e layoutEntry) bool { return e.field == field && !bytes.Equal(e.enc, touched) })
}

// Touch returns a transaction that changes the layout's digests, and nothing else. It leaves a trace of a
// change of formatting that needs no other entry.
func (l *Layout) Touch() []table.Spec { return l.newEntry(spellingField, nil) }

// Digest returns a text that changes whenever the layout does.
func (l *Layout) Digest() string { return l.digest(orderField, spellingField) }

// SpellingDigest is like Digest, but ignores the order of the rows.
func (l *Layout) SpellingDigest() string { return l.digest(spellingField) }

func (l *Layout) digest(fields ...string) string {
	h := sha256.New()
	for _, e := range l.entries {
		if slices.Contains(fields, e.field) {
			h.Write(key.Append(nil, e.key...))
			h.Write(e.enc)
		}
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}

// each calls fn with the layout's entries that are stored in the given field, oldest first. It skips entries
// whose value is not a byte string, such as erased entries. fn must skip entries that it cannot decode, so
// that all clones get the same layout.
func (l *Layout) each(ctx context.Context, field string, fn func(data []byte)) error {
	for _, e := range slices.SortedStableFunc(slices.Values(l.entries), layoutEntry.compare) {
		if e.field != field {
			continue
		}
		enc, err := l.values.ReadValue(ctx, e.enc)
		if err != nil {
			return fmt.Errorf("formatting of %s: %w", l.path, err)
		}
		if data, ok := value.AsBytes(enc); ok {
			fn(data)
		}
	}
	return nil
}

func (l *Layout) load(ctx context.Context) (patches []roworder.Patch, s *spelling.Spelling, err error) {
	s = spelling.New()
	err = l.each(ctx, orderField, func(data []byte) {
		if p, err := roworder.Decode(data); err == nil {
			patches = append(patches, p)
		}
	})
	if err == nil {
		err = l.each(ctx, spellingField, func(data []byte) { _ = s.Apply(data) })
	}
	return patches, s, err
}

// newEntry returns the transaction that adds a row to query.LayoutTable for this file, with data in the given
// field.
func (l *Layout) newEntry(field string, data []byte) []table.Spec {
	const randomLength = 12
	sum := sha256.Sum256(data)
	id := hex.EncodeToString(sum[:])[:sumDigits] + rand.Text()[:randomLength]
	comps := []key.Component{key.Text(l.table), key.Text(l.path), key.Uint(l.clock + 1), key.Text(id)}
	fields := []value.Field{{Name: field, Enc: value.AppendBytes(nil, data)}}
	return []table.Spec{{Code: table.Put, Table: query.LayoutTable, Key: comps, Fields: fields}}
}

// orderTransactions returns the transactions that store p, a change of a file's row order, and that delete
// the earlier changes which p replaces.
func (l *Layout) orderTransactions(p roworder.Patch) (all [][]table.Spec) {
	for _, e := range l.entries {
		if p.IsSort() && e.field == orderField {
			all = append(all, []table.Spec{{Code: table.Del, Table: query.LayoutTable, Key: e.key}})
		}
	}
	return append(all, l.newEntry(orderField, p.Encode()))
}

// HasLayout reports whether the layout of files in the named format is stored, so that all clones share it.
func HasLayout(formatName string) bool {
	return formats.CanEdit(cmp.Or(formatName, csvName))
}
