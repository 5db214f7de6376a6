package walk

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"aergo/branch/journal"
	"aergo/branch/wal"
	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/oplog"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// Roots are the blocks, tags and pools from which all objects that a repository needs can be reached.
type Roots struct {
	Blocks    []object.Hash
	tags      []object.Hash // the hashes of the tag objects
	Pools     []Pool
	poolFiles map[poolFile]bool // the files to which an undo may return
}

// Pool has the objects that the pool of a branch needs, now or at earlier times.
type Pool struct {
	Branch ref.Name
	Needs  journal.References
}

// poolFile names one file of a branch's journal.
type poolFile struct {
	branch ref.Name
	number uint64
}

// poolVersions holds the lengths that the files of journals had at earlier times.
type poolVersions map[poolFile][]int64

// failOnFault is the error handler for a walk that tolerates no error: it returns err unchanged, which ends
// the walk.
func failOnFault(err error) error { return err }

// Heads returns the blocks to which refs point, and the newest block of the Directory. On error it also
// returns the blocks found so far.
func Heads(ctx context.Context, r *plumbing.Repository) ([]object.Hash, error) {
	var roots Roots
	_, err := roots.AddRefs(ctx, r, failOnFault)
	return roots.Blocks, err
}

// AddRefs adds the blocks and tags to which refs point, and returns the number of refs. It passes each error,
// nil included, to fault, and continues if fault returns nil.
func (roots *Roots) AddRefs(ctx context.Context, r *plumbing.Repository, fault func(error) error) (refs uint64, err error) {
	roots.Blocks = append(roots.Blocks, r.Config().DirectoryHead())
	branches, err := r.Refs.Branches(ctx)
	if err := fault(err); err != nil {
		return 0, err
	}
	for _, b := range branches {
		// The block from which the branch starts is an ancestor of its head. That block is not added to
		// roots, since a shallow clone may have only its header.
		roots.Blocks = append(roots.Blocks, b.Head)
	}
	tags, err := r.Refs.Tags(ctx)
	if err := fault(err); err != nil {
		return 0, err
	}
	for _, t := range tags {
		roots.Blocks = append(roots.Blocks, t.Block)
		if !t.Object.IsZero() {
			roots.tags = append(roots.tags, t.Object)
		}
	}
	seen, err := r.Refs.AllRemoteBranches(ctx)
	if err := fault(err); err != nil {
		return 0, err
	}
	for _, b := range seen {
		roots.Blocks = append(roots.Blocks, b.Head)
	}

	// A fetch writes the boundary of a shallow clone before the refs that depend on it, so read the boundary
	// after the refs.
	return uint64(len(branches) + len(tags) + len(seen)), fault(r.RefreshConfig())
}

// addOperations adds the blocks, tags and pools that an undo of the newest operations would restore, as far
// as they are still stored.
//
// In a repository with a quota it leaves out the heads of deleted branches. Otherwise deleting a branch would
// free nothing until plumbing.MaxUndoable more operations had run, and a full repository accepts no more
// operations. Undo refuses to restore a head that is gone. A partial clone keeps these heads even under a
// quota, unless it became partial by being pruned.
func (roots *Roots) addOperations(ctx context.Context, r *plumbing.Repository) error {
	versions := poolVersions{}
	left := plumbing.MaxUndoable
	deleted := map[string]bool{}
	for entry, err := range r.Log.List(ctx) {
		if err != nil {
			return err
		}
		if entry.Verb == plumbing.PruneOp || isErasure(r, entry.Verb, entry.Refs) {
			break
		}
		for _, ch := range entry.Refs {
			if IsBranchDeletion(ch) && r.HasQuota() && r.Capabilities().MergeBases {
				deleted[ch.Name] = true
			}
			if deleted[ch.Name] {
				continue
			}
			for _, state := range [...]json.RawMessage{ch.Before, ch.After} {
				if err := roots.addUndoRef(ctx, r, ch.Name, state); err != nil {
					return fmt.Errorf("operation %d: %s: %w", entry.N, ch.Name, err)
				}
			}
		}
		for _, ch := range entry.Pools {
			for _, state := range [...]json.RawMessage{ch.Before, ch.After} {
				if err := versions.add(ch.Name, state); err != nil {
					return fmt.Errorf("operation %d: uncommitted changes of %s: %w", entry.N, ch.Name, err)
				}
			}
		}
		left--
		if left == 0 {
			break
		}
	}
	return roots.addUndoPools(r, versions)
}

// IsBranchDeletion reports whether a change in the operation log deletes a branch.
func IsBranchDeletion(ch oplog.Change) bool {
	return strings.HasPrefix(ch.Name, "branches/") && len(ch.After) == 0
}

// addUndoRef adds to roots the blocks or the tag to which the named ref pointed, according to state, its
// saved value in the operation log.
func (roots *Roots) addUndoRef(ctx context.Context, r *plumbing.Repository, name string, state json.RawMessage) error {
	v, err := plumbing.ObjectsOfRef(name, state)
	if err != nil {
		return err
	}
	for _, h := range v.All() {
		has, err := r.Store.Has(ctx, h)
		switch {
		case err != nil:
			return err
		case !has: // an earlier garbage collection has already removed the object
		case h == v.Object:
			roots.tags = append(roots.tags, h)
		default:
			roots.Blocks = append(roots.Blocks, h)
		}
	}
	return nil
}

// add notes a version of the named branch's pool. state is the position that its journal had then.
func (v poolVersions) add(name string, state json.RawMessage) error {
	if len(state) == 0 {
		return nil
	}
	branchName, err := ref.ParseName(name)
	if err != nil {
		return err
	}
	var p wal.Position
	if err := json.Unmarshal(state, &p); err != nil {
		return fmt.Errorf("%w: %w", oplog.ErrDamaged, err)
	}
	if p.File != 0 {
		file := poolFile{branchName, p.File}
		v[file] = append(v[file], p.LengthBytes)
	}
	return nil
}

