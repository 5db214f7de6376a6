package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/merge"
	"aergo/ops/blobstore"
	"aergo/ops/edit"
	"aergo/ops/erase"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/filetext"
	"aergo/ops/governance"
	"aergo/ops/merging"
	"aergo/ops/plumbing"
	"aergo/ops/renumber"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store/bucket"
	"aergo/table/execution"
)

// lackingPushError returns the error for a push that needs objects which a partial clone lacks. It blames
// this repository if that is partial, and the remote otherwise.
func lackingPushError(r *plumbing.Repository, err error) error {
	switch {
	case r.Capabilities().WholeHistory:
		return hint.With(fmt.Errorf("remote: %w: %w", plumbing.ErrRemotePartial, err),
			"the remote lacks history that the merge needs; run aergo pull to merge here first, then push again")
	case r.IsFiltered() && errors.Is(err, plumbing.ErrLeftOut):
		return fmt.Errorf("push: the remote needs objects that are %w", plumbing.ErrLeftOut)
	}
	return fmt.Errorf("push: the remote needs objects that are %w", plumbing.ErrBeyond)
}

// PushRequest holds the options of a push.
type PushRequest struct {
	Remote  string   // a remote's name, or a path; empty for "origin"
	Branch  ref.Name // the remote's branch; empty for the name of the local branch
	Mode    object.Mode
	Strict  bool
	Message string
	From    ref.Name // the local branch to send; empty for the checked-out branch
	// HoldsFailed makes a transaction wait if merge logic calls fail on it, instead of stopping the merge.
	HoldsFailed bool `json:",omitempty"`
}

// LocalBranch returns the branch that the push sends.
func (req *PushRequest) LocalBranch(ctx context.Context, r *plumbing.Repository) (ref.Branch, error) {
	return r.BranchOrCurrent(ctx, req.From)
}

// PushResult is the result of a push. MergeResult describes the remote's merge: Target is the remote's
// branch, and Block is its new head.
type PushResult struct {
	exchange.MergeResult
	Remote     ref.Name // empty if the repository was given by a path that is not a remote
	Branch     ref.Name // the remote's branch
	Created    bool     // the push created that branch
	LocalMoved bool     // the local branch was fast-forwarded to the remote's merge
	// LocalMerged is set if the local branch has merged the remote's new head instead, and shows its own side
	// of the conflicts. If LocalMoved is set too, that merge has the remote's order, and shows its side.
	LocalMerged bool
	// Behind, if not nil, is the reason why the remote's new head could not be stored or merged locally. The
	// push has succeeded, and the next fetch tries again.
	Behind    error
	Tags      []ref.Tag
	Conflicts []exchange.TagConflict
	Transfer  exchange.Transfer
	// Left, if not empty, is the name under which the remote holds the pushed commits until an authorized
	// user merges them, such as ben/master.
	Left string
	// Proposals lists the remote's open proposals that have got the pushed commits, or should have.
	Proposals []UpdatedProposal `json:",omitempty"`
	// Rights is nil unless the remote had lost changes of its people, grants or protections.
	Rights *RightsReport `json:",omitempty"`
}

// UpdatedProposal is a proposal of a branch that was pushed.
type UpdatedProposal struct {
	Number    uint64   // 0 if the proposals could not be read
	Branch    ref.Name // its source
	Head      object.Hash
	StandsFor object.Hash // set if a history lists Head by another hash
	Failure   string      // why it lacks the pushed commits; empty if it has them
}

// String says what the push has done to the proposal.
func (u UpdatedProposal) String() string {
	switch {
	case u.Failure == "":
		return fmt.Sprintf("Updated proposal %d to %s", u.Number, cmp.Or(u.StandsFor, u.Head).Short())
	case u.Number == 0:
		return "the push is done, but a proposal of this branch may lack its commits: " + u.Failure
	}
	return fmt.Sprintf("the push is done, but proposal %d lacks its commits: %s", u.Number, u.Failure)
}

