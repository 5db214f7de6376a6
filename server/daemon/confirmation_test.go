package daemon

import (
	"net/http"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/rpc"
	"aergo/ops/admin"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/gather"
	"aergo/repo/object"
)

// An ordinary change returns with its receipt, and a large change only when it is final.
func TestLargeChangesWaitUntilFinal(t *testing.T) {
	t.Parallel()
	l := newCluster(t, 1)
	l.wantHealth(l.daemons["d0"], http.StatusOK, admin.AtRest, 0)
	clone := l.clone("d0", "d0")
	req := repo.SubmitRequest{Remote: "origin", FinalAbove: []repo.Threshold{{Table: "t", Column: "n", Amount: "100"}}, Wait: repo.UntilNow}

	small, err := clone.SubmitLines(t.Context(), repotest.Lines(repotest.PutLine("a", 100)), req)
	if err != nil || small.IsLarge || small.State != repo.SubmissionAccepted {
		t.Errorf("an ordinary batch: %+v, %v", small, err)
	}
	large, err := clone.SubmitLines(t.Context(), repotest.Lines(repotest.PutLine("b", 101)), req)
	if err != nil || !large.IsLarge || large.State != repo.SubmissionFinal {
		t.Errorf("a large batch: %+v, %v", large, err)
	}

	client := gather.NewClient(clone, req)
	line, err := client.Submit(t.Context(), []byte(repotest.PutLine("c", 101)))
	if err != nil || !line.IsLarge || line.State != repo.SubmissionFinal {
		t.Errorf("a large line: %+v, %v", line, err)
	}
	line, err = client.Submit(t.Context(), []byte(repotest.PutLine("d", 100)))
	if err != nil || line.IsLarge || line.State != repo.SubmissionAccepted {
		t.Errorf("an ordinary line: %+v, %v", line, err)
	}
}

// A node pauses while most writers sign on commits that it lacks, and resumes when they no longer do.
func TestForkAlarmPausesNodeWhileMostWritersAreOnAFork(t *testing.T) {
	t.Parallel()
	l := newCluster(t, 1)
	d := l.daemons["d0"]
	l.wantHealth(d, http.StatusOK, admin.AtRest, 0)
	api, err := rpc.Dial(t.Context(), l.folder("d0"), rpc.Caller{Identity: "d0"}, rpc.Notes{})
	must.Do(t, err)
	defer api.Close()
	_, err = api.ChangeDirectory(t.Context(), repo.DirectoryChange{Changes: []directory.Change{
		repotest.Added("ann"), repotest.Granted("ann", "*", directory.Write),
		repotest.Added("bob"), repotest.Granted("bob", "*", directory.Write),
		repotest.Added("eve"), repotest.Granted("eve", "*", directory.Read),
	}})
	must.Do(t, err)

	held, err := api.SubmitLines(t.Context(), strings.NewReader(aRow), repo.SubmitRequest{Hold: true})
	must.Do(t, err)
	submit := func(sender, author string, isForeign bool) error {
		to, err := l.connect(d, sender, "stock")
		must.Do(t, err)
		_, err = to.Submit(t.Context(), repotest.Resign(t, author, *held.Signed, func(b *object.Batch) {
			if isForeign {
				b.Mark.Block = object.Hash{1}
			}
		}))
		return err
	}
	submitForeign := func(sender, author string) {
		if submit(sender, author, true) == nil {
			t.Fatalf("a foreign mark of %s was accepted", author)
		}
	}

	submitForeign("eve", "eve")
	submitForeign("eve", "bob")
	submitForeign("ann", "ann")
	l.wantHealth(d, http.StatusOK, admin.AtRest, 0)
	l.wantLines(namedStatusURL(d)+"/metrics", `aergo_network_foreign_signers{repository="stock"} 1`)

	submitForeign("bob", "bob")
	l.wantHealth(d, http.StatusServiceUnavailable, admin.Forked, 0)
	l.wantLines(namedStatusURL(d)+"/readyz", "Possible fork: 2 of 3 writers", "ann, bob signed changes")
	if err := submit("d0", "d0", false); mempool.RetryAfter(err) == 0 || !strings.Contains(err.Error(), "may be on a fork") {
		t.Errorf("a submission during the alarm: %v", err)
	}

	if err := submit("bob", "bob", false); mempool.RetryAfter(err) == 0 {
		t.Errorf("the submission that ends the alarm: %v", err)
	}
	l.wantHealth(d, http.StatusOK, admin.AtRest, 0)
	must.Do(t, submit("bob", "bob", false))
}
