package sqlquery

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"github.com/ncruces/go-sqlite3"

	"aergo/contract/table"
	"aergo/repo/query"
	"aergo/repo/state/key"
)

// Open implements sqlite3.VTab.
func (t *rowsTable) Open() (sqlite3.VTabCursor, error) {
	return &rowsCursor{table: t, rows: t.rows.Rows(t.session.ctx)}, nil
}

// rowsCursor reads the rows of a table. A search goes on from where the last one ended, so that those of a join find
// most nodes on their way.
type rowsCursor struct {
	table    *rowsTable
	revision string           // of the last search, if it can differ
	rows     *query.RowCursor // nil if there is no such table
	ok       bool
	isPoint  bool    // the row was found by its whole key, and none comes behind it
	groups   *groups // nil unless rows come by groups

	// Of the row:
	tuple  []byte
	stored []byte
	key    []key.Component // nil until somebody asks
	shown  []byte          // as well

	fields         table.Finder
	prefix, bounds []byte // memory
	scratch        []byte
}

// point is a row that was found by its whole key, or none.
type point struct {
	stored []byte
	ok     bool
}

// maxPointBytes bounds what a table remembers of such rows: a join asks for the same ones over and over.
const maxPointBytes = 16 << 20

// Filter implements sqlite3.VTabCursor. SQLite looks at every row again: a range may be too wide, and not too narrow.
func (c *rowsCursor) Filter(direction int, plan string, args ...sqlite3.Value) error {
	t := c.table
	prefix, bounds := c.prefix[:0], c.bounds[:0]
	var from, to []byte
	c.ok, c.isPoint, c.groups = false, false, nil
	plan, groups, _ := strings.Cut(plan, ":")
	part, open := 0, true
	for i, letter := range []byte(plan) {
		if args[i].Type() == sqlite3.NULL {
			return nil // nothing equals it
		}
		if letter == planRevision {
			if err := c.turnTo(args[i].Text()); err != nil {
				return t.session.fail(err)
			}
			continue
		}
		k, ok := t.columns[t.keys[part]].component(args[i])
		if open = open && ok; !open {
			continue
		}
		if letter == planEqual {
			prefix = key.Append(prefix, k)
			part++
			continue
		}
		start := len(bounds)
		bounds = key.Append(append(bounds, prefix...), k)
		if bound := bounds[start:len(bounds):len(bounds)]; letter == planFrom {
			from = bound
		} else {
			to = key.PrefixEnd(bound)
		}
	}
	c.prefix, c.bounds = prefix, bounds
	if c.rows == nil {
		return nil
	}
	if open && part == len(t.keys) && part > 0 {
		return c.find(prefix)
	}
	if from == nil {
		from = prefix
	}
	if to == nil {
		to = key.PrefixEnd(prefix)
	}
	if direction == planBackwards {
		c.ok = c.rows.SeekBack(from, to)
	} else {
		c.ok = c.rows.Seek(from, to)
	}
	if err := c.landed(); err != nil || direction != planGrouped {
		return err
	}
	return c.group(groups)
}

// find finds the row of a whole key.
func (c *rowsCursor) find(tuple []byte) error {
	t := c.table
	c.isPoint = true
	p, known := t.points[string(tuple)]
	if !known || t.ref.each {
		c.ok = c.rows.Seek(tuple, nil)
		if err := c.landed(); err != nil {
			return err
		}
		if c.ok = c.ok && bytes.Equal(c.tuple, tuple); c.ok {
			p = point{c.stored, true}
		}
		if size := len(tuple) + len(p.stored) + 64; !t.ref.each && t.pointBytes+size < maxPointBytes {
			if t.points == nil {
				t.points = map[string]point{}
			}
			t.pointBytes += size
			t.points[string(tuple)] = point{slices.Clone(p.stored), p.ok}
		}
	}
	c.tuple, c.stored, c.ok = tuple, p.stored, p.ok
	c.key, c.shown = nil, nil
	return nil
}

// turnTo has the cursor read the table as it was at a revision.
func (c *rowsCursor) turnTo(revision string) error {
	if revision == c.revision {
		return nil
	}
	s := c.table.session
	rows, err := s.reader.Table(s.ctx, c.table.ref.name, revision)
	if errors.Is(err, query.ErrNoTable) { // not yet, or not any more
		c.rows, c.revision = nil, revision
		return nil
	}
	if err == nil {
		c.rows, c.revision = rows.Rows(s.ctx), revision
	}
	return err
}

// landed takes the row that the cursor has come to.
func (c *rowsCursor) landed() error {
	c.key, c.shown = nil, nil
	if err := c.rows.Err(); err != nil {
		return c.table.session.fail(err)
	}
	if c.ok {
		c.tuple, c.stored = c.rows.Tuple(), c.rows.Stored()
	}
	return nil
}

// Next implements sqlite3.VTabCursor.
func (c *rowsCursor) Next() error {
	if c.isPoint {
		c.ok = false
		return nil
	}
	if c.groups != nil {
		c.ok = c.groups.next()
		c.tuple, c.key = c.groups.tuple, nil
		return nil
	}
	c.ok = c.rows.Next()
	return c.landed()
}

// EOF implements sqlite3.VTabCursor.
func (c *rowsCursor) EOF() bool { return !c.ok }

// RowID implements sqlite3.VTabCursor. Nobody asks for it: the table has a key.
func (c *rowsCursor) RowID() (int64, error) { return 0, nil }

// Column implements sqlite3.VTabCursor.
func (c *rowsCursor) Column(to sqlite3.Context, n int) error {
	t := c.table
	if n > len(t.columns) { // dialect.KeyColumn
		to.ResultBlob(c.tuple)
		return nil
	}
	if n == len(t.columns) {
		return nil
	}
	col := &t.columns[n]
	if col.key >= 0 {
		return c.keyColumn(to, col)
	}
	var enc []byte
	if c.groups != nil {
		enc = c.groups.values[n]
	} else {
		enc = c.field(col)
	}
	enc, err := t.session.whole(enc)
	if err == nil && col.stated.IsException(enc) {
		return c.giveException(to, col, enc)
	}
	if err == nil && !col.give(to, enc, &c.scratch) {
		err = t.session.misfit(t.ref.name)
	}
	return err
}

// field returns the value that a row has in a column.
func (c *rowsCursor) field(col *column) []byte {
	if col.id != "" && !c.table.ref.each {
		enc, _ := c.fields.Lookup(c.stored, col.id)
		return enc
	}
	if c.shown == nil {
		c.shown = c.rows.Show(c.stored)
	}
	enc, _ := c.fields.Lookup(c.shown, col.field)
	return enc
}

func (c *rowsCursor) keyColumn(to sqlite3.Context, col *column) error {
	if c.key == nil {
		comps, err := key.Decode(c.tuple)
		if err != nil {
			return c.table.session.fail(err)
		}
		c.key = comps
	}
	if col.key < len(c.key) && !col.giveKey(to, c.key[col.key]) {
		return c.table.session.misfit(keyOf(c.table.ref.name))
	}
	return nil
}