// Push asks a remote to merge a local branch into one of its branches. Only committed work is sent.
//
// If the remote's branch has the same name, the local branch is then fast-forwarded to it where that is safe;
// see followRemote. Otherwise it takes the conflicts of its origin.
//
// If the remote cannot let go of erased values, the push is completed all the same, and then fails.
func Push(ctx context.Context, r *plumbing.Repository, req PushRequest) (PushResult, error) {
	var out PushResult
	if err := r.CheckUpgraded(ctx); err != nil {
		return out, err
	}

	b, err := req.prepare(ctx, r)
	if err != nil {
		return out, err
	}

	other, name, err := dial(ctx, r, req.Remote)
	if err != nil {
		return out, err
	}
	defer other.Close()
	home, err := remoteHome(ctx, r, other)
	if err != nil {
		return out, err
	}
	if out.Rights, err = prepareRights(ctx, r, name, other, home, req.Branch); err != nil {
		return out, err
	}
	tags, err := listUnsentTags(ctx, r, name)
	if err != nil {
		return out, err
	}

	b, withdraw, err := r.OnBranch(b.Name).BeginPush(ctx)
	if err != nil {
		return out, err
	}
	// Do not hold the local lock here: two repositories may push to each other.
	answer, pushed, err := req.send(ctx, r, other, b, tags)
	var owed error
	if errors.Is(err, bucket.ErrPurgeOwed) {
		owed, err = fmt.Errorf("the remote has your commits and erasures, but %w", err), nil
	}
	if err == nil {
		r.EndPush(ctx, b)
		RememberTags(r, r.Config().Remotes[name], answer.Tags)
	} else if isRefusal(err) {
		withdraw()
	}
	out = PushResult{
		MergeResult: answer.Merged, Remote: name, Branch: req.Branch, Created: answer.Created,
		Tags: answer.Tags, Conflicts: answer.Refused, Transfer: answer.Transfer, Left: answer.Left, Rights: out.Rights,
	}

	switch {
	case plumbing.IsLacking(err):
		return out, lackingPushError(r, err)
	case errors.Is(err, plumbing.ErrProtected):
		out.pushErasures(ctx, r, other, req, tags)
	case errors.Is(err, edit.ErrConflict) && len(out.Cells) == 0:
		describeRefusal(ctx, r, other.Objects(), b.Head, answer.Branch, &out.MergeResult)
	}
	if err != nil {
		return out, fmt.Errorf("remote: %w", advisePusher(ctx, r, req.Remote, err))
	}

	noteUnsentFiles(ctx, r, other.Objects(), b.Head)
	out.settleErasures(ctx, r, req.Remote)
	if out.Left != "" {
		return out, owed
	}
	out.LocalMoved, out.Behind = fetchPushResult(ctx, r, other, name, b, &answer)
	if out.Behind == nil {
		explain.MarkPartial(ctx, r, &out.MergeResult)
		if err := explain.CountOpen(ctx, r, &out.MergeResult); err != nil {
			return out, cmp.Or(owed, err) // erased values that remain matter more
		}
		if out.Open > 0 && !out.LocalMoved && b.Name == req.Branch {
			out.Behind = takeConflicts(ctx, r, home, b, &out)
		}
		explain.ReportPush(ctx, r, pushed, out.LocalMoved, &out.MergeResult, merging.WithoutChoice)
		out.Workbooks = findWorkbookConflicts(ctx, r, pushed, out.Block)
	}
	return out, owed
}

// prepare returns the branch to send, once it is fit for that, and sets req.Branch if it is empty.
func (req *PushRequest) prepare(ctx context.Context, r *plumbing.Repository) (b ref.Branch, err error) {
	if b, err = req.LocalBranch(ctx, r); err != nil {
		return b, err
	}
	req.Branch = cmp.Or(req.Branch, b.Name)
	if err := req.Branch.Check(); err != nil {
		return b, err
	}
	return b, walk.EnsureExecuted(ctx, r)
}

// findWorkbookConflicts returns those that the remote's merge has added to a pushed head. The protocol does
// not carry them. The push has succeeded, so errors are ignored.
func findWorkbookConflicts(ctx context.Context, r *plumbing.Repository, pushed, merged object.Hash) []exchange.WorkbookConflict {
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil
	}
	found, _ := filetext.FindConflicts(ctx, filetext.Ledger{Ledger: l}, merged.String(), pushed.String())
	return found
}

// send asks the remote to merge b. Only a remote whose merge logic has stopped the merge is told of
// HoldsFailed, since releases that do not know the option need none.
func (req *PushRequest) send(
	ctx context.Context, r *plumbing.Repository, other exchange.Remote, b ref.Branch, tags []ref.Tag,
) (answer exchange.RemoteMergeResult, pushed object.Hash, err error) {
	asked := exchange.RemoteMerge{Branch: req.Branch, Head: b.Head, Tags: tags, Mode: req.Mode, Strict: req.Strict, Message: req.Message}
	answer, pushed, err = requestMerge(ctx, r, other, b, asked)
	if req.HoldsFailed && errors.Is(err, execution.ErrResolverStops) {
		asked.HoldsFailed = true
		return requestMerge(ctx, r, other, b, asked)
	}
	return answer, pushed, err
}

// maxPreparedPushes bounds how often a push is prepared again because the network's branch has moved.
const maxPreparedPushes = 8

var errOvertaken = fmt.Errorf("%w during each of %d attempts to push", ref.ErrConflict, maxPreparedPushes)

