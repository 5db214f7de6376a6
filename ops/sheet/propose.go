package sheet

import (
	"context"
	"fmt"
	"strings"

	"aergo/internal/hint"
	"aergo/ops/access"
	"aergo/ops/mempool"
	"aergo/ops/proposal"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// API is the part of repo.API that a commit needs.
type API interface {
	mempool.Submitter
	CreateBranch(ctx context.Context, name ref.Name, at string) (ref.Branch, error)
	Review(ctx context.Context, req proposal.Request) (proposal.Proposal, error)
}

// Proposes reports whether a commit becomes a proposal: the branch is protected, or the user may only
// propose and the branch is not their own. A commit on the user's own branch updates its proposal, if any.
func (d *Session) Proposes() bool {
	dir, now := d.ledger.Directory, d.r.Now()
	if dir.ProtectionOf(d.branchID) != nil {
		return true
	}
	return access.Allows(dir, d.Who.Key, access.Propose, d.Branch, now) && !access.Allows(dir, d.Who.Key, access.Push, d.Branch, now)
}

// checkTitle refuses a message that is not a valid title for a proposal. It runs before the proposal's branch
// is created.
func checkTitle(message string) error {
	if strings.TrimSpace(message) == "" || len(message) > proposal.MaxTitleBytes || strings.ContainsAny(message, "\t\r\n") {
		return userErrorf("write one short line", "the message becomes the proposal's title, and must have 1 to %d bytes", proposal.MaxTitleBytes)
	}
	return nil
}

// branchFor creates a personal branch of the signer at the head, to hold a batch that will be proposed.
func (d *Session) branchFor(ctx context.Context, to API, batch object.Hash) (ref.Name, error) {
	b, err := to.CreateBranch(ctx, ref.Name(d.r.Opts.Identity+"+sheet-"+batch.Short()), d.head.ID.String())
	return b.Name, err
}

func (d *Session) propose(ctx context.Context, to API, from ref.Name, title string) (number uint64, err error) {
	p, err := to.Review(ctx, proposal.Request{Kind: proposal.Open, From: from, Into: d.Branch, Title: title})
	if err != nil {
		return 0, hint.With(fmt.Errorf("committed the draft on branch %s, but could not open a proposal: %w", from, err),
			"your draft is unchanged; commit it again, and delete that branch")
	}
	return p.Number, nil
}
