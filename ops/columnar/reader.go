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

// NewTable returns a table whose fields are named by column IDs or, if shown, as the schema shows them.
// Columns that are read as shown are not cached.
func NewTable(rows *query.TableReader, shown bool) *Table {
	return &Table{rows: rows, shown: shown && rows.Schema != nil}
}

// renameFields returns the fields of a row as they are named here.
func (t *Table) renameFields(stored []byte) []byte {
	if t.shown {
		return t.rows.Schema.Show(stored)
	}
	return stored
}

// A reader begins with few rows, since a question may want no more, and takes twice as many each time. After
// lastBatchRows it takes whole parts of the tree.
const (
	firstBatchRows = 8
	lastBatchRows  = 128
)

// Reader reads some columns of a table in key order. Each search continues from where the last one ended,
// so the searches of a join reuse most nodes. It is for one goroutine.
type Reader struct {
	ctx      context.Context
	table    *Table
	splitter *Splitter
	filter   filter
	cursor   *query.RowCursor
	batch    *Batch
	read     uint64

	// Of the search:
	size   int      // rows of the next batch
	tuples [][]byte // that are still to be found
	ok     bool     // the cursor is at a row of the range
	back   bool
	to     []byte
	parts  *scan // nil unless it has come to whole parts
	// refusal is set if the search is of quotes that cannot be relied on.
	refusal error
}

// NewReader returns a reader of some fields. It returns no rows until Range or Keys is called. ctx bounds
// all reading.
func (t *Table) NewReader(ctx context.Context, fields []Field) *Reader {
	return &Reader{
		ctx: ctx, table: t, splitter: NewSplitter(fields), filter: filter{fields: fields},
		cursor: t.rows.Rows(ctx), batch: newBatch(len(fields)),
	}
}

// Range begins a search for the rows with from <= key < to that pass all conditions. A nil to is the end. The
// arguments must not change until the next search or Stop.
func (r *Reader) Range(from, to []byte, backwards bool, where []Condition) {
	r.Stop()
	r.filter.where, r.back, r.to = where, backwards, to
	if r.refusal = r.table.rows.CheckQuotes(r.ctx, from, to); r.refusal != nil {
		return
	}
	if backwards {
		r.ok = r.cursor.SeekBack(from, to)
	} else {
		r.ok = r.cursor.Seek(from, to)
	}
}

// Keys is like Range, for the rows with these encoded keys, in this order.
func (r *Reader) Keys(tuples [][]byte, where []Condition) {
	r.Stop()
	r.filter.where, r.tuples = where, tuples
	for i := 0; i < len(tuples) && r.refusal == nil; i++ {
		r.refusal = r.table.rows.CheckQuote(r.ctx, tuples[i])
	}
}

// Stop ends a search, and waits for what is being read ahead.
func (r *Reader) Stop() {
	if r.parts != nil {
		r.parts.stop()
	}
	r.size, r.tuples, r.ok, r.parts = firstBatchRows, nil, false, nil
	r.refusal = nil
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
	if r.refusal != nil {
		return nil, r.refusal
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

// All returns the rest of the search as one batch, and false if that takes more than maxBytes.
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
