package proposal

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/ops/access"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
)

// A proposal's head is the head of its source branch. A clone that proposes a branch which it has pushed
// names that branch as the source, and nothing more is needed. Any other branch goes to a personal copy, such
// as ben+dearer for dearer. If dearer is pushed later, the remote has two branches, and the copy must not
// fall behind: Push updates it, and a proposal whose copy has missed commits of its author is not merged.

// IsCopyOf reports whether the source of p is the personal branch to which a clone has pushed its branch of
// the given name, as ben+master and ben+master+2 are for master.
func (p *Proposal) IsCopyOf(name ref.Name) bool {
	return slices.Contains(originalsOf(p.From, p.Author), name)
}

// originalsOf returns the names of the branches whose personal copy may be called from.
func originalsOf(from ref.Name, author string) (names []ref.Name) {
	name, isPersonal := strings.CutPrefix(string(from), author+"+")
	if !isPersonal {
		return nil
	}

	suffix := regexp.MustCompile(`\+([0-9]+|[0-9a-f]{8})$`) // see origin.push
	for {
		names = append(names, ref.Name(name))
		at := suffix.FindStringIndex(name)
		if at == nil {
			return names
		}
		name = name[:at[0]]
	}
}

// Push is like remote.Push, and also brings the pushed commits to the open proposals of the branch. It knows
// the proposals as of the last fetch. The result lists them; a failure to update one does not fail the push.
//
// If the remote refuses the branch because it takes only proposals, the commits go to the open proposal of
// that branch, if there is one. The push still fails, and its error says so.
func Push(ctx context.Context, r *plumbing.Repository, req remote.PushRequest) (remote.PushResult, error) {
	RestoreRequired(ctx, r, req.Remote)
	out, err := remote.Push(ctx, r, req)
	if out.Remote != "" && (errors.Is(err, plumbing.ErrProtected) || errors.Is(err, plumbing.ErrNotPermitted)) {
		return out, divertToProposal(ctx, r, req, &out, err)
	}
	if err != nil {
		return out, err
	}
	if out.Remote == "" || out.Left != "" {
		return out, nil
	}

	out.Proposals, err = updateProposals(ctx, r, req, &out)
	if err != nil && !plumbing.IsLacking(err) { // a partial clone may have left out the proposals
		out.Proposals = append(out.Proposals, remote.UpdatedProposal{Failure: err.Error()})
	}
	return out, nil
}

// divertToProposal adds the commits of a refused push to the proposal that asks for the same merge. It
// returns the refusal, with what it has done.
func divertToProposal(ctx context.Context, r *plumbing.Repository, req remote.PushRequest, pushed *remote.PushResult, refusal error) error {
	local, err := req.LocalBranch(ctx, r)
	if err != nil {
		return refusal
	}
	at, p, _ := findContinued(ctx, r, local, pushed) // a failure shows when the user proposes, as the refusal advises
	if p == nil {
		return refusal
	}

	head := p.Head
	hasNews, err := at.hasNews(ctx, p, local)
	if hasNews {
		head, err = at.updateCopy(ctx, p, local)
	}
	if err != nil {
		return hint.With(fmt.Errorf("%w; proposal %d may lack your newest commits", refusal, p.Number), "run aergo propose to add them")
	}
	show := fmt.Sprintf("aergo proposals show %d shows what it still needs", p.Number)
	if head != p.Head {
		head = r.CommitID(ctx, head)
		return hint.With(fmt.Errorf("%w; your commits went to proposal %d instead, which is now at %s", refusal, p.Number, head.Short()), show)
	}
	return hint.With(fmt.Errorf("%w; your commits are in proposal %d", refusal, p.Number), show)
}

// findContinued returns the open proposal of the branch local for the target of a push, or nil.
func findContinued(
	ctx context.Context, r *plumbing.Repository, local ref.Branch, pushed *remote.PushResult,
) (*origin, *proposalState, error) {
	if _, err := r.Refs.RemoteBranch(ctx, pushed.Remote, Branch); err != nil {
		return nil, nil, err
	}
	signer, err := r.Signer(ctx, r.Opts.Identity)
	if err != nil {
		return nil, nil, err
	}
	if _, err := remote.Fetch(ctx, r, string(pushed.Remote), ""); err != nil { // the proposal may have ended
		return nil, nil, err
	}
	at, err := originOf(ctx, r, string(pushed.Remote))
	if err != nil {
		return nil, nil, err
	}
	open, err := at.listOpen(ctx, func(e *Event) bool { return e.Into == pushed.Branch })
	if err != nil {
		return nil, nil, err
	}

	for _, p := range open {
		if !p.IsCopyOf(local.Name) || p.Author != at.directory.PersonOf(signer.Identity.Key) {
			continue
		}
		continues, err := at.continuesProposal(ctx, p, local)
		if err != nil {
			return nil, nil, err
		}
		if continues {
			return at, p, nil
		}
	}
	return nil, nil, nil
}

