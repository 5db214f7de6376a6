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

// TestAPageOfAnotherSitePutsFiles checks cross-origin requests from an origin that the operator has allowed
// and from another origin. Ada may write, and bob may only read.
func TestAPageOfAnotherSitePutsFiles(t *testing.T) {
	t.Parallel()
	const app = "https://app.test"
	w := newWorld(t)
	w.init("a")
	d := w.start(func(o *Options) {
		o.Settings.Gateway, o.Settings.Origins = "127.0.0.1:0", []string{"https://App.test:443/"}
	})
	must.Do(t, d.Repositories().Use(t.Context(), "a", func(r *repo.Repo) error {
		changes := []directory.Change{repotest.Added("bob"), repotest.Granted("bob", "*", directory.Read)}
		_, err := r.ChangeDirectory(t.Context(), repo.DirectoryChange{Changes: changes})
		return err
	}))
	tokens := map[string]string{}
	for _, name := range []string{"ada", "bob"} {
		var err error
		tokens[name], err = TokensOf(w.root).Add(repotest.Identity(name))
		must.Do(t, err)
	}

	const file, put = "/api/v1/repositories/a/-/file?path=", "/api/v1/repositories/a/-/file?branch=master&path="
	for _, c := range []struct {
		method, who, origin, target, header, body string
		status                                    int
		has, allowed                              string
	}{
		{"OPTIONS", "", app, put + "d/x.txt", "Access-Control-Request-Method: PUT", "", 204, "", app},
		{"OPTIONS", "", "https://other.test", put + "d/x.txt", "Access-Control-Request-Method: PUT", "", 405, "", ""},
		{"PUT", "ada", app, put + "d/x.txt", "If-None-Match: *", "first", 200, `"type":"text/plain"`, app},
		{"PUT", "ada", app, put + "d/x.txt", "If-None-Match: *", "second", 412, "already", app},
		{"PUT", "ada", "", put + "d/x.txt", "", "second", 200, `"bytes":6`, ""},
		{"PUT", "ada", "", put + "d/x.txt", "", "second", 200, `"bytes":6`, ""},
		{"PUT", "ada", "", put + "empty", "", "", 200, `"bytes":0`, ""},
		{"PUT", "ada", "", put + "d/x.txt", `If-Match: "0"`, "third", 400, "condition", ""},
		{"PUT", "ada", "", put + "d", "", "third", 409, "is a folder", ""},
		{"PUT", "ada", "", put + "../x", "", "third", 400, "invalid file path", ""},
		{"PUT", "ada", "", put + "x&table=t", "", "third", 400, "to store files", ""},
		{"PUT", "bob", app, put + "d/x.txt", "", "third", 403, "may not", app},
		{"PUT", "", app, put + "d/x.txt", "", "third", 404, "no repository", app},
		{"POST", "ada", "", put + "d/x.txt", "", "third", 405, "PUT", ""},
		{"GET", "bob", app, file + "d/x.txt", "Range: bytes=0-2", "", 206, "sec", app},
		{"GET", "bob", "https://other.test", file + "d/x.txt", "", "", 200, "second", ""},
		{"GET", "bob", app, "/r/a", "", "", 200, "<html", ""},
		{"POST", "ada", app, "/api/v1/repositories", "Sec-Fetch-Site: cross-site", `{"name":"b"}`, 201, `"b"`, app},
		{"POST", "ada", "https://other.test", "/api/v1/repositories", "Sec-Fetch-Site: cross-site", `{"name":"c"}`, 403, "another site", ""},
		{"POST", "ada", "", "/api/v1/repositories", "", `{"name":"b"}`, 409, "already exists", ""},
		{"POST", "bob", "", "/api/v1/repositories", "", `{"name":"c"}`, 403, "may not create", ""},
	} {
		r, err := http.NewRequestWithContext(t.Context(), c.method, d.GatewayURL()+c.target, strings.NewReader(c.body))
		must.Do(t, err)
		if c.who != "" {
			r.Header.Set("Authorization", "Bearer "+tokens[c.who])
		}
		if c.origin != "" {
			r.Header.Set("Origin", c.origin)
		}
		if name, value, ok := strings.Cut(c.header, ": "); ok {
			r.Header.Set(name, value)
		}

		answer, err := http.DefaultClient.Do(r)
		must.Do(t, err)
		text, err := io.ReadAll(answer.Body)
		must.Do(t, err)
		answer.Body.Close()
		allowed, vary := answer.Header.Get("Access-Control-Allow-Origin"), answer.Header.Get("Vary")
		if answer.StatusCode != c.status || !strings.Contains(string(text), c.has) || allowed != c.allowed || !strings.Contains(vary, "Origin") {
			t.Errorf("%+v: %d, allowed %q, varies by %q: %.300s", c, answer.StatusCode, allowed, vary, text)
		}
	}
}

func TestBadOriginsAreRefused(t *testing.T) {
	for _, typed := range []string{"*", "null", "app.test", "https://*.test", "https://app.test/page", "https://ada@app.test"} {
		s := Defaults()
		s.Origins = []string{typed}
		if s.check() == nil {
			t.Errorf("%s is taken", typed)
		}
	}
}
