package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/ops/admin"
	"aergo/ops/blobstore"
	"aergo/ops/edit"
	"aergo/ops/erase"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/merging"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// FetchedBranch is a branch of a remote before and after a fetch.
type FetchedBranch struct {
	Name   ref.Name
	Before object.Hash // zero if the branch is new
	Head   object.Hash
}

// FetchResult is the result of a fetch.
type FetchResult struct {
	Remote    ref.Name // empty if the repository was given by a path that is not a remote
	Branches  []FetchedBranch
	Tags      []ref.Tag // the new tags
	Conflicts []exchange.TagConflict
	Transfer  exchange.Transfer
	Repaired  []string // one line for each local damage that was repaired from the remote
	// Removed are the local tags that gave way to the origin, which has deleted them or has their names for
	// other commits. See PullRequest.IsSync.
	Removed []ref.Tag `json:",omitempty"`
	// MainBranch is the remote's main branch.
	MainBranch ref.Name `json:",omitempty"`
	// OwesPurge is set if the remote has an erasure, but still stores its values. Any push removes them.
	OwesPurge bool `json:",omitempty"`
	// Rights is nil unless the remote has lost changes of its people, grants or protections.
	Rights *RightsReport `json:",omitempty"`
}

// PullRequest holds the options of a pull.
type PullRequest struct {
	Remote  string   // a remote's name, or a path; empty for "origin"
	Branch  ref.Name // the remote's branch; empty for the name of the checked-out branch
	Mode    object.Mode
	Strict  bool
	Message string
	Forward merging.Forwarding `json:",omitzero"`
	// HoldsFailed makes a transaction wait if merge logic calls fail on it, instead of stopping the merge.
	HoldsFailed bool `json:",omitempty"`
	// ExtendsErasures lets a clone sign the further tags that an arriving erasure needs. Otherwise such a
	// pull fails.
	ExtendsErasures bool `json:",omitempty"`
	// IsSync makes a pull from the origin take all of its tags in place of the local ones. It also makes
	// any pull first send back the rights that the remote has lost.
	IsSync bool `json:",omitempty"`
}

// PullResult is the result of a pull.
type PullResult struct {
	exchange.MergeResult
	Fetched FetchResult
	// UnsentTags are the local tags, including erasures, that the remote lacks and a push would send.
	UnsentTags []ref.Tag
	// UnsentErasures are those of UnsentTags that erase from commits which the remote has.
	UnsentErasures []ref.Tag
	// IsApart is set if the remote has all of the branch's work, and the two still differ in more than the
	// side that they show of an open cell. It is not set for a clone of this repository, or for a peer while
	// a conflict is listed.
	IsApart bool `json:",omitempty"`
	// HasAllWork is set if the commits that the remote lacks have no transactions of their own. A remote that
	// was set back has lost such commits, which mark the removal of a person.
	HasAllWork bool `json:",omitempty"`
}

// Fetch receives a remote's tags and either all its branches or the named branch. No local branch moves. If a
// block is invalid, nothing changes, and the error names the block.
//
// If remote is a path that is not a configured remote, its branches are not recorded, and the next garbage
// collection removes the objects.
func Fetch(ctx context.Context, r *plumbing.Repository, remote string, branch ref.Name) (FetchResult, error) {
	return (&fetchJob{repo: r, only: branch}).run(ctx, remote)
}

// fetchJob holds the state of one fetch.
type fetchJob struct {
	repo      *plumbing.Repository
	only      ref.Name // the only branch to fetch; empty for all
	depth     uint64   // if not 0, deepen a shallow clone to this depth
	mayExtend bool     // see PullRequest.ExtendsErasures
	// followsTags is set if the remote's tags replace the local ones; see tags.go.
	followsTags bool
	sendsRights bool // see PullRequest.IsSync

	finality         *verifiedFinality
	refs             exchange.RemoteRefs
	branches         []ref.Branch  // the branches of refs to fetch
	heads            []object.Hash // the blocks whose history to fetch
	followsDirectory bool          // heads includes the remote's Directory
	joinsHost        bool          // see isCreatedHost
	erased           *incomingErasures
	out              FetchResult
}

