package index

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync"

	"aergo/ops/columnar"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/state"
)

// An index is updated from the file of a similar state, but the number of rows in which two states differ is
// unknown until the difference is read. So all index files are tried with a small limit on that number, then
// with a larger limit. Finally the newest file is tried with the largest limit that is still cheaper than
// reading the table.
const (
	fewRows  = 256
	moreRows = 8192
	// tableShare limits incremental updates of an index. A table must have at least this many rows for each
	// row that differs between two states, and a base file at least this many entries for each entry of its
	// delta file.
	tableShare = 16
	// rewriteShare decides when a new index file is worth writing. A new file spares later queries from
	// reading the rows that have changed. It is written only if that takes at most rewriteShare index entries
	// for each of these rows.
	rewriteShare = 2048
	// maxChangedRows limits the number of rows in the difference between two states, which is held in memory.
	maxChangedRows    = 1 << 18
	maxChangedEntries = 8 * maxChangedRows
)

// openIndex returns an index for the state of a table. The error wraps ErrUnavailable, unless the table
// cannot be read.
func openIndex(ctx context.Context, f folder, d *Definition, t *query.TableReader) (*index, error) {
	if !IsSupported(f.repo) {
		return nil, ErrUnavailable
	}
	o := opener{folder: f, def: d}
	if x := o.openNearest(ctx, t, fewRows); x != nil {
		return o.save(ctx, x), nil
	}

	// Take the lock, so that concurrent callers do the expensive work only once.
	done, err := lockIndex(ctx, f)
	if err != nil {
		return nil, err
	}
	defer done()

	from, err := o.nearestStored(ctx, t)
	if err != nil {
		return nil, unavailableError(err)
	}
	x, err := o.update(ctx, from)
	if err != nil {
		return nil, err
	}
	if !x.advance(ctx, t, maxChangedRows) {
		x.close()
		return nil, unavailableError(errors.New("there are too many uncommitted changes"))
	}
	return x, nil
}

// nearestStored returns the table in its own state if that is stored, and otherwise in a stored state close
// to it. A file for another state would be useless, since no later query could diff against that state.
func (o opener) nearestStored(ctx context.Context, t *query.TableReader) (*query.TableReader, error) {
	tree, _ := t.State()
	for _, root := range [...]object.Hash{tree.Root(), t.StoredState()} {
		if stored, err := isStored(ctx, o.folder.repo, root); stored || err != nil {
			return t.In(state.New(tree.Reader(), root)), err
		}
	}
	if x := o.openNearest(ctx, t, moreRows); x != nil {
		defer x.close()
		return t.In(state.New(tree.Reader(), x.name.state)), nil
	}
	head, err := query.StateAt(ctx, o.folder.repo, "HEAD")
	return t.In(head.Tree), err
}

type opener struct {
	folder folder
	def    *Definition
}

// update returns the index for the stored state in t. If index files exist for another state that differs in
// few enough rows, it derives the index from these files. Otherwise it builds the index from the rows.
func (o opener) update(ctx context.Context, t *query.TableReader) (*index, error) {
	count, err := t.Count(ctx, nil, nil)
	if err != nil {
		return nil, err
	}
	farRows := int(min(max(count/tableShare, fewRows), maxChangedRows))
	for _, most := range slices.Compact([]int{fewRows, min(moreRows, farRows), farRows}) {
		if x := o.openNearest(ctx, t, most); x != nil {
			return o.save(ctx, x), nil
		}
	}

	if err := build(ctx, o.folder, o.def, t); err != nil {
		return nil, err
	}
	tree, _ := t.State()
	return o.openFiles(fileName{state: tree.Root()}, tree)
}

// openNearest returns an index for the table's current state by updating the index files of another state.
// The argument most limits the number of rows in which the two states may differ. It returns nil if there are
// no such files.
func (o opener) openNearest(ctx context.Context, t *query.TableReader, most int) *index {
	chain, err := o.folder.repo.Chain()
	if err != nil {
		return nil
	}
	tree, _ := t.State()
	names := o.folder.list()
	if at := slices.IndexFunc(names, func(n fileName) bool { return n.state == tree.Root() }); at > 0 {
		names[0], names[at] = names[at], names[0]
	}
	if most > moreRows {
		names = names[:min(len(names), 1)]
	}

	for _, n := range names {
		x, err := o.openFiles(n, state.New(chain.Objects, n.state))
		if err != nil {
			continue
		}
		if x.advance(ctx, t, most) {
			return x
		}
		x.close()
	}
	return nil
}

