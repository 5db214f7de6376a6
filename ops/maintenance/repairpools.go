package maintenance

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"

	"github.com/go-git/go-billy/v5/memfs"
	"github.com/go-git/go-billy/v5/util"

	"aergo/branch/journal"
	"aergo/branch/wal"
	"aergo/ops/plumbing"
	"aergo/repo/durable"
	"aergo/repo/ref"
	"aergo/repo/words"
)

// repairOperation is what the operation log calls the changes of a repair.
const repairOperation = "repair"

// patchedFile is a file of a pool, put together of a backup and of what is left here.
type patchedFile struct {
	data    []byte
	pending uint64 // transactions
	whole   bool   // it is what the operation log says, to the byte
	from    *poolBackup
}

// restorePoolFiles puts the files of pools back that are damaged or gone, where a backup makes them whole.
// That comes before any of them is given up, and leaves everything as it was, undo included.
func (rj *repairJob) restorePoolFiles(ctx context.Context) (err error) {
	if rj.backups = backupsAt(rj.from, rj.repo.Opts.Keys); len(rj.backups) == 0 {
		return nil
	}
	if rj.trails, err = poolHistories(ctx, rj.repo.Log); err != nil {
		return err
	}
	for _, t := range rj.trails {
		j := rj.repo.PendingJournal(t.name)
		files, err := j.Files()
		if err != nil {
			return err
		}
		for i, steps := range t.files {
			at := steps[0].after
			isCurrent := i == 0 && !t.repaired && !slices.ContainsFunc(files, func(n uint64) bool { return n > at.File })
			if !isCurrent && !slices.Contains(files, at.File) { // older files are removed on purpose
				continue
			}
			if c, err := j.At(at); err == nil && c.Position == at {
				continue
			}
			p, err := rj.patch(ctx, t, steps)
			if err != nil {
				return err
			}
			if !p.whole {
				continue
			}
			if err := rj.putPool(t.name, at.File, p.data, isCurrent); err != nil {
				return err
			}
			if isCurrent {
				rj.reportf("%s: fully restored from %s, with %s", t.folder(), p.from, countTransactions(p.pending))
			} else {
				rj.reportf("%s: fully restored from %s", j.Name(at.File), p.from)
			}
		}
	}
	return nil
}

// restoreLostWork gives pools what backups have of the work that this repair or an earlier one has given up.
func (rj *repairJob) restoreLostWork(ctx context.Context) error {
	for _, t := range rj.trails {
		if len(t.files) == 0 {
			continue
		}
		if err := rj.lostIn(ctx, t); err != nil {
			return err
		}
		rj.reportSuperseded(ctx, t)
	}
	return nil
}

func (rj *repairJob) lostIn(ctx context.Context, t *poolHistory) error {
	j, at := rj.repo.PendingJournal(t.name), t.files[0][0].after
	n, now, err := j.Newest()
	if n < at.File { // which is not the pool, but what it was earlier
		now = nil
	}
	if err != nil || int64(len(now)) >= at.LengthBytes {
		return err
	}
	if _, err := rj.repo.FS.Stat(j.Name(at.File)); err == nil && !rj.cut[t.folder()] {
		return nil // the pool has gone on from that file, and it is the log that has lost something
	}
	p, err := rj.patch(ctx, t, t.files[0])
	switch {
	case err != nil:
		return err
	case len(p.data) <= len(now):
		for _, b := range rj.backups {
			rj.reportf("%s: %s has none of the lost changes%s", t.folder(), b, b.describePending(t))
		}
		return nil
	case t.moved && !rj.cut[t.folder()], !hasAllFrames(p.data, now):
		rj.reportf("%s: not restored, because the branch has changed since the loss%s", t.folder(), p.from.describePending(t))
		return nil
	}
	if err := rj.putPool(t.name, max(n, at.File)+1, p.data, true); err != nil { // no operation knows this number
		return err
	}
	if p.whole {
		rj.reportf("%s: fully restored from %s, with %s", t.folder(), p.from, countTransactions(p.pending))
	} else {
		rj.reportf("%s: partly restored from %s, with %s; changes made after the backup are lost",
			t.folder(), p.from, countTransactions(p.pending))
	}
	return nil
}

