package transfer

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5/osfs"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/peer"
	"aergo/ops/exchange"
	"aergo/repo"
	"aergo/repo/object"
)

// benchRows is the number of rows in the benchmarks' repository.
const benchRows = 200_000

// BenchmarkClone compares three rates over libp2p on the loopback interface: a bare stream, fetching all
// objects of a repository (in uncompressed bytes), and a full clone, which also verifies and stores them. It
// also compares the bytes on the wire with the size of the repository's compressed packs.
func BenchmarkClone(b *testing.B) {
	w := newWorld(b)
	w.OnDisk = true
	w.client.Spool = osfs.New(b.TempDir(), osfs.WithBoundOS())
	server := w.overLibp2p(peer.Limits{})
	serveZeros(server)
	up := w.init("up", "ada")
	fill(b, up, 0, benchRows)
	packs := folderBytes(b, filepath.Join(w.Paths["up"].Root(), "packs"))
	rawRate, gatherRate, cloneRate, wire := 0.0, 0.0, 0.0, 0.0
	for b.Loop() {
		rawRate += rawStream(b, w, server, 256<<20)
		c, err := w.open(b.Context(), "bob", "up")
		must.Do(b, err)
		began := time.Now()
		none := func(context.Context, object.Hash) (bool, error) { return false, nil }
		must.Do(b, c.Objects().(exchange.Gatherer).Gather(b.Context(), repo.Walk{Heads: []object.Hash{repotest.Head(b, up)}, Known: none}))
		elapsed := time.Since(began).Seconds()
		gatherRate += float64(c.bytes) / elapsed
		t := c.Traffic()
		wire += float64(t.Sent+t.Received) / float64(packs)
		plain := float64(c.bytes)
		must.Do(b, c.Close())
		began = time.Now()
		w.clone("test://up", "bob")
		cloneRate += plain / time.Since(began).Seconds()
	}
	n := float64(b.N)
	b.ReportMetric(rawRate/n/1e6, "raw-MB/s")
	b.ReportMetric(gatherRate/n/1e6, "moved-MB/s")
	b.ReportMetric(cloneRate/n/1e6, "cloned-MB/s")
	b.ReportMetric(gatherRate/rawRate, "moved/raw")
	b.ReportMetric(wire/n, "wire/packs")
}

const zeros = "/aergo/test-zeros/1"

// serveZeros makes a host send zero bytes forever on each stream of the protocol zeros.
func serveZeros(h *peer.Host) {
	h.Handle(zeros, func(_ context.Context, _ peer.ID, s peer.Stream) {
		defer s.Close()
		for block := make([]byte, 256<<10); ; {
			if _, err := s.Write(block); err != nil {
				return
			}
		}
	})
}

// rawStream returns the throughput of a bare stream in bytes per second.
func rawStream(b *testing.B, w *world, server *peer.Host, size int64) float64 {
	b.Helper()
	id, err := peer.NewIdentity(nil)
	must.Do(b, err)
	h, err := peer.New(peer.Options{Identity: id, Known: peer.OpenKnownPeers(faultfs.New(), "known")})
	must.Do(b, err)
	defer h.Close()
	s, _, err := h.Open(b.Context(), server.Addresses()[0], zeros)
	must.Do(b, err)
	defer s.Reset()
	began := time.Now()
	_, err = io.CopyN(io.Discard, s, size)
	must.Do(b, err)
	return float64(size) / time.Since(began).Seconds()
}

func folderBytes(b *testing.B, folder string) (total int64) {
	b.Helper()
	entries, err := os.ReadDir(folder)
	must.Do(b, err)
	for _, e := range entries {
		if info, err := e.Info(); err == nil && filepath.Ext(e.Name()) == ".aergo" {
			total += info.Size()
		}
	}
	return total
}

// BenchmarkPush measures a push of rows that are scattered over a large table. It also compares the bytes on
// the wire with the growth of the sender's packs.
func BenchmarkPush(b *testing.B) {
	for _, rows := range []int{1, 1000} {
		b.Run(fmt.Sprint(rows), func(b *testing.B) {
			w := newWorld(b)
			w.OnDisk = true
			w.overLibp2p(peer.Limits{})
			up := w.init("up", "ada")
			fill(b, up, 0, benchRows)
			bobs := w.Clone("test://up", "bobs", "bob")
			packs := filepath.Join(w.Paths["bobs"].Root(), "packs")
			wire, change := uint64(0), int64(0)
			for round := 0; b.Loop(); round++ {
				b.StopTimer()
				before := folderBytes(b, packs)
				scatter(b, bobs, rows, round)
				change += folderBytes(b, packs) - before
				w.clients = nil
				b.StartTimer()
				p, err := bobs.Push(b.Context(), repo.PushRequest{})
				must.Do(b, err)
				if p.Applied != uint64(rows) {
					b.Fatalf("pushed %+v", p)
				}
				t := w.clients[0].Traffic()
				wire += t.Sent + t.Received
			}
			b.ReportMetric(float64(wire)/float64(b.N), "wire-bytes/op")
			b.ReportMetric(float64(wire)/float64(change), "wire/packs")
		})
	}
}

// scatter changes evenly spaced rows of the table and commits them.
func scatter(t testing.TB, r *repo.Repo, rows, round int) {
	t.Helper()
	var lines strings.Builder
	for i := range rows {
		fmt.Fprintf(&lines, `{"op":"put","table":"t","key":"row-%07d","fields":{"n":%d}}`+"\n", i*(benchRows/rows), -1-round)
	}
	_, err := r.ApplyLines(t.Context(), strings.NewReader(lines.String()))
	must.Do(t, err)
	_, err = r.Commit(t.Context(), repo.CommitRequest{Message: "scattered"})
	must.Do(t, err)
}
