package people

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/object"
)

// Options configure a book.
type Options struct {
	// Own are the keys of the daemon's user. Nobody can sign in under their names. It may be nil.
	Own *key.Keyring
	// Clock tells the time; nil is the system's.
	Clock func() time.Time
}

// Registry stores the people of one host. Each answer includes all changes that any process has made until
// then. It is safe for concurrent use.
type Book struct {
	opts            Options
	folder, journal string
	kept            *key.Keyring // by the public keys, in hex
	lock            *lock.File

	mu    sync.RWMutex
	state state
	file  fs.FileInfo // the journal that state is from; nil as long as there is none
	read  int64       // bytes of it

	roll atomic.Pointer[Roll] // of state; nil until it is asked for
}

// Open returns the book of the host with a root. It reads and writes nothing yet.
func Open(root string, opts Options) *Book {
	if opts.Clock == nil {
		opts.Clock = time.Now
	}

	folder := filepath.Join(root, ".daemon", "people")
	return &Book{
		opts: opts, folder: folder, journal: filepath.Join(folder, "journal"), state: newState(),
		kept: key.NewKeyring(durable.Disk(filepath.Join(folder, "keys"))),
		lock: lock.NewFile(filepath.Join(folder, "lock"), "aergo people"),
	}
}

// Folder returns the path of the book's folder, which is there once the book has an entry.
func (b *Book) Folder() string { return b.folder }

func (b *Book) now() time.Time { return b.opts.Clock().UTC().Truncate(time.Second) }

// viewState returns what fn finds in the present state.
func viewState[T any](b *Book, fn func(s *state) T) (found T, err error) {
	if err := b.refresh(); err != nil {
		return found, err
	}

	b.mu.RLock()
	defer b.mu.RUnlock()
	return fn(&b.state), nil
}

// Last returns the number of the last change, 0 if there is none.
func (b *Book) Last() (uint64, error) { return viewState(b, func(s *state) uint64 { return s.last }) }

// IsEmpty says whether nobody is in the book, as far as it has been read.
func (b *Book) IsEmpty() bool {
	b.mu.RLock()
	defer b.mu.RUnlock()
	return len(b.state.people) == 0
}

// ByName returns the person with a name, ignoring case, or nil. The person may have left.
func (b *Book) Named(name string) (*Person, error) {
	return viewState(b, func(s *state) *Person { return s.person(name) })
}

// ByKey returns the person who has or had a key, or nil. Person.Has says whether the key is still valid.
func (b *Book) WithKey(k key.Public) (*Person, error) {
	return viewState(b, func(s *state) *Person { return s.person(s.keys[k]) })
}

// ByToken returns the person whose valid token this is, or nil.
func (b *Book) WithToken(token string) (*Person, error) {
	hash := HashToken(token)
	return viewState(b, func(s *state) *Person {
		of := s.tokens[hash]
		p := s.person(of.person)
		if p == nil {
			return nil
		}

		at := p.tokenIndex(of.id)
		if at < 0 || !p.Tokens[at].Until.IsZero() && !b.now().Before(p.Tokens[at].Until) {
			return nil
		}
		return p
	})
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
type Roll struct {
	Last   uint64    // number of the last change
	People []*Person // by name, those who have left among them
	Teams  []string  // all that anybody has ever been in, ascending
}

// Snapshot returns everybody. The caller must not change the lists.
func (b *Book) Roll() (Roll, error) {
	return viewState(b, func(s *state) Roll {
		if made := b.roll.Load(); made != nil {
			return *made
		}

		byName := func(a, b *Person) int { return strings.Compare(a.Name, b.Name) }
		roll := Roll{s.last, slices.SortedFunc(maps.Values(s.people), byName), slices.Sorted(maps.Keys(s.teams))}
		b.roll.Store(&roll)
		return roll
	})
}

// IsTeam says whether anybody has ever been in a team, as far as the book has been read.
func (b *Book) IsTeam(name string) bool {
	b.mu.RLock()
	defer b.mu.RUnlock()
	return b.state.teams[name]
}

// PrivateKey returns the key that is kept for a person. The error wraps key.ErrNoKey if there is none.
func (b *Book) PrivateKey(ctx context.Context, p *Person) (key.Private, error) {
	return b.kept.Load(ctx, p.Key.String())
}
