package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"aergo/internal/bytesize"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/net/invite"
	"aergo/net/peer"
	"aergo/net/rpc"
	"aergo/net/transfer"
	"aergo/net/tunnel"
	"aergo/net/worker"
	"aergo/repo"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/gather"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/server/daemon/service"
	"aergo/server/hostcrypt"
	"aergo/server/people/signin"
	"aergo/server/quota"
)

// Options configure a Daemon.
type Options struct {
	Settings Settings // as returned by Load; Root must be absolute
	// Repository returns the options for opening the repository in a folder. The keys in the options sign the
	// blocks that pushes create.
	Repository func(folder string) (repo.Options, error)
	// Caller returns the options with which the repository in folder serves a client that has connected
	// through a local socket. If Caller is nil, the daemon opens no local sockets.
	Caller func(caller rpc.Caller, folder string, notes rpc.Notes) repo.Options
	// Program is the program's name and version.
	Program string
	// NotifySocket is where a service manager listens for the daemon's readiness and shutdown; empty for
	// none.
	NotifySocket string
	// Log receives the daemon's log; nil discards it.
	Log io.Writer

	recheckEvery time.Duration // replaces recheckInterval in tests; zero otherwise
	commitWait   time.Duration // likewise for outcomeWait
	// listenTCP likewise replaces net.Listen, so that a port on loopback can pass for a public one.
	listenTCP func(at string) (net.Listener, error)
	// NodeClock is the clock by which the nodes of networks count slots; nil for the system's.
	NodeClock func() time.Time
}

const (
	// ownFolder is the folder in the root that holds the daemon's own files.
	ownFolder    = ".daemon"
	identityFile = "identity"
	knownFile    = "known_peers"
	rootLockFile = "lock"
)

// ErrServed is returned when another daemon already serves the root.
var ErrServed = errors.New("another daemon already serves this folder")

// Daemon is a running daemon. It is safe for concurrent use.
type Daemon struct {
	opts         Options
	log          *slog.Logger
	repositories *Repositories
	visibility   visibilityCache
	metrics      *metrics
	topology     topology
	peers        *peer.Host
	transfers    *transfer.Server
	tunnel       *tunnel.Server
	sockets      *socketSet
	networks     *networkSet
	status       *webServer
	gateway      *webServer
	routes       func() []string                  // lists the gateway's routes
	postgres     atomic.Pointer[postgresListener] // atomic, because metrics may read it during startup
	ethereum     *ethereumListener
	hosting      *serviceHost
	gatherer     gather.Gatherer // batches the lines that the daemon signs for the gateway
	people       *signin.Service
	quotas       *quota.Service
	workers      *worker.Pool // nil without workers
	conns        connTracker
	loggedReads  readLog
	recentUses   recentUses
	cipher       *crypt.Cipher // encrypts the daemon's own files; nil unless the host is encrypted
	fingerprint  string        // see Fingerprint
	unlock       func()

	ready               atomic.Bool
	isEncrypted         atomic.Bool
	activeConversations atomic.Int64
	activeMerges        atomic.Int64

	mu      sync.Mutex
	streams map[*trackedStream]bool
}

