package worker

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"aergo/internal/backoff"
	"aergo/internal/codec"
	"aergo/internal/lists"
	"aergo/repo/object"
)

// PoolOptions configure a Pool.
type PoolOptions struct {
	// Addresses are HOST:PORT. Every IP address of a host counts as a worker.
	Addresses []string
	Secret    Secret
	Version   string // the program's version
	// MinSteps is the minimum cost, in execution steps, of a contract call that is sent to a worker. MinRows
	// is the minimum number of rows of an aggregate that is sent to a worker.
	MinSteps, MinRows uint64
	// Jobs is how many contract calls of one block, or pieces of one aggregate, run on workers at once.
	Jobs int
	// Timeout is how long a worker may be silent during a job.
	Timeout time.Duration
	Log     *slog.Logger

	lookup func(ctx context.Context, host string) ([]string, error)
}

// CheckAddress returns an error unless the address has the form HOST:PORT.
func CheckAddress(address string) error {
	host, port, _ := net.SplitHostPort(address)
	if n, err := strconv.ParseUint(port, 10, 16); host == "" || n == 0 || err != nil {
		return fmt.Errorf("%q is not an address such as 127.0.0.1:7850", address)
	}
	return nil
}

// Pool sends jobs to the workers that are up. It implements plumbing.Offloader and prometheus.Collector, and
// is safe for concurrent use.
type Pool struct {
	opts    PoolOptions
	metrics metrics
	costs   callCosts

	mu       sync.Mutex
	workers  map[string]*worker  // by IP:PORT
	resolved map[string][]string // the last lookup result, as IP:PORT, for each address in the options
}

// worker is one IP address and port. Pool.mu guards its fields.
type worker struct {
	address   string
	isUp      bool
	isGone    bool   // its address no longer resolves to it, or the pool is closed
	lastError string // the last failure that was logged
	idle      []*wire
	running   int // the number of running jobs
}

// maxIdle bounds the connections to one worker that wait for a job.
const maxIdle = 64

// NewPool returns a pool in which no worker is up yet: see Run.
func NewPool(opts PoolOptions) *Pool {
	if opts.lookup == nil {
		opts.lookup = net.DefaultResolver.LookupHost
	}
	p := &Pool{opts: opts, workers: map[string]*worker{}, resolved: map[string][]string{}}
	p.metrics = newMetrics(p)
	return p
}

// refreshEvery is the pause between two calls of Refresh.
const refreshEvery = 2 * time.Second

// Run calls Refresh periodically until ctx ends, and then closes the pool.
func (p *Pool) Run(ctx context.Context) {
	defer p.Close()
	for ctx.Err() == nil {
		p.Refresh(ctx)
		_ = backoff.Sleep(ctx, refreshEvery)
	}
}

// Close closes the idle connections to workers. Work that was already sent to a worker finishes, and later
// work runs in this process.
func (p *Pool) Close() { p.setWorkers(nil) }

// Refresh resolves the addresses, and pings every worker to learn whether it is up. Only Refresh marks a
// failed worker as up again, so that jobs do not wait repeatedly for a worker that hangs.
func (p *Pool) Refresh(ctx context.Context) {
	var all []string
	for _, address := range p.opts.Addresses {
		all = append(all, p.resolve(ctx, address)...)
	}

	var pings sync.WaitGroup
	for _, w := range p.setWorkers(all) {
		pings.Go(func() {
			err := p.use(ctx, w, func(s *session) error {
				_, err := s.run(kindPing, nil, func([]byte) ([]byte, error) { return nil, codec.ErrMalformed })
				return err
			})
			if err == nil {
				p.markUp(w)
			}
		})
	}
	pings.Wait()
}

// resolve returns the workers behind an address. If the name server fails, the known workers stay.
func (p *Pool) resolve(ctx context.Context, address string) []string {
	host, port, _ := net.SplitHostPort(address)
	limited, cancel := context.WithTimeout(ctx, p.opts.Timeout)
	defer cancel()
	found, err := p.opts.lookup(limited, host)

	p.mu.Lock()
	defer p.mu.Unlock()
	before, wasTried := p.resolved[address]
	dns, ok := errors.AsType[*net.DNSError](err)
	if err != nil && len(before) > 0 && (!ok || !dns.IsNotFound) {
		return before
	}
	if err != nil && ctx.Err() == nil && (len(before) > 0 || !wasTried) {
		p.opts.Log.Warn("no workers found", "address", address, "error", err.Error())
	}

	workers := lists.Map(found, func(ip string) string { return net.JoinHostPort(ip, port) })
	p.resolved[address] = workers
	return workers
}

// setWorkers adds and removes workers, so that the pool has exactly the given addresses. It returns the
// pool's workers.
func (p *Pool) setWorkers(addresses []string) []*worker {
	p.mu.Lock()
	defer p.mu.Unlock()
	for address, w := range p.workers {
		if !slices.Contains(addresses, address) {
			w.isGone = true
			w.closeIdle()
			delete(p.workers, address)
		}
	}
	for _, address := range addresses {
		if p.workers[address] == nil {
			p.workers[address] = &worker{address: address}
		}
	}
	return slices.Collect(maps.Values(p.workers))
}

func (w *worker) closeIdle() {
	for _, conn := range w.idle {
		closeWire(conn)
	}
	w.idle = nil
}

// closeWire closes a connection without sending TLS's close_notify, which could block on a worker that hangs.
func closeWire(w *wire) { _ = w.Conn.(*tls.Conn).NetConn().Close() }

