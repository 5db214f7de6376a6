package people

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/server/hostcrypt"
)

// Options configure a book.
type Options struct {
	// Own are the keys of the daemon's user. Nobody can sign in under their names. It may be nil, unless
	// the host is encrypted and people's keys are needed.
	Own *key.Keyring
	// Clock returns the time; nil is the system's.
	Clock func() time.Time
}

// Registry stores the people of one host. Each answer includes all changes that any process has made until
// then. It is safe for concurrent use.
type Registry struct {
	opts            Options
	folder, journal string
	root            string
	lock            *lock.File
	allocate        func(f *os.File, offset, sizeBytes int64) error
	limit           atomic.Pointer[tokenLimit] // nil until it is read or set

	mu    sync.RWMutex
	state state
	file  fs.FileInfo // the journal that state is from; nil as long as there is none
	read  int64       // bytes of it

	roll atomic.Pointer[Snapshot] // of state; nil until it is asked for
}

// Open returns the registry of the host with a root. It reads and writes nothing yet.
func Open(root string, opts Options) *Registry {
	if opts.Clock == nil {
		opts.Clock = time.Now
	}

	folder := filepath.Join(root, ".daemon", "people")
	return &Registry{
		opts: opts, folder: folder, journal: filepath.Join(folder, "journal"), state: newState(), allocate: allocate,
		root: root,
		lock: lock.NewFile(filepath.Join(folder, "lock"), "aergo people"),
	}
}

// Folder returns the path of the registry's folder, which is there once the registry has an entry.
func (r *Registry) Folder() string { return r.folder }

func (r *Registry) now() time.Time { return r.opts.Clock().UTC().Truncate(time.Second) }

// viewState returns what fn finds in the present state.
func viewState[T any](r *Registry, fn func(s *state) T) (found T, err error) {
	if err := r.refresh(); err != nil {
		return found, err
	}

	r.mu.RLock()
	defer r.mu.RUnlock()
	return fn(&r.state), nil
}

// Last returns the number of the last change, 0 if there is none.
func (r *Registry) Last() (uint64, error) {
	return viewState(r, func(s *state) uint64 { return s.last })
}

// IsEmpty reports whether nobody is in the registry, as far as it has been read.
func (r *Registry) IsEmpty() bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return len(r.state.people) == 0
}

// ByName returns the person with a name, ignoring case, or nil. The person may have left.
func (r *Registry) ByName(name string) (*Person, error) {
	return viewState(r, func(s *state) *Person { return s.person(name) })
}

// ByKey returns the person who has or had a key, or nil. Person.Has says whether the key is still valid.
func (r *Registry) ByKey(k key.Public) (*Person, error) {
	return viewState(r, func(s *state) *Person { return s.person(s.keys[k]) })
}

// NewToken returns a new random token.
func NewToken() string {
	var random [32]byte
	_, _ = rand.Read(random[:]) // it never fails
	return "aergo-" + base64.RawURLEncoding.EncodeToString(random[:])
}

// HashToken returns what is stored in place of a token: its SHA-256, in hex.
func HashToken(token string) string { return object.Sum([]byte(token)).String() }

// Snapshot is the whole registry at one moment.
type Snapshot struct {
	Last   uint64    // number of the last change
	People []*Person // by name, those who have left among them
	Teams  []string  // all that anybody has ever been in, ascending
}

// Snapshot returns everybody. The caller must not change the lists.
func (r *Registry) Snapshot() (Snapshot, error) {
	return viewState(r, func(s *state) Snapshot {
		if made := r.roll.Load(); made != nil {
			return *made
		}

		byName := func(a, r *Person) int { return strings.Compare(a.Name, r.Name) }
		roll := Snapshot{s.last, slices.SortedFunc(maps.Values(s.people), byName), slices.Sorted(maps.Keys(s.teams))}
		r.roll.Store(&roll)
		return roll
	})
}

// IsTeam reports whether anybody has ever been in a team, as far as the registry has been read.
func (r *Registry) IsTeam(name string) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.state.teams[name]
}

// PrivateKey returns the key that is kept for a person. The error wraps key.ErrNoKey if there is none.
func (r *Registry) PrivateKey(ctx context.Context, p *Person) (key.Private, error) {
	kept, err := r.keptKeys()
	if err != nil {
		return key.Private{}, err
	}
	return kept.Load(ctx, p.Key.String())
}

// Cipher returns the cipher of the host's own files, or nil if the host is not encrypted.
func (r *Registry) Cipher() (*crypt.Cipher, error) { return hostcrypt.Load(r.root, r.opts.Own) }

// keptKeys returns the keys that the host keeps for people. Their names are the public keys, in hex.
func (r *Registry) keptKeys() (*key.Keyring, error) {
	cipher, err := r.Cipher()
	return key.NewKeyring(cipher.WrapMixed(durable.Disk(filepath.Join(r.folder, "keys")))), err
}

// ByAccount returns the person who holds an account, or nil.
func (r *Registry) ByAccount(id string) (*Person, error) {
	return viewState(r, func(s *state) *Person { return s.person(s.accounts[id]) })
}