// run fetches from a remote, given by name or path.
func (f *fetchJob) run(ctx context.Context, remote string) (FetchResult, error) {
	other, name, err := dial(ctx, f.repo, remote)
	if err != nil {
		return FetchResult{}, err
	}
	defer other.Close()

	f.out.Remote = name
	if err = f.fetchChecked(ctx, other); err == nil {
		f.rememberTags(ctx)
		err = f.noteOwedPurge(other)
	}
	if err == nil && name == DefaultName {
		erase.NoteSent(ctx, f.repo, func(tag ref.Name) bool {
			return !slices.ContainsFunc(f.refs.Tags, func(t ref.Tag) bool { return t.Name == tag })
		})
	}
	if errors.Is(err, erase.ErrErased) || errors.Is(err, errNotErased) {
		err = f.explainErased(err)
	}
	if errors.Is(err, plumbing.ErrRemotePartial) && len(f.refs.Boundary) > 0 {
		err = gapError(cmp.Or(string(name), remote), err)
		if f.depth == Unshallow { // skipping them is no way on
			err = hint.With(err, hintArchive)
		}
	}
	if errors.Is(err, store.ErrCorrupt) && f.depth != 0 && f.isOlderThanBoundary(ctx, other.Objects()) {
		err = hint.With(fmt.Errorf("%s never had some of the missing commits%.0w", remote, plumbing.ErrRemotePartial), hintArchive)
	}
	return f.out, err
}

// fetchChecked receives the selected heads, and compares the remote's rights with those that it has had.
func (f *fetchJob) fetchChecked(ctx context.Context, other exchange.Remote) error {
	if err := f.listRefs(ctx, other); err != nil {
		return err
	}
	rights, err := checkRights(ctx, f.repo, f.out.Remote, other, f.refs)
	if err != nil {
		return err
	}
	defer func() { f.out.Rights = rights.result() }()
	if f.sendsRights {
		err = rights.sendBack(ctx)
		f.refs = rights.refs
	} else {
		err = rights.rememberLosses(ctx)
	}
	if err != nil {
		return err
	}

	f.joinsHost = FolderOf(other) == nil && f.isCreatedHost(rights.now)
	if err := f.selectHeads(); err != nil {
		return err
	}
	if err := f.transfer(ctx, other.Objects()); err != nil {
		return err
	}
	if err := rights.listFetchedWrites(ctx, f.out.Branches); err != nil {
		return err
	}
	noteUnremembered(f.repo, rights.remember(ctx))
	return nil
}

// noteOwedPurge reports a remote without a daemon whose last erasure was interrupted or refused.
func (f *fetchJob) noteOwedPurge(other exchange.Remote) (err error) {
	if folder := FolderOf(other); folder != nil && folder.Capabilities().DecidesAlone {
		f.out.OwesPurge, err = erase.IsInterrupted(folder)
	}
	if f.out.OwesPurge {
		f.repo.Opts.Note("the remote still stores erased values; a sync or a push by somebody who may write there removes them")
	}
	return err
}

const hintArchive = "name a clone or a backup that has them: aergo fetch --unshallow PATH"

// isOlderThanBoundary reports whether the remote lacks even the header of a block at which this clone's
// history begins. Its missing objects are then no damage.
func (f *fetchJob) isOlderThanBoundary(ctx context.Context, from exchange.Source) bool {
	for id := range f.repo.Boundary() {
		if _, err := from.Get(ctx, id); errors.Is(err, store.ErrNotFound) {
			return true
		}
	}
	return false
}

// gapError explains a fetch that needs commits from before the boundary of a pruned or shallow remote, which
// is a name or a path.
func gapError(remote string, cause error) error {
	return hint.With(fmt.Errorf("this repository needs older commits that %s has pruned or never had%.0w", remote, cause),
		"fetch them from a clone or a backup that has them; to skip them and trust the remote's rows, run aergo fetch "+remote+" --depth 1")
}

// skipsPruned reports whether the fetch has a limited depth, and so may omit the blocks that the remote has
// pruned.
func (f *fetchJob) skipsPruned() bool {
	return f.depth != 0 && f.depth != Unshallow && len(f.refs.Boundary) > 0
}

// listRefs gets the remote's proof of its final blocks and its refs.
func (f *fetchJob) listRefs(ctx context.Context, other exchange.Remote) (err error) {
	f.finality, err = fetchFinality(ctx, f.repo, other, f.out.Remote)
	if err != nil {
		return err
	}
	f.refs, err = remoteRefs(ctx, f.repo, other)
	return err
}

// selectHeads selects the heads to fetch.
func (f *fetchJob) selectHeads() error {
	f.out.MainBranch = plumbing.MainBranch(f.refs.Branches)
	if f.only == "" {
		f.branches = f.refs.Branches
		f.heads = append(headsOf(f.refs.Branches), blocksOf(f.refs.Tags)...)
		return nil
	}
	b, err := branchNamed(f.refs, f.only)
	f.branches = []ref.Branch{b}
	f.heads = []object.Hash{b.Head}
	return err
}

