package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"aergo/consensus/directory"
	"aergo/ops/admin"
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
		moved := n.directoryChanged.Next()

		// Do not sign the change again while a block can still include the previously signed batch, or the
		// change would be applied twice. checkChange must run before findDecided, because checkChange also
		// fails for a change that a block has just included.
		open := len(signed) > 0 && n.checkChange(ctx, signed[len(signed)-1]) == nil
		if out, done, err := findDecided(ctx, by, signed); err != nil || done {
			return out, err
		}
		if !open {
			s, err := n.sign(ctx, by, req)
			if err != nil {
				// An earlier attempt may have succeeded, so that nothing is left to change.
				if out, done, decided := findDecided(ctx, by, signed); decided == nil && done {
					return out, nil
				}
				return repo.DirectoryChangeResult{}, err
			}
			// If the check fails for any other reason, this change has raced with another change, and the
			// loop will sign it again.
			err = n.checkChange(ctx, s)
			if errors.Is(err, governance.ErrOpenGovernor) || errors.Is(err, governance.ErrNeedsVote) || governance.IsFeeRefusal(err) ||
				errors.Is(err, admin.ErrNoChain) {
				return repo.DirectoryChangeResult{}, err
			}
			if err == nil {
				if err := n.admit(ctx, s); err != nil {
					return repo.DirectoryChangeResult{}, err
				}
			}
			signed = append(signed, s)
		}

		if err := n.broadcastAndWait(ctx, moved, signed[len(signed)-1]); err != nil {
			return repo.DirectoryChangeResult{}, err
		}
	}
}

// GovernSigned is like Govern, for a change of the Directory that was signed elsewhere. If a contradicting
// change becomes final first, it returns an error, and the author has to sign again.
func (n *Node) GovernSigned(ctx context.Context, s repo.Submission) (repo.DirectoryChangeResult, error) {
	if err := n.awaitReady(ctx); err != nil {
		return repo.DirectoryChangeResult{}, err
	}
	for isSent := false; ; isSent = true {
		moved := n.directoryChanged.Next()
		if out, done, err := n.opts.Repo.DirectoryDecided(ctx, s); err != nil || done {
			return out, err
		}
		err := n.checkChange(ctx, s)
		if err == nil && !isSent {
			err = n.admit(ctx, s)
		}
		if err != nil {
			if out, done, _ := n.opts.Repo.DirectoryDecided(ctx, s); done { // a block has just included it
				return out, nil
			}
			return repo.DirectoryChangeResult{}, err
		}
		if err := n.broadcastAndWait(ctx, moved, s); err != nil {
			return repo.DirectoryChangeResult{}, err
		}
	}
}

func (n *Node) admit(ctx context.Context, s repo.Submission) error {
	if n.opts.Admit == nil {
		return nil
	}
	return n.opts.Admit(ctx, s)
}

// sign signs a change of the Directory. A candidate's new key gets its hash chain, if the candidate's node
// has that key. If the change proposes an amendment, and the delegates were elected under a governor
// contract, these delegates become the amendment's voters.
func (n *Node) sign(ctx context.Context, by *repo.Repo, req repo.DirectoryChange) (repo.Submission, error) {
	d, err := by.Inside().CurrentDirectory(ctx)
	if err != nil {
		return repo.Submission{}, err
	}
	for _, k := range d.KeysWithoutChain(req.Changes) {
		if anchor := n.askAnchor(ctx, d.Identity(k.Name).Key, k.Key); !anchor.IsZero() {
			req.Changes = append(slices.Clip(req.Changes), directory.Change{Candidate: &directory.Candidate{Name: k.Name, Anchor: anchor}})
		}
	}
	if seated := n.headRoll.Load().Delegates(); seated != nil {
		req = admin.WithVoters(req, d, seated)
	}
	return by.SignDirectory(ctx, req)
}

// checkChange returns nil if the next block of the Directory could hold a signed change.
func (n *Node) checkChange(ctx context.Context, s repo.Submission) error {
	if err := n.opts.Repo.CheckDirectoryChange(ctx, s); err != nil {
		return err
	}
	return n.opts.Repo.CheckVoters(ctx, s, n.headRoll.Load().Delegates())
}

// broadcastAndWait sends a signed change to all nodes, and waits until the final Directory changes. It
// returns after a round too, because the message may have been lost, or the voters may have lost their seats.
func (n *Node) broadcastAndWait(ctx context.Context, moved <-chan struct{}, s repo.Submission) error {
	defer n.yield(string(s.Batch))
	n.changes.add([]repo.Submission{s})
	n.broadcastSubmissions([]repo.Submission{s})
	n.notifyWork()

	select {
	case <-time.After(max(n.RoundDuration(), 100*time.Millisecond)):
		return nil
	case <-moved:
		return nil
	case <-n.quit:
		return fmt.Errorf("%w: %w", ErrUndecided, ErrStopped)
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", ErrUndecided, ctx.Err())
	}
}

// findDecided looks through signed, a list of submitted changes to the Directory, and returns the outcome of
// the first change that has been decided. It returns false if no change has been decided yet.
func findDecided(ctx context.Context, by *repo.Repo, signed []repo.Submission) (repo.DirectoryChangeResult, bool, error) {
	for _, s := range signed {
		if out, done, err := by.DirectoryDecided(ctx, s); err != nil || done {
			return out, done, err
		}
	}
	return repo.DirectoryChangeResult{}, false, nil
}
