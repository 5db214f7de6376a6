// Package workertest runs workers that die at random moments, so that tests can show that no result depends
// on them.
package workertest

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aergo/net/worker"
)

// Options configure a Group.
type Options struct {
	Folder  string // for the file with the secret
	Version string // of the program that sends jobs
	Seed    uint64
	// MaxWrites bounds the life of a worker, in writes to its connections. With 0, no worker dies.
	MaxWrites int64
}

// Group is two workers that run in this process and listen on the loopback interface. A worker dies during
// one of its writes: all its connections close, and a new worker with an empty cache takes over its address.
type Group struct {
	// Pool sends every call and aggregate to the workers. It uses a new worker only after Pool.Refresh.
	Pool       *worker.Pool
	Addresses  []string
	SecretFile string

	stop    context.CancelFunc
	serving sync.WaitGroup
}

// Start starts a group, whose workers are up when it returns. The caller must close it.
func Start(ctx context.Context, opts Options) (*Group, error) {
	g := &Group{SecretFile: filepath.Join(opts.Folder, "workers.secret")}
	if err := os.WriteFile(g.SecretFile, []byte(strings.Repeat("secret", 8)), 0o600); err != nil {
		return nil, err
	}
	secret, err := worker.ReadSecret(g.SecretFile)
	if err != nil {
		return nil, err
	}

	log := slog.New(slog.DiscardHandler)
	server := worker.ServerOptions{Secret: secret, Version: opts.Version, CacheBytes: 16 << 20, Log: log}
	ctx, g.stop = context.WithCancel(ctx)
	for i := range uint64(2) {
		l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
		if err != nil {
			g.stop()
			return nil, err
		}
		random := rand.New(rand.NewPCG(opts.Seed, i))
		g.Addresses = append(g.Addresses, l.Addr().String())
		g.serving.Go(func() { serve(ctx, l, server, func() int64 { return drawLife(random, opts.MaxWrites) }) })
	}

	g.Pool = worker.NewPool(worker.PoolOptions{
		Addresses: g.Addresses, Secret: secret, Version: opts.Version, Jobs: 4, Timeout: time.Minute, Log: log,
	})
	g.Pool.Refresh(ctx)
	return g, nil
}

// Close ends the workers.
func (g *Group) Close() {
	g.Pool.Close()
	g.stop()
	g.serving.Wait()
}

// Jobs counts the pool's jobs by kind and outcome, such as "call done" or "aggregate lost".
func (g *Group) Jobs() map[string]int {
	registry := prometheus.NewRegistry()
	registry.MustRegister(g.Pool)
	families, _ := registry.Gather() // it fails only for inconsistent metrics, which the tests of the pool find

	jobs := map[string]int{}
	for _, family := range families {
		if family.GetName() != "aergo_worker_jobs_total" {
			continue
		}
		for _, m := range family.GetMetric() {
			labels := m.GetLabel()
			jobs[labels[0].GetValue()+" "+labels[1].GetValue()] = int(m.GetCounter().GetValue())
		}
	}
	return jobs
}

// drawLife returns the number of the write during which a worker dies, or 0 if it never dies.
func drawLife(random *rand.Rand, maxWrites int64) int64 {
	if maxWrites == 0 {
		return 0
	}
	return 1 + random.Int64N(maxWrites)
}

// serve runs one worker after another on l, until ctx ends.
func serve(ctx context.Context, l *net.TCPListener, opts worker.ServerOptions, nextLife func() int64) {
	defer func() { _ = l.Close() }()
	for ctx.Err() == nil && l.SetDeadline(time.Time{}) == nil {
		life, die := context.WithCancel(ctx)
		mortal := &mortalListener{TCPListener: l, lastWrite: nextLife(), die: die}
		worker.NewServer(opts).Serve(life, mortal)
		die()
	}
}

// mortalListener is the listener of one worker. Closing it leaves the port open for the next worker.
type mortalListener struct {
	*net.TCPListener
	writes    atomic.Int64
	lastWrite int64
	die       context.CancelFunc
}

func (l *mortalListener) Close() error { return l.SetDeadline(time.Unix(1, 0)) }

func (l *mortalListener) Accept() (net.Conn, error) {
	conn, err := l.TCPListener.Accept()
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil, net.ErrClosed
	}
	if err != nil {
		return nil, err
	}
	return mortalConn{conn, l}, nil
}

type mortalConn struct {
	net.Conn
	from *mortalListener
}

// Write sends only half of the bytes when the worker dies.
func (c mortalConn) Write(p []byte) (int, error) {
	if c.from.writes.Add(1) != c.from.lastWrite {
		return c.Conn.Write(p)
	}
	n, _ := c.Conn.Write(p[:len(p)/2])
	c.from.die()
	return n, net.ErrClosed
}
