package remote

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/internal/together"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store/backend"
	"aergo/repo/words"
)

// SubmitLines reads operations as JSON lines, like ApplyLines, signs them as one batch, and submits the
// batch to a branch of a remote or of this repository. The operations are based on the remote's branch as of
// the last fetch, or on the local branch with all batches that it has accepted. Nothing changes locally
// unless the branch is local.
//
// The result holds the verified receipt. If no process is making blocks for the branch, the batch is put into
// a block immediately.
func (v Service) SubmitLines(ctx context.Context, in io.Reader, req mempool.SubmitRequest) (mempool.SubmittedLines, error) {
	var out mempool.SubmittedLines
	if err := edit.CheckMessage(req.Message); err != nil {
		return out, err
	}
	if req.Branch == "" {
		b, err := v.repo.CurrentBranch(ctx)
		if err != nil {
			return out, err
		}
		req.Branch = b.Name
	}

	l, err := v.repo.Ledger(ctx)
	if err != nil {
		return out, err
	}
	to, on, done, err := openSubmitTarget(ctx, v.repo, l, req)
	if err != nil {
		return out, err
	}
	defer done()

	s, out, release, err := signUnderLocks(ctx, v.repo, l, on, in, req)
	defer release()
	if req.Each && errors.Is(err, plumbing.ErrNothing) {
		return out, nil
	}
	if err != nil {
		return out, err
	}
	if req.Hold {
		out.Signed = &s
		return out, nil
	}

	if err := sendFiles(ctx, v.repo, to, s); err != nil {
		return out, err
	}

	onBusy := func(busy *mempool.BusyError) {
		v.repo.Opts.Note(fmt.Sprintf("waiting, because %v: %s", mempool.ErrBusy, words.Clean(busy.Reason)))
	}
	err = mempool.Retry(ctx, req.Patience, onBusy, func() (err error) {
		out.SubmitResult, err = to.Submit(ctx, s)
		return err
	})
	release()
	if errors.Is(err, edit.ErrConflict) { // a daemon sends no hints
		return out, hint.With(err, mempool.HintOtherRow)
	}
	if err != nil {
		return out, err
	}

	if err := mempool.CheckReceipt(l, s, out.SubmitResult); err != nil {
		return out, err
	}
	if out.IsLarge {
		req.Wait = mempool.UntilFinal
	}
	if !out.Reached(req.Wait, true) {
		err = out.Wait(ctx, to, req.Wait)
	}
	return out, err
}

// signUnderLocks calls [mempool.SignLines]. For a branch of r it also locks the rows, and signs again if the
// last holder of a lock may have changed them. release is never nil, and may be called twice.
func signUnderLocks(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, on mempool.BaseState, in io.Reader, req mempool.SubmitRequest,
) (s mempool.Submission, out mempool.SubmittedLines, release func(), err error) {
	release = func() {}
	var lines bytes.Buffer
	locks := req.Remote == "" && !req.Hold && r.RowLocks() != nil
	if locks {
		in = io.TeeReader(in, &lines)
	}
	s, out, err = mempool.SignLines(ctx, r, l, on, in, req)
	if err != nil {
		return s, out, release, err
	}
	if !locks {
		return s, out, release, nil
	}

	unlock, err := mempool.LockRows(ctx, r, s)
	if err != nil {
		return s, out, release, err
	}
	now, err := mempool.BaseStateOf(ctx, r, req.Branch)
	if err == nil && now.Head.ID != on.Head.ID {
		s, out, err = mempool.SignLines(ctx, r, l, now, &lines, req)
	}
	return s, out, sync.OnceFunc(unlock), err
}

// sendFiles sends the file contents that a submission refers to.
func sendFiles(ctx context.Context, r *plumbing.Repository, to mempool.Submitter, s mempool.Submission) error {
	taker, ok := to.(exchange.FileTaker)
	if own, same := to.(localRemote); !ok || same && own.repo == r {
		return nil
	}
	b, err := object.DecodeBatch(s.Batch)
	if err != nil {
		return err
	}
	files, err := mempool.FilesOf(b, s.Chunks)
	if err != nil || len(files) == 0 {
		return err
	}
	return taker.TakeFiles(ctx, localSource{repo: r}, s.Branch, slices.Collect(maps.Keys(files)))
}