// Start starts a daemon, and returns when peers can reach it. ctx bounds the start only.
// The error wraps ErrServed if another daemon serves the root.
func Start(ctx context.Context, opts Options) (*Daemon, error) {
	level, err := opts.Settings.level()
	if err != nil {
		return nil, err
	}
	if opts.Log == nil {
		opts.Log = io.Discard
	}
	d := &Daemon{opts: opts, streams: map[*trackedStream]bool{}, unlock: func() {}}
	d.log = d.newLogger(level)
	if d.topology, err = opts.Settings.topology(); err != nil {
		return nil, err
	}
	d.repositories = NewRepositories(opts.Settings.Root, opts.Settings.OpenRepositories, d.repositoryOptions)
	d.repositories.background = d.runSealer
	d.repositories.cacheBytes, _ = bytesize.Parse(opts.Settings.StoreCache) // Load has validated it
	d.hosting, d.networks = newServiceHost(d), newNetworkSet(d)
	d.people = service.Find[*signin.Service](opts.Settings.Services)
	d.quotas = service.Find[*quota.Service](opts.Settings.Services)
	d.hosting.Go(d.cutRevoked)
	d.hosting.Go(d.cutDenied)
	var names []string
	if err = ctx.Err(); err == nil {
		err = d.startWorkers() // before any repository is opened
	}
	if err == nil {
		err = d.start(ctx)
	}
	if err == nil {
		names, err = d.repositories.Scan(func(line string) { d.log.Warn(line) })
	}
	if err != nil {
		return nil, errors.Join(err, d.close(context.WithoutCancel(ctx)))
	}
	d.sealLeftovers(ctx, names)
	d.ready.Store(true)
	close(d.hosting.ready) // lets the background work of the services begin
	d.notifyManager(stateReady)
	d.log.Info("ready", "root", opts.Settings.Root, "peer", string(d.peers.ID()), "repositories", len(names))
	return d, nil
}

// start starts the daemon's components in dependency order.
func (d *Daemon) start(ctx context.Context) error {
	own, err := d.lockRoot()
	if err != nil {
		return err
	}
	if err := d.startEncryption(ctx); err != nil {
		return err
	}
	folder := durable.Disk(own)
	identity, err := peer.LoadIdentity(d.cipher.WrapMixed(folder), identityFile)
	if err != nil {
		return err
	}
	d.transfers, err = transfer.NewServer(transfer.ServerOptions{
		Host: transferHost{d}, Spool: transferHost{d}.spoolDir, Quota: d.quotas.Remaining, Report: d.reportTransfer,
		MaxPushBytes: d.opts.Settings.PushBytes, MaxConversations: d.opts.Settings.Conversations,
		MaxPerPeer: max(d.opts.Settings.Conversations/2, 1),
	})
	if err != nil {
		return err
	}
	d.peers, err = peer.New(peer.Options{
		Identity: identity, Known: peer.OpenKnownPeers(folder, knownFile), Listen: d.opts.Settings.Listen, Public: d.opts.Settings.Public,
		Log: d.log.WithGroup("libp2p").Handler(), Limits: peerLimits(d.opts.Settings.Conversations),
		Relays: d.topology.relays, RelayFor: d.topology.relayFor, HolePunching: d.opts.Settings.HolePunching, MDNS: d.opts.Settings.MDNS,
	})
	if err != nil {
		return err
	}
	d.metrics = newMetrics(d)
	if err := d.hosting.start(); err != nil {
		return err
	}

	// Start the networks before the ports and sockets, so that even the first request knows which
	// repositories have a node.
	d.peers.Handle(transfer.Protocol, func(ctx context.Context, from peer.ID, stream peer.Stream) {
		d.serveStream(ctx, from, peer.Bind(stream, d.peers.ID()))
	})
	d.peers.Handle(invite.Protocol, d.serveInvitations)
	if err := d.networks.start(); err != nil {
		return err
	}

	if at := d.opts.Settings.Status; at != "" {
		if d.status, err = d.startStatus(at); err != nil {
			return err
		}
	}
	if at := d.opts.Settings.Gateway; at != "" {
		if d.gateway, err = d.startGateway(at); err != nil {
			return err
		}
	}
	d.people.SetPages(d.pagesOrigin())
	if d.opts.Caller != nil {
		if err := d.startSockets(); err != nil {
			return err
		}
	}
	if err := d.startEthereum(); err != nil || d.opts.Settings.Postgres == "" {
		return err
	}
	port, err := d.startPostgres(d.opts.Settings.Postgres)
	d.postgres.Store(port)
	return err
}

// peerLimits returns resource limits that allow the given number of concurrent sessions with peers: a
// connection and a stream for each session, and as many again for short-lived use. The memory limit allows
// for each stream's buffer, which is initially 256 KiB.
func peerLimits(conversations int) peer.Limits {
	return peer.Limits{
		Conns: max(512, 2*conversations), Streams: max(2048, 2*conversations), MemoryBytes: max(512<<20, int64(conversations)<<19),
	}
}

