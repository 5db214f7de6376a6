package workspace

import (
	"slices"

	"aergo/internal/lists"
	"aergo/ops/access"
	"aergo/ops/plumbing"
	"aergo/ops/proposal"
	"aergo/ops/query"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway"
	"aergo/worktree"
	"aergo/worktree/filename"
)

// bar is the data of the controls beside the tabs. A control whose data cannot be read is left out, since
// the error page has a bar too.
type bar struct {
	Branch    ref.Name // the branch that the page shows; empty at a tag or an old commit
	Branches  []ref.Name
	IsOwner   bool
	IsNode    bool // the repository is a network's node, which shares every commit
	IsCurrent bool // the branch is checked out
	MayChange bool // the caller may change tables and columns on the branch of the page's Place
	MayBranch bool
	MayInvite bool // the Access page can let others in, or this computer

	Draft       []*sheet.Change // the changes in the caller's draft
	Uncommitted int             // edited working files and changes from the command line; only for the owner
	Behind      []string        // working files that lack committed changes, as while a spreadsheet has them open
	Remote      *remoteStatus   // nil without a remote, and for all but the owner
}

// maxListedBranches limits the branches in the menu. The Branches page lists the rest.
const maxListedBranches = 12

func (s *server) bar(v *gateway.Visit, at *gateway.Place) any {
	name := at.Branch
	if at.IsOld {
		name = ""
	}
	m := &bar{Branch: name, IsOwner: s.isOwner(v), IsCurrent: isCurrent(v, name)}
	m.IsNode = v.Repository().Inside().Capabilities().AwaitsFinality
	for _, b := range v.ListedBranches() {
		if b.Name != name && len(m.Branches) < maxListedBranches {
			m.Branches = append(m.Branches, b.Name)
		}
	}
	b, err := findBranch(v, string(at.Branch)) // the default branch, if none has the version
	if err != nil || v.RequireSignIn() != nil {
		return m
	}

	m.MayChange = at.Branch != "" && checkRight(v, Change, b) == nil
	m.MayBranch = mayBranch(v)
	m.Draft, _ = s.draftOf(v, b.Name)
	if m.IsOwner {
		m.Uncommitted, m.Behind = s.examineFiles(v)
		m.Remote, _ = readRemote(v)
	}
	m.MayInvite = m.Remote != nil || s.Clone == nil && isAdmin(v)
	return m
}

func isAdmin(v *gateway.Visit) bool {
	r := v.Repository().Inside()
	d, err := r.CurrentDirectory(v.Context())
	return err == nil && access.Allows(d, v.Who().Key, access.Administer, access.AllBranches, r.Now())
}

// mayBranch reports whether the caller may create any branch. Anyone who may propose can create a branch
// under their own name.
func mayBranch(v *gateway.Visit) bool {
	return v.RequireSignIn() == nil && v.Allow(Change, ref.Name(v.Who().Name)) == nil
}

// draftOf returns the changes in the caller's draft.
func (s *server) draftOf(v *gateway.Visit, name ref.Name) ([]*sheet.Change, error) {
	session, err := sheet.Open(v.Context(), v.Repository().Inside(), &s.sheets, sheet.Viewer{Branch: name, Who: v.Who()})
	if err != nil {
		return nil, err
	}
	drafts, err := session.Drafts(v.Context())
	if i := slices.IndexFunc(drafts, func(d sheet.Draft) bool { return d.Mine }); i >= 0 {
		return drafts[i].Changes, err
	}
	return nil, err
}

// examineFiles counts the uncommitted transactions and the modified working files, and lists the files that
// are behind. It does not read the files, so it also counts a file that was saved without an edit.
func (s *server) examineFiles(v *gateway.Visit) (n int, behind []string) {
	now, err := v.Repository().Inside().CheckoutState(v.Context())
	if err == nil && now.Pending != nil {
		n = int(min(now.Pending.Count(), 1<<30))
	}
	_ = s.withFiles(v, func(t *worktree.Tree) error {
		n += len(t.Touched())
		stale, err := t.StaleFiles(v.Context())
		behind = lists.Map(stale, func(f worktree.StaleFile) string { return filename.Path(f.Path) })
		return err
	})
	return n, slices.Compact(behind)
}

func (s *server) withFiles(v *gateway.Visit, fn func(t *worktree.Tree) error) error {
	t, err := worktree.Open(v.Repository(), s.Clone.Folder, "aergo web")
	if err != nil {
		return err
	}
	defer func() { _ = t.Close() }() // read-only, so errors do not matter
	return fn(t)
}

// remoteStatus compares the current branch with origin, as of the last fetch.
type remoteStatus struct {
	repo.RemoteInfo
	Branch        ref.Name
	HasProposals  bool         // the pages show origin's proposals
	IsNew         bool         // origin has no branch of that name
	Ahead, Behind int          // counted up to query.DistanceBlocks
	Unsynced      []repo.Block // the commits that the next sync pushes, newest first

	visit *gateway.Visit
}

// readRemote compares the current branch with origin. It returns nil if there is no origin, or a tag is
// checked out.
func readRemote(v *gateway.Visit) (*remoteStatus, error) {
	remotes, err := v.Repository().Remotes(v.Context())
	i := slices.IndexFunc(remotes, func(r repo.RemoteInfo) bool { return r.Name == repo.DefaultRemote })
	if i < 0 {
		return nil, err
	}
	current, err := v.Repository().Inside().CurrentBranch(v.Context())
	if err != nil {
		return nil, err
	}

	m := &remoteStatus{RemoteInfo: remotes[i], Branch: current.Name, visit: v}
	m.HasProposals = proposal.DefaultRemote(remotes, v.Branches()) != ""
	theirs, ok := m.head(current.Name)
	m.IsNew = !ok
	if m.IsNew {
		theirs, _ = m.head(plumbing.MainBranch(v.Branches()))
	}
	if theirs == current.Head {
		return m, nil
	}

	if m.Unsynced, err = commitsBetween(v, theirs, current.Head); err != nil {
		return nil, err
	}
	m.Ahead = len(m.Unsynced)
	if !m.IsNew {
		incoming, err := commitsBetween(v, current.Head, theirs)
		m.Behind = len(incoming)
		return m, err
	}
	return m, nil
}

func (m *remoteStatus) head(name ref.Name) (object.Hash, bool) {
	if i := slices.IndexFunc(m.Branches, func(b ref.RemoteBranch) bool { return b.Name == name }); i >= 0 {
		return m.Branches[i].Head, true
	}
	return object.Hash{}, false
}

// commitsBetween returns the newest commits that are reachable from head but not from base, which may be
// zero.
func commitsBetween(v *gateway.Visit, base, head object.Hash) ([]repo.Block, error) {
	return query.CommitsBetween(v.Context(), v.Repository().Inside(), hashParam(base), head.String())
}

// IsLocal reports whether a commit of the current branch is on no branch of origin.
func (m *remoteStatus) IsLocal(commit object.Hash) bool {
	if !slices.ContainsFunc(m.Unsynced, func(b repo.Block) bool { return b.ID == commit }) {
		return false
	}
	return !slices.ContainsFunc(m.Branches, func(b ref.RemoteBranch) bool {
		has, _ := m.visit.Repository().Inside().IsAncestor(m.visit.Context(), commit, b.Head)
		return has
	})
}
