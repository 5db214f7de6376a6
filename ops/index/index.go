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

// Finder searches indexes, and keeps them open. It is for one goroutine. The zero Finder is ready to use.
type Finder struct {
	open map[object.Hash]*index // by the IDs of their definitions
}

// index is the entries of a state: those of a file, what a second file changes in them, and what is changed
// in those.
type index struct {
	def     *Definition
	name    fileName // of the second file, or of the first if there is none
	whole   *file
	since   *file // or nil
	changes []entry
	behind  uint64 // rows that were read for these
	opened  uint64 // how many of them before a finder had the index
	tree    state.Tree
}

func (x *index) close() {
	x.whole.close()
	x.since.close()
}

// changesFrom returns the entries that have come and gone since the first file, from some bytes on.
func (x *index) changesFrom(least []byte) entryIterator {
	return mergeRuns(x.since.entriesFrom(least), iterateFrom(x.changes, least))
}

// entriesFrom returns the entries of the state that are not below some bytes.
func (x *index) entriesFrom(least []byte) entryIterator {
	return mergeRuns(x.whole.entriesFrom(least), x.changesFrom(least))
}

// Close closes the files. The finder can be used again.
func (f *Finder) Close() {
	for _, x := range f.open {
		x.close()
	}
	f.open = nil
}

// Lookup is an index for a table at a revision.
type Lookup struct {
	finder *Finder
	table  *query.TableReader
	def    *Definition
	folder folder
}

// In returns the lookup for an index that Of or OfWords has returned for the table. It reads nothing yet.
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
		// A finder that lives long begins again now and then, so that what has changed comes out of memory
		// into a file.
		if x.behind < x.opened+moreRows && x.advance(ctx, l.table, fewRows) {
			return x, nil
		}
		l.close()
	}

	x, err := openIndex(ctx, l.folder, l.def, l.table)
	if err != nil {
		return nil, err
	}
	if f.open == nil {
		f.open = map[object.Hash]*index{}
	}
	f.open[l.folder.id], x.opened = x, x.behind
	return x, nil
}

// close closes the open index.
func (l *Lookup) close() {
	l.finder.open[l.folder.id].close()
	delete(l.finder.open, l.folder.id)
}

// Find returns the encoded keys of the rows that may match a search, ascending, and false if there are more
// than most. Rows with an irregular value are always included.
func (l *Lookup) Find(ctx context.Context, s Search, most int) (tuples [][]byte, ok bool, err error) {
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

// find fails with errDamaged.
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
			case !sound || e.gone:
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
