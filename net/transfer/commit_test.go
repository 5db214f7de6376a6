package transfer

import (
	"context"
	"errors"
	"testing"

	"aergo/internal/test/must"
	"aergo/ops/mempool"
	"aergo/repo"
)

// delegate is a Committer that calls answer for each request.
type delegate struct {
	Repository
	answer func() (repo.SubmitResult, error)
}

func (d delegate) Commit(context.Context, repo.Source, mempool.WholeBatch) (repo.SubmitResult, error) {
	return d.answer()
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
