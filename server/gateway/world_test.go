package gateway

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/testdata/multicodec"
)

// hostileText tries to inject scripts, template actions and control characters into a page.
const hostileText = `"><script>alert(1)</script><img src=x onerror=alert(1)>'` + "\u202e\x1b[31m`{{.}}${1}"

// hostileName is like hostileText, but has only characters that are valid in field names and row keys.
const hostileName = `"><script>alert(2)</script><img src=x onerror=alert(2)>'` + "`{{0}}"

// world is a set of repositories with the rules for accessing them.
type world struct {
	t       testing.TB
	repos   map[string]*repo.Repo
	folders map[string]billy.Filesystem
	// may decides the result of Allow. It can grant access to single branches of a private repository.
	may func(who object.Identity, repository string, verb Action, branch ref.Name) bool

	mu      sync.Mutex
	reports []Report
}

var errBroken = fmt.Errorf("open /secret/place: %w", io.ErrUnexpectedEOF)

func (w *world) Names(context.Context) ([]string, error) {
	var names []string
	for name := range w.repos {
		names = append(names, name)
	}
	slices.Sort(names)
	return names, nil
}

func (w *world) Open(_ context.Context, who object.Identity, name string) (Repository, func(), error) {
	if name == "broken" {
		return nil, nil, errBroken
	}
	r, ok := w.repos[name]
	if !ok {
		return nil, nil, fmt.Errorf("%s: %w", name, repo.ErrNoRepository)
	}
	return r.For(who.Key), func() {}, nil
}

func (w *world) Authenticate(_ context.Context, token string) (object.Identity, error) {
	name, ok := strings.CutPrefix(token, "token-of-")
	if !ok {
		return object.Identity{}, fmt.Errorf("token: %w", ErrBadToken)
	}
	return repotest.Identity(name), nil
}

func (w *world) Allow(_ context.Context, who object.Identity, repository string, verb Action, branch ref.Name) error {
	if w.may(who, repository, verb, branch) {
		return nil
	}
	return fmt.Errorf("%s on %s: %w", verb, repository, ErrDenied)
}

// newWorld returns a world with four repositories. Everyone may read codecs and team/hostile, only ada may
// read secret, and bob may read the branch "open" of shared. Ada may do everything.
func newWorld(t testing.TB) *world {
	t.Helper()
	w := &world{t: t, repos: map[string]*repo.Repo{}, folders: map[string]billy.Filesystem{}}
	w.may = func(who object.Identity, repository string, verb Action, branch ref.Name) bool {
		switch {
		case who.Name == "ada":
			return true
		case verb != Read:
			return false
		case repository == "codecs" || repository == "pictures" || repository == "team/hostile" || repository == "broken":
			return true
		}
		return repository == "shared" && who.Name == "bob" && branch == "open"
	}
	w.addCodecs()
	w.addHostile()
	w.addShared()
	w.addEmpty("secret")
	return w
}

func (w *world) addEmpty(name string) *historyBuilder {
	w.t.Helper()
	opts := repotest.Options(w.t, "bob")
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	opts.Clock = func() time.Time { now = now.Add(47 * time.Minute); return now }
	w.folders[name] = faultfs.New()
	r := repotest.Init(w.t, w.folders[name], opts)
	w.repos[name] = r
	return &historyBuilder{t: w.t, r: r}
}

// historyBuilder adds commits and merges to a repository.
type historyBuilder struct {
	t testing.TB
	r *repo.Repo
}

// commit applies lines and commits them as who.
func (s *historyBuilder) commit(who, message string, lines ...string) repo.CommitResult {
	s.t.Helper()
	repotest.Apply(s.t, s.r, lines...)
	c, err := s.r.Commit(s.t.Context(), repo.CommitRequest{Message: message, As: who})
	must.Do(s.t, err)
	return c
}

func (s *historyBuilder) merge(source, message string) repo.MergeResult {
	s.t.Helper()
	m, err := s.r.Merge(s.t.Context(), repo.MergeRequest{Source: source, Message: message})
	must.Do(s.t, err)
	return m
}

