package exchange

import (
	"context"
	"fmt"

	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
)

// Remote is the interface through which a repository talks to another one, on the same file system
// (Options.OpenPath) or over a network (Options.Dial).
type Remote interface {
	// Home returns the repository's lineage and the newest block of its Directory. The cost of the call does
	// not grow with the size of the repository.
	Home(ctx context.Context) (Home, error)
	// Refs identifies the repository, and returns its branches and tags.
	Refs(ctx context.Context) (RemoteRefs, error)
	// Objects returns a source of the repository's objects. The receiver must not trust them: it verifies
	// hashes, signatures and blocks.
	Objects() Source
	// Merge asks the repository to fetch the missing objects of req.Head from the source, and to merge that
	// head into one of its branches.
	Merge(ctx context.Context, from Source, req RemoteMerge) (RemoteMergeResult, error)
	// Close ends the connection.
	Close() error
}

// FileTaker is a Remote that accepts the contents of files before the transactions that name them.
type FileTaker interface {
	// TakeFiles asks the repository to fetch the missing contents of files from a source, for a batch that is
	// about to be submitted to branch. The branch is empty if the caller is another node of the repository's
	// network.
	TakeFiles(ctx context.Context, from Source, branch ref.Name, files []object.FileRef) error
}

// BranchEdit asks another repository to delete or rename a branch.
type BranchEdit struct {
	Branch  ref.Name
	NewName ref.Name // empty to delete the branch
	Force   bool     // delete the branch even if no other branch has its commits
}

// BranchEditor is a Remote that lets authorized callers delete and rename its branches.
type BranchEditor interface {
	// EditBranch deletes or renames a branch. It returns the deleted branch, or the branch under its new
	// name.
	EditBranch(ctx context.Context, req BranchEdit) (ref.Branch, error)
}

// Reinstatement offers a repository a later version of its own Directory, which it has lost.
type Reinstatement struct {
	Directory object.Hash
	Heads     []object.Hash // blocks that its protected branches have had
}

// Reinstater is a Remote that takes back the lost blocks of its Directory.
type Reinstater interface {
	// Reinstate asks the repository to fetch the blocks from a source, and to move its Directory forward as
	// far as its protected branches allow.
	Reinstate(ctx context.Context, from Source, req Reinstatement) error
}

// Role says where a repository's blocks come from. A repository reports its role to a ledger that links to
// it; see [Linkable].
type Role uint8

// The values of [Role], which say where a repository's blocks come from.
const (
	RoleOrigin Role = iota // the owner or the delegates seal the blocks
	RoleShared             // a shared folder, where each writer seals the merge of their push
	RoleClone              // blocks are pulled from a remote, and may replace local blocks
)

// Linkable is a Remote that can be notified that another ledger links to it.
type Linkable interface {
	// NoteLink notifies the repository that a link follows one of its branches, and returns the repository's
	// role. From then on the repository, unless it is a clone, does not fast-forward that branch to blocks
	// made elsewhere.
	NoteLink(ctx context.Context, branch ref.Name) (Role, error)
}

// Watcher is a Remote that can notify callers of changes.
type Watcher interface {
	// Watch waits until the repository's change counter differs from known, and returns the counter. After a
	// timeout it returns known. The counter is opaque and never 0. The error wraps errors.ErrUnsupported if
	// the repository has no counter.
	Watch(ctx context.Context, known uint64) (uint64, error)
}

// Source returns objects by hash. It is safe for concurrent use.
type Source interface {
	// Get returns the bytes of an object, which the caller must not change.
	Get(ctx context.Context, h object.Hash) ([]byte, error)
	// Seal returns the seal that is stored with an object, or nil if the object has none.
	Seal(ctx context.Context, h object.Hash) ([]byte, error)
}

// StoredSource is a Source that can return an object in the compressed form in which it is stored, whichever
// encoding that is.
type StoredSource interface {
	Source
	// Stored returns an object in compressed form and its plain size, as store.StoredReader does, or nil if
	// the source lacks that form. The bytes belong to the caller, who checks them.
	Stored(ctx context.Context, h object.Hash) (packed []byte, sizeBytes int)
}

// CachingSource is a Source that caches received objects until the connection ends.
type CachingSource interface {
	// Pass calls fn, and then evicts from the cache the objects received during the call. The caller must
	// have stored these objects by then.
	Pass(fn func() error) error
}

