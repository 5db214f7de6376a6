package query

import (
	"context"
	"fmt"

	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

// Reader reads tables repeatedly and in any order, as a query needs them. It pins each revision to the state
// that it had when it was first read. A Reader is not safe for concurrent use.
type Reader struct {
	r         *plumbing.Repository
	nodes     *state.Cache
	snapshots map[string]Snapshot
	version   object.Hash // the repository's ContentVersion at the time of the first read

	resolve func(ctx context.Context, rev string) (string, error) // nil if every revision may be read
}

// readerCacheBytes limits the size of a Reader's cache of tree nodes.
const readerCacheBytes = 128 << 20

// NewReader returns a Reader for r.
func NewReader(r *plumbing.Repository) *Reader {
	return &Reader{r: r, snapshots: map[string]Snapshot{}}
}

// SetResolver makes the reader pass each revision through resolve before it reads it.
func (q *Reader) SetResolver(resolve func(ctx context.Context, rev string) (string, error)) *Reader {
	q.resolve = resolve
	return q
}

// State returns the state at a revision.
func (q *Reader) State(ctx context.Context, rev string) (Snapshot, error) {
	if s, ok := q.snapshots[rev]; ok {
		return s, nil
	}
	resolved := rev
	if q.resolve != nil {
		var err error
		if resolved, err = q.resolve(ctx, rev); err != nil {
			return Snapshot{}, err
		}
	}
	s, err := StateAt(ctx, q.r, resolved)
	if err != nil {
		return Snapshot{}, err
	}
	if len(q.snapshots) == 0 {
		q.version = q.r.ContentVersion()
	}
	if _, isCached := s.Tree.Reader().(*state.Cache); !isCached && q.nodes == nil {
		q.nodes = state.NewCache(s.Ledger.Objects, readerCacheBytes)
	}
	s.Tree = s.Tree.Cached(q.nodes)
	q.snapshots[rev] = s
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
	schemas := s.Schemas(ctx).SharedIn(q.r)
	id, err := schemas.CurrentTableID(name)
	if err != nil {
		return nil, err
	}
	schema, err := schemas.Shown(id)
	if schema == nil || len(schema.Columns)+len(schema.Key) == 0 {
		if err := CheckTable(ctx, s.Tree, id); err != nil {
			return nil, err
		}
	}
	prefix := rowkey.TablePrefix(id)
	return &TableReader{
		Name: name, Schema: schema, Version: q.version,
		repo: q.r, snapshot: s, tree: s.Tree, id: id, prefix: prefix, end: rowkey.PrefixEnd(prefix),
	}, err
}

// Repository returns the repository that q reads.
func (q *Reader) Repository() *plumbing.Repository { return q.r }

// ReadValue implements ValueReader.
func (q *Reader) ReadValue(ctx context.Context, enc []byte) ([]byte, error) {
	return Of(q.r).ReadValue(ctx, enc)
}

// TableReader is a table at a revision.
type TableReader struct {
	Name   string
	Schema *table.Schema // nil if there is none; shared with other readers
	// Version is the [plumbing.Repository.ContentVersion] of the rows. Data that was derived from them is
	// valid only as long as it stays the same.
	Version object.Hash

	repo     *plumbing.Repository
	snapshot Snapshot // the state that Schema was read from
	tree     state.Tree
	id       string
	prefix   []byte
	end      []byte      // exclusive upper bound of the rows' state keys
	flaws    *quoteFlaws // nil until CheckQuotes has read them
}

// NewTableReader returns a reader of the stored rows of the table with the given ID, in any state of r and
// in the given Version. It checks neither the right to read the rows, nor whether a linked ledger's rows
// are proven.
func NewTableReader(r *plumbing.Repository, tree state.Tree, id string, version object.Hash) *TableReader {
	prefix := rowkey.TablePrefix(id)
	return &TableReader{
		Name: id, Version: version,
		repo: r, tree: tree, id: id, prefix: prefix, end: rowkey.PrefixEnd(prefix), flaws: &quoteFlaws{},
	}
}

// ID returns the name that the table has in state keys, which renaming does not change.
func (t *TableReader) ID() string { return t.id }

// Repository returns the repository that the table is in.
func (t *TableReader) Repository() *plumbing.Repository { return t.repo }

// State returns the table's state tree, and the span of its rows' state keys. The span's From is a prefix of
// all these keys.
func (t *TableReader) State() (state.Tree, state.Span) {
	return t.tree, state.Span{From: t.prefix, To: t.end}
}

// StoredState returns [Snapshot.Stored] for the table's state.
func (t *TableReader) StoredState() object.Hash { return t.snapshot.Stored }

// In returns a reader of the table's rows in the state other. It keeps t's schema.
func (t *TableReader) In(other state.Tree) *TableReader {
	out := *t
	out.tree, out.flaws = other, &quoteFlaws{} // no query sees these rows, so their quotes need no check
	return &out
}

// appendBounds converts the range of encoded keys from <= key < to into state keys, and appends them to first
// and end. A nil to means the end of the table.
func (t *TableReader) appendBounds(first, end, from, to []byte) ([]byte, []byte) {
	first = append(append(first, t.prefix...), from...)
	if to == nil {
		return first, append(end, t.end...)
	}
	return first, append(append(end, t.prefix...), to...)
}

// Count returns how many rows are in a range of keys. It reads only the nodes of the state tree that lead to
// the two ends of the range.
func (t *TableReader) Count(ctx context.Context, from, to []byte) (uint64, error) {
	first, end := t.appendBounds(nil, nil, from, to)
	return t.tree.CountRange(ctx, first, end)
}

// Rows returns a cursor that is positioned before the table's first row. ctx bounds all reading.
func (t *TableReader) Rows(ctx context.Context) *RowCursor {
	return &RowCursor{table: t, cursor: t.tree.Cursor(ctx)}
}

// RowCursor iterates over rows in key order. The slices that it returns are valid until it moves.
type RowCursor struct {
	table   *TableReader
	cursor  *state.Cursor
	first   []byte // the range is first <= state key < end
	end     []byte
	reverse bool
}

// Seek moves to the first row of a range of encoded keys, and reports whether there is one. Next stays in
// that range.
func (c *RowCursor) Seek(from, to []byte) bool {
	c.reverse = false
	c.first, c.end = c.table.appendBounds(c.first[:0], c.end[:0], from, to)
	return c.cursor.Seek(c.first) && string(c.cursor.Key()) < string(c.end)
}

// SeekBack is like Seek, but moves to the last row of the range, and makes Next move backwards.
func (c *RowCursor) SeekBack(from, to []byte) bool {
	c.reverse = true
	c.first, c.end = c.table.appendBounds(c.first[:0], c.end[:0], from, to)
	c.cursor.Seek(c.end)
	return c.Next()
}

// Next moves to the next row, and reports whether there is one.
func (c *RowCursor) Next() bool {
	if c.reverse {
		return c.cursor.Prev() && string(c.cursor.Key()) >= string(c.first)
	}
	return c.cursor.Next() && string(c.cursor.Key()) < string(c.end)
}

// Err returns the error that has stopped the cursor, or nil.
func (c *RowCursor) Err() error { return c.cursor.Err() }

// Tuple returns the encoded key of the row.
func (c *RowCursor) Tuple() []byte { return c.cursor.Key()[len(c.table.prefix):] }

// Stored returns the encoded fields of the row as they are stored in the state. The slice stays valid after
// the cursor moves.
func (c *RowCursor) Stored() []byte { return c.cursor.Value() }

// Data returns the encoded fields of the row as the table's schema presents them, which may differ from the
// stored form. They may refer to long values.
func (c *RowCursor) Data() []byte { return c.table.Schema.Show(c.cursor.Value()) }
