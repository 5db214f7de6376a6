package admin

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/store"
)

// A change to the Directory can be signed on one machine and sealed on another, by a delegate or the owner.
// In transit it is a batch that names no branch.

// Governor accepts signed changes to its Directory. It is implemented by owner-run repositories and by some
// remotes.
type Governor interface {
	// Govern applies a signed change to the Directory, and returns when the change is final. It checks the
	// permissions of the change's author, not of the caller. It is idempotent, and returns the same errors as
	// ChangeDirectory.
	Govern(ctx context.Context, s mempool.Submission) (DirectoryChangeResult, error)
}

// SignDirectory signs a change on top of the newest Directory known locally, to be sent to the producer of
// the next block. It does not modify the repository. It returns the same errors as ChangeDirectory.
func (v Service) SignDirectory(ctx context.Context, req DirectoryChange) (mempool.Submission, error) {
	if err := edit.CheckMessage(req.Message); err != nil {
		return mempool.Submission{}, err
	}
	l, head, err := directoryHead(ctx, v.repo)
	if err != nil {
		return mempool.Submission{}, err
	}
	// A daemon automatically announces in the Directory which edition it supports, and signs that
	// announcement again after every other change to the Directory. That other change may be a vote by the
	// daemon's owner for a later edition, which the announcement must not undo.
	if slices.ContainsFunc(req.Changes, l.Directory.LowersEdition) {
		return mempool.Submission{}, hint.With(fmt.Errorf("directory: %w: it already has a later edition", plumbing.ErrNothing),
			"no action is needed: the repository has already been upgraded further than this change asks")
	}
	author, err := v.repo.Signer(ctx, cmp.Or(req.As, v.repo.Opts.Identity))
	if err != nil {
		return mempool.Submission{}, err
	}
	commit := branch.CommitRequest{Head: head, Author: author}
	p, err := prepareChange(ctx, v.repo, l, req, &commit)
	if err != nil {
		return mempool.Submission{}, err
	}
	scratch, err := store.NewScratch(ctx, l.Objects)
	if err != nil {
		return mempool.Submission{}, err
	}
	batch, err := l.SignDirectory(scratch, p, commit)
	if err != nil {
		return mempool.Submission{}, err
	}
	// Validate the change now: the author would not be told later that the next block cannot hold it.
	if err := l.CheckDirectory(ctx, scratch, head, batch, commit.Now); err != nil {
		return mempool.Submission{}, permissionError(err, batch.Author)
	}
	return loadSubmission(ctx, scratch, batch)
}

// permissionError returns an error that wraps ErrNotPermitted if a change was refused because of its author,
// and err itself otherwise.
func permissionError(err error, author object.Identity) error {
	if branch.FaultOf(err) == branch.FaultDirectoryAuthor {
		return notAdminError(author)
	}
	return err
}

func notAdminError(who object.Identity) error {
	return plumbing.WithGrantHint("admin", fmt.Errorf("directory: %w: %s is not an administrator", plumbing.ErrNotPermitted, who.Name))
}

// CheckSigned returns nil if the next block of the Directory could hold a signed change, and otherwise the
// reason why not.
func CheckSigned(ctx context.Context, r *plumbing.Repository, s mempool.Submission) error {
	a, err := mempool.ReadBatch(ctx, r, s)
	if err != nil {
		return err
	}
	l, head, err := directoryHead(ctx, r)
	if err != nil {
		return err
	}
	scratch, err := store.NewScratch(ctx, l.Objects)
	if err != nil {
		return err
	}
	if err := a.Put(scratch); err != nil {
		return err
	}
	if _, err := CheckCandidates(ctx, r, a); err != nil {
		return err
	}
	if err := l.CheckDirectory(ctx, scratch, head, a.Batch, r.Now()); err != nil {
		return permissionError(err, a.Batch.Author)
	}
	if err := checkGovernorVotes(ctx, r, l, a); err != nil {
		return err
	}
	if l.Directory.IsSupervised(a.Batch.Author.Key) {
		after, err := previewDirectory(ctx, r, l, a)
		if err == nil {
			err = governance.CheckDirectoryPowers(l.Directory, a.Batch.Author.Key, &after)
		}
		if err != nil {
			return err
		}
	}
	return CheckRules(ctx, r, a)
}

