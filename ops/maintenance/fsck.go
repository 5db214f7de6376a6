package maintenance

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"strings"

	"aergo/ops/blobstore"
	"aergo/ops/erase"
	"aergo/ops/finality"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/ops/walk"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/store"
)

// Problem is one fault in the stored files.
type Problem struct {
	File   string // path in the repository's folder; empty if the fault is in no file
	Offset int64  // in bytes; -1 if the fault has no position
	What   string
	Object object.Hash // zero if no object is known to be bad
	Table  string      `json:",omitempty"` // the table whose schema is damaged; empty for other faults
}

// FsckReport counts the stored data, and lists its faults.
type FsckReport struct {
	Packs, Objects uint64
	Bytes          uint64 // size of packs and indexes
	TornBytes      uint64 // harmless torn tails left by a crash
	Reachable      uint64 // objects reachable from refs or pools
	Refs           uint64
	Pools          uint64 // number of pool and inbox files
	Operations     uint64
	Files          uint64 // stored files that branches, tags and pools refer to
	FilesElsewhere uint64 // how many of Files lack content by design: in a clone without files, or private
	Problems       []Problem
	Foreign        []string `json:",omitempty"` // files in the repository's folder that aergo has not made
}

// Fsck reads every stored byte, and changes nothing. It reports missing objects, schemas that a merge has
// damaged, and damage to packs, refs, uncommitted transactions and the operation log. To check whether blocks
// are valid, use Verify.
//
// Other processes may write and collect garbage meanwhile. If they did, and something seems wrong, Fsck
// checks again with the locks held.
func (v Service) Fsck(ctx context.Context) (FsckReport, error) {
	r := v.repo
	before := writeStamp(r)
	report, err := fsckOnce(ctx, r)
	if err == nil && len(report.Problems) == 0 || ctx.Err() != nil || writeStamp(r) == before {
		return report, err
	}
	for _, l := range [...]lock.Lock{r.Opts.Lock, r.Opts.Intake} {
		unlock, lockErr := l.Acquire(ctx, r.Opts.Waiting)
		if lockErr != nil {
			return report, err
		}
		defer unlock()
	}
	return fsckOnce(ctx, r)
}

// writeStamp returns a string that changes whenever the packs, the operation log or an inbox are written to,
// or a file is removed.
func writeStamp(r *plumbing.Repository) string {
	var sizes strings.Builder
	look := func(folder string) []os.FileInfo {
		infos, err := durable.List(r.FS, folder)
		if err != nil {
			return nil
		}
		for _, info := range infos {
			fmt.Fprintf(&sizes, "%s/%s %d\n", folder, info.Name(), info.Size())
		}
		return infos
	}
	look(".")
	look(plumbing.PacksFolder)
	for _, branch := range look(plumbing.InboxesFolder) {
		look(path.Join(plumbing.InboxesFolder, branch.Name()))
	}
	return sizes.String()
}

// fsckOnce is one pass of Fsck. It assumes that no files change meanwhile.
func fsckOnce(ctx context.Context, r *plumbing.Repository) (FsckReport, error) {
	f := fsck{repo: r}
	f.checkConflictedCopies(ctx)
	if err := f.checkPacks(ctx); err != nil {
		return f.out, err
	}
	if _, err := r.Ledger(ctx); err != nil {
		if ctx.Err() != nil {
			return f.out, err
		}
		f.report(plumbing.ConfigFile, err)
	}
	roots := &walk.Roots{}
	var err error
	f.out.Refs, err = roots.AddRefs(ctx, r, func(err error) error {
		f.reportEach(plumbing.RefsFolder, err)
		return ctx.Err()
	})
	if err != nil {
		return f.out, err
	}
	f.checkHead(ctx)
	if err := f.checkPools(roots); err != nil {
		return f.out, err
	}
	if err := f.checkInboxes(); err != nil {
		return f.out, err
	}
	f.checkFinality()
	if f.out.Foreign, err = checkSmallFiles(r, f.report); err != nil {
		return f.out, err
	}
	isErasing, err := erase.IsUnfinished(r)
	if err != nil {
		return f.out, err
	}
	if isErasing {
		f.report("erasing", errors.New("an erasure was interrupted; run aergo gc to complete it"))
	}
	if err := f.checkOperations(ctx); err != nil {
		return f.out, err
	}
	if err := f.checkReachable(ctx, roots); err != nil {
		return f.out, err
	}
	err = f.checkTables(ctx)
	return f.out, err
}

