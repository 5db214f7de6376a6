package query

import (
	"context"
	"fmt"

	"aergo/branch/erasure"
	"aergo/ops/plumbing"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

// Reader reads tables in any order and as often as a question wants to. Each revision stays as it was when it
// was read first. A Reader is for one goroutine.
type Reader struct {
	r        *plumbing.Repository
	nodes    *state.Cache
	known    map[string]Snapshot
	erasures *erasure.Set // when it began to read

	resolve func(ctx context.Context, rev string) (string, error) // nil if every revision may be read
}

// readerCacheBytes bounds the nodes that a Reader keeps.
const readerCacheBytes = 128 << 20

// NewReader returns a Reader that has read nothing yet.
func NewReader(r *plumbing.Repository) *Reader {
	return &Reader{r: r, known: map[string]Snapshot{}}
}

// SetResolver makes the reader pass each revision through resolve before it reads it.
func (q *Reader) SetResolver(resolve func(ctx context.Context, rev string) (string, error)) *Reader {
	q.resolve = resolve
	return q
}

// State returns the state at a revision.
func (q *Reader) State(ctx context.Context, rev string) (Snapshot, error) {
	if s, ok := q.known[rev]; ok {
		return s, nil
	}
	asked := rev
	if q.resolve != nil {
		var err error
		if asked, err = q.resolve(ctx, rev); err != nil {
			return Snapshot{}, err
		}
	}
	s, err := StateAt(ctx, q.r, asked)
	if err != nil {
		return Snapshot{}, err
	}
	if q.nodes == nil {
		q.nodes, q.erasures = state.NewCache(s.Ledger.Objects, readerCacheBytes), q.r.Erasures()
	}
	s.Tree = s.Tree.Cached(q.nodes)
	q.known[rev] = s
	return s, nil
}

// Table returns a table at a revision.
func (q *Reader) Table(ctx context.Context, name, rev string) (*TableReader, error) {
	s, err := q.State(ctx, rev)
	if err != nil {
		return nil, err
	}
	if err := rowkey.CheckTable(name); err != nil {
		return nil, fmt.Errorf("table %q: %w", name, ErrNoTable)
	}
	if err := CheckCanRead(ctx, q.r, name, rev); err != nil {
		return nil, err
	}
	schemas := s.Schemas(ctx)
	schemas.parse = plumbing.Shared(q.r, newSchemaCache).parse
	id, err := schemas.CurrentTableID(name)
	if err != nil {
		return nil, err
	}
	schema, err := schemas.Named(id)
	if schema == nil || len(schema.Columns)+len(schema.Key) == 0 {
		if err := CheckTable(ctx, s.Tree, id); err != nil {
			return nil, err
		}
	}
	prefix := rowkey.TablePrefix(id)
	return &TableReader{
		Name: name, Schema: schema, Erasures: q.erasures,
		in: q.r, at: s, tree: s.Tree, id: id, prefix: prefix, end: rowkey.PrefixEnd(prefix),
	}, err
}

// Repository returns what the reader reads.
func (q *Reader) Repository() *plumbing.Repository { return q.r }

// ReadValue implements ValueReader.
func (q *Reader) ReadValue(ctx context.Context, enc []byte) ([]byte, error) {
	return ReadValue(ctx, q.r, enc)
}

// TableReader is a table at a revision.
type TableReader struct {
	Name   string
	Schema *table.Schema // nil if there is none; shared with other readers
	// Erasures are those that its rows are sure to follow. What is worked out from them is of no use under
	// others.
	Erasures *erasure.Set

	in     *plumbing.Repository
	at     Snapshot // of its schema
	tree   state.Tree
	id     string
	prefix []byte
	end    []byte      // behind all rows
	flaws  *quoteFlaws // nil until CheckQuotes has read them
}

// NewTableReader returns the stored rows of the table with an ID in any state of r, under the given erasures.
// It checks neither the right to read them, nor quotes.
func NewTableReader(r *plumbing.Repository, tree state.Tree, id string, erasures *erasure.Set) *TableReader {
	prefix := rowkey.TablePrefix(id)
	return &TableReader{
		Name: id, Erasures: erasures,
		in: r, tree: tree, id: id, prefix: prefix, end: rowkey.PrefixEnd(prefix), flaws: &quoteFlaws{},
	}
}

// ID returns the name that the table has in state keys, which renaming does not change.
func (t *TableReader) ID() string { return t.id }

// Repository returns the repository that the table is in.
func (t *TableReader) Repository() *plumbing.Repository { return t.in }

// State returns the state that the table is in, and the state keys of its rows. They all begin with the
// span's From.
func (t *TableReader) State() (state.Tree, state.Span) {
	return t.tree, state.Span{From: t.prefix, To: t.end}
}

// In returns the rows that the table has in another state, with the schema that it has here.
func (t *TableReader) In(other state.Tree) *TableReader {
	out := *t
	out.tree, out.flaws = other, &quoteFlaws{} // no query sees these rows
	return &out
}

// appendBounds appends the state keys of a range of encoded keys, from <= key < to, to two buffers. A nil to
// is the end.
func (t *TableReader) appendBounds(first, end, from, to []byte) ([]byte, []byte) {
	if first = append(append(first, t.prefix...), from...); to == nil {
		return first, append(end, t.end...)
	}
	return first, append(append(end, t.prefix...), to...)
}

// Count returns how many rows are in a range of keys. It reads two paths of the tree.
func (t *TableReader) Count(ctx context.Context, from, to []byte) (uint64, error) {
	first, end := t.appendBounds(nil, nil, from, to)
	return t.tree.CountRange(ctx, first, end)
}

// Rows returns a cursor on the table's rows. It is before the first, and ctx bounds all reading.
func (t *TableReader) Rows(ctx context.Context) *RowCursor {
	return &RowCursor{table: t, in: t.tree.Cursor(ctx)}
}

// RowCursor moves over rows in the order of their keys. What it returns is valid until it moves.
type RowCursor struct {
	table *TableReader
	in    *state.Cursor
	first []byte // of the range
	end   []byte
	back  bool
}

// Seek moves to the first row of a range of encoded keys, and reports whether there is one. Next stays in
// that range.
func (c *RowCursor) Seek(from, to []byte) bool {
	c.back = false
	c.first, c.end = c.table.appendBounds(c.first[:0], c.end[:0], from, to)
	return c.in.Seek(c.first) && string(c.in.Key()) < string(c.end)
}

// SeekBack is Seek for a walk from the last row of the range to the first.
func (c *RowCursor) SeekBack(from, to []byte) bool {
	c.back = true
	c.first, c.end = c.table.appendBounds(c.first[:0], c.end[:0], from, to)
	c.in.Seek(c.end)
	return c.Next()
}

// Next moves to the next row, and reports whether there is one.
func (c *RowCursor) Next() bool {
	if c.back {
		return c.in.Prev() && string(c.in.Key()) >= string(c.first)
	}
	return c.in.Next() && string(c.in.Key()) < string(c.end)
}

// Err returns the error that has stopped the cursor, or nil.
func (c *RowCursor) Err() error { return c.in.Err() }

// Tuple returns the encoded key of the row.
func (c *RowCursor) Tuple() []byte { return c.in.Key()[len(c.table.prefix):] }

// Stored returns the encoded fields of the row as the state has them. They stay valid.
func (c *RowCursor) Stored() []byte { return c.in.Value() }

// Data returns the encoded fields of the row as the table's columns show them. They may name long values.
func (c *RowCursor) Data() []byte { return c.Show(c.in.Value()) }

// Show returns stored fields as the table's columns show them.
func (c *RowCursor) Show(stored []byte) []byte { return c.table.Schema.Show(stored) }
