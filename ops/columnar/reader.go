package columnar

import (
	"bytes"
	"context"

	"aergo/ops/query"
)

// Table is a table at a revision.
type Table struct {
	rows  *query.TableReader
	shown bool
}

// NewTable returns a Table that reads rows. Its fields are named by column IDs or, if shown is set, by the
// column names that the schema shows to users. With shown set, the columns are not cached.
func NewTable(rows *query.TableReader, shown bool) *Table {
	return &Table{rows: rows, shown: shown && rows.Schema != nil}
}

// renameFields returns a stored row with its fields named as this Table names them.
func (t *Table) renameFields(stored []byte) []byte {
	if t.shown {
		return t.rows.Schema.Show(stored)
	}
	return stored
}

// A reader starts with a small batch of rows, since a query may need only a few, and doubles the size each
// time. Beyond lastBatchRows, each batch is a whole subtree of the state ([state.Part]).
const (
	firstBatchRows = 8
	lastBatchRows  = 128
)

// Reader reads some columns of a table in key order. Each search continues from where the last one ended, so
// the searches of a join reuse most tree nodes. It is not safe for concurrent use.
type Reader struct {
	ctx      context.Context
	table    *Table
	splitter *Splitter
	filter   filter
	cursor   *query.RowCursor
	batch    *Batch
	read     uint64
	lookups  lookups

	// State of the current search:
	size   int      // number of rows in the next batch
	tuples [][]byte // keys that remain to be looked up
	ok     bool     // the cursor is at a row of the range
	back   bool
	to     []byte
	parts  *scan // nil until the reader switches to whole parts
	// quoteErr is set if the search covers rows that were copied from another ledger (quotes) and cannot be
	// trusted.
	quoteErr error
}

// NewReader returns a reader of some fields. It returns no rows until Range or Keys is called. ctx bounds
// all reading.
func (t *Table) NewReader(ctx context.Context, fields []Field) *Reader {
	return &Reader{
		ctx: ctx, table: t, splitter: NewSplitter(fields), filter: filter{fields: fields},
		cursor: t.rows.Rows(ctx), batch: newBatch(len(fields)),
	}
}

// Range begins a search for the rows with from <= key < to that pass all conditions. A nil to means no upper
// bound. The arguments must not change until the next search or Stop.
func (r *Reader) Range(from, to []byte, backwards bool, where []Condition) {
	r.Stop()
	r.filter.where, r.back, r.to = where, backwards, to
	if r.quoteErr = r.table.rows.CheckQuotes(r.ctx, from, to); r.quoteErr != nil {
		return
	}
	if backwards {
		r.ok = r.cursor.SeekBack(from, to)
	} else {
		r.ok = r.cursor.Seek(from, to)
	}
}

// Keys is like Range, but selects the rows whose encoded keys are listed in tuples, in the order of that
// list.
func (r *Reader) Keys(tuples [][]byte, where []Condition) {
	r.Stop()
	r.filter.where, r.tuples = where, tuples
	for i := 0; i < len(tuples) && r.quoteErr == nil; i++ {
		r.quoteErr = r.table.rows.CheckQuote(r.ctx, tuples[i])
	}
}

// Stop ends a search, and waits for any read-ahead to finish.
func (r *Reader) Stop() {
	if r.parts != nil {
		r.parts.stop()
	}
	r.size, r.tuples, r.ok, r.parts = firstBatchRows, nil, false, nil
	r.quoteErr = nil
}

// Read returns how many rows the reader has looked at in all searches.
func (r *Reader) Read() uint64 { return r.read }

// Next returns the next rows, which are valid until the next call, and nil after the last.
func (r *Reader) Next() (*Batch, error) {
	for {
		b, err := r.next()
		if err != nil || b == nil || b.Len() > 0 {
			return b, err
		}
		if err := r.ctx.Err(); err != nil {
			return nil, err
		}
	}
}

// next is like Next, but may return an empty batch.
func (r *Reader) next() (*Batch, error) {
	if r.quoteErr != nil {
		return nil, r.quoteErr
	}
	if r.ok && !r.back && r.size > lastBatchRows {
		r.parts, r.ok = newScan(r, r.cursor.Tuple(), r.to), false
	}
	if r.parts != nil {
		b, read, err := r.parts.next()
		r.read += uint64(read)
		return b, err
	}
	if !r.ok && len(r.tuples) == 0 {
		return nil, r.cursor.Err()
	}

	r.batch.reset()
	for ; r.ok && r.batch.Len() < r.size; r.ok = r.cursor.Next() {
		r.splitter.add(r.batch, r.cursor.Tuple(), r.table.renameFields(r.cursor.Stored()))
	}
	for ; len(r.tuples) > 0 && r.batch.Len() < r.size; r.tuples = r.tuples[1:] {
		if tuple := r.tuples[0]; r.cursor.Seek(tuple, nil) && bytes.Equal(r.cursor.Tuple(), tuple) {
			r.splitter.add(r.batch, tuple, r.table.renameFields(r.cursor.Stored()))
		}
	}
	if r.size <= lastBatchRows {
		r.size *= 2
	}
	r.read += uint64(r.batch.Len())
	return r.filter.apply(r.batch, 0, r.batch.Len()), r.cursor.Err()
}

// All returns all remaining rows of the current search as one [Batch], or false if that would exceed
// maxBytes.
func (r *Reader) All(maxBytes int) (*Batch, bool, error) {
	all := newBatch(len(r.filter.fields))
	for all.SizeBytes() <= min(maxBytes, MaxBatchBytes) {
		b, err := r.Next()
		if err != nil || b == nil {
			return all, true, err
		}
		for row := range b.Len() {
			all.add(b, row)
		}
	}
	return nil, false, nil
}
