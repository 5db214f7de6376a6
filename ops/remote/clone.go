package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/ops/blobstore"
	"aergo/ops/exchange"
	"aergo/ops/filetable"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/durable"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// CloneRequest says what to clone.
type CloneRequest struct {
	From   string   // a path, for Options.OpenPath, or an address, for Options.Dial
	Remote ref.Name // what to call it; empty for "origin"
	Branch ref.Name // what to check out; empty for what is checked out there

	// Named, if it is not nil, is a repository as ResolveName returns it. It is cloned from the first of its
	// addresses at which its lineage answers, and From is ignored.
	Named *directory.Name

	// Depth, if it is above 0, is how many blocks of each branch to get in full, from its head back. Earlier
	// blocks come as headers only; Deepen fetches more.
	Depth uint64
	// At, if it is not empty, names a block of the remote by a branch, a tag, name@height or
	// 4 or more digits of its hash, each followed by ~n for the n-th parent. The clone has one
	// branch, which ends there, and nothing later.
	At string
	// Tables, if there are any, are those whose rows are wanted. The clone can be read, and
	// executes nothing.
	Tables []string
	// Files says which file contents to get, now and in later fetches: all if it is empty, none if it is
	// plumbing.NoFiles, or those of the files that match a pattern. The others are fetched on request.
	Files string
	// CopyFromBytes, if it is above 0, lets a full clone copy a history of at least so many bytes straight
	// from the remote's packs, and execute it later: see Unexecuted of the repository. Hashes, signatures and
	// rights are still checked.
	CopyFromBytes int64
}

// Cloned is the result of a clone.
type Cloned struct {
	From     string // where it was: a path or an address
	Branch   ref.Name
	Head     object.Hash
	Height   uint64
	Branches []ref.Branch      // of the remote; none if the clone ends at a block
	Lacking  *plumbing.Partial // what was left out; nil for nothing
	Tags     []ref.Tag
	Transfer exchange.Transfer
	// Unexecuted says what is executed later; nil for nothing.
	Unexecuted *plumbing.Unexecuted
}

const (
	// SpoolFolder, in a repository's folder, holds the objects of an interrupted transfer, so that the next
	// one need not ask for them again.
	SpoolFolder = "spool"
	lockFile    = "lock"
)

// mayPrecede says whether a file may be in a folder before the folder holds a repository.
func mayPrecede(name string) bool { return name == lockFile || name == SpoolFolder }

// Clone makes a repository in fs, an empty folder, of another one: all its branches as
// those of a remote, its tags, and a branch of our own at the head of one of them. Its
// Directory is a fork that the identity owns, and every block is executed again. A clone
// that fails leaves the folder empty.
func Clone(ctx context.Context, fs billy.Filesystem, opts plumbing.Options, req CloneRequest) (*plumbing.Repository, Cloned, error) {
	req.Remote = cmp.Or(req.Remote, DefaultName)
	if err := req.check(); err != nil {
		return nil, Cloned{}, err
	}
	if err := prepareFolder(ctx, fs, opts); err != nil {
		return nil, Cloned{}, err
	}
	other, err := req.connect(ctx, opts)
	if err != nil {
		return nil, Cloned{}, err
	}
	defer other.from.Close()

	cl := &cloning{peer: other, req: req}
	return cl.create(ctx, fs, opts, cl)
}

// create makes the repository in a prepared folder, and then fetches the contents of its files. how is the
// cloning itself, or a Creation that embeds it.
func (cl *cloning) create(ctx context.Context, fs billy.Filesystem, opts plumbing.Options, how plumbing.Creation) (*plumbing.Repository, Cloned, error) {
	r, err := plumbing.Create(ctx, fs, opts, how)
	if err != nil {
		return nil, Cloned{}, err
	}
	_ = fs.Remove(incomingFile)

	if blobstore.IsIncomplete(r) {
		filesOfClone(ctx, r, cl.from.Objects(), cl.files)
	}
	return r, cl.out, nil
}

