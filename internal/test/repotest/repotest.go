// Package repotest makes repositories for tests, and works in them. It knows of package repo what any
// program knows, so tests that need no more than this stand while the inside is rebuilt.
//
// Keys, clocks and random bytes are the same in every run: a repository that a test makes has the
// same hashes tomorrow.
package repotest

import (
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Key returns the key of an identity, which is the same everywhere.
func Key(name string) key.Private { return key.FromSeed(object.Sum([]byte(name))) }

// Identity returns an identity with its public key.
func Identity(name string) object.Identity {
	return object.Identity{Key: Key(name).Public(), Name: name}
}

// Signer returns an identity that can sign.
func Signer(name string) branch.Signer {
	return branch.Signer{Identity: Identity(name), Private: Key(name)}
}

// Keyring returns a keyring in memory with the keys of some identities.
func Keyring(t testing.TB, names ...string) *key.Keyring {
	t.Helper()
	ring := key.NewKeyring(faultfs.New())
	for _, name := range names {
		must.Do(t, ring.Add(t.Context(), name, Key(name)))
	}
	return ring
}

// Clock returns a clock that ticks one second with every look.
func Clock() func() time.Time {
	var mu sync.Mutex
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	return func() time.Time {
		mu.Lock()
		defer mu.Unlock()
		now = now.Add(time.Second)
		return now
	}
}

// Random is a source of bytes that are the same in every run.
type Random struct {
	mu  sync.Mutex
	rng *rand.Rand
}

// NewRandom returns the bytes of a seed.
func NewRandom(seed uint64) *Random { return &Random{rng: rand.New(rand.NewPCG(seed, 2))} }

// Read implements io.Reader.
func (r *Random) Read(b []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range b {
		b[i] = byte(r.rng.Uint32())
	}
	return len(b), nil
}

// Options returns those of ada, who has the keys of others, too.
func Options(t testing.TB, others ...string) repo.Options {
	t.Helper()
	return repo.Options{
		Keys: Keyring(t, append([]string{"ada"}, others...)...), Identity: "ada", Clock: Clock(), Random: NewRandom(1), Workers: 2, Who: "ada",
	}
}

// New makes a repository of ada's in memory, which is closed after the test.
func New(t testing.TB, others ...string) *repo.Repo {
	t.Helper()
	return Init(t, faultfs.New(), Options(t, others...))
}

// Init makes a repository in a folder, which is closed after the test.
func Init(t testing.TB, fs billy.Filesystem, opts repo.Options) *repo.Repo {
	t.Helper()
	r, err := repo.Init(t.Context(), fs, opts)
	must.Do(t, err)
	t.Cleanup(func() { _ = r.Close() })
	return r
}

// LogContract has the function note, which adds a row with the time at which it was signed.
const LogContract = `CREATE TABLE notes (id TEXT PRIMARY KEY, signed INTEGER);
CREATE FUNCTION note(name TEXT) AS
  INSERT INTO notes (id, signed) VALUES (name, signed_at());
END;`