func (p *Pool) markUp(w *worker) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !w.isUp {
		p.opts.Log.Info("worker is up", "worker", w.address)
	}
	w.isUp, w.lastError = true, ""
}

func (p *Pool) markDown(w *worker, cause error) {
	reason := cause.Error()
	if op, ok := errors.AsType[*net.OpError](cause); ok {
		reason = op.Err.Error() // without the local port, which differs each time
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if reason != w.lastError {
		p.opts.Log.Warn("worker is down", "worker", w.address, "error", reason)
	}
	w.isUp, w.lastError = false, reason
	w.closeIdle()
}

// countUp returns the number of workers that are up.
func (p *Pool) countUp() (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, w := range p.workers {
		if w.isUp {
			n++
		}
	}
	return n
}

// pick returns a worker that is up, or nil. Without an affinity it is a worker with the fewest jobs. Jobs
// with the same affinity go to the same worker, whose cache then has their data. That is rendezvous hashing:
// a worker that comes or goes moves only its own share.
func (p *Pool) pick(affinity []byte) *worker {
	p.mu.Lock()
	defer p.mu.Unlock()
	var best *worker
	var bestScore object.Hash
	for _, w := range p.workers { // in random order, which breaks ties
		switch {
		case !w.isUp:
		case affinity != nil:
			score := object.Sum(append([]byte(w.address), affinity...))
			if best == nil || bytes.Compare(score[:], bestScore[:]) > 0 {
				best, bestScore = w, score
			}
		case best == nil || w.running < best.running:
			best = w
		}
	}
	return best
}

// Errors after which a job is retried, or runs in the daemon.
var (
	errLost     = errors.New("the worker was lost")
	errFailed   = errors.New("the job failed on the worker")
	errNoWorker = errors.New("no worker has run the job")
)

// maxAttempts bounds the workers that a job is sent to, so that a job which kills its worker spares the rest.
const maxAttempts = 2

// send picks a worker and calls fn to run a piece of work on it. name labels the kind of work in logs and
// metrics. send tries again if the worker is lost. The error is errNoWorker if the caller must do the work
// itself, and otherwise the error of fn.
func (p *Pool) send(ctx context.Context, name string, affinity []byte, fn func(*session) error) error {
	for range maxAttempts {
		w := p.pick(affinity)
		if w == nil {
			break
		}

		err := p.use(ctx, w, fn)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, errLost):
			p.metrics.jobs.WithLabelValues(name, "lost").Inc()
			continue
		case errors.Is(err, errFailed):
			p.opts.Log.Debug("job failed", "worker", w.address, "kind", name, "error", err.Error())
			p.metrics.jobs.WithLabelValues(name, "failed").Inc()
			return errNoWorker
		case err == nil:
			p.metrics.jobs.WithLabelValues(name, "done").Inc()
		}
		return err
	}
	p.metrics.jobs.WithLabelValues(name, "local").Inc()
	return errNoWorker
}

// use calls fn with a connection to a worker. If the connection fails, the worker is down, and the error is
// errLost.
func (p *Pool) use(ctx context.Context, w *worker, fn func(*session) error) error {
	s := &session{wire: p.acquire(w), metrics: &p.metrics}
	defer p.release(w, s)
	if s.wire == nil {
		s.wire, s.broken = p.dial(ctx, w.address)
	}

	var err error
	if s.broken == nil {
		stop := context.AfterFunc(ctx, func() { closeWire(s.wire) })
		err = fn(s)
		s.isReusable = stop() && s.broken == nil
	}
	if s.broken == nil {
		return err
	}
	if ctx.Err() == nil {
		p.markDown(w, s.broken)
	}
	return errLost
}

// acquire increments the number of jobs running on w, and returns an idle connection to w, or nil.
func (p *Pool) acquire(w *worker) *wire {
	p.mu.Lock()
	defer p.mu.Unlock()
	w.running++
	if len(w.idle) == 0 {
		return nil
	}
	conn := w.idle[len(w.idle)-1]
	w.idle = w.idle[:len(w.idle)-1]
	return conn
}

func (p *Pool) release(w *worker, s *session) {
	p.mu.Lock()
	defer p.mu.Unlock()
	w.running--
	switch {
	case s.isReusable && !w.isGone && len(w.idle) < maxIdle:
		w.idle = append(w.idle, s.wire)
	case s.wire != nil:
		closeWire(s.wire)
	}
}

func (p *Pool) dial(ctx context.Context, address string) (*wire, error) {
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: p.opts.Timeout}, Config: p.opts.Secret.tls}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	w := &wire{Conn: conn, timeout: p.opts.Timeout}
	defer context.AfterFunc(ctx, func() { closeWire(w) })()
	return w, w.greet(p.opts.Version, true)
}

// Concurrency implements plumbing.Offloader.
func (p *Pool) Concurrency(rows uint64) int {
	if rows < p.opts.MinRows || p.countUp() == 0 {
		return 0
	}
	return p.opts.Jobs
}

// Summarize implements plumbing.Offloader.
func (p *Pool) Summarize(ctx context.Context, affinity, job []byte, answer func([]byte) ([]byte, error)) (result []byte, ok bool) {
	err := p.send(ctx, "aggregate", affinity, func(s *session) error {
		r, err := s.run(kindSummary, job, answer)
		if err == nil {
			s.count(r.hits, r.misses)
		}
		result = r.result
		return err
	})
	return result, err == nil
}