// openFiles opens the index file n, which indexes the rows in tree, and its base file if n holds only
// changes. On failure it removes the file n, and returns an error that wraps ErrUnavailable.
func (o opener) openFiles(n fileName, tree state.Tree) (*index, error) {
	x := &index{def: o.def, name: n, tree: tree}
	var err error
	if x.base, err = o.folder.open(n.baseFile()); err == nil && n != n.baseFile() {
		x.delta, err = o.folder.open(n)
	}
	if err != nil {
		x.close()
		o.folder.remove(n)
		return nil, unavailableError(err)
	}
	return x, nil
}

// errTooFar aborts a diff that exceeds its limit.
var errTooFar = errors.New("the states differ in too many rows")

// advance updates the index x to the state of the table t. It returns false if the number of rows in which
// the two states differ exceeds the limit most, or if the state of x is no longer readable. Errors in the
// table's state surface later, when its rows are read.
func (x *index) advance(ctx context.Context, t *query.TableReader, most int) bool {
	tree, rows := t.State()
	if tree.Root() == x.tree.Root() {
		return true
	}

	splitter := columnar.NewSplitter(x.def.fields)
	var batch columnar.Batch
	entriesOf := func(k, stored []byte) [][]byte {
		if stored == nil {
			return nil
		}
		splitter.Split(&batch, k[len(rows.From):], stored)
		return x.def.entriesOf(&batch, 0)
	}

	var changes []entry
	err := state.DiffWithin(ctx, x.tree, tree, rows, func(k, before, after []byte) error {
		most--
		if most < 0 {
			return errTooFar
		}
		was, is := entriesOf(k, before), entriesOf(k, after)
		changes = appendMissing(appendMissing(changes, was, is, true), is, was, false)
		if len(changes) > maxChangedEntries {
			return errTooFar
		}
		x.rowsRead++
		return nil
	})
	if err != nil {
		return false
	}

	slices.SortFunc(changes, compareEntries)
	x.changes, x.tree = mergeLists(x.changes, changes), tree
	return true
}

// appendMissing appends to changes each entry of all that is not in the sorted list others, with the flag
// isRemoved.
func appendMissing(changes []entry, all, others [][]byte, isRemoved bool) []entry {
	for _, e := range all {
		if _, has := slices.BinarySearchFunc(others, e, bytes.Compare); !has {
			changes = append(changes, entry{e, isRemoved})
		}
	}
	return changes
}

// save writes x to an index file for the repository state that x covers, if that is worthwhile and possible.
// It returns the index to use from now on: an index opened from the saved files, or x itself.
func (o opener) save(ctx context.Context, x *index) *index {
	changed := uint64(len(x.changes))
	if x.delta != nil {
		changed += x.delta.count
	}
	if x.rowsRead == 0 || x.rowsRead*rewriteShare < changed {
		return x
	}
	if stored, err := isStored(ctx, o.folder.repo, x.tree.Root()); err != nil || !stored {
		return x
	}

	n, all := fileName{state: x.tree.Root(), base: x.name.baseFile().state}, x.changesFrom(nil)
	if changed*tableShare > x.base.count || n.state == n.base {
		n.base, all = object.Hash{}, x.entriesFrom(nil)
	}
	draft, err := o.folder.createTemp()
	if err != nil {
		return x
	}
	defer discard(draft)
	if err := o.folder.write(ctx, draft, n, all); err != nil {
		if errors.Is(err, errDamaged) { // otherwise every query would hit the damage again
			o.folder.removeAllExcept(nil)
		}
		return x
	}

	saved, err := o.openFiles(n, x.tree)
	if err != nil {
		return x
	}
	x.close()
	return saved
}

// isStored reports whether the object store of r has the state whose root hash is root.
func isStored(ctx context.Context, r *plumbing.Repository, root object.Hash) (bool, error) {
	chain, err := r.Chain()
	if err != nil {
		return false, err
	}
	return chain.Objects.Has(ctx, root)
}

// indexLocks holds one lock per index definition, so that only one goroutine builds an index.
type indexLocks struct{ sync.Map }

// lockIndex acquires the lock of an index, and returns the function that releases it.
func lockIndex(ctx context.Context, f folder) (unlock func(), err error) {
	all := plumbing.Shared(f.repo, func(*plumbing.Repository) *indexLocks { return &indexLocks{} })
	kept, _ := all.LoadOrStore(f.id, make(chan struct{}, 1))
	sem := kept.(chan struct{})
	select {
	case sem <- struct{}{}:
		return func() { <-sem }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