// hasNews reports whether local has commits that neither p nor its target has. Those that it has only pulled
// from the target are no reason for a new head, which would make the approvals stale.
func (o *origin) hasNews(ctx context.Context, p *proposalState, local ref.Branch) (bool, error) {
	unmerged, err := o.listBrought(ctx, p.target.Head, local.Head)
	if err != nil {
		return false, err
	}
	unproposed, err := o.listBrought(ctx, p.Head, local.Head)
	for batch := range unproposed {
		if _, isNew := unmerged[batch]; isNew {
			return true, nil
		}
	}
	return false, err
}

func updateProposals(
	ctx context.Context, r *plumbing.Repository, req remote.PushRequest, pushed *remote.PushResult,
) (updated []remote.UpdatedProposal, _ error) {
	if _, err := r.Refs.RemoteBranch(ctx, pushed.Remote, Branch); err != nil {
		return nil, plumbing.Ignore(err, ref.ErrNotFound)
	}
	local, err := req.LocalBranch(ctx, r)
	if err != nil {
		return nil, err
	}
	at, err := originOf(ctx, r, string(pushed.Remote))
	if err != nil {
		return nil, err
	}
	isConcerned := func(opened *Event) bool { return concerns(opened, local.Name, pushed) }
	if known, err := at.listOpen(ctx, isConcerned); len(known) == 0 {
		return nil, err
	}

	if _, err := remote.Fetch(ctx, r, string(pushed.Remote), ""); err != nil { // they may have ended
		return nil, err
	}
	if at, err = originOf(ctx, r, string(pushed.Remote)); err != nil {
		return nil, err
	}
	open, err := at.listOpen(ctx, isConcerned)
	if err != nil {
		return nil, err
	}
	for _, p := range open {
		u := remote.UpdatedProposal{Number: p.Number, Branch: p.From, Head: p.Head}
		if p.From != pushed.Branch {
			if u.Head, err = at.updateCopy(ctx, p, local); err != nil {
				u.Failure = err.Error()
			} else if u.Head == p.Head {
				continue
			}
		}
		u.StandsFor = at.standsFor(ctx, u.Head)
		updated = append(updated, u)
	}
	return updated, nil
}

// concerns reports whether a push of the branch local has moved the source of a proposal, or may have left it
// behind.
func concerns(opened *Event, local ref.Name, pushed *remote.PushResult) bool {
	originals := originalsOf(opened.From, opened.Name)
	isCopy := slices.Contains(originals, pushed.Branch) || slices.Contains(originals, local)
	isLeftBehind := isCopy && opened.From != pushed.Branch && opened.Into != pushed.Branch && opened.Into != local
	return isLeftBehind || opened.From == pushed.Branch && !pushed.UpToDate
}

// updateCopy pushes local to the personal branch of p if it continues that proposal, and returns the
// proposal's head.
func (o *origin) updateCopy(ctx context.Context, p *proposalState, local ref.Branch) (object.Hash, error) {
	continues, err := o.continuesProposal(ctx, p, local)
	if err != nil {
		return p.Head, err
	}
	if !continues {
		return p.Head, nil
	}
	isNeedless, err := o.hasWorkOf(ctx, p.Head, local.Head)
	if err != nil {
		return p.Head, err
	}
	if isNeedless { // a new head would make the approvals stale
		return p.Head, nil
	}

	pushed, err := remote.Push(ctx, o.repo, remote.PushRequest{Remote: string(o.remote), Branch: p.From, From: local.Name})
	pushed.Rights.Note(o.repo, o.remote)
	if err != nil {
		return p.Head, err
	}
	if pushed.Left != "" {
		return p.Head, fmt.Errorf("the push is waiting as %s", pushed.Left)
	}
	return pushed.Block, nil
}

