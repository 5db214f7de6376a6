package bench

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"aergo/internal/test/rows"
	"aergo/net/rpc"
)

const loadTime = 3 * time.Second

// BenchmarkReads prints how fast concurrent clients read rows through a daemon's socket and its gateway.
func BenchmarkReads(b *testing.B) {
	w := newBenchEnv(b)
	d := w.newTable(b, *tableRows).startDaemon()
	for _, clients := range []int{1, 8, 64} {
		d.measureReads("RPC", clients, func() (reader, func()) { return d.dialRPC(filepath.Join(w.folder, "home")) })
		d.measureReads("HTTP", clients, d.dialHTTP)
	}
	fmt.Print(d.markdown(d.jobs))
}

// reader reads a row by its key.
type reader func(key string) error

// measureReads has the given number of clients read random rows. Each client has its own connection and makes
// one call at a time.
func (d *daemonBench) measureReads(through string, clients int, connect func() (read reader, end func())) {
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
	job, took := fmt.Sprintf("%s, %d clients", through, clients), latenciesOf(all)
	d.addFigure("reads a second", job, float64(len(all))/loadTime.Seconds())
	d.addFigure("median ms", job, millis(took.median))
	d.addFigure("p99 ms", job, millis(took.p99))
	d.addFigure("retries", job, float64(d.refused.Load()-refused))
}

// dialRPC connects to the daemon's socket.
func (d *daemonBench) dialRPC(home string) (reader, func()) {
	caller := rpc.Caller{Home: home, Folder: d.served, Verb: "get"}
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
