package worker

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

const testSecret = "0123456789abcdef0123456789abcdef"

// fateVariable is the environment variable that makes the test binary run as a worker. Its value is "kill N"
// or "hang N": the worker dies or hangs instead of making its Nth write.
const fateVariable = "AERGO_TEST_WORKER"

func TestMain(m *testing.M) {
	fate, count, ok := strings.Cut(os.Getenv(fateVariable), " ")
	if !ok {
		os.Exit(m.Run())
	}
	left, _ := strconv.ParseInt(count, 10, 64)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(l.Addr())

	var writes atomic.Int64
	go NewServer(serverOptions(testSecret)).Serve(context.Background(), hookedListener{l, func() {
		if writes.Add(1) < left {
			return
		}
		if self, _ := os.FindProcess(os.Getpid()); fate == "kill" {
			self.Kill()
		}
		select {}
	}})
	io.Copy(io.Discard, os.Stdin) // blocks until the parent test closes stdin
}

// hookedListener calls hook before each write to one of its connections.
type hookedListener struct {
	net.Listener
	hook func()
}

func (l hookedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return hookedConn{conn, l.hook}, err
}

type hookedConn struct {
	net.Conn
	hook func()
}

func (c hookedConn) Write(p []byte) (int, error) {
	c.hook()
	return c.Conn.Write(p)
}

// startProcess starts a worker in a process of its own, and returns its address.
func startProcess(t testing.TB, fate string) string {
	t.Helper()
	program, err := os.Executable()
	must.Do(t, err)
	cmd := exec.Command(program)
	cmd.Env, cmd.Stderr = append(os.Environ(), fateVariable+"="+fate), os.Stderr
	in, err := cmd.StdinPipe()
	must.Do(t, err)
	out, err := cmd.StdoutPipe()
	must.Do(t, err)
	must.Do(t, cmd.Start())
	t.Cleanup(func() {
		in.Close()
		cmd.Wait()
	})

	address, err := bufio.NewReader(out).ReadString('\n')
	must.Do(t, err)
	return strings.TrimSpace(address)
}

func secretOf(text string) Secret {
	secret, err := newSecret([]byte(text))
	if err != nil {
		panic(err)
	}
	return secret
}

func serverOptions(secret string) ServerOptions {
	return ServerOptions{Secret: secretOf(secret), Version: "aergo 1", CacheBytes: 64 << 20, Log: slog.New(slog.DiscardHandler)}
}

// serve runs a worker in this process until stop is called, or the test ends.
func serve(t testing.TB, at string, opts ServerOptions) (address string, stop func()) {
	t.Helper()
	l, err := net.Listen("tcp", at)
	must.Do(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	var serving sync.WaitGroup
	serving.Go(func() { NewServer(opts).Serve(ctx, l) })
	stop = func() {
		cancel()
		serving.Wait()
	}
	t.Cleanup(stop)
	return l.Addr().String(), stop
}

func startWorker(t testing.TB) string {
	address, _ := serve(t, "127.0.0.1:0", serverOptions(testSecret))
	return address
}

// newPool returns a pool that offloads all work, however small. No worker is up until Refresh is called.
func newPool(t testing.TB, addresses ...string) *Pool {
	p := NewPool(PoolOptions{
		Addresses: addresses, Secret: secretOf(testSecret), Version: "aergo 1", Jobs: 4, Timeout: time.Minute,
		Log: slog.New(slog.DiscardHandler),
	})
	t.Cleanup(p.Close)
	return p
}

func startPool(t testing.TB, addresses ...string) *Pool {
	t.Helper()
	p := newPool(t, addresses...)
	p.Refresh(t.Context())
	wantUp(t, p, len(addresses))
	return p
}

func wantUp(t testing.TB, p *Pool, want int) {
	t.Helper()
	if got := p.countUp(); got != want {
		t.Fatalf("%d workers are up, want %d", got, want)
	}
}

// counter returns the sum of the pool's counters that have a label with the value.
func counter(t testing.TB, p *Pool, value string) (n int) {
	t.Helper()
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(p)
	families, err := registry.Gather()
	must.Do(t, err)
	for _, family := range families {
		for _, m := range family.GetMetric() {
			for _, label := range m.GetLabel() {
				if label.GetValue() == value {
					n += int(m.GetCounter().GetValue())
				}
			}
		}
	}
	return n
}

// optionsWith returns options with a fixed clock and fixed nonces, so that the same work produces the same
// blocks. If p is not nil, work is offloaded to it.
func optionsWith(t testing.TB, p *Pool) repo.Options {
	opts := repotest.Options(t)
	if p != nil {
		opts.Offloader, opts.Workers = p, p.opts.Jobs
	}
	return opts
}
