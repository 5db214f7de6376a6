package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/ops/access"
	"aergo/ops/blobstore"
	"aergo/ops/edit"
	"aergo/ops/erase"
	"aergo/ops/exchange"
	"aergo/ops/merging"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Receive is the remote's side of Push. It receives and validates the history of req.Head as Fetch does, and
// merges it into req.Branch, which it creates if needed. The merge block is sealed by the repository's owner
// or by the caller; see plumbing.Repository.Sealer.
func (v Service) Receive(ctx context.Context, from exchange.Source, req exchange.RemoteMerge) (out exchange.RemoteMergeResult, err error) {
	if !v.repo.Capabilities().MovesRefs {
		return out, hint.With(fmt.Errorf("%w: push to a daemon's address, not to its folder", plumbing.ErrDelegated),
			"aergo network status lists the addresses; set one with aergo remote add NAME ADDRESS")
	}
	forbidden, err := authorizePush(ctx, v.repo, &req)
	if err != nil {
		return out, err
	}
	if err := walk.EnsureExecuted(ctx, v.repo); err != nil { // the merge builds on the local history
		return out, err
	}
	own, err := v.repo.Ledger(ctx)
	if err != nil {
		return out, err
	}

	var left []exchange.TagConflict
	if v.repo.Capabilities().Persists {
		req.Tags, left, err = withoutUnauthorized(ctx, v.repo, from, req.Tags, req.Head)
	} else { // a network erases only by agreement, on a delegate's proposal
		req.Tags, left = withoutErasures(v.repo, req.Tags)
	}
	if err != nil {
		return out, err
	}
	erased, err := readIncomingErasures(ctx, v.repo, own, from, req.Tags)
	if err != nil {
		return out, err
	}
	defer func() { err = explainRefusedErasure(erased.finish(ctx, err), left) }()

	if err := PrefetchChecked(ctx, v.repo, from, req.Head); err != nil {
		return out, err
	}
	err = receiveWithFiles(ctx, v.repo, from, req.Head, func(c *plumbing.Change, rc *Receiver) error {
		c.Repeatable, out = len(erased.Fresh) == 0, exchange.RemoteMergeResult{} // an attempt uses up its erasures
		if err := admitPushed(ctx, c, rc, req, erased); err != nil {
			return err
		}
		return recordPushed(ctx, c, rc, req, &out)
	})
	out.Refused = slices.Concat(out.Refused, left, forbidden)
	if err == nil && out.Left == "" {
		// The pusher learns the new head from the answer, so record that head as published. The push has
		// succeeded even if recording fails.
		_ = v.repo.Publish(ctx, func() ([]ref.Branch, error) {
			b, err := v.repo.Refs.Branch(ctx, req.Branch)
			return []ref.Branch{b}, err
		})
	}
	return out, err
}

// maxPushAttempts bounds how often a push is received while garbage collections remove its file contents.
const maxPushAttempts = 3

// receiveWithFiles fetches the file contents of a pushed head, and then calls receiveFrom. If fn fails with
// an *AbsentFilesError, it fetches those contents and starts again, because a repository that takes pushes
// may have no remote from which to get them later.
func receiveWithFiles(
	ctx context.Context, r *plumbing.Repository, from exchange.Source, head object.Hash, fn func(*plumbing.Change, *Receiver) error,
) error {
	if !r.Capabilities().Persists { // for an overlay, FetchPushedFiles has already run
		return receiveFrom(ctx, r, from, "push", fn)
	}

	var unavailable []object.FileRef
	for attempt := 1; ; attempt++ {
		if err := FetchPushedFiles(ctx, r, from, head); err != nil {
			return err
		}
		err := receiveFrom(ctx, r, from, "push", func(c *plumbing.Change, rc *Receiver) error {
			rc.unavailable = unavailable
			return fn(c, rc)
		})
		if err == nil && len(unavailable) > 0 {
			_ = blobstore.SetIncomplete(r, true) // the push has succeeded in any case
		}
		absent, ok := errors.AsType[*AbsentFilesError](err)
		if attempt == maxPushAttempts || !ok {
			return err
		}

		// FetchPushedFiles insists only on the files of the pushed commits. A push that is based on a pruned
		// block also brings old rows, whose files the pusher need not have.
		missing, _, err := fetchContents(ctx, r, from, blobstore.SetOf(absent.Files...))
		if err != nil {
			return err
		}
		unavailable = append(unavailable, missing...)
	}
}

