package localweb

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/server/workspace"
)

// hostileText tries to inject scripts into a page.
const hostileText = `"><script>alert(1)</script><img src=x onerror=alert(1)>`

// serve serves a repository that has a conflict, until the test ends.
func serve(t *testing.T) (*Server, *repo.Repo) {
	t.Helper()
	r := repotest.New(t)
	commit := func(message, line string) {
		t.Helper()
		repotest.Apply(t, r, line)
		repotest.Commit(t, r, message)
	}
	commit("Open the shop", `{"op":"put","table":"stock","key":"apple","fields":{"count":12,"note":"\"><script>alert(1)</script><img src=x onerror=alert(1)>"}}`)
	commit("Pears, too", `{"op":"put","table":"stock","key":"pear","fields":{"count":3}}`)
	repotest.CheckoutNew(t, r, "other")
	commit("Counted by Bo "+hostileText, `{"op":"put","table":"stock","key":"apple","fields":{"count":7}}`)
	repotest.Checkout(t, r, "master")
	commit("Counted by Ada", `{"op":"put","table":"stock","key":"apple","fields":{"count":8}}`)
	_, err := r.Merge(t.Context(), repo.MergeRequest{Source: "other"})
	must.Do(t, err)
	return serveTo(t, r), r
}

// serveTo serves a repository to its owner and to guests, until the test ends.
func serveTo(t *testing.T, r *repo.Repo, guests ...string) *Server {
	t.Helper()
	return serveWithAPI(t, r, r, guests...)
}

// serveWithAPI is like serveTo, but makes changes through api.
func serveWithAPI(t *testing.T, r *repo.Repo, api repo.API, guests ...string) *Server {
	t.Helper()
	arrange(t, r)

	// Share the repository's locks. With separate locks, a reader would mistake another request's unfinished
	// change for that of a crashed process, and roll it back.
	opts := repotest.Options(t)
	opts.Lock, opts.Intake = r.Inside().Opts.Lock, r.Inside().Opts.Intake
	opts.Keys = r.Inside().Opts.Keys // has the keys of earlier guests
	s, err := Listen(t.Context(), Options{
		Guests: guests, GuestsAt: "127.0.0.1",
		Name: "shop", Owner: repotest.Identity("ada"), Open: func(ctx context.Context) (*repo.Repo, error) { return r.As(ctx, opts) },
		Clone: workspace.Clone{Folder: filepath.Join(t.TempDir(), ".aergo")},
		Edit:  func(_ context.Context, _, _ string, fn func(repo.API) error) error { return fn(api) },
	})
	must.Do(t, err)
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- s.Serve(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Errorf("serving ends with %v", err)
		}
	})
	return s
}

// newCookieClient returns an HTTP client that keeps cookies, as a browser does.
func newCookieClient(t *testing.T) *http.Client {
	t.Helper()
	jar, err := cookiejar.New(nil)
	must.Do(t, err)
	return &http.Client{Jar: jar}
}

func doRequest(t *testing.T, c *http.Client, r *http.Request) (int, string) {
	t.Helper()
	answer, err := c.Do(r)
	must.Do(t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	must.Do(t, err)
	return answer.StatusCode, string(text)
}

func newRequest(t *testing.T, method, address, body string, headers ...string) *http.Request {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, address, strings.NewReader(body))
	must.Do(t, err)
	for i := 0; i+1 < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	return r
}

func wantCount(t *testing.T, r repo.API, want string) {
	t.Helper()
	if got := repotest.Field(t, r, "stock", "apple", "count"); got != want {
		t.Errorf("there are %s apples, want %s", got, want)
	}
}

// TestSignInURLWorksOnce checks that the sign-in URL works only once, and that clients that have not opened
// it are refused.
func TestSignInURLWorksOnce(t *testing.T) {
	s, _ := serve(t)
	if ip := s.listener.Addr().(*net.TCPAddr).IP; !ip.IsLoopback() {
		t.Fatalf("it listens on %s", ip)
	}
	address, home := s.URL(), "http://"+s.host()
	owner, other := newCookieClient(t), newCookieClient(t)
	if status, text := doRequest(t, other, newRequest(t, http.MethodGet, home+"/r/shop", "")); status != http.StatusUnauthorized ||
		strings.Contains(text, "stock") {
		t.Errorf("a stranger is answered %d %s", status, text)
	}
	if status, _ := doRequest(t, other, newRequest(t, http.MethodGet, home+openPath+"guess", "")); status != http.StatusForbidden {
		t.Errorf("a guess is answered %d", status)
	}
	if status, text := doRequest(t, owner, newRequest(t, http.MethodGet, address, "")); status != http.StatusOK ||
		!strings.Contains(text, "Open the shop") {
		t.Errorf("the owner is answered %d %s", status, text)
	}
	if status, _ := doRequest(t, other, newRequest(t, http.MethodGet, address, "")); status != http.StatusForbidden {
		t.Errorf("the second one is answered %d", status)
	}
	status, _ := doRequest(t, owner, newRequest(t, http.MethodGet, home+"/api/v1/repositories/shop/-/status", ""))
	if status != http.StatusOK {
		t.Errorf("the owner's next request is answered %d", status)
	}
	named := newRequest(t, http.MethodGet, home+"/r/shop", "")
	named.Host = "shop.example.org"
	if status, _ := doRequest(t, owner, named); status != http.StatusMisdirectedRequest {
		t.Errorf("by another name it answers %d", status)
	}
	if status, _ := doRequest(t, other,
		newRequest(t, http.MethodGet, home+"/r/shop", "", "Authorization", "Bearer "+s.URL())); status != http.StatusUnauthorized {
		t.Errorf("a token that is none is answered %d", status)
	}
}

// TestOtherSitesChangeNothing checks that a form with the owner's cookie is refused if its headers show that
// another site has sent it.
func TestOtherSitesChangeNothing(t *testing.T) {
	s, r := serve(t)
	owner := newCookieClient(t)
	doRequest(t, owner, newRequest(t, http.MethodGet, s.URL(), ""))
	form := url.Values{"table": {"stock"}, "key": {"apple"}, "branch": {"master"}, "field": {"count"}, "was": {"8"}, "value": {"0"}}.Encode()
	const kind = "application/x-www-form-urlencoded"
	address := "http://" + s.host() + "/r/shop/-/edit"
	for _, headers := range [][]string{
		{"Sec-Fetch-Site", "cross-site"}, {"Sec-Fetch-Site", "same-site"}, {"Origin", "http://127.0.0.1:1"}, {"Origin", "null"},
	} {
		if status, _ := doRequest(t, owner,
			newRequest(t, http.MethodPost, address, form, append(headers, "Content-Type", kind)...)); status != http.StatusForbidden {
			t.Errorf("%s: %d", headers, status)
		}
	}
	wantCount(t, r, "8")
	if status, text := doRequest(t, owner,
		newRequest(t, http.MethodPost, address, form, "Sec-Fetch-Site", "same-origin", "Content-Type", kind)); status != http.StatusOK {
		t.Errorf("the owner's own form: %d %s", status, text)
	}
	wantCount(t, r, "0")
}
