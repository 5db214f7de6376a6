package daemon

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// TestWritersEditSheets has bob write with a key that the daemon keeps, cy with one that it does not, dan read, and ben propose.
func TestWritersEditSheets(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.ring = repotest.Keyring(t, "ada", "bob", "ben")
	w.init("ledger")
	d := w.start(func(o *Options) { o.Settings.Gateway = "127.0.0.1:0" })
	use := func(fn func(r *repo.Repo) error) { must.Do(t, d.Repositories().Use(t.Context(), "ledger", fn)) }

	tokens := map[string]string{}
	for name, may := range map[string]directory.Permission{"bob": directory.Write, "cy": directory.Write, "dan": directory.Read, "ben": directory.Propose} {
		use(func(r *repo.Repo) (err error) {
			changes := []directory.Change{repotest.Added(name), repotest.Granted(name, "*", may)}
			if _, err = r.ChangeDirectory(t.Context(), repo.DirectoryChange{Changes: changes}); err == nil {
				tokens[name], err = TokensOf(w.root).Add(repotest.Identity(name))
			}
			return err
		})
	}

	const edit = `{"edits":[{"do":"set","row":"new-1","column":"key","text":"pen"},{"do":"set","row":"new-1","column":"n","text":"4711"}]}`
	for _, c := range []struct {
		who, route, body string
		status           int
		has, lacks       string
	}{
		{"bob", "draft?table=t", edit, http.StatusOK, `"undo"`, "error"},
		{"bob", "sheet?table=t", "", http.StatusOK, `"4711"`, "read_only"},
		{"dan", "sheet?table=t", "", http.StatusOK, "may not edit sheets", "bob"},
		{"dan", "drafts", "", http.StatusForbidden, "not-permitted", "bob"},
		{"dan", "draft?table=t", edit, http.StatusForbidden, "not-permitted", "undo"},
		{"dan", "decide?table=t", "{}", http.StatusForbidden, "not-permitted", "block"},
		{"cy", "sheet?table=t", "", http.StatusOK, "no key to sign with", "bob"},
		{"cy", "draft?table=t", edit, http.StatusForbidden, "no key to sign with", "undo"},
		{"bob", "draft-commit", `{"message":"Pens"}`, http.StatusOK, `"rows":1`, "error"},
		{"dan", "sheet?table=t&search=4711", "", http.StatusOK, `"pen"`, "kind"},
		{"ben", "draft?table=t", strings.ReplaceAll(edit, "pen", "ink"), http.StatusOK, `"undo"`, "error"},
		{"ben", "sheet?table=t", "", http.StatusOK, `"proposes":true`, "read_only"},
		{"ben", "decide?table=t", "{}", http.StatusForbidden, "not-permitted", "block"},
		{"ben", "draft-commit", `{"message":" "}`, http.StatusConflict, "title", "block"},
		{"ben", "draft-commit", `{"message":"Ink"}`, http.StatusOK, `"proposal":1`, "error"},
		{"ben", "sheet?table=t", "", http.StatusOK, `"pending":[]`, `"ink"`},
	} {
		method := map[bool]string{true: http.MethodGet, false: http.MethodPost}[c.body == ""]
		r, err := http.NewRequestWithContext(t.Context(), method, d.GatewayURL()+"/api/v1/repositories/ledger/-/"+c.route, strings.NewReader(c.body))
		must.Do(t, err)
		r.Header.Set("Authorization", "Bearer "+tokens[c.who])
		answer, err := http.DefaultClient.Do(r)
		must.Do(t, err)
		text, err := io.ReadAll(answer.Body)
		must.Do(t, err)
		must.Do(t, answer.Body.Close())

		if answer.StatusCode != c.status || !strings.Contains(string(text), c.has) || strings.Contains(string(text), c.lacks) {
			t.Errorf("%s asks %s: %d %s", c.who, c.route, answer.StatusCode, text)
		}
	}

	use(func(r *repo.Repo) error {
		b, err := r.Show(t.Context(), "HEAD")
		if err == nil && b.Batches[0].Author != repotest.Identity("bob") {
			t.Errorf("the commit is signed by %v", b.Batches[0].Author)
		}
		return err
	})
}
