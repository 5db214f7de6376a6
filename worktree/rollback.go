package worktree

import (
	"context"
	"encoding/json"
	"errors"
	"io"

	"aergo/repo"
	"aergo/table"
)

// Staging checks what it can beforehand, but may take several operations, of which a later one can fail.

// journal is an API that counts the operations of one staging.
type journal struct {
	repo.API
	tree       *Tree
	operations uint64
	record     []byte // the record of the working files before the first operation
}

func (j *journal) count(transactions uint64, err error) {
	if err != nil || transactions == 0 {
		return
	}
	if j.operations == 0 {
		j.record = j.tree.recordText
	}
	j.operations++
}

func (j *journal) Apply(ctx context.Context, operation string, transactions [][]table.Spec) (repo.PendingSummary, error) {
	done, err := j.API.Apply(ctx, operation, transactions)
	j.count(done.Transactions, err)
	return done, err
}

func (j *journal) Import(ctx context.Context, in io.Reader, req repo.ImportRequest) (repo.ImportResult, error) {
	done, err := j.API.Import(ctx, in, req)
	if !req.DryRun {
		j.count(done.Transactions, err)
	}
	return done, err
}

func (j *journal) ChangeSchema(ctx context.Context, req repo.SchemaChange) (repo.SchemaChangeResult, error) {
	done, err := j.API.ChangeSchema(ctx, req)
	j.count(done.Transactions, err)
	return done, err
}

func (j *journal) Commit(ctx context.Context, req repo.CommitRequest) (repo.CommitResult, error) {
	done, err := j.API.Commit(ctx, req)
	j.count(1, err)
	return done, err
}

// attempt calls fn, which tries to spare the user a conflict, and reports whether it has succeeded. Otherwise
// it takes back the operations of fn. It fails only if it cannot.
func (t *Tree) attempt(ctx context.Context, fn func(*journal) error) (bool, error) {
	before, err := t.position(ctx)
	if err != nil {
		return false, err
	}
	j := &journal{API: t.api, tree: t}
	failure := fn(j)
	if failure == nil {
		return true, nil
	}

	ctx = context.WithoutCancel(ctx)
	now, err := t.position(ctx)
	if err != nil || j.operations == 0 {
		return false, err
	}
	if now.Operation != before.Operation+j.operations { // somebody else has written meanwhile
		return false, failure
	}
	_, err = t.api.UndoMany(ctx, repo.UndoRequest{To: before.Operation})
	return false, err
}

// atomically calls stage, and takes back its operations if it fails. They stay if anybody else has changed
// the repository meanwhile.
func (t *Tree) atomically(ctx context.Context, stage func() error) error {
	before, err := t.position(ctx)
	if err != nil {
		return err
	}
	j := &journal{API: t.api, tree: t}
	t.api, t.keepsContents = j, true
	failure := stage()
	t.api, t.keepsContents = j.API, false
	if failure == nil || j.operations == 0 {
		return failure
	}

	ctx = context.WithoutCancel(ctx)
	if now, err := t.position(ctx); err != nil || now.Operation != before.Operation+j.operations {
		return failure
	}
	var old record
	if j.record != nil && json.Unmarshal(j.record, &old) != nil {
		return failure
	}
	if _, err := t.api.UndoMany(ctx, repo.UndoRequest{To: before.Operation}); err != nil {
		return failure // the command lists the steps that it has completed
	}
	for name, w := range old.Files {
		if now := t.record.Files[name]; now != nil && errors.Is(failure, ErrDisputed) {
			w.Reported = now.Disputed
		}
	}
	t.record.Plain = old.Plain
	clear(t.record.Files)
	clear(t.editsCache)
	for name, w := range old.Files {
		w.Intent, t.record.Files[name] = nil, w
	}
	return errors.Join(failure, t.writeRecord())
}
