package api_test

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/objectstore"
	"aergo/internal/test/repotest"
	"aergo/ops/filetable"
	"aergo/repo"
	"aergo/repo/store/backend"
	"aergo/repo/store/bucket"
	"aergo/repo/store/bucket/s3"
)

// BenchmarkStore puts files into a repository in an object store and reads them back. As a baseline, the bare
// S3 client moves the same bytes to and from the same server. The benchmark reports each median throughput in
// MB/s, and the repository's throughput as a percentage of the client's.
func BenchmarkStore(b *testing.B) {
	for _, c := range []struct {
		name      string
		files     int
		sizeBytes int
	}{{"large", 1, 256 << 20}, {"small", 5000, 10 << 10}} {
		b.Run(c.name, func(b *testing.B) {
			url := objectstore.Real(b)
			names := [...]string{"client-put", "put", "client-get", "get"}
			var took [len(names)][]time.Duration
			for round := 0; b.Loop(); round++ {
				data := make([]byte, c.files*c.sizeBytes)
				_, _ = rand.NewChaCha8([32]byte{byte(round), byte(c.files)}).Read(data)
				files := slices.Collect(slices.Chunk(data, c.sizeBytes))
				at := bucket.Address{Bucket: objectstore.Bucket, Path: c.name + strconv.Itoa(round), Endpoint: url}
				client := s3.Open(at)
				for i, fn := range [...]func(){
					func() { putWithClient(b, client, files) },
					func() { putFiles(b, at, files) },
					func() { getWithClient(b, client, files) },
					func() { getFiles(b, at, len(data)) },
				} {
					begun := time.Now()
					fn()
					took[i] = append(took[i], time.Since(begun))
				}
			}
			var speed [len(names)]float64
			for i, all := range took {
				slices.Sort(all)
				speed[i] = float64(c.files*c.sizeBytes) / 1e6 / all[len(all)/2].Seconds()
				b.ReportMetric(speed[i], names[i]+"-MB/s")
			}
			b.ReportMetric(100*speed[1]/speed[0], "put-%")
			b.ReportMetric(100*speed[3]/speed[2], "get-%")
		})
	}
}

const (
	objectBytes        = 16 << 20 // the baseline splits large files into pieces of this size
	concurrentRequests = 16
)

// forEachPiece splits files into pieces of at most objectBytes, and calls fn for up to concurrentRequests of
// them at a time.
func forEachPiece(b *testing.B, files [][]byte, fn func(name string, piece []byte) error) {
	b.Helper()
	var working sync.WaitGroup
	free := make(chan struct{}, concurrentRequests)
	n := 0
	for _, data := range files {
		for piece := range slices.Chunk(data, objectBytes) {
			free <- struct{}{}
			n++
			name := "alone/" + strconv.Itoa(n)
			working.Go(func() {
				if err := fn(name, piece); err != nil {
					b.Error(err)
				}
				<-free
			})
		}
	}
	working.Wait()
}

func putWithClient(b *testing.B, client *s3.Client, files [][]byte) {
	b.Helper()
	forEachPiece(b, files, func(name string, piece []byte) error {
		_, err := client.Create(b.Context(), name, piece)
		return err
	})
}

func getWithClient(b *testing.B, client *s3.Client, files [][]byte) {
	b.Helper()
	forEachPiece(b, files, func(name string, piece []byte) error {
		_, err := client.Range(b.Context(), name, 0, int64(len(piece)))
		return err
	})
}

// openInBucket opens or creates a repository in an object store with an empty cache, as a new machine would.
func openInBucket(b *testing.B, at bucket.Address, open func(fs *bucket.FS) (*repo.Repo, error)) *repo.Repo {
	b.Helper()
	at.Path += "/repository"
	r, err := open(backend.OpenBucket(at, b.TempDir(), nil))
	must.Do(b, err)
	return r
}

func putFiles(b *testing.B, at bucket.Address, files [][]byte) {
	b.Helper()
	r := openInBucket(b, at, func(fs *bucket.FS) (*repo.Repo, error) { return repo.Init(b.Context(), fs, repotest.Options(b)) })
	in, out := io.Pipe()
	go func() {
		p := filetable.NewPacker(out)
		for i, data := range files {
			if err := p.Add(filetable.Header{Path: fmt.Sprintf("f/%d/%d", i%10, i)}, &reader{data}); err != nil {
				_ = out.CloseWithError(err)
				return
			}
		}
		_ = out.CloseWithError(cmp.Or(p.Close(), io.EOF))
	}()
	_, err := r.PutFiles(b.Context(), in, filetable.PutRequest{})
	must.Do(b, err)
	must.Do(b, r.Close())
}

// reader is a plain io.Reader over a byte slice. Like a stream from a file, it offers no shortcut to its
// bytes.
type reader struct{ left []byte }

func (r *reader) Read(p []byte) (int, error) {
	if len(r.left) == 0 {
		return 0, io.EOF
	}
	n := copy(p, r.left)
	r.left = r.left[n:]
	return n, nil
}

func getFiles(b *testing.B, at bucket.Address, want int) {
	b.Helper()
	r := openInBucket(b, at, func(fs *bucket.FS) (*repo.Repo, error) { return repo.Open(fs, repotest.Options(b)) })
	ctx, got := context.WithoutCancel(b.Context()), 0
	var files []filetable.File
	must.Do(b, r.ListFiles(ctx, filetable.ListRequest{}, func(f filetable.File) error {
		files = append(files, f)
		return nil
	}))
	for _, f := range files {
		must.Do(b, r.ReadFile(ctx, filetable.ReadRequest{SizeBytes: f.SizeBytes, Hash: f.Hash, Count: f.SizeBytes}, func(part []byte) error {
			got += len(part)
			return nil
		}))
	}
	must.Do(b, r.Close())
	if got != want {
		b.Errorf("%d bytes have come back of %d", got, want)
	}
}
