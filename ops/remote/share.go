package remote

import (
	"context"

	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/store"
)

// A clone on the same file system hard-links the other repository's packs, which never change. No data is
// transferred, so none can be checked in transit. Instead all checksums are compared, the signatures are
// checked, and each object is hashed when it is first read. The remaining checks run before the clone serves
// any data; see plumbing.UnexecutedBlocks. A pack comes with all its objects, so nothing is linked if the
// other repository stores values that it has not published.

// linkPacks hard-links the remote's packs, if possible. It must run before anything is written.
func (cl *cloneJob) linkPacks(ctx context.Context, w store.Writer) error {
	source, ok := cl.trustedSource()
	to, canLink := w.(store.SharedWriter)
	if !ok || !canLink {
		return nil
	}
	packs, err := source.packs(ctx, cl.req.CopyFromBytes)
	if err != nil {
		return err
	}
	if from, ok := packs.(store.Sharer); ok {
		shared, err := from.Share()
		if err == nil && shared != nil && cl.checkPublished(ctx, source.repo.Store, shared) == nil && to.Link(shared) == nil {
			cl.shared = shared
		} // otherwise the packs are copied, which detects any damage that matters
	}
	return ctx.Err()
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
	seen := walk.HashSet{}
	w := walk.Walker{From: localFirst{c.to, c.rc.From}, Known: seen.Has, File: c.rc.files.Add}
	w.Found = func(ctx context.Context, kind object.Kind, h object.Hash) error {
		seen[h] = struct{}{}
		return c.accept(ctx, kind, h)
	}
	w.Rebuilt = true // executing the blocks checks their states
	return true, c.walk(ctx, w, heads)
}