// Followed returns the status of a batch that was submitted to a branch of a remote, or of this repository if
// remote is empty. It waits for the batch to reach the stage that until names.
func (v Service) Followed(
	ctx context.Context, remote string, name ref.Name, batch object.Hash, until mempool.Until,
) (mempool.SubmitResult, error) {
	if name == "" {
		b, err := v.repo.CurrentBranch(ctx)
		if err != nil {
			return mempool.SubmitResult{}, err
		}
		name = b.Name
	}
	to, done, err := dialSubmitter(ctx, v.repo, remote)
	if err != nil {
		return mempool.SubmitResult{}, err
	}
	defer done()
	return to.Submission(ctx, name, batch, until)
}

// openSubmitTarget returns the destination of a batch, the state to base it on, and a function that closes
// the destination.
func openSubmitTarget(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, req mempool.SubmitRequest,
) (to mempool.Submitter, on mempool.BaseState, done func(), err error) {
	remote, name := req.Remote, req.Branch
	if remote == "" {
		on, err = mempool.BaseStateOf(ctx, r, name)
		return localRemote{repo: r}, on, func() {}, err
	}
	tracked, address, err := lookUp(r, remote)
	if err == nil && tracked == "" {
		err = hint.With(fmt.Errorf("%q: %w: give a remote that you have fetched from", remote, ErrNoRemote),
			"run aergo remote add NAME ADDRESS and aergo fetch NAME, then submit with --to NAME")
	}
	if err != nil {
		return nil, on, nil, err
	}
	seen, err := r.RemoteBranch(ctx, string(tracked), string(name))
	if err != nil {
		return nil, on, nil, hint.With(fmt.Errorf("%w: the branch has not been fetched", err), "run aergo fetch, and submit again")
	}
	on.Head, err = l.Block(ctx, seen.Head)
	if err != nil {
		return nil, on, nil, err
	}
	cited, err := l.DirectoryAt(ctx, on.Head.Directory)
	if err != nil {
		return nil, on, nil, err
	}
	on.Mark = on.Head
	if cited.Network() != nil {
		on.Origin = mempool.OriginAt(cited, cited.ServerAt(address))
	}

	dial := func() (mempool.Submitter, func(), error) {
		to, done, _, err := dialToChange(ctx, r, remote, name)
		return to, done, err
	}
	if !strings.Contains(address, "://") || backend.IsStore(address) {
		to, done, err = dial()
		return to, on, done, err
	}
	shared := plumbing.Shared(r, func(*plumbing.Repository) *submitters { return &submitters{} })
	to, done, err = shared.Borrow(ctx, submitTarget{r, address, name}, dial)
	return to, on, done, err
}

// submitTarget identifies the calls of SubmitLines that share a connection to a daemon, and thus its
// requests. Callers with other options, such as another identity, have another Repository.
type submitTarget struct {
	caller  *plumbing.Repository
	address string
	branch  ref.Name
}

type submitters = together.Connections[submitTarget, mempool.Submitter]

// dialToChange is like dialSubmitter, but first sends the remote its lost rights, as a push does. on is the
// branch that the caller is about to change, if any.
func dialToChange(
	ctx context.Context, r *plumbing.Repository, remote string, on ref.Name,
) (to mempool.Submitter, done func(), report *RightsReport, err error) {
	to, done, err = dialSubmitter(ctx, r, remote)
	name, _, _ := lookUp(r, remote) // it has been dialled
	other, isRemote := to.(exchange.Remote)
	if name == "" || !isRemote {
		return to, done, nil, err
	}

	home, err := remoteHome(ctx, r, other)
	if err == nil {
		report, err = prepareRights(ctx, r, name, other, home, on)
		report.Note(r, name)
	}
	if err != nil {
		done()
	}
	return to, done, report, err
}

// dialSubmitter opens a remote that accepts submissions, or r itself if remote is empty.
func dialSubmitter(ctx context.Context, r *plumbing.Repository, remote string) (mempool.Submitter, func(), error) {
	if remote == "" {
		return localRemote{repo: r}, func() {}, nil
	}
	other, _, err := dial(ctx, r, remote)
	if err != nil {
		return nil, nil, err
	}
	to, ok := other.(mempool.Submitter)
	if !ok {
		return nil, nil, errors.Join(fmt.Errorf("remote %q: %w", remote, mempool.ErrNotSubmittable), other.Close())
	}
	return to, func() { _ = other.Close() }, nil
}
