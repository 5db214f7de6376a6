package remote

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/store"
)

// packCopier receives a history in the compressed frames of the source's packs, including states and verdict
// trees. It checks every hash and signature, but does not execute the blocks of branches.
type packCopier struct {
	rc      *Receiver
	checker *Receiver // checks the signatures of the copied objects
	to      store.FrameWriter
	headers headerCache

	objects, bytes atomic.Uint64
}

// admitCopied receives everything that is reachable from heads, and defers executing the blocks. The result
// unchecked is true if the packs in cl.shared were hard-linked, so that their objects have not all been
// hashed yet. If the source is too small or cannot give its packs, the result copied is false and nothing was
// received.
func (cl *cloneJob) admitCopied(
	ctx context.Context, r *plumbing.Repository, rc *Receiver, from localSource, heads []object.Hash,
) (copied, unchecked bool, err error) {
	to, canStore := rc.to.(store.FrameWriter)
	if !canStore {
		return false, false, nil
	}
	checker := &Receiver{
		Ledger: rc.Ledger, From: CheckedSource{From: to, Failed: rc.From.Failed}, unverified: key.NewVerifier(rc.Ledger.Keys),
	}
	c := packCopier{rc: rc, checker: checker, to: to, headers: headerCache{Reader: rc.Ledger.Objects, headers: map[object.Hash][]byte{}}}
	unchecked, err = c.adoptShared(ctx, cl.shared, heads)
	if err == nil && !unchecked {
		err = c.copy(ctx, from, cl.req.CopyFromBytes, heads)
	}
	if err != nil || c.objects.Load() == 0 {
		return false, false, err
	}
	if err := c.verifySignatures(ctx); err != nil {
		return false, false, fmt.Errorf("fetch: %w", err)
	}
	rc.Objects += c.objects.Load()
	rc.Bytes += c.bytes.Load()
	rc.Blocks += c.checker.Blocks
	rc.reportProgress()
	return true, unchecked, c.checkAuthority(ctx, r, heads)
}

func (c *packCopier) walk(ctx context.Context, w walk.Walker, heads []object.Hash) error {
	if err := w.BlocksNewestFirst(ctx, heads...); err != nil {
		return fmt.Errorf("fetch: %w", err)
	}
	return nil
}

// copy copies the packs of the source. One walk serves both to select the objects and to check them.
func (c *packCopier) copy(ctx context.Context, from localSource, fromBytes int64, heads []object.Hash) error {
	packs, err := from.packs(ctx, fromBytes)
	if packs == nil || err != nil {
		return err
	}

	kinds := map[object.Hash]object.Kind{}
	var sealed []object.Hash // kept in walk order, since checking them reads their frames
	w := walk.Walker{
		From: packs, File: c.rc.files.Add,
		Known: func(_ context.Context, h object.Hash) (bool, error) { return kinds[h] != 0, nil },
		Found: func(_ context.Context, kind object.Kind, h object.Hash) error {
			kinds[h] = kind
			if hasSeal(kind) {
				sealed = append(sealed, h)
			}
			return nil
		},
	}
	if err := c.walk(ctx, w, heads); err != nil {
		return err
	}

	if err := c.storeFrames(ctx, func(fn func([]byte) error) error {
		return packs.Frames(ctx, func(h object.Hash) bool { return kinds[h] != 0 }, fn)
	}); err != nil {
		return err
	}

	for h, kind := range kinds {
		if !hasSeal(kind) {
			if err := c.accept(ctx, kind, h); err != nil {
				return err
			}
		}
	}
	for _, h := range sealed {
		if err := c.accept(ctx, kinds[h], h); err != nil {
			return err
		}
	}
	return nil
}

// hasSeal reports whether objects of a kind are stored with a signature.
func hasSeal(kind object.Kind) bool {
	return kind == object.KindHeader || kind == object.KindBatch || kind == object.KindOrder || kind == object.KindTag
}

// storeFrames stores the frames of pack files that the function send produces, and hashes the objects in
// these frames in parallel.
func (c *packCopier) storeFrames(ctx context.Context, send func(fn func(frame []byte) error) error) error {
	queue := make(chan []byte, framesAhead)
	workers, workCtx := errgroup.WithContext(ctx)
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() error {
			for frame := range queue {
				objects, sizeBytes, err := c.to.PutFrame(frame)
				if err != nil {
					return err
				}
				c.objects.Add(uint64(objects))
				c.bytes.Add(uint64(sizeBytes))
			}
			return nil
		})
	}

	count := uint64(0)
	err := send(func(frame []byte) error {
		select {
		case queue <- frame:
		case <-workCtx.Done():
			return context.Cause(workCtx)
		}
		count++
		if count%progressEvery == 0 {
			c.rc.progress(plumbing.Progress{Phase: "fetching", Done: c.rc.Objects + c.objects.Load()})
		}
		return nil
	})

	close(queue)
	err = cmp.Or(workers.Wait(), context.Cause(ctx), err)
	if errors.Is(err, store.ErrRefused) {
		err = c.rc.From.blame(branch.FaultHash.Of(fmt.Errorf("%w: %w", store.ErrCorrupt, err)))
	}
	if err != nil {
		return fmt.Errorf("fetch: %w", err)
	}
	return nil
}

