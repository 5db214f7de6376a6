package bucket

import (
	"cmp"
	"context"
	"crypto/md5" // tags of objects are such sums
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"aergo/internal/problem"
)

var (
	// ErrLost means that another process has taken over a lock, because this process stopped renewing it.
	ErrLost = problem.New("bucket.lost", "another machine took over the repository's lock; nothing was changed")
	// ErrConflict means that another process has changed a file that this process was about to change, or
	// was relying on.
	ErrConflict = problem.New("bucket.conflict", "another machine changed the repository at the same time; nothing was changed")
	// ErrUnclear means that the store did not respond, so it is unknown whether a change was applied. The
	// change was applied completely or not at all.
	ErrUnclear = problem.New("bucket.unclear", "the object store did not respond; the change was either applied completely or not at all")
)

// Options configure a Folder. The zero value gives the defaults.
type Options struct {
	// Cache is a local folder that caches data read from the store, or empty for no cache. It is created on
	// demand. Processes that share the cache exclude each other with the local locks that they pass to Lock.
	Cache string
	// CacheBytes bounds the size of the cache. The default is 1 GiB. If it is negative, no parts are cached.
	CacheBytes int64
	// Patience is how long a lock may go without renewal before another process takes it over. The default is
	// 20 seconds. Holders renew their locks four times per period.
	Patience time.Duration
	// Freshness is how long the list of files is used before it is read again. If it is 0, that is a second,
	// and taking a lock reads the list too.
	Freshness time.Duration
	// HasOneWriter promises that one goroutine at a time changes the folder, which [Folder.Batch] needs.
	HasOneWriter bool
	// GitFolder is the folder whose settings of git apply to a git remote. The default is the current one.
	GitFolder string
	// Closed is called when the folder is closed; it may be nil.
	Closed func()
	// Location is the address of the folder. Open opens another location, for a folder whose data is spread
	// over several locations. If these two fields are unset, the folder has a single location.
	Location string
	Open     func(place string) (Objects, error)
}

// Folder is a folder in an object store; see the package's comment. It is safe for concurrent use.
type Folder struct {
	ctx      context.Context // stored because billy's methods take no context
	stores   *stores
	opts     Options
	uploader *uploader
	reader   *reader

	// publishing is held while the root is read or written. It is taken before mu.
	publishing sync.Mutex
	firstErr   error // see readFirst; guarded by publishing
	firstErrAt time.Time

	mu         sync.Mutex
	view       *view // nil until the root has been read
	checked    time.Time
	files      map[string]*inode          // by path
	folders    map[string]map[string]bool // the entry names of each folder, by path; "" is the top
	dirty      map[string]*file           // paths with unpublished writes, and their earlier file in the view or nil
	wholeDepth int                        // the number of running calls of Whole
	apart      string                     // see Apart; ends with a slash
	streaming  string                     // see Passing
	held       map[string]*lease          // locks of this process in an object store, by name

	claims      int    // the number of this process's locks in a carrier; see claim.go
	isOvertaken bool   // another machine has changed files under these locks
	batch       *batch // nil outside Batch

	apartLock string
}

// inode is a file that may be open. Its content is replaced by each write.
type inode struct {
	path    string // empty once the file is removed
	content *file
	sealing sync.Mutex // held while the tail moves into parts; taken before the folder's mu
}

// view is one version of the folder's content: a [root] object, and the separately stored list of files (its
// table) that the root refers to.
type view struct {
	root   *root
	packed []byte // the encoded root, as stored
	table  map[string]*file
	tag    string // empty if there is no root yet
}

// file returns the file at path in this version of the folder's content, or nil if there is none.
func (v *view) file(path string) *file {
	if f, ok := v.root.Files[path]; ok {
		return f
	}
	return v.table[path]
}

// isSameFile reports whether a and b describe the same revision of the same file, or are both nil.
func isSameFile(a, b *file) bool {
	return a == b || a != nil && b != nil && a.ID == b.ID && a.Rev == b.Rev
}

