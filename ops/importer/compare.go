package importer

import (
	"bytes"
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"

	"aergo/format"
	"aergo/internal/lists"
	"aergo/ops/importer/change"
	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/normalize"
	"aergo/table/value"
)

// comparison finds the changes that lead from a table to a file. It reports every cell whose bytes differ;
// the caller decides which of them count.
type comparison struct {
	file     File
	columns  map[string]columnNames // the compared columns, keyed by their names in the table
	isPlain  bool                   // rows with equal bytes are equal
	isPart   bool                   // rows that the file lacks do not count as removed
	emit     func(*format.Change) error
	progress func() error // called for each row of the file
	// isSame, which an import sets, leaves out the cells of a changed row that count as equal. The members
	// that the file's objects lack are then removed too; see [format.Table.Replaces].
	isSame func(format.FieldChange) bool

	seen   []bool // for each row of the file, whether the table has it
	change format.Change
}

// columnNames holds a column's name in the table and in the file. inFile is empty if the file lacks the
// column.
type columnNames struct{ inTable, inFile string }

// newComparison returns a comparison of the columns that f or any of the other versions has. A change passed
// to emit is valid only until emit returns.
func newComparison(f File, emit func(*format.Change) error, others ...File) *comparison {
	c := &comparison{file: f, columns: map[string]columnNames{}, emit: emit, progress: func() error { return nil }}
	c.isPlain = len(f.Reading.Dates) == 0

	inFile := f.Names.Reversed()
	for _, version := range append(others, f) {
		for _, name := range version.Names {
			c.columns[name], c.isPlain = columnNames{name, inFile[name]}, c.isPlain && inFile[name] == name
		}
	}
	return c
}

// compareExisting compares the table's rows with the file. It first handles, in key order, the rows whose
// keys are identical in the file or missing from it, and then the rows whose keys the file spells
// differently. It calls check, if not nil, between the two passes.
func (c *comparison) compareExisting(ctx context.Context, t *Table, check func() error) error {
	c.seen = make([]bool, c.file.Rows.Len())
	next, stop := iter.Pull(c.fileRows)
	defer stop()

	var variants []row // table rows, each with the number of the file's row that spells its key differently
	at, more := next()
	err := t.from.Rows(ctx, t.Name, t.rev, func(r query.Row) error {
		for more && bytes.Compare(at.tuple, r.Tuple) < 0 {
			at, more = next()
		}
		if more && bytes.Equal(at.tuple, r.Tuple) {
			return c.compareRow(r.Tuple, r.Data, &at)
		}
		if i, ok := c.file.keys().findVariant(r.Tuple); ok && !c.file.isOtherRow(t.Schema, i, r.Tuple) {
			variants = append(variants, row{i, bytes.Clone(r.Tuple), bytes.Clone(r.Data)})
		} else if !c.isPart {
			return c.emitChange(format.Change{Tuple: r.Tuple, Removed: true}, r.Data, nil)
		}
		return nil
	})
	if err == nil && check != nil {
		err = check()
	}

	for _, r := range variants {
		if err == nil && !c.seen[r.at] { // if already seen, the table has the row under two keys
			err = c.compareRow(r.tuple, r.data, c.file.rowAt(r.at, true))
		}
	}
	return err
}

// fileRows yields the rows of the file, each valid until the next.
func (c *comparison) fileRows(yield func(row) bool) {
	_ = c.file.Rows.Each(func(i int, tuple, data []byte) error { // cannot fail: Sort has already read the rows
		if !yield(row{i, tuple, data}) {
			return errStop
		}
		return nil
	})
}

// errStop ends an iteration over rows early.
var errStop = errors.New("enough rows")

// addNewRows runs after compareExisting, and adds the rows that only the file has.
func (c *comparison) addNewRows() (err error) {
	for from := 0; from < len(c.seen) && err == nil; from++ {
		if c.seen[from] {
			continue
		}
		to := from
		for to < len(c.seen) && !c.seen[to] {
			to++
		}
		err = c.file.Rows.EachIn(from, to, func(_ int, tuple, data []byte) error {
			if err := c.progress(); err != nil {
				return err
			}
			return c.emitChange(format.Change{Tuple: tuple, Added: true}, nil, data)
		})
		from = to
	}
	return err
}

// compareRow compares a row of the table with the file's.
func (c *comparison) compareRow(tuple, inTable []byte, inFile *row) error {
	c.seen[inFile.at] = true
	if err := c.progress(); err != nil || c.isPlain && bytes.Equal(inTable, inFile.data) {
		return err
	}
	return c.emitChange(format.Change{Tuple: tuple}, inTable, inFile.data)
}

