package proposal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"aergo/branch"
	"aergo/branch/approval"
	"aergo/consensus/directory"
	"aergo/merge"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// State is the stage of a proposal's life cycle.
type State string

// The states of a proposal.
const (
	IsOpen   State = "open"
	IsMerged State = "merged"
	IsClosed State = "closed"
)

// Proposal is the current state of a proposal, derived from the signed actions that people have taken on it
// and from the heads of its two branches.
type Proposal struct {
	Number          uint64
	Title           string
	Author          string
	State           State
	From, Into      ref.Name
	Head, Base      object.Hash // the change leads from Base to Head; frozen once the proposal ends
	Block           object.Hash // the block that its merge produced; zero if it was merged by other means
	StandsFor       object.Hash // set if a history lists Head by another hash; see Commit
	Opened, Changed time.Time
	Comments        int
	Statuses        []Status `json:",omitempty"` // of Head, sorted by name

	// The remaining fields are set while the proposal is open.

	Needed    int      // number of approvals that Into requires
	Approved  []string // people whose approvals of Head count
	Lacking   []string // identities and roles named by the rule that have not approved
	Objecting []string // eligible reviewers who have requested changes to Head
	Strangers bool     // see approval.Tally
	Waits     string   // why it cannot be merged yet; empty if only conflicts could prevent that
}

// Commit returns the hash by which a history lists the proposal's head.
func (p *Proposal) Commit() object.Hash { return cmp.Or(p.StandsFor, p.Head) }

// Query says which proposals to list.
type Query struct {
	Remote string // the remote whose proposals to list, as of the last fetch; empty for local ones
	All    bool   // include merged and closed proposals
	Before uint64 // list only lower numbers; 0 for no limit
	Limit  int    // 0 for no limit
	// TriesMerges tries the merge of each proposal that seems ready, so that Waits also names its conflicts.
	TriesMerges bool `json:",omitempty"`
}

// Proposals lists proposals, newest first. Its cost is proportional to the number listed, and to the changes
// that the open ones would merge.
func (v Service) Proposals(ctx context.Context, q Query) ([]Proposal, error) {
	at, err := originOf(ctx, v.in, q.Remote)
	if err != nil {
		return nil, err
	}
	numbers, err := at.log.listNumbers(ctx, q)
	if err != nil {
		return nil, err
	}

	var out []Proposal
	for _, n := range numbers {
		if q.Before > 0 && n >= q.Before {
			continue
		}
		p, err := at.readProposal(ctx, n)
		if err != nil {
			return nil, err
		}
		confirm := at.confirmApprovals
		if q.TriesMerges && p.plan != nil && p.Waits == "" {
			confirm = at.confirmReady
		}
		if err := confirm(ctx, p); err != nil {
			return nil, err
		}
		if q.All || p.State == IsOpen {
			out = append(out, p.Proposal)
		}
		if q.Limit > 0 && len(out) == q.Limit {
			break
		}
	}
	return out, nil
}

// FindOpen returns the number of an open proposal from or into a branch, or 0 if there is none. Such a branch
// must keep its name, or the proposal could not be merged.
func FindOpen(ctx context.Context, r *plumbing.Repository, name ref.Name) (uint64, error) {
	at, err := originOf(ctx, r, "")
	if err != nil {
		return 0, err
	}
	return at.findOpen(ctx, name, 0)
}

// findOpen is like FindOpen, but ignores the proposal with the number except.
func (o *origin) findOpen(ctx context.Context, name ref.Name, except uint64) (uint64, error) {
	open, err := o.listOpen(ctx, func(e *Event) bool { return e.Number != except && (e.From == name || e.Into == name) })
	if len(open) == 0 {
		return 0, err
	}
	return open[0].Number, nil
}

// listOpen returns the open proposals whose opening event is wanted, newest first.
func (o *origin) listOpen(ctx context.Context, isWanted func(opened *Event) bool) (open []*proposalState, _ error) {
	numbers, err := o.log.openNumbers(ctx)
	if err != nil {
		return nil, err
	}

	for _, number := range numbers {
		events, err := o.log.events(ctx, number)
		if err != nil {
			return nil, err
		}
		if !isWanted(&events[0]) {
			continue
		}

		p, err := o.readProposal(ctx, number) // its branch may have been merged by other means
		if err != nil {
			return nil, err
		}
		if p.State == IsOpen {
			open = append(open, p)
		}
	}
	return open, nil
}

