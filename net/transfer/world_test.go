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

// world is a server for repositories, and ways to it.
type world struct {
	*repotest.World
	repos map[string]*repo.Repo

	server *Server
	spools map[string]billy.Filesystem // of the server
	client ClientOptions

	lies    map[string]func(Repository) Repository
	mu      sync.Mutex
	denied  map[string]error // by "peer name verb"
	reports []Report
	serving sync.WaitGroup
	// dial begins a conversation with the server.
	dial func(peer string) Dialer
	// between may put something between the two ends of each stream.
	between func(Stream) Stream
	clients []*Client
}

func newWorld(t testing.TB) *world {
	t.Helper()
	w := &world{
		World: repotest.NewWorld(t), repos: map[string]*repo.Repo{}, spools: map[string]billy.Filesystem{},
		denied: map[string]error{}, lies: map[string]func(Repository) Repository{},
		client:  ClientOptions{Spool: faultfs.New(), Attempts: -1, Wait: func(ctx context.Context, _ time.Duration) error { return ctx.Err() }},
		between: func(s Stream) Stream { return s },
	}
	w.World.Dial, w.dial = w.reach, w.pipe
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

// ended returns what was reported of conversations so far.
func (w *world) ended() []Report {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.reports)
}

// Repository implements Host.
func (w *world) Repository(_ context.Context, name string) (Repository, error) {
	if r := w.repos[name]; r != nil {
		if as := w.lies[name]; as != nil {
			return as(repo.AsRemote(r)), nil
		}
		return repo.AsRemote(r), nil
	}
	return nil, fmt.Errorf("%s: %w", name, repo.ErrNoRepository)
}

// lie has something else answer by the name of a repository.
func (w *world) lie(name string, as func(Repository) Repository) { w.lies[name] = as }

// Allow implements Host.
func (w *world) Allow(_ context.Context, peer, name string, verb Action, _ ref.Name) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.denied[fmt.Sprint(peer, " ", name, " ", verb)]
}

// reach opens a repository by its address.
func (w *world) reach(ctx context.Context, who, address string) (repo.Remote, error) {
	name, ok := strings.CutPrefix(address, "test://")
	if !ok {
		return nil, errors.New("not an address of this world")
	}
	return w.open(ctx, who, name)
}

// pipe begins a conversation with the server through a pipe.
func (w *world) pipe(peer string) Dialer {
	return func(ctx context.Context) (Stream, error) {
		here, there := net.Pipe()
		w.serving.Go(func() { _ = w.server.Serve(context.WithoutCancel(ctx), there, peer) })
		return w.between(here), nil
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

// init makes a repository that the server has.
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

// fill commits many rows at once.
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

// unchanged checks that a repository holds as much as it did, and nothing that is broken.
func unchanged(t testing.TB, r *repo.Repo, before repo.FsckReport) {
	t.Helper()
	if after, err := r.Fsck(t.Context()); err != nil || after.Objects != before.Objects || len(after.Problems) > 0 {
		t.Errorf("holds %d objects, before %d; %v, %v", after.Objects, before.Objects, after.Problems, err)
	}
}

// nothingLeft checks that a spool is empty.
func nothingLeft(t testing.TB, spool billy.Filesystem) {
	t.Helper()
	if infos, err := spool.ReadDir(""); err == nil && len(infos) > 0 {
		t.Errorf("%d files are left in the spool", len(infos))
	}
}