// requestMerge asks a remote to merge the head of b.
//
// A network does not make the blocks that move rows to a new key. If it would have to, the merge is made
// here, beside b, and its result is pushed instead. pushed is the head that was sent last.
func requestMerge(
	ctx context.Context, r *plumbing.Repository, other exchange.Remote, b ref.Branch, req exchange.RemoteMerge,
) (answer exchange.RemoteMergeResult, pushed object.Hash, err error) {
	answer, err = requestSignedMerge(ctx, r, other, b, req)
	for n := 0; errors.Is(err, merging.ErrMovesRows); n++ {
		if n == maxPreparedPushes {
			return answer, req.Head, fmt.Errorf("branch %s %w", req.Branch, errOvertaken)
		}
		prepared := b
		prepared.Head, err = prepareMerge(ctx, r, other, b, req)
		if err != nil {
			break
		}
		req.Head = prepared.Head
		answer, err = requestSignedMerge(ctx, r, other, prepared, req)
	}
	return answer, req.Head, err
}

// prepareMerge merges the remote's branch into b, with the side that req chooses, and returns the new head. b
// does not move.
func prepareMerge(
	ctx context.Context, r *plumbing.Repository, other exchange.Remote, b ref.Branch, req exchange.RemoteMerge,
) (head object.Hash, _ error) {
	refs, err := remoteRefs(ctx, r, other)
	if err != nil {
		return head, err
	}
	theirs, err := branchNamed(refs, req.Branch)
	if err != nil {
		return head, err
	}
	if err := PrefetchChecked(ctx, r, other.Objects(), theirs.Head); err != nil {
		return head, err
	}
	if _, err := prefetchFiles(ctx, r, other.Objects(), theirs.Head); err != nil {
		return head, err
	}

	opposite := map[object.Mode]object.Mode{object.ModeOurs: object.ModeTheirs, object.ModeTheirs: object.ModeOurs}
	backwards := merging.Request{
		Mode: cmp.Or(opposite[req.Mode], req.Mode), Strict: req.Strict, Message: fmt.Sprintf("Merge %s into %s", req.Branch, b.Name),
		HoldsFailed: req.HoldsFailed,
	}
	err = receiveFrom(ctx, r, other.Objects(), "push", func(c *plumbing.Change, rc *Receiver) error {
		if err := Admit(ctx, r, c, rc, theirs.Head); err != nil {
			return err
		}
		c.Ledger = rc.Ledger
		source, err := rc.Ledger.Block(ctx, theirs.Head)
		if err != nil {
			return err
		}
		from := merging.Source{Block: source, From: merging.FromRemote, MovesNoBranch: true}
		merged, err := merging.MergeBlock(ctx, c, b, from, backwards)
		head = merged.Block
		return err
	})
	return head, err
}

// requestSignedMerge asks a remote once to merge the head of b.
//
// A network with fees charges only people who have signed, and refuses a push that brings no new commit. Such
// a push is retried with an empty commit on top. The commit is the pusher's consent to pay, and no delegate
// can use it twice, since it is no longer new to the network afterwards. b does not move.
func requestSignedMerge(
	ctx context.Context, r *plumbing.Repository, other exchange.Remote, b ref.Branch, req exchange.RemoteMerge,
) (exchange.RemoteMergeResult, error) {
	answer, err := other.Merge(ctx, localSource{repo: r}, req)
	if !errors.Is(err, governance.ErrUnsigned) {
		return answer, err
	}

	signErr := r.Update(ctx, "push", func(c *plumbing.Change) error {
		l, w, head, err := c.BeginOn(ctx, b.Head)
		if err != nil {
			return err
		}
		sealer, author, err := edit.Signers(ctx, r, l, "")
		if err != nil {
			return err
		}
		now := r.Now()
		empty, _, err := l.Commit(ctx, w, branch.NewPendingBatch(head), branch.CommitRequest{
			Branch: b.ID, Head: head, Author: author, Sealer: sealer, Authored: now, Now: now,
		})
		req.Head = empty.ID
		return err
	})
	if signErr != nil {
		return answer, errors.Join(err, signErr)
	}
	return other.Merge(ctx, localSource{repo: r}, req)
}