// continuesProposal reports whether the commits of local belong to p. For its author they do if aergo propose
// would add them. Anyone else must have built on all of the proposal.
func (o *origin) continuesProposal(ctx context.Context, p *proposalState, local ref.Branch) (bool, error) {
	signer, err := o.repo.Signer(ctx, o.repo.Opts.Identity)
	if err != nil {
		return false, plumbing.Ignore(err, key.ErrNoKey)
	}
	target, hasTarget, err := o.branch(ctx, p.Into)
	if err != nil {
		return false, err
	}
	if !hasTarget {
		return false, nil
	}

	if o.directory.PersonOf(signer.Identity.Key) == p.Author {
		fits, isOpen, err := o.acceptsPush(ctx, p.From, local, target)
		return fits && isOpen, err
	}
	if p.plan == nil || len(p.plan.Spans) == 0 || !o.mayPush(signer.Identity.Key, p.From) {
		return false, nil
	}
	lacking, err := o.listBrought(ctx, local.Head, p.Head)
	return len(lacking) == 0, err
}

func (o *origin) mayPush(k directory.Key, to ref.Name) bool {
	return access.Allows(o.directory, k, access.Push, to, o.repo.Now())
}

// hasWorkOf reports whether head has all transactions and decisions of other. Two heads that differ only by
// the merges of pushes have each other's work.
func (o *origin) hasWorkOf(ctx context.Context, head, other object.Hash) (bool, error) {
	plan, err := o.planMerge(ctx, head, other)
	if err != nil {
		return false, err
	}
	return plan.UpToDate || len(plan.Spans) == 0 && plan.Target.Header.State == plan.Source.Header.State, nil
}

// listBrought returns the batches that a merge of source into target would bring, each with its signer.
func (o *origin) listBrought(ctx context.Context, target, source object.Hash) (map[object.Hash]directory.Key, error) {
	plan, err := o.planMerge(ctx, target, source)
	if err != nil {
		return nil, err
	}
	signers := map[object.Hash]directory.Key{}
	for i := range plan.Spans {
		signers[plan.Spans[i].Batch.ID] = plan.Spans[i].Batch.Author.Key
	}
	return signers, nil
}

// findOvertaker returns the branch of which the source of p is a copy, if that has all of the proposal and
// further commits of its author. An earlier release leaves it so, and so does a clone that has not fetched
// the proposal. It returns "" if there is no such branch.
func (o *origin) findOvertaker(ctx context.Context, p *proposalState) (ref.Name, error) {
	for _, name := range originalsOf(p.From, p.Author) {
		if name == p.Into || name.Check() != nil || len(p.plan.Spans) == 0 {
			continue
		}
		isAhead, err := o.hasFurtherCommits(ctx, p, name)
		if err != nil && !plumbing.IsLacking(err) {
			return "", err
		}
		if isAhead {
			return name, nil
		}
	}
	return "", nil
}

func (o *origin) hasFurtherCommits(ctx context.Context, p *proposalState, name ref.Name) (bool, error) {
	b, err := o.requireBranch(ctx, name)
	if err != nil {
		return false, plumbing.Ignore(err, ref.ErrNotFound)
	}
	unmerged, err := o.listBrought(ctx, p.target.Head, b.Head)
	if err != nil {
		return false, err
	}

	proposed := map[object.Hash]bool{}
	for i := range p.plan.Spans {
		id := p.plan.Spans[i].Batch.ID
		if _, has := unmerged[id]; !has {
			return false, nil
		}
		proposed[id] = true
	}
	for id, signer := range unmerged {
		if !proposed[id] && o.directory.PersonOf(signer) == p.Author {
			return true, nil
		}
	}
	return false, nil
}

// takesOriginal reports whether the remote's branch with the name of source is the one to propose, in place
// of a personal copy. That is so if who has proposed it already, which isOpen reports, or if it has just the
// work of source.
func (o *origin) takesOriginal(ctx context.Context, who *directory.Identity, source, target ref.Branch) (takes, isOpen bool, _ error) {
	b, err := o.requireBranch(ctx, source.Name)
	if err != nil {
		return false, false, plumbing.Ignore(err, ref.ErrNotFound)
	}
	if b.Name == target.Name || o.directory.ProtectionOf(b.ID) != nil || !o.mayPush(who.Key, b.Name) {
		return false, false, nil
	}

	number, err := o.log.readNumber(ctx, tableWaiting, rowkey.Text(string(b.Name)))
	if err != nil {
		return false, false, err
	}
	if number > 0 {
		p, err := o.readProposal(ctx, number)
		if err != nil {
			return false, false, err
		}
		isOpen = p.State == IsOpen && p.Into == target.Name && p.Author == who.Name
		return isOpen, isOpen, nil
	}

	isPushed, err := o.hasWorkOf(ctx, b.Head, source.Head)
	isPulled, failed := o.hasWorkOf(ctx, source.Head, b.Head)
	if err = errors.Join(err, failed); plumbing.IsLacking(err) { // a shallow clone has its own commits in full
		return false, false, nil
	}
	return isPushed && isPulled, false, err
}
