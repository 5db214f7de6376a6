package remote

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
)

// A clone on the same file system hard-links the other repository's packs, which never change. No data is
// transferred, so none can be checked in transit. Instead all checksums are compared, the signatures are
// checked, and each object is hashed when it is first read. The remaining checks run before the clone serves
// any data; see plumbing.UnexecutedBlocks. A pack comes with all its objects, so nothing is linked if the
// other repository stores values that it has not published.

// linkPacks hard-links the remote's packs, if possible. It must run before anything is written.
func (cl *cloneJob) linkPacks(ctx context.Context, w store.Writer) error {
	source, ok := cl.remote.Objects().(localSource)
	to, canLink := w.(store.SharedWriter)
	if !ok || !canLink || !cl.canCopyPacks() {
		return nil
	}
	packs, err := source.packs(ctx, cl.req.CopyFromBytes)
	if err != nil {
		return err
	}
	if from, ok := packs.(store.Sharer); ok && cl.wantsAllValues(ctx, source) {
		shared, err := from.Share()
		if err == nil && shared != nil && to.Link(shared) == nil {
			cl.shared = shared
		} // otherwise the packs are copied, which detects any damage that matters
	}
	return ctx.Err()
}

// wantsAllValues reports whether the clone's history has every value that the source stores.
// Uncommitted, stashed and amended changes leave others. In doubt it reports false.
func (cl *cloneJob) wantsAllValues(ctx context.Context, source localSource) bool {
	wanted := walk.HashSet{}
	w := walk.Walker{From: source.repo.Store, Known: wanted.Has, Found: func(_ context.Context, _ object.Kind, h object.Hash) error {
		wanted[h] = struct{}{}
		return nil
	}}
	if w.BlocksNewestFirst(ctx, slices.Concat(headsOf(cl.refs.Branches), blocksOf(cl.refs.Tags), []object.Hash{cl.refs.Directory})...) != nil {
		return false
	}
	start, err := cl.chooseBranch()
	if err != nil {
		return false
	}
	head, err := w.Chain().Block(ctx, start.Head)
	if err != nil {
		return false
	}
	return source.repo.Store.Each(ctx, func(o store.Info) error {
		switch _, isWanted := wanted[o.Hash]; {
		case !isWanted && o.Kind == object.KindStateNode:
			return checkRowsIn(ctx, source.repo.Store, o.Hash, head.Header.State)
		case !isWanted && (o.Kind == object.KindChunk || o.Kind == object.KindBlob):
			return errUnpublished
		}
		return nil
	}) == nil
}

var errUnpublished = errors.New("an object has unpublished values")

// checkRowsIn fails if node is a leaf with a row that the state root lacks. A large import leaves nodes of
// its intermediate states behind, which hold nothing else.
func checkRowsIn(ctx context.Context, objects store.Reader, node, root object.Hash) error {
	data, err := objects.Get(ctx, node)
	if err != nil {
		return err
	}
	if level, _, err := state.ChildrenWithin(data, nil); err != nil || level > 0 {
		return err
	}
	var keys, rows [][]byte
	err = state.New(objects, node).Range(ctx, nil, nil, func(key, row []byte) error {
		keys, rows = append(keys, bytes.Clone(key)), append(rows, bytes.Clone(row))
		return nil
	})
	if err != nil {
		return err
	}
	published, err := state.New(objects, root).GetAll(ctx, keys, 1)
	if err == nil && !slices.EqualFunc(rows, published, bytes.Equal) {
		return errUnpublished
	}
	return err
}

// adoptShared adds the linked packs to the store, and copies the remaining objects. If the linked packs are
// damaged, it adopts none of them and returns false.
func (c *packCopier) adoptShared(ctx context.Context, s *store.SharedPacks, heads []object.Hash) (bool, error) {
	to, ok := c.to.(store.SharedWriter)
	if !ok || s == nil {
		return false, nil
	}
	if err := c.storeFrames(ctx, func(fn func([]byte) error) error { return s.Frames(ctx, fn) }); err != nil {
		return false, err
	}
	objects, sizeBytes, err := to.PutShared(ctx)
	if err != nil {
		return false, ctx.Err()
	}
	c.objects.Add(objects)
	c.bytes.Add(sizeBytes)
	w := c.walker()
	w.Rebuilt = true // executing the blocks checks their states
	return true, c.walk(ctx, w, heads)
}