// connect opens the repository that is to be cloned.
func (req *CloneRequest) connect(ctx context.Context, opts plumbing.Options) (*peer, error) {
	if req.Named != nil {
		return connectNamed(ctx, opts, req.Named)
	}
	return connect(ctx, opts, req.From)
}

// check checks the names in the request, and sorts the tables.
func (req *CloneRequest) check() error {
	if err := req.Remote.CheckPart(); err != nil {
		return err
	}
	if _, err := path.Match(req.Files, ""); err != nil {
		return fmt.Errorf("%w: pattern %q", filetable.ErrPath, req.Files)
	}
	req.Tables = slices.Clone(req.Tables)
	slices.Sort(req.Tables)
	return plumbing.CheckTables(req.Tables)
}

// prepareFolder checks that a folder is empty. It removes the files of a clone that was stopped.
func prepareFolder(ctx context.Context, fs billy.Filesystem, opts plumbing.Options) error {
	if opts.Lock == nil {
		opts.Lock = lock.NewMemory(opts.Who)
	}
	unlock, err := opts.Lock.Acquire(ctx, opts.Waiting)
	if err != nil {
		return err
	}
	defer unlock()
	if err := plumbing.CheckUnused(fs); err != nil {
		return err
	}
	stopped, err := isReceiving(fs)
	if err != nil {
		return err
	}
	if stopped {
		return removeContents(fs)
	}
	infos, err := durable.List(fs, "")
	if err != nil {
		return plumbing.Ignore(err, os.ErrNotExist)
	}
	for _, info := range infos {
		if !mayPrecede(info.Name()) {
			return fmt.Errorf("%w: the folder holds %q", plumbing.ErrExists, info.Name())
		}
	}
	return nil
}

// removeContents removes everything from a folder but the lock. incomingFile goes
// last: as long as it exists, the folder may be cleaned again.
func removeContents(fs billy.Filesystem) error {
	infos, err := durable.List(fs, "")
	if err != nil {
		return err
	}
	for _, info := range infos {
		if name := info.Name(); !mayPrecede(name) && name != incomingFile {
			err = errors.Join(err, util.RemoveAll(fs, name))
		}
	}
	if err != nil {
		return err
	}
	return plumbing.Ignore(fs.Remove(incomingFile), os.ErrNotExist)
}

// cloning is the Creation of a clone.
type cloning struct {
	*peer
	begun  bool
	req    CloneRequest
	out    Cloned
	files  blobstore.Set // that the blocks name
	shared *store.Shared // packs that the clone can have without copying them
}

// Genesis implements Creation: it forks the other repository's Directory.
func (cl *cloning) Genesis(ctx context.Context, r *plumbing.Repository, w store.Writer, owner branch.Signer) (branch.Block, error) {
	upstream, err := cl.directory(ctx, r, w)
	if err != nil {
		return branch.Block{}, err
	}
	nonce, err := r.Nonce()
	if err != nil {
		return branch.Block{}, err
	}
	return branch.PutGenesis(w, owner, nonce, r.Now(), upstream)
}

// directory takes the other repository's Directory, and checks it.
func (cl *cloning) directory(ctx context.Context, r *plumbing.Repository, w store.Writer) (*directory.Directory, error) {
	cl.begun = true
	if err := durable.Touch(r.FS, incomingFile); err != nil {
		return nil, err
	}
	if len(cl.req.Tables) > 0 {
		next := r.Config()
		next.Partial = &plumbing.Partial{Tables: cl.req.Tables}
		r.SetConfig(next)
	}
	if err := cl.share(ctx, w); err != nil {
		return nil, err
	}
	d, rc, err := takeDirectory(ctx, r, w, cl.peer)
	if err != nil {
		return nil, err
	}
	cl.out.Transfer = rc.Transfer
	return d, nil
}