// Gatherer is a Source with a high cost for each request, such as a source across a network. Before a
// traversal of its objects ([Walk]) it is told which objects will be needed, so that it can fetch them ahead,
// many at a time.
type Gatherer interface {
	Source
	// Gather prefetches the objects that w describes. It may skip objects that it cannot fetch; Get then
	// reports the error. It stores nothing in the repository, and leaves verification to Get's caller.
	Gather(ctx context.Context, w Walk) error
}

// Walk describes the objects that a caller will need: all objects reachable from the given roots for which
// Known returns false.
type Walk struct {
	Heads []object.Hash // blocks, or objects that refer to no others
	Parts []object.Hash // verdict trees, transaction trees and receipts of blocks
	// States and Bodies are the state roots and the bodies of blocks.
	States, Bodies []object.Hash

	Known func(ctx context.Context, h object.Hash) (bool, error)
	// InPlaceOf returns the hash of the object that is stored in the place of h, or h itself.
	InPlaceOf func(h object.Hash) object.Hash
	// Headers says that only the headers of blocks are needed.
	Headers bool
	// Rebuilt says that the states and verdict trees of blocks are not needed, because executing the blocks
	// rebuilds them. Blocks of the Directory are an exception.
	Rebuilt bool
	// Rows holds the key ranges of the rows that are needed, or nil if all rows are needed. If Rows is not
	// nil, neither the transactions of batches nor the blocks' transaction trees and receipts are needed.
	Rows []state.Span
}

// Home identifies a repository by the newest block of its Directory, and by its lineage.
type Home struct {
	Directory object.Hash
	Lineage   object.Hash
	// Rotates says that the Directory has the setting rotating_leaders. It is not sent to other machines.
	Rotates bool `json:",omitempty"`
}

// RemoteRefs are the branches and tags of another repository.
type RemoteRefs struct {
	Home
	Head     ref.Head
	Branches []ref.Branch
	Tags     []ref.Tag
	// Boundary is set if the repository has pruned its history. It has only the headers of the blocks before
	// the boundary.
	Boundary []object.Hash
	// Isolation is the default isolation level of Postgres clients, which a new clone inherits.
	Isolation string
	// IsEncrypted says that the repository is stored encrypted, and so a new clone is too.
	IsEncrypted bool `json:",omitempty"`
}

// RemoteMerge asks another repository to merge a head into one of its branches.
type RemoteMerge struct {
	Branch  ref.Name // the target, which is created if it does not exist
	Head    object.Hash
	Tags    []ref.Tag // tags to copy to the remote
	Mode    object.Mode
	Strict  bool
	Message string
	// HoldsFailed makes a transaction wait if merge logic calls fail on it. It may be set only for a remote
	// that has answered execution.ErrResolverStops, since others may not know it.
	HoldsFailed bool `json:",omitempty"`
}

// RemoteMergeResult is the answer to a RemoteMerge.
type RemoteMergeResult struct {
	Merged  MergeResult
	Branch  ref.Branch // the branch after the merge
	Created bool
	// Left names the remote branch on which the pushed commits were left unmerged, because the remote has no
	// identity available that can merge them.
	Left     string
	Tags     []ref.Tag // the tags that were copied
	Refused  []TagConflict
	Transfer Transfer
}

// Transfer counts the objects that one repository sent to another.
type Transfer struct {
	Objects uint64
	Bytes   uint64 // size before compression
	Blocks  uint64 // how many of the objects are blocks
}

// TagConflict is a tag that was not copied, since the receiver has a tag or branch of the same name at
// another block.
type TagConflict struct {
	Name         ref.Name
	Ours, Theirs object.Hash // the block that each side names
}

// Gather asks a source to prefetch the objects that w describes. It does nothing unless the source is a
// [Gatherer].
func Gather(ctx context.Context, from Source, w Walk) error {
	g, ok := from.(Gatherer)
	if !ok || len(w.Heads)+len(w.Parts)+len(w.States)+len(w.Bodies) == 0 {
		return nil
	}
	if err := g.Gather(ctx, w); err != nil {
		return fmt.Errorf("fetch: %w", err)
	}
	return nil
}
