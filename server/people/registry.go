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
	"aergo/repo/personname"
	"aergo/server/hostcrypt"
)

// Options configure a Registry.
type Options struct {
	// Own is the keyring of the daemon's user. No account can sign in under the name of one of its keys. It
	// may be nil, unless the host is encrypted and people's keys are needed.
	Own *key.Keyring
	// Clock returns the current time. If it is nil, time.Now is used.
	Clock func() time.Time
}

// Registry stores the people of one host. Lookups see all changes that any process has made before the call.
// It is safe for concurrent use.
type Registry struct {
	opts            Options
	folder, journal string
	root            string
	lock            *lock.File
	allocate        func(f *os.File, offset, sizeBytes int64) error
	limit           atomic.Pointer[tokenLimit] // nil until it is read or set

	// Uses returns a second journal, whose notes say how tokens were used. No other command has to read them.
	Uses func() *Registry

	mu     sync.RWMutex
	state  state
	file   fs.FileInfo // the journal that state was read from; nil while there is none
	offset int64       // bytes of the journal applied to state

	snapshot atomic.Pointer[Snapshot] // cached snapshot of state; nil until needed
}

// Open returns the registry of the host at root. It does no I/O.
func Open(root string, opts Options) *Registry {
	if opts.Clock == nil {
		opts.Clock = time.Now
	}

	folder := filepath.Join(root, ".daemon", "people")
	r := &Registry{
		opts: opts, folder: folder, journal: filepath.Join(folder, "journal"), state: newState(), allocate: allocate,
		root: root,
		lock: lock.NewFile(filepath.Join(folder, "lock"), "aergo people"),
	}
	r.Uses = sync.OnceValue(func() *Registry {
		uses := Open(root, opts)
		uses.journal = filepath.Join(folder, "token-uses")
		return uses
	})
	return r
}

// Folder returns the path of the registry's folder, which exists once the registry has an entry.
func (r *Registry) Folder() string { return r.folder }

func (r *Registry) now() time.Time { return r.opts.Clock().UTC().Truncate(time.Second) }

// viewState refreshes the state, and returns the result of fn, which runs under the read lock.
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

// IsEmpty reports whether the registry has no people. It does not read new journal entries.
func (r *Registry) IsEmpty() bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return len(r.state.people) == 0
}

// ByName returns the person with a name, ignoring case, or nil. The person may have left.
func (r *Registry) ByName(name string) (*Person, error) {
	return viewState(r, func(s *state) *Person { return s.person(personname.Identity(name)) })
}

// ByKey returns the person who has or had a key, or nil. Person.Has says whether the key is still valid.
func (r *Registry) ByKey(k key.Public) (*Person, error) {
	return viewState(r, func(s *state) *Person { return s.person(s.keys[k]) })
}

// NewToken returns a new random token.
func NewToken() string {
	var random [32]byte
	_, _ = rand.Read(random[:]) // rand.Read never fails
	return "aergo-" + base64.RawURLEncoding.EncodeToString(random[:])
}

// HashToken returns the hex SHA-256 of a token, which is stored instead of the token.
func HashToken(token string) string { return object.Sum([]byte(token)).String() }

// Snapshot is the whole registry at one moment.
type Snapshot struct {
	Last   uint64    // number of the last change
	People []*Person // sorted by name, including people who have left
	Teams  []string  // every team that has ever been used, sorted
}

// Snapshot returns all people and teams. The caller must not modify the slices.
func (r *Registry) Snapshot() (Snapshot, error) {
	return viewState(r, func(s *state) Snapshot {
		if cached := r.snapshot.Load(); cached != nil {
			return *cached
		}

		byName := func(a, r *Person) int { return strings.Compare(a.Name, r.Name) }
		snapshot := Snapshot{s.last, slices.SortedFunc(maps.Values(s.people), byName), slices.Sorted(maps.Keys(s.teams))}
		r.snapshot.Store(&snapshot)
		return snapshot
	})
}

// IsTeam reports whether name has ever been used as a team. It does not read new journal entries.
func (r *Registry) IsTeam(name string) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.state.teams[name]
}

// PrivateKey returns the private key that the host stores for a person. The error wraps key.ErrNoKey if there
// is none.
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
