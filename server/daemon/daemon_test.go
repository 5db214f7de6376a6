package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/peer"
	"aergo/net/rpc"
	"aergo/net/transfer"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/object"
)

func get(t testing.TB, url string) (int, string) {
	t.Helper()
	resp, err := http.Get(url)
	must.Do(t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	must.Do(t, err)
	return resp.StatusCode, string(body)
}

func TestCloneAndPush(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("team/ledger")
	d := w.start(nil)
	clone, err := w.clone(d, "ada", "team/ledger")
	must.Do(t, err)
	repotest.Put(t, clone, "more", "n", 1)
	pushed, err := clone.Push(t.Context(), repo.PushRequest{})
	if err != nil || pushed.Applied != 1 {
		t.Fatalf("%+v, %v", pushed, err)
	}
	must.Do(t, d.Repositories().Use(t.Context(), "team/ledger", func(r *repo.Repo) error {
		_, err := r.Get(t.Context(), "t", "more", "")
		return err
	}))
	for path, want := range map[string]string{
		"/healthz": "ok", "/readyz": "ready", "/metrics": `aergo_branch_height{branch="master",repository="team/ledger"} 2`,
	} {
		if code, body := get(t, namedStatusURL(d)+path); code != http.StatusOK || !strings.Contains(body, want) {
			t.Errorf("%s: %d %s", path, code, body)
		}
	}
	_, body := get(t, d.StatusURL()+"/metrics")
	for _, want := range []string{
		`aergo_merge_seconds_count{outcome="ok"} 1`, "aergo_open_repositories 1", "aergo_panics_total 0", "aergo_transfer_bytes_total",
	} {
		if !strings.Contains(body, want) {
			t.Errorf("metrics lack %s", want)
		}
	}
	if code, _ := get(t, d.StatusURL()+"/nothing"); code != http.StatusNotFound {
		t.Errorf("a page that is not there: %d", code)
	}
	must.Do(t, d.Stop(t.Context()))
	if !strings.Contains(w.log.String(), "msg=stopped") {
		t.Error("the end is not logged")
	}
}

// A submission is acknowledged immediately and soon ends up in a block, even if the daemon is stopped in
// between.
func TestSubmissionsBecomeBlocks(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("a")
	d := w.start(nil)
	clone, err := w.clone(d, "ada", "a")
	must.Do(t, err)
	submit := func(k string, wait repo.Until) repo.SubmittedLines {
		line := strings.NewReader(`{"op":"put","table":"t","key":"` + k + `","fields":{"n":1}}`)
		out, err := clone.SubmitLines(t.Context(), line, repo.SubmitRequest{Remote: "origin", Wait: wait})
		must.Do(t, err)
		return out
	}
	if out := submit("x", repo.UntilBlock); out.State != repo.SubmissionSealed || out.Changed {
		t.Errorf("%+v", out.SubmitResult)
	}
	submit("y", repo.UntilNow)
	must.Do(t, d.Stop(t.Context()))
	again := w.start(nil)
	must.Do(t, again.Repositories().Use(t.Context(), "a", func(r *repo.Repo) error {
		for _, k := range []string{"x", "y"} {
			if _, err := r.Get(t.Context(), "t", k, ""); err != nil {
				return err
			}
		}
		return nil
	}))
}

// Local commands reach a repository through its socket, and each call sees the repository's current state.
func TestSocketServesCurrentStateAndIsRecreatedIfRemoved(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	folder := w.init("a")
	d := w.start(func(o *Options) {
		o.Caller = func(_ rpc.Caller, folder string, _ rpc.Notes) repo.Options {
			opts, err := w.options(folder)
			must.Do(t, err)
			return opts
		}
	})
	call := func() (repo.Status, error) {
		api, err := rpc.Dial(t.Context(), folder, rpc.Caller{Home: w.root, Folder: w.root, Verb: "status"}, rpc.Notes{})
		must.Do(t, err)
		defer api.Close()
		return api.Status(t.Context())
	}
	if st, err := call(); err != nil || st.Height != 1 {
		t.Errorf("%+v, %v", st, err)
	}
	must.Do(t, d.Repositories().Use(t.Context(), "a", func(r *repo.Repo) error { repotest.Put(t, r, "more", "n", 1); return nil }))
	if st, err := call(); err != nil || st.Height != 2 {
		t.Errorf("afterwards: %+v, %v", st, err)
	}
	if _, body := get(t, d.StatusURL()+"/metrics"); !strings.Contains(body, "aergo_call_seconds_count{outcome=\"ok\",verb=\"Status\"} 2") {
		t.Errorf("calls are not counted: %s", body)
	}
	// A refresh keeps an existing socket, and recreates a socket that was removed.
	path := filepath.Join(folder, rpc.SocketFile)
	before, err := os.Lstat(path)
	must.Do(t, err)
	must.Do(t, d.sockets.refresh())
	if now, err := os.Lstat(path); err != nil || !os.SameFile(before, now) {
		t.Errorf("a socket is replaced: %v", err)
	}
	must.Do(t, os.Remove(path))
	must.Do(t, d.sockets.refresh())
	if st, err := call(); err != nil || st.Height != 2 {
		t.Errorf("a socket that was removed: %+v, %v", st, err)
	}
	must.Do(t, d.Stop(t.Context()))
	if _, err := rpc.Dial(t.Context(), folder, rpc.Caller{Home: w.root, Folder: w.root}, rpc.Notes{}); !errors.Is(err, rpc.ErrNoServer) {
		t.Errorf("when it has stopped: %v", err)
	}
}

// A client without read access gets the same error as for a repository that does not exist. The denial is
// logged.
func TestDeniedRepositoryLooksMissing(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("private")
	w.init("open")
	d := w.start(func(o *Options) { o.Settings.Readable = []string{"op*"} })
	_, private := w.connect(d, "bob", "private")
	_, absent := w.connect(d, "bob", "privata")
	for _, err := range []error{private, absent} {
		if !errors.Is(err, repo.ErrNoRepository) || errors.Is(err, transfer.ErrDenied) {
			t.Errorf("%v", err)
		}
	}
	if got := strings.ReplaceAll(private.Error(), "private", "privata"); got != absent.Error() {
		t.Errorf("told apart: %q and %q", private, absent)
	}
	clone, err := w.clone(d, "bob", "open")
	must.Do(t, err)
	repotest.Put(t, clone, "by bob", "n", 1)
	if _, err := clone.Push(t.Context(), repo.PushRequest{}); !errors.Is(err, transfer.ErrDenied) {
		t.Errorf("push: %v", err)
	}
	log := w.log.String()
	for _, want := range []string{"repository=private verb=read", "repository=privata verb=read", "repository=open verb=write branch=master"} {
		if !strings.Contains(log, want) {
			t.Errorf("the log lacks %s", want)
		}
	}
}

// buggyLog is a log that panics whenever a denial is written to it.
type buggyLog struct{ io.Writer }

// Write implements io.Writer.
func (l buggyLog) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "msg=denied") {
		panic("a bug")
	}
	return l.Writer.Write(line)
}

