package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"aergo/branch"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/store"
)

// copying receives a history as it is stored in the packs of the source: whole blocks with their states and
// accounts, which are not executed yet. Every hash and every seal is checked.
type copying struct {
	rc   *Receiver
	held *Receiver // reads what has come, to check its seals
	to   store.FrameWriter
	seen walk.HashSet

	objects, bytes atomic.Uint64
}

// admitCopied receives what the heads lead to, and leaves the blocks of branches to be executed later. It
// says false, and has received nothing, if the source has fewer than fromBytes or cannot send its packs.
// shared is what can be shared of them.
func admitCopied(ctx context.Context, r *plumbing.Repository, rc *Receiver, fromBytes int64, shared *store.Shared, heads []object.Hash) (copied, unchecked bool, err error) {
	from, given := rc.From.From.(exchange.FrameSource)
	to, taken := rc.to.(store.FrameWriter)
	if !given || !taken {
		return false, false, nil
	}
	c := copying{
		rc: rc, to: to, seen: walk.HashSet{}, held: &Receiver{Ledger: rc.Ledger, From: CheckedSource{From: to, Failed: rc.From.Failed}},
	}
	unchecked, err = c.take(ctx, shared, heads)
	if err == nil && !unchecked {
		err = c.copy(ctx, from, fromBytes, heads)
	}
	if err != nil || c.objects.Load() == 0 {
		return false, false, err
	}
	rc.Objects, rc.Bytes, rc.Blocks = rc.Objects+c.objects.Load(), rc.Bytes+c.bytes.Load(), rc.Blocks+c.held.Blocks
	rc.report()
	return true, unchecked, c.check(ctx, r, heads)
}

// copy copies the packs of a source that may be in this process.
func (c *copying) copy(ctx context.Context, from exchange.FrameSource, fromBytes int64, heads []object.Hash) error {
	if near, ok := from.(offered); ok {
		return c.near(ctx, near, fromBytes, heads)
	}
	return c.far(ctx, from, fromBytes, heads)
}

// far copies from another process, and finds out afterwards whether all has come that the heads lead to.
func (c *copying) far(ctx context.Context, from exchange.FrameSource, fromBytes int64, heads []object.Hash) error {
	err := c.frames(ctx, func(fn func([]byte) error) error { return from.Frames(ctx, heads, fromBytes, fn) })
	if err != nil || c.objects.Load() == 0 {
		return err
	}
	return c.walk(ctx, c.walker(), heads)
}

// walker returns a Walker that checks what has come.
func (c *copying) walker() walk.Walker {
	return walk.Walker{From: nearest{c.to, c.rc.From}, Known: c.seen.Has, Found: c.found, File: c.rc.files.Add}
}

func (c *copying) walk(ctx context.Context, w walk.Walker, heads []object.Hash) error {
	if err := w.Blocks(ctx, heads...); err != nil {
		return fmt.Errorf("fetch: %w", err)
	}
	return nil
}

// near copies from a repository that this process reads itself: what the heads lead to is found once, for
// both sides.
func (c *copying) near(ctx context.Context, from offered, fromBytes int64, heads []object.Hash) error {
	packs, err := from.packs(ctx, fromBytes)
	if packs == nil || err != nil {
		return err
	}
	kinds := map[object.Hash]object.Kind{}
	var sealed []object.Hash // the others refer to nothing that has to come first
	w := walk.Walker{
		From: packs, File: c.rc.files.Add,
		Known: func(_ context.Context, h object.Hash) (bool, error) { return kinds[h] != 0, nil },
		Found: func(_ context.Context, kind object.Kind, h object.Hash) error {
			if kinds[h] = kind; hasSeal(kind) {
				sealed = append(sealed, h)
			}
			return nil
		},
	}
	if err := c.walk(ctx, w, heads); err != nil {
		return err
	}
	if err := c.frames(ctx, func(fn func([]byte) error) error {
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

// hasSeal says whether objects of a kind have a signature beside them.
func hasSeal(kind object.Kind) bool {
	return kind == object.KindHeader || kind == object.KindBatch || kind == object.KindOrder || kind == object.KindTag
}

// frames receives the frames that send gives. Their objects are checked on all cores.
func (c *copying) frames(ctx context.Context, send func(fn func(frame []byte) error) error) error {
	came := make(chan []byte, framesAhead)
	workers, workCtx := errgroup.WithContext(ctx)
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() error {
			for frame := range came {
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
		case came <- frame:
		case <-workCtx.Done():
			return context.Cause(workCtx)
		}
		if count++; count%progressEvery == 0 {
			c.rc.progress(plumbing.Progress{Phase: "fetching", Done: c.rc.Objects + c.objects.Load()})
		}
		return nil
	})
	close(came)
	err = cmp.Or(workers.Wait(), context.Cause(ctx), err)
	if errors.Is(err, store.ErrRefused) {
		err = c.rc.From.blame(branch.FaultHash.Of(fmt.Errorf("%w: %w", store.ErrCorrupt, err)))
	}
	if err != nil {
		return fmt.Errorf("fetch: %w", err)
	}
	return nil
}

// framesAhead is how many frames wait to be checked.
const framesAhead = 64

// found checks an object that has come in a frame, and receives any other.
func (c *copying) found(ctx context.Context, kind object.Kind, h object.Hash) error {
	c.seen[h] = struct{}{}
	return c.accept(ctx, kind, h)
}

// accept checks an object that has come with the frames, and receives one that has not.
func (c *copying) accept(ctx context.Context, kind object.Kind, h object.Hash) error {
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
		_, err = c.held.seal(ctx, kind, h, data)
	}
	if err != nil {
		return fmt.Errorf("%s %s: %w", kind, h.Short(), err)
	}
	return nil
}

// check executes the blocks of Directories, which say who may write, and checks that the producers of the
// heads were allowed to.
func (c *copying) check(ctx context.Context, r *plumbing.Repository, heads []object.Hash) error {
	v, err := walk.NewValidator(ctx, r, c.rc.Ledger)
	if err != nil {
		return err
	}
	for _, id := range slices.Concat(c.held.blocks, c.rc.blocks) {
		b, err := c.rc.Ledger.Block(ctx, id)
		if err == nil && b.Branch.IsZero() {
			err = v.Ledger.Validate(ctx, b)
		}
		if err != nil {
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

// mayCopy says whether the clone can take the history as it is.
func (cl *cloning) mayCopy() bool {
	isWhole := cl.req.Depth == 0 && cl.req.At == "" && len(cl.req.Tables) == 0
	// A history with erased values is executed as it comes.
	return cl.req.CopyFromBytes > 0 && isWhole && !slices.ContainsFunc(cl.refs.Tags, isErasure)
}
