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
	"aergo/ops/access"
	"aergo/ops/walk"
	"aergo/repo"
	"aergo/repo/store/backend"
	"aergo/server/hostcrypt"
)

// repositoryFolder is the name of the subfolder that holds a repository's data. The repository is named after
// the parent of that subfolder.
const repositoryFolder = ".aergo"

// Repositories are the repositories below a root. A limited number of them are kept open, plus any that are
// in use. It is safe for concurrent use.
type Repositories struct {
	root    string
	options func(folder string) (repo.Options, error)
	limit   int
	// cacheBytes is the size of the cache of each repository in an object store; 0 is the default.
	cacheBytes int64
	// background, if not nil, runs for as long as a repository is open. It must return when ctx ends.
	background func(ctx context.Context, name string, r *repo.Repo)

	moveMu sync.Mutex // held while a repository is moved to its name

	mu         sync.Mutex
	open       map[string]*openRepo
	closing    map[string]bool // repositories held closed by whileClosed
	useCounter uint64          // incremented on each use, to order openRepo.lastUse
	closed     bool
}

// openRepo is a repository that is open, or being opened.
type openRepo struct {
	ready          chan struct{} // closed when repo or err is set
	repo           *repo.Repo
	err            error
	folderInfo     fs.FileInfo // identifies the folder, to detect a replacement
	stopBackground func()      // stops the background function, and waits for it
	users          int
	lastUse        uint64 // the value of useCounter at the last use
}

// NewRepositories returns the repositories below root, of which at most limit are kept open while unused.
// options returns the options for the repository in a folder.
func NewRepositories(root string, limit int, options func(folder string) (repo.Options, error)) *Repositories {
	return &Repositories{root: root, options: options, limit: limit, open: map[string]*openRepo{}, closing: map[string]bool{}}
}

// Names returns the names of all repositories, sorted.
func (r *Repositories) Names() ([]string, error) { return r.Scan(nil) }

// Scan is like Names, and calls warn, unless it is nil, for each place that may hide repositories: an
// unreadable folder, or a symbolic link below the root. The root itself may be a link.
func (r *Repositories) Scan(warn func(string)) ([]string, error) {
	var names []string
	root := os.DirFS(r.root)
	err := fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		if name == "." {
			return err
		}

		isValid := transfer.CheckRepository(name) == nil
		switch {
		case err != nil:
			if warn != nil && !errors.Is(err, fs.ErrNotExist) {
				warn(fmt.Sprintf("skipped the folder %s: %v", name, err))
			}
		case d.Type() == fs.ModeSymlink && warn != nil && (isValid || d.Name() == repositoryFolder):
			if target, err := fs.Stat(root, name); err != nil || target.IsDir() {
				warn(fmt.Sprintf("skipped %s: symbolic links below the root are not followed", name))
			}
		case !d.IsDir():
		case !isValid:
			return fs.SkipDir
		default:
			if _, err := r.folder(name); err == nil {
				names = append(names, name)
			}
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.root, err)
	}
	slices.Sort(names)
	return names, nil
}

// folder returns the path of a repository's folder. The error wraps repo.ErrNoRepository if there is no such
// repository, or if its path contains a symbolic link.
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
	if o != nil { // fast path of one Lstat, since this runs for every peer message
		info, err := os.Lstat(filepath.Join(r.root, filepath.FromSlash(name), repositoryFolder))
		if err == nil && os.SameFile(o.folderInfo, info) {
			return nil
		}
	}
	_, info, err := r.find(name)
	if o != nil && (err != nil || !os.SameFile(o.folderInfo, info)) {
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

// hold returns a repository that stays open until release is called. If the repository is a clone whose
// blocks have not been executed locally yet, hold executes them first. allow may refuse the caller before
// that work is done.
func (r *Repositories) hold(ctx context.Context, name string, allow func(*repo.Repo) error) (*repo.Repo, func(), error) {
	if err := r.Check(name); err != nil {
		return nil, nil, err
	}
	o, err := r.acquire(ctx, name)
	if err != nil {
		return nil, nil, err
	}

	if err = allow(o.repo); err == nil {
		err = walk.EnsureExecuted(ctx, o.repo.Inside())
	}
	if err != nil {
		r.release(name, o)
		return nil, nil, err
	}
	return o.repo, func() { r.release(name, o) }, nil
}

// errClosed is returned once the daemon is stopping.
var errClosed = hint.With(errors.New("the daemon is stopping"), "try again once the daemon is running")

// acquire returns a repository, opening it if necessary. The caller must call release.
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
		o = &openRepo{ready: make(chan struct{}), folderInfo: info}
		r.open[name] = o
		go r.load(o, name, folder)
	}
	o.users++
	r.useCounter++
	o.lastUse = r.useCounter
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
		err = hostcrypt.Host{Root: r.root, Options: r.options}.Adopt(context.Background(), name)
	}
	if err == nil {
		files, err = backend.OpenWithCache(at, r.cacheBytes, nil)
	}
	if err == nil {
		o.repo, err = repo.Open(files, opts)
	}
	o.err = err
	if err != nil {
		return
	}
	o.repo.Inside().Opts.Actor = access.Host()
	if r.background == nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { r.background(ctx, name, o.repo) })
	o.stopBackground = func() {
		cancel()
		running.Wait()
	}
}

// release ends a use of a repository, and closes unused repositories beyond the limit.
func (r *Repositories) release(name string, o *openRepo) {
	r.mu.Lock()
	o.users--
	var idle []*openRepo
	if r.open[name] != o && o.users == 0 {
		idle = append(idle, o) // it was evicted while in use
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

// leastRecentlyUsed returns the least recently used repository that has no users, or nil if all are in use.
func (r *Repositories) leastRecentlyUsed() (name string, found *openRepo) {
	for n, o := range r.open {
		if o.users == 0 && (found == nil || o.lastUse < found.lastUse) {
			name, found = n, o
		}
	}
	return name, found
}

// Forget drops an open repository whose state is unknown, so that the next use opens it again.
func (r *Repositories) Forget(name string) { r.drop(name, func(*openRepo) bool { return true }) }

// evict drops o, unless another repository has taken its place.
func (r *Repositories) evict(name string, o *openRepo) {
	r.drop(name, func(current *openRepo) bool { return current == o })
}

// drop removes a repository from the open set if it matches. It is closed when its last user releases it.
func (r *Repositories) drop(name string, matches func(*openRepo) bool) {
	r.mu.Lock()
	o, idle := r.open[name], false
	if o != nil && matches(o) {
		delete(r.open, name)
		idle = o.users == 0
	}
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
	if o.stopBackground != nil {
		o.stopBackground()
	}
	return o.repo.Close()
}

// Open returns the names of the open repositories, sorted.
func (r *Repositories) Open() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Sorted(maps.Keys(r.open))
}

// Close closes all open repositories. No repository may be used afterwards.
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