// PreviewSigned returns the Directory, and its entries as they would be after a signed change.
func PreviewSigned(ctx context.Context, r *plumbing.Repository, s mempool.Submission) (*directory.Directory, *directory.View, error) {
	a, err := mempool.ReadBatch(ctx, r, s)
	if err != nil {
		return nil, nil, err
	}
	l, err := RefreshedLedger(ctx, r)
	if err != nil {
		return nil, nil, err
	}
	after, err := previewDirectory(ctx, r, l, a)
	return l.Directory, &after, err
}

// checkGovernorVotes fails with governance.ErrOpenGovernor if a signed change proposes or approves a governor
// (the contract that governs a network) that ordinary writers can change.
func checkGovernorVotes(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, a *branch.AcceptedBatch) error {
	votes := func(c *object.Chunk) bool {
		return slices.Contains(c.Names, directory.TableAmendments) || slices.Contains(c.Names, directory.TableBallots)
	}
	if !slices.ContainsFunc(a.Chunks, votes) {
		return nil
	}

	after, err := previewDirectory(ctx, r, l, a)
	if err != nil {
		return err
	}
	governed, err := r.CurrentBranch(ctx)
	if err != nil {
		return err
	}
	head, err := l.Block(ctx, governed.Head)
	if err != nil {
		return err
	}
	return governance.CheckVotes(ctx, l, head, after.Amendments())
}

