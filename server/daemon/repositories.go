package daemon

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/hint"
	"aergo/net/transfer"
	"aergo/ops/maintenance"
	"aergo/repo"
	"aergo/repo/store/backend"
)

// repositoryFolder is the folder of a repository, in the one that it is called by.
const repositoryFolder = ".aergo"

// Repositories are the repositories below a root. A limited number of them are kept open, plus any that are
// in use. It is safe for concurrent use.
type Repositories struct {
	root    string
	options func(folder string) (repo.Options, error)
	limit   int
	// cacheBytes is the size of the cache of each repository in an object store; 0 is the default.
	cacheBytes int64
	// tend runs as long as a repository is open, until ctx ends; nil is nothing.
	tend func(ctx context.Context, name string, r *repo.Repo)

	adopting sync.Mutex // is held while a new one takes its name

	mu      sync.Mutex
	open    map[string]*openRepo
	closing map[string]bool // see whileClosed
	uses    uint64          // counts up
	closed  bool
}

// openRepo is a repository that is open, or being opened.
type openRepo struct {
	ready chan struct{} // closed when repo or err is there
	repo  *repo.Repo
	err   error
	at    fs.FileInfo // its folder
	end   func()      // ends what tends it, and waits for that
	users int
	last  uint64 // use
}

// NewRepositories returns the repositories below root. options returns the options for the one in a folder.
func NewRepositories(root string, limit int, options func(folder string) (repo.Options, error)) *Repositories {
	return &Repositories{root: root, options: options, limit: limit, open: map[string]*openRepo{}, closing: map[string]bool{}}
}

// Names returns the names of all repositories, sorted. What may not be read is left out.
func (r *Repositories) Names() ([]string, error) {
	var names []string
	err := filepath.WalkDir(r.root, func(at string, d fs.DirEntry, err error) error {
		if at == r.root {
			return err
		}
		if err != nil || !d.IsDir() {
			return nil // another one's, or gone meanwhile
		}
		name, err := filepath.Rel(r.root, at)
		if err != nil {
			return err
		}
		name = filepath.ToSlash(name)
		if transfer.CheckRepository(name) != nil {
			return filepath.SkipDir
		}
		if _, err := r.folder(name); err == nil {
			names = append(names, name)
		}
		return nil
	})
	slices.Sort(names)
	return names, err
}

// folder returns the path of a repository's folder. A name that leads through a symbolic
// link leads nowhere. The error wraps repo.ErrNoRepository.
func (r *Repositories) folder(name string) (string, error) {
	at, _, err := r.find(name)
	return at, err
}

func (r *Repositories) find(name string) (at string, info fs.FileInfo, err error) {
	if transfer.CheckRepository(name) != nil || !filepath.IsLocal(filepath.FromSlash(name)) {
		return "", nil, fmt.Errorf("%q: %w", name, repo.ErrNoRepository)
	}
	at = r.root
	for part := range strings.SplitSeq(name+"/"+repositoryFolder, "/") {
		at = filepath.Join(at, part)
		if info, err = os.Lstat(at); err != nil || !info.IsDir() {
			return "", nil, fmt.Errorf("%q: %w", name, repo.ErrNoRepository)
		}
	}
	return at, info, nil
}

// Check returns an error that wraps repo.ErrNoRepository if the name no longer has a repository. If another
// repository has replaced the open one, the next use gets the new one.
func (r *Repositories) Check(name string) error {
	r.mu.Lock()
	o := r.open[name]
	r.mu.Unlock()
	if o != nil { // one look, for each message of each peer
		if info, err := os.Lstat(filepath.Join(r.root, filepath.FromSlash(name), repositoryFolder)); err == nil && os.SameFile(o.at, info) {
			return nil
		}
	}
	_, info, err := r.find(name)
	if o != nil && (err != nil || !os.SameFile(o.at, info)) {
		r.evict(name, o)
	}
	return err
}

// Use runs fn with a repository, which stays open meanwhile. The error wraps
// repo.ErrNoRepository if there is none of this name.
func (r *Repositories) Use(ctx context.Context, name string, fn func(*repo.Repo) error) error {
	o, err := r.acquire(ctx, name)
	if err != nil {
		return err
	}
	defer r.release(name, o)
	return fn(o.repo)
}