// takeDirectory receives the newest Directory of another repository, and checks all of its blocks.
// The receiver's ledger has them.
func takeDirectory(ctx context.Context, r *plumbing.Repository, w store.Writer, from *peer) (*directory.Directory, *Receiver, error) {
	rc := NewReceiver(r, r.NewLedger(nil, &directory.Directory{Lineage: from.refs.Lineage}), w, from.from.Objects())
	if err := rc.take(ctx, from.refs.Directory); err != nil {
		return nil, nil, err
	}
	for _, id := range rc.blocks {
		b, err := rc.Ledger.Block(ctx, id)
		if err == nil {
			err = rc.Ledger.Validate(ctx, b)
		}
		if err != nil {
			return nil, nil, fmt.Errorf("remote: directory: %w", err)
		}
	}
	d, err := r.Directories.At(ctx, w, from.refs.Directory)
	return d, rc, err
}

// Abandon implements Creation.
func (cl *cloning) Abandon(fs billy.Filesystem) error {
	if !cl.begun {
		return nil
	}
	return removeContents(fs) // all of it is ours
}

// Fill implements Creation: it takes everything, checks it, and then lets refs lead to it.
func (cl *cloning) Fill(ctx context.Context, r *plumbing.Repository, w store.Writer, l *branch.Ledger, _ branch.Signer) error {
	rc := NewReceiver(r, l, w, cl.from.Objects())
	rc.Transfer = cl.out.Transfer
	shown, err := cl.attested(ctx, rc.Ledger)
	if err != nil {
		return err
	}
	var b ref.Branch
	err = cl.withErasures(ctx, r, rc, func() (err error) {
		if b, err = cl.start(ctx, rc); err != nil {
			return err
		}
		return cl.admit(ctx, r, rc, b)
	})
	if err != nil {
		return err
	}
	if err := rc.checkHeads(ctx, shown, cl.refs.Directory, cl.refs.Branches); err != nil {
		return err
	}
	tags, _, err := rc.Tags(ctx, cl.refs.Tags, noNames)
	if err != nil {
		return err
	}
	if err := cl.checkTimes(ctx, r, rc.Ledger, b, tags); err != nil {
		return err
	}
	if err := cl.commit(ctx, r, rc, b, tags); err != nil {
		return err
	}

	nonce := r.Now()
	own := ref.Branch{
		Name: b.Name, ID: object.BranchID(l.Directory.Genesis, b.Root, string(b.Name), nonce), Root: b.Root, Head: b.Head, Nonce: nonce,
	}
	cl.out.From = cl.address
	if err := r.SetUnexecuted(cl.out.Unexecuted); err != nil {
		return err
	}
	c := r.Config()
	c.Remotes = map[ref.Name]string{cl.req.Remote: cl.address}
	if c.Files = cl.req.Files; c.Files != plumbing.NoFiles && len(cl.files) > 0 {
		if err := blobstore.SetIncomplete(r, true); err != nil {
			return err
		}
	}
	r.SetConfig(c)
	if err := shown.save(r); err != nil {
		return err
	}
	if err := cl.setRefs(ctx, r, own, tags); err != nil {
		return err
	}
	return r.LoadErasures(ctx)
}

// noNames is namesHere for a repository that has no refs yet.
func noNames(ref.Name) (object.Hash, bool, error) { return object.Hash{}, false, nil }

// commit makes the received objects durable, and notes the result.
func (cl *cloning) commit(ctx context.Context, r *plumbing.Repository, rc *Receiver, start ref.Branch, tags []ref.Tag) error {
	head, err := rc.Ledger.Block(ctx, start.Head)
	if err != nil {
		return err
	}
	cl.files, cl.out = rc.files, Cloned{
		Branch: start.Name, Head: head.ID, Height: head.Height, Branches: cl.refs.Branches, Lacking: r.Lacking(),
		Tags: tags, Transfer: rc.Transfer, Unexecuted: cl.out.Unexecuted,
	}
	return rc.to.Commit(ctx)
}

