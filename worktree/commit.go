package worktree

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/ops/importer/copies"
	"aergo/repo"
	"aergo/worktree/owner"
)

// A CommitRequest says what to commit in a clone.
type CommitRequest struct {
	repo.TableCommitRequest
	// Repository and Command are as for Open. Repository is empty if there can be no working files.
	Repository, Command string

	// Edits, unless nil, says how the edited files are staged first: those of Tables, or else all.
	Edits *Request
	// Report, unless nil, gets the faults of files, which then hold up neither the others nor the commit.
	Report func(error)
	// Staged, unless nil, is told what has been staged. It may complete the request, or end the commit.
	Staged func(staged []StageResult, req *repo.TableCommitRequest) error
}

// A CommitResult describes a commit.
type CommitResult struct {
	repo.CommitResult
	// Question, unless nil, is about a file that may be outdated. The edits that depend on the answer are
	// left out of the commit.
	Question error
}

// Commit commits the uncommitted changes of the checked-out branch. It serves aergo commit, aergo sync and
// SQL's aergo_commit, since no commit beside working files may be made without it: the saved bytes of an
// added file would publish the values that have been replaced since.
//
// It leaves updating the files to the caller, which may have more to do first.
func Commit(ctx context.Context, api repo.API, req CommitRequest) (out CommitResult, err error) {
	err = req.prepare(ctx, api)
	if errors.As(err, new(*copies.Question)) && !req.Amends {
		out.Question = err
	} else if err != nil {
		return out, err
	}

	switch {
	case len(req.Tables) > 0:
		out.CommitResult, err = api.CommitTables(ctx, req.TableCommitRequest)
	case req.Amends:
		out.CommitResult, err = api.Amend(ctx, req.CommitRequest, req.Force)
	default:
		out.CommitResult, err = api.Commit(ctx, req.CommitRequest)
	}
	if errors.Is(err, repo.ErrNothing) {
		return CommitResult{}, cmp.Or(out.Question, err)
	}
	return out, err
}

// prepare stages the edits and renews the saved bytes, on one snapshot of the files and the repository.
func (req *CommitRequest) prepare(ctx context.Context, api repo.API) (err error) {
	if req.Repository == "" {
		return req.tell(nil, nil)
	}
	t, err := Open(api, req.Repository, req.Command)
	if err != nil && req.Edits == nil {
		return req.tell(nil, nil) // such a commit needs no list of working files
	}
	if err != nil {
		return req.tell(nil, err)
	}
	defer func() { err = errors.Join(err, t.Close()) }()

	if req.Edits != nil && t.HasFiles() {
		if err := t.hold(ctx); err != nil {
			return req.tell(nil, err)
		}
		defer t.release()
	}
	err = req.tell(req.stage(ctx, t))
	if err != nil && !errors.As(err, new(*copies.Question)) {
		return err
	}
	return cmp.Or(req.excuse(t.renewSaved(ctx, req.Amends)), err)
}

// stage stages the edits.
func (req *CommitRequest) stage(ctx context.Context, t *Tree) ([]StageResult, error) {
	if req.Edits == nil {
		return nil, nil
	}
	if req.Report != nil {
		return req.stageEach(ctx, t, *req.Edits)
	}
	return t.StageEdited(ctx, req.Tables, *req.Edits)
}

// tell passes on the outcome of staging, and returns an error if the commit must end.
func (req *CommitRequest) tell(staged []StageResult, fault error) error {
	fault = req.excuse(fault)
	if req.Staged == nil {
		return fault
	}
	return cmp.Or(req.Staged(staged, &req.TableCommitRequest), fault)
}

// excuse returns the fault of a file, unless it has been reported instead.
func (req *CommitRequest) excuse(fault error) error {
	if fault == nil || req.Report == nil {
		return fault
	}
	req.Report(fault)
	return nil
}

// StageEdited is Stage for the edited files that are usable: those of some tables, or all if none is named.
func (t *Tree) StageEdited(ctx context.Context, tables []string, req Request) ([]StageResult, error) {
	edited, err := t.Status(ctx)
	if err != nil {
		return nil, err
	}
	isLeftOut := func(e FileStatus) bool { return !e.IsUsable() || len(tables) > 0 && !slices.Contains(tables, e.Table) }
	return t.Stage(ctx, lists.Map(slices.DeleteFunc(edited, isLeftOut), func(e FileStatus) string { return e.Path }), req)
}

// stageEach is like StageEdited, but stages each file by itself, and reports its fault.
func (req *CommitRequest) stageEach(ctx context.Context, t *Tree, edits Request) (staged []StageResult, _ error) {
	stage := func(names ...string) error {
		done, err := t.Stage(ctx, names, edits)
		staged = append(staged, done...)
		return err
	}

	edited, statusErr := t.Status(ctx)
	var refused []string
	for i := range edited {
		e := &edited[i]
		if !e.IsUsable() || len(req.Tables) > 0 && !slices.Contains(req.Tables, e.Table) { // an update reports unusable files
			continue
		}
		err := t.checkWhole(e)
		if err == nil {
			err = stage(e.Path)
		}
		switch {
		case errors.Is(err, repo.ErrRefused) && len(edited) > 1:
			refused = append(refused, e.Path)
		case err != nil && !errors.Is(err, owner.ErrOwned):
			req.Report(err)
		}
	}

	// A reference may have been refused for want of another file's edits.
	if len(refused) > 1 && stage(refused...) == nil {
		return staged, statusErr
	}
	for _, name := range refused {
		if err := stage(name); err != nil {
			req.Report(err)
		}
	}
	return staged, statusErr
}

// ErrTruncated is wrapped when a file seems to be only partly saved.
var ErrTruncated = problem.New("files.cut", "file ends in the middle of a line")

// checkWhole fails with ErrTruncated if an edited CSV or TSV file has lost both rows and its final line end.
// Truncated files of other formats fail to parse anyway.
func (t *Tree) checkWhole(e *FileStatus) error {
	w := t.record.Files[e.Path]
	if w == nil || e.Removed == 0 || !w.Reading.IsText() {
		return nil
	}
	data, err := t.disk.Read(e.Path)
	if err != nil || endsWithNewline(data) {
		return err
	}
	copied, err := t.contents.Load(w.Copy)
	if err == nil && endsWithNewline(copied) {
		err = fmt.Errorf("%s: %w, and rows are missing", e.Path, ErrTruncated)
	}
	return err
}

// endsWithNewline reports whether a text in UTF-8, UTF-16 or a code page ends with a line break.
func endsWithNewline(text []byte) bool {
	text = bytes.TrimSuffix(text, []byte{0})
	return bytes.HasSuffix(text, []byte("\n")) || bytes.HasSuffix(text, []byte("\r"))
}