// transfer receives the selected heads. It downloads the objects before it takes the lock.
func (f *fetchJob) transfer(ctx context.Context, from exchange.Source) (err error) {
	r := f.repo
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	f.followsTags = f.followsTags && f.isTrusted()
	if f.followsTags {
		f.heads = append(f.heads, blocksOf(f.refs.Tags)...)
	}
	f.followsDirectory = f.joinsHost || admin.CanFollow(l, f.refs.Directory)
	if f.followsDirectory {
		f.heads = append(f.heads, f.refs.Directory)
	}
	if err := f.readErasures(ctx, l, from); err != nil {
		return err
	}
	defer func() { err = f.erased.finish(ctx, err, f.heads...) }()

	if err := PrefetchChecked(ctx, r, from, f.heads...); err != nil {
		return err
	}
	isIncomplete := false
	if !f.skipsPruned() { // pruned blocks have no transactions to search for files
		if isIncomplete, err = prefetchFiles(ctx, r, from, f.heads...); err != nil {
			return err
		}
	}
	err = receiveFrom(ctx, r, from, "fetch", func(c *plumbing.Change, rc *Receiver) error {
		if err := f.admit(ctx, c, rc); err != nil {
			return err
		}
		return f.record(ctx, c, rc)
	})
	if err != nil {
		return err
	}
	if err := fetchRemainingFiles(ctx, r, from); err != nil || !isIncomplete {
		return err
	}
	// If the remote is given by address and has no name, no ref leads to the fetched blocks yet. So
	// fetchRemainingFiles has not seen the files of these blocks.
	return blobstore.SetIncomplete(r, true)
}

// admit stores and validates the fetched blocks.
func (f *fetchJob) admit(ctx context.Context, c *plumbing.Change, rc *Receiver) (err error) {
	if f.depth != 0 {
		if rc.From.Computed, err = erase.ComputeLacking(ctx, f.repo, CheckedSource{From: rc.From.From}, f.refs.Tags); err != nil {
			return err
		}
	}
	if err := f.erased.receive(ctx, rc); err != nil {
		return err
	}
	if f.skipsPruned() {
		rc.Floor = f.refs.Boundary
	}
	if err := admitDepth(ctx, f.repo, c, rc, f.depth, f.heads...); err != nil {
		return err
	}
	defer c.ExpectGaps()()
	if keepsAllFiles(f.repo) {
		if err := rc.DeferFiles(ctx, f.repo); err != nil {
			return err
		}
	}
	if err := rc.CheckTimes(ctx, f.repo, append(blocksOf(f.refs.Tags), f.heads...)...); err != nil {
		return err
	}
	if err := f.admitErasures(ctx, c, rc); err != nil {
		return err
	}
	return rc.checkHeads(ctx, f.finality, f.refs.Directory, f.branches)
}

// record adds the remote's branches, Directory and tags to c. If the remote has no name, its branches are
// listed in the result but not stored as remote-tracking branches.
func (f *fetchJob) record(ctx context.Context, c *plumbing.Change, rc *Receiver) (err error) {
	for _, b := range f.branches {
		fetched := FetchedBranch{Name: b.Name, Head: b.Head}
		if f.out.Remote != "" {
			fetched.Before, err = track(ctx, c, f.out.Remote, b)
			if err != nil {
				return err
			}
		}
		f.out.Branches = append(f.out.Branches, fetched)
	}

	if _, missing := branchNamed(f.refs, plumbing.ProposalsBranch); missing != nil && f.out.Remote != "" {
		if lost, err := f.repo.Refs.RemoteBranch(ctx, f.out.Remote, plumbing.ProposalsBranch); err == nil {
			c.SetRemote(lost, ref.RemoteBranch{}) // a restored remote has none of these proposals
		}
	}

	if f.followsDirectory {
		if err := f.followDirectory(ctx, c); err != nil {
			return err
		}
	}
	f.out.Tags, f.out.Conflicts, err = rc.setTags(ctx, c, f.refs.Tags)
	if err != nil {
		return err
	}
	if f.followsTags {
		if err := f.followTags(ctx, c, rc); err != nil {
			return err
		}
	}
	f.out.Transfer = rc.Transfer
	return f.finality.save(f.repo)
}

