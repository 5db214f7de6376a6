package plumbing

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/internal/problem"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
)

var (
	// ErrBeyond says that a block lies beyond the boundary of a shallow clone.
	ErrBeyond = problem.New("repo.beyond", "beyond the depth of this clone")
	// ErrOtherTable says that a filtered clone has no rows of this table.
	ErrOtherTable = problem.New("repo.other-table", "not among the tables of this clone")
	// ErrLeftOut says that a filtered clone lacks an object from which blocks were made, such as a
	// transaction.
	ErrLeftOut = problem.New("repo.left-out", "left out by the filter of this clone")
	// ErrFiltered says that a filtered clone executes no transactions and makes no blocks, since that
	// takes all tables.
	ErrFiltered = problem.New("repo.filtered", "a filtered clone cannot make changes")
	// ErrDepth says that a depth is 0.
	ErrDepth = problem.New("repo.depth", "a depth is 1 or more")
	// ErrRemotePartial says that the remote is a partial clone and lacks objects that are needed.
	ErrRemotePartial = problem.New("repo.remote-partial", "the other side is a partial clone")
)

// Partial says which part of a history a clone has. The headers of all blocks are always
// there, down to the roots.
//
// A shallow clone has whole blocks from its heads back to a boundary, a set of blocks of
// which it has the header, the state and the account. They are where execution begins again;
// before them there are headers only.
//
// A filtered clone has the rows of some tables only: of each state the nodes that prove
// those, and of each batch the record without its transactions. It can execute nothing.
type Partial struct {
	Boundary []object.Hash `json:"boundary"` // ascending
	Tables   []string      `json:"tables"`   // ascending; none for all
}

// maxBoundary bounds the blocks of a boundary: each branch and each absorbed head may need
// one.
const maxBoundary = 1 << 13

// check fails with ErrFormat for a value that no clone can have written.
func (p *Partial) check() error {
	if p == nil {
		return nil
	}
	if len(p.Boundary) > maxBoundary || len(p.Boundary)+len(p.Tables) == 0 {
		return fmt.Errorf("%w: a boundary of %d blocks, %d tables", ErrFormat, len(p.Boundary), len(p.Tables))
	}
	for i, h := range p.Boundary {
		if h.IsZero() || i > 0 && p.Boundary[i-1].Compare(h) >= 0 {
			return fmt.Errorf("%w: a boundary that is not in order", ErrFormat)
		}
	}
	return CheckTables(p.Tables)
}

// CheckTables checks the names of a filter, which ascend.
func CheckTables(tables []string) error {
	for i, name := range tables {
		if err := rowkey.CheckTable(name); err != nil {
			return err
		}
		if i > 0 && tables[i-1] >= name {
			return fmt.Errorf("table %q: %w: it is named twice", name, rowkey.ErrBadName)
		}
	}
	return nil
}

// Rows returns the keys of the state that a filtered clone has: all but the rows of other
// tables. It is nil for a clone of all tables.
func (p *Partial) Rows() []state.Span {
	if p == nil || len(p.Tables) == 0 {
		return nil
	}
	spans := []state.Span{{To: []byte{byte(rowkey.KindRow)}}}
	for _, name := range p.Tables {
		prefix := rowkey.TablePrefix(name)
		spans = append(spans, state.Span{From: prefix, To: rowkey.PrefixEnd(prefix)})
	}
	return append(spans, state.Span{From: []byte{byte(rowkey.KindRow) + 1}})
}

// BoundarySet returns the boundary as a set.
func (p *Partial) BoundarySet() map[object.Hash]bool {
	out := map[object.Hash]bool{}
	if p != nil {
		for _, h := range p.Boundary {
			out[h] = true
		}
	}
	return out
}

// Boundary returns the blocks at which a walk over the history ends, nil if the clone has all of it.
func (r *Repository) Boundary() map[object.Hash]bool {
	if boundary := r.Lacking().BoundarySet(); len(boundary) > 0 {
		return boundary
	}
	return nil
}

// With returns p with another boundary, nil if the clone then lacks nothing.
func (p *Partial) With(boundary map[object.Hash]bool) (*Partial, error) {
	next := Partial{Boundary: slices.SortedFunc(maps.Keys(boundary), object.Hash.Compare)}
	if p != nil {
		next.Tables = p.Tables
	}
	if len(next.Boundary)+len(next.Tables) == 0 {
		return nil, nil
	}
	if len(next.Boundary) > maxBoundary {
		return nil, fmt.Errorf("boundary of %d blocks: %w: at most %d; fetch with a larger depth, or fetch all", len(next.Boundary), ErrTooLarge, maxBoundary)
	}
	return &next, nil
}