// origin is a local view of the repository that holds the proposals: this repository itself, or a remote.
type origin struct {
	repo      *plumbing.Repository
	remote    ref.Name // empty for this repository
	ledger    *branch.Ledger
	directory *directory.Directory // the newest locally known Directory of the origin
	log       eventLog
}

func originOf(ctx context.Context, r *plumbing.Repository, remote string) (*origin, error) {
	if err := r.RefreshConfig(); err != nil {
		return nil, err
	}
	at := &origin{repo: r, remote: ref.Name(remote)}
	b, has, err := at.branch(ctx, Branch)
	if err != nil {
		return nil, err
	}
	if at.ledger, err = r.Ledger(ctx); err != nil {
		return nil, err
	}

	l := at.ledger
	at.directory = l.Directory
	if remote != "" && l.Directory.Source() != nil {
		at.directory = l.Directory.Source()
	}
	if !has {
		return at, nil
	}

	head, err := l.Block(ctx, b.Head)
	if err != nil {
		return nil, err
	}
	at.log.tree = new(l.State(head))
	if remote == "" {
		return at, nil
	}

	cited, err := l.DirectoryAt(ctx, head.Directory)
	if err == nil && (cited.Genesis != at.directory.Genesis || cited.Height > at.directory.Height) {
		at.directory = cited
	}
	return at, err
}

// branch returns the named branch of the repository that holds the proposals, and false if there is no such
// branch.
func (o *origin) branch(ctx context.Context, name ref.Name) (b ref.Branch, has bool, err error) {
	if o.remote == "" {
		b, err = o.repo.Refs.Branch(ctx, name)
	} else {
		var seen ref.RemoteBranch
		seen, err = o.repo.Refs.RemoteBranch(ctx, o.remote, name)
		b = ref.Branch{Name: name, ID: seen.ID, Root: seen.Root, Head: seen.Head}
	}
	return b, err == nil, plumbing.Ignore(err, ref.ErrNotFound)
}

// requireBranch is like branch, but fails with ref.ErrNotFound if the branch is missing or is the branch of
// proposals.
func (o *origin) requireBranch(ctx context.Context, name ref.Name) (ref.Branch, error) {
	b, has, err := o.branch(ctx, name)
	if err == nil && (!has || name == Branch) {
		err = fmt.Errorf("branch %s: %w", name, ref.ErrNotFound)
	}
	return b, err
}

// planMerge returns the plan for merging the head source into the head target.
func (o *origin) planMerge(ctx context.Context, target, source object.Hash) (*merge.Plan, error) {
	into, from, err := o.ledger.BlockPair(ctx, target, source)
	if err != nil {
		return nil, err
	}
	return merge.NewPlan(ctx, o.ledger.Chain, into, from)
}

// proposalState is a proposal together with the data from which it was derived.
type proposalState struct {
	Proposal
	events    []Event
	target    ref.Branch  // zero unless the proposal is open and both branches exist
	plan      *merge.Plan // nil if target is zero
	tally     *approval.Tally
	approvals []approval.Approval // the approvals that count
	required  []string            // the statuses that target requires
	overtaker ref.Name            // see findOvertaker
	// decided has the signers of all batches that the merge would decide, once it has been tried. Beyond
	// those of the plan, these are the batches of the target that it would discard or apply again.
	decided []directory.Key
}

// readProposal returns the current state of a proposal.
func (o *origin) readProposal(ctx context.Context, number uint64) (*proposalState, error) {
	events, err := o.log.events(ctx, number)
	if err != nil {
		return nil, err
	}

	first := &events[0]
	p := &proposalState{events: events, Proposal: Proposal{
		Number: number, Title: first.Title, Author: first.Name, From: first.From, Into: first.Into, Opened: first.Time,
	}}
	for i := range events {
		p.applyEvent(&events[i])
	}
	if p.State == IsOpen {
		err = o.updateHeads(ctx, p)
	}
	if err != nil {
		return nil, fmt.Errorf("proposal %d: %w", number, err)
	}

	o.countReviews(p)
	p.StandsFor = o.standsFor(ctx, p.Head)
	return p, nil
}

// standsFor returns the commit with the same data that a history lists in place of a head, or zero. A remote
// wraps a pushed commit in a merge of its own, which people never see.
func (o *origin) standsFor(ctx context.Context, head object.Hash) object.Hash {
	if shown := o.repo.CommitID(ctx, head); shown != head {
		return shown
	}
	return object.Hash{}
}