// markDirty records that a path has unpublished writes. The caller holds mu.
func (f *Folder) markDirty(path string) {
	if _, dirty := f.dirty[path]; !dirty {
		f.dirty[path] = f.view.file(path)
	}
}

// New returns the folder at a location in an object store, without reading anything. All operations on its
// files use ctx.
func New(ctx context.Context, objects Objects, opts Options) *FS {
	opts.CacheBytes = cmp.Or(opts.CacheBytes, 1<<30)
	opts.Patience = cmp.Or(opts.Patience, 20*time.Second)
	blocks := ""
	if opts.Cache != "" && opts.CacheBytes > 0 {
		blocks = filepath.Join(opts.Cache, "parts")
	}
	from, sender := &stores{open: opts.Open, home: opts.Location, root: objects, opened: map[string]Objects{}}, newUploader()
	if _, ok := objects.(Carrier); ok {
		sender.limitParts(carrierPartBytes)
	}
	return &FS{Folder: &Folder{
		ctx: ctx, stores: from, opts: opts, uploader: sender, reader: newReader(from, sender, newCache(blocks, opts.CacheBytes)),
		files: map[string]*inode{}, folders: map[string]map[string]bool{"": {}}, dirty: map[string]*file{}, held: map[string]*lease{},
	}}
}

// Close releases the folder's connections and temporary files. Unsynced writes are lost, as on a disk that
// loses power. The folder may be used and closed again.
func (f *Folder) Close() error {
	if f.currentBatch() != nil {
		return nil // the batch has yet to commit; its caller closes the folder
	}
	f.abandon(everyFile)
	if f.opts.Closed != nil {
		f.opts.Closed()
	}
	if f.reader.cache.isOff.Load() {
		return os.RemoveAll(f.opts.Cache)
	}
	return nil
}

// StopCaching keeps what is read from now on out of the cache, and makes Close remove the cache's folder.
func (f *Folder) StopCaching() { f.reader.cache.isOff.Store(true) }

// DiscardCache empties the cache of file data, for a caller that has found damage in a file.
func (f *Folder) DiscardCache() { f.reader.retain(nil) }

// Apart makes the files below path independent of the folder's other files. They are guarded by a separate
// lock with the given name. During a call of [Folder.Whole], syncing such a file publishes the files below
// path, and no others.
func (f *Folder) Apart(path, lock string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	path = clean(path) + "/"
	if f.apart != path { // skip repeated calls, which would race with readers
		f.apart, f.apartLock = path, lock
	}
}

// Passing declares that the files below path ("." for all) are large and rarely read twice, so that little of
// them is cached locally.
func (f *Folder) Passing(path string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.streaming = "/" + clean(path)
}

// ReadOn declares that a long file is about to be read to its end, so that requests to the object store are
// large from the start. It applies to the files in the subfolder that was given to the method
// [Folder.Passing].
func (f *Folder) ReadOn() {
	f.reader.mu.Lock()
	defer f.reader.mu.Unlock()
	f.reader.scanCredit = scanRequests
}

// isStreaming reports whether a file is in the subfolder that [Folder.Passing] has declared to hold large
// files that are rarely read twice. The caller holds mu.
func (f *Folder) isStreaming(path string) bool {
	return f.streaming != "" && strings.HasPrefix("/"+path, f.streaming)
}

// ensureFresh reads the root object, which lists the folder's files, if it has not been read recently.
func (f *Folder) ensureFresh() error {
	f.mu.Lock()
	first := f.view == nil
	due := first || f.wholeDepth == 0 && len(f.held)+f.claims == 0 && time.Since(f.checked) > cmp.Or(f.opts.Freshness, time.Second)
	f.mu.Unlock()
	if !due {
		return nil
	}
	if first {
		return f.readFirst()
	}
	if f.publishing.TryLock() {
		defer f.publishing.Unlock()
		_ = f.refreshLocked(f.ctx) // on failure, keep using the old view
	}
	return nil
}

