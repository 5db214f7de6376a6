package daemon

import (
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"aergo/internal/problem"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/rpc"
	"aergo/ops/admin"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
)

const aRow = `{"op":"put","table":"t","key":"late","fields":{"n":1}}`

// TestHealthReportsLossAndReturnOfQuorum stops two of the four delegates of an idle network and restarts one.
// The API, the pages, /readyz, the metrics and the log must all report each change of health.
func TestHealthReportsLossAndReturnOfQuorum(t *testing.T) {
	t.Parallel()
	l := newCluster(t, 4)
	d := l.daemons["d0"]
	l.wantHealth(d, http.StatusOK, admin.AtRest, 0)

	submitAgain := l.submitFirst(d)
	l.wantHealth(d, http.StatusOK, admin.AtRest, 0)

	clone := l.clone("d0", "d0")
	must.Do(t, errors.Join(l.daemons["d2"].Stop(t.Context()), l.daemons["d3"].Stop(t.Context())))
	l.wantHealth(d, http.StatusServiceUnavailable, admin.NoQuorum, 2)
	l.wantLines(namedStatusURL(d)+"/readyz", "not ready\nstock: Waiting: too few delegates", "d2 is offline; d3 is offline")
	l.wantLines(namedStatusURL(d)+"/metrics", `aergo_network_healthy{repository="stock"} 0`,
		`aergo_network_delegate_present{delegate="d3",repository="stock"} 0`)
	l.wantLines(d.GatewayURL()+"/r/stock/-/network", `class="health red"><strong>✗ Not healthy.`,
		"d2 is offline", `aria-current="page">Network<`, "2 of 4 delegates are online, and 3 are needed")
	if code, body := get(t, d.StatusURL()+"/readyz"); code != http.StatusServiceUnavailable || body != "not ready\n" {
		t.Errorf("without the token: %d %s", code, body)
	}
	if _, body := get(t, d.StatusURL()+"/metrics"); strings.Contains(body, "stock") || strings.Contains(body, `"d3"`) {
		t.Errorf("without the token, the metrics have names:\n%s", body)
	}
	if code, _ := get(t, namedStatusURL(d)+"/readyz?repository=other"); code != http.StatusNotFound {
		t.Errorf("a network that is not there: %d", code)
	}

	t.Log("nothing is accepted, and each way tells how long to wait")
	api, err := rpc.Dial(t.Context(), l.folder("d0"), rpc.Caller{Identity: "d0"}, rpc.Notes{})
	must.Do(t, err)
	defer api.Close()
	_, bySocket := api.SubmitLines(t.Context(), strings.NewReader(aRow), repo.SubmitRequest{Wait: repo.UntilNow})
	_, byPeer := clone.SubmitLines(t.Context(), strings.NewReader(aRow), repo.SubmitRequest{Remote: "origin", Wait: repo.UntilNow})
	for _, err := range []error{bySocket, byPeer} {
		if err == nil || problem.Of(t.Context(), err).Code != "busy" || mempool.RetryAfter(err) != 2*time.Second {
			t.Errorf("submitted: %v", err)
		}
	}
	l.wantBusyByHTTP(d)
	if out, err := submitAgain(); err != nil || out.Receipt == nil {
		t.Errorf("a batch that has a receipt: %+v, %v", out, err)
	}

	t.Log("who has patience is served when a delegate is back")
	l.startNode("d2")
	out, err := clone.SubmitLines(t.Context(), strings.NewReader(aRow),
		repo.SubmitRequest{Remote: "origin", Patience: time.Hour, Wait: repo.UntilFinal})
	if err != nil || out.State != repo.SubmissionFinal {
		t.Fatalf("%+v, %v", out, err)
	}
	l.wantHealth(d, http.StatusOK, admin.AtRest, 1)
	l.wantLines(d.GatewayURL()+"/r/stock/-/network", `class="health green"><strong>✓ Healthy.`)
	l.wantLines(namedStatusURL(d)+"/metrics", `aergo_network_receipts_total{outcome="kept",repository="stock"} 2`,
		`aergo_network_stage_runs_total{repository="stock",stage="store"} 2`, `aergo_network_queue_transactions{repository="stock"} 0`)
	for _, want := range []string{
		`level=WARN msg="network is not healthy" repository=stock state=no-quorum`, `msg="network is healthy again"`,
	} {
		if !strings.Contains(l.log.String(), want) {
			t.Errorf("the log lacks %s", want)
		}
	}
}

