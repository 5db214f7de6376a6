package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"syscall"
	"testing"

	"aergo/branch"
	"aergo/format"
	"aergo/internal/problem"
	"aergo/net/transfer"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
	"aergo/table"
)

// A user who interrupts a command reads "interrupted", not "context canceled".
func TestCanceledCommandPrintsInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	v := Classify(ctx, fmt.Errorf("remote: %w", ctx.Err()))
	if v.Problem.Message != "remote: interrupted" || v.Exit != problem.ExitInterrupted {
		t.Errorf("it is %+v", v)
	}
}

// The fault of an invalid block is reported to scripts as one word, whether it was found locally or by a
// remote.
func TestJSONErrorNamesFaultOfInvalidBlock(t *testing.T) {
	for _, err := range []error{
		fmt.Errorf("block: %w: height 9", branch.FaultHeight),
		fmt.Errorf("remote: %w", &transfer.RemoteError{Code: transfer.CodeInvalid, Fault: branch.FaultHeight, Text: "block: height 9"}),
	} {
		if v := Classify(t.Context(), err); v.Problem.Code != "invalid" || v.Problem.Fault != "height" || v.Exit != problem.ExitIntegrity {
			t.Errorf("%v: %+v", err, v)
		}
	}
}

func TestClassifyGivesWrappedErrorsTheirExitCodes(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, c := range []struct {
		err  error
		exit problem.Exit
		code string
	}{
		{repo.ErrConflict, 1, "conflict"},
		{repo.ErrNothing, 1, "nothing"},
		{Usagef("", "x"), 2, "usage"},
		{ref.ErrBadName, 2, "bad-name"},
		{&format.Error{Line: 1, Err: format.ErrSyntax}, 2, "syntax"},
		{&repo.UnknownColumnsError{}, 2, "columns"},
		{&repo.ApplyError{Err: fmt.Errorf("%w: %w", repo.ErrRefused, &table.RefusedError{Reason: object.ReasonType})}, 2, "refused"},
		{fmt.Errorf("%w: %w", repo.ErrRefused, table.ErrNoRow), 3, "no-row"},
		{fmt.Errorf("%w: %w", repo.ErrRefused, table.ErrRowExists), 1, "exists"},
		{repo.ErrRefused, 1, "refused"},
		{repo.ErrNoRepository, 3, "no-repository"},
		{&fs.PathError{Op: "open", Path: "x", Err: syscall.ENOENT}, 3, "no-file"},
		{key.ErrNoKey, 4, "no-key"},
		{&fs.PathError{Op: "open", Path: "x", Err: syscall.EACCES}, 4, "not-permitted"},
		{branch.ErrForeign, 4, "foreign"},
		{store.ErrCorrupt, 5, "damaged"},
		{branch.ErrInvalid, 5, "invalid"},
		{fmt.Errorf("%w: %w", lock.ErrBusy, context.DeadlineExceeded), 7, "busy"},
		{&fs.PathError{Op: "write", Path: "x", Err: syscall.ENOSPC}, 8, "no-space"},
		{fmt.Errorf("%w: %w", lock.ErrBusy, context.Canceled), 130, "interrupted"},
		{context.Canceled, 130, "interrupted"},
		{errors.New("never seen"), 70, "bug"},
	} {
		// Wrapping an error must not change its classification.
		v := Classify(ctx, fmt.Errorf("wrapped: %w", c.err))
		if v.Exit != c.exit || v.Problem.Code != c.code {
			t.Errorf("%v: exit code %d, %q, want %d, %q", c.err, v.Exit, v.Problem.Code, c.exit, c.code)
		}
		if v.Problem.Hint == "" && c.code != "usage" {
			t.Errorf("%v: no hint", c.err)
		}
	}
	if v := Classify(ctx, ErrNo); v.Exit != problem.ExitNo || !v.Silent {
		t.Errorf("a plain no: %+v", v)
	}
}

func TestInterruptionNamesNoObject(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	v := Classify(ctx, fmt.Errorf("export: state node c522e889: %w", context.Canceled))
	if v.Problem.Message != "export: interrupted" {
		t.Errorf("the message is %q", v.Problem.Message)
	}
}