// framesAhead is how many compressed groups of objects (pack frames) may be queued for the goroutines that
// process them.
const framesAhead = 64

// accept checks the kind and signature of a copied object. If the object was not in the copied pack data,
// accept fetches it separately.
func (c *packCopier) accept(ctx context.Context, kind object.Kind, h object.Hash) error {
	got := c.to.Kind(h)
	if got == 0 {
		has, err := c.to.Has(ctx, h)
		if err != nil {
			return err
		}
		if !has {
			return c.rc.receive(ctx, kind, h)
		}
	}
	if got != kind && got != 0 {
		return fmt.Errorf("%s %s: %w: it is a %s", kind, h.Short(), branch.FaultKind, got)
	}
	if !hasSeal(kind) {
		return nil
	}
	data, err := c.to.Get(ctx, h)
	if err == nil {
		_, err = c.checker.fetchSeal(ctx, kind, h, data)
	}
	if err != nil {
		return fmt.Errorf("%s %s: %w", kind, h.Short(), err)
	}
	if kind == object.KindHeader {
		c.headers.add(h, data)
	}
	if c.checker.unverified.Len() < signaturesAhead {
		return nil
	}
	return c.verifySignatures(ctx)
}

// signaturesAhead is the number of signatures that are collected before they are verified.
const signaturesAhead = 1 << 13

// verifySignatures verifies the collected signatures as a batch.
func (c *packCopier) verifySignatures(ctx context.Context) error {
	defer c.checker.unverified.Reset()
	err := c.checker.unverified.VerifyAll(ctx, c.rc.Ledger.Workers.Workers())
	if bad, ok := errors.AsType[*key.BatchError](err); ok {
		return c.checker.From.blame(fmt.Errorf("%s %s: %w: %w", c.to.Kind(bad.ID), bad.ID.Short(), branch.SignatureFault(bad.Domain), err))
	}
	return err
}

// headerCache is a store.Reader that caches the headers which a walk has visited. A header shares its frame
// with the rest of a small block, so reading a chain from the packs again would decompress all its blocks.
type headerCache struct {
	store.Reader
	headers map[object.Hash][]byte
}

// maxCachedHeaders bounds a headerCache to about 64 MiB.
const maxCachedHeaders = 1 << 17

// add caches a header, unless the cache is full. It must not run concurrently with Get.
func (c headerCache) add(h object.Hash, data []byte) {
	if len(c.headers) < maxCachedHeaders {
		c.headers[h] = bytes.Clone(data)
	}
}

// Get implements store.Reader.
func (c headerCache) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	if data, ok := c.headers[h]; ok {
		return data, nil
	}
	return c.Reader.Get(ctx, h)
}

// checkAuthority executes the Directory blocks, which define the permissions, and checks that the producers
// of the heads were authorized.
func (c *packCopier) checkAuthority(ctx context.Context, r *plumbing.Repository, heads []object.Hash) error {
	v, err := walk.NewValidator(ctx, r, withObjects(c.rc.Ledger, c.headers))
	if err != nil {
		return err
	}
	var directories []branch.Block
	for _, id := range slices.Concat(c.checker.blocks, c.rc.blocks) {
		b, err := v.Ledger.Block(ctx, id)
		if err != nil {
			return err
		}
		if b.Branch.IsZero() {
			directories = append(directories, b)
		}
	}

	slices.SortStableFunc(directories, func(a, b branch.Block) int { return cmp.Compare(a.TimeMillis, b.TimeMillis) })
	for _, b := range directories {
		if err := v.Ledger.Validate(ctx, b); err != nil {
			return err
		}
	}
	for _, id := range heads {
		if _, err := v.Classify(ctx, id); err != nil {
			return err
		}
	}
	return nil
}

// trustedSource returns the source, and true if the clone may copy its history without executing it. That
// needs a folder that only the user can write, so that all its blocks were made or checked by the user.
func (cl *cloneJob) trustedSource() (localSource, bool) {
	from, isLocal := cl.remote.Objects().(localSource)
	if !isLocal || !durable.IsOwn(crypt.Stored(from.repo.FS)) {
		return from, false
	}
	isWhole := cl.req.Depth == 0 && cl.req.At == "" && len(cl.req.Tables) == 0
	// A history with erasures must be executed during the clone, not later.
	return from, cl.req.CopyFromBytes > 0 && isWhole && !slices.ContainsFunc(cl.refs.Tags, isErasure)
}