// admitPushed stores and validates the blocks of a push, and makes them readable through c.
func admitPushed(ctx context.Context, c *plumbing.Change, rc *Receiver, req exchange.RemoteMerge, erased *incomingErasures) error {
	r := c.Repo
	c.Ledger = rc.Ledger
	if err := erased.receive(ctx, rc); err != nil {
		return err
	}
	if err := Admit(ctx, r, c, rc, req.Head); err != nil {
		return err
	}
	if err := rc.CheckTimes(ctx, r, append(blocksOf(req.Tags), req.Head)...); err != nil {
		return err
	}
	if !r.Capabilities().Persists || keepsAllFiles(r) {
		if err := rc.CheckFiles(ctx, r); err != nil {
			return err
		}
	}
	if err := erase.CheckPushed(ctx, r, rc.Ledger, rc.blocks, req.Tags); err != nil {
		return err
	}
	if err := erased.admit(ctx, c, rc, erase.Sender{IsPusher: true, Heads: []object.Hash{req.Head}}); err != nil {
		return err
	}
	c.Ledger, c.Writer = rc.executionView(r)
	return nil
}

// recordPushed adds the merge of a pushed head, and the pushed tags, to c.
func recordPushed(ctx context.Context, c *plumbing.Change, rc *Receiver, req exchange.RemoteMerge, out *exchange.RemoteMergeResult) error {
	r := c.Repo
	head, err := rc.Ledger.Block(ctx, req.Head)
	if err != nil {
		return err
	}
	out.Branch, out.Created, err = pushTarget(ctx, r, rc, req.Branch, head)
	if err != nil {
		return err
	}
	if out.Created && slices.ContainsFunc(req.Tags, func(t ref.Tag) bool { return t.Name == req.Branch }) {
		return hint.With(fmt.Errorf("tag %s: %w", req.Branch, ref.ErrExists), "a push sends all tags, so leave out the name: aergo push")
	}
	if out.Created {
		if err := adoptMergeLogic(ctx, c, &out.Branch, head); err != nil {
			return err
		}
	}
	if err := mergePushed(ctx, c, rc, out, head, req); err != nil {
		return err
	}

	tags, hiding := refuseTags(req.Tags, func(t ref.Tag) bool { // a new tag whose name would hide a block's hash
		_, err := r.Refs.Tag(ctx, t.Name)
		return errors.Is(err, ref.ErrNotFound) && r.CheckNotHash(ctx, t.Name) != nil
	})
	out.Tags, out.Refused, err = rc.setTags(ctx, c, tags)
	out.Refused = append(out.Refused, hiding...)
	if err != nil {
		return err
	}
	out.Transfer = rc.Transfer

	return nil
}

// adoptMergeLogic makes sure that b, a branch created by a push, has the same merge logic as the pushed head.
// This is needed if b has to start at a block older than the block that set the logic. adoptMergeLogic then
// makes a block in this repository that records the branch and its logic, and moves b to the new block.
func adoptMergeLogic(ctx context.Context, c *plumbing.Change, b *ref.Branch, head branch.Block) error {
	logic, err := c.Ledger.MergeLogicOf(ctx, head, *b)
	if err != nil || logic == nil {
		return err
	}
	start, err := c.Ledger.Block(ctx, b.Head)
	if err != nil {
		return err
	}
	if keeps, err := c.Ledger.KeepsMergeLogic(ctx, *b, head, start); err != nil || keeps {
		return err
	}

	l, w, err := c.Begin(ctx)
	if err != nil {
		return err
	}
	signer, err := c.Repo.Sealer(ctx, l)
	if errors.Is(err, key.ErrNoKey) || errors.Is(err, plumbing.ErrNotPermitted) {
		return nil // the push will be parked; see parkPush
	}
	if err != nil {
		return err
	}
	record := branch.FoundingRecord{Name: string(b.Name), Nonce: b.Nonce, Logic: *logic}
	founded, err := l.FoundBranch(ctx, w, start, record, c.Repo.Now(), signer)
	b.Head = founded.ID
	c.Ledger = edit.WithWriter(l, w)
	return err
}

