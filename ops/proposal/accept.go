package proposal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"aergo/branch"
	"aergo/branch/approval"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/ops/access"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/mempool"
	"aergo/ops/merging"
	"aergo/ops/plumbing"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

// Accept validates a signed [Act], carries it out and records it, as one operation. The act is passed as a
// submission to the branch of proposals. The signer's permissions apply, not the caller's. A repeated act
// changes nothing. If delegates run the repository, the caller must run Accept during a node's turn to
// produce blocks.
//
// The error wraps plumbing.ErrNotPermitted, branch.ErrUpgrade, key.ErrBadSignature, or an error of this
// package.
func Accept(ctx context.Context, r *plumbing.Repository, s mempool.Submission) (mempool.SubmitResult, error) {
	act, err := decodeAct(s)
	if err != nil {
		return mempool.SubmitResult{}, err
	}

	out := mempool.SubmitResult{Branch: s.Branch, Batch: act.id(), State: mempool.SubmissionSealed}
	err = r.Update(ctx, "proposal", func(c *plumbing.Change) error {
		c.Repeatable = true
		block, err := accept(ctx, c, act)
		out.Block = block.ID
		return err
	})
	if err == nil && act.Kind == Open && !out.Block.IsZero() && !r.Capabilities().AwaitsFinality {
		_ = crypt.Stored(r.FS).Remove(plumbing.SkipsNumbersFile) // mostly there is none; one that stays only skips again
	}
	return out, err
}

// acceptJob holds the state of Accept while it validates and records one action on a proposal (an [Act]).
type acceptJob struct {
	*origin
	change       *plumbing.Change
	event        Event
	transactions [][]table.Spec
}

func accept(ctx context.Context, c *plumbing.Change, act Act) (branch.Block, error) {
	l, _, err := c.Begin(ctx)
	if err == nil {
		err = act.verify(l.Keys, l.Directory.Lineage)
	}
	if err != nil {
		return branch.Block{}, err
	}
	at, err := originOf(ctx, c.Repo, "")
	if err != nil {
		return branch.Block{}, err
	}

	id := act.id()
	if number, err := at.log.readNumber(ctx, tableSeen, rowkey.Bytes(id[:])); err != nil || number > 0 {
		return branch.Block{}, err
	}
	who, err := at.findMember(act.By)
	if err != nil {
		return branch.Block{}, err
	}

	a := &acceptJob{origin: at, change: c, event: Event{Act: act, Name: who.Name, Time: exchange.TimeOf(c.Repo.Now())}}
	do := a.addToProposal
	switch act.Kind {
	case Open:
		do = a.openProposal
	case Require:
		do = a.require
	}
	target, err := do(ctx)
	if err != nil {
		return branch.Block{}, err
	}
	return appendBlock(ctx, c, target, fmt.Sprintf("Proposal %d: %s, by %s", a.event.Number, act.Kind, who.Name), a.transactions)
}

// findMember returns the identity that holds key k in the Directory of the repository that holds the
// proposals. It fails if the key has no read access.
func (o *origin) findMember(k directory.Key) (*directory.Identity, error) {
	who := o.directory.Member(k, o.repo.Now())
	if who == nil {
		return nil, plumbing.WithGrantHint("propose",
			fmt.Errorf("proposals: %w: key %x has no read access to the repository", plumbing.ErrNotPermitted, k[:4]))
	}
	return who, nil
}

// authorize fails unless the event's signer may perform an action on a branch.
func (a *acceptJob) authorize(action access.Action, on ref.Name) error {
	return access.Authorize(a.directory, access.HolderOf(a.event.By), action, on, a.repo.Now)
}

func refusedf(number uint64, format string, args ...any) error {
	return hint.With(fmt.Errorf("proposal %d: %w: %s", number, ErrRefused, fmt.Sprintf(format, args...)),
		fmt.Sprintf("aergo proposals show %d shows its state, and what to do next", number))
}

// countSkipped returns how many numbers the proposal after last leaves out. The first after a restore skips
// those that may have been issued since the backup, which mail and commit messages still name. Nothing
// remembers earlier restores, so the count grows faster than proposals are made: by one in each second.
func (a *acceptJob) countSkipped(ctx context.Context, last uint64) (uint64, error) {
	text, err := durable.ReadFile(crypt.Stored(a.repo.Base().FS), plumbing.SkipsNumbersFile, 64)
	if err != nil {
		return 0, plumbing.Ignore(err, fs.ErrNotExist)
	}
	made, err := time.Parse(time.RFC3339, string(text))
	if err != nil {
		return 0, hint.With(fmt.Errorf("%s: %w", plumbing.SkipsNumbersFile, err), "remove that file from the repository's folder")
	}

	// A node keeps the file, since its block may be rejected. Any node's later proposal has ended the gap.
	events, err := a.log.events(ctx, last)
	if err == nil && a.repo.Capabilities().AwaitsFinality && events[0].Time.Sub(made) >= time.Second {
		return 0, nil
	}
	return 1000 + uint64(max(0, a.event.Time.Sub(made)/time.Second)), plumbing.Ignore(err, ErrNotFound)
}

