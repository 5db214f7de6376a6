package main_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5/memfs"
	"github.com/go-git/go-billy/v5/osfs"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/test/loopback"
	"aergo/net/peer"
	"aergo/net/rpc"
	"aergo/net/transfer"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

const (
	leagueName   = "ledger" // of the repository
	leagueBranch = ref.Name("master")
	leagueTable  = "t"
	leagueStarts = time.Minute // at most, until all daemons are ready

	lookPause = 2 * time.Millisecond // between two looks at where the first daemon's branch is
)

// aergoSettings are those of a network of aergo.
type aergoSettings struct {
	engine     string // empty for dpos
	slotMillis uint64
}

// settingsOf returns the settings with which an engine is measured. The slot sets the pace of dpos, which has
// that of `aergo network local` and that of `aergo network init`. For the others it is only a timeout.
func settingsOf(engine string) []aergoSettings {
	if engine == directory.DPoS {
		return []aergoSettings{{slotMillis: 150}, {slotMillis: 250}}
	}
	return []aergoSettings{{engine: engine, slotMillis: 300}}
}

// togetherLoad is as much as a network takes that signs for many rows at once.
func togetherLoad() networkLoad {
	return networkLoad{name: batchLoad, clients: 32, open: 2000, rowBytes: networkRowBytes, together: rowsTogether, lasts: *networkTime}
}

// league is a network of aergo's daemons, each with a root, a home and a key of its own, on the
// loopback. It is a contestant: rows are those of a table, and blocks are those of a branch.
type league struct {
	settings aergoSettings
	nodes    []leagueNode
	signer   branch.Signer
	refs     *ref.Store // of the first daemon, as they lie in its files
	chain    branch.Chain
	lineage  object.Hash
	looks    [2]os.FileInfo // see hasMoved

	mu       sync.Mutex
	mark     object.Mark              // the newest final block
	keys     map[object.Hash][]string // of what is under way, by batch
	gathered map[string][]string      // the same by the batch's message, if a daemon signs it
	included map[object.Hash]time.Time
}

type leagueNode struct {
	name, root, home string
	address          peer.Address
	status           string // HOST:PORT
	process          int
	stop             func()
}

// repository returns the folder of a node's copy.
func (n *leagueNode) repository() string {
	return filepath.Join(n.root, leagueName, rpc.RepositoryFolder)
}

func (n *leagueNode) options() repo.Options {
	caller := rpc.Caller{Home: n.home, Identity: n.name, Folder: n.root, Verb: "benchmark", Process: os.Getpid(), Wait: -1}
	opts := caller.Options(n.repository(), rpc.Notes{})
	opts.OpenPath = func(_ context.Context, path string) (*repo.Repo, error) {
		return repo.Open(rpc.Folder(path), caller.Options(path, rpc.Notes{}))
	}
	return opts
}

// startLeague founds a network of so many delegates and starts their daemons. They end with the
// benchmark.
func startLeague(b *testing.B, program string, delegates int, settings aergoSettings) *league {
	l := &league{settings: settings, keys: map[object.Hash][]string{}, gathered: map[string][]string{}, included: map[object.Hash]time.Time{}}
	folder := b.TempDir()
	for i := range delegates {
		l.nodes = append(l.nodes, newLeagueNode(b, folder, fmt.Sprint("d", i)))
	}
	for _, step := range []func(context.Context) error{l.found, l.replicate, l.open} {
		if err := step(b.Context()); err != nil {
			b.Fatalf("found a network of aergo: %v", err)
		}
	}
	for i := range l.nodes {
		l.nodes[i].start(b, program)
	}
	if err := l.ready(b.Context()); err != nil {
		log, _ := os.ReadFile(filepath.Join(l.nodes[0].home, "log"))
		b.Fatalf("start a network of aergo: %v\n%s", err, log)
	}
	return l
}

// newLeagueNode makes the folders and the keys of a node.
func newLeagueNode(b *testing.B, folder, name string) leagueNode {
	n := leagueNode{
		name: name, root: filepath.Join(folder, name, "root"), home: filepath.Join(folder, name, "home"), status: loopback.FreePort(b),
	}
	own := filepath.Join(n.root, ".daemon")
	for _, folder := range []string{own, n.repository(), filepath.Join(n.home, rpc.KeysFolder)} {
		if err := os.MkdirAll(folder, 0o700); err != nil {
			b.Fatal(err)
		}
	}
	if _, err := n.options().Keys.Create(b.Context(), name, nil); err != nil {
		b.Fatal(err)
	}
	identity, err := peer.LoadIdentity(osfs.New(own, osfs.WithBoundOS()), "identity")
	if err != nil {
		b.Fatal(err)
	}
	n.address = peer.Address{Peer: identity.ID(), HostPort: loopback.FreePort(b), Repository: leagueName}
	return n
}

// found makes the repository, and hands it over to the delegates.
func (l *league) found(ctx context.Context) error {
	first := &l.nodes[0]
	r, err := repo.Init(ctx, rpc.Folder(first.repository()), first.options())
	if err != nil {
		return err
	}
	defer r.Close()
	req := repo.FoundRequest{
		Network: directory.Network{
			Engine:     l.settings.engine,
			SlotMillis: l.settings.slotMillis, ToleranceMillis: l.settings.slotMillis / 2,
			Seats: len(l.nodes), TermRounds: 100, WindowRounds: 10, CertifyEvery: 1,
		},
		Tokens: 100, Addresses: []string{first.address.String()},
	}
	for i := range l.nodes[1:] {
		n := &l.nodes[1+i]
		private, err := n.options().Keys.Load(ctx, n.name)
		if err != nil {
			return err
		}
		ticket, err := r.TicketOf(ctx, n.name, private, n.address.String())
		if err != nil {
			return err
		}
		req.Delegates = append(req.Delegates, ticket)
	}
	_, err = r.FoundNetwork(ctx, req)
	return err
}

