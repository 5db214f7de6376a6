package daemon

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5/osfs"

	"aergo/consensus/directory"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/hosttest"
	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/peer"
	"aergo/net/rpc"
	"aergo/ops/filetable"
	"aergo/repo"
	"aergo/repo/lock"
)

// cluster is a network of daemons that run the repository "stock" together. Each daemon has its own root
// folder and key.
type cluster struct {
	*world
	names   []string
	roots   map[string]string
	ids     map[string]peer.ID
	ports   map[string]string
	daemons map[string]*Daemon
	rows    int // rows pushed so far
}

// newCluster founds a network of n delegates and starts their daemons.
func newCluster(t testing.TB, n int) *cluster {
	t.Helper()
	l := newMachines(t, make([]io.Reader, n)...)
	l.foundNetwork()
	l.startAll()
	l.awaitSeated() // on busy cores, joining can take longer than a first statement waits
	return l
}

// newMachines returns a cluster that has its folders, keys and ports, but no repository yet. Each machine
// gets its peer identity from one of seeds, or a random one for nil.
func newMachines(t testing.TB, seeds ...io.Reader) *cluster {
	t.Helper()
	l := &cluster{
		world: newWorld(t), roots: map[string]string{}, ids: map[string]peer.ID{}, ports: map[string]string{}, daemons: map[string]*Daemon{},
	}
	for i, seed := range seeds {
		name := fmt.Sprintf("d%d", i)
		l.names = append(l.names, name)
		must.Do(t, l.ring.Add(t.Context(), name, repotest.Key(name)))
		l.roots[name] = t.TempDir()
		own := filepath.Join(l.roots[name], ownFolder)
		must.Do(t, os.MkdirAll(own, 0o700))
		identity, err := peer.NewIdentity(seed)
		must.Do(t, err)
		must.Do(t, peer.WriteIdentity(osfs.New(own, osfs.WithBoundOS()), identityFile, identity))
		l.ids[name], l.ports[name] = identity.ID(), loopback.FreePort(t)
	}
	return l
}

// startAll copies the first machine's repository to the others, and starts all daemons.
func (l *cluster) startAll(changes ...func(*Options)) {
	l.t.Helper()
	for _, name := range l.names[1:] {
		l.replicate(name)
	}
	for _, name := range l.names {
		l.startNode(name, changes...)
	}
}

func (l *cluster) folder(name string) string {
	return filepath.Join(l.roots[name], "stock", repositoryFolder)
}

func (l *cluster) opts(name string) func(folder string) (repo.Options, error) {
	return func(folder string) (repo.Options, error) {
		return repo.Options{
			Keys: l.ring, Identity: name, Who: name, Workers: 1, Lock: lock.NewFile(filepath.Join(folder, "lock"), name),
			Intake: lock.NewFile(filepath.Join(folder, "intake"), name),
			OpenPath: func(_ context.Context, path string) (*repo.Repo, error) {
				return repo.Open(osfs.New(path, osfs.WithBoundOS()), repo.Options{Keys: l.ring, Identity: name, Workers: 1})
			},
		}, nil
	}
}

func (l *cluster) foundNetwork() {
	t, first := l.t, l.names[0]
	t.Helper()
	must.Do(t, os.MkdirAll(l.folder(first), 0o777))
	opts, err := l.opts(first)(l.folder(first))
	must.Do(t, err)
	r, err := repo.Init(t.Context(), osfs.New(l.folder(first), osfs.WithBoundOS()), opts)
	must.Do(t, err)
	defer r.Close()
	repotest.Put(t, r, "first", "n", 1)
	req := repo.FoundRequest{Network: directory.Network{
		SlotMillis: slotMillis, ToleranceMillis: slotMillis / 2, Seats: len(l.names), TermRounds: 10, WindowRounds: 1, CertifyEvery: 1,
	}, Tokens: 100, Addresses: []string{l.address(first)}}
	for _, name := range l.names[1:] {
		ticket, err := r.TicketOf(t.Context(), name, repotest.Key(name), l.address(name))
		must.Do(t, err)
		req.Delegates = append(req.Delegates, ticket)
	}
	_, err = r.FoundNetwork(t.Context(), req)
	must.Do(t, err)
}

func (l *cluster) address(name string) string {
	return peer.Address{Peer: l.ids[name], HostPort: l.ports[name], Repository: "stock"}.String()
}

func (l *cluster) replicate(name string) {
	t := l.t
	t.Helper()
	must.Do(t, os.MkdirAll(l.folder(name), 0o777))
	opts, err := l.opts(name)(l.folder(name))
	must.Do(t, err)
	r, _, err := repo.Replicate(t.Context(), osfs.New(l.folder(name), osfs.WithBoundOS()), opts, l.folder(l.names[0]), 0)
	must.Do(t, err)
	must.Do(t, r.Close())
}

