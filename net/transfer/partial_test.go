package transfer

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
)

// partialClone clones a repository as req specifies. It returns the clone and the client that fetched it,
// which has counted the traffic.
func (w *world) partialClone(who string, req repo.CloneRequest) (*repo.Repo, *Client, error) {
	w.client.Spool = faultfs.New()
	r, _, err := w.TryClone("part", who, req)
	if err != nil {
		return nil, nil, err
	}
	return r, w.clients[len(w.clients)-1], nil
}

// importRows commits rows of a table.
func importRows(t testing.TB, r *repo.Repo, table string, from, count int) {
	t.Helper()
	var csv strings.Builder
	csv.WriteString("key,n\n")
	for i := range count {
		fmt.Fprintf(&csv, "row-%07d,%s\n", from+i, object.Sum([]byte{byte(i), byte(i >> 8), byte(from), byte(from >> 8)}))
	}
	_, err := r.Import(t.Context(), strings.NewReader(csv.String()), repo.ImportRequest{Table: table, Format: "csv", Key: []string{"key"}})
	must.Do(t, err)
	_, err = r.Commit(t.Context(), repo.CommitRequest{Message: "rows of " + table})
	must.Do(t, err)
}

// newLongHistory creates the repository "up" with a history that is much larger than its state.
func newLongHistory(t testing.TB, w *world) *repo.Repo {
	t.Helper()
	up := w.init("up", "ada")
	importRows(t, up, "u", 0, 1500)
	for i := range 6 {
		importRows(t, up, "v", i, 1500) // mostly overwrites the previous import
	}
	_, err := up.CreateTag(t.Context(), "v1", "master~3", "")
	must.Do(t, err)
	repotest.Put(t, up, "a", "n", 1)
	repotest.Put(t, up, "a", "n", 2)
	return up
}

// A partial clone does not download the omitted data, and fetches the rest in batches rather than object by
// object.
func TestPartsOverTheWire(t *testing.T) {
	w := newWorld(t)
	up := newLongHistory(t, w)
	_, c, err := w.partialClone("bob", repo.CloneRequest{From: "test://up"})
	must.Do(t, err)
	all := c.Traffic()
	for _, test := range []struct {
		name  string
		req   repo.CloneRequest
		share uint64 // maximum traffic, in percent of a full clone's
	}{
		{"depth", repo.CloneRequest{Depth: 2}, 35},
		{"filter", repo.CloneRequest{Tables: []string{"u"}}, 30},
		{"filter of what is small", repo.CloneRequest{Tables: []string{"t"}}, 10},
		{"filter and depth", repo.CloneRequest{Tables: []string{"u"}, Depth: 1}, 20},
		{"at", repo.CloneRequest{At: "master@2"}, 60},
		{"at a tag, of some depth", repo.CloneRequest{At: "v1", Depth: 1}, 60},
	} {
		test.req.From = "test://up"
		r, c, err := w.partialClone("bob", test.req)
		if err != nil {
			t.Fatalf("%s: %v", test.name, err)
		}
		got := c.Traffic()
		t.Logf("%s: %d bytes came, %d%% of %d", test.name, got.Received, 100*got.Received/all.Received, all.Received)
		if 100*got.Received > test.share*all.Received || c.source.singles.Load() > 2 {
			t.Errorf("%s: %d bytes came, %d%%; %d objects were asked for one by one",
				test.name, got.Received, 100*got.Received/all.Received, c.source.singles.Load())
		}
		repotest.Sound(t, r)
	}

	// A shallow clone can pull, push and deepen over the wire, as it can with a local remote.
	r, _, err := w.partialClone("bob", repo.CloneRequest{From: "test://up", Depth: 1})
	must.Do(t, err)
	repotest.Put(t, up, "b", "n", 3)
	repotest.Put(t, r, "c", "n", 4)
	_, err = r.Pull(t.Context(), repo.PullRequest{})
	must.Do(t, err)
	_, err = r.Push(t.Context(), repo.PushRequest{})
	must.Do(t, err)
	repotest.WantField(t, up, "c", "n", "4")
	repotest.Sound(t, r)
	_, err = r.Deepen(t.Context(), repo.DeepenRequest{Depth: 5})
	must.Do(t, err)
	repotest.Sound(t, r)
	before := w.clients[len(w.clients)-1].Traffic()
	_, err = r.Deepen(t.Context(), repo.DeepenRequest{Depth: repo.Unshallow})
	must.Do(t, err)
	c = w.clients[len(w.clients)-1]
	if v, err := r.Verify(t.Context(), repo.VerifyRequest{All: true}); err != nil || v.Beyond != 0 || c.source.singles.Load() > 2 {
		t.Errorf("verified %+v: %v; %d objects were asked for one by one", v, err, c.source.singles.Load())
	}
	t.Logf("deepening: %+v, then %+v", before, c.Traffic())
	repotest.Sound(t, r)
}