// openProposal creates a new proposal, and returns its target branch.
func (a *acceptJob) openProposal(ctx context.Context) (ref.Branch, error) {
	e := &a.event
	target, err := a.checkProposable(ctx, e.From, e.Into)
	if err != nil {
		return target, err
	}

	last, err := a.log.readNumber(ctx, tableLast, rowkey.Text(lastKey))
	if err != nil {
		return target, err
	}
	skipped, err := a.countSkipped(ctx, last)
	e.Number = last + skipped + 1
	a.transactions = append(a.transactions, appendEventSpecs(e, 0, e.From))
	return target, err
}

// checkProposable checks that a merge of the source branch (from) into the target branch (into) may be
// proposed, and sets a.event.Base to their merge base. It returns the target branch.
func (a *acceptJob) checkProposable(ctx context.Context, from, into ref.Name) (ref.Branch, error) {
	target, err := a.requireBranch(ctx, into)
	source, failed := a.requireBranch(ctx, from)
	if err != nil || failed != nil {
		return target, errors.Join(err, failed)
	}
	if err := a.authorize(access.Propose, into); err != nil {
		return target, err
	}
	if target.ID != a.event.Target || source.Head != a.event.Head {
		return target, hint.With(fmt.Errorf("%w: branch %s has changed in the meantime, or branch %s was replaced", ErrRefused, from, into),
			"run aergo propose again")
	}

	plan, err := a.planMerge(ctx, target.Head, source.Head)
	if err != nil {
		return target, err
	}
	if plan.UpToDate {
		return target, fmt.Errorf("propose: %w: %s already has all commits of %s", plumbing.ErrNothing, into, from)
	}
	a.event.Base = mergeBase(plan)
	return target, a.checkSourceUnused(ctx, from)
}

// checkSourceUnused fails if the branch is the source of a proposal that has not been recorded as closed or
// merged.
func (a *acceptJob) checkSourceUnused(ctx context.Context, from ref.Name) error {
	number, err := a.log.readNumber(ctx, tableWaiting, rowkey.Text(string(from)))
	if err != nil || number == 0 {
		return err
	}
	return refusedf(number, "it already proposes branch %s, including its new commits", from)
}

// addToProposal validates a user's action (an [Act]) on an existing proposal, carries it out, and queues the
// transaction that records it as an [Event]. It returns the proposal's target branch, for appendBlock.
func (a *acceptJob) addToProposal(ctx context.Context) (ref.Branch, error) {
	e := &a.event
	p, err := a.readProposal(ctx, e.Number)
	if err != nil {
		return ref.Branch{}, err
	}

	switch ends := e.Kind == Close || e.Kind == Merge; {
	case e.Target != p.events[0].Target:
		err = refusedf(e.Number, "the request was signed for another repository")
	case e.Kind == RemoveComment: // possible at the limit too, since each comment is removed only once
		err = a.checkCanRemove(p)
	case len(p.events) >= MaxActs && !ends:
		err = hint.With(fmt.Errorf("proposal %d: %w: it has %d comments and other events", e.Number, plumbing.ErrTooLarge, MaxActs),
			fmt.Sprintf("close it with aergo proposals close %d, and run aergo propose again", e.Number))
	case e.Kind == Comment:
	case e.Kind == Reopen:
		err = a.reopen(ctx, p)
	case p.State != IsOpen:
		err = refusedf(e.Number, "it is %s", p.State)
	case e.Head != p.Head:
		err = refusedf(e.Number, "it is now at commit %s, not %s; review it again", p.Commit().Short(), a.repo.CommitID(ctx, e.Head).Short())
	case e.Kind == Close:
		e.Base, err = p.Base, a.checkCanClose(p)
	case p.plan == nil:
		err = refusedf(e.Number, "%s", p.Waits)
	case e.Kind == Merge:
		err = a.merge(ctx, p)
	case e.Kind == Approve && p.tally.Weigh(e.By) == approval.Own:
		err = refusedf(e.Number, "%s proposed it or wrote part of it, in person or as a program, and so cannot approve it", e.Name)
	case e.Kind.IsStatus() && p.tally.Weigh(e.By) != approval.Counts: // like an approval, it can let a merge through
		err = cmp.Or(a.authorize(access.Write, p.Into), refusedf(e.Number, "%s is one of its authors, and so cannot report its status", e.Name))
	}

	a.transactions = append(a.transactions, appendEventSpecs(e, len(p.events), p.From))
	return p.target, err
}

