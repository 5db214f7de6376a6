package bench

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
	"time"

	"github.com/go-git/go-billy/v5/memfs"
	"github.com/go-git/go-billy/v5/osfs"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/test/benchrun"
	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
	"aergo/net/peer"
	"aergo/net/rpc"
	"aergo/net/transfer"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

const (
	clusterRepository   = "ledger"
	clusterBranch       = ref.Name("master")
	clusterTable        = "t"
	clusterStartTimeout = time.Minute // limit for all daemons to become ready

	pollInterval = 2 * time.Millisecond // between polls of the first daemon's refs
)

// aergoSettings configures a network of aergo daemons.
type aergoSettings struct {
	engine     string // empty for dpos
	slotMillis uint64
}

// settingsOf returns the settings with which an engine is measured. The slot sets the pace of dpos, which
// gets that of `aergo network init`. For the other engines it is only a timeout.
func settingsOf(engine string) aergoSettings {
	if engine == directory.DPoS {
		return aergoSettings{slotMillis: 250}
	}
	return aergoSettings{engine: engine, slotMillis: 300}
}

// batchedLoad returns a saturating load in which each signature covers many rows.
func batchedLoad() networkLoad {
	return networkLoad{
		name: batchLoad, clients: 32, maxInFlight: 2000, rowBytes: networkRowBytes, batchRows: rowsPerBatch, duration: *networkTime,
	}
}

// awaitingLoad returns a saturating load whose callers each have one row in flight.
func awaitingLoad() networkLoad {
	l := networkLoads()[0]
	l.name, l.clients, l.maxInFlight, l.awaits = "saturated, each caller waits until final", 2048, 1, true
	return l
}

// cluster is a network of aergo daemons on the loopback, each with its own root, home and key. It implements
// contestant with the rows of one table and the blocks of one branch.
type cluster struct {
	settings aergoSettings
	awaits   bool // see networkLoad
	nodes    []clusterNode
	signer   branch.Signer
	refs     *ref.Store // the first daemon's refs, read from its files
	chain    branch.Chain
	lineage  object.Hash
	refStat  os.FileInfo // last seen by hasMoved

	mu       sync.Mutex
	mark     object.Mark              // the newest final block
	keys     map[object.Hash][]string // keys of the rows in flight, by batch
	gathered map[string][]string      // likewise by message, for batches that a daemon signs
}

type clusterNode struct {
	name, root, home string
	address          peer.Address
	status, postgres string // HOST:PORT
	process          int
	stop             func()
}

// repository returns the folder of a node's copy.
func (n *clusterNode) repository() string {
	return filepath.Join(n.root, clusterRepository, rpc.RepositoryFolder)
}

func (n *clusterNode) options() repo.Options {
	caller := rpc.Caller{Home: n.home, Identity: n.name, Folder: n.root, Verb: "benchmark", Process: os.Getpid(), Wait: -1}
	opts := caller.Options(n.repository(), rpc.Notes{})
	opts.OpenPath = func(_ context.Context, path string) (*repo.Repo, error) {
		return repo.Open(rpc.Folder(path), caller.Options(path, rpc.Notes{}))
	}
	return opts
}

// startCluster founds a network with the given number of delegates and starts their daemons. The daemons stop
// when the benchmark ends.
func startCluster(b *testing.B, program string, delegates int, settings aergoSettings) *cluster {
	l := &cluster{settings: settings, keys: map[object.Hash][]string{}, gathered: map[string][]string{}}
	folder := b.TempDir()
	for i := range delegates {
		l.nodes = append(l.nodes, newClusterNode(b, folder, fmt.Sprint("d", i)))
	}
	for _, step := range []func(context.Context) error{l.foundNetwork, l.replicate, l.open} {
		if err := step(b.Context()); err != nil {
			b.Fatalf("found a network of aergo: %v", err)
		}
	}
	for i := range l.nodes {
		l.nodes[i].start(b, program)
	}
	if err := l.awaitReady(b.Context()); err != nil {
		b.Fatalf("start a network of aergo: %v", err)
	}
	if err := l.awaitFirstBlock(b.Context()); err != nil {
		b.Fatalf("the first block of a network of aergo: %v", err)
	}
	return l
}

