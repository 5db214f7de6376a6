package sheet

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"aergo/ops/draft"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/ops/proposal"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// ownDraftName returns the name of the user's draft.
func (d *Session) ownDraftName() draft.Name { return draft.NameOf(d.branchID, d.Who) }

// visibleDrafts returns the names of the drafts that the user may see.
func (d *Session) visibleDrafts() ([]draft.Name, error) {
	if d.Who == (object.Identity{}) {
		return nil, nil
	}
	if d.SeesOnlyOwn {
		return []draft.Name{d.ownDraftName()}, nil
	}
	return d.folder.Names(d.branchID)
}

// loadDraft reads a draft, and removes the rows that have already been committed. Otherwise an interrupted
// commit would be applied twice.
func (d *Session) loadDraft(ctx context.Context, name draft.Name) (*draft.Draft, error) {
	f, err := d.folder.Read(name)
	if err != nil {
		return nil, err
	}
	for _, r := range f.Rows {
		r.Table = d.schemas.TableName(r.Table)
	}
	if err := d.followKeys(ctx, f); err != nil {
		return nil, err
	}
	if f.Sent.IsZero() {
		return f, nil
	}

	hasArrived, err := d.hasArrived(ctx, f)
	if hasArrived {
		f.DropSent()
	}
	f.Sent, f.SentTo = object.Hash{}, ""
	return f, err
}

// saveDraft writes the user's draft. The file has the IDs of tables, so that its rows follow a renamed table.
func (d *Session) saveDraft(f *draft.Draft) (err error) {
	stored := *f
	stored.Rows = slices.Clone(f.Rows)
	for i, r := range f.Rows {
		stored.Rows[i] = new(*r)
		if stored.Rows[i].Table, err = d.schemas.TableID(r.Table); err != nil {
			return err
		}
	}
	return d.folder.Write(d.ownDraftName(), &stored)
}

// recentProposals is the number of recent proposals in which hasArrived looks for the batch of a draft whose
// commit was interrupted.
const recentProposals = 50

// hasArrived reports whether the batch that was submitted for a draft has reached the branch or a proposal. A
// branch that was created for a proposal is not enough, since no user would be notified of it.
func (d *Session) hasArrived(ctx context.Context, f *draft.Draft) (bool, error) {
	if f.SentTo != "" {
		recent, err := proposal.Of(d.r).Proposals(ctx, proposal.Query{All: true, Limit: recentProposals})
		return slices.ContainsFunc(recent, func(p proposal.Proposal) bool { return p.From == f.SentTo }), err
	}

	status, err := mempool.Await(ctx, d.r, d.Branch, f.Sent, mempool.UntilNow)
	isHeld := err == nil && status.Refusal == "" && status.State != mempool.SubmissionTakenBack
	return isHeld, plumbing.Ignore(plumbing.Ignore(err, ref.ErrNotFound), mempool.ErrNoSubmission)
}

// updateDraft calls fn to modify the user's draft, and makes the result durable. If fn fails, nothing
// changes.
func (d *Session) updateDraft(ctx context.Context, fn func(f *draft.Draft) error) error {
	name := d.ownDraftName()
	done, err := d.cache.lock(ctx, object.Sum([]byte(name)))
	if err != nil {
		return err
	}
	defer done()
	unlock, err := d.folder.Lock(ctx, name)
	if err != nil {
		return err
	}
	defer unlock()

	f, err := d.loadDraft(ctx, name)
	if err != nil {
		return err
	}
	f.Who = d.Who
	if err := fn(f); err != nil {
		return err
	}
	return d.saveDraft(f)
}

// Drop discards the user's draft.
func (d *Session) Drop(ctx context.Context) error {
	return d.updateDraft(ctx, func(f *draft.Draft) error {
		f.Rows = nil
		return nil
	})
}

// Stamp returns a token that changes whenever the branch or a draft changes. It is cheaper to compute than a
// Window.
func (d *Session) Stamp(ctx context.Context) (string, error) {
	names, err := d.visibleDrafts()
	if err != nil {
		return "", err
	}

	sum := sha256.New()
	sum.Write(d.head.ID[:])
	for _, name := range names {
		data, err := d.folder.Bytes(name)
		if plumbing.Ignore(err, object.ErrMalformed) != nil { // reading the draft reports its damage
			return "", err
		}
		sum.Write(data)
	}

	if d.Local {
		var now plumbing.CheckoutState
		if now, err = d.r.CheckoutState(ctx); err == nil && now.Pending != nil {
			fmt.Fprint(sum, now.Pending.Count())
		}
	}
	return hex.EncodeToString(sum.Sum(nil)[:12]), err
}
