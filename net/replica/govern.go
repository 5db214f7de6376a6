package replica

import (
	"context"
	"errors"
	"fmt"
	"time"

	"aergo/ops/fees"
	"aergo/ops/governance"
	"aergo/repo"
)

// Govern changes the Directory as the identity of by, and returns when the change is final. This node need
// not be a delegate: it signs the change and sends it to all nodes. If a conflicting change becomes final
// first, Govern signs again on top of it. Errors come from repo.SignDirectory. ErrStopped and the error of
// ctx are wrapped together with ErrUndecided.
func (n *Node) Govern(ctx context.Context, by *repo.Repo, req repo.DirectoryChange) (repo.DirectoryChangeResult, error) {
	var signed []repo.Submission // all attempts, oldest first
	for {
		moved := n.directoryChanged.changed()

		// Signing again while a block can still include the last attempt would apply the change twice. The
		// check precedes findDecided because it also fails for a change that has just been decided.
		open := len(signed) > 0 && n.opts.Repo.CheckDirectoryChange(ctx, signed[len(signed)-1]) == nil
		if out, done, err := findDecided(ctx, by, signed); err != nil || done {
			return out, err
		}
		if !open {
			s, err := by.SignDirectory(ctx, req)
			if err != nil {
				// An earlier attempt may have succeeded, so that nothing is left to change.
				if out, done, decided := findDecided(ctx, by, signed); decided == nil && done {
					return out, nil
				}
				return repo.DirectoryChangeResult{}, err
			}
			// Other failures of the check are races with another change, after which the loop signs again.
			if err := n.opts.Repo.CheckDirectoryChange(ctx, s); errors.Is(err, governance.ErrOpenGovernor) || fees.IsRefusal(err) {
				return repo.DirectoryChangeResult{}, err
			}
			signed = append(signed, s)
		}

		if err := n.broadcastUntil(ctx, moved, signed[len(signed)-1]); err != nil {
			return repo.DirectoryChangeResult{}, err
		}
	}
}

// GovernSigned is Govern for a change that was signed elsewhere. If a contradicting change becomes
// final first, it returns an error, and the author has to sign again.
func (n *Node) GovernSigned(ctx context.Context, s repo.Submission) (repo.DirectoryChangeResult, error) {
	if err := n.awaitReady(ctx); err != nil {
		return repo.DirectoryChangeResult{}, err
	}
	for {
		moved := n.directoryChanged.changed()
		if out, done, err := n.opts.Repo.DirectoryDecided(ctx, s); err != nil || done {
			return out, err
		}
		if err := n.opts.Repo.CheckDirectoryChange(ctx, s); err != nil {
			return repo.DirectoryChangeResult{}, err
		}
		if err := n.broadcastUntil(ctx, moved, s); err != nil {
			return repo.DirectoryChangeResult{}, err
		}
	}
}

// broadcastUntil sends a signed change to all nodes once a round until the final Directory changes.
func (n *Node) broadcastUntil(ctx context.Context, moved <-chan struct{}, s repo.Submission) error {
	round := n.slotDuration() * time.Duration(n.rules.Load().Genesis().RoundSlots)
	again := time.NewTicker(max(round, 100*time.Millisecond))
	defer again.Stop()
	for {
		n.changes.add([]repo.Submission{s})
		n.broadcastSubmissions([]repo.Submission{s})
		n.notifyWork()
		select {
		case <-again.C: // the message may have been lost
		case <-moved:
			return nil
		case <-n.quit:
			return fmt.Errorf("%w: %w", ErrUndecided, ErrStopped)
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", ErrUndecided, ctx.Err())
		}
	}
}

// findDecided returns the outcome of the first of the signed changes that has been decided, and false if none
// has.
func findDecided(ctx context.Context, by *repo.Repo, signed []repo.Submission) (repo.DirectoryChangeResult, bool, error) {
	for _, s := range signed {
		if out, done, err := by.DirectoryDecided(ctx, s); err != nil || done {
			return out, done, err
		}
	}
	return repo.DirectoryChangeResult{}, false, nil
}