// CheckVoters fails if a signed change to the Directory proposes an amendment whose voters are not the
// current delegates; see [governance.CheckVoters].
func CheckVoters(ctx context.Context, r *plumbing.Repository, a *branch.AcceptedBatch, seated []key.Public) error {
	if !slices.ContainsFunc(a.Chunks, func(c *object.Chunk) bool { return slices.Contains(c.Names, directory.TableAmendments) }) {
		return nil
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	after, err := previewDirectory(ctx, r, l, a)
	if err != nil {
		return err
	}
	return governance.CheckVoters(l.Directory, after.Amendments(), seated)
}

// WithVoters returns a copy of req in which the delegates with the given keys are the voters on each proposed
// amendment.
func WithVoters(req DirectoryChange, d *directory.Directory, delegates []key.Public) DirectoryChange {
	req.Changes = slices.Clone(req.Changes)
	for i, c := range req.Changes {
		if c.Propose != nil {
			proposal := *c.Propose
			proposal.Voters = d.NamesOf(delegates)
			req.Changes[i].Propose = &proposal
		}
	}
	return req
}

// loadSubmission returns a stored batch with its signature and chunks.
func loadSubmission(ctx context.Context, from store.Reader, batch branch.Batch) (mempool.Submission, error) {
	var s mempool.Submission
	var err error
	if s.Batch, err = from.Get(ctx, batch.ID); err != nil {
		return s, err
	}
	if s.Seal, err = from.Seal(ctx, batch.ID); err != nil {
		return s, err
	}
	for _, chunk := range batch.Chunks {
		data, err := from.Get(ctx, chunk.Hash)
		if err != nil {
			return s, err
		}
		s.Chunks = append(s.Chunks, data)
	}
	return s, nil
}

// DirectoryDecided returns the final block of the Directory that holds a signed change, or false if there is
// none yet.
func (v Service) DirectoryDecided(ctx context.Context, s mempool.Submission) (DirectoryChangeResult, bool, error) {
	record, err := object.DecodeBatch(s.Batch)
	if err != nil {
		return DirectoryChangeResult{}, false, err
	}
	l, head, err := directoryHead(ctx, v.repo)
	if err != nil {
		return DirectoryChangeResult{}, false, err
	}
	batch := branch.Batch{ID: object.Sum(s.Batch), Batch: record}
	left, err := l.Undecided(ctx, head, batch)
	if err != nil || len(left) > 0 {
		return DirectoryChangeResult{}, false, err
	}
	by, err := mempool.FindDecision(ctx, l, head, batch, nil)
	return DirectoryChangeResult{Block: by.Block, Height: by.Height, Batch: batch.ID}, err == nil, err
}

// SealDirectory makes a block of the Directory from the valid changes in all. It makes no block if none is
// valid. refused has the reason for each change that was left out, and nil for the others.
func SealDirectory(ctx context.Context, c *plumbing.Change, all []*branch.AcceptedBatch) (refused []error, err error) {
	r := c.Repo
	l, w, err := c.Begin(ctx)
	if err != nil {
		return nil, err
	}
	sealer, err := r.Delegate(ctx, l)
	if err != nil {
		return nil, err
	}
	head, err := l.Block(ctx, l.Directory.ID)
	if err != nil {
		return nil, err
	}
	batches := make([]branch.Batch, len(all))
	for i, a := range all {
		if err := a.Put(w); err != nil {
			return nil, err
		}
		batches[i] = a.Batch
	}
	block, refused, err := l.SealDirectory(ctx, w, head, batches, r.Now(), sealer)
	if err != nil || block.ID.IsZero() {
		return refused, err
	}
	next := r.Config()
	next.Head = block.ID
	c.Config = &next
	return refused, fenceRevokedSealers(ctx, c, sealer)
}

// Govern applies a signed change in an owner-run repository. It refuses to change the owner's key or to found
// a network: the owner must do that in the repository's own folder.
func (v Service) Govern(ctx context.Context, s mempool.Submission) (DirectoryChangeResult, error) {
	r := v.repo
	a, err := mempool.ReadBatch(ctx, r, s)
	if err != nil {
		return DirectoryChangeResult{}, fmt.Errorf("directory: %w", err)
	}
	if err := r.RefreshConfig(); err != nil {
		return DirectoryChangeResult{}, err
	}
	if !r.Capabilities().DecidesAlone {
		return DirectoryChangeResult{}, plumbing.ErrDelegated
	}
	err = r.Update(ctx, plumbing.DirectoryOp, func(c *plumbing.Change) error {
		if _, done, err := v.DirectoryDecided(ctx, s); done || err != nil {
			return err // a retry after the first response was lost
		}
		refused, err := SealDirectory(ctx, c, []*branch.AcceptedBatch{a})
		if err == nil {
			err = permissionError(refused[0], a.Batch.Author)
		}
		if err != nil {
			return err
		}
		before := c.Ledger.Directory
		after, err := r.Directories.At(ctx, c.Writer, c.Config.Head)
		if err == nil && (after.Owner.Key != before.Owner.Key || after.Network() != nil) {
			err = hint.With(fmt.Errorf("directory: %w: the owner's key and the network can only be changed in the repository's own folder",
				plumbing.ErrNotPermitted), "run the command on the machine that has the repository, in its folder")
		}
		if err != nil {
			return err
		}
		if err := checkAdministered(ctx, c, a.Batch.Author.Key); err != nil {
			return err
		}
		if _, _, before := before.SharedAddress(); before {
			return nil
		}
		if at, names, shared := after.SharedAddress(); shared {
			return hint.With(fmt.Errorf("address %s: %w: both %s and %s use it", at, directory.ErrBadChange, names[0], names[1]),
				"give each of them an address of its own; aergo directory show lists the addresses, and aergo directory add changes them")
		}
		return nil
	})
	if err != nil {
		return DirectoryChangeResult{}, err
	}
	out, _, err := v.DirectoryDecided(ctx, s)
	return out, err
}
