package transfer

import (
	"context"
	"errors"
	"fmt"
	"net"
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
)

// world is a test server with its repositories, and the options with which clients connect to it.
type world struct {
	*repotest.World
	repos map[string]*repo.Repo

	server *Server
	spools map[string]billy.Filesystem // the server's spools, by repository
	client ClientOptions

	lies    map[string]func(Repository) Repository
	mu      sync.Mutex
	denied  map[string]error // keyed by "peer repository action"
	reports []Report
	serving sync.WaitGroup
	// dial returns a Dialer with which peer connects to the server.
	dial func(peer string) Dialer
	// wrapStream wraps the client's end of each new stream, for instance to inject faults.
	wrapStream func(Stream) Stream
	clients    []*Client
}

func newWorld(t testing.TB) *world {
	t.Helper()
	w := &world{
		World: repotest.NewWorld(t), repos: map[string]*repo.Repo{}, spools: map[string]billy.Filesystem{},
		denied: map[string]error{}, lies: map[string]func(Repository) Repository{},
		client: ClientOptions{Spool: faultfs.New(), Attempts: -1, Wait: func(ctx context.Context, _ time.Duration) error {
			return ctx.Err()
		}},
		wrapStream: func(s Stream) Stream { return s },
	}
	w.World.Dial, w.dial = w.dialAddress, w.pipe
	var err error
	w.server, err = NewServer(ServerOptions{Host: w, Spool: w.spool, Report: w.report})
	must.Do(t, err)
	t.Cleanup(w.serving.Wait)
	return w
}

func (w *world) spool(name string) (billy.Filesystem, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.spools[name] == nil {
		w.spools[name] = w.Folder()
	}
	return w.spools[name], nil
}

func (w *world) report(r Report) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.reports = append(w.reports, r)
}

// reportsSoFar returns the server's reports on the conversations that have ended.
func (w *world) reportsSoFar() []Report {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.reports)
}

// Repository implements Host.
func (w *world) Repository(_ context.Context, _, name string) (Repository, error) {
	if r := w.repos[name]; r != nil {
		if as := w.lies[name]; as != nil {
			return as(repo.AsRemote(r)), nil
		}
		return repo.AsRemote(r), nil
	}
	return nil, fmt.Errorf("%s: %w", name, repo.ErrNoRepository)
}

// wrapRepository makes the server pass the named repository through the function as before serving it. A nil
// function removes the wrapper.
func (w *world) wrapRepository(name string, as func(Repository) Repository) { w.lies[name] = as }

// Allow implements Host.
func (w *world) Allow(_ context.Context, peer, name string, verb Action, _ ref.Name) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.denied[fmt.Sprint(peer, " ", name, " ", verb)]
}

// dialAddress opens the repository at a test:// address.
func (w *world) dialAddress(ctx context.Context, who, address string) (repo.Remote, error) {
	name, ok := strings.CutPrefix(address, "test://")
	if !ok {
		return nil, errors.New("not an address of this world")
	}
	return w.open(ctx, who, name)
}

// pipe returns a Dialer that connects peer to the server through an in-memory pipe.
func (w *world) pipe(peer string) Dialer {
	return func(ctx context.Context) (Stream, error) {
		here, there := net.Pipe()
		w.serving.Go(func() { _ = w.server.Serve(context.WithoutCancel(ctx), there, peer) })
		return w.wrapStream(here), nil
	}
}

func (w *world) open(ctx context.Context, peer, name string) (*Client, error) {
	dial := w.dial(peer) // which may set options
	c, err := Open(ctx, dial, name, w.client)
	if err != nil {
		return nil, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.clients = append(w.clients, c)
	w.T.Cleanup(func() { _ = c.Close() })
	return c, nil
}

// init creates a repository and serves it under name.
func (w *world) init(name, who string) *repo.Repo {
	w.T.Helper()
	w.repos[name] = w.Init(name, who)
	return w.repos[name]
}

func (w *world) tryClone(from, who string) (*repo.Repo, repo.CloneResult, error) {
	return w.TryClone(fmt.Sprintf("clone %d", len(w.Paths)), who, repo.CloneRequest{From: from})
}

func (w *world) clone(from, who string) *repo.Repo {
	w.T.Helper()
	r, _, err := w.tryClone(from, who)
	must.Do(w.T, err)
	return r
}

// fill imports count rows into the table t and commits them.
func fill(t testing.TB, r *repo.Repo, from, count int) {
	t.Helper()
	var csv strings.Builder
	csv.WriteString("key,n,text\n")
	for i := range count {
		fmt.Fprintf(&csv, "row-%07d,%d,%s\n", from+i, i*7919, object.Sum([]byte{byte(i), byte(i >> 8), byte(from)}).String()[:24])
	}
	_, err := r.Import(t.Context(), strings.NewReader(csv.String()), repo.ImportRequest{Table: "t", Format: "csv", Key: []string{"key"}})
	must.Do(t, err)
	_, err = r.Commit(t.Context(), repo.CommitRequest{Message: "many rows"})
	must.Do(t, err)
}

// wantUnchanged checks that a repository has as many objects as before, and no problems.
func wantUnchanged(t testing.TB, r *repo.Repo, before repo.FsckReport) {
	t.Helper()
	if after, err := r.Fsck(t.Context()); err != nil || after.Objects != before.Objects || len(after.Problems) > 0 {
		t.Errorf("holds %d objects, before %d; %v, %v", after.Objects, before.Objects, after.Problems, err)
	}
}

// wantEmptySpool checks that a spool has no files.
func wantEmptySpool(t testing.TB, spool billy.Filesystem) {
	t.Helper()
	if infos, err := spool.ReadDir(""); err == nil && len(infos) > 0 {
		t.Errorf("%d files are left in the spool", len(infos))
	}
}
