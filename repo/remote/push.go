package remote

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/merge"
	"aergo/repo/edit"
	"aergo/repo/exchange"
	"aergo/repo/explain"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/plumbing"
	"aergo/repo/ref"
	"aergo/repo/walk"
)

// lackingPushError returns the error of a push that needs objects that a partial clone lacks: this repository,
// if it is one, else the remote.
func lackingPushError(r *plumbing.Repository, err error) error {
	switch {
	case r.Lacking() == nil:
		return fmt.Errorf("remote: %w: %w", plumbing.ErrRemotePartial, err)
	case errors.Is(err, plumbing.ErrLeftOut):
		return fmt.Errorf("push: the remote lacks objects %w", plumbing.ErrLeftOut)
	}
	return fmt.Errorf("push: the remote lacks objects %w", plumbing.ErrBeyond)
}

// ofLaterVersion is in what aergo 0.1 says of a block whose rules it does not know: to it the block is invalid.
const ofLaterVersion = "is unknown to this version"

// What to do if the other side of a push cannot read its blocks, and if it is of an earlier edition.
const (
	hintTooNew      = "the block is sound, and the other side runs an earlier version of aergo: that has to be replaced first"
	hintNotUpgraded = "its owner, or each of its delegates, types aergo upgrade there, with version 0.3 or later; then push again"
)

// PushRequest says what to push, and how it is to be merged.
type PushRequest struct {
	Remote  string   // a remote's name, or a path; empty for "origin"
	Branch  ref.Name // there; empty for the name of the branch that is checked out
	Mode    object.Mode
	Strict  bool
	Message string
}

// Pushed is the result of a push. Merged is the remote's merge: Target is the remote's
// branch, Block its head afterwards.
type Pushed struct {
	exchange.Merged
	Remote     ref.Name // empty for a repository that is named by its path only
	Branch     ref.Name // there
	Created    bool     // the branch was not there before
	LocalMoved bool     // the local branch went forward to the merge that the remote made
	// Behind says why the answer could not be taken in here, though the remote has merged;
	// the next fetch tries again. It is nil if all went well.
	Behind    error
	Tags      []ref.Tag
	Conflicts []exchange.TagConflict
	Transfer  exchange.Transfer
	// Left is where the push waits in the remote for somebody who may merge it, as in ben/master; empty if it is merged.
	Left string
}

// Push asks a remote to merge what is checked out into a branch of its own. Only what is
// committed goes. When the remote's branch of the same name has all that ours has
// afterwards, ours goes forward to it: with a merge that was made for this push it takes the
// remote's verdicts, also where they differ. Otherwise, and where earlier decisions there
// overrule it, ours goes forward only if none of its verdicts is overturned.
func Push(ctx context.Context, r *plumbing.Repository, req PushRequest) (Pushed, error) {
	var out Pushed
	b, err := r.CurrentBranch(ctx)
	if err != nil {
		return out, err
	}
	if req.Branch == "" {
		req.Branch = b.Name
	}
	if err := req.Branch.Check(); err != nil {
		return out, err
	}
	if err := walk.EnsureExecuted(ctx, r); err != nil {
		return out, err
	}
	other, name, err := dial(ctx, r, req.Remote)
	if err != nil {
		return out, err
	}
	defer other.Close()
	home, err := other.Home(ctx)
	if err != nil {
		return out, fmt.Errorf("remote: %w", err)
	}
	if err := checkLineage(ctx, r, home); err != nil {
		return out, err
	}
	tags, err := r.Refs.Tags(ctx)
	if err != nil {
		return out, err
	}
	// Our lock is not held meanwhile: two repositories may push to each other.
	answer, err := other.Merge(ctx, offered{r}, exchange.RemoteMerge{
		Branch: req.Branch, Head: b.Head, Tags: tags, Mode: req.Mode, Strict: req.Strict, Message: req.Message,
	})
	out = Pushed{
		Merged: answer.Merged, Remote: name, Branch: req.Branch, Created: answer.Created,
		Tags: answer.Tags, Conflicts: answer.Refused, Transfer: answer.Transfer, Left: answer.Left,
	}
	if plumbing.IsLacking(err) {
		return out, lackingPushError(r, err)
	}
	if errors.Is(err, branch.ErrInvalid) && strings.Contains(err.Error(), ofLaterVersion) {
		err = hinted{err, hintTooNew}
	}
	if errors.Is(err, branch.ErrUpgrade) || branch.FaultOf(err) == branch.FaultLater && r.Config().Edition > directory.AutomaticEdition {
		err = hinted{err, hintNotUpgraded}
	}
	if errors.Is(err, edit.ErrConflict) && len(out.Cells) == 0 && r.Config().Edition >= branch.LawEdition {
		describeRefusal(ctx, r, other.Objects(), b.Head, answer.Branch, &out.Merged)
	}
	if err != nil {
		return out, fmt.Errorf("remote: %w", err)
	}
	if out.Left != "" {
		return out, nil
	}
	out.LocalMoved, out.Behind = takeAnswer(ctx, r, other, name, b, answer)
	if out.Behind == nil {
		explain.MarkPartial(ctx, r, &out.Merged)
		explain.CountOpen(ctx, r, &out.Merged, nil)
		explain.ReportPush(ctx, r, b.Head, out.LocalMoved, &out.Merged)
	}
	return out, nil
}

