package rpc

import (
	"context"
	"io"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/state/key"
)

// serveForBenchmark serves api until the benchmark ends, and returns a client connected to it.
func serveForBenchmark(b *testing.B, api repo.API) *Client {
	b.Helper()
	folder := b.TempDir()
	l, err := Listen(folder)
	must.Do(b, err)
	ctx, cancel := context.WithCancel(b.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		s := &Server{Open: func(context.Context, Caller, Notes) (repo.API, error) { return api, nil }}
		_ = s.Serve(ctx, l)
	}()
	b.Cleanup(func() {
		cancel()
		<-ended
	})
	c, err := Dial(ctx, folder, Caller{}, Notes{})
	must.Do(b, err)
	return c
}

// BenchmarkCall measures the round trip of one call.
func BenchmarkCall(b *testing.B) {
	c := serveForBenchmark(b, &fakeAPI{})
	defer c.Close()
	for b.Loop() {
		if _, err := c.Status(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkDial measures the cost that a command pays before its first call: connecting and the greeting.
func BenchmarkDial(b *testing.B) {
	c := serveForBenchmark(b, &fakeAPI{})
	defer c.Close()
	for b.Loop() {
		n, err := c.connect(b.Context())
		must.Do(b, err)
		must.Do(b, n.conn.Close())
	}
}

// BenchmarkRows measures streaming rows of 60 bytes.
func BenchmarkRows(b *testing.B) {
	row := repo.Row{Table: "accounts", Tuple: make([]byte, 8), Data: make([]byte, 60)}
	n := 0
	c := serveForBenchmark(b, &fakeAPI{rows: func(_ context.Context, fn func(repo.Row) error) error {
		for range n {
			if err := fn(row); err != nil {
				return err
			}
		}
		return nil
	}})
	defer c.Close()
	b.SetBytes(int64(len(row.Tuple) + len(row.Data)))
	b.ReportAllocs()
	n = b.N
	got := 0
	if err := c.Rows(b.Context(), "accounts", "", func(repo.Row) error { got++; return nil }); err != nil || got != n {
		b.Fatal(got, err)
	}
}

// BenchmarkImport measures streaming 64 MiB from a reader to the server.
func BenchmarkImport(b *testing.B) {
	const sizeBytes = 64 << 20
	c := serveForBenchmark(b, &fakeAPI{importing: func(_ context.Context, in io.Reader) (repo.ImportResult, error) {
		n, err := io.Copy(io.Discard, in)
		return repo.ImportResult{Rows: uint64(n)}, err
	}})
	defer c.Close()
	b.SetBytes(sizeBytes)
	for b.Loop() {
		out, err := c.Import(b.Context(), io.LimitReader(zeros{}, sizeBytes), repo.ImportRequest{})
		if err != nil || out.Rows != sizeBytes {
			b.Fatal(out, err)
		}
	}
}

// zeros is a reader that returns zero bytes forever.
type zeros struct{}

func (zeros) Read(b []byte) (int, error) {
	clear(b)
	return len(b), nil
}

// BenchmarkMerge measures returning the result of a merge that has excluded 10,000 transactions.
func BenchmarkMerge(b *testing.B) {
	m := repo.MergeResult{Excluded: make([]repo.Exclusion, 10_000)}
	for i := range m.Excluded {
		m.Excluded[i] = repo.Exclusion{
			Transaction: repo.TxID{Batch: object.Sum([]byte("batch")), Index: uint64(i)}, Reason: object.ReasonFieldChanged,
			Table: "accounts", Key: []key.Component{key.Int(int64(i))}, Field: "balance",
		}
	}
	c := serveForBenchmark(b, &fakeAPI{merge: func(context.Context) (repo.MergeResult, error) { return m, nil }})
	defer c.Close()
	for b.Loop() {
		if out, err := c.Merge(b.Context(), repo.MergeRequest{}); err != nil || len(out.Excluded) != len(m.Excluded) {
			b.Fatal(err)
		}
	}
}
