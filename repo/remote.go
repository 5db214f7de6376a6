package repo

import (
	"context"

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

// OpenRemoteDirectory gets the Directory of a repository, by its path or address, and verifies it.
func OpenRemoteDirectory(ctx context.Context, scratch billy.Filesystem, opts Options, address string) (_ *RemoteDirectory, err error) {
	return remote.OpenDirectory(ctx, scratch, opts.plumbingOptions(), address)
}

// RightsReport says what has become of the changes of permissions that a remote had lost.
type RightsReport = remote.RightsReport

// EditRemoteBranch deletes or renames a branch of a remote. It returns the branch that was deleted, or the
// branch under its new name.
func (r *Repo) EditRemoteBranch(ctx context.Context, remoteName string, req BranchEdit) (ref.Branch, error) {
	return sharing.EditBranch(ctx, r.in, remoteName, req)
}
