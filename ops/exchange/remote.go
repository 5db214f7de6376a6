package exchange

import (
	"context"
	"errors"
	"fmt"

	"aergo/internal/hint"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
)

// Remote is the interface through which a repository talks to another one, on the same file system
// (Options.OpenPath) or over a network (Options.Dial).
type Remote interface {
	// Home identifies the repository. Its cost does not grow with the repository.
	Home(ctx context.Context) (Home, error)
	// Refs identifies the repository, and returns its branches and tags.
	Refs(ctx context.Context) (RemoteRefs, error)
	// Objects returns the source of its objects. The receiver trusts none of them: it checks hashes,
	// signatures and blocks.
	Objects() Source
	// Merge asks the repository to fetch the objects that it lacks of a head from the source, and to merge
	// the head into one of its branches.
	Merge(ctx context.Context, from Source, req RemoteMerge) (RemoteMergeResult, error)
	// Close ends the connection.
	Close() error
}

// ErrTakesNoFiles says that a FileTaker is of an earlier version, which cannot receive files in advance.
var ErrTakesNoFiles = hint.With(errors.New("the remote does not accept files in advance"),
	"the remote's aergo is too old to receive stored files ahead of a change; ask its operator to install a newer version")

// FileTaker is a Remote that accepts the contents of files before the transactions that name them.
type FileTaker interface {
	// TakeFiles asks the repository to fetch what it lacks of some files from a source, for a batch that is
	// about to be submitted to a branch. Other nodes of the repository's network name no branch.
	TakeFiles(ctx context.Context, from Source, branch ref.Name, files []object.FileRef) error
}

// BranchEdit asks another repository to delete or rename a branch.
type BranchEdit struct {
	Branch  ref.Name
	NewName ref.Name // empty to delete the branch
	Force   bool     // delete it even if no other branch has its commits
}

// BranchEditor is a Remote that deletes and renames its branches for those who may.
type BranchEditor interface {
	// EditBranch returns the branch that was deleted, or the branch under its new name.
	EditBranch(ctx context.Context, req BranchEdit) (ref.Branch, error)
}

// Role is how a repository gets its blocks, as far as that matters to a link.
type Role uint8

// The roles.
const (
	RoleOrigin Role = iota // its owner or its delegates seal them
	RoleShared             // it is a shared folder, where each writer seals the merge of their push
	RoleClone              // it pulls them from a remote, and may replace its own blocks by those
)

// Linkable is a Remote that can be told of a link to it.
type Linkable interface {
	// NoteLink tells the repository that a link follows one of its branches, and returns its role. Unless it
	// is a clone, it no longer fast-forwards that branch to blocks that were made elsewhere.
	NoteLink(ctx context.Context, branch ref.Name) (Role, error)
}

// Watcher is a Remote that can say when it changes.
type Watcher interface {
	// Watch waits until the repository's change counter differs from known, and returns it; after a while it
	// returns known. The counter is never 0, and has no other meaning. The error wraps errors.ErrUnsupported
	// if there is none.
	Watch(ctx context.Context, known uint64) (uint64, error)
}

// Source returns objects by hash. It is safe for concurrent use.
type Source interface {
	// Get returns the bytes of an object, which the caller must not change.
	Get(ctx context.Context, h object.Hash) ([]byte, error)
	// Seal returns the seal beside an object, nil if it has none.
	Seal(ctx context.Context, h object.Hash) ([]byte, error)
}

// PackedSource is a Source that may have objects in compressed form, so that the receiver need not
// compress them again.
type PackedSource interface {
	Source
	// Packed returns an object as one zstd frame (RFC 8878, no dictionary), and its plain size;
	// nil if the source does not have it in this form, or if the object has a seal. The bytes belong to
	// the caller, who checks them.
	Packed(ctx context.Context, h object.Hash) (zstd []byte, sizeBytes int)
}

