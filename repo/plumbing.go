package repo

import (
	"context"
	"iter"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/oplog"
)

type (
	// Partial says which part of a history a shallow or filtered clone has.
	Partial = plumbing.Partial
	// UnexecutedBlocks says which blocks a clone has taken on trust from its remote, without executing them.
	UnexecutedBlocks = plumbing.UnexecutedBlocks
	// Progress reports how far a long operation has come.
	Progress = plumbing.Progress
)

const (
	// FormatVersion is the newest version of a repository's folder that this program reads.
	FormatVersion = plumbing.FormatVersion
	// NewEdition is the edition that new repositories begin with, and to which Upgrade moves older ones.
	NewEdition = plumbing.NewEdition
	// InboxesFolder is the folder that holds accepted batches that are in no block yet.
	InboxesFolder = plumbing.InboxesFolder
	// DefaultBranch is the branch that a new repository begins with.
	DefaultBranch = plumbing.DefaultBranch
)

var (
	// ErrNothing says that there is nothing to commit, merge or undo.
	ErrNothing = plumbing.ErrNothing
	// ErrTooLarge says that a value is above a limit of the format.
	ErrTooLarge = plumbing.ErrTooLarge
	// ErrNoRepository says that a folder holds no repository.
	ErrNoRepository = plumbing.ErrNoRepository
	// ErrExists says that a folder in which a repository was to be made holds one already.
	ErrExists = plumbing.ErrExists
	// ErrFormat says that this program cannot read the version or the layout of a repository's folder.
	ErrFormat = plumbing.ErrFormat
	// ErrVanished means that a file is missing, although no operation has removed it.
	ErrVanished = plumbing.ErrVanished
	// ErrDelegated says that only the delegates can make a change, and that this process cannot reach them.
	ErrDelegated = plumbing.ErrDelegated
	// ErrBeyond says that a block lies beyond the boundary of a shallow clone.
	ErrBeyond = plumbing.ErrBeyond
	// ErrOtherTable says that a filtered clone has no rows of this table.
	ErrOtherTable = plumbing.ErrOtherTable
	// ErrLeftOut says that a filtered clone lacks an input of a block, such as a transaction.
	ErrLeftOut = plumbing.ErrLeftOut
	// ErrRemotePartial says that the remote is a partial clone and lacks objects that are needed.
	ErrRemotePartial = plumbing.ErrRemotePartial
	// ErrNoObject says that the repository holds no object of this hash.
	ErrNoObject = plumbing.ErrNoObject
	// ErrReplaced says that a folder no longer holds the repository that was opened.
	ErrReplaced = plumbing.ErrReplaced
	// ErrNotPermitted means that the identity lacks the right to perform the operation.
	ErrNotPermitted = plumbing.ErrNotPermitted
	// ErrNoRevision says that a revision names no block.
	ErrNoRevision = plumbing.ErrNoRevision
	// ErrAmbiguous says that several objects have a hash with this prefix.
	ErrAmbiguous = plumbing.ErrAmbiguous
	// ErrDetached says that no change can be made because a tag is checked out instead of a branch.
	ErrDetached = plumbing.ErrDetached
)

// IsLacking reports whether an error is about data that a partial clone lacks.
func IsLacking(err error) bool {
	return plumbing.IsLacking(err)
}

// Object returns the bytes of an object, whose hash has been checked.
func (r *Repo) Object(ctx context.Context, h object.Hash) ([]byte, error) {
	return r.in.Object(ctx, h)
}

// Resolve finds the block that a revision names, such as master~2, origin/master, a tag or a hash prefix.
func (r *Repo) Resolve(ctx context.Context, rev string) (branch.Block, error) {
	return r.in.Resolve(ctx, rev)
}

// Operations iterates over the operation log, newest first.
func (r *Repo) Operations(ctx context.Context) iter.Seq2[oplog.Entry, error] {
	return r.in.Operations(ctx)
}

// Undo takes back the last command: it restores the refs, HEAD and the uncommitted transactions of the
// branches. It fails with ErrPublished if other repositories or people rely on a block that the command made.
func (r *Repo) Undo(ctx context.Context) (oplog.Entry, error) {
	undone, err := r.in.Undo(ctx, UndoRequest{Count: 1})
	if err != nil {
		return oplog.Entry{}, err
	}
	return undone[0], nil
}
