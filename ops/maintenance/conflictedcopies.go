package maintenance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"aergo/internal/hint"
	"aergo/ops/erase"
	"aergo/ops/inventory"
	"aergo/ops/plumbing"
	"aergo/ops/refedit"
	"aergo/ops/synced"
	"aergo/ops/walk"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/oplog"
	"aergo/repo/ref"
	"aergo/repo/store"
	"aergo/repo/words"
)

// When two machines have changed one synced repository, either version of each file may have kept the name.
// So a repair first stores the objects of both, and then gives a branch to every head that a copy of a ref or
// of the operation log names, unless a branch contains it. The user merges these branches.

func (f *fsck) checkConflictedCopies(ctx context.Context) {
	copies, _ := synced.Copies(ctx, f.repo) // the other checks report what cannot be read
	for _, c := range copies {
		if !c.IsRedundant {
			f.report(c.File, errors.New("a sync client's conflicted copy, which may hold another machine's work"))
		}
	}
}

// absorbPackCopies stores the objects in the conflicted copies of packs. It also reads the copies that an
// earlier repair has set aside, since a ref may arrive long after its pack.
func (rj *repairJob) absorbPackCopies(ctx context.Context) error {
	copies, _ := synced.Copies(ctx, rj.repo) // a repair goes on; what it misses stays, and stops gc
	if len(copies) == 0 {
		return nil
	}
	for _, folder := range []string{plumbing.PacksFolder, plumbing.ContentsFolder} {
		names, err := durable.Names(rj.repo.FS, folder)
		if plumbing.Ignore(err, fs.ErrNotExist) != nil {
			return err
		}
		if err := rj.removeOrphanIndexes(folder, names); err != nil {
			return err
		}
		for _, name := range names {
			if path.Ext(synced.OriginalOf(strings.TrimSuffix(name, inventory.DamagedSuffix))) != ".aergo" {
				continue
			}
			if err := rj.absorbPack(ctx, folder, name); err != nil {
				return err
			}
		}
	}
	return nil
}