// Every kind of partial clone detects lies about the objects that it fetches.
func TestLiesToPartialClones(t *testing.T) {
	w := newWorld(t)
	up := w.init("up", "ada")
	importRows(t, up, "u", 0, 300)
	importRows(t, up, "v", 0, 300)
	repotest.Put(t, up, "a", "n", 1)
	repotest.Put(t, up, "a", "n", 2)
	for name, req := range map[string]repo.CloneRequest{
		"depth": {From: "test://up", Depth: 2}, "filter": {From: "test://up", Tables: []string{"u"}}, "at": {From: "test://up", At: "master~1"},
	} {
		for _, test := range lieTests() {
			lied := 0
			w.wrapRepository("up", func(r Repository) Repository { return liar{Repository: r, source: test.source(&lied)} })
			_, _, err := w.partialClone("bob", req)
			if lied > 0 && !isOneOf(err, test.wants) || lied == 0 && err != nil {
				t.Errorf("%s: %s, after %d lies: %v", name, test.name, lied, err)
			}
			wantEmptySpool(t, w.client.Spool)
		}
		w.wrapRepository("up", nil)
		r, _, err := w.partialClone("bob", req)
		must.Do(t, err)
		repotest.Sound(t, r)
	}
}

// A partial clone that acts as a server reports that it is partial when a client needs objects that it lacks.
func TestPartialServerReportsMissingObjects(t *testing.T) {
	w := newWorld(t)
	ctx := t.Context()
	up := newLongHistory(t, w)
	for name, req := range map[string]repo.CloneRequest{
		"shallow": {From: "test://up", Depth: 1}, "filtered": {From: "test://up", Tables: []string{"u"}},
	} {
		r, _, err := w.partialClone("bob", req)
		must.Do(t, err)
		w.repos[name] = r
		var remote *RemoteError
		_, _, err = w.partialClone("bob", repo.CloneRequest{From: "test://" + name})
		if !errors.Is(err, repo.ErrRemotePartial) || !errors.As(err, &remote) || remote.Code != CodeLacking {
			t.Errorf("a clone of a %s one: %v", name, err)
		}
	}
	less, _, err := w.partialClone("bob", repo.CloneRequest{From: "test://shallow", Depth: 1})
	must.Do(t, err)
	repotest.Sound(t, less)

	// A push from a shallow clone fails, with the right error, if the target lacks the history that the clone
	// omits.
	old, _, err := w.partialClone("ada", repo.CloneRequest{From: "test://up", At: "master@1"})
	must.Do(t, err)
	w.repos["old"] = old
	shallow := w.repos["shallow"]
	repotest.Put(t, shallow, "mine", "n", 1)
	if _, err := shallow.Push(ctx, repo.PushRequest{Remote: "test://old", Branch: "mine"}); !errors.Is(err, repo.ErrBeyond) ||
		errors.Is(err, repo.ErrRemotePartial) {
		t.Errorf("a push to who lacks the rest: %v", err)
	}
	repotest.Sound(t, old)
	repotest.Sound(t, up)
}
