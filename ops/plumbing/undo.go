package plumbing

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"aergo/branch/wal"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/oplog"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// ErrCannotUndo means that an earlier state cannot be restored, or only by taking back other people's work.
var ErrCannotUndo = problem.New("repo.cannot-undo", "cannot be undone")

// undoOp is the name of an undo in the operation log.
const undoOp = "undo"

// Operations iterates over the operation log, newest first.
func (r *Repository) Operations(ctx context.Context) iter.Seq2[oplog.Entry, error] {
	r.awaitEndOfRun(ctx)
	if !r.kept.isOn() {
		return r.Log.List(ctx)
	}
	return func(yield func(oplog.Entry, error) bool) {
		newest, _ := Recall(r, func() ([]oplog.Entry, error) { return r.readNewest(ctx) }) // List repeats an error below
		for _, e := range newest {
			if !yield(e, nil) {
				return
			}
		}
		for e, err := range r.Log.List(ctx) {
			isRepeated := err == nil && len(newest) > 0 && e.N >= newest[len(newest)-1].N
			if !isRepeated && !yield(e, err) {
				return
			}
		}
	}
}

// recalledOperations is the number of log entries that KeepReads keeps. Most readers want no more.
const recalledOperations = 4

func (r *Repository) readNewest(ctx context.Context) (newest []oplog.Entry, _ error) {
	for e, err := range r.Log.List(ctx) {
		if err != nil {
			return nil, err
		}
		newest = append(newest, e)
		if len(newest) == recalledOperations {
			break
		}
	}
	return newest, nil
}

// CommandOperations returns the log entries that Options.Command has written so far, newest first.
func (r *Repository) CommandOperations(ctx context.Context) ([]oplog.Entry, error) {
	first := r.firstOperation.Load()
	if first == 0 {
		return nil, nil
	}
	var entries []oplog.Entry
	for e, err := range r.Log.List(ctx) {
		if err != nil || e.N < first {
			return entries, err
		}
		if e.Start() == first {
			entries = append(entries, e)
		}
	}
	return entries, nil
}

// Undo takes back the last commands: it restores refs, HEAD and pools. It returns one entry per command,
// newest first. Undo is recorded as an operation of its own, so a second Undo redoes the commands. Objects
// stay in the store until the next garbage collection.
//
// It refuses to take back a push, a published block the work of a daemon, or a client's transaction.
func (r *Repository) Undo(ctx context.Context, req UndoRequest) ([]oplog.Entry, error) {
	var undone []oplog.Entry
	err := r.Update(ctx, undoOp, func(c *Change) (err error) {
		undone, err = r.selectUndone(ctx, req)
		if err != nil {
			return err
		}
		c.undone, err = undoneRewinds(undone)
		if err != nil {
			return err
		}

		sum := oplog.Combine(undone)
		for _, ch := range sum.Refs {
			if err := r.undoRef(c, ch, len(undone) == 1); err != nil {
				return fmt.Errorf("%s: %s: %w", describeOperations(undone), ch.Name, err)
			}
		}
		if err := errors.Join(c.checkErasureTags(), c.checkHeadsStored(ctx)); err != nil {
			return fmt.Errorf("%s: %w", describeOperations(undone), err)
		}
		for _, ch := range sum.Pools {
			if err := r.undoPool(c, ch); err != nil {
				return fmt.Errorf("%s: uncommitted changes of %s: %w", describeOperations(undone), ch.Name, err)
			}
		}
		if slices.ContainsFunc(undone, func(e oplog.Entry) bool { return effectOnClients(e) == clientsDiscarded }) {
			c.Acknowledge()
		}
		if !r.Capabilities().DecidesAlone {
			return nil // checkDelegated refuses with a better explanation
		}
		return c.checkNoPush(ctx, undone)
	})
	if errors.Is(err, ErrDelegated) {
		err = hint.With(err, "a change that delegates have agreed on cannot be undone; run aergo revert to reverse it in a new commit")
	}
	if err != nil {
		return nil, err
	}

	var commands []oplog.Entry
	for len(undone) > 0 {
		n := 1
		for n < len(undone) && undone[n].Start() == undone[0].Start() {
			n++
		}
		commands = append(commands, oplog.Combine(undone[:n]))
		undone = undone[n:]
	}
	return commands, nil
}