// The gateway shows public repositories to anonymous clients, and shows the bearer of a token every
// repository that the token's identity may read.
func TestGatewayAndTokens(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("private")
	w.init("open")
	d := w.start(func(o *Options) { o.Settings.Readable, o.Settings.Gateway = []string{"open"}, "127.0.0.1:0" })
	ask := func(token, path string) (int, string) {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, d.GatewayURL()+path, nil)
		must.Do(t, err)
		if token != "" {
			req.Header.Set("Authorization", "Bearer "+token)
		}
		resp, err := http.DefaultClient.Do(req)
		must.Do(t, err)
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		must.Do(t, err)
		return resp.StatusCode, string(body)
	}
	const list = "/api/v1/repositories"
	if code, body := ask("", list); code != http.StatusOK || !strings.Contains(body, "open") || strings.Contains(body, "private") {
		t.Errorf("anybody: %d %s", code, body)
	}
	tokens := TokensOf(w.root)
	token, err := tokens.Add(repotest.Identity("ada"))
	must.Do(t, err)
	if code, body := ask(token, list); code != http.StatusOK || !strings.Contains(body, "private") {
		t.Errorf("ada: %d %s", code, body)
	}
	submit := func(token string) (int, string) {
		body := strings.NewReader(`{"op":"put","table":"t","key":"web","fields":{"n":1}}`)
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost,
			d.GatewayURL()+"/api/v1/repositories/private/-/submit?branch=master", body)
		must.Do(t, err)
		req.Header.Set("Authorization", "Bearer "+token)
		req.Header.Set("Content-Type", "application/x-ndjson")
		resp, err := http.DefaultClient.Do(req)
		must.Do(t, err)
		defer resp.Body.Close()
		answer, err := io.ReadAll(resp.Body)
		must.Do(t, err)
		return resp.StatusCode, string(answer)
	}
	if code, body := submit(token); code != http.StatusOK || !strings.Contains(body, `"state":"sealed"`) ||
		!strings.Contains(body, `"transactions":1`) {
		t.Errorf("submitted: %d %s", code, body)
	}
	// A token whose key the daemon does not have cannot be used to submit, because the daemon cannot sign
	// with it.
	elsewhere, err := tokens.Add(object.Identity{Key: repotest.Key("ada").Public(), Name: "elsewhere"})
	must.Do(t, err)
	if code, body := submit(elsewhere); code != http.StatusForbidden || !strings.Contains(body, "has no key to sign with") {
		t.Errorf("without a key: %d %s", code, body)
	}
	if code, _ := ask(token+"x", list); code != http.StatusUnauthorized {
		t.Errorf("a token that nobody made: %d", code)
	}
	if gone, err := tokens.Revoke("ada"); gone != 1 || err != nil {
		t.Errorf("revoked %d, %v", gone, err)
	}
	if code, _ := ask(token, list); code != http.StatusUnauthorized {
		t.Errorf("a token that was revoked: %d", code)
	}
	must.Do(t, os.WriteFile(tokens.path, []byte("nonsense\n"), 0o600))
	if _, _, err := tokens.find(token); !errors.Is(err, ErrBadTokens) {
		t.Errorf("a damaged file: %v", err)
	}
}