// isRefusal reports whether err proves that the remote has not merged a push. After other errors, such as a
// lost connection, the outcome is unknown.
func isRefusal(err error) bool {
	refusals := []error{
		edit.ErrConflict, branch.ErrInvalid, branch.ErrUpgrade, branch.ErrStale, branch.ErrAhead, ref.ErrExists, ref.ErrBadName,
		plumbing.ErrNotPermitted, plumbing.ErrProtected, plumbing.ErrDelegated, plumbing.ErrQuota, plumbing.ErrTooLarge,
		fs.ErrPermission, merge.ErrSchemaConflict, merging.ErrKeyChanged, governance.ErrFunds, governance.ErrFeeLimit, governance.ErrUnsigned,
		branch.ErrSteps, erase.ErrErased, erase.ErrNotYours, renumber.ErrOtherRow, bucket.ErrRefused, bucket.ErrConflict, errOvertaken,
		execution.ErrResolver,
	}
	return plumbing.IsLacking(err) || slices.ContainsFunc(refusals, func(refusal error) bool { return errors.Is(err, refusal) })
}

// describeRefusal adds the conflicting cells to the report of a refused strict push. The protocol does not
// carry them, so it repeats the remote's merge locally as a dry run. If that fails, the report is unchanged.
func describeRefusal(
	ctx context.Context, r *plumbing.Repository, from exchange.Source, pushed object.Hash, theirs ref.Branch, m *exchange.MergeResult,
) {
	if theirs.Head.IsZero() {
		return
	}
	tried, _ := tryMerge(ctx, r, from, pushed, theirs, merging.Request{Strict: true, HoldsFailed: true})
	m.Cells, m.CellCount, m.Rows, m.Workbooks = tried.Cells, tried.CellCount, tried.Rows, tried.Workbooks
}

// fetchPushResult receives the remote's new head after a push. It reports whether the local branch moved.
func fetchPushResult(
	ctx context.Context, r *plumbing.Repository, other exchange.Remote, name ref.Name, pushed ref.Branch, answer *exchange.RemoteMergeResult,
) (moved bool, err error) {
	theirs := answer.Branch
	if name == "" && pushed.Name != theirs.Name {
		return false, nil
	}
	from := other.Objects()
	if err := PrefetchChecked(ctx, r, from, theirs.Head); err != nil {
		return false, err
	}
	if _, err := prefetchFiles(ctx, r, from, theirs.Head); err != nil { // files of other people's commits, merged in by the remote
		return false, err
	}
	err = receiveFrom(ctx, r, from, "push", func(c *plumbing.Change, rc *Receiver) (err error) {
		c.Repeatable = true
		if err := Admit(ctx, r, c, rc, theirs.Head); err != nil {
			return err
		}
		if err := rc.CheckTimes(ctx, r, theirs.Head); err != nil {
			return err
		}
		if keepsAllFiles(r) {
			if err := rc.DeferFiles(ctx, r); err != nil {
				return err
			}
		}
		if name != "" {
			if _, err := track(ctx, c, name, theirs); err != nil {
				return err
			}
		}
		if pushed.Name != theirs.Name || pushed.Head == theirs.Head {
			return nil
		}
		moved, err = followRemote(ctx, r, c, rc, pushed, answer)
		return err
	})
	if err != nil {
		return false, err
	}
	if blobstore.IsIncomplete(r) {
		_ = fetchRemainingFiles(ctx, r, from) // the next fetch tries again
	}
	return moved, nil
}

// followRemote fast-forwards b to the remote's head after a push, and reports whether it did. It leaves b
// alone if:
//   - b has moved since the push began;
//   - b would lose its merge logic;
//   - the new head may not become the head of a branch in this repository (see edit.CanAdopt);
//   - b's pending transactions would no longer apply; or
//   - [merge.Plan.MayForward] forbids it.
func followRemote(
	ctx context.Context, r *plumbing.Repository, c *plumbing.Change, rc *Receiver, b ref.Branch, answer *exchange.RemoteMergeResult,
) (bool, error) {
	now, err := r.Refs.Branch(ctx, b.Name)
	if err != nil || now != b {
		return false, plumbing.Ignore(err, ref.ErrNotFound)
	}
	to := answer.Branch.Head
	head, ours, err := rc.Ledger.BlockPair(ctx, to, b.Head)
	if err != nil {
		return false, err
	}
	keeps, err := rc.Ledger.KeepsMergeLogic(ctx, b, ours, head)
	if err != nil || !keeps {
		return false, err
	}
	// b must keep its own values in conflicting cells, whichever values the remote's merge shows.
	plan, err := merge.NewPlan(ctx, rc.Ledger.Chain, ours, head)
	if err != nil {
		return false, err
	}
	may, err := plan.MayForward(ctx, rc.Ledger, b)
	if err != nil || !may {
		return false, err
	}
	own, err := edit.CanAdopt(ctx, r, rc.Ledger, head)
	if err != nil || !own {
		return false, err
	}
	moved := b
	moved.Head = to
	err = edit.MoveBranch(ctx, c, rc.Ledger, rc.to, b, moved)
	return err == nil, plumbing.Ignore(err, branch.ErrStale)
}
