package admin

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/consensus/directory"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/repo/ref"
)

// ErrPending says that a network's founding delegates cannot be installed because the branch has uncommitted
// changes.
var ErrPending = problem.New("founding.pending", "there are uncommitted changes")

// FoundNetwork hands a repository over to a network of delegates, with the owner as one of them. From then on
// only blocks of the delegates' daemons change its branches.
func (v Service) FoundNetwork(ctx context.Context, req FoundRequest) (DirectoryChangeResult, error) {
	d, err := v.repo.CurrentDirectory(ctx)
	if err != nil {
		return DirectoryChangeResult{}, err
	}
	change := req.Change(OwnerOf(d))
	change.As = v.repo.Config().Owner // only the owner's key can make the anchor of the owner's candidacy
	return ChangeDirectoryAndFound(ctx, v.repo, change)
}

// ChangeDirectoryAndFound is like ChangeDirectory. For a change that founds a network, it also checks the
// governor. If the ledger was set up from a founding file, it applies that file's instructions about the
// founding delegates to the checked-out branch. The branch and the Directory are updated in one operation,
// since afterwards only the network can make a commit.
func ChangeDirectoryAndFound(ctx context.Context, r *plumbing.Repository, req DirectoryChange) (out DirectoryChangeResult, err error) {
	at := slices.IndexFunc(req.Changes, func(c directory.Change) bool { return c.Found != nil })
	if at < 0 {
		return ChangeDirectory(ctx, r, req)
	}
	d, err := r.CurrentDirectory(ctx)
	if err != nil {
		return out, err
	}
	req.Changes = keepRights(d, req.Changes)

	file := &FoundingFile{}
	if d.Upstream == nil { // a clone inherits the original's founders, if any
		if file, err = ParseFoundingFile(d.FoundingFile()); err != nil {
			return out, err
		}
	}
	governor := req.Changes[at].Found.Governor
	if d.Network() != nil || file.Text == "" && governor == "" {
		return ChangeDirectory(ctx, r, req)
	}

	founders := []string{d.Owner.Name}
	for _, c := range req.Changes {
		if c.Candidate != nil && c.Candidate.Name != "" && !slices.Contains(founders, c.Candidate.Name) {
			founders = append(founders, c.Candidate.Name)
		}
	}
	req.Changes = slices.Concat(req.Changes, file.founderGrants(founders))

	err = updateByDraft(ctx, r, func(draft *plumbing.Repository) (err error) {
		if err := file.callForNetwork(ctx, draft, founders, req.Changes[at].Found.Seats); err != nil {
			return err
		}
		if err := commit(ctx, draft, "Seat the founders "+strings.Join(founders, ", ")); err != nil {
			return err
		}
		if err := checkGovernor(ctx, draft, governor); err != nil {
			return err
		}
		out, err = ChangeDirectory(ctx, draft, req)
		return err
	})
	return out, err
}

// keepRights adjusts the changes that found a network so that a delegate who is already in the Directory
// keeps their roles, their validity, and any permission above read.
func keepRights(d *directory.Directory, changes []directory.Change) (kept []directory.Change) {
	for _, c := range changes {
		if g := c.Grant; g != nil && g.May == directory.Read && slices.ContainsFunc(d.Grants(), func(has directory.Grant) bool {
			return has.Subject == g.Subject && has.Pattern == g.Pattern
		}) {
			continue
		}
		if c.Add != nil && d.Identity(c.Add.Name) != nil {
			next, known := *c.Add, d.Identity(c.Add.Name)
			next.Since, next.Until = cmp.Or(next.Since, known.Since), cmp.Or(next.Until, known.Until)
			if len(next.Roles) == 0 {
				next.Roles = known.Roles
			}
			c.Add = &next
		}
		kept = append(kept, c)
	}
	return kept
}

// updateByDraft calls the parameter found with a scratch repository, which is an overlay of r that has only
// the checked-out branch. It then copies the scratch repository's branch and Directory to r in one change.
func updateByDraft(ctx context.Context, r *plumbing.Repository, found func(draft *plumbing.Repository) error) error {
	return r.Update(ctx, plumbing.DirectoryOp, func(c *plumbing.Change) error {
		before, err := r.CurrentBranch(ctx)
		if err != nil {
			return err
		}
		draft, err := r.OverlayBranch(ctx, before)
		if err != nil {
			return err
		}
		if err := found(draft); err != nil {
			return err
		}

		after, err := draft.CurrentBranch(ctx)
		if err != nil {
			return err
		}
		if after != before {
			if err := checkNothingPending(ctx, r, before); err != nil {
				return err
			}
			c.SetBranch(before, after)
		}
		next, err := r.FreshConfig()
		next.Head = draft.Config().Head
		next.Network = true
		c.Config = &next
		return err
	})
}

func checkNothingPending(ctx context.Context, r *plumbing.Repository, b ref.Branch) error {
	contents, err := r.LoadPending(ctx, b)
	if err == nil && plumbing.PendingIn(contents) != nil {
		err = fmt.Errorf("cannot seat the founders: %w on %s", ErrPending, b.Name)
	}
	return err
}
