package transfer

import (
	"context"
	"errors"
	"testing"

	"aergo/internal/test/must"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// delegate is a Committer that calls answer for each request.
type delegate struct {
	Repository
	answer func() (repo.SubmitResult, error)
}

func (d delegate) Commit(context.Context, repo.Source, mempool.WholeBatch) (repo.SubmitResult, error) {
	return d.answer()
}

func (d delegate) Lend(_ context.Context, _ ref.Name, sign mempool.SignSeries) (repo.SubmitResult, error) {
	if _, err := sign(object.Hash{7}); err != nil {
		return repo.SubmitResult{}, err
	}
	return d.answer()
}

// A borrower signs once, so a lost answer leaves the outcome unknown.
func TestBorrowedTurnIsNotRepeated(t *testing.T) {
	for isLost, want := range map[bool]repo.SubmissionState{false: repo.SubmissionFinal, true: repo.SubmissionAccepted} {
		w, streams := newWorld(t), make(chan Stream, 2)
		w.init("up", "ada")
		w.client.Attempts = 1
		w.wrapStream = func(s Stream) Stream {
			streams <- s
			return s
		}
		w.wrapRepository("up", func(r Repository) Repository {
			return delegate{r, func() (repo.SubmitResult, error) {
				if isLost {
					(<-streams).Close()
				}
				return repo.SubmitResult{State: repo.SubmissionFinal}, nil
			}}
		})

		client, err := w.open(t.Context(), "ada", "up")
		must.Do(t, err)
		var heads []object.Hash
		out, err := client.Lend(t.Context(), "master", func(head object.Hash) ([]repo.Submission, error) {
			heads = append(heads, head)
			return []repo.Submission{{Batch: []byte{1}}}, nil
		})
		if out.State != want || err != nil || len(heads) != 1 || heads[0] != (object.Hash{7}) {
			t.Errorf("lost %v: %q, %v after signing on %v", isLost, out.State, err, heads)
		}
	}
}

// A request whose answer was lost may yet become final, whatever its repetition is told.
func TestCommitIsRefusedOnlyIfNoAnswerWasLost(t *testing.T) {
	for _, c := range []struct {
		isLost       bool
		state, want  repo.SubmissionState
		err, wantErr error
	}{
		{state: repo.SubmissionRefused, want: repo.SubmissionRefused},
		{err: repo.ErrTooLarge, wantErr: repo.ErrTooLarge},
		{isLost: true, state: repo.SubmissionFinal, want: repo.SubmissionFinal},
		{isLost: true, state: repo.SubmissionRefused, want: repo.SubmissionAccepted},
		{isLost: true, err: repo.ErrTooLarge, want: repo.SubmissionAccepted},
	} {
		w, streams := newWorld(t), make(chan Stream, 2)
		up, losses := w.init("up", "ada"), make(chan bool, 2)
		losses <- c.isLost
		losses <- false
		w.client.Attempts = 1
		w.wrapStream = func(s Stream) Stream {
			streams <- s
			return s
		}
		w.wrapRepository("up", func(r Repository) Repository {
			return delegate{r, func() (repo.SubmitResult, error) {
				if <-losses {
					(<-streams).Close()
				}
				return repo.SubmitResult{State: c.state}, c.err
			}}
		})

		client, err := w.open(t.Context(), "ada", "up")
		must.Do(t, err)
		out, err := client.Commit(t.Context(), repo.AsRemote(up).Objects(), mempool.WholeBatch{Submission: repo.Submission{Branch: "master"}})
		if out.State != c.want || !errors.Is(err, c.wantErr) {
			t.Errorf("%+v: %q, %v", c, out.State, err)
		}
	}
}