// describeRefusal adds to the answer of a strict push the cells that would be open, which the protocol does not
// carry: it tries the remote's merge here, and keeps nothing. If that fails the answer stays as it is.
func describeRefusal(ctx context.Context, r *plumbing.Repository, from exchange.Source, pushed object.Hash, theirs ref.Branch, m *exchange.Merged) {
	if theirs.Head.IsZero() || GatherOfEdition(ctx, r, from, theirs.Head) != nil {
		return
	}
	_ = UpdateReceived(ctx, r, "push", func(c *plumbing.Change) error {
		l, w, err := c.Begin(ctx)
		if err != nil {
			return err
		}
		rc := NewReceiver(r, l, w, from)
		if err := Admit(ctx, r, c, rc, theirs.Head); err != nil {
			return err
		}
		c.Ledger = rc.Ledger
		source, err := rc.Ledger.Block(ctx, pushed)
		if err != nil {
			return err
		}
		tried, _ := edit.MergeBlock(ctx, r, c, theirs, source, edit.MergeRequest{Strict: true, DryRun: true}, true)
		m.Cells, m.CellCount = tried.Cells, tried.CellCount
		return edit.ErrConflict
	})
}

// takeAnswer receives the head that the remote has made of a push.
func takeAnswer(ctx context.Context, r *plumbing.Repository, other exchange.Remote, name ref.Name, pushed ref.Branch, answer exchange.RemoteMerged) (moved bool, err error) {
	theirs := answer.Branch
	if name == "" && pushed.Name != theirs.Name {
		return false, nil
	}
	from := other.Objects()
	if err := GatherOfEdition(ctx, r, from, theirs.Head); err != nil {
		return false, err
	}
	if err := filesAhead(ctx, r, from, false, theirs.Head); err != nil { // of others, with which the remote has merged it
		return false, err
	}
	err = UpdateReceived(ctx, r, "push", func(c *plumbing.Change) error {
		l, w, err := c.Begin(ctx)
		if err != nil {
			return err
		}
		rc := NewReceiver(r, l, w, from)
		if err := Admit(ctx, r, c, rc, theirs.Head); err != nil {
			return err
		}
		if err := rc.CheckTimes(ctx, r, theirs.Head); err != nil {
			return err
		}
		if name != "" {
			if _, err := track(ctx, r, c, name, theirs); err != nil {
				return err
			}
		}
		if pushed.Name != theirs.Name || pushed.Head == theirs.Head {
			return nil
		}
		moved, err = follow(ctx, r, c, rc, pushed, answer)
		return err
	})
	return moved && err == nil, err
}

