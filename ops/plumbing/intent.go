package plumbing

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"strings"

	"github.com/go-git/go-billy/v5"

	"aergo/branch/wal"
	"aergo/internal/hint"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/oplog"
	"aergo/repo/ref"
)

// IntentFile is a write-ahead log with a single entry.
//
// An operation changes several files, and must change all or none. So it first writes here the entry that it
// will later append to the operation log. The format is the CRC-32C of the JSON as eight hex digits, a space,
// and the entry as JSON. The operation is committed once its entry is in the log. An intent that is missing
// from the log belongs to an interrupted operation, which the next operation rolls back.
const IntentFile = "intent"

// maxIntentBytes limits the size of an intent, the record of a change that is about to be made, to the
// maximum size of a line in the operation log.
const maxIntentBytes = oplog.LineMaxBytes

// writeIntent writes entry to IntentFile.
func (c *Change) writeIntent(entry *oplog.Entry, syncs bool) error {
	r := c.Repo
	text, err := json.Marshal(entry)
	if err != nil {
		return err
	}
	f, err := r.FS.OpenFile(IntentFile, os.O_RDWR, 0o644)
	isNew := errors.Is(err, os.ErrNotExist)
	if isNew {
		f, err = r.FS.OpenFile(IntentFile, os.O_RDWR|os.O_CREATE, 0o644)
	}
	if err != nil {
		return err
	}
	err = overwrite(f, fmt.Appendf(nil, "%s %s", checksum(text), text))
	if !syncs && !isNew {
		return errors.Join(err, f.Close())
	}
	if err = durable.Close(f, err); err == nil && isNew {
		err = durable.Folder(r.FS, ".")
	}
	return err
}

// overwrite replaces the content of f. It does not truncate an empty file, since ext4 would then write the
// data to the disk when f is closed.
func overwrite(f billy.File, data []byte) error {
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	if size > 0 {
		if err := f.Truncate(0); err != nil {
			return err
		}
		if _, err := f.Seek(0, io.SeekStart); err != nil {
			return err
		}
	}
	_, err = f.Write(data)
	return err
}

func checksum(text []byte) string {
	return fmt.Sprintf("%08x", crc32.Checksum(text, crc32.MakeTable(crc32.Castagnoli)))
}

// clearIntent truncates IntentFile, which records a change in progress, and reports whether it could. It
// needs no sync, because a leftover record does no harm. Either the operation log shows that the change is
// complete, or the change has been rolled back and a second rollback is harmless.
func (r *Repository) clearIntent() bool {
	f, err := r.FS.OpenFile(IntentFile, os.O_RDWR, 0)
	return err == nil && errors.Join(f.Truncate(0), f.Close()) == nil
}

// unfinishedOperation returns the entry that an operation has written to IntentFile before making its
// changes, if that entry is not in the operation log yet. The operation is then either still running or was
// interrupted. If there is no such entry, the result is nil.
func (r *Repository) unfinishedOperation(ctx context.Context) (*oplog.Entry, error) {
	intent, last, err := r.readIntent(ctx)
	if intent == nil || intent.N <= last.N {
		return nil, err
	}
	return intent, nil
}

// readIntent returns the entry in IntentFile and the last one of the log, or nil unless the first is valid.
func (r *Repository) readIntent(ctx context.Context) (intent, last *oplog.Entry, _ error) {
	info, err := r.FS.Stat(IntentFile)
	if err != nil || info.Size() == 0 {
		return nil, nil, Ignore(err, os.ErrNotExist)
	}
	data, err := durable.ReadFile(r.FS, IntentFile, maxIntentBytes)
	if err != nil {
		return nil, nil, Ignore(err, crypt.ErrSegment) // a torn write, as below
	}
	sum, text, _ := strings.Cut(string(data), " ")
	if sum != checksum([]byte(text)) {
		return nil, nil, nil // a torn write, so the operation had not changed anything yet
	}
	if err := oplog.CheckVersion([]byte(text)); err != nil {
		return nil, nil, fmt.Errorf("%s: %w", IntentFile, err)
	}
	intent = new(oplog.Entry)
	if json.Unmarshal([]byte(text), intent) != nil {
		return nil, nil, nil
	}
	newest, err := r.Log.Last(ctx)
	if err := Ignore(err, oplog.ErrNotFound); err != nil {
		return nil, nil, err
	}
	return intent, &newest, nil
}

// Recover rolls back an interrupted operation, if any. The caller must hold the lock.
func (r *Repository) Recover(ctx context.Context) error {
	entry, err := r.unfinishedOperation(ctx)
	if err != nil || entry == nil {
		return err
	}
	if err := r.undoIntent(ctx, entry); err != nil {
		return hint.With(fmt.Errorf("cannot roll back the interrupted command %s: %w", entry.Verb, err),
			"fix the cause above, then run aergo fsck --repair to finish the rollback")
	}
	r.abandoned.Store(0)
	if !r.clearIntent() { // or readers would keep rolling it back
		r.abandoned.Store(entry.N)
	}
	return nil
}

// undoIntent restores every ref and pool that entry lists, whether or not it has been changed yet.
func (r *Repository) undoIntent(ctx context.Context, entry *oplog.Entry) error {
	ctx = context.WithoutCancel(ctx)
	var errs []error
	for _, ch := range entry.Refs {
		if err := r.RestoreRef(ctx, ch); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", ch.Name, err))
		}
	}
	for _, ch := range entry.Pools {
		if err := r.restorePool(ch); err != nil {
			errs = append(errs, fmt.Errorf("uncommitted changes of %s: %w", ch.Name, err))
		}
	}
	return errors.Join(errs...)
}

// RestoreRef sets a ref, or the configuration, to ch.Before, regardless of its current value. The caller must
// hold the lock.
func (r *Repository) RestoreRef(ctx context.Context, ch oplog.Change) error {
	switch kind, _, _ := strings.Cut(ch.Name, "/"); kind {
	case "branches":
		return restore[ref.Branch](ctx, r.Refs, ch)
	case "tags":
		return restore[ref.Tag](ctx, r.Refs, ch)
	case "remotes":
		return restore[ref.RemoteBranch](ctx, r.Refs, ch)
	case "HEAD":
		return restore[ref.Head](ctx, r.Refs, ch)
	case ConfigFile:
		var before Config
		if err := json.Unmarshal(ch.Before, &before); err != nil {
			return err
		}
		if now := r.Config(); now.Edition == before.Edition {
			before.Version = max(before.Version, now.Version)
		}
		r.SetConfig(before)
		return WriteConfig(r.FS, before)
	}
	return fmt.Errorf("%w: unknown kind of ref", oplog.ErrDamaged)
}

// restore implements RestoreRef for one kind of ref. It writes nothing if the ref already has the old value.
func restore[T ref.Record[T]](ctx context.Context, refs *ref.Store, ch oplog.Change) error {
	before, after, err := decodeChange[T](ch)
	if err != nil {
		return err
	}
	now, err := ref.Get(ctx, refs, cmp.Or(before, after))
	if err = Ignore(err, ref.ErrNotFound); err != nil || now == before {
		return err
	}
	return ref.Edit(ctx, refs, ref.Durable, now, before)
}

func (r *Repository) restorePool(ch oplog.Change) error {
	before, _, err := decodeChange[wal.Position](ch)
	if err != nil {
		return err
	}
	name, err := ref.ParseName(ch.Name)
	if err != nil {
		return err
	}
	now, err := r.PendingJournal(name).Load()
	if err == nil && now.Position == before {
		return nil
	}
	_, err = r.PendingJournal(name).Restore(before)
	return err
}