func (l *cluster) startNode(name string, changes ...func(*Options)) {
	t := l.t
	t.Helper()
	s := Defaults()
	s.Root, s.Listen, s.LogLevel, s.Postgres = l.roots[name], []string{l.ports[name]}, "debug", "127.0.0.1:0"
	s.Status, s.Gateway, s.Readable = "127.0.0.1:0", "127.0.0.1:0", []string{"stock"}
	s.StatusTokenFile = hosttest.SecretFile(t, statusToken)
	opts := Options{Settings: s, Repository: l.opts(name), Log: l.log, Caller: func(c rpc.Caller, folder string, n rpc.Notes) repo.Options {
		opts, err := l.opts(c.Identity)(folder)
		must.Do(t, err)
		opts.Note = n.Note
		return opts
	}}
	for _, change := range changes {
		change(&opts)
	}
	d, err := Start(t.Context(), opts)
	must.Do(t, err)
	l.daemons[name] = d
	t.Cleanup(func() { _ = d.Stop(context.Background()) })
}

// clone clones the repository from the daemon named from. The clone acts as the identity who.
func (l *cluster) clone(who, from string) *repo.Repo {
	t := l.t
	t.Helper()
	opts := repo.Options{Keys: l.ring, Identity: who, Who: who, Workers: 1,
		Dial: func(ctx context.Context, address string) (repo.Remote, error) {
			return l.connect(l.daemons[from], who, "stock")
		}}
	r, _, err := repo.Clone(t.Context(), faultfs.New(), opts, repo.CloneRequest{From: "aergo://" + from})
	must.Do(t, err)
	t.Cleanup(func() { _ = r.Close() })
	return r
}

// heads returns the branches of the named daemon's repository with their heads, one on each line.
func (l *cluster) heads(name string) string {
	t := l.t
	t.Helper()
	out := ""
	must.Do(t, l.daemons[name].repositories.Use(t.Context(), "stock", func(r *repo.Repo) error {
		all, _, err := r.Branches(t.Context())
		for _, b := range all {
			out += string(b.Name) + " " + b.Head.Short() + "\n"
		}
		return err
	}))
	return out
}

// TestChangeAtAnyDelegateReachesAllDelegates has daemons run a repository together, and checks that a change
// made at any daemon reaches all of them. It is a single scenario because founding a network is slow.
func TestChangeAtAnyDelegateReachesAllDelegates(t *testing.T) {
	t.Parallel()
	l := newCluster(t, 3)
	l.awaitSeated()
	t.Log("clones push to different daemons at once")
	l.push(l.names...)
	for _, name := range l.names {
		must.Become(l.t, "the same heads at "+name, func() bool { return l.heads(name) == l.heads("d0") })
	}
	t.Log("a push comes when a daemon has just been started, and waits for its node")
	must.Do(t, l.daemons["d1"].Stop(t.Context()))
	l.startNode("d1")
	l.push("d1")
	t.Log("somebody works at a daemon's machine")
	l.changeThroughSocket("d1")
	t.Log("a daemon is lost to which a file was pushed")
	l.pushFile("d1")
	for _, name := range l.names { // once d1 stops, the other two cannot finalize anything
		must.Become(t, name+" knows that the push is final", func() bool { return l.heads(name) == l.heads("d1") })
	}
	must.Do(t, l.daemons["d1"].Stop(t.Context()))
	for _, name := range []string{"d0", "d2"} {
		l.wantFile(name)
	}
}

// pushFile waits until every delegate has announced an edition that supports files, and then pushes a 7 MiB
// file to the daemon named to.
func (l *cluster) pushFile(to string) {
	t := l.t
	t.Helper()
	for _, name := range l.names {
		must.Do(t, l.daemons[name].repositories.Use(t.Context(), "stock", func(r *repo.Repo) error {
			must.Become(t, name+" says that it knows files", func() bool {
				_, needed, err := r.EditionToAnnounce(t.Context())
				return err == nil && !needed
			})
			return nil
		}))
	}
	clone := l.clone("d0", to)
	var in bytes.Buffer
	p := filetable.NewPacker(&in)
	must.Do(t, p.Add(filetable.Header{Path: "a"}, strings.NewReader(strings.Repeat("picture", 1<<20))))
	must.Do(t, p.Close())
	_, err := clone.PutFiles(t.Context(), &in, filetable.PutRequest{})
	must.Do(t, err)
	_, err = clone.Commit(t.Context(), repo.CommitRequest{Message: "A picture"})
	must.Do(t, err)
	_, err = clone.Push(t.Context(), repo.PushRequest{Branch: "master"})
	must.Do(t, err)
}

// wantFile waits until a clone from the daemon named at contains the whole file of pushFile.
func (l *cluster) wantFile(at string) {
	t := l.t
	t.Helper()
	must.Become(t, "the file at "+at, func() bool {
		clone, size := l.clone("d0", at), 0
		err := clone.ListFiles(t.Context(), filetable.ListRequest{At: "master"}, func(f filetable.File) error {
			return clone.ReadFile(t.Context(), filetable.ReadRequest{Hash: f.Hash, SizeBytes: f.SizeBytes, Count: f.SizeBytes},
				func(part []byte) error {
					size += len(part)
					return nil
				})
		})
		return err == nil && size == 7<<20
	})
}

