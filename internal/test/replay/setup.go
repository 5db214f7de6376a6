package replay

import (
	"context"
	"crypto/sha256"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"

	"aergo/repo"
	"aergo/repo/key"
)

// Owner is the identity that owns the repositories made here and seals their blocks.
const Owner = "keeper"

// NewRepository creates a repository in fs. Its keys and random numbers are derived from seed, and its clock
// is simulated, so a history ends in the same block on any machine and with any number of workers. The keys
// exist only in memory. The caller must close the repository.
func NewRepository(ctx context.Context, fs billy.Filesystem, seed string, authors []string, workers int) (*repo.Repo, error) {
	opts, err := options(ctx, seed, authors, workers)
	if err != nil {
		return nil, err
	}
	return repo.Init(ctx, fs, opts)
}

func options(ctx context.Context, seed string, authors []string, workers int) (repo.Options, error) {
	keys := key.NewKeyring(memfs.New())
	for _, name := range append([]string{Owner}, authors...) {
		if err := keys.Add(ctx, name, key.FromSeed(sha256.Sum256([]byte(seed+"/"+name)))); err != nil {
			return repo.Options{}, err
		}
	}
	return repo.Options{
		Keys: keys, Identity: Owner, Who: Owner, Clock: newClock(), Random: rand.NewChaCha8(sha256.Sum256([]byte(seed))), Workers: workers,
	}, nil
}

// newClock returns a clock that advances by one second on every call.
func newClock() func() time.Time {
	var mu sync.Mutex
	now := time.Date(2026, 9, 1, 0, 0, 0, 0, time.UTC)
	return func() time.Time {
		mu.Lock()
		defer mu.Unlock()
		now = now.Add(time.Second)
		return now
	}
}