// follow moves a branch forward to where the remote's is, unless the branch has moved
// meanwhile, the block is not our own, what is pending would no longer apply, or the block
// overturns verdicts and is no answer to the push.
func follow(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, rc *Receiver, b ref.Branch, answer exchange.RemoteMerged) (bool, error) {
	now, err := r.Refs.Branch(ctx, b.Name)
	if err != nil || now != b {
		return false, plumbing.Ignore(err, ref.ErrNotFound)
	}
	to := answer.Branch.Head
	head, err := rc.Ledger.Block(ctx, to)
	if err != nil {
		return false, err
	}
	// From edition 2 on a branch goes on showing its own values, whatever the remote has made of them.
	if answer.Merged.UpToDate || len(answer.Merged.Overruled) > 0 || rc.Ledger.Edition >= branch.LawEdition {
		ours, err := rc.Ledger.Block(ctx, b.Head)
		if err != nil {
			return false, err
		}
		plan, err := merge.NewPlan(ctx, rc.Ledger.Chain, rc.Ledger.Edition, ours, head)
		if err != nil {
			return false, err
		}
		if may, err := plan.MayForward(ctx, rc.Ledger); err != nil || !may {
			return false, err
		}
	}
	own, err := edit.AllNative(ctx, r, rc.Ledger, head)
	if err != nil || !own {
		return false, err
	}
	moved := b
	moved.Head = to
	err = edit.MoveBranch(ctx, r, c, rc.Ledger, rc.to, b, moved)
	return err == nil, plumbing.Ignore(err, branch.ErrStale)
}

// Receive takes what a block leads to from another repository, and merges it into a
// branch, which is made if there is none. It is the other side of Push, and checks as
// Fetch does. The block that a merge makes is sealed by this repository's owner, or by the caller: see
// plumbing.Repository.Sealer.
func Receive(ctx context.Context, r *plumbing.Repository, from exchange.Source, req exchange.RemoteMerge) (out exchange.RemoteMerged, err error) {
	if r.Config().Network && r.Lower == nil {
		return out, fmt.Errorf("%w: push to a daemon's address, not to its folder", plumbing.ErrDelegated)
	}
	if err := walk.EnsureExecuted(ctx, r); err != nil { // the answer is a merge with what is here
		return out, err
	}
	own, err := r.Ledger(ctx)
	if err != nil {
		return out, err
	}
	var left []exchange.TagConflict
	if r.Lower != nil { // a network erases together, as one of its delegates proposes
		req.Tags, left = withoutErasures(r, req.Tags)
	}
	erased, err := newErasures(ctx, r, own, from, req.Tags)
	if err != nil {
		return out, err
	}
	defer func() { err = erased.settle(ctx, err) }()
	if err := GatherOfEdition(ctx, r, from, req.Head); err != nil {
		return out, err
	}
	if r.Lower == nil { // else TakePushed has taken them
		if err := filesAhead(ctx, r, from, true, req.Head); err != nil {
			return out, err
		}
	}
	err = UpdateReceived(ctx, r, "push", func(c *plumbing.Change) error { return receive(ctx, r, c, from, req, erased, &out) })
	out.Refused = append(out.Refused, left...)
	return out, err
}

// receive is the change that a push makes.
func receive(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, from exchange.Source, req exchange.RemoteMerge, erased *erasures, out *exchange.RemoteMerged) error {
	l, w, err := c.Begin(ctx)
	if err != nil {
		return err
	}
	rc := NewReceiver(r, l, w, from)
	c.Ledger = rc.Ledger // the merge reads what has just come
	if err := erased.take(ctx, rc); err != nil {
		return err
	}
	if err := Admit(ctx, r, c, rc, req.Head); err != nil {
		return err
	}
	if err := rc.CheckTimes(ctx, r, append(blocksOf(req.Tags), req.Head)...); err != nil {
		return err
	}
	if err := rc.CheckFiles(r); r.Lower != nil && err != nil {
		return err
	}
	if err := erased.admit(ctx, c, rc.Ledger, rc.blocks); err != nil {
		return err
	}
	rc.erasing = erased.final
	c.Ledger, c.Writer = rc.executing(r)
	head, err := rc.Ledger.Block(ctx, req.Head)
	if err != nil {
		return err
	}
	if out.Branch, out.Created, err = receiving(ctx, r, rc.Ledger, req.Branch, head); err != nil {
		return err
	}
	if err := mergeReceived(ctx, r, c, out, head, req); err != nil {
		return err
	}
	if !plumbing.KnowsSlashes(rc.Ledger) { // they come with a later push
		req.Tags = slices.DeleteFunc(slices.Clone(req.Tags), func(t ref.Tag) bool { return strings.Contains(string(t.Name), "/") })
	}
	if out.Tags, out.Refused, err = rc.Tags(ctx, req.Tags, namesHere(ctx, r)); err != nil {
		return err
	}
	for _, t := range out.Tags {
		c.SetTag(ref.Tag{}, t)
	}
	out.Transfer = rc.Transfer
	return nil
}

