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
	"aergo/internal/hint"
	"aergo/net/peer"
	"aergo/net/statemachine"
	"aergo/ops/blobstore"
	"aergo/ops/remote"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

// The contents of files are transferred separately from blocks, so that a slow transfer delays only its
// sender:
//
//   - The node that receives new files sends them to a quorum of delegates (replicateFiles) before a batch
//     that names them may enter a block.
//   - A delegate that lacks the files fetches them (fetchFiles) before it votes for a block that names them.
//     The other delegates do not wait for it.
//   - A block that is already final elsewhere needs no vote. A node that catches up accepts it at once, and
//     fetches the files afterwards (backfillFiles).

// replicateFiles sends files that this node has to the delegates, and returns once a quorum has them. After
// reaching the quorum it waits at most as long again for the slower delegates.
func (n *Node) replicateFiles(ctx context.Context, files []object.FileRef) error {
	s, err := n.Status(ctx)
	if err != nil {
		return err
	}
	var senders sync.WaitGroup
	defer senders.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	need, asked := s.Quorum, 0
	answers := make(chan error, len(s.Seats))
	for _, seat := range s.Seats {
		if seat.Key == s.Self {
			need--
			continue
		}
		asked++
		senders.Go(func() { answers <- n.sendFiles(ctx, seat.Key, files) })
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
		return ctx.Err() // nothing else ends sendFiles
	}
	return nil
}

// sendFiles sends files to a delegate, retrying until it succeeds or ctx ends.
func (n *Node) sendFiles(ctx context.Context, to key.Public, files []object.FileRef) error {
	for attempt := 0; ; attempt++ {
		err := errNoPeers
		if id, known := n.opts.Where(to); known {
			err = n.sendFilesTo(ctx, id, files)
		}
		if err == nil {
			return nil
		}
		n.log.Debug("cannot send files", "key", to.Short(), "error", err)
		if err := backOff(ctx, attempt); err != nil {
			return err
		}
	}
}

func (n *Node) sendFilesTo(ctx context.Context, id peer.ID, files []object.FileRef) error {
	other, err := n.opts.Remote(ctx, id) // a separate connection, because the transfer may take long
	if err != nil {
		return err
	}
	defer other.Close()
	taker, ok := other.(repo.FileTaker)
	if !ok {
		return errors.ErrUnsupported
	}
	return taker.TakeFiles(ctx, repo.AsRemote(n.opts.Repo.Repo).Objects(), "", files)
}

// fetchFiles fetches the files that a block names from the peer that served the block.
func (n *Node) fetchFiles(ctx context.Context, from peer.ID, files []object.FileRef, wait time.Duration) error {
	opening, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	other, err := n.opts.Remote(opening, from) // a separate connection, because the transfer may take long
	if err != nil {
		return err
	}
	defer other.Close()

	ctx, stop := untilStalled(ctx, other, wait)
	defer stop()
	return n.opts.Repo.TakeFiles(ctx, other.Objects(), files)
}

// processor is the type of the methods ProcessProposal and ProcessFinal of [statemachine.Sandbox].
type processor func(s *statemachine.Sandbox, ctx context.Context, next *directorytree.Tree, producer key.Public, from repo.Source) error

// checkWithFiles validates a block by calling check. If the block names missing files, it fetches them from a
// peer and calls check again. A block that is dated ahead of the clock fails, and the caller retries it
// later. Neither condition delays a block that is already final elsewhere.
func (n *Node) checkWithFiles(
	ctx context.Context, b *consensus.Block, from peer.ID, wait time.Duration, check func(processor) error,
) error {
	err := check((*statemachine.Sandbox).ProcessProposal)
	absent, isAbsent := errors.AsType[*statemachine.AbsentFilesError](err)
	if !isAbsent && !errors.Is(err, repo.ErrAhead) {
		return err
	}

	if n.isFinalElsewhere(ctx, b) {
		return check((*statemachine.Sandbox).ProcessFinal)
	}
	if absent == nil {
		n.log.Warn("a block is dated in the future; waiting for its time", "block", b.ID.Short(), "error", err)
		return err
	}
	if err := n.fetchFiles(ctx, from, absent.Files, wait); err != nil {
		return err
	}
	return check((*statemachine.Sandbox).ProcessProposal)
}

const (
	// backfillSlots is the number of slots between checks for missing files.
	backfillSlots = 16
	// maxBackfillPause is the longest pause after failed attempts to fetch missing files.
	maxBackfillPause = time.Hour
)

// backfillFiles periodically fetches the files that accepted blocks name but this node lacks, until ctx ends.
func (n *Node) backfillFiles(ctx context.Context) {
	if err := remote.MarkLackingFiles(ctx, n.opts.Repo.Inside()); err != nil && ctx.Err() == nil {
		n.log.Error("cannot check for missing files", "error", err)
	}
	failures := 0
	for {
		if !blobstore.IsIncomplete(n.opts.Repo.Inside()) {
			failures = 0
		} else if err := n.backfillFromPeers(ctx); err != nil && ctx.Err() == nil {
			n.log.Info("files are still missing", "error", err)
			failures++
		}

		pause := backfillSlots * n.slotDuration()
		if failures > 0 {
			pause = backoff.Delay(pause, maxBackfillPause, failures)
		}
		if backoff.Sleep(ctx, pause) != nil {
			return
		}
	}
}

// backfillFromPeers asks one peer after another for the missing files, until none is missing.
func (n *Node) backfillFromPeers(ctx context.Context) error {
	failed := errNoPeers
	for _, id := range n.opts.Others() {
		other, err := n.opts.Remote(ctx, id)
		if err != nil {
			failed = err
			continue
		}
		missing, err := remote.CompleteFiles(ctx, n.opts.Repo.Inside(), other.Objects())
		_ = other.Close()
		if err == nil && missing == 0 {
			return nil
		}
		failed = err
		if err == nil {
			failed = hint.With(fmt.Errorf("%d stored files are missing on this node, and the node %s lacks them too", missing, id),
				"run aergo file get on a node that can reach the files, or store them again with aergo file put")
		}
	}
	return failed
}
