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

// The size of a difference is unknown until it is read. So all files are tried with a small limit, then
// with a larger one, and finally the newest with a limit that is still cheaper than reading the table.
const (
	fewRows  = 256
	moreRows = 8192
	// tableShare is how many times as many rows the table has as such a difference, and how many times as
	// many entries the first file has as the second, at least.
	tableShare = 16
	// rewriteShare is how many entries are written again, at most, to save others the reading of one change.
	rewriteShare = 2048
	// maxChangedRows bounds a difference, which is held in memory.
	maxChangedRows    = 1 << 18
	maxChangedEntries = 8 * maxChangedRows
)

// openIndex returns an index for the state of a table. It fails with ErrUnavailable, or because the table
// cannot be read.
func openIndex(ctx context.Context, f folder, d *Definition, t *query.TableReader) (*index, error) {
	if !IsSupported(f.repo) {
		return nil, ErrUnavailable
	}
	o := opener{folder: f, def: d}
	if x := o.openNearest(ctx, t, fewRows); x != nil {
		return o.save(ctx, x), nil
	}

	// Those who ask at once do the long work once.
	done, err := lockIndex(ctx, f)
	if err != nil {
		return nil, err
	}
	defer done()
	return o.update(ctx, t)
}

type opener struct {
	folder folder
	def    *Definition
}

// update returns the index of a state from the files of any other one, or makes it again.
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

	// Nobody could take the difference from a state that is in no pack. What is pending begins with the
	// committed one.
	from := t
	tree, _ := t.State()
	if stored, err := isStored(ctx, o.folder.repo, tree.Root()); err != nil {
		return nil, err
	} else if !stored {
		head, err := query.StateAt(ctx, o.folder.repo, "HEAD")
		if err != nil {
			return nil, unavailableError(err)
		}
		from = t.In(head.Tree)
	}

	x, err := o.build(ctx, from)
	if err != nil {
		return nil, err
	}
	if !x.advance(ctx, t, maxChangedRows) {
		x.close()
		return nil, unavailableError(errors.New("there are too many uncommitted changes"))
	}
	return x, nil
}

// build returns the index of a stored state, for which it may have to read the table.
func (o opener) build(ctx context.Context, t *query.TableReader) (*index, error) {
	if x := o.openNearest(ctx, t, fewRows); x != nil {
		return x, nil
	}
	if err := build(ctx, o.folder, o.def, t); err != nil {
		return nil, err
	}
	tree, _ := t.State()
	return o.openFiles(fileName{state: tree.Root()}, tree)
}

// openNearest returns the index of a state from files whose own state differs in up to most rows, or nil if
// there are none.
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

// openFiles opens the files of a state. It fails with ErrUnavailable, and then removes what is of no use.
func (o opener) openFiles(n fileName, tree state.Tree) (*index, error) {
	x := &index{def: o.def, name: n, tree: tree}
	var err error
	if x.whole, err = o.folder.open(n.baseFile()); err == nil && n != n.baseFile() {
		x.since, err = o.folder.open(n)
	}
	if err != nil {
		x.close()
		o.folder.remove(n)
		return nil, unavailableError(err)
	}
	return x, nil
}

// errTooFar ends a difference.
var errTooFar = errors.New("the states differ in too many rows")

// advance brings an index to the state of a table. It returns false if the two states differ in more than
// most rows, or if its own state is no longer readable. Errors in the table's state surface when its rows
// are read.
func (x *index) advance(ctx context.Context, t *query.TableReader, most int) bool {
	tree, rows := t.State()
	if tree.Root() == x.tree.Root() {
		return true
	}

	splitter := columnar.NewSplitter(x.def.fields)
	var one columnar.Batch
	entriesOf := func(k, stored []byte) [][]byte {
		if stored == nil {
			return nil
		}
		splitter.Split(&one, k[len(rows.From):], stored)
		return x.def.entriesOf(&one, 0)
	}

	var changes []entry
	err := state.DiffWithin(ctx, x.tree, tree, rows, func(k, before, after []byte) error {
		if most--; most < 0 {
			return errTooFar
		}
		was, is := entriesOf(k, before), entriesOf(k, after)
		changes = appendMissing(appendMissing(changes, was, is, true), is, was, false)
		if len(changes) > maxChangedEntries {
			return errTooFar
		}
		x.behind++
		return nil
	})
	if err != nil {
		return false
	}

	slices.SortFunc(changes, compareEntries)
	x.changes, x.tree = mergeLists(x.changes, changes), tree
	return true
}

// appendMissing appends those entries that others, which ascend, do not have, as gone or as come.
func appendMissing(changes []entry, all, others [][]byte, gone bool) []entry {
	for _, e := range all {
		if _, has := slices.BinarySearchFunc(others, e, bytes.Compare); !has {
			changes = append(changes, entry{e, gone})
		}
	}
	return changes
}

// save writes a file for the state of an index, if that pays and can be done, and returns the index to go on
// with.
func (o opener) save(ctx context.Context, x *index) *index {
	changed := uint64(len(x.changes))
	if x.since != nil {
		changed += x.since.count
	}
	if x.behind == 0 || x.behind*rewriteShare < changed {
		return x
	}
	if stored, err := isStored(ctx, o.folder.repo, x.tree.Root()); err != nil || !stored {
		return x
	}

	n, all := fileName{state: x.tree.Root(), base: x.name.baseFile().state}, x.changesFrom(nil)
	if changed*tableShare > x.whole.count || n.state == n.base {
		n.base, all = object.Hash{}, x.entriesFrom(nil)
	}
	draft, err := o.folder.createTemp()
	if err != nil {
		return x
	}
	defer discard(draft)
	if err := o.folder.write(ctx, draft, n, all); err != nil {
		if errors.Is(err, errDamaged) { // or it would be tried again and again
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

// isStored reports whether the packs of a repository have a state.
func isStored(ctx context.Context, r *plumbing.Repository, root object.Hash) (bool, error) {
	chain, err := r.Chain()
	if err != nil {
		return false, err
	}
	return chain.Objects.Has(ctx, root)
}

// indexLocks holds one lock per index definition, so that only one goroutine builds an index.
type indexLocks struct{ sync.Map }

// lockIndex waits until no other caller works on an index, and returns the function that lets the next one.
func lockIndex(ctx context.Context, f folder) (done func(), err error) {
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
