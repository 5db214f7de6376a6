package sqlquery

import (
	"errors"
	"fmt"

	"github.com/ncruces/go-sqlite3"

	"aergo/ops/columnar"
	"aergo/ops/query"
	"aergo/repo/state/key"
)

// Open implements sqlite3.VTab.
func (t *rowsTable) Open() (sqlite3.VTabCursor, error) {
	c := &rowsCursor{table: t}
	t.session.cursors[c] = true
	return c, nil
}

// rowsCursor gives SQLite the rows that a search has found.
type rowsCursor struct {
	table    *rowsTable
	plan     *plan
	reader   *columnar.Reader // nil before the first search, and if there is no such table
	revision *string          // of the reader, if it can differ
	counted  uint64           // of the rows that the reader has read, those that the plan knows of

	batch       *columnar.Batch // nil after the last row
	isStreaming bool            // the reader has further batches, and all rows of each are given
	order       []int32         // else the rows that are given
	at          int             // among these
	row         int
	key         []key.Component // of the row; empty until somebody asks

	point           [1][]byte // memory
	prefix, scratch []byte
}

// open makes the reader of a search, and says whether there is a table to read.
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
		if err != nil && !errors.Is(err, query.ErrNoTable) { // not yet, or not any more
			return false, err
		}
		if c.reader, c.revision, c.counted = nil, &revision, 0; err == nil {
			c.reader = columnar.NewTable(rows, t.isShown).NewReader(s.ctx, p.fields)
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

// fetch goes to the first row of the reader's next batch.
func (c *rowsCursor) fetch() (err error) {
	c.row, c.key = 0, c.key[:0]
	if c.batch, err = c.reader.Next(); err != nil {
		return c.table.session.fail(err)
	}
	return nil
}

// startBatch goes to the first of the chosen rows of a batch, after sorting them as the plan promises.
func (c *rowsCursor) startBatch(b *columnar.Batch) error {
	if p := c.plan; p.groupBy >= 0 {
		if err := c.table.session.sortForGrouping(c.order, &b.Columns[p.positions[p.groupBy]]); err != nil {
			return err
		}
	}
	c.batch, c.at = b, -1
	return c.Next()
}

// Next implements sqlite3.VTabCursor.
func (c *rowsCursor) Next() error {
	c.key = c.key[:0]
	if c.isStreaming {
		if c.row++; c.row == c.batch.Len() {
			return c.fetch()
		}
		return nil
	}
	if c.at++; c.at == len(c.order) {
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
	switch {
	case n > len(t.columns): // dialect.KeyColumn
		to.ResultBlob(c.tuple())
		return nil
	case n == len(t.columns):
		return nil
	case n < len(t.measures):
		if !t.columns[n].setResult(to, c.batch.Columns[len(c.plan.fields)+n].At(c.row), &c.scratch) {
			t.session.again, t.session.wide = true, true
			return errAgain
		}
		return nil
	}

	col := &t.columns[n]
	if col.key >= 0 {
		return c.keyColumn(to, col)
	}
	pos := c.plan.positions[n]
	if pos < 0 {
		return t.session.fail(fmt.Errorf("sqlite: column %s is read but was not in the plan", col.name))
	}
	enc, err := t.session.loadLongValue(c.batch.Columns[pos].At(c.row))
	if err == nil && c.batch.IsIrregular(c.plan.fields, pos, c.row) && col.stated.IsException(enc) {
		return c.setExceptionResult(to, col, enc)
	}
	if err == nil && !col.setResult(to, enc, &c.scratch) {
		err = t.session.retryWithInferredTypes(t.ref.name)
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
	if col.key < len(c.key) && !col.setKeyResult(to, c.key[col.key]) {
		return c.table.session.retryWithInferredTypes(keyOf(c.table.ref.name))
	}
	return nil
}
