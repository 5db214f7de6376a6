package gateway

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway/cells"
	"aergo/server/gateway/txview"
)

// TestPagesLimitTheirItems requests pages that have more items of each kind than their limits allow, and
// counts the items shown.
func TestPagesLimitTheirItems(t *testing.T) {
	w := newWorld(t)
	s := &historyBuilder{t: t, r: w.repos["codecs"]}
	for i := range 3 {
		name := "tag-" + strconv.Itoa(i)
		_, err := s.r.CreateTag(t.Context(), ref.Name(name), "", "")
		must.Do(t, err)
		_, err = s.r.SetContract(t.Context(), name, []byte("on t.n: ours;\n"))
		must.Do(t, err)
	}
	s.commit("ada", "More rules")
	g := w.gateway(func(o *Options) {
		o.limits = limits{
			items: 3, repositories: 1, blocks: 2, heads: 2, rows: 2, changes: 2, columns: 2,
			diffColumns: 1, overview: 2, choices: 2, found: 3, foundTables: 1, foundRows: 1, foundCells: 1,
		}
	})
	for _, c := range []struct {
		target, item string
		want         int
		more         string // text that the page must also contain
	}{
		{"/", `<li><a href="/r/`, 1, "More repositories"},
		{"/r/codecs", `<li><a href="/r/codecs\?at=(json|master|messagepack)`, 2, "and 3 more"},
		{"/r/codecs", `<li><a href="/r/codecs\?at=(june|tag)`, 2, ""},
		{"/r/codecs/-/history", `<svg class="lanes"`, 2, "Older commits"},
		{"/r/codecs/-/history", `<option value="[^"]`, 2, "3 more lines of history are not drawn"},
		{"/r/codecs/-/diff?from=june-2019&table=codecs", `<td class="sign"`, 2, "More changes"},
		{"/r/codecs/-/diff?from=june-2019&table=codecs", `<th>Row</th><th>[^<]*</th></tr>`, 1, "more columns than are shown"},
		{"/r/codecs/-/search?q=tag", `<li><span class="code">`, 3, "There is more"},
		{"/r/codecs/-/search?q=c", `<span class="code">table`, 1, "There is more"},
		{"/r/codecs/-/search?q=k1", `<span class="code">row`, 1, ""},
	} {
		body := get(t, g, "ada", c.target).Body.String()
		if got := len(regexp.MustCompile(c.item).FindAllString(body, -1)); got != c.want || !strings.Contains(body, c.more) {
			t.Errorf("%s has %d of %s, want %d, and %q", c.target, got, c.item, c.want, c.more)
		}
	}
	const rows = "/api/v1/repositories/codecs/-/rows?table=codecs"
	if l := getList(t, g, rows); len(l.Items) != 3 || l.Next == nil {
		t.Errorf("a list has %d items", len(l.Items))
	}
	if out := tryGet(t, g, "", rows+"&limit=4"); out.Code != http.StatusBadRequest {
		t.Errorf("more than a list may have: %d", out.Code)
	}
	g = w.gateway(func(o *Options) { o.limits.listBytes = 1000 })
	if out := get(t, g, "", rows); out.Body.Len() < 500 || out.Body.Len() > 1200 {
		t.Errorf("a list of 1,000 bytes has %d", out.Body.Len())
	}
}

// Long untrusted texts and lists are truncated where a page shows them among other items.
func TestLongTextsAndListsAreTruncated(t *testing.T) {
	if got, want := cells.Line(strings.Repeat("é", 5000)), strings.Repeat("é", cells.MaxRunes)+"…"; got != want {
		t.Errorf("a text of %d bytes", len(got))
	}
	if got := cells.Lines(strings.Repeat("x", 2*cells.MaxTextBytes)); len(got) != cells.MaxTextBytes+len("…") {
		t.Errorf("a source of %d bytes", len(got))
	}
	if got := quoteUntrusted(strings.Repeat("x", 5000)); len(got) > 210 {
		t.Errorf("a name of %d bytes", len(got))
	}
	long := repo.Conflict{Operations: make([]repo.Operation, 60)}
	long.Cells = slices.Grow(long.Cells, 30)[:30]
	c := txview.ConflictOf(t.Context(), cells.Source{}, long)
	operations := txview.Operations(t.Context(), cells.Source{}, long.Operations)
	if len(operations) != txview.MaxOperations || len(c.Cells) != txview.MaxCells || c.MoreCells != 30-txview.MaxCells {
		t.Errorf("%d operations, %d fields and %d more", len(operations), len(c.Cells), c.MoreCells)
	}
}

