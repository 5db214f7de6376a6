package index

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/state"
)

// ErrUnavailable is wrapped when an index has no file and cannot get one, as in a folder that is read-only.
// The table has to be read instead.
var ErrUnavailable = errors.New("the index is not available")

func unavailableError(cause error) error { return fmt.Errorf("%w: %w", ErrUnavailable, cause) }

// IsSupported reports whether a repository has a place for indexes.
func IsSupported(r *plumbing.Repository) bool { return r.Opts.DerivedPath != "" }

// Finder searches indexes, and keeps them open. It is not safe for concurrent use. The zero Finder is ready
// to use.
type Finder struct {
	open map[object.Hash]*index // by the IDs of their definitions
}

// maxOpen limits the indexes that a Finder keeps open.
const maxOpen = 64

// index holds the entries of a state in three layers: a full base file, an optional delta file with the
// changes since the base, and further changes in memory.
type index struct {
	def            *Definition
	name           fileName // name of the delta file, or of the base file if there is none
	base           *file
	delta          *file // nil if there is no delta file
	changes        []entry
	rowsRead       uint64 // number of changed rows read to compute changes
	rowsReadAtOpen uint64 // value of rowsRead when the finder opened the index
	tree           state.Tree
}

func (x *index) close() {
	x.base.close()
	x.delta.close()
}

// changesFrom returns an iterator over the entries added and removed since the index's base file was written.
// It skips the entries that sort before the argument least.
func (x *index) changesFrom(least []byte) entryIterator {
	return mergeRuns(x.delta.entriesFrom(least), iterateFrom(x.changes, least))
}

// entriesFrom returns an iterator over the index's entries, starting at the first entry that is not less than
// the argument least.
func (x *index) entriesFrom(least []byte) entryIterator {
	return mergeRuns(x.base.entriesFrom(least), x.changesFrom(least))
}

// Close closes the files. The finder can be used again.
func (f *Finder) Close() {
	for _, x := range f.open {
		x.close()
	}
	f.open = nil
}

// Lookup searches one index of a table, as the table is at one revision.
type Lookup struct {
	finder *Finder
	table  *query.TableReader
	def    *Definition
	folder folder

	isUnavailable bool // a search has met ErrUnavailable
}

// In returns a [Lookup] that searches the table t by the index d. d must be a result of the function Of or
// OfWords for that table. In reads nothing yet.
func (f *Finder) In(t *query.TableReader, d *Definition) *Lookup {
	return &Lookup{finder: f, table: t, def: d, folder: folderOf(t, d)}
}

// Prepare builds or updates the index now, so that the first search need not.
func (l *Lookup) Prepare(ctx context.Context) error {
	_, err := l.index(ctx)
	return err
}

func (l *Lookup) index(ctx context.Context) (*index, error) {
	f := l.finder
	if x := f.open[l.folder.id]; x != nil {
		x.def = l.def // an earlier caller's Function may no longer work
		// A long-lived finder reopens the index from time to time, so that the changes in memory are written
		// to a file.
		if x.rowsRead < x.rowsReadAtOpen+moreRows && x.advance(ctx, l.table, fewRows) {
			return x, nil
		}
		l.close()
	}

	x, err := openIndex(ctx, l.folder, l.def, l.table)
	if err != nil {
		return nil, err
	}
	if len(f.open) == maxOpen {
		f.Close()
	}
	if f.open == nil {
		f.open = map[object.Hash]*index{}
	}
	f.open[l.folder.id], x.rowsReadAtOpen = x, x.rowsRead
	return x, nil
}

// close closes the open index.
func (l *Lookup) close() {
	l.finder.open[l.folder.id].close()
	delete(l.finder.open, l.folder.id)
}

// A row found through an index costs as much as RowCost rows read sequentially, because a whole compressed
// section of a pack file must be read for that one row. So if an index finds many rows, the table is scanned
// instead.
const (
	RowCost      = 256
	fewFoundRows = 64
)

// MostRows returns how many rows are worth finding by an index, in a table with the given number of rows.
func MostRows(count uint64) int { return int(fewFoundRows + count/RowCost) }

// Find returns the encoded keys of the rows that may match a search, in ascending order. Rows with a value
// that does not fit the type of its column are always included. ok is false if the table has to be read
// instead: there are more keys than most, or the index is not available.
func (l *Lookup) Find(ctx context.Context, s Search, most int) (tuples [][]byte, ok bool, err error) {
	if l.isUnavailable {
		return nil, false, nil
	}
	tuples, ok, err = l.search(ctx, s, most)
	if errors.Is(err, ErrUnavailable) {
		l.isUnavailable = true
		return nil, false, ctx.Err()
	}
	return tuples, ok, err
}

// search is like Find, but fails if the index is not available.
func (l *Lookup) search(ctx context.Context, s Search, most int) (tuples [][]byte, ok bool, err error) {
	for range 2 {
		x, err := l.index(ctx)
		if err != nil {
			return nil, false, err
		}
		if tuples, ok, err = x.find(s, most); err == nil {
			return tuples, ok, nil
		}

		l.close()
		l.folder.removeAllExcept(nil)
	}
	return nil, false, unavailableError(errDamaged)
}

// find implements Lookup.Find for an open index. Its only error is errDamaged.
func (x *index) find(s Search, most int) (tuples [][]byte, ok bool, err error) {
	for _, span := range s.spans() {
		for next := x.entriesFrom(span.From); ; {
			e, err := next()
			if err != nil {
				return nil, false, err
			}
			if e.bytes == nil || span.To != nil && bytes.Compare(e.bytes, span.To) >= 0 {
				break
			}

			tuple, sound := tupleOf(e.bytes)
			switch {
			case !sound || e.isRemoved:
				return nil, false, errDamaged
			case len(tuples) == most:
				return nil, false, nil
			}
			tuples = append(tuples, slices.Clone(tuple))
		}
	}
	slices.SortFunc(tuples, bytes.Compare)
	return slices.CompactFunc(tuples, bytes.Equal), true, nil
}
