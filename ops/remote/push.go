package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/merge"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// lackingPushError returns the error of a push that needs objects that a partial clone lacks: this
// repository, if it is one, else the remote.
func lackingPushError(r *plumbing.Repository, err error) error {
	switch {
	case r.Lacking() == nil:
		return fmt.Errorf("remote: %w: %w", plumbing.ErrRemotePartial, err)
	case errors.Is(err, plumbing.ErrLeftOut):
		return fmt.Errorf("push: the remote lacks objects %w", plumbing.ErrLeftOut)
	}
	return fmt.Errorf("push: the remote lacks objects %w", plumbing.ErrBeyond)
}

// ofLaterVersion is in what aergo 0.1 says of a block whose rules it does not know: to it the block is
// invalid.
const ofLaterVersion = "is unknown to this version"

// cannotMerge begins the text of a merge.SchemaConflictError. The protocol has one code for all merges that a
// remote cannot make.
const cannotMerge = "cannot merge: "

// What to do if the other side of a push cannot read its blocks, and if it is of an earlier edition.
const (
	hintTooNew      = "the block is sound, and the other side runs an earlier version of aergo: a newer one has to be installed there first"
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
	// Behind says why the answer could not be stored here, though the remote has merged; the next fetch tries
	// again. It is nil if all went well.
	Behind    error
	Tags      []ref.Tag
	Conflicts []exchange.TagConflict
	Transfer  exchange.Transfer
	// Left is where the push waits in the remote for somebody who may merge it, as in ben/master; empty if it
	// is merged.
	Left string
}

// Push asks a remote to merge what is checked out into a branch of its own. Only committed work is sent. If
// the remote's branch of the same name then contains ours, ours is fast-forwarded to it. After a merge that
// was made for this push, it takes the remote's verdicts even where they differ. Otherwise, and where earlier
// decisions there overrule it, ours moves only if none of its verdicts is overturned.
func Push(ctx context.Context, r *plumbing.Repository, req PushRequest) (Pushed, error) {
	var out Pushed
	b, err := r.CurrentBranch(ctx)
	if err != nil {
		return out, err
	}
	req.Branch = cmp.Or(req.Branch, b.Name)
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
	b, withdraw, err := r.BeginPush(ctx)
	if err != nil {
		return out, err
	}
	// Our lock is not held meanwhile: two repositories may push to each other.
	answer, err := other.Merge(ctx, offered{r}, exchange.RemoteMerge{
		Branch: req.Branch, Head: b.Head, Tags: tags, Mode: req.Mode, Strict: req.Strict, Message: req.Message,
	})
	if err == nil {
		r.EndPush(ctx, b)
	} else if isRefusal(err) {
		withdraw()
	}
	out = Pushed{
		Merged: answer.Merged, Remote: name, Branch: req.Branch, Created: answer.Created,
		Tags: answer.Tags, Conflicts: answer.Refused, Transfer: answer.Transfer, Left: answer.Left,
	}
	if plumbing.IsLacking(err) {
		return out, lackingPushError(r, err)
	}
	if errors.Is(err, branch.ErrInvalid) && strings.Contains(err.Error(), ofLaterVersion) {
		err = hint.With(err, hintTooNew)
	}
	if errors.Is(err, branch.ErrUpgrade) || branch.FaultOf(err) == branch.FaultLater && editions.Of(r.Config().Edition).NeedsUpgrade {
		err = hint.With(err, hintNotUpgraded)
	}
	if errors.Is(err, merge.ErrSchemaConflict) && strings.Contains(err.Error(), cannotMerge) {
		err = hint.With(err, "merge it here first: aergo pull; then push again, once you have resolved what aergo excluded lists")
	}
	if errors.Is(err, edit.ErrConflict) && len(out.Cells) == 0 && editions.Of(r.Config().Edition).CellMerge {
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

// isRefusal reports whether an error proves that the remote has not merged a push. After other errors, such
// as a lost connection, it may have.
func isRefusal(err error) bool {
	refusals := []error{
		edit.ErrConflict, branch.ErrInvalid, branch.ErrUpgrade, branch.ErrStale, branch.ErrAhead, ref.ErrExists, ref.ErrBadName,
		plumbing.ErrNotPermitted, plumbing.ErrProtected, plumbing.ErrDelegated, plumbing.ErrQuota, plumbing.ErrTooLarge,
		fs.ErrPermission,
	}
	return plumbing.IsLacking(err) || slices.ContainsFunc(refusals, func(refusal error) bool { return errors.Is(err, refusal) })
}

// describeRefusal adds to the answer of a strict push the cells that would be open, which the protocol does
// not carry: it tries the remote's merge here, and keeps nothing. If that fails the answer stays as it is.
func describeRefusal(ctx context.Context, r *plumbing.Repository, from exchange.Source, pushed object.Hash, theirs ref.Branch, m *exchange.Merged) {
	if theirs.Head.IsZero() || GatherOfEdition(ctx, r, from, theirs.Head) != nil {
		return
	}
	_ = receiveFrom(ctx, r, from, "push", func(c *plumbing.Change, rc *Receiver) (err error) {
		if err := Admit(ctx, r, c, rc, theirs.Head); err != nil {
			return err
		}
		c.Ledger = rc.Ledger
		source, err := rc.Ledger.Block(ctx, pushed)
		if err != nil {
			return err
		}
		tried, _ := edit.MergeBlock(ctx, c, theirs, source, edit.MergeRequest{Strict: true, DryRun: true}, true)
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
	err = receiveFrom(ctx, r, from, "push", func(c *plumbing.Change, rc *Receiver) (err error) {
		if err := Admit(ctx, r, c, rc, theirs.Head); err != nil {
			return err
		}
		if err := rc.CheckTimes(ctx, r, theirs.Head); err != nil {
			return err
		}
		if name != "" {
			if _, err := track(ctx, c, name, theirs); err != nil {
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
	ours, err := rc.Ledger.Block(ctx, b.Head)
	if err != nil {
		return false, err
	}
	keeps, err := rc.Ledger.KeepsMergeLogic(ctx, b.ID, ours, head)
	if err != nil || !keeps {
		return false, err
	}
	// From edition 2 on a branch goes on showing its own values, whatever the remote has made of them.
	if answer.Merged.UpToDate || len(answer.Merged.Overruled) > 0 || editions.Of(rc.Ledger.Edition).CellMerge {
		plan, err := merge.NewPlan(ctx, rc.Ledger.Chain, rc.Ledger.Edition, ours, head)
		if err != nil {
			return false, err
		}
		if may, err := plan.MayForward(ctx, rc.Ledger, b.ID); err != nil || !may {
			return false, err
		}
	}
	own, err := edit.AllNative(ctx, r, rc.Ledger, head)
	if err != nil || !own {
		return false, err
	}
	moved := b
	moved.Head = to
	err = edit.MoveBranch(ctx, c, rc.Ledger, rc.to, b, moved)
	return err == nil, plumbing.Ignore(err, branch.ErrStale)
}