// Lacking returns the part of the history to which this clone is restricted, nil if it has all of it. The
// caller must not change the result.
func (r *Repository) Lacking() *Partial { return r.settings.Load().Partial }

// IsFiltered says whether this clone has the rows of some tables only.
func (r *Repository) IsFiltered() bool { return r.Lacking().Rows() != nil }

// MayExecute fails with ErrFiltered in a filtered clone.
func (r *Repository) MayExecute() error {
	if r.IsFiltered() {
		return fmt.Errorf("%w: it has %s only", ErrFiltered, tableList(r.Lacking().Tables))
	}
	return nil
}

func tableList(names []string) string {
	if len(names) == 1 {
		return "table " + names[0]
	}
	return fmt.Sprintf("%d tables", len(names))
}

// MayRead fails with ErrOtherTable for a table whose rows a filtered clone lacks.
func (r *Repository) MayRead(tableName string) error {
	p := r.Lacking()
	if p.Rows() == nil || slices.Contains(p.Tables, tableName) {
		return nil
	}
	return fmt.Errorf("table %q: %w", tableName, ErrOtherTable)
}

// Reader wraps the repository's objects, so that an object that a partial clone lacks is not reported as
// damage.
func (r *Repository) Reader(objects store.Reader) store.Reader {
	return partialReader{objects, r}
}

// partialReader explains why an object is missing.
type partialReader struct {
	store.Reader
	repo *Repository
}

// Get implements store.Reader.
func (p partialReader) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	data, err := p.Reader.Get(ctx, h)
	if errors.Is(err, store.ErrNotFound) && p.repo.ErasedMeanwhile(ctx) {
		data, err = p.Reader.Get(ctx, h)
	}
	return data, p.explain(h, err)
}

// Stored implements store.StoredReader.
func (p partialReader) Stored(ctx context.Context, h object.Hash) (packed []byte, sizeBytes int) {
	if from, ok := p.Reader.(store.StoredReader); ok {
		return from.Stored(ctx, h)
	}
	return nil, 0
}

// Seal implements store.Reader.
func (p partialReader) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	seal, err := p.Reader.Seal(ctx, h)
	return seal, p.explain(h, err)
}

func (p partialReader) explain(h object.Hash, err error) error {
	if !errors.Is(err, store.ErrNotFound) {
		return err
	}
	switch lacks := p.repo.Lacking(); {
	case lacks == nil:
		return err
	case len(lacks.Tables) > 0:
		return &lackingError{h, ErrLeftOut}
	}
	return &lackingError{h, ErrBeyond}
}

// partialWriter is a writer of a partial clone. It explains why an object is missing, as its readers do.
type partialWriter struct {
	store.Writer
	reader partialReader
}

// Get implements store.Reader.
func (p partialWriter) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	data, err := p.Writer.Get(ctx, h)
	return data, p.reader.explain(h, err)
}

// PutPacked implements store.PackedWriter.
func (p partialWriter) PutPacked(kind object.Kind, h object.Hash, packed []byte, sizeBytes int) error {
	if to, ok := p.Writer.(store.PackedWriter); ok {
		return to.PutPacked(kind, h, packed, sizeBytes)
	}
	return store.ErrRefused
}

// lackingError says that a partial clone lacks an object, and why.
type lackingError struct {
	hash object.Hash
	why  error
}

func (e *lackingError) Error() string   { return fmt.Sprintf("object %s: %v", e.hash.Short(), e.why) }
func (e *lackingError) Unwrap() []error { return []error{e.why, store.ErrNotFound} }

// IsLacking says whether an error is about data that a partial clone lacks.
func IsLacking(err error) bool {
	return errors.Is(err, ErrBeyond) || errors.Is(err, ErrLeftOut) || errors.Is(err, ErrOtherTable)
}

// BeyondError returns ErrBeyond for a block.
func BeyondError(b branch.Block) error {
	return fmt.Errorf("block %s at height %d: %w", b.ID.Short(), b.Height, ErrBeyond)
}

// SetBoundary gives a shallow clone another boundary as part of the change.
func (c *Change) SetBoundary(boundary map[object.Hash]bool) error {
	if maps.Equal(boundary, c.Repo.Lacking().BoundarySet()) {
		return nil
	}
	next, err := c.Repo.FreshConfig()
	if err != nil {
		return err
	}
	if next.Partial, err = next.Partial.With(boundary); err != nil {
		return err
	}
	c.Config = &next
	return nil
}