// applyEvent updates the proposal with its next event.
func (p *proposalState) applyEvent(e *Event) {
	p.Changed = e.Time
	switch e.Kind {
	case Comment:
		p.Comments++
	case RemoveComment:
		if removed := p.findComment(e.Title); removed != nil {
			removed.IsRemoved = true
			p.Comments--
		}
	case Open, Reopen:
		p.State, p.Head, p.Base = IsOpen, e.Head, e.Base
	case Close:
		p.State, p.Head, p.Base = IsClosed, e.Head, e.Base
	case Merge:
		p.State, p.Head, p.Base, p.Block = IsMerged, e.Head, e.Base, e.Block
	}
}

// findComment returns the comment at a place among the events, or nil if there is none or it was removed.
func (p *proposalState) findComment(place string) *Event {
	i, _ := strconv.ParseUint(place, 10, 31) // a bad place gives 0, the opening event, or one beyond the last
	if int(i) >= len(p.events) || p.events[i].Kind != Comment || p.events[i].IsRemoved {
		return nil
	}
	return &p.events[i]
}

// updateHeads updates a proposal from the current heads of its branches. It is for proposals that no [Act]
// has closed or merged.
func (o *origin) updateHeads(ctx context.Context, p *proposalState) error {
	source, hasSource, err := o.branch(ctx, p.From)
	target, _, failed := o.branch(ctx, p.Into)
	if err = errors.Join(err, failed); err != nil {
		return err
	}
	if target.ID != p.events[0].Target {
		p.Waits = fmt.Sprintf("branch %s was deleted", p.Into)
		return nil
	}

	// A user may have merged the branch manually, and then deleted it.
	isIn, err := o.repo.IsAncestor(ctx, p.Head, target.Head)
	if err == nil && isIn && hasSource {
		isIn, err = o.hasAllChanges(ctx, target.Head, source.Head)
	}
	if hasSource {
		p.Head = source.Head
	}
	switch {
	case err != nil:
		return err
	case isIn:
		p.State = IsMerged
		return nil
	case !hasSource:
		p.Waits = fmt.Sprintf("branch %s is gone", p.From)
		return nil
	}

	p.plan, err = o.planMerge(ctx, target.Head, source.Head)
	if o.remote != "" && errors.Is(err, plumbing.ErrBeyond) { // approvals count only if their signers are no authors
		p.plan, p.Waits = nil, "this shallow clone lacks its commits; to count its approvals, run aergo fetch --unshallow"
		return nil
	}
	if err != nil {
		return err
	}
	p.target, p.Base = target, mergeBase(p.plan)
	if pushed := time.UnixMilli(int64(p.plan.Source.TimeMillis)); pushed.After(p.Changed) {
		p.Changed = pushed.UTC()
	}
	if p.required, err = o.readRequired(ctx, o.directory.ProtectionOf(target.ID)); err != nil {
		return err
	}
	p.overtaker, err = o.findOvertaker(ctx, p)
	return err
}

// hasAllChanges reports whether target contains source, apart from empty blocks at the end of source.
// Revoking a key adds such a block to every branch.
func (o *origin) hasAllChanges(ctx context.Context, target, source object.Hash) (bool, error) {
	b, err := o.ledger.Block(ctx, source)
	for err == nil && !b.Parent.IsZero() && b.Absorbed.IsZero() {
		var parent branch.Block
		parent, err = o.ledger.Block(ctx, b.Parent)
		if err != nil || parent.Header.State != b.Header.State || parent.Header.Account != b.Header.Account {
			break
		}
		b = parent
	}
	if err != nil {
		return false, err
	}
	return o.repo.IsAncestor(ctx, b.ID, target)
}

// mergeBase returns the block that a source is compared with: the newest that both sides have.
func mergeBase(plan *merge.Plan) object.Hash {
	if len(plan.Bases) == 0 {
		return plan.Target.ID
	}
	return slices.MaxFunc(plan.Bases, func(a, b branch.Block) int { return cmp.Compare(a.TimeMillis, b.TimeMillis) }).ID
}