// repositoryOptions returns the options for opening a repository. Its notices go to the log.
func (d *Daemon) repositoryOptions(folder string) (repo.Options, error) {
	opts, err := d.opts.Repository(folder)
	opts.Note = func(line string) { d.logNote(line, folder) }
	opts.Changed = func() { d.hosting.markChanged(folder) }
	opts.Command = ""
	opts.Daemon = true
	opts.Dial = d.topology.confine(opts.Dial)
	opts.Encrypt, opts.Recipients = d.cipher != nil, d.cipher.Recipients()
	opts.Room = d.quotas.SpaceCheck(d.hosting.nameAt(folder))
	d.useWorkers(&opts)
	return opts, err
}

// optionsByName is like repositoryOptions, but takes a repository's name. args is recorded in the operation
// log.
func (d *Daemon) optionsByName(repository string, args ...string) (repo.Options, error) {
	folder, err := d.repositories.folder(repository)
	if err != nil {
		return repo.Options{}, err
	}
	opts, err := d.repositoryOptions(folder)
	opts.Args = args
	return opts, err
}

// IdentityPath returns the file in which the daemon of a root keeps its key.
func IdentityPath(root string) string { return filepath.Join(root, ownFolder, identityFile) }

// IdentityOf returns the peer ID of the daemon that serves a root, or will serve it. It creates the daemon's
// key if there is none. keys is needed only for an encrypted host.
func IdentityOf(root string, keys *key.Keyring) (peer.ID, error) {
	if _, err := os.Stat(root); err != nil {
		return "", err
	}
	if err := os.MkdirAll(filepath.Join(root, ownFolder), 0o700); err != nil {
		return "", err
	}
	own, err := hostcrypt.Files(root, keys)
	if err != nil {
		return "", err
	}
	identity, err := peer.LoadIdentity(own, identityFile)
	return identity.ID(), err
}

// lockRoot makes the daemon's own folder, and locks it against other daemons.
func (d *Daemon) lockRoot() (own string, err error) {
	root := d.opts.Settings.Root
	if _, err := os.Stat(root); err != nil {
		return "", err
	}
	if _, err := os.Stat(filepath.Join(root, repositoryFolder)); err == nil {
		return "", hint.With(
			fmt.Errorf("root %s: %w: it is a repository, but the root must be a folder that contains repositories", root, ErrBadSetting),
			"give the folder that contains this repository as the root")
	}
	own = filepath.Join(root, ownFolder)
	if err := os.MkdirAll(own, 0o700); err != nil {
		return "", err
	}
	unlock, holder, err := lock.NewFile(filepath.Join(own, rootLockFile), "aergo daemon").Try()
	if errors.Is(err, lock.ErrBusy) {
		return "", problem.WithHint("use the running daemon, or stop it first", fmt.Errorf("%s: %w (%s): %w", root, ErrServed, holder, err))
	}
	if err != nil {
		return "", err
	}
	d.unlock = unlock
	return own, nil
}

// serveStream serves a stream that a peer has opened.
func (d *Daemon) serveStream(ctx context.Context, from peer.ID, stream peer.Stream) {
	if !d.ready.Load() {
		_ = stream.Reset()
		return
	}
	d.activeConversations.Add(1)
	defer d.activeConversations.Add(-1)
	w := d.trackStream(stream)
	defer d.untrackStream(w)
	ctx, leave := d.trackPeerAccess(ctx, from, stream)
	defer leave()
	defer func() {
		if bug := recover(); bug != nil {
			d.reportBug(bug, "peer", string(from))
			_ = stream.Reset()
			for _, name := range d.repositories.Open() {
				d.repositories.Forget(name) // the panic may have left any of them inconsistent
			}
		}
	}()
	_ = d.transfers.Serve(withStream(ctx, w), w, string(from)) // reportTransfer has logged the error
}

