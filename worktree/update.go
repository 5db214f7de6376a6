package worktree

import (
	"context"
	"errors"
	"math"
	"slices"

	"aergo/ops/filetext"
	"aergo/ops/importer/copies"
	"aergo/repo"
	"aergo/repo/oplog"
	"aergo/repo/ref"
	"aergo/worktree/disk"
	"aergo/worktree/owner"
	"aergo/worktree/record"
)

// A Cause says what has happened to the tables since the files were last updated.
type Cause struct {
	// HeadMoved is set if the user has gone to other commits, or received some. The files that these lack are
	// removed. An own commit or an undo does not count: undoing the first commit of a file must leave the
	// file.
	HeadMoved bool
	// Discards is set if the user has taken back changes. If they save the same edits again, that is
	// deliberate, and not the work of an editor that still has an old version.
	Discards bool
	// OnlyRecords is set if the user has only added or committed, which cannot have brought an erasure.
	OnlyRecords bool
	// Advice ends the note on a workbook's cell in conflict. It is "run aergo resolve." by default.
	Advice string

	// keepsCalls is set if the files are not for a spreadsheet. A CSV file then gets no guards, and its
	// result says whether it has needed any.
	keepsCalls bool
	erases     bool // the user has erased values, which leaves no tag if only unpushed commits had them
}

// An Effect is how far operations have changed what is checked out.
type Effect int

// The effects, in ascending order.
const (
	NoEffect Effect = iota
	ChangesPending
	ChangesHead
)

// EffectOf returns the greatest effect of some logged operations, given the branch that is checked out.
func EffectOf(current ref.Name, entries ...oplog.Entry) (effect Effect) {
	isHead := func(c oplog.Change) bool {
		return c.Name == "HEAD" || c.Name == "branches/"+string(current)
	}
	for i := range entries {
		if slices.ContainsFunc(entries[i].Refs, isHead) {
			return ChangesHead
		}
		if slices.ContainsFunc(entries[i].Pools, func(c oplog.Change) bool { return c.Name == string(current) }) {
			effect = ChangesPending
		}
	}
	return effect
}

// ReadCause reads the cause of an update from the operation log. own are the entries of the running command,
// newest first. Earlier ones count if the files have not followed them, as after a push into this clone.
func (t *Tree) ReadCause(ctx context.Context, current ref.Name, own []oplog.Entry) (Cause, error) {
	var followed uint64
	for _, w := range t.record.AllFiles() {
		followed = max(followed, w.Shows.Operation)
	}
	if followed == 0 { // no file has been written, so only the command's own entries count
		followed = math.MaxUint64
		if len(own) > 0 {
			followed = own[len(own)-1].N - 1
		}
	}
	all := slices.Clone(own)
	for entry, err := range t.api.Operations(ctx) {
		if err != nil {
			return Cause{}, err
		}
		if entry.N <= followed || len(all) > len(own)+maxUnfollowed {
			break
		}
		all = append(all, entry)
	}

	cause := Cause{OnlyRecords: len(own) > 0}
	cause.HeadMoved = slices.ContainsFunc(all, func(e oplog.Entry) bool {
		return !slices.Contains([]string{"commit", "undo", "erase"}, e.Verb) && EffectOf(current, e) == ChangesHead
	})
	for i := range own {
		verb := own[i].Verb
		cause.Discards = cause.Discards || verb == "restore" || verb == "reset" || verb == "undo"
		cause.erases = cause.erases || verb == "erase"
		cause.OnlyRecords = cause.OnlyRecords && slices.Contains([]string{record.AddOperation, "import", "commit"}, verb)
	}
	return cause, nil
}

// maxUnfollowed bounds the entries of other commands that ReadCause reads.
const maxUnfollowed = 64

// Update writes the tables' changes to the files (see writeAll), and marks the conflicts in workbooks. After
// an erasure it takes the erased values out of the files and of their stored history.
func (t *Tree) Update(ctx context.Context, cause Cause) ([]WriteResult, error) {
	if cause.OnlyRecords {
		return t.writeAndMark(ctx, cause)
	}

	erased, err := t.api.ErasureTags(ctx)
	if err != nil {
		return nil, err
	}
	if t.isOnEncryptedHost && !slices.Equal(erased, t.record.Erased) { // writeAll would leave the files as they are
		if _, _, err := t.Withdraw(ctx); err != nil {
			return nil, err
		}
	}
	if err := t.noticeErasures(erased, cause.erases); err != nil {
		return nil, err
	}
	written, err := t.writeAndMark(ctx, cause)
	if err != nil {
		return written, err
	}
	return written, t.PurgeErased(erased)
}

// HasFailed reports whether a file should have been written, and could not be. That is not so for a file
// that waits for its user, or that this clone does not use.
func (t *Tree) HasFailed(w *WriteResult) bool {
	if errors.As(w.Left, new(*owner.AbsentError)) || errors.Is(w.Left, filetext.ErrPath) && t.record.StateOf(w.Path) == nil {
		return false
	}
	expected := []error{
		nil, disk.ErrOpen, ErrUntracked, owner.ErrOwned, ErrDisputed, ErrEdited, copies.ErrQuestion,
		repo.ErrNoTable, repo.ErrOtherTable, repo.ErrStale,
	}
	return !slices.ContainsFunc(expected, func(kind error) bool { return errors.Is(w.Left, kind) })
}
