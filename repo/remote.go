package repo

import (
	"context"
	"io"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/exchange"
	"aergo/ops/proposal"
	"aergo/ops/remote"
	"aergo/ops/sharing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

type (
	// CloneRequest holds the source and the options of a clone.
	CloneRequest = remote.CloneRequest
	// CloneResult is the result of a clone.
	CloneResult = remote.CloneResult
	// FetchedBranch is a branch of a remote before and after a fetch.
	FetchedBranch = remote.FetchedBranch
	// FetchResult is the result of a fetch.
	FetchResult = remote.FetchResult
	// PullRequest holds the remote, the branch and the merge options of a pull.
	PullRequest = remote.PullRequest
	// PullResult is the result of a pull.
	PullResult = remote.PullResult
	// UnknownNameError is the detailed form of ErrNoName. It lists the repository names that the network does
	// know.
	UnknownNameError = remote.UnknownNameError
	// NameResolution is the repository to which a network resolves a name.
	NameResolution = remote.NameResolution
	// PushRequest holds the remote, the branch and the merge options of a push.
	PushRequest = remote.PushRequest
	// PushResult is the result of a push.
	PushResult = remote.PushResult
	// TagPushResult is the result of PushTags.
	TagPushResult = remote.TagPushResult
	// RemoteInfo describes a remote of the configuration.
	RemoteInfo = remote.Info
	// RemoteDirectory is the Directory of another repository.
	RemoteDirectory = remote.Directory
	// BranchEdit asks a remote to delete or rename a branch.
	BranchEdit = exchange.BranchEdit
	// DeepenRequest says how much more history a shallow clone should fetch.
	DeepenRequest = remote.DeepenRequest
)

const (
	// SpoolFolder is the folder that keeps the objects of an interrupted transfer for the next one.
	SpoolFolder = remote.SpoolFolder
	// DefaultRemote is the name that a clone gives to the repository from which it was made.
	DefaultRemote = remote.DefaultName
	// Unshallow is the depth of a clone with the whole history.
	Unshallow = remote.Unshallow
)

var (
	// ErrNoAnswer says that a network knows a repository's name, but none of the repository's addresses
	// answers.
	ErrNoAnswer = remote.ErrNoAnswer
	// ErrNoRemote says that no remote has this name, and that no repository is at this path.
	ErrNoRemote = remote.ErrNoRemote
	// ErrRemoteExists says that a remote has this name already.
	ErrRemoteExists = remote.ErrRemoteExists
)

// ResolveName asks a network, by the path or address of its repository, to look up IDENTITY/NAME.
func ResolveName(ctx context.Context, scratch billy.Filesystem, opts Options, network, name string) (_ NameResolution, err error) {
	return remote.ResolveName(ctx, scratch, opts.plumbingOptions(), network, name)
}

// LineageAt returns the lineage, the identifier that clones share, of the repositories at the given
// addresses. It is needed to register these repositories under a name.
func LineageAt(ctx context.Context, opts Options, addresses ...string) (object.Hash, error) {
	return remote.LineageAt(ctx, opts.plumbingOptions(), addresses...)
}

// Push asks a remote to merge the checked-out head into one of the remote's branches. The branch's open
// proposals get the commits too.
func (r *Repo) Push(ctx context.Context, req PushRequest) (PushResult, error) {
	return proposal.Push(ctx, r.in, req)
}

// PushTags sends one tag, or all new tags if only is empty, and no commit.
func (r *Repo) PushTags(ctx context.Context, remoteName string, only ref.Name) (TagPushResult, error) {
	return remote.PushTags(ctx, r.in, remoteName, only)
}

// PruneRemote forgets the branches that a remote no longer has, and returns them.
func (r *Repo) PruneRemote(ctx context.Context, remoteName string) ([]ref.RemoteBranch, error) {
	return remote.Prune(ctx, r.in, remoteName)
}

// Receive fetches a head from another repository, and merges it into a branch, creating that if necessary.
func (r *Repo) Receive(ctx context.Context, from Source, req RemoteMerge) (RemoteMergeResult, error) {
	return remote.Receive(ctx, r.in, from, req)
}

// Remotes returns the remotes, sorted by name.
func (r *Repo) Remotes(ctx context.Context) ([]RemoteInfo, error) {
	return remote.List(ctx, r.in)
}

// AddRemote adds a remote with the given name and URL.
func (r *Repo) AddRemote(ctx context.Context, name ref.Name, url string) error {
	return remote.Add(ctx, r.in, name, url)
}

// RemoveRemote removes a remote and its branches, and returns them.
func (r *Repo) RemoveRemote(ctx context.Context, name ref.Name) (RemoteInfo, error) {
	return remote.Remove(ctx, r.in, name)
}

// SetRemoteURL gives a remote another address, and keeps its branches.
func (r *Repo) SetRemoteURL(ctx context.Context, name ref.Name, url string) error {
	return remote.SetURL(ctx, r.in, name, url)
}

// SetUpstream makes a branch, or the checked-out one if branch is empty, track the fetched branch
// REMOTE/BRANCH. An empty upstream takes that choice back. It returns the local branch. Remotes lists the
// choices; Pull and Push do not read them.
func (r *Repo) SetUpstream(ctx context.Context, branch ref.Name, upstream string) (ref.Branch, error) {
	return remote.SetUpstream(ctx, r.in, branch, upstream)
}

// Home returns the lineage and newest Directory block, which identify this repository to other repositories.
func (r *Repo) Home(ctx context.Context) (Home, error) {
	return remote.Home(ctx, r.in)
}

// Offer returns the branches and tags that this repository advertises to other repositories.
func (r *Repo) Offer(ctx context.Context) (out RemoteRefs, err error) {
	return remote.Offer(ctx, r.in)
}

// OpenRemoteDirectory gets the Directory of a repository, by its path or address, and verifies it.
func OpenRemoteDirectory(ctx context.Context, scratch billy.Filesystem, opts Options, address string) (_ *RemoteDirectory, err error) {
	return remote.OpenDirectory(ctx, scratch, opts.plumbingOptions(), address)
}

// RightsReport says what has become of the changes of permissions that a remote had lost.
type RightsReport = remote.RightsReport

// RememberRights follows a change of a remote's Directory. The repository can then send the change back if
// the remote loses it, without ever having fetched. It does nothing for the address of no remote.
func (r *Repo) RememberRights(ctx context.Context, remoteName string) {
	remote.RememberRights(ctx, r.in, remoteName)
}

// EditRemoteBranch deletes or renames a branch of a remote. It returns the branch that was deleted, or the
// branch under its new name.
func (r *Repo) EditRemoteBranch(ctx context.Context, remoteName string, req BranchEdit) (ref.Branch, error) {
	return sharing.EditBranch(ctx, r.in, remoteName, req)
}

// Deepen fetches older history into a shallow clone, along with the remote's new blocks.
func (r *Repo) Deepen(ctx context.Context, req DeepenRequest) (FetchResult, error) {
	return remote.Deepen(ctx, r.in, req)
}

// SubmitLines signs operations in JSON lines as one batch, and submits it to a remote or local branch.
func (r *Repo) SubmitLines(ctx context.Context, in io.Reader, req SubmitRequest) (SubmittedLines, error) {
	return remote.SubmitLines(ctx, r.in, in, req)
}

// Followed returns the status of a batch that was submitted to a remote's branch, or to a local branch if
// remoteName is empty.
func (r *Repo) Followed(ctx context.Context, remoteName string, name ref.Name, batch object.Hash, until Until) (SubmitResult, error) {
	return remote.Submission(ctx, r.in, remoteName, name, batch, until)
}

// PreviewPush returns the result that Push would have, and changes nothing.
func (r *Repo) PreviewPush(ctx context.Context, req PushRequest) (PushResult, error) {
	return remote.PreviewPush(ctx, r.in, req)
}
