package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/ops/admin"
	"aergo/ops/blobstore"
	"aergo/ops/erase"
	"aergo/ops/exchange"
	"aergo/ops/filetable"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/ops/walk"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
	"aergo/table/saved"
)

// CloneRequest holds the options of a clone.
type CloneRequest struct {
	From   string   // a path for Options.OpenPath, or a URL for Options.Dial
	Remote ref.Name // name for the remote; empty for "origin"
	Branch ref.Name // branch to check out; empty for the remote's current branch

	// Named, if not nil, is a result of ResolveName, and replaces From. The clone uses the first of its
	// addresses that answers with the right lineage.
	Named *directory.Name

	// Depth, if not 0, is the number of blocks of each branch to get in full, counting back from its head.
	// Earlier blocks come as headers only; Deepen fetches more.
	Depth uint64
	// At, if not empty, is a revision of the remote at which the clone's only branch ends. It is a branch, a
	// tag, name@height or a hash prefix, optionally followed by ~n.
	At string
	// Tables, if not empty, restricts the clone to these tables. Such a clone is read-only and executes
	// nothing.
	Tables []string
	// Files selects the file contents to get, now and in later fetches: "" for all, plumbing.NoFiles for
	// none, or a path pattern. Other contents are fetched on request.
	Files string
	// CopyFromBytes, if not 0, is the history size from which a full clone of the user's own folder copies
	// its packs and defers execution; see plumbing.UnexecutedBlocks. Any other source is executed at once.
	CopyFromBytes int64
	// Decrypt makes a plain clone of an encrypted repository. Otherwise the clone is encrypted, too, for the
	// caller alone.
	Decrypt bool
}

// CloneResult is the result of a clone.
type CloneResult struct {
	From     string // the path or URL that was cloned
	Branch   ref.Name
	Head     object.Hash
	Height   uint64
	Branches []ref.Branch      // the remote's branches; empty if At was set
	Lacking  *plumbing.Partial // nil unless the clone is partial
	Tags     []ref.Tag
	Transfer exchange.Transfer
	// Unexecuted lists the blocks whose execution was deferred, or is nil.
	Unexecuted *plumbing.UnexecutedBlocks
}

const (
	// SpoolFolder is the folder that holds the objects of an interrupted transfer, so that the next
	// transfer need not download them again.
	SpoolFolder = "spool"
	lockFile    = "lock"
)

// isAllowedBeforeInit reports whether a file may exist in a folder that does not hold a repository yet.
func isAllowedBeforeInit(name string) bool {
	return name == lockFile || name == SpoolFolder || name == plumbing.GitIgnoreFile
}

// isKeyFile reports whether name is a key file, which an encrypted clone writes before it marks its folder as
// unfinished.
func isKeyFile(name string) bool {
	name = strings.TrimSuffix(name, ".new")
	return name == crypt.KeyFile || name == crypt.KeyFileCopy
}

// Clone creates a copy of another repository in fs, which must be empty. The clone gets the remote's branches
// as remote-tracking branches, its tags, and one local branch. Its Directory is a fork of the remote's, owned
// by opts.Identity. Every block is executed again, immediately or later; see CloneRequest.CopyFromBytes. A
// failed clone leaves the folder empty. The clone of a pruned repository is shallow.
func Clone(ctx context.Context, fs billy.Filesystem, opts plumbing.Options, req CloneRequest) (*plumbing.Repository, CloneResult, error) {
	req.Remote = cmp.Or(req.Remote, DefaultName)
	if err := req.check(); err != nil {
		return nil, CloneResult{}, err
	}
	if err := prepareFolder(ctx, fs, opts); err != nil {
		return nil, CloneResult{}, err
	}
	other, err := req.connect(ctx, opts)
	if err != nil {
		return nil, CloneResult{}, err
	}
	defer other.remote.Close()

	cl := &cloneJob{peer: other, req: req}
	r, out, err := cl.create(ctx, fs, opts, cl)
	if err != nil || len(req.Tables) == 0 {
		return r, out, err
	}

	// Rows are stored under the ID of their table, which is known only once the schemas are cloned. If a
	// requested table was renamed, clone again with the IDs.
	ids, err := findTableIDs(ctx, r, req.Tables)
	if err == nil && slices.Equal(ids, req.Tables) {
		return r, out, nil
	}
	if err := errors.Join(err, discardClone(r, fs)); err != nil {
		return nil, CloneResult{}, err
	}
	req.Tables = ids
	cl = &cloneJob{peer: other, req: req}
	return cl.create(ctx, fs, opts, cl)
}

