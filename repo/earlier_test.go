package repo_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"aergo/branch"
	"aergo/internal/test/repotest"
	"aergo/ops/exchange"
	"aergo/repo"
)

// firstRelease is a remote that rejects blocks of the current edition, as the first release does.
type firstRelease struct{ repo.Remote }

func (firstRelease) Merge(context.Context, exchange.Source, exchange.RemoteMerge) (exchange.RemoteMergeResult, error) {
	return exchange.RemoteMergeResult{}, fmt.Errorf("block 5a669876 at height 11: %w: critical extension 3 %w",
		branch.ErrInvalid, branch.ErrUnknownExtension)
}

// TestPushToFirstRelease checks that a push rejected by an old release fails with a hint that the remote runs
// an older version.
func TestPushToFirstRelease(t *testing.T) {
	w := repotest.NewWorld(t)
	a := w.Init("a", "ada")
	repotest.Put(t, a, "x", "n", 1)
	w.Dial = func(context.Context, string, string) (repo.Remote, error) { return firstRelease{repo.AsRemote(a)}, nil }
	b := w.Clone("a", "b", "ada")
	repotest.Put(t, b, "y", "n", 2)
	_, err := b.Push(t.Context(), repo.PushRequest{Remote: "aergo://there"})
	var h interface{ Hint() string }
	if !errors.Is(err, branch.ErrInvalid) || !errors.As(err, &h) || !strings.Contains(h.Hint(), "runs an older version") {
		t.Errorf("the push gives %v", err)
	}
}