// Concurrent additions and revocations of tokens do not overwrite each other.
func TestTokensChangeAtTheSameTime(t *testing.T) {
	t.Parallel()
	tokens, public := TokensOf(t.TempDir()), key.FromSeed([32]byte{1}).Public()
	var all sync.WaitGroup
	for i := range 8 {
		all.Go(func() {
			gone, stays := fmt.Sprint("gone-", i), fmt.Sprint("stays-", i)
			_, first := tokens.Add(object.Identity{Key: public, Name: gone})
			_, second := tokens.Add(object.Identity{Key: public, Name: stays})
			if n, err := tokens.Revoke(gone); n != 1 || errors.Join(first, second, err) != nil {
				t.Errorf("revoked %d tokens of %s: %v", n, gone, errors.Join(first, second, err))
			}
		})
	}
	all.Wait()

	left, err := tokens.read()
	must.Do(t, err)
	if len(left) != 8 || strings.Contains(fmt.Sprint(left), "gone") {
		t.Errorf("these tokens are left: %v", left)
	}
}

// The file of tokens has a size limit. Reaching it invalidates no token, and revoking a token makes room for
// another.
func TestTokensHaveALimit(t *testing.T) {
	t.Parallel()
	tokens := TokensOf(t.TempDir())
	tokens.maxBytes = 1000
	public := key.FromSeed([32]byte{1}).Public()
	made := map[string]string{} // tokens by identity name
	for {
		name := fmt.Sprintf("ci-%d", len(made))
		token, err := tokens.Add(object.Identity{Key: public, Name: name})
		if errors.Is(err, repo.ErrTooLarge) {
			break
		}
		must.Do(t, err)
		made[name] = token
		if len(made) > 10 {
			t.Fatal("there is no end to them")
		}
	}
	for name, token := range made {
		if who, found, err := tokens.find(token); err != nil || !found || who.identity.Name != name {
			t.Errorf("%s's token is %+v's: %v, %v", name, who, found, err)
		}
	}
	if gone, err := tokens.Revoke("ci-0"); gone != 1 || err != nil {
		t.Errorf("revoked %d, %v", gone, err)
	}
	_, err := tokens.Add(object.Identity{Key: public, Name: "late"})
	must.Do(t, err)
	file, err := os.Stat(tokens.path)
	must.Do(t, err)
	tokens.maxBytes = int(file.Size())/len(made)*2 - 1 // the limit covers about two lines
	if _, err := tokens.Revoke("late"); !errors.Is(err, ErrBadTokens) {
		t.Errorf("what is left of a file that is too large: %v", err)
	}
}

// A panic while serving one connection ends only that connection, and is logged.
func TestPanicEndsOneConversation(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("a")
	d := w.start(func(o *Options) { o.Log = buggyLog{o.Log} })
	if _, err := w.connect(d, "ada", "missing"); !errors.Is(err, transfer.ErrCut) {
		t.Errorf("with a bug: %v", err)
	}
	if _, err := w.clone(d, "ada", "a"); err != nil {
		t.Errorf("afterwards: %v", err)
	}
	if log := w.log.String(); !strings.Contains(log, "msg=bug") || !strings.Contains(log, `panic="a bug"`) {
		t.Errorf("the log does not tell: %s", log)
	}
}

