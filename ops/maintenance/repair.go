package maintenance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"aergo/branch/wal"
	"aergo/ops/blobstore"
	"aergo/ops/erase"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/ops/walk"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/oplog"
	"aergo/repo/ref"
	"aergo/repo/store"
	"aergo/repo/words"
)

// RepairReport lists the repairs that Repair has made, and the damage that remains.
type RepairReport struct {
	Done     []string // one line for each item that was repaired or permanently lost
	Received uint64   // objects that came from remotes
	Left     FsckReport
}

// RepairStorage repairs a damaged repository. It first salvages the readable parts of damaged files, then
// restores lost refs from the operation log, and then fetches missing objects from the remotes or from the
// repositories at the paths in from. Backups in from also restore lost pending work and stashes. Finally,
// each branch with a damaged schema gets a commit that repairs it.
//
// Everything received is verified. A file that could not be read in full is kept, with the suffix .damaged. A
// crash loses nothing: the next repair continues the work.
func (v Service) RepairStorage(ctx context.Context, from ...string) (RepairReport, error) {
	r := v.repo
	m := repairJob{repo: r, from: from, truncatedPools: map[string]bool{}}
	if r.Config().Values == plumbing.InVolumes { // first, since damaged values may have to be fetched
		if err := plumbing.Ignore(m.repairVolumes(ctx), blobstore.ErrVolume); err != nil {
			return m.out, err
		}
	}
	if err := m.run(ctx); err != nil {
		return m.out, err
	}
	err := m.repairFiles(ctx)
	if err != nil {
		return m.out, err
	}
	if err := m.repairTables(ctx); err != nil {
		return m.out, err
	}
	if err := erase.FinishForms(ctx, r); err != nil {
		m.reportf("erasing: %v", err)
	}
	m.out.Left, err = v.Fsck(ctx)
	return m.out, err
}

// repairJob holds the state of one call of Repair.
type repairJob struct {
	repo *plumbing.Repository
	from []string
	out  RepairReport

	volumesDone    bool
	recovered      []ref.Name // branches made for the work in conflicted copies
	backups        []*poolBackup
	histories      []*poolHistory  // histories of the pools; set only if there are backups
	truncatedPools map[string]bool // folders of the pools from which this repair has dropped data
}

func (rj *repairJob) reportf(format string, args ...any) {
	rj.out.Done = append(rj.out.Done, fmt.Sprintf(format, args...))
}