// countReviews tallies the last review of each person, and sets p.Waits if the proposal cannot be merged yet.
func (o *origin) countReviews(p *proposalState) {
	var verdicts []*Event
	for i := range p.events {
		if e := &p.events[i]; e.Kind == Approve || e.Kind == RequestChanges {
			verdicts = append(slices.DeleteFunc(verdicts, func(earlier *Event) bool { return earlier.Name == e.Name }), e)
			e.Stale = e.Head != p.Head
		}
	}
	if p.plan == nil {
		o.listStatuses(p)
		return
	}

	rule := directory.Protection{Branch: string(p.Into)}
	if set := o.directory.ProtectionOf(p.target.ID); set != nil {
		rule = *set
	}
	authors := []directory.Key{p.events[0].By}
	for i := range p.plan.Spans {
		authors = append(authors, p.plan.Spans[i].Batch.Author.Key)
	}
	ofPlan := approval.NewTally(o.directory, rule, o.repo.Now(), authors)
	p.tally = approval.NewTally(o.directory, rule, o.repo.Now(), slices.Concat(authors, p.decided))
	p.approvals, p.Objecting, p.Waits = nil, nil, ""

	var affected []string // they cannot approve a merge that decides their work, but they can object to it
	for _, e := range verdicts {
		if e.Stale || e.Target != p.target.ID || !o.verifyEvent(e) {
			continue
		}
		e.Weight = ofPlan.Weigh(e.By)
		if e.Weight != approval.Counts {
			continue
		}
		if e.Kind == RequestChanges {
			p.Objecting = append(p.Objecting, e.Name)
			continue
		}

		e.Weight = p.tally.Add(e.By)
		if e.Weight == approval.Counts {
			p.approvals = append(p.approvals, e.approval())
		} else {
			e.IsAffected, affected = true, append(affected, e.Name)
		}
	}

	p.Needed, p.Approved, p.Lacking, p.Strangers = p.tally.Needed, p.tally.Approved, p.tally.Lacking, p.tally.Strangers
	switch revoked := o.findRevoked(p); {
	case p.plan.UpToDate:
		p.Waits = "it has no changes to merge"
	case revoked != "":
		p.Waits = fmt.Sprintf("the key of %s is revoked, so no merge applies their changes; "+
			"close it, and propose those that you trust in your own name", revoked)
	case p.overtaker != "":
		p.Waits = fmt.Sprintf("it lacks the newest commits of branch %s; %s must propose that branch again", p.overtaker, p.Author)
	case len(p.Objecting) > 0:
		p.Waits = "changes requested by " + approval.FormatSubjects(p.Objecting)
	case !p.tally.Met() && len(affected) > 0:
		p.Waits = fmt.Sprintf("%s; %s cannot approve, since the merge would discard or restore their work",
			p.tally, approval.FormatSubjects(affected))
	case !p.tally.Met():
		p.Waits = p.tally.String()
	}
	o.listStatuses(p)
}

// findRevoked returns the holder of a revoked key that has signed changes of p, or "". If they were pushed
// after the revocation, the proposal's branch has excluded them already. They block the merge all the same,
// and their proposer's clone has no conflict to resolve.
func (o *origin) findRevoked(p *proposalState) string {
	for _, s := range p.plan.Spans {
		isUnsettled := !s.Decided || s.Verdict == object.VerdictExcluded
		if isUnsettled && o.directory.KeyState(s.Batch.Actor()) == directory.Revoked {
			return o.directory.PersonOf(s.Batch.Actor())
		}
	}
	return ""
}

// FindSigners returns the keys that have signed the changes of open proposals, each with the number of one.
// Such a proposal cannot be merged once the key is revoked.
func FindSigners(ctx context.Context, r *plumbing.Repository) (map[key.Public]uint64, error) {
	at, err := originOf(ctx, r, "")
	if err != nil {
		return nil, err
	}
	open, err := at.listOpen(ctx, func(*Event) bool { return true })
	signers := map[key.Public]uint64{}
	for _, p := range open {
		if p.plan == nil {
			continue
		}
		for _, s := range p.plan.Spans {
			if !s.Decided {
				signers[s.Batch.Actor()] = p.Number
			}
		}
	}
	return signers, err
}

// verifyEvent reports whether the signatures of an event are valid. For an approval it checks only the
// approval's own signature, which stays valid if the text is erased.
func (o *origin) verifyEvent(e *Event) bool {
	l := o.ledger
	if e.Kind == Approve {
		return approval.Subject{Lineage: l.Directory.Lineage, Branch: e.Target, Head: e.Head}.Verify(l.Keys, e.approval()) == nil
	}
	return e.signed().verify(l.Keys, l.Directory.Lineage) == nil
}