// findTableIDs returns the sorted IDs of the tables that have the given names in a new clone.
func findTableIDs(ctx context.Context, r *plumbing.Repository, names []string) ([]string, error) {
	schemas, err := query.SchemasAt(ctx, r, "")
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, name := range names {
		id, err := schemas.TableID(name)
		if err != nil {
			return nil, err
		}
		ids = append(ids, id)
		// Whoever asks for the layouts of files wants their exact bytes.
		if slices.Contains(names, query.LayoutTable) && !query.IsHidden(id) && id != query.TrackedFilesTable {
			ids = append(ids, saved.TableOf(id))
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids), nil
}

// run is like create, but first prepares the folder.
func (cl *cloneJob) run(
	ctx context.Context, fs billy.Filesystem, opts plumbing.Options, initializer plumbing.Initializer,
) (*plumbing.Repository, CloneResult, error) {
	if err := prepareFolder(ctx, fs, opts); err != nil {
		return nil, CloneResult{}, err
	}
	return cl.create(ctx, fs, opts, initializer)
}

// create creates the repository in a prepared folder, and then fetches its file contents. initializer is cl
// itself, or a type that embeds it.
func (cl *cloneJob) create(
	ctx context.Context, fs billy.Filesystem, opts plumbing.Options, initializer plumbing.Initializer,
) (*plumbing.Repository, CloneResult, error) {
	if cl.refs.IsEncrypted && !cl.req.Decrypt {
		opts.Encrypt = true
	}
	r, err := plumbing.Create(ctx, fs, opts, initializer)
	if err != nil {
		return nil, CloneResult{}, err
	}
	if blobstore.IsIncomplete(r) {
		if err := cl.fetchFiles(ctx, r); err != nil {
			_ = discardClone(r, fs) // err says more
			return nil, CloneResult{}, fmt.Errorf("download stored files: %w", err)
		}
	}
	_ = fs.Remove(plumbing.IncomingFile)
	return r, cl.out, nil
}

// discardClone closes a new clone, and empties its folder.
func discardClone(r *plumbing.Repository, fs billy.Filesystem) error {
	return errors.Join(r.Close(), durable.Touch(fs, plumbing.IncomingFile), removeContents(fs))
}

// connect opens the repository to clone.
func (req *CloneRequest) connect(ctx context.Context, opts plumbing.Options) (*peer, error) {
	if req.Named != nil {
		return connectNamed(ctx, opts, req.Named)
	}
	return connect(ctx, opts, req.From)
}

// check validates the request, and sorts its tables.
func (req *CloneRequest) check() error {
	if err := req.Remote.CheckPart(); err != nil {
		return err
	}
	if _, err := path.Match(req.Files, ""); err != nil {
		return fmt.Errorf("%w: pattern %q", filetable.ErrPath, req.Files)
	}
	req.Tables = slices.Sorted(slices.Values(req.Tables))
	return plumbing.CheckTables(req.Tables)
}

// prepareFolder checks that fs is empty, after removing the files of an interrupted clone.
func prepareFolder(ctx context.Context, fs billy.Filesystem, opts plumbing.Options) error {
	if opts.Lock == nil {
		opts.Lock = lock.NewMemory(opts.Who)
	}
	unlock, err := opts.Lock.Acquire(ctx, opts.Waiting)
	if err != nil {
		return err
	}
	defer unlock()
	if err := plumbing.CheckUnused(fs); err != nil && !lacksOnlyFiles(fs) {
		return err
	}
	interrupted, err := isReceiving(fs)
	if err != nil {
		return err
	}
	if interrupted {
		return removeContents(fs)
	}
	infos, err := durable.List(fs, "")
	if err != nil {
		return plumbing.Ignore(err, os.ErrNotExist)
	}
	for _, info := range infos {
		if name := info.Name(); !isAllowedBeforeInit(name) && !isKeyFile(name) {
			return fmt.Errorf("%w: the folder contains %q", plumbing.ErrExists, name)
		}
	}
	return nil
}

// lacksOnlyFiles reports whether a folder holds a clone that was interrupted while it fetched the contents of
// files, and in which nobody has worked since.
func lacksOnlyFiles(fs billy.Filesystem) bool {
	isMissing := func(name string) bool {
		_, err := fs.Stat(name)
		return errors.Is(err, os.ErrNotExist)
	}
	for _, name := range [...]string{plumbing.OperationsFile, plumbing.OperationsNote, plumbing.DraftsFolder, plumbing.InboxesFolder} {
		if !isMissing(name) {
			return false
		}
	}
	return !isMissing(plumbing.IncomingFile) && !isMissing(blobstore.IncompleteFile)
}

// removeContents empties a folder, except for the lock and the objects that an interrupted transfer has
// saved. It removes IncomingFile last, so that an interrupted cleanup is repeated.
func removeContents(fs billy.Filesystem) error {
	infos, err := durable.List(fs, "")
	if err != nil {
		return err
	}
	for _, info := range infos {
		if name := info.Name(); !isAllowedBeforeInit(name) && name != plumbing.IncomingFile {
			err = errors.Join(err, util.RemoveAll(fs, name))
		}
	}
	if err != nil {
		return err
	}
	return plumbing.Ignore(fs.Remove(plumbing.IncomingFile), os.ErrNotExist)
}

// cloneJob is the plumbing.Initializer of a clone.
type cloneJob struct {
	*peer
	started bool
	req     CloneRequest
	out     CloneResult
	files   blobstore.Set      // the files that the received blocks refer to
	shared  *store.SharedPacks // packs that can be hard-linked instead of copied

	nameOwner func(*directory.Directory, branch.Signer) (string, error) // nil unless CloneAsOrigin has set it
}

// Genesis implements plumbing.Initializer. It forks the remote's Directory.
func (cl *cloneJob) Genesis(ctx context.Context, r *plumbing.Repository, w store.Writer, owner branch.Signer) (branch.Block, error) {
	upstream, err := cl.fetchDirectory(ctx, r, w)
	if err == nil && cl.nameOwner != nil {
		owner.Identity.Name, err = cl.nameOwner(upstream, owner)
	}
	if err != nil {
		return branch.Block{}, err
	}
	return admin.ForkDirectory(r, w, owner, upstream)
}

// fetchDirectory starts the transfer, and receives and validates the remote's Directory.
func (cl *cloneJob) fetchDirectory(ctx context.Context, r *plumbing.Repository, w store.Writer) (*directory.Directory, error) {
	cl.started = true
	if err := durable.Touch(r.FS, plumbing.IncomingFile); err != nil {
		return nil, err
	}
	c := r.Config()
	c.Isolation = cl.refs.Isolation
	if len(cl.req.Tables) > 0 {
		c.Partial = &plumbing.Partial{Tables: cl.req.Tables}
	}
	r.SetConfig(c)
	if err := cl.linkPacks(ctx, w); err != nil {
		return nil, err
	}
	d, rc, err := receiveDirectory(ctx, r, w, cl.peer)
	cl.out.Transfer = rc.Transfer
	return d, err
}

// receiveDirectory receives the newest Directory of another repository, and validates all its blocks. They
// can be read through the returned Receiver's ledger.
func receiveDirectory(ctx context.Context, r *plumbing.Repository, w store.Writer, from *peer) (*directory.Directory, *Receiver, error) {
	rc := NewReceiver(r, r.NewLedger(nil, &directory.Directory{Lineage: from.refs.Lineage}), w, from.remote.Objects())
	d, err := rc.receiveDirectory(ctx, from.refs.Directory)
	return d, rc, err
}

// receiveDirectory receives the Directory at a block, and validates its new blocks.
func (rc *Receiver) receiveDirectory(ctx context.Context, head object.Hash) (*directory.Directory, error) {
	if err := rc.receiveAll(ctx, head); err != nil {
		return nil, err
	}
	for _, id := range rc.blocks {
		b, err := rc.Ledger.Block(ctx, id)
		if err == nil {
			err = rc.Ledger.Validate(ctx, b)
		}
		if err != nil {
			return nil, fmt.Errorf("remote: directory: %w", err)
		}
	}
	return rc.Ledger.Directories.At(ctx, rc.to, head)
}

// Abandon implements plumbing.Initializer.
func (cl *cloneJob) Abandon(fs billy.Filesystem) error {
	if !cl.started {
		return nil
	}
	return removeContents(fs) // the folder was empty before
}

// Fill implements plumbing.Initializer. It receives and validates the history, and then sets the refs.
func (cl *cloneJob) Fill(ctx context.Context, r *plumbing.Repository, w store.Writer, l *branch.Ledger, _ branch.Signer) error {
	rc := NewReceiver(r, l, w, cl.remote.Objects())
	rc.Transfer = cl.out.Transfer
	verified, err := cl.checkFinality(ctx, rc.Ledger)
	if err != nil {
		return err
	}

	var b ref.Branch
	err = cl.withErasures(ctx, r, rc, func() (err error) {
		b, err = cl.startBranch(ctx, rc)
		if err != nil {
			return err
		}
		return cl.admit(ctx, r, rc, b)
	})
	if err != nil {
		return err
	}
	if err := rc.checkHeads(ctx, verified, cl.refs.Directory, cl.refs.Branches); err != nil {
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
	c.Files = cl.req.Files
	if c.Files != plumbing.NoFiles && len(cl.files) > 0 {
		if err := blobstore.SetIncomplete(r, true); err != nil {
			return err
		}
	}
	r.SetConfig(c)
	if err := verified.save(r); err != nil {
		return err
	}
	if err := cl.setRefs(ctx, r, own, tags); err != nil {
		return err
	}
	return r.LoadErasures(ctx)
}

// noNames replaces localNames in a repository that has no refs yet. It reports every name as unused.
func noNames(ref.Name) (object.Hash, bool, error) { return object.Hash{}, false, nil }

// commit makes the received objects durable, and fills in cl.out.
func (cl *cloneJob) commit(ctx context.Context, r *plumbing.Repository, rc *Receiver, start ref.Branch, tags []ref.Tag) error {
	head, err := rc.Ledger.Block(ctx, start.Head)
	if err != nil {
		return err
	}
	cl.files = rc.files
	cl.out = CloneResult{
		Branch: start.Name, Head: head.ID, Height: head.Height, Branches: cl.refs.Branches, Lacking: r.Partial(),
		Tags: tags, Transfer: rc.Transfer, Unexecuted: cl.out.Unexecuted,
	}
	return rc.to.Commit(ctx)
}

// withErasures loads the remote's erasures, calls admit to receive and validate the history, and then checks
// that the erasures were authorized.
func (cl *cloneJob) withErasures(ctx context.Context, r *plumbing.Repository, rc *Receiver, admit func() error) error {
	erased, err := readIncomingErasures(ctx, r, rc.Ledger, cl.remote.Objects(), cl.refs.Tags)
	if err != nil {
		return err
	}
	erased.isCloning, erased.isJudged = true, true
	if err := erased.receive(ctx, rc); err != nil {
		return err
	}
	if err := admit(); err != nil {
		return err
	}
	return erased.admit(ctx, nil, rc, erase.Sender{})
}

// checkFinality verifies the remote's Finality. It returns nil if no network runs the remote.
func (cl *cloneJob) checkFinality(ctx context.Context, l *branch.Ledger) (*verifiedFinality, error) {
	if cl.attestation.Finality == nil {
		return nil, nil
	}
	trust, err := foundersOf(ctx, l, l.Directory.Upstream)
	if err != nil {
		return nil, err
	}
	return verifyFinality(cl.req.Remote, cl.attestation.Finality, trust)
}

// startBranch returns the branch to check out, with the head that it will have.
func (cl *cloneJob) startBranch(ctx context.Context, rc *Receiver) (ref.Branch, error) {
	if cl.req.At == "" {
		return cl.chooseBranch()
	}
	b, err := cl.resolveAt(ctx, rc)
	if err != nil {
		return b, err
	}
	// The remote's branches have commits after the revision at which this clone ends, so the clone gets no
	// remote-tracking branches for them.
	cl.refs.Branches = nil
	return b, nil
}

// admit receives and validates the blocks of the clone.
func (cl *cloneJob) admit(ctx context.Context, r *plumbing.Repository, rc *Receiver, start ref.Branch) error {
	heads := append([]object.Hash{start.Head}, headsOf(cl.refs.Branches)...)
	if cl.req.At == "" && cl.req.Depth == 0 {
		heads = append(heads, blocksOf(cl.refs.Tags)...)
	}
	if cl.req.Depth > 0 || len(cl.refs.Boundary) > 0 {
		rc.Floor = cl.refs.Boundary
		boundary, err := admitWithin(ctx, r, rc, &walk.History{}, cmp.Or(cl.req.Depth, Unshallow), heads)
		if err != nil {
			return err
		}
		next := r.Config()
		next.Partial, err = next.Partial.With(boundary)
		if err != nil {
			return err
		}
		r.SetConfig(next)
		return nil
	}
	slices.SortFunc(heads, object.Hash.Compare)
	heads = slices.Compact(heads) // many branches may share a head
	if from, ok := cl.trustedSource(); ok {
		copied, unchecked, err := cl.admitCopied(ctx, r, rc, from, heads)
		if copied {
			cl.out.Unexecuted = &plumbing.UnexecutedBlocks{
				Remote:    cl.req.Remote,
				Heads:     heads,
				Certified: cl.attestation.Finality != nil,
				Unchecked: unchecked,
			}
		}
		if copied || err != nil {
			return err
		}
	}
	return admitAll(ctx, r, rc, heads)
}

func (cl *cloneJob) setRefs(ctx context.Context, r *plumbing.Repository, own ref.Branch, tags []ref.Tag) error {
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
	RememberTags(r, cl.address, tags)
	seen := plumbing.Sighting{Directory: cl.refs.Directory, Branch: mainBranchID(cl.refs.Branches)}
	if err := r.SetSightings(cl.req.Remote, []plumbing.Sighting{seen}); err != nil {
		return err
	}
	if err := r.Refs.SetBranch(ctx, ref.Branch{}, own); err != nil {
		return err
	}
	return r.Refs.SetHead(ctx, ref.Head{}, ref.Head{Branch: own.Name})
}

// chooseBranch returns the remote's branch that the clone checks out.
func (cl *cloneJob) chooseBranch() (ref.Branch, error) {
	if cl.req.Branch != "" {
		return branchNamed(cl.refs, cl.req.Branch)
	}
	if b, err := branchNamed(cl.refs, cl.refs.Head.Branch); err == nil {
		return b, nil
	}
	return branchNamed(cl.refs, plumbing.MainBranch(cl.refs.Branches))
}