// reportBug counts and logs a panic that was recovered. It is called from the deferred function, where the
// stack still shows the panic.
func (d *Daemon) reportBug(bug any, about ...any) {
	d.metrics.panics.Inc()
	d.log.With(about...).Error("bug", "panic", fmt.Sprint(bug), "stack", string(debug.Stack()))
}

func (d *Daemon) reportTransfer(r transfer.Report) {
	d.metrics.report(r)
	level := slog.LevelInfo
	if o := outcomeLabel(r.Err); o == "error" || o == "protocol" {
		level = slog.LevelError
	}
	d.log.Log(context.Background(), level, "conversation", "peer", r.Peer, "repository", r.Repository, "sent_bytes", r.Traffic.Sent,
		"received_bytes", r.Traffic.Received, "elapsed", r.Elapsed, "outcome", outcomeLabel(r.Err), "error", errorText(r.Err))
}

// logLevel returns the log level for a failed operation: Error if this machine is at fault, and Info
// otherwise.
func logLevel(ctx context.Context, err error) slog.Level {
	switch problem.Of(ctx, err).Exit {
	case problem.ExitStorage, problem.ExitIntegrity, problem.ExitBug:
		return slog.LevelError
	}
	return slog.LevelInfo
}

// outcomeLevel returns the log level for the outcome of a change that a peer requested. A refusal is at least
// a warning, unless the daemon was busy or the peer disconnected.
func outcomeLevel(ctx context.Context, err error) slog.Level {
	if err == nil {
		return slog.LevelInfo
	}
	switch problem.Of(ctx, err).Exit {
	case problem.ExitBusy, problem.ExitNetwork, problem.ExitInterrupted:
		return slog.LevelInfo
	}
	return max(logLevel(ctx, err), slog.LevelWarn)
}

// Addresses returns where peers reach the daemon.
func (d *Daemon) Addresses() []peer.Address { return d.peers.Addresses() }

// ID returns the daemon's peer ID, which is derived from its key.
func (d *Daemon) ID() peer.ID { return d.peers.ID() }

// Repositories returns the served repositories.
func (d *Daemon) Repositories() *Repositories { return d.repositories }

// StatusURL returns the URL that serves health, readiness and metrics, or "" if there is none.
func (d *Daemon) StatusURL() string { return d.status.url() }

// GatewayURL returns the URL of the HTTP gateway, or "" if there is none.
func (d *Daemon) GatewayURL() string { return d.gateway.url() }

// Ready reports whether the daemon is serving peers.
func (d *Daemon) Ready() bool { return d.ready.Load() }

// Stop refuses new conversations, waits for the busy ones, and shuts the daemon down. The wait ends with ctx
// or after Settings.StopWait. Further calls do nothing.
func (d *Daemon) Stop(ctx context.Context) error {
	if !d.ready.CompareAndSwap(true, false) {
		return nil
	}
	d.notifyManager(stateStopping)
	d.log.Info("stopping", "conversations", d.activeConversations.Load(), "merges", d.activeMerges.Load())
	var stopping sync.WaitGroup
	if d.sockets != nil {
		stopping.Go(d.sockets.stop)
	}
	d.drain(ctx)
	stopping.Wait()
	err := d.close(ctx)
	d.log.Info("stopped", "error", errorText(err))
	return err
}

// close stops the daemon's components, in the reverse order of start.
func (d *Daemon) close(ctx context.Context) error {
	d.hosting.stop()
	err := d.ethereum.stop(ctx)
	if port := d.postgres.Load(); port != nil {
		port.stop()
	}
	if d.sockets != nil {
		d.sockets.stop()
	}
	d.networks.stop()
	if d.tunnel != nil {
		d.tunnel.Close()
	}
	if d.peers != nil {
		err = errors.Join(err, d.peers.Close())
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	err = errors.Join(err, d.gateway.stop(ctx), d.status.stop(ctx))
	err = errors.Join(err, d.repositories.Close())
	d.unlock()
	return err
}
