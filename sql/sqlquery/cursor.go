package sqlquery

import (
	"errors"
	"fmt"

	"github.com/ncruces/go-sqlite3"

	"aergo/ops/columnar"
	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/sql/builtin"
)

// Open implements sqlite3.VTab.
func (t *rowsTable) Open() (sqlite3.VTabCursor, error) {
	c := &rowsCursor{table: t}
	t.session.cursors[c] = true
	return c, nil
}

// rowsCursor iterates over the rows that a search has found, for SQLite.
type rowsCursor struct {
	table    *rowsTable
	plan     *plan
	reader   *columnar.Reader // nil before the first search, and if there is no such table
	revision *string          // the reader's revision, if that can vary per search
	counted  uint64           // the number of rows read that have been added to plan.work

	batch       *columnar.Batch // nil after the last row
	isStreaming bool            // all rows of each batch are returned, and more batches may follow
	order       []int32         // unless streaming, the rows of batch to return
	at          int             // the current position in order
	row         int
	key         []key.Component // the current row's key, decoded on demand

	point           [1][]byte // reused buffers
	prefix, scratch []byte
}

// open creates the reader for a search, and reports whether there is a table to read.
func (c *rowsCursor) open(args []sqlite3.Value) (bool, error) {
	t, p, s := c.table, c.plan, c.table.session
	if p.revision < 0 {
		if c.reader == nil {
			c.reader, c.counted = t.data.NewReader(s.ctx, p.fields), 0
			s.noteRead(p, t.ref.revision)
		}
		return true, nil
	}
	if args[p.revision].Type() == sqlite3.NULL {
		return false, nil
	}

	if revision := args[p.revision].Text(); c.revision == nil || *c.revision != revision {
		rows, err := s.reader.Table(s.ctx, t.ref.name, revision)
		if err != nil && !errors.Is(err, query.ErrNoTable) { // a table need not exist at every revision
			return false, err
		}
		c.reader, c.revision, c.counted = nil, &revision, 0
		if err == nil {
			c.reader = columnar.NewTable(rows, t.readsByName).NewReader(s.ctx, p.fields)
			s.noteRead(p, revision)
		}
	}
	return c.reader != nil, nil
}

// stop ends a search.
func (c *rowsCursor) stop() {
	if c.reader != nil {
		c.reader.Stop()
		c.plan.work += c.reader.Read() - c.counted
		c.counted = c.reader.Read()
	}
	c.batch, c.isStreaming, c.order = nil, false, c.order[:0]
}

// Close implements io.Closer.
func (c *rowsCursor) Close() error {
	c.stop()
	delete(c.table.session.cursors, c)
	return nil
}

// fetch advances to the first row of the reader's next batch.
func (c *rowsCursor) fetch() (err error) {
	c.row, c.key = 0, c.key[:0]
	c.batch, err = c.reader.Next()
	return c.table.session.fail(err)
}

// Next implements sqlite3.VTabCursor.
func (c *rowsCursor) Next() error {
	c.key = c.key[:0]
	if c.isStreaming {
		c.row++
		if c.row == c.batch.Len() {
			return c.fetch()
		}
		return nil
	}
	c.at++
	if c.at == len(c.order) {
		c.batch = nil
	} else {
		c.row = int(c.order[c.at])
	}
	return nil
}

// EOF implements sqlite3.VTabCursor.
func (c *rowsCursor) EOF() bool { return c.batch == nil }

// RowID implements sqlite3.VTabCursor. It is never called, since the table has a key.
func (c *rowsCursor) RowID() (int64, error) { return 0, nil }

// tuple returns the encoded key of the row.
func (c *rowsCursor) tuple() []byte { return c.batch.Keys.At(c.row) }

// Column implements sqlite3.VTabCursor.
func (c *rowsCursor) Column(to sqlite3.Context, n int) error {
	t := c.table
	if n == len(t.columns) { // the revision
		return nil
	}

	col := &t.columns[n]
	if col.Key >= 0 {
		return c.keyColumn(to, col)
	}
	pos := c.plan.positions[n]
	if pos < 0 {
		return t.session.fail(fmt.Errorf("sqlite: column %s is read but was not in the plan", col.Name))
	}
	enc, err := t.session.loadLongValue(c.batch.Columns[pos].At(c.row))
	if err == nil && c.batch.IsIrregular(c.plan.fields, pos, c.row) && col.Declared.IsException(enc) {
		return c.setExceptionResult(to, col, enc)
	}
	if err == nil && !col.setResult(to, enc, &c.scratch) {
		err = t.session.retryWithInferredTypes(builtin.Misfit{Table: t.ref.name})
	}
	return err
}

func (c *rowsCursor) keyColumn(to sqlite3.Context, col *column) error {
	if len(c.key) == 0 {
		comps, err := key.AppendDecoded(c.key, c.tuple())
		if err != nil {
			return c.table.session.fail(err)
		}
		c.key = comps
	}
	if col.Key < len(c.key) && !col.setKeyResult(to, c.key[col.Key]) {
		return c.table.session.retryWithInferredTypes(builtin.Misfit{Table: c.table.ref.name, InKey: true})
	}
	return nil
}