// mergeReceived merges the received head into the push's target branch.
func mergeReceived(
	ctx context.Context, r *plumbing.Repository, c *plumbing.Change, out *exchange.RemoteMergeResult,
	head branch.Block, req exchange.RemoteMerge,
) error {
	req.Message = cmp.Or(req.Message, fmt.Sprintf("Merge %s into %s", head.ID.Short(), req.Branch))
	target := out.Branch
	var err error
	mergeReq := merging.Request{Mode: req.Mode, Strict: req.Strict, Message: req.Message, HoldsFailed: req.HoldsFailed}
	mergeReq.KeepsEmpty = out.Created && !r.Capabilities().DecidesAlone // an empty commit may pay for the branch; see requestMerge
	out.Merged, err = merging.MergeBlock(ctx, c, target, merging.Source{Block: head, From: merging.FromPush}, mergeReq)
	if errors.Is(err, key.ErrNoKey) || errors.Is(err, plumbing.ErrNotPermitted) {
		return parkPush(ctx, r, c, out, head, err)
	}
	if errors.Is(err, branch.ErrErased) { // only erase.ErrErased crosses the wire
		return fmt.Errorf("%w%.0w", err, erase.ErrErased)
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

// parkPush records a push as a remote-tracking branch for the owner to merge. It handles a pusher who may
// push to the branch but cannot seal a merge: a user who pushes to a folder has only their own key.
func parkPush(
	ctx context.Context, r *plumbing.Repository, c *plumbing.Change, out *exchange.RemoteMergeResult, head branch.Block, cause error,
) error {
	refused := hint.With(fmt.Errorf("%w: only the owner of the repository may merge there: %w", plumbing.ErrNotPermitted, cause),
		"ask the owner to pull your branch, or push to the address of the owner's daemon")
	by, err := r.Signer(ctx, r.Opts.Identity)
	if err != nil {
		return refused
	}
	name := out.Branch.Name
	now := r.Now()
	who := c.Ledger.Directory.Holder(by.Identity.Key, now)
	if who == nil || !access.Allows(c.Ledger.Directory, by.Identity.Key, access.Push, name, now) {
		return refused
	}
	from := ref.Name(who.Name)
	if err := from.CheckPart(); err != nil {
		return err
	}
	if _, err := track(ctx, c, from, ref.Branch{Name: name, Head: head.ID, ID: head.Branch}); err != nil {
		return err
	}
	out.Left = string(from + "/" + name)
	out.Merged = exchange.MergeResult{Target: name, Source: head.ID}
	if out.Created {
		out.Branch = ref.Branch{}
		out.Created = false
	}
	return nil
}

// pushTarget returns the branch that a push goes to. If the branch is new, it starts at the newest pushed
// block that this repository can accept as a branch head without a merge. That block is head itself if the
// repository's owner made head.
func pushTarget(
	ctx context.Context, r *plumbing.Repository, rc *Receiver, name ref.Name, head branch.Block,
) (b ref.Branch, created bool, err error) {
	l := rc.Ledger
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

	validator, err := walk.NewValidator(ctx, r, l)
	if err != nil {
		return b, false, err
	}
	start := head
	for {
		own, err := validator.CanBeHead(ctx, start, r.Now)
		if err == nil && own && mayChargeFees(l) { // a delegate's commits in a clone are paid for by their merge, too
			own, err = isOnBranch(ctx, r, l, start)
		}
		if err != nil {
			return b, false, err
		}
		if own {
			break
		}
		if start.Parent.IsZero() {
			return b, false, fmt.Errorf("branch %s: %w: it has no commit in common with this repository", name, branch.ErrForeign)
		}
		start, err = l.Block(ctx, start.Parent)
		if err != nil {
			return b, false, err
		}
	}
	if rc.isWithin != nil {
		if is, err := rc.isWithin(start.ID); err != nil || !is {
			return b, false, cmp.Or(err, r.BeyondError(start))
		}
	}

	nonce := r.Now()
	return ref.Branch{
		Name: name, ID: object.BranchID(l.Directory.Genesis, start.ID, string(name), nonce), Root: start.ID, Head: start.ID, Nonce: nonce,
	}, true, nil
}

// mayChargeFees reports whether a ledger is that of a network whose governor can charge fees.
func mayChargeFees(l *branch.Ledger) bool {
	n := l.Directory.Network()
	return n != nil && n.Governor != ""
}

// isOnBranch reports whether b is reachable from one of the repository's branches, directly or through a
// merge.
func isOnBranch(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, b branch.Block) (bool, error) {
	branches, err := r.Refs.Branches(ctx)
	if err != nil {
		return false, err
	}
	for _, on := range branches {
		if has, err := plumbing.IsAncestor(ctx, l, b.ID, on.Head); err != nil || has {
			return has, err
		}
	}
	return false, nil
}