// replicate gives each delegate a copy.
func (l *league) replicate(ctx context.Context) error {
	first := &l.nodes[0]
	for i := range l.nodes[1:] {
		n := &l.nodes[1+i]
		other, _, err := repo.Replicate(ctx, rpc.Folder(n.repository()), n.options(), first.repository(), 0)
		if err != nil {
			return err
		}
		if err := other.Close(); err != nil {
			return err
		}
	}
	return nil
}

// open readies what the benchmark reads and signs with.
func (l *league) open(ctx context.Context) error {
	first := &l.nodes[0]
	private, err := first.options().Keys.Load(ctx, first.name)
	if err != nil {
		return err
	}
	l.signer = branch.Signer{Identity: object.Identity{Key: private.Public(), Name: first.name}, Private: private}
	l.refs = ref.NewStore(rpc.Folder(filepath.Join(first.repository(), "refs")))
	packs, err := store.Open(rpc.Folder(filepath.Join(first.repository(), "packs")), store.Options{ReadOnly: true})
	if err != nil {
		return err
	}
	l.chain = branch.Chain{Objects: packs}
	head, err := l.head(ctx)
	l.mark, l.lineage = object.Mark{Block: head.ID, Height: head.Height}, head.Lineage
	return err
}

// head returns the newest final block.
func (l *league) head(ctx context.Context) (branch.Block, error) {
	b, err := l.refs.Branch(ctx, leagueBranch)
	if err != nil {
		return branch.Block{}, err
	}
	return l.chain.Block(ctx, b.Head)
}

func (n *leagueNode) start(b *testing.B, program string) {
	env := []string{"AERGO_HOME=" + n.home, "AERGO_IDENTITY=" + n.name}
	n.process, n.stop = startBound(b, filepath.Join(n.home, "log"), append(append([]string{"env"}, env...), program, "daemon",
		"--root", n.root, "--listen", n.address.HostPort, "--status", n.status, "--readable", leagueName, "--log-level", "warn")...)
}

// ready waits until all daemons serve.
func (l *league) ready(ctx context.Context) error {
	ctx, stop := context.WithTimeout(ctx, leagueStarts)
	defer stop()
	for i := range l.nodes {
		for {
			resp, err := http.Get("http://" + l.nodes[i].status + "/readyz")
			if err == nil {
				resp.Body.Close()
				if resp.StatusCode == http.StatusOK {
					break
				}
			}
			if waitUntil(ctx, time.Now().Add(50*time.Millisecond)) != nil {
				return fmt.Errorf("%s is not ready: %w", l.nodes[i].name, errors.Join(err, ctx.Err()))
			}
		}
	}
	return nil
}

func (l *league) Name() string {
	if l.settings.engine != "" {
		return "aergo, " + l.settings.engine
	}
	return fmt.Sprintf("aergo, slots of %d ms", l.settings.slotMillis)
}

func (l *league) Processes() []int {
	var all []int
	for _, n := range l.nodes {
		all = append(all, n.process)
	}
	return all
}

// Stop ends all daemons.
func (l *league) Stop() {
	for _, n := range l.nodes {
		n.stop()
	}
}

// Dial connects a client to one of the daemons, over a connection of its own.
func (l *league) Dial(ctx context.Context, client int) (submitter, error) {
	identity, err := peer.NewIdentity(nil)
	if err != nil {
		return nil, err
	}
	h, err := peer.New(peer.Options{Identity: identity, Known: peer.OpenKnownPeers(memfs.New(), "known")})
	if err != nil {
		return nil, err
	}
	to := l.nodes[client%len(l.nodes)].address
	c, err := transfer.Open(ctx, func(ctx context.Context) (transfer.Stream, error) {
		s, _, err := h.Open(ctx, to, transfer.Protocol)
		return s, err
	}, leagueName, transfer.ClientOptions{Spool: memfs.New()})
	if err != nil {
		return nil, errors.Join(err, h.Close())
	}
	return &leagueClient{league: l, host: h, to: c}, nil
}

// leagueClient submits rows, all that come together with one signature.
type leagueClient struct {
	league *league
	host   *peer.Host
	to     *transfer.Client
}

// Submit returns with a receipt: the daemon has executed the rows, and keeps them.
func (c *leagueClient) Submit(ctx context.Context, rows []networkRow) error {
	s, keys, err := c.league.sign(rows)
	if err != nil {
		return err
	}
	id := object.Sum(s.Batch)
	c.league.mu.Lock()
	c.league.keys[id] = keys
	c.league.mu.Unlock()
	out, err := c.to.Submit(ctx, s)
	switch {
	case errors.Is(err, repo.ErrFull), errors.Is(err, transfer.ErrBusy):
		return errors.Join(errBusy, err)
	case err != nil:
		return err
	case len(out.Exclusions()) > 0:
		return fmt.Errorf("row %s: %s", keys[0], out.Exclusions()[0].Reason)
	}
	return nil
}

func (c *leagueClient) Close() error { return errors.Join(c.to.Close(), c.host.Close()) }

// buildAergo builds the program that is measured, unless AERGO_PROGRAM names one, such as an earlier release.
func buildAergo(b *testing.B) string {
	if program := os.Getenv("AERGO_PROGRAM"); program != "" {
		return program
	}

	program := filepath.Join(b.TempDir(), "aergo")
	if out, err := exec.Command("go", "build", "-o", program, ".").CombinedOutput(); err != nil {
		b.Fatalf("build: %v\n%s", err, out)
	}
	return program
}