// reportSuperseded says where work is that an earlier repair has given up, if newer work has taken its place.
func (rj *repairJob) reportSuperseded(ctx context.Context, t *poolHistory) {
	for _, b := range rj.backups {
		c, err := b.journal(t).Load()
		if err != nil || plumbing.PendingIn(c) == nil {
			continue
		}
		for i, steps := range t.files[1:] {
			next := t.files[i][len(t.files[i])-1] // which has found less than the backup has
			at := slices.IndexFunc(steps, func(s poolWrite) bool { return s.after == c.Position })
			if at >= 0 && next.before.LengthBytes < c.Position.LengthBytes && b.includes(ctx, steps[at]) {
				rj.reportf("%s: not restored, because newer changes have replaced it%s", t.folder(), b.describePending(t))
			}
		}
	}
}

// describePending says how to get at what is pending in a backup, for the end of a line; nothing if nothing
// is.
func (b *poolBackup) describePending(t *poolHistory) string {
	c, err := b.journal(t).Load()
	p := plumbing.PendingIn(c)
	if err != nil || p == nil {
		return ""
	}
	return fmt.Sprintf("; run aergo backup restore %s DIR to get a copy with the backup's %s",
		b.path, countTransactions(p.Count()))
}

func countTransactions(n uint64) string { return words.Count(int64(n), "transaction", "") }

// damagedEnding is behind the name of a file that a repair has given up.
const damagedEnding = ".damaged"

// patch returns the most that a backup can make of a file: its own beginning, and what is here behind that.
func (rj *repairJob) patch(ctx context.Context, t *poolHistory, steps []poolWrite) (best patchedFile, err error) {
	at := steps[0].after
	name := rj.repo.PendingJournal(t.name).Name(at.File)
	here, err := util.ReadFile(rj.repo.FS, name)
	if errors.Is(err, os.ErrNotExist) {
		here, err = util.ReadFile(rj.repo.FS, name+damagedEnding)
	}
	if err := plumbing.Ignore(err, os.ErrNotExist); err != nil {
		return best, err
	}
	for _, b := range rj.backups {
		data := b.sharedPrefix(ctx, t, steps)
		if same := min(len(data), intactBytes(here)); len(data) == 0 || !bytes.Equal(data[:same], here[:same]) {
			continue
		}
		p, err := salvage(at, append(data, here[min(len(data), len(here)):]...))
		if err != nil {
			return best, err
		}
		if p.from = b; len(p.data) > len(best.data) {
			best = p
		}
	}
	return best, ctx.Err()
}

// salvage returns what a repair keeps of a file that should reach a given position.
func salvage(at wal.Position, data []byte) (patchedFile, error) {
	fs := memfs.New()
	j := journal.New(fs, "pool")
	if err := util.WriteFile(fs, j.Name(at.File), data, 0o644); err != nil {
		return patchedFile{}, err
	}
	if _, err := j.Repair(); err != nil {
		return patchedFile{}, err
	}
	c, err := j.Load()
	if err != nil {
		return patchedFile{}, err
	}
	if data, err = j.Read(c.Position.File); err != nil {
		return patchedFile{}, err
	}
	p := patchedFile{data: data[:c.Position.LengthBytes]}
	if then, err := j.At(at); err == nil && then.Position == at { // a repair that drops a frame renames the file
		p.whole = true
	}
	if pending := plumbing.PendingIn(c); pending != nil {
		p.pending = pending.Count()
	}
	return p, nil
}

// intactBytes returns how far the frames of a file can be read from its beginning.
func intactBytes(data []byte) (n int) {
	for {
		payload, size := wal.Next(data[n:])
		if payload == nil {
			return n
		}
		n += size
	}
}

// hasAllFrames reports whether a file has every frame of another.
func hasAllFrames(data, other []byte) bool {
	for {
		payload, size := wal.Next(other)
		if payload == nil {
			return true
		}
		at := bytes.Index(data, other[:size])
		if at < 0 {
			return false
		}
		data, other = data[at+size:], other[size:]
	}
}

// putPool writes a file of a pool as a whole, durably.
func (rj *repairJob) putPool(name ref.Name, file uint64, data []byte, isCurrent bool) error {
	fs, j := rj.repo.FS, rj.repo.PendingJournal(name)
	folder := path.Dir(j.Name(file))
	if err := fs.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	if err := durable.Replace(fs, j.Name(file), data, 0o644); err != nil {
		return err
	}
	if err := errors.Join(durable.Folder(fs, folder), durable.Folder(fs, plumbing.PoolsFolder), durable.Folder(fs, ".")); err != nil {
		return err
	}
	if isCurrent {
		j.NoteDurable(file, int64(len(data)))
	}
	return nil
}
