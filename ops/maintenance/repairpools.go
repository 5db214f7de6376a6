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
	"aergo/ops/inventory"
	"aergo/ops/plumbing"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/ref"
	"aergo/repo/words"
)

// patchedFile is a file of uncommitted transactions that was assembled from a backup and from the remains of
// the local file.
type patchedFile struct {
	data       []byte
	pending    uint64 // number of pending transactions
	isComplete bool   // the file reaches the position that the operation log records
	from       *poolBackup
}

// restorePoolFiles restores the damaged or missing files of uncommitted transactions (pool files) whose whole
// content can be recovered from a backup. It runs before any pool file is discarded, so that everything,
// including undo, works as before the damage.
func (rj *repairJob) restorePoolFiles(ctx context.Context) (err error) {
	rj.backups = backupsAt(rj.from, rj.repo.Opts.Keys)
	if len(rj.backups) == 0 {
		return nil
	}
	if rj.histories, err = poolHistories(ctx, rj.repo.Log); err != nil {
		return err
	}
	for _, t := range rj.histories {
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
			p, err := rj.patchFromBackups(ctx, t, steps)
			if err != nil {
				return err
			}
			if !p.isComplete {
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

// restoreLostWork restores from backups the pending work that this repair or an earlier one has discarded.
func (rj *repairJob) restoreLostWork(ctx context.Context) error {
	for _, t := range rj.histories {
		if len(t.files) == 0 {
			continue
		}
		if err := rj.restoreLostPool(ctx, t); err != nil {
			return err
		}
		rj.reportSuperseded(ctx, t)
	}
	return nil
}

func (rj *repairJob) restoreLostPool(ctx context.Context, t *poolHistory) error {
	j, at := rj.repo.PendingJournal(t.name), t.files[0][0].after
	n, now, err := j.Newest()
	if n < at.File { // the newest file is an earlier state of the pool
		now = nil
	}
	if err != nil || int64(len(now)) >= at.LengthBytes {
		return err
	}
	if _, err := rj.repo.FS.Stat(j.Name(at.File)); err == nil && !rj.truncatedPools[path.Dir(j.Name(n))] {
		return nil // the pool has moved on from that file; only the log has lost data
	}
	p, err := rj.patchFromBackups(ctx, t, t.files[0])
	switch {
	case err != nil:
		return err
	case len(p.data) <= len(now):
		for _, b := range rj.backups {
			rj.reportf("%s: %s has none of the lost changes%s", t.folder(), b, b.describePending(t))
		}
		return nil
	case t.moved && !rj.truncatedPools[path.Dir(j.Name(n))], !hasAllFrames(p.data, now):
		rj.reportf("%s: not restored, because the branch has changed since the loss%s", t.folder(), p.from.describePending(t))
		return nil
	}
	if err := rj.putPool(t.name, max(n, at.File)+1, p.data, true); err != nil { // a number that the log does not mention
		return err
	}
	if p.isComplete {
		rj.reportf("%s: fully restored from %s, with %s", t.folder(), p.from, countTransactions(p.pending))
	} else {
		rj.reportf("%s: partly restored from %s, with %s; changes made after the backup are lost",
			t.folder(), p.from, countTransactions(p.pending))
	}
	return nil
}

// reportSuperseded reports the backups whose uncommitted transactions cannot be restored, because an earlier
// repair discarded these transactions and newer changes have since taken their place.
func (rj *repairJob) reportSuperseded(ctx context.Context, t *poolHistory) {
	for _, b := range rj.backups {
		c, err := b.journal(t).Load()
		if err != nil || plumbing.PendingIn(c) == nil {
			continue
		}
		for i, steps := range t.files[1:] {
			next := t.files[i][len(t.files[i])-1] // the first write to the next file
			at := slices.IndexFunc(steps, func(s poolWrite) bool { return s.after == c.Position })
			if at >= 0 && next.before.LengthBytes < c.Position.LengthBytes && b.includes(ctx, steps[at]) {
				rj.reportf("%s: not restored, because newer changes have replaced it%s", t.folder(), b.describePending(t))
			}
		}
	}
}

// describePending returns advice on how to recover a backup's pending transactions, to be appended to a line
// of the report. It returns "" if the backup has no pending transactions.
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

// patchFromBackups returns the longest version of a pool file that any backup can restore: the backup's
// prefix, followed by the rest of the local file.
func (rj *repairJob) patchFromBackups(ctx context.Context, t *poolHistory, steps []poolWrite) (best patchedFile, err error) {
	at := steps[0].after
	name := rj.repo.PendingJournal(t.name).Name(at.File)
	local, err := crypt.SalvageFile(rj.repo.FS, name)
	if errors.Is(err, os.ErrNotExist) {
		local, err = crypt.SalvageFile(rj.repo.FS, name+inventory.DamagedSuffix)
	}
	if err := plumbing.Ignore(err, os.ErrNotExist); err != nil {
		return best, err
	}
	for _, b := range rj.backups {
		data := b.sharedPrefix(ctx, t, steps)
		if same := min(len(data), intactBytes(local)); len(data) == 0 || !bytes.Equal(data[:same], local[:same]) {
			continue
		}
		p, err := salvage(at, append(data, local[min(len(data), len(local)):]...))
		if err != nil {
			return best, err
		}
		p.from = b
		if len(p.data) > len(best.data) {
			best = p
		}
	}
	return best, ctx.Err()
}

// salvage repairs a copy of data, the content of a damaged file of uncommitted transactions, and returns the
// part that survives. at is the position up to which the file should have content.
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
		p.isComplete = true
	}
	if pending := plumbing.PendingIn(c); pending != nil {
		p.pending = pending.Count()
	}
	return p, nil
}

// intactBytes returns the length of the prefix of data that consists of valid frames.
func intactBytes(data []byte) (n int) {
	for {
		payload, size := wal.Next(data[n:])
		if payload == nil {
			return n
		}
		n += size
	}
}

// hasAllFrames reports whether the log file data contains every record (frame) of the log file other, in the
// same order.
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

// putPool durably creates or replaces a file of a pool.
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
