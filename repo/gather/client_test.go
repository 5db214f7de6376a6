package gather_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/gather"
)

// A refused line leaves nothing in the batch, even if its first operation had applied or a column had been
// widened for it.
func TestARefusedLineLeavesNothing(t *testing.T) {
	r := repotest.New(t)
	_, err := r.SetContract(t.Context(), "shop", []byte(`CREATE TABLE t (id TEXT PRIMARY KEY, n INTEGER CHECK (n >= 0));`))
	must.Do(t, err)
	repotest.Commit(t, r, "table")

	out, err := r.SubmitLines(t.Context(), repotest.Lines(
		repotest.PutLine("a", 1),
		repotest.PutLine("a", -1),
		`{"op":"put"`,
		"",
		`{"tx":[`+repotest.PutLine("half", 1)+`,{"op":"insert","table":"t","key":"a","fields":{"n":5}}]}`,
		"\xff",
		repotest.PutLine("a", 1),
		repotest.PutLine("a", 2),
	), repo.SubmitRequest{Each: true})
	must.Do(t, err)

	var got []string
	for _, line := range out.Lines {
		got = append(got, fmt.Sprint(line.First, line.Count, line.Refusal != ""))
	}
	want := []string{"0 1 false", "0 0 true", "0 0 true", "1 0 false", "0 0 true", "0 0 true", "1 0 false", "1 1 false"}
	if !slices.Equal(got, want) || out.Transactions != 2 || len(out.Exclusions()) > 0 || !strings.HasPrefix(out.Lines[2].Refusal, "column ") {
		t.Errorf("%d transactions of %+v", out.Transactions, out.Lines)
	}
	repotest.WantField(t, r, "a", "n", "2")
	repotest.Verify(t, r)

	out, err = r.SubmitLines(t.Context(), repotest.Lines("{"), repo.SubmitRequest{Each: true})
	if err != nil || !out.Batch.IsZero() || len(out.Lines) != 1 {
		t.Errorf("without a good line: %+v, %v", out, err)
	}

	many := strings.NewReader(strings.Repeat("\n", mempool.MaxEachLines+1))
	if _, err := r.SubmitLines(t.Context(), many, repo.SubmitRequest{Each: true}); !errors.Is(err, repo.ErrTooLarge) {
		t.Errorf("too many lines: %v", err)
	}
}

// Each batch for a remote is based on the batches submitted before it.
func TestLinesForARemoteSeeThoseBefore(t *testing.T) {
	w := repotest.NewWorld(t)
	origin := w.Init("a", "ada")
	repotest.Put(t, origin, "a", "n", 0)
	c := gather.NewClient(w.Clone("a", "b", "ada"), repo.SubmitRequest{Remote: "origin"})

	for n := 1; n <= 3; n++ {
		if out, err := c.Submit(t.Context(), []byte(repotest.PutLine("a", n))); err != nil || out.Applied != 1 {
			t.Fatalf("%+v, %v", out, err)
		}
	}
	if _, err := c.Submit(t.Context(), []byte("{")); !errors.Is(err, repo.ErrRefused) {
		t.Errorf("a bad line: %v", err)
	}
}

// failsOnce is an API whose first submission fails.
type failsOnce struct {
	repo.API
	failed bool
}

func (d *failsOnce) SubmitLines(ctx context.Context, in io.Reader, req repo.SubmitRequest) (repo.SubmittedLines, error) {
	if !d.failed {
		d.failed = true
		return repo.SubmittedLines{}, mempool.ErrBusy
	}
	return d.API.SubmitLines(ctx, in, req)
}

func TestAStreamGetsNoGap(t *testing.T) {
	for _, stops := range []bool{false, true} {
		c := gather.NewClient(&failsOnce{API: repotest.New(t)}, repo.SubmitRequest{})
		if stops {
			c.StopAtFailure()
		}

		_, first := c.Submit(t.Context(), []byte(repotest.PutLine("a", 1)))
		_, second := c.Submit(t.Context(), []byte(repotest.PutLine("b", 1)))
		if !errors.Is(first, mempool.ErrBusy) || errors.Is(second, mempool.ErrBusy) != stops {
			t.Errorf("stops is %t: %v, and then %v", stops, first, second)
		}
	}
}