// removeOrphanIndexes removes each index among names whose pack is gone. A new pack of that number would seem
// damaged.
func (rj *repairJob) removeOrphanIndexes(folder string, names []string) error {
	for _, name := range names {
		if pack, ok := strings.CutSuffix(name, ".idx"); ok && !slices.Contains(names, pack+".aergo") {
			if err := rj.repo.FS.Remove(path.Join(folder, name)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (rj *repairJob) absorbPack(ctx context.Context, folder, name string) error {
	if err := durable.Touch(rj.repo.FS, plumbing.IncomingFile); err != nil { // the copy may end within a commit
		return err
	}
	packs, err := rj.repo.FS.Chroot(folder)
	if err != nil {
		return err
	}
	disk, err := store.Open(packs, store.Options{})
	if err != nil {
		return err
	}
	if folder == plumbing.ContentsFolder { // its packs may not fit together, and their own repair comes later
		if _, err := disk.Repair(ctx); err != nil {
			return errors.Join(err, disk.Close())
		}
	}
	return errors.Join(disk.Absorb(ctx, name), disk.Close())
}

// errNotArrived means that a conflicted copy names objects that are in no pack.
var errNotArrived = errors.New("its data has not arrived; repair again once the folder has synced, or else delete this file")

// recoverFromCopies puts the work in conflicted copies on branches, and then sets the copies aside. All of
// them stay while one is incomplete.
func (rj *repairJob) recoverFromCopies(ctx context.Context) error {
	r := rj.repo
	copies, _ := synced.Copies(ctx, r) // as in absorbPackCopies
	if len(copies) == 0 {
		return nil
	}
	if r.Capabilities().DecidesAlone { // the delegates have the commits of a network
		if err := rj.recoverWork(ctx, copies); errors.Is(err, errNotArrived) {
			rj.reportf("%v", err)
			return nil
		} else if err != nil {
			return err
		}
	}

	if err := rj.setCopiesAside(copies); err != nil {
		return err
	}
	if erasures, err := plumbing.ReadErasures(ctx, r); err != nil || len(erasures) == 0 {
		return err
	}
	return erase.Purge(ctx, r) // the other machine may still have had erased values
}

func (rj *repairJob) recoverWork(ctx context.Context, copies []synced.Copy) error {
	logs := rj.readLogCopies(ctx, copies)
	for _, c := range slices.Concat(copies, headsIn(logs)) {
		if err := rj.recoverHead(ctx, c); err != nil {
			return fmt.Errorf("%s: %w", c.File, err)
		}
	}
	if err := rj.recoverPending(ctx, copies, logs); err != nil {
		return err
	}
	return rj.countSharedOnce(ctx, logs)
}

// logCopy has the entries, newest first, that only a conflicted copy of the operation log has.
type logCopy struct {
	file    string
	entries []oplog.Entry
	shared  []oplog.Entry // the entries that the repository's own log has too
}

func (rj *repairJob) readLogCopies(ctx context.Context, copies []synced.Copy) (logs []logCopy) {
	isOwn := map[string]bool{}
	for e, err := range rj.repo.Log.List(ctx) {
		isOwn[operationKey(e)] = err == nil
	}
	for _, c := range copies {
		if c.Original != plumbing.OperationsFile {
			continue
		}
		log := logCopy{file: c.File}
		for e, err := range oplog.New(rj.repo.FS, c.File).List(ctx) {
			if err != nil {
				rj.reportf("%s: partly unreadable", c.File)
			} else if !isOwn[operationKey(e)] {
				log.entries = append(log.entries, e)
			} else {
				log.shared = append(log.shared, e)
			}
		}
		logs = append(logs, log)
	}
	return logs
}

// headsIn returns the last head that each log has for each branch.
func headsIn(logs []logCopy) (heads []synced.Copy) {
	for _, log := range logs {
		seen := map[string]bool{}
		for _, e := range log.entries {
			for _, ch := range e.Refs {
				name, isBranch := strings.CutPrefix(ch.Name, "branches/")
				if named, err := plumbing.ObjectsOfRef(ch.Name, ch.After); isBranch && !seen[ch.Name] && err == nil {
					heads = append(heads, synced.Copy{File: log.file, Ref: ref.Name(name), Block: named.Head})
				}
				seen[ch.Name] = true
			}
		}
	}
	return heads
}

// recoverHead gives the block that a copy names a branch, unless it is on one.
func (rj *repairJob) recoverHead(ctx context.Context, c synced.Copy) error {
	r := rj.repo
	if c.Block.IsZero() || c.IsRedundant {
		return nil
	}
	if missing, err := isMissingAny(ctx, r, &walk.Roots{Blocks: []object.Hash{c.Block}}); err != nil || missing {
		return cmp.Or(err, errNotArrived)
	}
	branches, err := r.Refs.Branches(ctx)
	if err != nil {
		return err
	}
	for _, b := range branches {
		contains, err := r.IsAncestor(ctx, c.Block, b.Head)
		if contains && c.Original != "" {
			rj.reportf("%s: it had %s at commit %s, which is on branch %s", c.File, c.Ref, c.Block.Short(), b.Name)
		}
		if err != nil || contains {
			return err
		}
	}

	name, err := rj.addRecoveredBranch(ctx, c.Ref, c.Block)
	if err == nil {
		rj.reportf("%s: recovered the commits of %s up to %s; to bring them in, run aergo merge %s",
			c.File, c.Ref, c.Block.Short(), hint.Quote(string(name)))
	}
	return err
}

// recoveredStem returns the beginning of the names of a branch's recovered branches.
func recoveredStem(original ref.Name) ref.Name {
	stem := original + "-recovered"
	if (stem + "-1000").Check() != nil {
		return "recovered"
	}
	return stem
}

// addRecoveredBranch creates a branch such as master-recovered at head.
func (rj *repairJob) addRecoveredBranch(ctx context.Context, original ref.Name, head object.Hash) (ref.Name, error) {
	r := rj.repo
	stem := recoveredStem(original)
	name := stem
	for n := 2; ; n++ {
		_, noBranch := r.Refs.Branch(ctx, name)
		if _, noTag := r.Refs.Tag(ctx, name); noBranch != nil && noTag != nil {
			break
		}
		name = ref.Name(fmt.Sprintf("%s-%d", stem, n))
	}

	rj.recovered = append(rj.recovered, name)
	return name, r.UpdateLocked(ctx, plumbing.RepairOp, func(c *plumbing.Change) error {
		c.SetBranch(ref.Branch{}, refedit.NewBranch(r, name, head))
		return nil
	})
}

// setCopiesAside renames the copies as a repair does with damaged files. It removes those of refs, whose
// blocks have been reported, and which would stay copies under any name.
func (rj *repairJob) setCopiesAside(copies []synced.Copy) error {
	files := rj.repo.FS
	for _, c := range copies {
		var err error
		if strings.HasPrefix(c.File, plumbing.RefsFolder+"/") {
			err = files.Remove(c.File)
		} else {
			err = files.Rename(c.File, c.File+inventory.DamagedSuffix)
		}
		if err != nil {
			return err
		}
		switch {
		case strings.HasPrefix(c.File, "config"):
			rj.reportf("%s: its remotes and permissions are not recovered; check aergo remote and aergo directory show", c.File)
		case strings.HasPrefix(c.File, plumbing.InboxesFolder):
			rj.reportf("%s: its submissions are not recovered, unless they were in a commit", c.File)
		}
	}
	rj.reportf("set aside %s; to avoid more, keep the repository outside the synced folder",
		words.Count(int64(len(copies)), "conflicted copy", "conflicted copies"))
	return nil
}