// addCodecs adds a repository with a real table, several branches, conflicts, and a block whose transactions
// contend for rows.
func (w *world) addCodecs() {
	s := w.addEmpty("codecs")
	_, err := s.r.Import(w.t.Context(), bytes.NewReader(multicodec.Before),
		repo.ImportRequest{Table: "codecs", Format: "csv", Key: []string{"code"}})
	must.Do(s.t, err)
	_, err = s.r.Commit(w.t.Context(), repo.CommitRequest{Message: "The table on 9 June 2019"})
	must.Do(s.t, err)
	_, err = s.r.CreateTag(w.t.Context(), "june-2019", "", "As it was")
	must.Do(s.t, err)
	repotest.CheckoutNew(s.t, s.r, "json")
	s.commit("bob", "Add JSON",
		`{"op":"put","table":"codecs","key":"0x0200","fields":{"name":"json","tag":"serialization","description":"JSON (UTF-8-encoded)"}}`)
	repotest.Checkout(s.t, s.r, "master")
	repotest.CheckoutNew(s.t, s.r, "messagepack")
	s.commit("bob", "Add MessagePack serialization format",
		`{"op":"put","table":"codecs","key":"0x0200","fields":{"name":"messagepack","tag":"serialization","description":"MessagePack"}}`,
		`{"op":"put","table":"codecs","key":"0x0201","fields":{"name":"messagepack-ext","tag":"serialization","description":"Its extension types"}}`)
	repotest.Checkout(s.t, s.r, "master")
	s.commit("ada", "Say what zeronet is",
		`{"op":"put","table":"codecs","key":"0x1000","fields":{"name":"zeronet","tag":"namespace","description":"ZeroNet site address"}}`)
	s.merge("json", "Merge json")
	s.merge("messagepack", "Merge messagepack")
	s.commit("ada", "Stock of the shop",
		`{"op":"put","table":"stock","key":["eu","42"],"fields":{"count":12,"price":10.25,"name":{"first":"Ada"},"note":null,"tags":["a","b"],"ok":true}}`,
		`{"op":"put","table":"stock","key":["us","7"],"fields":{"count":3,"price":0.99,"note":"Handle\nwith care"}}`)
	var lines []string
	rng := rand.New(rand.NewPCG(1, 2))
	for i := range 5000 {
		account := fmt.Sprintf("k%04d", rng.IntN(9000))
		if rng.IntN(20) == 0 {
			account = "exchange"
		}
		lines = append(lines, fmt.Sprintf(`{"op":"put","table":"accounts","key":%q,"fields":{"balance":%d},"force":true}`, account, i))
	}
	s.commit("bob", "Payments of the day\n\nAs the bank reported them.", lines...)
	_, err = s.r.SetContract(w.t.Context(), "stock", []byte("-- what both sides added counts\non stock.count: ours + theirs - base;\n"))
	must.Do(s.t, err)
	s.commit("ada", "Rules for the stock")
	_, err = s.r.FoundBranch(w.t.Context(), "shop", "", "stock")
	must.Do(s.t, err)
	repotest.CheckoutNew(s.t, s.r, "spring")
	s.commit("bob", "Correct what was counted", `{"op":"put","table":"stock","key":["eu","42"],"fields":{"count":11,"note":"counted again"}}`,
		`{"op":"del","table":"stock","key":["us","7"]}`,
		`{"op":"put","table":"codecs","key":"0x1000","fields":{"tag":"multiaddr"}}`)
	repotest.Checkout(s.t, s.r, "master")
	s.commit("ada", "Prices of March", `{"op":"put","table":"stock","key":["eu","42"],"fields":{"price":11.5}}`,
		`{"op":"put","table":"codecs","key":"0x1000","fields":{"tag":"zeronet"}}`)
	s.merge("spring", "Merge spring")
}