// readFirst reads the root for the first time. Callers try several files, and must not sit through the
// retries for each, so a store that has not responded is left alone for a second.
func (f *Folder) readFirst() error {
	f.publishing.Lock()
	defer f.publishing.Unlock()
	if errors.Is(f.firstErr, ErrNoResponse) && time.Since(f.firstErrAt) < time.Second {
		return f.firstErr
	}
	f.firstErr = f.refreshLocked(f.ctx)
	f.firstErrAt = time.Now()
	return f.firstErr
}

// Refresh rereads the object that lists the folder's content ([root]) if that object has changed, so that
// readers see everything that other processes have published so far.
func (f *Folder) Refresh(ctx context.Context) error {
	f.publishing.Lock()
	defer f.publishing.Unlock()
	return f.refreshLocked(ctx)
}

// refreshLocked is like Refresh for a caller that holds publishing.
func (f *Folder) refreshLocked(ctx context.Context) error {
	if f.currentBatch() != nil {
		return nil // the batch's commit finds out whether its files are current
	}
	known := f.currentView()
	if known == nil {
		known = f.cachedRoot(ctx)
	}
	tag := ""
	if known != nil {
		tag = known.tag
	}
	next, err := f.load(ctx, tag)
	if errors.Is(err, ErrUnchanged) {
		next, err = known, nil
	}
	if err != nil {
		return err
	}
	return f.follow(known, next)
}

// follow moves from the version known, which may be nil, to a version that another process may have written.
func (f *Folder) follow(known, next *view) error {
	if known == next {
		return f.setView(next)
	}
	isPurged := known == nil || next.root.Purged != known.root.Purged && next.root.Purged != 0
	f.mu.Lock()
	if f.claims > 0 && !next.hasFilesOf(f.view) {
		f.isOvertaken = true
	}
	if isPurged { // the purge may have deleted the parts of unpublished writes, which now conflict
		for path := range f.dirty {
			f.dirty[path] = &file{}
		}
	}
	f.mu.Unlock()

	if isPurged || next.dropsPartsOf(known) { // aergo 0.5 leaves no other sign of a purge
		f.reader.cache.retain(next.objects())
	}
	return f.setView(next)
}

func (f *Folder) currentView() *view {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.view
}

// maxRootReads limits how often a folder's root object is read while the ETag that the server reports does
// not match the object's content.
const maxRootReads = 20

// load reads the root object, unless its entity tag still equals tag. If the store has no root object, the
// returned view has no files.
func (f *Folder) load(ctx context.Context, tag string) (*view, error) {
	out, err := f.loadHome(ctx, tag)
	if err != nil || out.root.Home == "" {
		return out, err
	}
	home := out.root.Home
	if err := f.stores.followRedirect(home); err != nil {
		return nil, err
	}
	if out, err = f.loadHome(ctx, tag); err == nil && (out.root.Home != "" || out.tag == "") {
		err = fmt.Errorf("%s: %w: it points to %s, which has no repository", rootName, ErrDamaged, home)
	}
	return out, err
}

// loadHome is like load, but does not follow a redirect to another location.
func (f *Folder) loadHome(ctx context.Context, tag string) (*view, error) {
	data, now, err := loadConsistent(ctx, f.stores.withRoot(), rootName, tag)
	if errors.Is(err, ErrNotExist) {
		return &view{root: &root{}}, nil
	}
	if err != nil {
		return nil, err
	}
	return f.decode(ctx, data, now)
}

// tagMatches reports whether tag may be the entity tag of data.
func tagMatches(tag string, data []byte) bool {
	sum, err := hex.DecodeString(tag)
	if err != nil || len(sum) != md5.Size {
		return true // the tag is not an MD5 sum
	}
	return md5.Sum(data) == [md5.Size]byte(sum)
}

