package remote

import (
	"context"

	"aergo/repo/object"
	"aergo/repo/store"
)

// A clone on the same file system hard-links the packs of the other repository, which never change. Nothing
// is transferred, so nothing can be checked on the way. Instead all checksums are compared, the signatures
// are checked, and each object is hashed when it is first read. The remaining checks run before the clone
// gives anything to others: see plumbing.Unexecuted.

// share finds out what of the other repository's packs the clone can share. It comes before anything is
// written.
func (cl *cloning) share(ctx context.Context, w store.Writer) error {
	near, ok := cl.from.Objects().(offered)
	to, too := w.(store.SharedWriter)
	if !ok || !too || !cl.mayCopy() {
		return nil
	}
	packs, err := near.packs(ctx, cl.req.CopyFromBytes)
	if err != nil {
		return err
	}
	if from, ok := packs.(store.Sharer); ok {
		shared, err := from.Share()
		if err == nil && shared != nil && to.Link(shared) == nil {
			cl.shared = shared
		} // else it is copied, which finds any damage that matters here
	}
	return ctx.Err()
}

// take takes what is shared, and copies the rest. It says false, and has taken nothing of what is shared, if
// that is damaged.
func (c *copying) take(ctx context.Context, s *store.Shared, heads []object.Hash) (bool, error) {
	to, ok := c.to.(store.SharedWriter)
	if !ok || s == nil {
		return false, nil
	}
	if err := c.frames(ctx, func(fn func([]byte) error) error { return s.Frames(ctx, fn) }); err != nil {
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
