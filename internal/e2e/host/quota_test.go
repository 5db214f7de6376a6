package host_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/hosttest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/ops/proposal"
	"aergo/server/daemon/setting"
	"aergo/server/quota"
)

// fill writes a file of the given size into a repository's folder.
func fill(t *testing.T, h *hosttest.Host, repository, name string, sizeBytes int) {
	t.Helper()
	at := filepath.Join(h.Root(), repository, ".aergo", name)
	must.Do(t, os.MkdirAll(filepath.Dir(at), 0o777))
	must.Do(t, os.WriteFile(at, make([]byte, sizeBytes), 0o600))
}

func wantRefusal(t *testing.T, err error, says string) {
	t.Helper()
	if !errors.Is(err, plumbing.ErrQuota) || !strings.Contains(err.Error(), says) {
		t.Errorf("want a refusal with %q, got %v", says, err)
	}
}

func TestTheLastRuleThatMatchesCounts(t *testing.T) {
	t.Parallel()
	h, s := hosttest.New(t), &quota.Service{Repository: []string{"1KiB", "s*=5kB", "shop = 2 kb"}}
	h.Start(s)
	fill(t, h, "shop", "pack", 1500)
	fill(t, h, "shop", "spool/arriving", 9000)
	fill(t, h, "shop", "derived/index", 9000)

	for name, want := range map[string]int64{"shop": 500, "stock": 5000, "other": 1024, "": math.MaxInt64} {
		if got, _ := s.Remaining(name); got != want {
			t.Errorf("%q has %d bytes left, want %d", name, got, want)
		}
	}
	must.Do(t, s.SpaceCheck("shop")(500))
	wantRefusal(t, s.SpaceCheck("shop")(501), "shop is limited to 2 kB")
}

func TestRepositoriesShareTheQuotaOfTheHost(t *testing.T) {
	t.Parallel()
	h, s := hosttest.New(t), &quota.Service{Host: "1MB"}
	h.Init("large")
	fill(t, h, "large", "pack", 900_000)
	h.Start(s)

	must.Do(t, s.SpaceCheck("small")(50_000))
	wantRefusal(t, s.SpaceCheck("small")(100_000), "1 MB in total")
	wantRefusal(t, s.SpaceCheckForNew("new", t.TempDir())(100_000), "1 MB in total")
}

// SpaceCheck caches its measurement of the used space. It must measure again before many small requests add
// up to more than the quota.
func TestSmallRequestsAreMeasuredAgain(t *testing.T) {
	t.Parallel()
	const piece, limit, slack = 10_000, 100_000, 64 << 10
	h, s := hosttest.New(t), &quota.Service{Repository: []string{"100kB"}}
	h.Start(s)

	for taken := 0; s.SpaceCheck("shop")(piece) == nil; taken += piece {
		if taken > limit+slack {
			t.Fatalf("there is room after %d bytes", taken)
		}
		fill(t, h, "shop", "pack", taken+piece)
	}
}

func TestRepositoriesUnderWayCountForTheirMaker(t *testing.T) {
	t.Parallel()
	h, s := hosttest.New(t), &quota.Service{PerPerson: 2}
	must.Do(t, quota.RecordCreator(h.Init("first").Inside().FS, "ben"))
	h.Start(s)

	abandon, err := s.Reserve("ben")
	must.Do(t, err)
	_, err = s.Reserve("ben")
	wantRefusal(t, err, "ben has reached the limit")
	_, err = s.Reserve("cyd")
	must.Do(t, err)

	abandon()
	_, err = s.Reserve("ben")
	must.Do(t, err)
}

func TestInvalidQuotasAreRefused(t *testing.T) {
	for _, typed := range []string{"", "10", "GB", "0GB", "-1GB", "1.5GB", "9999999TB", "[=1GB"} {
		if err := (&quota.Service{Repository: []string{typed}}).Check(); !errors.Is(err, setting.ErrBad) {
			t.Errorf("%q: %v", typed, err)
		}
	}
}

func TestDeletingABranchFreesItsQuota(t *testing.T) {
	t.Parallel()
	h, s := hosttest.New(t), &quota.Service{Repository: []string{"300kB"}}
	h.Room = func(moreBytes int64) error { return s.SpaceCheck("shop")(moreBytes) }
	h.Start(s)
	r := h.Init("shop")
	h.Put("shop", "a", 1)
	_, err := r.CreateBranch(t.Context(), "big", "")
	must.Do(t, err)

	var lines []string
	for n := range 50 {
		random := make([]byte, 2000)
		rand.Read(random)
		lines = append(lines, fmt.Sprintf(`{"op":"put","table":"t","key":"k%d","fields":{"v":"%x"}}`, n, random))
	}
	repotest.Submit(t, r, repotest.Draft(t, r, "big", lines...))
	_, err = r.SealSubmissions(t.Context(), "big")
	must.Do(t, err)
	full, _ := s.Remaining("shop")

	_, err = r.DeleteBranch(t.Context(), "big", true)
	must.Do(t, err)
	for tick, deadline := time.Tick(time.Millisecond), time.After(time.Minute); !strings.Contains(h.Logged(), "freed the space"); {
		select {
		case <-tick:
		case <-deadline:
			t.Fatalf("nothing is freed: %s", h.Logged())
		}
	}
	if left, _ := s.Remaining("shop"); left < full+150_000 {
		t.Errorf("%d bytes were left, and now %d", full, left)
	}
	if _, err := r.Undo(t.Context()); !errors.Is(err, plumbing.ErrCannotUndo) {
		t.Errorf("undoing the deletion: %v", err)
	}
	repotest.Sound(t, r)
}

func TestAProtectedBranchRefusesAnAtomicSubmissionForGood(t *testing.T) {
	t.Parallel()
	r := hosttest.New(t).Init("shop")
	repotest.Put(t, r, "a", "n", 1)
	_, err := r.SetRule(t.Context(), proposal.RuleRequest{Branch: "master", Approvals: 1})
	must.Do(t, err)

	batch := mempool.WholeBatch{Submission: repotest.Draft(t, r, "master", repotest.PutLine("b", 2))}
	_, err = mempool.SealAtomically(t.Context(), r.Inside(), batch)
	if !errors.Is(err, plumbing.ErrProtected) {
		t.Errorf("got %v", err)
	}
}