// StoredSource is a Source that returns objects in whichever way they are compressed.
type StoredSource interface {
	Source
	// Stored is Packed that returns an object in columns, too, as store.StoredReader does.
	Stored(ctx context.Context, h object.Hash) (packed []byte, sizeBytes int)
}

// FrameSource is a Source that can send a large history as it is stored in its packs, much faster than object
// by object.
type FrameSource interface {
	Source
	// Frames calls fn with frames of packs, as store.FrameWriter takes them, until fn fails. They hold
	// what the heads lead to, and nothing else. It does not call fn if the packs have fewer than fromBytes,
	// or if the other side cannot send frames.
	Frames(ctx context.Context, heads []object.Hash, fromBytes int64, fn func(frame []byte) error) error
}

// CachingSource is a Source that keeps what it has received until the connection ends, in case it is asked
// again.
type CachingSource interface {
	// Pass calls fn, and then drops what was received meanwhile: the caller has stored it.
	Pass(fn func() error) error
}

// Gatherer is a Source with a high cost for each request, such as one over a network. It is notified before a
// walk which objects the walk will need, so that it can fetch them ahead, many at a time.
type Gatherer interface {
	Source
	// Gather fetches the objects of a walk ahead. It may leave out objects that it cannot get: Get will
	// report the error. It stores nothing in the repository, and Get's caller checks the objects.
	Gather(ctx context.Context, w Walk) error
}

// Walk describes the objects that will be needed: those that some objects lead to and that are not known.
type Walk struct {
	Heads []object.Hash // blocks, or objects that refer to no others
	Parts []object.Hash // of blocks: their accounts, trees and receipts
	// States and Bodies are parts of blocks, too.
	States, Bodies []object.Hash

	Known func(ctx context.Context, h object.Hash) (bool, error)
	// InPlaceOf returns the object that is stored in the place of one that held an erased value, and else the
	// object itself.
	InPlaceOf func(h object.Hash) object.Hash
	// Headers says that only the headers of blocks are needed.
	Headers bool
	// Rebuilt says that the states and accounts of blocks are not needed, except those of Directories:
	// executing the blocks makes them.
	Rebuilt bool
	// Rows are the keys of the rows that are needed, nil for all of them. If it is set, neither the
	// transactions of batches nor the trees and receipts of blocks are needed.
	Rows []state.Span
}

// Home identifies a repository by the newest block of its Directory, and by its lineage.
type Home struct {
	Directory object.Hash
	Lineage   object.Hash
}

// RemoteRefs are the branches and tags of another repository.
type RemoteRefs struct {
	Home
	Head     ref.Head
	Branches []ref.Branch
	Tags     []ref.Tag
	// Boundary is set if the repository has pruned its history: it has only the headers of earlier blocks.
	Boundary []object.Hash
}

// RemoteMerge asks another repository to merge a head into one of its branches.
type RemoteMerge struct {
	Branch  ref.Name // the target, which is created if it does not exist
	Head    object.Hash
	Tags    []ref.Tag // to be copied there
	Mode    object.Mode
	Strict  bool
	Message string
}

// RemoteMergeResult is the answer to a RemoteMerge.
type RemoteMergeResult struct {
	Merged  MergeResult
	Branch  ref.Branch // afterwards
	Created bool
	// Left is the remote's branch on which the push waits, since nobody who can merge it is there.
	Left     string
	Tags     []ref.Tag // copied
	Refused  []TagConflict
	Transfer Transfer
}

// Transfer counts the objects that one repository sent to another.
type Transfer struct {
	Objects uint64
	Bytes   uint64 // plain, before compression
	Blocks  uint64 // of the objects
}

// TagConflict is a tag that was not copied, since the receiver has a tag or branch of the same name at
// another block.
type TagConflict struct {
	Name         ref.Name
	Ours, Theirs object.Hash // the blocks
}

// Gather makes a source prefetch the objects of a walk, if the source is a Gatherer.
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