func TestLongAddressesAndOversizedParametersAreRefused(t *testing.T) {
	w := newWorld(t)
	g := w.gateway()
	for target, want := range map[string]int{
		"/r/" + strings.Repeat("a", maxPathBytes):                             http.StatusRequestURITooLong,
		"/r/codecs/-/search?q=" + strings.Repeat("a", maxQueryBytes):          http.StatusRequestURITooLong,
		"/r/codecs/-/search?q=" + strings.Repeat("a", maxSearchBytes+1):       http.StatusBadRequest,
		"/r/codecs/-/tree?workers=100000":                                     http.StatusBadRequest,
		"/r/codecs/-/search?q=" + strings.Repeat("a", maxSearchBytes):         http.StatusOK,
		"/api/v1/repositories/codecs/-/log?rev=" + strings.Repeat("a", 9<<10): http.StatusRequestURITooLong,
		"/api/v1/repositories/" + strings.Repeat("a/", 8) + "a":               http.StatusNotFound,
	} {
		if out := tryGet(t, g, "", target); out.Code != want {
			t.Errorf("%.60s...: %d, want %d", target, out.Code, want)
		}
	}
}

// TestWideHistoriesHaveShortPageLinks draws a history with many merged and deleted branches and many unmerged
// ones. The link to each next page must be short enough to request, and the pages must say how many lines
// they omit.
func TestWideHistoriesHaveShortPageLinks(t *testing.T) {
	w := newWorld(t)
	s := w.addEmpty("wide")
	s.commit("ada", "first", repotest.PutLine("a", 1))
	const merged, waiting = 50, 70
	for i := range merged + waiting {
		repotest.CheckoutNew(t, s.r, ref.Name(fmt.Sprint("b", i)))
		s.commit("ada", "work", repotest.PutLine(strconv.Itoa(i), 1))
		repotest.Checkout(t, s.r, "master")
	}
	for i := range merged {
		s.merge(fmt.Sprint("b", i), "merge")
		_, err := s.r.DeleteBranch(t.Context(), ref.Name(fmt.Sprint("b", i)), false)
		must.Do(t, err)
	}
	next := regexp.MustCompile(`href="(/r/wide/-/history\?cursor=[^"]*)"`)
	block := regexp.MustCompile(`<svg class="lanes"`)
	for _, c := range []struct {
		lines, blocks int
		says          string
	}{{0, 1 + 2*merged + 63, "7 more lines"}, {20, merged + 20 + 2, "100 more lines"}} {
		g := w.gateway(func(o *Options) { o.limits.lines = c.lines })
		blocks, all := 0, ""
		for target := "/r/wide/-/history"; target != ""; {
			body := get(t, g, "ada", target).Body.String()
			blocks += len(block.FindAllString(body, -1))
			all += body
			target = ""
			if m := next.FindStringSubmatch(body); m != nil {
				target = unescape(m[1])
			}
		}
		if blocks != c.blocks || !strings.Contains(all, c.says) {
			t.Errorf("with %d lines at most %d blocks are drawn, want %d and %q", c.lines, blocks, c.blocks, c.says)
		}
	}
}

// The cache of the blocks that a reader's branches can reach keeps only the most recent sets of heads.
func TestReachabilityCacheIsBounded(t *testing.T) {
	w := newWorld(t)
	s := &historyBuilder{t: t, r: w.repos["shared"]}
	g := w.gateway(func(o *Options) { o.limits.reaches = 2 })
	repotest.Checkout(t, s.r, "open")
	for i := range 5 {
		s.commit("ada", "more", repotest.PutLine(strconv.Itoa(i), 1))
		get(t, g, "bob", "/api/v1/repositories/shared/-/log")
		if n := g.reach.Len(); n == 0 || n > 2 {
			t.Errorf("%d sets of heads are remembered", n)
		}
	}
}

// A request that does not get a slot within a few seconds fails with ErrBusy.
func TestTurnsAreWaitedForBriefly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := NewThrottle(1, 5, 2*time.Second)
		leave, err := g.Enter(t.Context(), "one")
		must.Do(t, err)
		began := time.Now()
		if _, err := g.Enter(t.Context(), "two"); !errors.Is(err, ErrBusy) || time.Since(began) > 5*time.Second {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
		leave()
	})
}

func TestThrottleQueuesAClientsRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := NewThrottle(2, 1, time.Minute)
		enter := func(client string) error {
			leave, err := g.Enter(t.Context(), client)
			if err == nil {
				leave()
			}
			return err
		}
		leave, err := g.Enter(t.Context(), "ada")
		must.Do(t, err)
		results := make(chan error, maxWaiting)
		for range maxWaiting {
			go func() { results <- enter("ada") }()
		}
		synctest.Wait()

		must.Do(t, enter("ben"))
		if err := enter("ada"); !errors.Is(err, ErrBusy) || len(results) > 0 {
			t.Errorf("with a full queue: %v, and %d have stopped waiting", err, len(results))
		}
		leave()
		for range maxWaiting {
			must.Do(t, <-results)
		}
	})
}

func TestPeopleAtOneAddressHaveTheirOwnLimits(t *testing.T) {
	w := newWorld(t)
	g := w.gateway(func(o *Options) { o.MaxPerClient, o.limits.clientQueries, o.limits.wait = 1, 1, time.Millisecond })
	for _, gate := range []*Throttle{g.gate, g.queryGate} {
		_, err := gate.Enter(t.Context(), "192.0.2.1") // the address of httptest's requests
		must.Do(t, err)
	}
	for who, want := range map[string]int{"": http.StatusServiceUnavailable, "ada": http.StatusOK} {
		if out := tryGet(t, g, who, "/api/v1/repositories/codecs/-/query?sql=SELECT+1"); out.Code != want {
			t.Errorf("%q: %d, want %d", who, out.Code, want)
		}
	}
}

// singleConnListener is a listener that accepts a single connection.
type singleConnListener struct {
	conn chan net.Conn
	end  context.Context
}

func (l singleConnListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conn:
		return conn, nil
	case <-l.end.Done():
		return nil, net.ErrClosed
	}
}
func (singleConnListener) Close() error   { return nil }
func (singleConnListener) Addr() net.Addr { return &net.TCPAddr{} }

// The server closes a connection that stalls, stays idle, or sends too long a header.
func TestConnectionsHaveLimits(t *testing.T) {
	const head = "GET /nowhere HTTP/1.1\r\nHost: x\r\n"
	for name, c := range map[string]struct {
		says   string
		within time.Duration
		answer string
	}{
		"silence":       {"", readHeaderTimeout, ""},
		"half a header": {head, readHeaderTimeout, ""},
		"half a body":   {"POST /api/v1/repositories/x/-/submit HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nx", bodyTimeout, "HTTP/1.1"},
		"nothing more":  {head + "\r\n", idleTimeout, "HTTP/1.1 404"},
		"a long header": {head + "X: " + strings.Repeat("x", 2*maxHeaderBytes), time.Second, "HTTP/1.1 431"},
	} {
		t.Run(name, func(t *testing.T) {
			w := &world{t: t}
			g := w.gateway()
			synctest.Test(t, func(t *testing.T) {
				ctx, stop := context.WithCancel(t.Context())
				here, there := net.Pipe()
				l := singleConnListener{make(chan net.Conn, 1), ctx}
				l.conn <- there
				served := make(chan struct{})
				go func() {
					defer close(served)
					_ = g.Server().Serve(l)
				}()
				go func() { _, _ = io.WriteString(here, c.says) }()
				began := time.Now()
				answer, err := io.ReadAll(here)
				if took := time.Since(began); err != nil || took > c.within+time.Second || !strings.HasPrefix(string(answer), c.answer) {
					t.Errorf("after %v: %.40q, %v", took, answer, err)
				}
				here.Close()
				stop()
				<-served
			})
		})
	}
}

// statusCounter is a host with one repository, and counts the calls of its Status.
type statusCounter struct {
	Repositories
	Repository
	calls int
}

func (c *statusCounter) Open(context.Context, object.Identity, string) (Repository, func(), error) {
	return c, func() {}, nil
}

func (c *statusCounter) Status(ctx context.Context) (repo.Status, error) {
	c.calls++
	return c.Repository.Status(ctx)
}

// Status reads the operation log and all uncommitted changes, which is too slow to repeat for each branch or
// tab of a page.
func TestHomeBranchIsFoundWithoutStatus(t *testing.T) {
	w := newWorld(t)
	repotest.Checkout(t, w.repos["codecs"], "json")
	host := &statusCounter{Repositories: w, Repository: w.repos["codecs"]}
	g := w.gateway(func(o *Options) { o.Repositories = host })

	get(t, g, "ada", "/r/codecs/-/history")
	list := get(t, g, "ada", "/api/v1/repositories/codecs/-/branches").Body.String()
	current := regexp.MustCompile(`"name":"(\w+)"[^{]*"current":true`).FindAllStringSubmatch(list, -1)
	if len(current) != 1 || current[0][1] != "json" {
		t.Errorf("want json as the only current branch: %s", list)
	}
	if host.calls != 0 {
		t.Errorf("Status is called %d times", host.calls)
	}
}