// checkHeadsStored refuses to restore a branch whose commits garbage collection has removed.
func (c *Change) checkHeadsStored(ctx context.Context) error {
	for _, e := range c.Branches {
		if e.New.Head.IsZero() {
			continue
		}
		chain, err := c.Repo.Chain()
		if err != nil {
			return err
		}
		head, err := chain.Block(ctx, e.New.Head)
		has := err == nil
		if has && c.Repo.IsPruned() { // pruning may have left only the header
			has, err = chain.Objects.Has(ctx, head.Header.Account)
		}
		if err := Ignore(err, store.ErrNotFound); err != nil {
			return err
		}
		if !has {
			return hint.With(fmt.Errorf("%w: gc has removed the commits of branch %s", ErrCannotUndo, e.New.Name),
				"nothing was undone; push the branch again from a clone or a restored backup that has it")
		}
	}
	return nil
}

func describeOperations(undone []oplog.Entry) string {
	if first := undone[0]; len(undone) == 1 {
		return fmt.Sprintf("operation %d (%s)", first.N, first.Verb)
	}
	return fmt.Sprintf("operations %d to %d", undone[len(undone)-1].N, undone[0].N)
}

// undoRef adds the reverse of ch to c. If the ref has moved since, the compare-and-set fails when c is
// applied. alone is set if only one operation is being undone.
func (r *Repository) undoRef(c *Change, ch oplog.Change, alone bool) error {
	switch kind, _, _ := strings.Cut(ch.Name, "/"); kind {
	case "branches":
		return reverseChange(ch, c.SetBranch)
	case "tags":
		return reverseChange(ch, c.SetTag)
	case "remotes":
		return reverseChange(ch, c.SetRemote)
	case "HEAD":
		return reverseChange(ch, c.SetHead)
	case ConfigFile:
		return r.undoConfig(c, ch, alone)
	}
	return hint.With(fmt.Errorf("%w: unknown kind of ref", ErrCannotUndo),
		"it changed something that this version of aergo does not know; undo it with the version that ran the command")
}

// undoConfig adds the reverse of a configuration change to c. An undo does not move long values between rows
// and volumes, so the settings that say where long values are stored stay as they are.
func (r *Repository) undoConfig(c *Change, ch oplog.Change, alone bool) error {
	before, after, err := decodeChange[Config](ch)
	if err != nil {
		return err
	}
	now := r.Config()
	if alone && (before.Values != after.Values || now.Values == InVolumes && !slices.Equal(before.Volumes, after.Volumes)) {
		return hint.With(fmt.Errorf("%w: it changed where long values (of rows above 63 KiB) are stored", ErrCannotUndo),
			"to move the values back, run aergo store values rows or aergo store values volumes; to leave them there and undo the "+
				"command before this one, run aergo undo 2")
	}
	before.Values = now.Values
	if now.Values == InVolumes {
		before.Volumes = now.Volumes
	}
	if before.Edition == after.Edition { // only the undo of an upgrade changes the edition
		before.Edition = now.Edition
	}
	c.Config = &before
	return nil
}

// reverseChange undoes ch by calling set with the value after ch as old, and the value before ch as new.
func reverseChange[T any](ch oplog.Change, set func(old, new T)) error {
	before, after, err := decodeChange[T](ch)
	if err == nil {
		set(after, before)
	}
	return err
}

// decodeChange decodes the values that a ref or the configuration had before and after ch, a change in the
// operation log. An absent value is returned as the zero value.
func decodeChange[T any](ch oplog.Change) (before, after T, err error) {
	for _, v := range []struct {
		data json.RawMessage
		into *T
	}{{ch.Before, &before}, {ch.After, &after}} {
		if len(v.data) == 0 {
			continue
		}
		if err := json.Unmarshal(v.data, v.into); err != nil {
			return before, after, fmt.Errorf("%w: %w", oplog.ErrDamaged, err)
		}
	}
	return before, after, nil
}

func (r *Repository) undoPool(c *Change, ch oplog.Change) error {
	before, _, err := decodeChange[wal.Position](ch)
	if err != nil {
		return err
	}
	name, err := ref.ParseName(ch.Name)
	if err != nil {
		return err
	}
	journal := r.PendingJournal(name)
	files, err := journal.Files()
	if err != nil {
		return err
	}
	if before.File != 0 && !slices.Contains(files, before.File) {
		return hint.With(fmt.Errorf("%w: uncommitted changes are only kept for the most recent commands", ErrCannotUndo),
			"nothing was undone; undo fewer commands (aergo op log lists them), or reverse a commit with aergo revert COMMIT")
	}
	now, err := journal.Load()
	if err != nil {
		return err
	}
	c.Pools = append(c.Pools, PoolEdit{Branch: name, From: now, position: &before})
	return nil
}