// emitChange emits a change with the cells in which two encoded rows differ. A field that a row lacks is nil.
func (c *comparison) emitChange(head format.Change, inTable, inFile []byte) error {
	fields := c.change.Fields[:0]
	var tables, files table.Finder
	isImported := c.isSame != nil && !head.Added && !head.Removed
	add := func(f format.FieldChange) {
		if !isImported || !c.isSame(f) {
			fields = append(fields, f)
		}
	}
	for name, enc := range table.Fields(inFile) {
		k, compared := c.columns[c.file.Names[string(name)]]
		before, _ := tables.Lookup(inTable, k.inTable)
		if after := c.file.plainValue(k.inFile, enc); compared && !bytes.Equal(before, after) {
			add(format.FieldChange{Name: k.inTable, Before: before, After: after})
		}
	}
	for name, enc := range table.Fields(inTable) {
		k, compared := c.columns[string(name)]
		_, there := files.Lookup(inFile, k.inFile)
		switch {
		case there:
			continue
		case isImported && c.file.Rows.Replaces(inFile, string(name)):
			fields = append(fields, format.FieldChange{Name: string(name), Before: enc})
		case compared:
			add(format.FieldChange{Name: k.inTable, Before: enc})
		}
	}
	slices.SortFunc(fields, func(a, b format.FieldChange) int { return strings.Compare(a.Name, b.Name) })

	c.change = head
	c.change.Fields = fields
	return c.emit(&c.change)
}

// TableChanges holds a table's changes since a block. The zero value means that they are unknown.
type TableChanges struct {
	Changes change.List
	IsAll   bool // Changes is complete: the schema has not changed
}

// ChangedSince returns a table's changes since the given block, or no changes if block is "". The block can
// be gone after an undo and a garbage collection, so callers may ignore the error and use the result anyway.
func ChangedSince(ctx context.Context, api API, tableName, block string) (s TableChanges, err error) {
	if block == "" {
		return s, nil
	}
	isAll := true
	err = api.Diff(ctx, block, "", tableName, query.ExpandDifferences(ctx, api, func(d query.Difference) error {
		if d.Schema {
			isAll = false
			return nil
		}
		tuple, err := key.Encode(d.Key...)
		c := format.Change{Tuple: tuple, Added: d.Kind == query.Added, Removed: d.Kind == query.Removed}
		for _, f := range d.Fields {
			c.Fields = append(c.Fields, format.FieldChange{Name: f.Name, Before: shownValue(f.Old), After: shownValue(f.New)})
		}
		s.Changes = append(s.Changes, c)
		return err
	}))
	s.IsAll = isAll && err == nil
	return s, err
}

// Beyond returns the changes that would make f, a version of the file, equal to the table. The keys in these
// changes are spelled as in f. It compares each column that occurs in f or in one of the further versions in
// others. If since.IsAll is set, it reads no rows of the table.
func (t *Table) Beyond(ctx context.Context, f File, since TableChanges, others ...File) (all change.List, err error) {
	c := newComparison(f, func(back *format.Change) (err error) {
		c := format.Change{Tuple: bytes.Clone(back.Tuple), Added: back.Removed, Removed: back.Added}
		for _, cell := range back.Fields {
			if value.IsLong(cell.Before) && !value.Equal(cell.Before, cell.After) {
				if cell.Before, err = t.from.ReadValue(ctx, cell.Before); err != nil {
					return err
				}
			}
			before, after := shownValue(cell.After), shownValue(cell.Before)
			if !normalize.SamePlain(before, after) && !(f.IsWorkbook() && differsInLineEnds(before, after)) {
				c.Fields = append(c.Fields, format.FieldChange{Name: cell.Name, Before: bytes.Clone(before), After: bytes.Clone(after)})
			}
		}
		if change.HasEffect(&c) {
			all = append(all, c)
		}
		return nil
	}, others...)

	if since.IsAll {
		return c.rebaseChanges(since.Changes), f.checkCovers(since.Changes)
	}
	if f.IsExcerpt() {
		return nil, ErrExcerpt
	}
	if err = c.compareExisting(ctx, t, nil); err == nil {
		err = c.addNewRows()
	}
	return f.Keyed(all), err
}

// rebaseChanges rewrites the table's changes so that their old values are the values in the file, and limits
// them to the compared columns.
func (c *comparison) rebaseChanges(changed change.List) (all change.List) {
	for _, now := range c.file.Keyed(changed) {
		had := c.file.rowAt(c.file.Rows.Find(now.Tuple))
		switch {
		case had == nil && now.Removed:
			continue
		case now.Removed: // a removed row loses all cells that the file has
			names := slices.Sorted(maps.Keys(c.columns))
			now.Fields = lists.Map(names, func(name string) format.FieldChange { return format.FieldChange{Name: name} })
		}
		now.Added = had == nil
		all = append(all, change.List{now}.Where(func(_ *format.Change, f *format.FieldChange) bool {
			k, compared := c.columns[f.Name]
			f.Before = nil
			if had != nil {
				f.Before = c.file.plainValue(k.inFile, cellIn(had.data, k.inFile))
			}
			return compared && !normalize.SamePlain(f.Before, f.After)
		})...)
	}
	return all
}
