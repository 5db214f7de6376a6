//go:build node

package gateway

import (
	"context"
	"io"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/gather"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// busyAtFirst signs lines for one repository, but refuses the first two requests as busy.
type busyAtFirst struct {
	LineSubmitter
	r        *repo.Repo
	gatherer gather.Gatherer
	requests atomic.Int64
}

func (b *busyAtFirst) GatherLines(ctx context.Context, _ object.Identity, _ string, _ ref.Name, in io.Reader) (*gather.Ticket, error) {
	if b.requests.Add(1) <= 2 {
		return nil, &mempool.BusyError{Reason: "a test says so", RetryAfter: 10 * time.Millisecond}
	}
	lines, err := mempool.ReadEach(in)
	return b.gatherer.Add(ctx, b, lines...), err
}

func (b *busyAtFirst) Submit(ctx context.Context, lines io.Reader) (repo.SubmittedLines, error) {
	return b.r.SubmitLines(ctx, lines, repo.SubmitRequest{Each: true, Wait: repo.UntilNow})
}

func (b *busyAtFirst) Follow(ctx context.Context, batch object.Hash, until repo.Until) (repo.SubmitResult, error) {
	return b.r.Submission(ctx, "master", batch, until)
}

// TestTypeScriptSubmits checks that the client sends four calls in one request, and retries it while the
// network is busy.
func TestTypeScriptSubmits(t *testing.T) {
	dir, w := compileClient(t, "coin", "submit.ts"), newWorld(t)
	s := w.addEmpty("coins")
	source, err := os.ReadFile(filepath.Join("..", "..", "testdata", "coin", "coin.sql"))
	must.Do(t, err)
	_, err = s.r.SetContract(t.Context(), "coin", source)
	must.Do(t, err)
	s.commit("ada", "Coins")

	lines := &busyAtFirst{r: s.r}
	server := httptest.NewServer(w.gateway(func(o *Options) { o.Submissions, o.Lines = true, lines }))
	t.Cleanup(server.Close)

	got := strings.TrimSpace(runCommand(t, dir, "node", "submit.js", server.URL+"/api/v1/repositories/coins", "token-of-ada"))
	if want := "sealed 0 1 false, sealed 1 1 false, refused, sealed 2 1 false " + manyCoins; got != want || lines.requests.Load() != 3 {
		t.Errorf("after %d requests got\n%s, want\n%s", lines.requests.Load(), got, want)
	}
}