// hold returns a repository that stays open until release is called. A clone that has not been executed yet
// is executed first. allow may refuse the caller before that work is done.
func (r *Repositories) hold(ctx context.Context, name string, allow func(*repo.Repo) error) (*repo.Repo, func(), error) {
	if err := r.Check(name); err != nil {
		return nil, nil, err
	}
	o, err := r.acquire(ctx, name)
	if err != nil {
		return nil, nil, err
	}

	if err = allow(o.repo); err == nil {
		err = maintenance.EnsureExecuted(ctx, o.repo.Inside())
	}
	if err != nil {
		r.release(name, o)
		return nil, nil, err
	}
	return o.repo, func() { r.release(name, o) }, nil
}

// errClosed says that the daemon is stopping.
var errClosed = hint.With(errors.New("the daemon is stopping"), "try again once the daemon is running")

// acquire opens a repository, or finds it open.
func (r *Repositories) acquire(ctx context.Context, name string) (*openRepo, error) {
	r.mu.Lock()
	if r.closed {
		r.mu.Unlock()
		return nil, errClosed
	}
	if r.closing[name] {
		r.mu.Unlock()
		return nil, errClosing(name)
	}
	o := r.open[name]
	if o == nil {
		folder, info, err := r.find(name)
		if err != nil {
			r.mu.Unlock()
			return nil, err
		}
		o = &openRepo{ready: make(chan struct{}), at: info}
		r.open[name] = o
		go r.load(o, name, folder)
	}
	o.users++
	r.uses++
	o.last = r.uses
	r.mu.Unlock()
	select {
	case <-o.ready:
	case <-ctx.Done():
		r.release(name, o)
		return nil, ctx.Err()
	}
	if o.err != nil {
		err := o.err
		r.evict(name, o)
		r.release(name, o)
		return nil, err
	}
	return o, nil
}

func (r *Repositories) load(o *openRepo, name, at string) {
	defer close(o.ready)
	opts, err := r.options(at)
	var files billy.Filesystem
	if err == nil {
		files, err = backend.OpenWithCache(at, r.cacheBytes, nil)
	}
	if err == nil {
		o.repo, err = repo.Open(files, opts)
	}
	o.err = err
	if err != nil || r.tend == nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	var tending sync.WaitGroup
	tending.Go(func() { r.tend(ctx, name, o.repo) })
	o.end = func() {
		cancel()
		tending.Wait()
	}
}

// release ends a use, and closes what is open beyond the limit and not used.
func (r *Repositories) release(name string, o *openRepo) {
	r.mu.Lock()
	o.users--
	var idle []*openRepo
	if r.open[name] != o && o.users == 0 {
		idle = append(idle, o) // it was dropped
	}
	for len(r.open) > r.limit {
		name, oldest := r.leastRecentlyUsed()
		if oldest == nil {
			break
		}
		delete(r.open, name)
		idle = append(idle, oldest)
	}
	r.mu.Unlock()
	for _, o := range idle {
		_ = o.close()
	}
}

// leastRecentlyUsed returns the repository whose last use is the longest ago, of those that are not used.
func (r *Repositories) leastRecentlyUsed() (name string, found *openRepo) {
	for n, o := range r.open {
		if o.users == 0 && (found == nil || o.last < found.last) {
			name, found = n, o
		}
	}
	return name, found
}

// Forget drops an open repository whose state is unknown, so that the next use opens it again.
func (r *Repositories) Forget(name string) {
	r.mu.Lock()
	o := r.open[name]
	r.mu.Unlock()
	if o != nil {
		r.evict(name, o)
	}
}

// evict removes a repository from the open set. It is closed when its last user releases it.
func (r *Repositories) evict(name string, o *openRepo) {
	r.mu.Lock()
	mine := r.open[name] == o
	if mine {
		delete(r.open, name)
	}
	idle := mine && o.users == 0
	r.mu.Unlock()
	if idle {
		_ = o.close()
	}
}

func (o *openRepo) close() error {
	<-o.ready
	if o.repo == nil {
		return nil
	}
	if o.end != nil {
		o.end()
	}
	return o.repo.Close()
}

// Open returns the names of the open repositories, sorted.
func (r *Repositories) Open() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Sorted(maps.Keys(r.open))
}

// Close closes all that is open. Nothing may use a repository any more.
func (r *Repositories) Close() error {
	r.mu.Lock()
	r.closed = true
	all := r.open
	r.open = map[string]*openRepo{}
	r.mu.Unlock()
	var err error
	for _, o := range all {
		err = errors.Join(err, o.close())
	}
	return err
}