// decode builds a [view] of the folder's files from data, the encoded root object that describes the folder.
// It also reads the separately stored list of files that the root refers to, unless the current view has the
// same list.
func (f *Folder) decode(ctx context.Context, data []byte, tag string) (*view, error) {
	r, err := readRoot(data)
	if err != nil {
		return nil, err
	}
	f.stores.learnLocations(r)
	out := &view{root: r, packed: data, tag: tag}
	if r.Table == nil {
		return out, nil
	}
	if v := f.currentView(); v != nil && v.root.Table != nil && *v.root.Table == *r.Table {
		out.table = v.table
		return out, nil
	}
	if err := r.Table.check(len(r.Stores)); err != nil {
		return nil, fmt.Errorf("%s: %w: table: %w", rootName, ErrDamaged, err)
	}
	packed := make([]byte, r.Table.Bytes)
	if err := f.reader.readAt(ctx, *r.Table, packed, 0, false); err != nil {
		return nil, err
	}
	if err := unpack(partsPrefix+r.Table.Object, packed, &out.table); err != nil {
		return nil, err
	}
	return out, checkFiles(partsPrefix+r.Table.Object, out.table, len(r.Stores))
}

// setView makes next the version of the folder's content that readers see. Local writes that are not
// published yet are kept.
func (f *Folder) setView(next *view) error {
	f.mu.Lock()
	old := f.view
	if old != nil && next.root.Number < old.root.Number {
		f.mu.Unlock()
		return fmt.Errorf("%s: %w: it was replaced with an older version (rolled back from change %d to %d)",
			rootName, ErrDamaged, old.root.Number, next.root.Number)
	}
	f.view, f.checked = next, time.Now()
	if old == nil {
		old = &view{root: &root{}}
	}
	if old != next {
		f.applyView(old, next)
	}
	f.mu.Unlock()
	if old.tag != next.tag {
		f.cacheRoot(next)
	}
	return nil
}

// applyView updates f's files in memory from one published version of the folder (old) to another (next). It
// leaves files with unpublished changes alone. The caller holds mu.
func (f *Folder) applyView(old, next *view) {
	sources := []map[string]*file{old.root.Files, next.root.Files}
	if (old.root.Table == nil) != (next.root.Table == nil) || old.root.Table != nil && *old.root.Table != *next.root.Table {
		sources = append(sources, old.table, next.table)
	}
	for _, files := range sources {
		for path := range files {
			if _, dirty := f.dirty[path]; !dirty {
				f.set(path, next.file(path))
			}
		}
	}
}

// set makes path refer to the given file content, or removes path if the content is nil. An open handle sees
// the new content if it is a later version of the same file, but not if a different file has replaced it. The
// caller holds mu.
func (f *Folder) set(path string, now *file) {
	n := f.files[path]
	switch {
	case now == nil && n == nil:
	case now == nil:
		f.unlink(path)
	case n != nil && n.content.ID == now.ID:
		n.content = now
	default:
		f.link(path, &inode{content: now})
	}
}

// cachedRoot returns the folder's root object as it was last seen by a process that used the same local
// cache, or nil.
func (f *Folder) cachedRoot(ctx context.Context) *view {
	if !f.cachesRoot() {
		return nil
	}
	text, err := os.ReadFile(filepath.Join(f.opts.Cache, rootName))
	if err != nil {
		return nil
	}
	tag, data, found := strings.Cut(string(text), "\n")
	if !found || tag == "" {
		return nil
	}
	v, err := f.decode(ctx, []byte(data), tag)
	if err != nil {
		return nil
	}
	return v
}

// cachesRoot reports whether the root is kept in the cache. A carrier without cached parts has it on this
// machine anyway.
func (f *Folder) cachesRoot() bool {
	return f.opts.Cache != "" && !f.reader.cache.isOff.Load() && (f.opts.CacheBytes > 0 || !f.IsCarried())
}

// HasCachedRoot reports whether a process has ever read a folder through the given cache.
func HasCachedRoot(cache string) bool {
	_, err := os.Stat(filepath.Join(cache, rootName))
	return err == nil
}

func (f *Folder) cacheRoot(v *view) {
	if f.opts.Cache == "" || v.tag == "" {
		return
	}
	if !f.cachesRoot() {
		_ = os.Remove(filepath.Join(f.opts.Cache, rootName)) // an earlier process may have left one
		return
	}
	_ = writeFile(filepath.Join(f.opts.Cache, rootName), []byte(v.tag+"\n"), v.packed)
}