// mergeReceived merges the received head into the branch of the push.
func mergeReceived(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, out *exchange.RemoteMerged, head branch.Block, req exchange.RemoteMerge) error {
	if req.Message == "" {
		req.Message = fmt.Sprintf("Merge %s into %s", head.ID.Short(), req.Branch)
	}
	target := out.Branch
	var err error
	out.Merged, err = edit.MergeBlock(ctx, r, c, target, head, edit.MergeRequest{Mode: req.Mode, Strict: req.Strict, Message: req.Message, IsPushed: true}, true)
	if errors.Is(err, key.ErrNoKey) || errors.Is(err, plumbing.ErrNotPermitted) {
		return leave(ctx, r, c, out, head, err)
	}
	if err != nil {
		return err
	}
	out.Branch.Head = out.Merged.Block
	if out.Created {
		c.Branches = []plumbing.RefEdit[ref.Branch]{{New: out.Branch}}
	}
	return nil
}

// leave keeps a push for the owner to merge, if who pushes may push to the branch and may not seal: whoever
// pushes to a folder has only their own key.
func leave(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, out *exchange.RemoteMerged, head branch.Block, cause error) error {
	refused := fmt.Errorf("%w: only the owner of the repository may merge there: %w", plumbing.ErrNotPermitted, cause)
	by, err := r.Signer(ctx, r.Opts.Identity)
	if err != nil {
		return refused
	}
	name, now := out.Branch.Name, r.Now()
	who := c.Ledger.Directory.Holder(by.Identity.Key, now)
	if who == nil || !c.Ledger.Directory.MayPush(by.Identity.Key, string(name), now) {
		return refused
	}
	from := ref.Name(who.Name)
	if err := from.CheckPart(); err != nil {
		return err
	}
	if _, err := track(ctx, r, c, from, ref.Branch{Name: name, Head: head.ID, ID: head.Branch}); err != nil {
		return err
	}
	out.Left = string(from + "/" + name)
	out.Merged = exchange.Merged{Target: name, Source: head.ID}
	if out.Created {
		out.Branch, out.Created = ref.Branch{}, false
	}
	return nil
}

// receiving returns the branch that a push goes to. A new one starts at the newest block
// of the pushed chain that may stand in a chain of this repository: at the pushed block
// itself, if this repository's owner made it.
func receiving(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, name ref.Name, head branch.Block) (b ref.Branch, created bool, err error) {
	b, err = r.Refs.Branch(ctx, name)
	if !errors.Is(err, ref.ErrNotFound) {
		return b, false, err
	}
	if _, err := r.Refs.Tag(ctx, name); err == nil {
		return b, false, fmt.Errorf("tag %s: %w", name, ref.ErrExists)
	}
	if err := r.CheckNewName(ctx, name); err != nil {
		return b, false, err
	}
	j, err := walk.NewValidator(ctx, r, l)
	if err != nil {
		return b, false, err
	}
	start := head
	for {
		own, err := j.MayStand(ctx, start, r.Now)
		if err != nil {
			return b, false, err
		}
		if own {
			break
		}
		if start.Parent.IsZero() {
			return b, false, fmt.Errorf("branch %s: %w: it shares no block with this repository", name, branch.ErrForeign)
		}
		if start, err = l.Block(ctx, start.Parent); err != nil {
			return b, false, err
		}
	}
	if before, err := r.Store.Has(ctx, start.ID); err != nil || before {
		if err == nil {
			err = walk.CheckWithin(ctx, r, start)
		}
		if err != nil {
			return b, false, err
		}
	}
	nonce := r.Now()
	return ref.Branch{
		Name: name, ID: object.BranchID(l.Directory.Genesis, start.ID, string(name), nonce), Root: start.ID, Head: start.ID, Nonce: nonce,
	}, true, nil
}
