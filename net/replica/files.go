package replica

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/internal/backoff"
	"aergo/net/peer"
	"aergo/net/statemachine"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

// The contents of files travel apart from blocks, so that a slow transfer delays only its sender:
//
//   - The node that receives new files sends them to a quorum of delegates (spreadFiles) before a batch that
//     names them may get into a block.
//   - A delegate without them votes for no block that names them, and fetches them meanwhile (takeFiles). The
//     others go on.
//   - Blocks that others have made final need no vote. A node that catches up takes them as they are, and the
//     files afterwards (completeFiles).

// spreadFiles returns when a quorum of the delegates has some files, all of which are here. It waits for them
// as a push does.
func (n *Node) spreadFiles(ctx context.Context, files []object.FileRef) error {
	s, err := n.Status(ctx)
	if err != nil {
		return err
	}
	var bringing sync.WaitGroup
	defer bringing.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	need, asked := s.Quorum, 0
	answers := make(chan error, len(s.Seats))
	for _, seat := range s.Seats {
		if seat.Key == n.key() {
			need--
			continue
		}
		asked++
		bringing.Go(func() { answers <- n.bringFiles(ctx, seat.Key, files) })
	}
	began := time.Now()
	var late <-chan time.Time
	for ; asked > 0; asked-- {
		select {
		case err := <-answers:
			if err == nil {
				need--
			}
		case <-late: // a delegate that is much slower than the others gets them with the block
			return nil
		case <-n.quit:
			return ErrStopped
		case <-ctx.Done():
			return ctx.Err()
		}
		if need <= 0 && late == nil {
			late = time.After(time.Since(began))
		}
	}
	if need > 0 {
		return fmt.Errorf("%w: %d more delegates have to run a version that supports files", statemachine.ErrNetworkFiles, need)
	}
	return nil
}

// bringFiles sends files to a delegate. It tries again until that has worked, unless the delegate takes none.
func (n *Node) bringFiles(ctx context.Context, to key.Public, files []object.FileRef) error {
	for attempt := 0; ; attempt++ {
		err := errNobody
		if id, known := n.opts.Where(to); known {
			err = n.bringFilesTo(ctx, id, files)
		}
		if err == nil || errors.Is(err, repo.ErrTakesNoFiles) {
			return err
		}
		n.log.Debug("files not brought", "key", to.Short(), "error", err.Error())
		if err := backOff(ctx, attempt); err != nil {
			return err
		}
	}
}

func (n *Node) bringFilesTo(ctx context.Context, id peer.ID, files []object.FileRef) error {
	other, err := n.opts.Remote(ctx, id) // not a shared one: this may take long
	if err != nil {
		return err
	}
	defer other.Close()
	taker, ok := other.(repo.FileTaker)
	if !ok {
		return repo.ErrTakesNoFiles
	}
	return taker.TakeFiles(ctx, repo.AsRemote(n.opts.Repo.Repo).Objects(), "", files)
}

// takeFiles fetches files that a block names from the node that the block was fetched from.
func (n *Node) takeFiles(ctx context.Context, from peer.ID, files []object.FileRef, wait time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	other, err := n.opts.Remote(ctx, from) // not a shared one: this may take long
	if err != nil {
		return err
	}
	defer other.Close()
	return n.opts.Repo.TakeFiles(ctx, other.Objects(), files)
}

// processor is ProcessProposal or ProcessFinal.
type processor func(s *statemachine.Sandbox, ctx context.Context, next *directorytree.Tree, producer key.Public, from repo.Source) error

// withFiles calls a function that checks a block. If files are missing that the block names, they are fetched
// from a node, and the function is called again. A block that lies ahead of the clock fails, and is looked at
// again later. Neither holds up one that others have made final already.
func (n *Node) withFiles(ctx context.Context, b *consensus.Block, from peer.ID, wait time.Duration, check func(processor) error) error {
	err := check((*statemachine.Sandbox).ProcessProposal)
	var absent *statemachine.AbsentFilesError
	if !errors.As(err, &absent) && !errors.Is(err, repo.ErrAhead) {
		return err
	}
	final := false
	if err := n.ask(ctx, func() { final = n.isFinalElsewhere(b.Height) }); err != nil {
		return err
	}
	if final {
		return check((*statemachine.Sandbox).ProcessFinal)
	}
	if absent == nil {
		n.log.Warn("block waits for its time", "block", b.ID.Short(), "error", err.Error())
		return err
	}
	if err := n.takeFiles(ctx, from, absent.Files, wait); err != nil {
		return err
	}
	return check((*statemachine.Sandbox).ProcessProposal)
}

// isFinalElsewhere reports whether so many delegates say that a height is final that one of them is honest.
func (n *Node) isFinalElsewhere(height uint64) bool {
	v, said := n.engine.View(), 0
	for _, seat := range v.Seats {
		if id, known := n.opts.Where(seat.Key); known && n.finals[id] >= height {
			said++
		}
	}
	return said > len(v.Seats)-v.Quorum
}

const (
	// completeSlots is the number of slots between two looks for files that are still to come.
	completeSlots = 16
	// maxCompletePause is the longest pause after other nodes lacked some of them, too.
	maxCompletePause = time.Hour
)

// completeFiles fetches files that are still to come, as long as the node runs.
func (n *Node) completeFiles(ctx context.Context) {
	if err := n.opts.Repo.FindLackingFiles(ctx); err != nil && ctx.Err() == nil {
		n.log.Error("files not looked for", "error", err.Error())
	}
	failures := 0
	for {
		if !n.opts.Repo.LacksFiles() {
			failures = 0
		} else if err := n.completeFrom(ctx); err != nil && ctx.Err() == nil {
			n.log.Info("files are still missing", "error", err.Error())
			failures++
		}

		pause := completeSlots * n.slot()
		if failures > 0 {
			pause = backoff.Delay(pause, maxCompletePause, failures)
		}
		if backoff.Sleep(ctx, pause) != nil {
			return
		}
	}
}

// completeFrom asks one node after the other for the files that are still to come.
func (n *Node) completeFrom(ctx context.Context) error {
	failed := errNobody
	for _, id := range n.opts.Others() {
		other, err := n.opts.Remote(ctx, id)
		if err != nil {
			failed = err
			continue
		}
		missing, err := n.opts.Repo.CompleteFiles(ctx, other.Objects())
		_ = other.Close()
		if err == nil && missing == 0 {
			return nil
		}
		if failed = err; err == nil {
			failed = fmt.Errorf("%d files are not at %s either", missing, id)
		}
	}
	return failed
}