// fsck holds the state and the report of one pass of Fsck.
type fsck struct {
	repo *plumbing.Repository
	out  FsckReport
}

func (f *fsck) report(file string, err error) {
	p := Problem{File: file, Offset: -1, What: err.Error()}
	if missing, ok := errors.AsType[*walk.MissingError](err); ok {
		p.Object = missing.Hash
	}
	if content, ok := errors.AsType[*missingFileError](err); ok {
		p.Object = content.ref.Hash
	}
	f.out.Problems = append(f.out.Problems, p)
}

// reportEach reports each of several errors that were joined.
func (f *fsck) reportEach(file string, err error) {
	if err == nil {
		return
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, err := range joined.Unwrap() {
			f.reportEach(file, err)
		}
		return
	}
	f.report(file, err)
}

func (f *fsck) checkPacks(ctx context.Context) error {
	disk, err := f.repo.OpenStore()
	if err != nil {
		return err
	}
	if err := f.checkPacksIn(ctx, plumbing.PacksFolder, disk); err != nil {
		return err
	}
	volumes, err := blobstore.Open(f.repo)
	if err != nil {
		return err
	}
	return volumes.EachStore(func(name string, disk *store.Disk) error {
		disk.Forget()
		return f.checkPacksIn(ctx, name, disk)
	})
}

// checkPacksIn reads the packs of a folder.
func (f *fsck) checkPacksIn(ctx context.Context, folder string, disk plumbing.Store) error {
	reported := map[string]bool{}
	stats, err := disk.Fsck(ctx, func(e *store.CorruptError) error {
		p := Problem{File: path.Join(folder, e.File), Offset: e.Offset, What: e.Reason, Object: e.Object}
		if !reported[p.File] {
			p.What, reported[p.File] = p.What+describeSharers(f.repo, p.File), true
		}
		f.out.Problems = append(f.out.Problems, p)
		return nil
	})
	f.out.Packs += uint64(stats.Packs)
	f.out.Objects += uint64(stats.Objects)
	f.out.Bytes += uint64(stats.PackBytes + stats.IndexBytes)
	f.out.TornBytes += uint64(stats.TornBytes)
	return err
}

// describeSharers returns a text that lists the clones which share a damaged file through hard links. It
// returns "" if there are none.
func describeSharers(r *plumbing.Repository, file string) string {
	names, more := durable.OtherNames(r.FS, file)
	if more > 0 {
		names = append(names, fmt.Sprintf("%d in unknown folders", more))
	}
	if len(names) == 0 {
		return ""
	}
	return "; these clones share the file, and have the same damage: " + strings.Join(names, ", ")
}

// checkOperations reads the operation log, and checks that the branches, tags and pools that it records still
// exist.
func (f *fsck) checkOperations(ctx context.Context) error {
	vanished := plumbing.NewVanishedFinder(f.repo)
	for entry, err := range f.repo.Log.List(ctx) {
		if err != nil {
			f.report(plumbing.OperationsFile, err)
			return ctx.Err()
		}
		f.out.Operations++
		files, err := vanished.Find(ctx, entry)
		if err != nil {
			return err
		}
		for _, v := range files {
			f.report(v.File, v.Err)
		}
	}
	return nil
}

// checkHead checks that HEAD names a branch or a tag.
func (f *fsck) checkHead(ctx context.Context) {
	if _, err := f.repo.CheckedOut(ctx); err != nil && ctx.Err() == nil {
		f.report(path.Join(plumbing.RefsFolder, "HEAD"), err)
	}
}

// checkPools reads every file of every branch's pool of pending transactions. It adds the contents of each
// pool's newest file to roots, from which reachable objects are checked.
func (f *fsck) checkPools(roots *walk.Roots) error {
	names, err := f.repo.PendingBranches()
	if err != nil {
		return err
	}
	for _, name := range names {
		j := f.repo.PendingJournal(name)
		files, err := j.Files()
		if err != nil {
			return err
		}
		for i, n := range files {
			f.out.Pools++
			c, torn, err := j.Check(n)
			if err != nil {
				f.report(path.Join(plumbing.PoolsFolder, name.File()), err)
				continue
			}
			f.out.TornBytes += uint64(torn)
			if i == len(files)-1 {
				roots.Pools = append(roots.Pools, walk.Pool{Branch: name, Needs: c.References()})
			}
		}
	}
	return nil
}