// addUndoPools adds to roots the uncommitted transactions that undo may restore.
func (roots *Roots) addUndoPools(r *plumbing.Repository, versions poolVersions) error {
	roots.poolFiles = map[poolFile]bool{}
	compare := func(a, b poolFile) int {
		return cmp.Or(cmp.Compare(a.branch, b.branch), cmp.Compare(a.number, b.number))
	}
	for _, file := range slices.SortedFunc(maps.Keys(versions), compare) {
		needs, err := r.PendingJournal(file.branch).ReferencesAt(file.number, versions[file])
		if errors.Is(err, os.ErrNotExist) { // an earlier garbage collection removed the file, or newer files replaced it
			continue
		}
		if err != nil {
			return fmt.Errorf("earlier uncommitted changes of %s: %w", file.branch, err)
		}
		roots.poolFiles[file] = true
		roots.Pools = append(roots.Pools, Pool{file.branch, needs})
	}
	return nil
}

// Walk visits all objects that are reachable from the roots.
func (roots *Roots) Walk(ctx context.Context, w *Walker) error {
	if err := w.Blocks(ctx, roots.Blocks...); err != nil {
		return err
	}
	for _, t := range roots.tags {
		if err := w.handleFault(w.Leaf(ctx, object.KindTag, t)); err != nil {
			return err
		}
	}
	for _, p := range roots.Pools {
		if err := w.visitPool(ctx, p.Needs); err != nil {
			return fmt.Errorf("uncommitted changes of %s: %w", p.Branch, err)
		}
	}
	return nil
}

// visitPool visits the objects that are reachable from a pool.
func (w *Walker) visitPool(ctx context.Context, p journal.References) error {
	for _, base := range p.Bases {
		if err := w.Blocks(ctx, base); err != nil {
			return err
		}
	}
	for _, chunk := range p.Chunks {
		if err := w.handleFault(w.visitChunk(ctx, chunk.Hash, p.HasValues)); err != nil {
			return err
		}
	}
	if err := w.handleFault(w.visitValues(ctx, object.ValuesIn(p.Names))); err != nil {
		return err
	}
	w.reportFiles(object.FilesIn(p.Names))
	for _, root := range p.States {
		if err := w.handleFault(w.visitTree(ctx, root)); err != nil {
			return err
		}
	}
	return nil
}

// HashSet is a set of objects that a Walker has visited. Its Has and Add methods serve as Walker.Known and
// Walker.Found.
type HashSet map[object.Hash]struct{}

// Has reports whether the set contains an object.
func (s HashSet) Has(_ context.Context, h object.Hash) (bool, error) {
	return s.Contains(h), nil
}

// Add adds an object to the set.
func (s HashSet) Add(_ context.Context, _ object.Kind, h object.Hash) error {
	s[h] = struct{}{}
	return nil
}

// Contains is Has without a context.
func (s HashSet) Contains(h object.Hash) bool {
	_, ok := s[h]
	return ok
}

// Stored returns a Walker over the objects of a repository, limited to the parts that a partial clone has. It
// adds each object to s, and fails with a MissingError if the store lacks an object. The store must be open.
func (s HashSet) Stored(r *plumbing.Repository) *Walker {
	return &Walker{From: r.Store, Known: s.Has, Found: s.addStored(r.Store), Rows: r.Partial().Rows(), Boundary: r.Boundary()}
}

// addStored returns a function that adds an object's hash to s. That function fails with a MissingError if
// the store lacks the object.
func (s HashSet) addStored(objects store.Store) func(context.Context, object.Kind, object.Hash) error {
	return func(ctx context.Context, kind object.Kind, h object.Hash) error {
		s[h] = struct{}{}
		info, err := objects.Stat(ctx, h)
		if isAbsent(err) {
			return &MissingError{kind, h}
		}
		if err == nil && info.Kind != kind {
			err = fmt.Errorf("object %s: %w: it is stored as a %s, but should be a %s", h.Short(), store.ErrCorrupt, info.Kind, kind)
		}
		return err
	}
}

// MissingError means that the store lacks an object to which another object refers.
type MissingError struct {
	kind object.Kind
	Hash object.Hash
}

func (e *MissingError) Error() string { return fmt.Sprintf("%s %s is missing", e.kind, e.Hash) }

// Is makes errors.Is(err, store.ErrCorrupt) true.
func (e *MissingError) Is(target error) bool { return target == store.ErrCorrupt }

// IgnoreAbsent returns nil if err means that the repository does not have an object, and otherwise err. An
// object that cannot be read, or whose volume is offline, is not absent.
func IgnoreAbsent(err error) error {
	if _, ok := errors.AsType[*MissingError](err); ok || isAbsent(err) {
		return nil
	}
	return err
}

func isAbsent(err error) bool {
	return errors.Is(err, store.ErrNotFound) && !errors.Is(err, blobstore.ErrVolume)
}

// isErasure reports whether an operation has made or received an erasure. No undo goes back past it, and the
// blocks that only earlier operations name may hold the erased values.
func isErasure(r *plumbing.Repository, verb string, refs []oplog.Change) bool {
	return verb == "erase" || r.Erasures() != nil && slices.ContainsFunc(refs, func(ch oplog.Change) bool {
		var t ref.Tag
		return strings.HasPrefix(ch.Name, "tags/") && json.Unmarshal(ch.After, &t) == nil && r.Erasures().Contains(t.Object)
	})
}