// addHostile adds a repository with scripts in every name and value that can hold one.
func (w *world) addHostile() {
	s := w.addEmpty("team/hostile")
	text, err := json.Marshal(hostileText)
	must.Do(s.t, err)
	name, err := json.Marshal(hostileName)
	must.Do(s.t, err)
	s.commit("ada", hostileText+"\nand more", fmt.Sprintf(`{"op":"put","table":"t","key":%s,"fields":{%s:%s,"n":1}}`, name, name, text))
	repotest.CheckoutNew(s.t, s.r, "other")
	s.commit("bob", hostileText, fmt.Sprintf(`{"op":"put","table":"t","key":%s,"fields":{%s:"theirs"}}`, name, name))
	repotest.Checkout(s.t, s.r, "master")
	s.commit("ada", hostileText, fmt.Sprintf(`{"op":"put","table":"t","key":%s,"fields":{%s:"ours"}}`, name, name))
	s.merge("other", hostileText)
	_, err = s.r.SetContract(w.t.Context(), hostileName, []byte("-- "+hostileName+"\non t.n: ours;\n"))
	must.Do(s.t, err)
	s.commit("ada", "contract")
}

// addShared adds a repository with the branch "open", which bob may read, and the branch master, which bob
// may not.
func (w *world) addShared() {
	s := w.addEmpty("shared")
	s.commit("ada", "first", `{"op":"put","table":"t","key":"a","fields":{"n":1}}`)
	repotest.CheckoutNew(s.t, s.r, "open")
	s.commit("ada", "open work", `{"op":"put","table":"t","key":"b","fields":{"n":1}}`)
	repotest.Checkout(s.t, s.r, "master")
	s.commit("ada", "closed work", `{"op":"put","table":"t","key":"c","fields":{"n":1}}`)
	_, err := s.r.CreateTag(w.t.Context(), "closed-tag", "", "")
	must.Do(s.t, err)
	_, err = s.r.CreateTag(w.t.Context(), "open-tag", "open", "")
	must.Do(s.t, err)
}

func (w *world) report(r Report) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.reports = append(w.reports, r)
	if r.Status == http.StatusInternalServerError {
		w.t.Logf("%s %s: %v", r.Method, r.Route, r.Err)
	}
}

// gateway returns a gateway over the world.
func (w *world) gateway(change ...func(o *Options)) *Gateway {
	w.t.Helper()
	o := Options{Repositories: w, Access: w, Report: w.report}
	for _, c := range change {
		c(&o)
	}
	o.Parts = append(o.Parts, queriesPart())
	g, err := New(o)
	if err != nil {
		w.t.Fatal(err)
	}
	return g
}

// queriesPart stands in for the sheets and the list of conflicts, by queries for the same rows.
func queriesPart() Part {
	return Part{Routes: []Route{
		{Name: "table", Page: true, Params: []string{"table", "at", "from"}, Required: "table", Handle: func(v *Visit) (Answer, error) {
			return SeeOther(Link(v.Name(), "query", "sql", selectAll(v.Param("table")), "at", v.Param("at"))), nil
		}},
		{Name: "excluded", Page: true, Params: []string{"rev"}, Handle: func(v *Visit) (Answer, error) {
			return SeeOther(Link(v.Name(), "query", "sql", selectAll("aergo_excluded"), "at", v.Param("rev"))), nil
		}},
	}}
}

// tryGet sends a GET request with the token of who, or without a token if who is empty, and follows
// redirects.
func tryGet(t testing.TB, g http.Handler, who, target string, headers ...string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequest(http.MethodGet, target, nil)
	if who != "" {
		r.Header.Set("Authorization", "Bearer token-of-"+who)
	}
	for i := 0; i+1 < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	out := httptest.NewRecorder()
	g.ServeHTTP(out, r)
	if out.Code == http.StatusSeeOther {
		return tryGet(t, g, who, out.Header().Get("Location"), headers...)
	}
	return out
}

// get is like tryGet, but fails the test unless the status is 200.
func get(t testing.TB, g http.Handler, who, target string, headers ...string) *httptest.ResponseRecorder {
	t.Helper()
	out := tryGet(t, g, who, target, headers...)
	if out.Code != http.StatusOK {
		t.Fatalf("%s: %d %s", target, out.Code, out.Body.String())
	}
	return out
}