// newClusterNode creates the folders and the keys of a node.
func newClusterNode(b *testing.B, folder, name string) clusterNode {
	n := clusterNode{
		name: name, root: filepath.Join(folder, name, "root"), home: filepath.Join(folder, name, "home"),
		status: loopback.FreePort(b), postgres: loopback.FreePort(b),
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
	n.address = peer.Address{Peer: identity.ID(), HostPort: loopback.FreePort(b), Repository: clusterRepository}
	return n
}

// foundNetwork creates the repository and hands it over to the delegates.
func (l *cluster) foundNetwork(ctx context.Context) error {
	first := &l.nodes[0]
	r, err := repo.Init(ctx, rpc.Folder(first.repository()), first.options())
	if err != nil {
		return err
	}
	defer r.Close()
	req := repo.FoundRequest{
		Network: directory.Network{
			Engine: l.settings.engine, RotatingLeaders: l.settings.engine == directory.Instant,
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
func (l *cluster) replicate(ctx context.Context) error {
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

// open loads the key with which the benchmark signs, and opens the first node's refs and objects for reading.
func (l *cluster) open(ctx context.Context) error {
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
func (l *cluster) head(ctx context.Context) (branch.Block, error) {
	b, err := l.refs.Branch(ctx, clusterBranch)
	if err != nil {
		return branch.Block{}, err
	}
	return l.chain.Block(ctx, b.Head)
}

func (n *clusterNode) start(b *testing.B, program string) {
	env := []string{"AERGO_HOME=" + n.home, "AERGO_IDENTITY=" + n.name}
	n.process, n.stop = startSupervised(b, filepath.Join(n.home, "log"), append(append([]string{"env"}, env...), program, "daemon",
		"--root", n.root, "--listen", n.address.HostPort, "--status", n.status, "--postgres", n.postgres,
		"--readable", clusterRepository, "--log-level", "warn")...)
}

// awaitReady waits until all daemons report that they are ready.
func (l *cluster) awaitReady(ctx context.Context) error {
	ctx, stop := context.WithTimeout(ctx, clusterStartTimeout)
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
			if benchrun.WaitUntil(ctx, time.Now().Add(50*time.Millisecond)) != nil {
				log, _ := os.ReadFile(filepath.Join(l.nodes[i].home, "log"))
				return fmt.Errorf("%s is not ready: %w\n%s", l.nodes[i].name, errors.Join(err, ctx.Err()), log)
			}
		}
	}
	return nil
}

// awaitFirstBlock makes a row final, as CometBFT's nodes make a block before they are measured. A delegate of
// dpos is ready as soon as it has joined, but makes no block for two more rounds.
func (l *cluster) awaitFirstBlock(ctx context.Context) error {
	ctx, stop := context.WithTimeout(ctx, clusterStartTimeout)
	defer stop()
	client, err := l.Dial(ctx, 0)
	if err != nil {
		return err
	}
	defer client.Close()
	return l.submitUntilFinal(ctx, client, networkRow{key: "first", value: "v"})
}

func (s aergoSettings) name() string {
	if s.engine != "" {
		return "aergo, " + s.engine
	}
	return fmt.Sprintf("aergo, dpos with slots of %d ms", s.slotMillis)
}

func (l *cluster) Name() string { return l.settings.name() }

func (l *cluster) Processes() []int {
	var all []int
	for _, n := range l.nodes {
		all = append(all, n.process)
	}
	return all
}

func (l *cluster) AllocatedBytes(b *testing.B) (sum float64) {
	for _, n := range l.nodes {
		resp, err := http.Get("http://" + n.status + "/metrics")
		must.Do(b, err)
		text, err := io.ReadAll(resp.Body)
		must.Do(b, errors.Join(err, resp.Body.Close()))

		var total float64
		_, line, _ := strings.Cut(string(text), "\ngo_memstats_alloc_bytes_total ")
		_, err = fmt.Sscan(line, &total)
		must.Do(b, err)
		sum += total
	}
	return sum
}

// Stop kills all daemons.
func (l *cluster) Stop() {
	for _, n := range l.nodes {
		n.stop()
	}
}

// Dial connects a client to one of the daemons, over a connection of its own.
func (l *cluster) Dial(ctx context.Context, client int) (submitter, error) {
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
	}, clusterRepository, transfer.ClientOptions{Spool: memfs.New()})
	if err != nil {
		return nil, errors.Join(err, h.Close())
	}
	return &clusterClient{cluster: l, host: h, to: c}, nil
}

// DialShared is the same as Dial, since aergo's client gathers concurrent calls by itself.
func (l *cluster) DialShared(ctx context.Context, validator int) (submitter, error) {
	return l.Dial(ctx, validator)
}

// clusterClient submits rows to a daemon. The rows of one call share a signature.
type clusterClient struct {
	cluster *cluster
	host    *peer.Host
	to      *transfer.Client
}

// Submit returns when it has a receipt, which means that the daemon has executed and stored the rows.
func (c *clusterClient) Submit(ctx context.Context, rows []networkRow) error {
	s, keys, err := c.cluster.sign(rows)
	if err != nil {
		return err
	}
	id := object.Sum(s.Batch)
	c.cluster.mu.Lock()
	c.cluster.keys[id] = keys
	c.cluster.mu.Unlock()
	out, err := c.to.Submit(ctx, s)
	if err == nil && c.cluster.awaits {
		out, err = c.to.Submission(ctx, clusterBranch, id, repo.UntilFinal)
	}
	switch {
	case errors.Is(err, repo.ErrFull), errors.Is(err, transfer.ErrBusy):
		return errors.Join(errBusy, err)
	case err != nil && strings.Contains(err.Error(), "the commit that it was signed on"):
		return errors.Join(errBusy, err) // this validator is a block behind the one whose head the client knows
	case err != nil:
		return err
	case len(out.Exclusions()) > 0:
		return fmt.Errorf("row %s: %s", keys[0], out.Exclusions()[0].Reason)
	}
	return nil
}

func (c *clusterClient) Close() error { return errors.Join(c.to.Close(), c.host.Close()) }

// buildAergo builds the program to be measured and returns its path. AERGO_PROGRAM can name another build
// instead, such as an earlier release.
func buildAergo(b *testing.B) string {
	if program := os.Getenv("AERGO_PROGRAM"); program != "" {
		return program
	}

	program, err := benchrun.Build(b.TempDir())
	must.Do(b, err)
	return program
}