// submitFirst submits a row and waits until it is final. It returns a function that submits the same batch
// again.
func (l *cluster) submitFirst(d *Daemon) func() (repo.SubmitResult, error) {
	t, ctx, to := l.t, l.t.Context(), servedRepo{d: d, name: "stock"}
	t.Helper()

	var s repo.Submission
	must.Do(t, d.repositories.Use(ctx, "stock", func(r *repo.Repo) error {
		ledger, err := r.Inside().Ledger(ctx)
		must.Do(t, err)
		on, err := mempool.BaseStateOf(ctx, r.Inside(), "master")
		must.Do(t, err)

		in := strings.NewReader(strings.Replace(aRow, "late", "early", 1))
		s, _, err = mempool.SignLines(ctx, r.Inside(), ledger, on, in, repo.SubmitRequest{Branch: "master"})
		return err
	}))

	must.Do(t, mempool.Retry(ctx, time.Hour, nil, func() error {
		_, err := to.Submit(ctx, s)
		return err
	}))
	_, err := to.Submission(ctx, "master", object.Sum(s.Batch), repo.UntilFinal)
	must.Do(t, err)
	return func() (repo.SubmitResult, error) { return to.Submit(ctx, s) }
}

// wantHealth waits until the API reports that the network is in state with away delegates missing, and
// /readyz responds with status.
func (l *cluster) wantHealth(d *Daemon, status int, state admin.HealthState, away int) {
	t := l.t
	t.Helper()

	must.Become(t, string(state), func() bool {
		var n shape.NetworkStatus
		_, body := get(t, d.GatewayURL()+"/api/v1/repositories/stock/-/network")
		must.Do(t, json.Unmarshal([]byte(body), &n))

		missing := 0
		for _, w := range n.Health.Warnings {
			if w.Delegate != "" {
				missing++
			}
		}
		code, _ := get(t, namedStatusURL(d)+"/readyz?repository=stock")
		return n.Health.State == string(state) && missing == away && code == status && !n.Trust.IsZero()
	})
}

func (l *cluster) wantLines(url string, all ...string) {
	l.t.Helper()

	_, body := get(l.t, url)
	for _, want := range all {
		if !strings.Contains(body, want) {
			l.t.Errorf("%s lacks %s:\n%s", url, want, body)
		}
	}
}

func (l *cluster) wantBusyByHTTP(d *Daemon) {
	t := l.t
	t.Helper()

	token, err := TokensOf(l.roots["d0"]).Add(object.Identity{Name: "d0", Key: repotest.Key("d0").Public()})
	must.Do(t, err)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost,
		d.GatewayURL()+"/api/v1/repositories/stock/-/submit?branch=master", strings.NewReader(aRow))
	must.Do(t, err)
	req.Header.Set("Content-Type", "application/x-ndjson")
	req.Header.Set("Authorization", "Bearer "+token)
	resp, err := http.DefaultClient.Do(req)
	must.Do(t, err)
	defer resp.Body.Close()

	var body struct{ Error map[string]any }
	must.Do(t, json.NewDecoder(resp.Body).Decode(&body))
	if resp.StatusCode != http.StatusServiceUnavailable || resp.Header.Get("Retry-After") != "2" ||
		body.Error["code"] != "busy" || body.Error["retry_after_millis"] != 2000.0 {
		t.Errorf("%s, %v, %v", resp.Status, resp.Header, body)
	}
}