// push concurrently pushes a new row to each of the named daemons, each from its own clone.
func (l *cluster) push(to ...string) {
	t := l.t
	t.Helper()
	type answer struct {
		to string
		repo.PushResult
		error
	}
	answers := make(chan answer)
	for _, name := range to {
		r := l.clone("d0", name)
		l.rows++
		repotest.Put(t, r, fmt.Sprintf("row %d", l.rows), "n", 1)
		go func() {
			out, err := r.Push(t.Context(), repo.PushRequest{Branch: "master"})
			answers <- answer{name, out, err}
		}()
	}
	for range to {
		if a := <-answers; a.error != nil || a.MergeResult.Applied != 1 {
			t.Errorf("push to %s: %+v, %v", a.to, a.MergeResult, a.error)
		}
	}
}

// changeThroughSocket makes every kind of change as a local command of the daemon named at, and checks that
// the changes reach all nodes.
func (l *cluster) changeThroughSocket(at string) {
	t := l.t
	t.Helper()
	reader, err := l.daemons[at].openForSocket(t.Context(), "stock", l.folder(at), rpc.Caller{Identity: at}, rpc.Notes{})
	must.Do(t, err)
	defer reader.Close()
	if _, err := reader.CreateBranch(t.Context(), "mine", ""); !errors.Is(err, repo.ErrNotPermitted) {
		t.Errorf("who may only read makes a branch: %v", err)
	}
	api, err := l.daemons[at].openForSocket(t.Context(), "stock", l.folder(at), rpc.Caller{Identity: "d0"}, rpc.Notes{})
	must.Do(t, err)
	defer api.Close()
	_, err = api.CreateBranch(t.Context(), "august", "")
	must.Do(t, err)
	_, err = api.CreateTag(t.Context(), "v1", "master", "")
	must.Do(t, err)
	changed, err := api.ChangeDirectory(t.Context(), repo.DirectoryChange{As: "d0", Changes: []directory.Change{
		{Grant: &directory.Grant{Subject: directory.Anyone, Pattern: "*", May: directory.Read}},
	}})
	must.Do(t, err)
	_, err = api.DeleteBranch(t.Context(), "august", false)
	must.Do(t, err)
	_, err = api.ApplyLines(t.Context(), strings.NewReader(`{"op":"put","table":"t","key":"at the node","fields":{"n":1}}`))
	must.Do(t, err)
	committed, err := api.Commit(t.Context(), repo.CommitRequest{As: "d0", Message: "At the node"})
	must.Do(t, err)
	if s, err := api.Status(t.Context()); err != nil || s.Pending != 0 || committed.Transactions != 1 {
		t.Errorf("committed %+v, then %+v, %v", committed, s, err)
	}
	if _, err := api.Undo(t.Context()); !errors.Is(err, repo.ErrDelegated) {
		t.Errorf("what delegates have agreed on is undone: %v", err)
	}
	for _, name := range l.names {
		must.Do(t, l.daemons[name].repositories.Use(t.Context(), "stock", func(r *repo.Repo) error {
			must.Become(l.t, "the tag and the grant at "+name, func() bool {
				tags, err := r.Tags(t.Context())
				must.Do(t, err)
				info, err := r.Directory(t.Context())
				must.Do(t, err)
				branches, _, err := r.Branches(t.Context())
				must.Do(t, err)
				granted := slices.ContainsFunc(info.Grants, func(g directory.Grant) bool {
					return g.Subject == directory.Anyone && g.May == directory.Read
				})
				return len(tags) == 1 && info.Block == changed.Block && granted && len(branches) == 1
			})
			return nil
		}))
	}
}

// awaitSeated waits until every daemon's node has a seat.
func (l *cluster) awaitSeated() {
	l.t.Helper()
	for _, name := range l.names {
		must.Become(l.t, name+" takes part", func() bool { m := l.daemons[name].networks.lookup("stock"); return m != nil && m.node.Seated() })
	}
}

func TestRestartedNodeCatchesUpBeforeItIsCalledReady(t *testing.T) {
	t.Parallel()
	l := newCluster(t, 4)
	l.awaitSeated()
	l.stopNode("d3")
	l.push("d0")
	must.Become(t, "the others agree", func() bool { return l.heads("d1") == l.heads("d0") && l.heads("d2") == l.heads("d0") })
	l.startNode("d3")

	var took time.Duration
	must.Become(t, "d3 is ready", func() bool {
		began := time.Now()
		info, err := l.daemons["d3"].networks.info(t.Context(), "stock", l.node("d3").repo)
		took = time.Since(began)
		return err == nil && info.Ready()
	})
	if here, there := l.heads("d3"), l.heads("d0"); here != there && took < firstAnswerWait {
		t.Errorf("d3 has %s, and d0 %s", here, there)
	}
}