// checkCanClose fails unless the signer may close or reopen a proposal: its author may, and so may anyone who
// could merge it.
func (a *acceptJob) checkCanClose(p *proposalState) error {
	if a.event.Name == p.Author {
		return nil
	}
	return a.authorize(access.Write, p.Into)
}

// checkCanRemove fails unless the signer has written the comment that they remove, or is an administrator.
func (a *acceptJob) checkCanRemove(p *proposalState) error {
	comment := p.findComment(a.event.Title)
	if comment == nil {
		return refusedf(p.Number, "it has no such comment, or that is removed already")
	}
	if comment.Name == a.event.Name {
		return nil
	}
	return a.authorize(access.Administer, p.Into)
}

func (a *acceptJob) reopen(ctx context.Context, p *proposalState) error {
	if p.State != IsClosed {
		return refusedf(p.Number, "it is %s", p.State)
	}
	if err := a.checkCanClose(p); err != nil {
		return err
	}
	_, err := a.checkProposable(ctx, p.From, p.Into)
	return err
}

// merge adds the merge to the change, with the valid approvals. It refuses a merge that would leave
// conflicts, since on a protected branch resolving them would take another proposal.
func (a *acceptJob) merge(ctx context.Context, p *proposalState) error {
	if err := a.authorize(access.Write, p.Into); err != nil {
		return err
	}
	if err := a.confirmApprovals(ctx, p); err != nil {
		return err
	}
	if p.Waits != "" {
		return refusedf(p.Number, "%s", p.Waits)
	}

	req := merging.Request{Message: mergeMessage(p, &a.event), Strict: true}
	req.Approvals, req.Forward = a.recordApprovals(p)
	merged, err := merging.MergeBlock(ctx, a.change, p.target, merging.Source{Block: p.plan.Source, IsProposed: true}, req)
	if reason, _ := p.describeRefusal(merged, err); reason != "" {
		return refusedf(p.Number, "%s", reason)
	}
	if err != nil {
		return err
	}
	if err := a.explainRefusal(ctx, p, merged.Block); err != nil {
		return err
	}

	a.event.Base, a.event.Block = p.Base, merged.Block
	return a.deleteSourceBranch(ctx, p)
}

// deleteSourceBranch deletes the source branch of a merged proposal if it was created for the proposal, like
// ben+master. It keeps a branch that is protected or checked out, has pending changes or submissions, or is
// used by another open proposal.
func (a *acceptJob) deleteSourceBranch(ctx context.Context, p *proposalState) error {
	r := a.repo
	source, err := a.requireBranch(ctx, p.From)
	if err != nil || !strings.HasPrefix(string(p.From), p.Author+"+") || a.directory.ProtectionOf(source.ID) != nil {
		return err
	}
	other, err := a.findOpen(ctx, p.From, p.Number)
	if err != nil || other != 0 {
		return err
	}
	r = r.Base() // pending changes are in the node's folder, not in the overlay

	head, err := r.Refs.Head(ctx)
	if err != nil || head.Branch == p.From {
		return err
	}
	pool, err := r.LoadPending(ctx, source)
	if err != nil || pool.Pending != nil {
		return err
	}
	inbox, err := r.Inbox(p.From).Load()
	if err == nil && len(inbox.Open) == 0 {
		a.change.SetBranch(source, ref.Branch{})
	}
	return err
}

// explainRefusal checks the block of a merge against the target's protection, and returns a readable error if
// it fails. That can happen although the approvals seemed sufficient: the merge rules may bring more
// transactions than the plan showed.
func (a *acceptJob) explainRefusal(ctx context.Context, p *proposalState, made object.Hash) error {
	if a.directory.ProtectionOf(p.target.ID) == nil {
		return nil
	}

	l := edit.WithWriter(a.ledger, a.change.Writer)
	block, err := l.Block(ctx, made)
	if err != nil {
		return err
	}
	if err = l.ProtectionChecker().CheckBlock(ctx, block, a.directory); errors.Is(err, branch.ErrInvalid) {
		return refusedf(p.Number, "%v", err)
	}
	return err
}

// mergeMessage leaves out the proposal's title, which can be erased, while a commit's message cannot.
func mergeMessage(p *proposalState, e *Event) string {
	message := fmt.Sprintf("Merge proposal %d from %s\n\nProposed by %s, merged by %s.", p.Number, p.From, p.Author, e.Name)
	if len(p.Approved) > 0 {
		message += " Approved by " + approval.FormatSubjects(p.Approved) + "."
	}
	if e.Text != "" {
		message += "\n\n" + e.Text
	}
	return message
}