// startBlockedPush starts a daemon and a push to it, and returns once the merge has begun. The merge waits
// for the repository's lock until release is called. The push's error arrives on pushed.
func startBlockedPush(w *world, change func(*Options)) (d *Daemon, pushed chan error, release func()) {
	w.t.Helper()
	folder := w.init("a")
	d = w.start(change)
	clone, err := w.clone(d, "ada", "a")
	must.Do(w.t, err)
	repotest.Put(w.t, clone, "late", "n", 1)
	release, err = lock.NewFile(folder+"/lock", "test").Acquire(w.t.Context(), nil)
	must.Do(w.t, err)
	pushed = make(chan error, 1)
	go func() {
		_, err := clone.Push(context.WithoutCancel(w.t.Context()), repo.PushRequest{})
		pushed <- err
	}()
	must.Become(w.t, "the merge begins", func() bool { return d.activeMerges.Load() > 0 })
	return d, pushed, release
}

// A daemon that is asked to stop finishes the merge in progress and sends its result.
func TestStopWaitsForMerges(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	d, pushed, release := startBlockedPush(w, nil)
	stopped := make(chan error, 1)
	go func() { stopped <- d.Stop(context.Background()) }()
	must.Become(w.t, "it stops", func() bool { return !d.Ready() })
	if _, err := w.connect(d, "ada", "a"); err == nil {
		t.Error("a new conversation begins while it stops")
	}
	release()
	if err := <-pushed; err != nil {
		t.Errorf("push: %v", err)
	}
	must.Do(t, <-stopped)
}

// A merge that does not finish within StopWait is cut off, and its push fails.
func TestStopDoesNotWaitForever(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	d, pushed, release := startBlockedPush(w, func(o *Options) { o.Settings.StopWait = 1 })
	must.Do(t, d.Stop(context.Background()))
	if err := <-pushed; err == nil {
		t.Error("pushed all the same")
	}
	release()
}

func TestOneDaemonForARoot(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	d := w.start(nil)
	if _, err := Start(t.Context(), Options{Settings: w.settings(), Repository: w.options}); !errors.Is(err, ErrServed) ||
		!errors.Is(err, lock.ErrBusy) {
		t.Errorf("a second one: %v", err)
	}
	id := d.ID()
	must.Do(t, d.Stop(t.Context()))
	if again := w.start(nil); again.ID() != id {
		t.Error("another key after another start")
	}
}

func TestListensToThisMachineOnly(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, change := range []func(*Settings){
		func(s *Settings) { s.Listen = []string{"0.0.0.0:0"} }, func(s *Settings) { s.Status = "0.0.0.0:0" },
	} {
		s := w.settings()
		change(&s)
		if _, err := Start(t.Context(), Options{Settings: s, Repository: w.options}); !errors.Is(err, peer.ErrNotLoopback) {
			t.Errorf("%+v: %v", s, err)
		}
	}
}

// FuzzSettings checks that a settings file is either refused, or printed in a form that loads to the same
// settings.
func FuzzSettings(f *testing.F) {
	f.Add("root = \"x\"\nlisten = [\"127.0.0.1:1\"]\npublic = true\nopen_repositories = 3\nstop_wait = \"2s\"")
	f.Add("readable = [\"a\\\"b\", '']")
	f.Add("[a]\nb = 1")
	none := func(string) string { return "" }
	f.Fuzz(func(t *testing.T, file string) {
		first, shown, err := Load(Sources{File: file, Environment: none})
		if err != nil {
			if !errors.Is(err, ErrBadSetting) {
				t.Fatal(err)
			}
			return
		}
		var again strings.Builder
		for _, s := range shown {
			again.WriteString(s.Name + " = " + s.String() + " # " + s.From + "\n")
		}
		second, _, err := Load(Sources{File: again.String(), Environment: none})
		if err != nil {
			t.Fatalf("%s\nis shown as\n%s\n%v", file, again.String(), err)
		}
		for i, s := range second.settings() {
			if was := first.settings()[i]; was.String() != s.String() {
				t.Fatalf("%s was %s, and is %s", s.Name, was, s)
			}
		}
	})
}