// checkLineage fails with branch.ErrForeign if a remote has another lineage, that is, no common origin with
// r.
func checkLineage(ctx context.Context, r *plumbing.Repository, home exchange.Home) error {
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	if ours := l.Directory.Lineage; home.Lineage != ours {
		return fmt.Errorf("remote: %w: its repository ID is %s, but this repository's is %s",
			branch.ErrForeign, home.Lineage.Short(), ours.Short())
	}
	return nil
}

// remoteHome returns the Home of a remote, after checking its lineage.
func remoteHome(ctx context.Context, r *plumbing.Repository, other exchange.Remote) (exchange.Home, error) {
	home, err := other.Home(ctx)
	if err != nil {
		return home, fmt.Errorf("remote: %w", err)
	}
	return home, checkLineage(ctx, r, home)
}

// remoteRefs returns the branches and tags of a remote, after checking their names and the lineage.
func remoteRefs(ctx context.Context, r *plumbing.Repository, other exchange.Remote) (exchange.RemoteRefs, error) {
	if _, err := remoteHome(ctx, r, other); err != nil { // first, because a remote that has listed its refs counts as cloned
		return exchange.RemoteRefs{}, err
	}
	refs, err := other.Refs(ctx)
	if err != nil {
		return exchange.RemoteRefs{}, fmt.Errorf("remote: %w", err)
	}
	if err := checkLineage(ctx, r, refs.Home); err != nil {
		return exchange.RemoteRefs{}, err
	}
	for _, b := range refs.Branches {
		if err := b.Name.Check(); err != nil {
			return exchange.RemoteRefs{}, fmt.Errorf("remote: %w", err)
		}
	}
	for _, t := range refs.Tags {
		if err := t.Name.Check(); err != nil {
			return exchange.RemoteRefs{}, fmt.Errorf("remote: %w", err)
		}
	}
	return refs, nil
}

func branchNamed(refs exchange.RemoteRefs, name ref.Name) (ref.Branch, error) {
	for _, b := range refs.Branches {
		if b.Name == name {
			return b, nil
		}
	}
	return ref.Branch{}, fmt.Errorf("remote: branch %s: %w", name, ref.ErrNotFound)
}

// track updates the remote-tracking branch for b as part of c, and returns its previous head.
func track(ctx context.Context, c *plumbing.Change, remote ref.Name, b ref.Branch) (before object.Hash, err error) {
	old, err := c.Repo.Refs.RemoteBranch(ctx, remote, b.Name)
	if err != nil && !errors.Is(err, ref.ErrNotFound) {
		return object.Hash{}, err
	}
	next := ref.RemoteBranch{Remote: remote, Name: b.Name, Head: b.Head, ID: b.ID, Root: b.Root}
	if old != next {
		c.SetRemote(old, next)
	}
	return old.Head, nil
}

// PruneRemote removes the remote-tracking branches whose branches a remote no longer has, and returns them.
func (v Service) PruneRemote(ctx context.Context, remote string) (gone []ref.RemoteBranch, _ error) {
	other, name, err := dial(ctx, v.repo, remote)
	if err != nil {
		return nil, err
	}
	defer other.Close()
	if name == "" { // a path has no such branches
		return nil, nil
	}
	refs, err := remoteRefs(ctx, v.repo, other)
	if err != nil {
		return nil, err
	}

	err = v.repo.Update(ctx, "fetch", func(c *plumbing.Change) (err error) {
		gone, err = v.repo.Refs.RemoteBranches(ctx, name)
		gone = slices.DeleteFunc(gone, func(b ref.RemoteBranch) bool {
			return slices.ContainsFunc(refs.Branches, func(there ref.Branch) bool { return there.Name == b.Name })
		})
		for _, b := range gone {
			c.SetRemote(b, ref.RemoteBranch{})
		}
		return err
	})
	return gone, err
}

// localNames returns a function that looks up the block of a local tag or branch.
func localNames(ctx context.Context, r *plumbing.Repository) func(ref.Name) (object.Hash, bool, error) {
	return func(name ref.Name) (object.Hash, bool, error) {
		t, err := r.Refs.Tag(ctx, name)
		if err == nil || !errors.Is(err, ref.ErrNotFound) {
			return t.Block, err == nil, err
		}
		b, err := r.Refs.Branch(ctx, name)
		if errors.Is(err, ref.ErrNotFound) {
			return object.Hash{}, false, nil
		}
		return b.Head, err == nil, err
	}
}