// withErasures calls admit, which receives and checks the history, with the erasures of the other repository.
func (cl *cloning) withErasures(ctx context.Context, r *plumbing.Repository, rc *Receiver, admit func() error) error {
	erased, err := newErasures(ctx, r, rc.Ledger, cl.from.Objects(), cl.refs.Tags)
	if err != nil {
		return err
	}
	rc.From.InPlaceOf = r.Erasures().InPlaceOf
	if err := erased.take(ctx, rc); err != nil {
		return err
	}
	if err := admit(); err != nil {
		return err
	}
	return erased.admit(ctx, nil, rc.Ledger, rc.blocks)
}

// attested verifies the remote's Finality; nil if no network runs the remote.
func (cl *cloning) attested(ctx context.Context, l *branch.Ledger) (*attested, error) {
	if cl.shown.Finality == nil {
		return nil, nil
	}
	trust, err := founders(ctx, l, l.Directory.Upstream)
	if err != nil {
		return nil, err
	}
	return verifyAttested(cl.req.Remote, cl.shown.Finality, trust)
}

// start returns the branch that is checked out here, with its head.
func (cl *cloning) start(ctx context.Context, rc *Receiver) (ref.Branch, error) {
	if cl.req.At == "" {
		return cl.branch()
	}
	b, err := cl.at(ctx, rc)
	if err != nil {
		return b, err
	}
	// The remote's branches go on where this clone does not.
	cl.refs.Branches = nil
	return b, nil
}

// admit receives and checks the blocks of the clone.
func (cl *cloning) admit(ctx context.Context, r *plumbing.Repository, rc *Receiver, start ref.Branch) error {
	heads := append([]object.Hash{start.Head}, headsOf(cl.refs.Branches)...)
	if cl.req.Depth > 0 {
		boundary, err := admitWithin(ctx, r, rc, &walk.History{}, cl.req.Depth, heads)
		if err != nil {
			return err
		}
		next := r.Config()
		if next.Partial, err = next.Partial.With(boundary); err != nil {
			return err
		}
		r.SetConfig(next)
		return nil
	}
	if cl.req.At == "" {
		heads = append(heads, blocksOf(cl.refs.Tags)...)
	}
	slices.SortFunc(heads, object.Hash.Compare)
	heads = slices.Compact(heads) // many branches may end where others do
	if cl.mayCopy() {
		copied, unchecked, err := admitCopied(ctx, r, rc, cl.req.CopyFromBytes, cl.shared, heads)
		if copied {
			cl.out.Unexecuted = &plumbing.Unexecuted{Remote: cl.req.Remote, Heads: heads, Certified: cl.shown.Finality != nil, Unchecked: unchecked}
		}
		if copied || err != nil {
			return err
		}
	}
	return admitAll(ctx, r, rc, heads)
}

func (cl *cloning) setRefs(ctx context.Context, r *plumbing.Repository, own ref.Branch, tags []ref.Tag) error {
	for _, b := range cl.refs.Branches {
		rb := ref.RemoteBranch{Remote: cl.req.Remote, Name: b.Name, Head: b.Head, ID: b.ID, Root: b.Root}
		if err := r.Refs.SetRemoteBranch(ctx, ref.RemoteBranch{}, rb); err != nil {
			return err
		}
	}
	for _, t := range tags {
		if err := r.Refs.SetTag(ctx, ref.Tag{}, t); err != nil {
			return err
		}
	}
	if err := r.Refs.SetBranch(ctx, ref.Branch{}, own); err != nil {
		return err
	}
	return r.Refs.SetHead(ctx, ref.Head{}, ref.Head{Branch: own.Name})
}

// branch chooses the remote's branch that is checked out here.
func (cl *cloning) branch() (ref.Branch, error) {
	if cl.req.Branch != "" {
		return branchNamed(cl.refs, cl.req.Branch)
	}
	for _, name := range [...]ref.Name{cl.refs.Head.Branch, plumbing.DefaultBranch} {
		if b, err := branchNamed(cl.refs, name); err == nil {
			return b, nil
		}
	}
	if len(cl.refs.Branches) == 0 {
		return ref.Branch{}, fmt.Errorf("remote: branch %s: %w", plumbing.DefaultBranch, ref.ErrNotFound)
	}
	return cl.refs.Branches[0], nil
}
