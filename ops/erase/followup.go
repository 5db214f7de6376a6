package erase

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"

	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// FormsFile holds a followUp from just before a row's values are erased until it is done. Nothing else would
// tell a retry which values to look for.
const FormsFile = "erasing-forms.json"

// A followUp is the work after the erasure of a row: the forms of files lose its values, and then a sweep
// looks everywhere else.
type followUp struct {
	Table      string   `json:"table"`
	Key        []byte   `json:"key"`
	Reason     string   `json:"reason"`
	Words      []string `json:"words"`           // all values, as people type them
	Texts      []string `json:"texts,omitempty"` // see listTexts
	KeepsCalls bool     `json:"keeps_calls,omitempty"`
}

func (u *followUp) save(r *plumbing.Repository) error {
	return durable.ReplaceJSON(r.FS, FormsFile, u, 0o666)
}

func removeFollowUp(r *plumbing.Repository) error {
	if err := r.FS.Remove(FormsFile); err != nil {
		return plumbing.Ignore(err, fs.ErrNotExist)
	}
	return durable.Folder(r.FS, ".")
}

// FinishForms completes an erasure that was interrupted before it had reached the forms of files and the
// other copies, and notes what remains. The caller must hold no lock.
func FinishForms(ctx context.Context, r *plumbing.Repository) error {
	j := newJob(r)
	if err := j.resumeFollowUp(ctx); err != nil {
		return err
	}
	if err := remainsError(j.out.Places); err != nil {
		r.Opts.Note(err.Error())
	}
	return nil
}

func (j *job) resumeFollowUp(ctx context.Context) error {
	data, err := util.ReadFile(j.repo.FS, FormsFile)
	if err != nil {
		return plumbing.Ignore(err, fs.ErrNotExist)
	}
	var u followUp
	if err := json.Unmarshal(data, &u); err != nil {
		return fmt.Errorf("%s: %w: %w", FormsFile, object.ErrMalformed, err)
	}
	return j.followUp(ctx, u)
}

func (j *job) followUp(ctx context.Context, u followUp) error {
	err := j.eraseFromForms(ctx, u)
	if err == nil {
		err = j.sweep(ctx, sweep{matcher: newMatcher(u.Texts, true), reason: u.Reason, keepsCalls: u.KeepsCalls})
	}
	if err != nil {
		return hint.With(fmt.Errorf("erased the row, but not yet the copies of its values: %w", err), j.hintRetry)
	}

	return j.whileLocked(ctx, func() error { return removeFollowUp(j.repo) })
}

// whileLocked calls fn with the repository's lock, and publishes its writes at once.
func (j *job) whileLocked(ctx context.Context, fn func() error) error {
	unlock, err := j.repo.Acquire(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	return j.repo.Atomically(ctx, fn)
}