// Pull fetches a branch and merges it into the checked-out branch. If the merge fails, the fetch remains in
// effect.
func Pull(ctx context.Context, r *plumbing.Repository, req PullRequest) (PullResult, error) {
	var out PullResult
	if err := r.CheckWritable(ctx); err != nil {
		return out, err
	}
	target, err := r.CurrentBranch(ctx)
	if err != nil {
		return out, err
	}
	if req.ExtendsErasures { // ExtendUnsent must not refuse after the fetch
		if err := erase.CheckNonePending(r); err != nil {
			return out, err
		}
	}
	req.Branch = cmp.Or(req.Branch, target.Name)
	fetch := &fetchJob{repo: r, only: req.Branch, mayExtend: req.ExtendsErasures, followsTags: req.IsSync, sendsRights: req.IsSync}
	out.Fetched, err = fetch.run(ctx, req.Remote)
	if err == nil && req.ExtendsErasures {
		err = erase.ExtendUnsent(ctx, r, fetch.refs.Tags)
	}
	if err != nil {
		return out, err
	}
	out.UnsentTags, _, err = previewTags(ctx, r, out.Fetched.Remote, fetch.refs, target.Head)
	if err != nil {
		return out, err
	}
	out.UnsentErasures, err = selectErasuresOf(ctx, r, out.UnsentTags, headsOf(fetch.refs.Branches))
	if err != nil {
		return out, err
	}

	if req.Message == "" {
		from := cmp.Or(string(out.Fetched.Remote), req.Remote)
		req.Message = fmt.Sprintf("Merge %s:%s into %s", from, req.Branch, target.Name)
	}
	mergeReq := merging.Request{Mode: req.Mode, Strict: req.Strict, Message: req.Message, Forward: req.Forward, HoldsFailed: req.HoldsFailed}
	route := merging.FromRemote
	err = r.Update(ctx, "pull", func(c *plumbing.Change) (err error) {
		c.Repeatable, route = true, merging.FromRemote
		if target, err = pullTarget(ctx, c, out.Fetched.Branches[0].Head, req.Forward); err != nil {
			return err
		}
		l, _, source, err := c.BeginOn(ctx, out.Fetched.Branches[0].Head)
		if err != nil {
			return err
		}
		switch {
		case req.Branch != target.Name:
		case isOrigin(ctx, l, out.Fetched.Remote, fetch.refs.Home):
			route = merging.FromOrigin
		case isPeer(ctx, r, l, source):
			route = merging.FromPeer
		}
		out.MergeResult, err = merging.MergeBlock(ctx, c, target, merging.Source{Block: source, From: route}, mergeReq)
		return err
	})
	if fetch.isPrunedAway(req, target.Name, err) {
		out.MergeResult, err = fetch.recommit(ctx, target.Name, err)
	}
	if err != nil {
		return out, err
	}
	if err := explain.CountOpen(ctx, r, &out.MergeResult); err != nil {
		return out, err
	}
	if out.HasAllWork, err = haveSameVerdicts(ctx, r, out.Block, out.Source); err != nil {
		return out, err
	}
	if route == merging.FromOrigin || route == merging.FromPeer && out.Open == 0 {
		out.IsApart, err = query.StaysApart(ctx, r, out.Block, out.Source)
	}
	return out, err
}

// haveSameVerdicts reports whether two blocks have decided the same transactions in the same way.
func haveSameVerdicts(ctx context.Context, r *plumbing.Repository, a, b object.Hash) (bool, error) {
	chain, err := r.Chain()
	if err != nil {
		return false, err
	}
	first, second, err := chain.BlockPair(ctx, a, b)
	return err == nil && first.Header.Account == second.Header.Account, err
}

// pullTarget returns the checked-out branch. If source brings anything to merge, that includes the
// transactions that clients have committed on it.
func pullTarget(ctx context.Context, c *plumbing.Change, source object.Hash, forward merging.Forwarding) (ref.Branch, error) {
	b, err := c.Repo.CurrentBranch(ctx)
	if err != nil {
		return b, err
	}
	pool, err := c.Repo.LoadPending(ctx, b)
	if forward.Only || plumbing.PendingIn(pool).CountAcknowledged() == 0 {
		return b, err
	}
	hasSource, err := c.Repo.IsAncestor(ctx, source, b.Head)
	if hasSource {
		return b, err
	}
	if err := plumbing.IgnoreLacking(err); err != nil {
		return b, err
	}
	return edit.CommitAcknowledged(ctx, c, b)
}