// checkInboxes reads the accepted batches, and verifies the signatures of the batches and of their receipts.
func (f *fsck) checkInboxes() error {
	names, err := mempool.Branches(f.repo)
	if err != nil {
		return err
	}
	for _, name := range names {
		file, b := plumbing.InboxFile(name), f.repo.Inbox(name)
		c, err := b.Load()
		if err != nil {
			f.report(file, err)
			continue
		}
		f.out.Pools++
		torn, err := b.TornBytes(c)
		if err != nil {
			return err
		}
		f.out.TornBytes += uint64(torn)
		for _, a := range c.Open {
			err := key.Verify(key.Public(a.Batch.Author.Key), key.DomainBatch, a.Batch.Lineage, a.Batch.ID, a.Seal)
			if err = errors.Join(err, a.Receipt.Verify()); err != nil {
				f.report(file, err)
			}
		}
		for i := range c.Settled {
			if err := c.Settled[i].Receipt.Verify(); err != nil {
				f.report(file, err)
			}
		}
	}
	return nil
}

// checkReachable checks that all objects to which the roots lead are stored.
func (f *fsck) checkReachable(ctx context.Context, roots *walk.Roots) error {
	seen := walk.HashSet{}
	reported := map[string]bool{}
	report := func(err error) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if what := err.Error(); !reported[what] {
			reported[what] = true
			f.report("", err)
		}
		return nil
	}
	files, w := blobstore.Set{}, seen.Stored(f.repo)
	present := w.Found
	w.Fault, w.File = report, files.Add
	w.Found = func(ctx context.Context, kind object.Kind, h object.Hash) error {
		if err := present(ctx, kind, h); err != nil {
			return report(err)
		}
		return nil
	}
	err := roots.Walk(ctx, w)
	f.out.Reachable = uint64(len(seen))
	if err != nil {
		return err
	}
	return f.checkFiles(ctx, files)
}

// checkFiles checks that the contents of all files are present, unless the clone omits some on purpose.
func (f *fsck) checkFiles(ctx context.Context, files blobstore.Set) error {
	f.out.Files = uint64(len(files))
	lacking, err := blobstore.FindIncomplete(ctx, f.repo, files)
	if err != nil {
		return err
	}
	for ref, whole := range lacking {
		if whole && f.repo.Config().Files != "" {
			f.out.FilesElsewhere++
			continue
		}
		f.report("", &missingFileError{ref})
	}

	// A repository is not required to hold the content of a private file, so missing content is counted, but
	// not reported as damage.
	everything := func(context.Context, blobstore.PrivateFile) error { return nil }
	private, err := blobstore.FindLackingPrivate(ctx, f.repo, files, everything)
	if err != nil {
		return err
	}
	for ref := range private {
		if _, isDamaged := lacking[ref]; !isDamaged {
			f.out.FilesElsewhere++
		}
	}
	return ctx.Err()
}

// missingFileError says that a repository lacks the content of a file, or a part of it.
type missingFileError struct{ ref object.FileRef }

func (e *missingFileError) Error() string {
	return fmt.Sprintf("the contents of file %s (%d bytes) are missing", e.ref.Hash, e.ref.SizeBytes)
}

// checkFinality reads the proofs of the repository's own network and of its remotes.
func (f *fsck) checkFinality() {
	own, err := finality.Read(f.repo.FS, finality.File)
	if err != nil {
		f.report(finality.File, err)
	}
	if own != nil {
		ids, err := finality.Blocks(context.Background(), f.repo)
		if err == nil && (uint64(len(ids)) < own.Height() || ids[own.Height()-1] != own.ID()) {
			err = fmt.Errorf("%w: the final blocks do not reach height %d", object.ErrMalformed, own.Height())
		}
		if err == nil && !own.HasHistory(ids) {
			err = fmt.Errorf("%w: the final blocks are not the certified ones", object.ErrMalformed)
		}
		if err != nil {
			f.report(finality.BlocksFile, err)
		}
	}
	for name := range f.repo.Config().Remotes {
		if _, err := finality.Read(f.repo.FS, remote.AttestedFile(name)); err != nil {
			f.report(remote.AttestedFile(name), err)
		}
	}
}