func (rj *repairJob) run(ctx context.Context) error {
	r := rj.repo
	unlock, err := erase.AcquireAll(ctx, r)
	if err != nil {
		return err
	}
	defer unlock()

	if err := rj.repairLog(ctx); err != nil {
		return err
	}
	fixed, lost, err := r.Refs.Repair(ctx)
	for _, file := range fixed {
		rj.reportf("%s: corrected one flipped bit", path.Join(plumbing.RefsFolder, file))
	}
	if err != nil {
		return err
	}
	steps := []func(context.Context) error{
		rj.restorePoolFiles,
		func(context.Context) error { return rj.repairPools() },
		rj.repairPacks,
		rj.absorbPackCopies,
		r.Recover,
		rj.restoreLostWork,
		func(ctx context.Context) error { return rj.restoreRefs(ctx, lost) },
		rj.repairSmallFiles,
		rj.fetchMissingObjects,
		rj.rewindLostHeads,
		rj.recoverFromCopies,
		rj.recordVanished,
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	isErasing, err := erase.IsInterrupted(r)
	if err != nil {
		return err
	}
	if !isErasing {
		return nil
	}
	if err := erase.Purge(ctx, r); err != nil {
		rj.reportf("erasing: %v", err) // objects are still missing, and Fsck will report them
		return ctx.Err()
	}
	rj.reportf("erasing: completed an interrupted erasure")
	return nil
}

func (rj *repairJob) repairLog(ctx context.Context) error {
	fixed, err := rj.repo.Log.Repair(ctx)
	if err != nil || fixed == nil {
		return err
	}
	if fixed.Lines > 0 {
		rj.reportf("%s: corrected one flipped bit", plumbing.OperationsFile)
	}
	switch {
	case fixed.Lost == 0:
	case fixed.Kept == "":
		rj.reportf("%s: the file is missing; operations that can no longer be undone: %d", plumbing.OperationsFile, fixed.Lost)
	default:
		rj.reportf("%s: partly unreadable, and saved as %s; operations that can no longer be undone: %d",
			plumbing.OperationsFile, fixed.Kept, fixed.Lost)
	}
	return nil
}

// repairPools repairs the pending transactions and the accepted submissions.
func (rj *repairJob) repairPools() error {
	pools, err := rj.repo.PendingBranches()
	if err != nil {
		return err
	}
	inboxes, err := mempool.Branches(rj.repo)
	if err != nil {
		return err
	}
	var repairs []func() (*wal.RepairReport, error)
	for _, name := range pools {
		repairs = append(repairs, rj.repo.PendingJournal(name).Repair)
	}
	for _, name := range inboxes {
		repairs = append(repairs, rj.repo.Inbox(name).Repair)
	}
	for _, fn := range repairs {
		fixed, err := fn()
		if fixed != nil && fixed.LostBytes > 0 {
			rj.truncatedPools[path.Dir(fixed.File)] = true
		}
		switch {
		case err != nil:
			return err
		case fixed == nil:
		case fixed.LostBytes == 0:
			rj.reportf("%s: corrected one flipped bit", fixed.File)
		case fixed.Kept == "":
			rj.reportf("%s: the file is missing; %d bytes are lost", fixed.File, fixed.LostBytes)
		default:
			rj.reportf("%s: %d bytes could not be read; the damaged file is saved as %s", fixed.File, fixed.LostBytes, fixed.Kept)
		}
	}
	return nil
}

func (rj *repairJob) repairPacks(ctx context.Context) error {
	disk, err := rj.repo.OpenStore()
	if err != nil {
		return err
	}
	shared, err := rj.findSharedDamage(ctx, disk)
	if err != nil {
		return err
	}
	fixed, err := disk.Repair(ctx)
	rj.out.Done = append(rj.out.Done, shared...)
	if fixed.Packs > 0 {
		rj.reportf("%s: rewrote %s with %s; corrected %s", plumbing.PacksFolder, words.Count(int64(fixed.Packs), "pack", ""),
			words.Count(int64(fixed.Objects), "object", ""), words.Count(int64(fixed.Bits), "flipped bit", ""))
	}
	for _, name := range fixed.Kept {
		rj.reportf("%s: partly unreadable; the file is kept", path.Join(plumbing.PacksFolder, name))
	}
	return err
}

// findSharedDamage returns a line of the report for each damaged pack file that other clones share. The
// repair writes new packs only in this repository, so the other clones keep the damaged pack.
func (rj *repairJob) findSharedDamage(ctx context.Context, disk plumbing.Store) (lines []string, err error) {
	names, err := durable.Names(rj.repo.FS, plumbing.PacksFolder)
	isShared := func(name string) bool { return describeSharers(rj.repo, path.Join(plumbing.PacksFolder, name)) != "" }
	if err != nil || !slices.ContainsFunc(names, isShared) {
		return nil, plumbing.Ignore(err, fs.ErrNotExist)
	}

	seen := map[string]bool{}
	_, err = disk.Fsck(ctx, func(e *store.CorruptError) error {
		if file := path.Join(plumbing.PacksFolder, e.File); !seen[file] && isShared(e.File) {
			seen[file] = true
			lines = append(lines, file+": run aergo fsck --repair in the other clones too"+describeSharers(rj.repo, file))
		}
		return nil
	})
	return lines, err
}

// restoreRefs recreates each missing ref from the newest logged operation that changed it. lost lists the ref
// files that could not be read.
func (rj *repairJob) restoreRefs(ctx context.Context, lost []string) error {
	r := rj.repo
	if !r.Capabilities().DecidesAlone {
		return nil // the delegates determine the refs
	}
	seen := map[string]bool{}
	for entry, err := range r.Log.List(ctx) {
		if err != nil {
			return err
		}
		for _, ch := range entry.Refs {
			file := plumbing.RefFile(ch.Name)
			if seen[file] || ch.Name == plumbing.ConfigFile {
				continue
			}
			seen[file] = true
			if _, err := r.FS.Stat(ref.Locate(r.FS, file)); ch.After == nil || err == nil {
				continue
			}
			if err := r.RestoreRef(ctx, oplog.Change{Name: ch.Name, Before: ch.After}); err != nil {
				return err
			}
			rj.reportf("%s: restored to its value after operation %d", file, entry.N)
		}
	}
	if _, err := r.Refs.Head(ctx); errors.Is(err, ref.ErrNotFound) {
		branches, err := r.Refs.Branches(ctx)
		if err != nil {
			return err
		}
		main := plumbing.MainBranch(branches)
		if err := r.Refs.SetHead(ctx, ref.Head{}, ref.Head{Branch: main}); err != nil {
			return err
		}
		seen[plumbing.RefFile("HEAD")] = true
		rj.reportf("%s: set to %s", plumbing.RefFile("HEAD"), main)
	}
	if err := rj.restoreClonedBranch(ctx, seen); err != nil {
		return err
	}
	for _, file := range lost {
		if !seen[path.Join(plumbing.RefsFolder, file)] && !strings.HasPrefix(file, "remotes/") {
			rj.reportf("%s: unreadable, and the operation log has no earlier value", path.Join(plumbing.RefsFolder, file))
		}
	}
	return nil
}

// fetchMissingObjects takes missing objects from the remotes, until none is missing.
func (rj *repairJob) fetchMissingObjects(ctx context.Context) error {
	r := rj.repo
	if _, err := r.OpenStore(); err != nil {
		return err
	}
	from := rj.from
	if len(from) == 0 {
		remotes, err := remote.Of(r).Remotes(ctx)
		if err != nil {
			return err
		}
		for _, info := range remotes {
			from = append(from, string(info.Name))
		}
	}
	for _, name := range from {
		roots, err := walk.RootsOf(ctx, r)
		if err != nil {
			return err
		}
		if missing, err := isMissingAny(ctx, r, roots); err != nil || !missing {
			return err
		}
		got, err := remote.Complete(ctx, r, name, roots)
		if ctx.Err() != nil {
			return err
		}
		if err != nil {
			rj.reportf("%s: could not fetch from this remote: %v", name, err)
			continue
		}
		rj.out.Received += got.Objects
		if got.Objects > 0 {
			rj.reportf("%s: fetched %d missing objects from this remote", name, got.Objects)
		}
	}
	return nil
}

// rewindLostHeads resets each branch whose head block is permanently lost to the newest head in the operation
// log that is still stored. A folder that was copied while in use can have such branches.
func (rj *repairJob) rewindLostHeads(ctx context.Context) error {
	r := rj.repo
	branches, err := r.Refs.Branches(ctx)
	if err != nil || !r.Capabilities().DecidesAlone {
		return err
	}
	lost := map[string]object.Hash{}
	for _, b := range branches {
		if has, err := r.Store.Has(ctx, b.Head); err != nil {
			return err
		} else if !has {
			lost[path.Join("branches", string(b.Name))] = b.Head
		}
	}
	if len(lost) == 0 {
		return nil
	}
	for entry, err := range r.Log.List(ctx) {
		if err != nil {
			return err
		}
		for _, ch := range entry.Refs {
			head, ok := lost[ch.Name]
			if !ok {
				continue
			}
			for _, state := range [...]json.RawMessage{ch.After, ch.Before} {
				named, err := plumbing.ObjectsOfRef(ch.Name, state)
				if err != nil {
					return err
				}
				has, err := r.Store.Has(ctx, named.Head)
				if err != nil {
					return err
				}
				if !has {
					continue
				}
				if err := r.RestoreRef(ctx, oplog.Change{Name: ch.Name, Before: state}); err != nil {
					return err
				}
				rj.reportf("%s: commit %s is lost; reset to commit %s", plumbing.RefFile(ch.Name), head, named.Head.Short())
				delete(lost, ch.Name)
				break
			}
		}
	}
	return nil
}

// recordVanished records in the operation log that the pending work in missing pool files is lost, so that
// these files are no longer reported as missing.
func (rj *repairJob) recordVanished(ctx context.Context) error {
	vanished := plumbing.NewVanishedFinder(rj.repo)
	var lost []plumbing.VanishedFile
	for entry, err := range rj.repo.Log.List(ctx) {
		if err != nil {
			return err
		}
		files, err := vanished.Find(ctx, entry)
		if err != nil {
			return err
		}
		lost = append(lost, files...)
	}
	for _, v := range lost {
		if v.Pool == "" {
			continue
		}
		// The log refers to the missing files by number, so the pool must not reuse their numbers.
		if err := rj.putPool(v.Pool, v.Last+1, nil, true); err != nil {
			return err
		}
		err := rj.repo.UpdateLocked(ctx, plumbing.RepairOp, func(c *plumbing.Change) error {
			contents, err := rj.repo.PendingJournal(v.Pool).Load()
			c.Pools = append(c.Pools, plumbing.PoolEdit{Branch: v.Pool, From: contents})
			return err
		})
		if err != nil {
			return err
		}
		rj.reportf("%s: %v; any uncommitted changes in it are lost", v.File, v.Err)
	}
	return nil
}

// isMissingAny reports whether an object that is reachable from the roots is missing or damaged.
func isMissingAny(ctx context.Context, r *plumbing.Repository, roots *walk.Roots) (bool, error) {
	err := roots.Walk(ctx, walk.HashSet{}.Stored(r))
	if errors.Is(err, store.ErrCorrupt) || errors.Is(err, store.ErrNotFound) || errors.Is(err, object.ErrMalformed) {
		return true, nil
	}
	return false, err
}
