package bench

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/go-git/go-billy/v5/memfs"
	"github.com/go-git/go-billy/v5/osfs"

	"aergo/internal/test/rows"
	"aergo/net/peer"
	"aergo/net/rpc"
	"aergo/net/transfer"
	"aergo/repo"
	"aergo/repo/object"
)

const (
	rawBytes    = 512 << 20
	rawProtocol = "/aergo/benchmark-zeros/1"
	loadTime    = 3 * time.Second
)

// measureRawStream measures the throughput of a bare libp2p stream on the loopback, with the daemon's
// transport. It is called at the start and at the end of a run, and the report keeps the higher rate.
func (d *daemonBench) measureRawStream() {
	server, client := d.host("127.0.0.1:0"), d.host()
	defer server.Close()
	defer client.Close()
	server.Handle(rawProtocol, func(_ context.Context, _ peer.ID, s peer.Stream) {
		defer s.Close()
		for block := make([]byte, 256<<10); ; {
			if _, err := s.Write(block); err != nil {
				return
			}
		}
	})
	s, _, err := client.Open(d.b.Context(), server.Addresses()[0], rawProtocol)
	d.check(err)
	defer s.Reset()
	block := make([]byte, 256<<10)
	began := time.Now()
	_, err = io.CopyBuffer(onlyWriter{io.Discard}, io.LimitReader(s, rawBytes), block)
	d.check(err)
	d.report.rawRate = max(d.report.rawRate, rawBytes/time.Since(began).Seconds())
}

func (d *daemonBench) host(listen ...string) *peer.Host {
	id, err := peer.NewIdentity(nil)
	d.check(err)
	h, err := peer.New(peer.Options{Identity: id, Listen: listen, Known: peer.OpenKnownPeers(memfs.New(), "known")})
	d.check(err)
	return h
}

// measureLoad measures concurrent reads through the daemon's socket and through its gateway, and the rate at
// which the repository's objects are transferred when they are not executed.
func (d *daemonBench) measureLoad() {
	for _, clients := range []int{1, 8, 64} {
		d.report.loads = append(d.report.loads, d.measureReads("RPC", clients, d.dialRPC), d.measureReads("HTTP", clients, d.dialHTTP))
	}
	for range d.runs {
		d.report.movedRate = max(d.report.movedRate, d.measureTransferRate())
	}
}

// reader reads a row by its key.
type reader func(key string) error

// measureReads has the given number of clients read random rows. Each client has its own connection and makes
// one call at a time.
func (d *daemonBench) measureReads(through string, clients int, connect func() (read reader, end func())) loadFigures {
	var all []time.Duration
	var mu sync.Mutex
	var running sync.WaitGroup
	refused := d.refused.Load()
	ctx, stop := context.WithTimeout(d.b.Context(), loadTime)
	defer stop()
	for i := range clients {
		read, end := connect()
		defer end()
		running.Go(func() {
			random := rand.New(rand.NewPCG(uint64(i), 1))
			var own []time.Duration
			for ctx.Err() == nil {
				began := time.Now()
				if err := read(strconv.Itoa(rows.ID(random.IntN(d.n)))); err != nil {
					d.b.Error(err)
					return
				}
				own = append(own, time.Since(began))
			}
			mu.Lock()
			defer mu.Unlock()
			all = append(all, own...)
		})
	}
	running.Wait()
	if len(all) == 0 {
		d.b.Fatalf("nothing was read through %s", through)
	}
	slices.Sort(all)
	at := func(share float64) time.Duration { return all[int(share*float64(len(all)-1))] }
	return loadFigures{
		through: through, clients: clients, perSecond: float64(len(all)) / loadTime.Seconds(),
		median: at(0.5), p99: at(0.99), worst: all[len(all)-1],
		refused: d.refused.Load() - refused,
	}
}

// dialRPC connects to the daemon's socket.
func (d *daemonBench) dialRPC() (reader, func()) {
	caller := rpc.Caller{Home: filepath.Join(d.benchEnv.folder, "home"), Folder: d.served, Verb: "get"}
	c, err := rpc.Dial(d.b.Context(), filepath.Join(d.served, rpc.RepositoryFolder), caller, rpc.Notes{})
	d.check(err)
	return func(key string) error {
		_, err := c.Get(d.b.Context(), "t", key, "")
		return err
	}, func() { _ = c.Close() }
}

// dialHTTP connects to the gateway. A read that is refused as busy is retried, and the retries count towards
// its latency.
func (d *daemonBench) dialHTTP() (reader, func()) {
	c := &http.Client{Transport: &http.Transport{}}
	return func(key string) error {
		for {
			status, err := d.getRow(c, key)
			switch {
			case err != nil:
				return err
			case status == http.StatusOK:
				return nil
			case status != http.StatusServiceUnavailable:
				return fmt.Errorf("status %d", status)
			}
			d.refused.Add(1)
		}
	}, c.CloseIdleConnections
}

func (d *daemonBench) getRow(c *http.Client, key string) (status int, err error) {
	resp, err := c.Get(d.gateway + "/api/v1/repositories/" + servedName + "/-/get?table=t&key=" + key)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	_, err = io.Copy(io.Discard, resp.Body)
	return resp.StatusCode, err
}

// measureTransferRate downloads all objects that a clone needs and checks only their hashes. It returns the
// rate in uncompressed bytes per second.
func (d *daemonBench) measureTransferRate() float64 {
	h := d.host()
	defer h.Close()
	to, err := peer.ParseAddress("aergo://" + d.at + "/" + servedName)
	d.check(err)
	c, err := transfer.Open(d.b.Context(), func(ctx context.Context) (transfer.Stream, error) {
		s, _, err := h.Open(ctx, to, transfer.Protocol)
		return s, err
	}, servedName, transfer.ClientOptions{Spool: osfs.New(d.newFolder())})
	d.check(err)
	defer c.Close()
	refs, err := c.Refs(d.b.Context())
	d.check(err)
	source, ok := c.Objects().(repo.Gatherer)
	if !ok {
		d.b.Fatal("a remote repository that gathers nothing")
	}
	began := time.Now()
	d.check(source.Gather(d.b.Context(), repo.Walk{
		Heads: []object.Hash{refs.Branches[0].Head}, Rebuilt: true,
		Known: func(context.Context, object.Hash) (bool, error) { return false, nil },
	}))
	return float64(d.report.clone.transferred) / time.Since(began).Seconds()
}
