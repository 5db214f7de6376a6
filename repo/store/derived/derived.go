// Package derived stores indexes that can be rebuilt from a repository's objects, such as the block of each
// transaction. An index is a sorted map in a goleveldb database, with a watermark that says how far it is
// built.
//
// An index is only a cache, so damage never reaches the user: a damaged database is wiped with its watermark,
// and its owner rebuilds it. Nothing is synced. After a crash an index may lack its latest batches, but never
// a batch before the watermark. Only one process at a time can open an index; others get ErrInUse.
package derived

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"syscall"

	"github.com/syndtr/goleveldb/leveldb"
	ldberrors "github.com/syndtr/goleveldb/leveldb/errors"
	"github.com/syndtr/goleveldb/leveldb/filter"
	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/syndtr/goleveldb/leveldb/storage"
	"github.com/syndtr/goleveldb/leveldb/util"

	"aergo/internal/hint"
	"aergo/repo/crypt"
)

// Errors that callers branch on.
var (
	// ErrLost says that the index was damaged and has been wiped. The code that maintains the index must
	// rebuild it: the index is now empty, and has lost the watermark that records how far it was built.
	ErrLost = hint.With(errors.New("a local index was damaged and must be rebuilt"),
		"run the command again, which rebuilds it; no data was lost")
	// ErrInUse says that another process has the index open.
	ErrInUse = hint.With(errors.New("a local index is in use by another process"), "try again once that process has finished")
)

// The first byte of a key in the database distinguishes the keys that callers store from the watermark, the
// record of how far the index is up to date.
const (
	prefixWatermark = 'w'
	prefixEntry     = 'e'
)

// Index is an open index. It is safe for concurrent use.
type Index struct {
	path   string
	cipher *crypt.Cipher // may be nil

	mu    sync.RWMutex
	db    *leveldb.DB     // replaced when damaged
	files storage.Storage // the storage of db
}

func options() *opt.Options {
	return &opt.Options{
		Filter:              filter.NewBloomFilter(10),
		WriteBuffer:         8 << 20,
		CompactionTableSize: 4 << 20,
		NoSync:              true,
		Strict:              opt.StrictAll,
	}
}

// OpenEncrypted opens the index in the folder at path, creating it if necessary, and encrypts its files if
// cipher is not nil. An index that is damaged, or not encrypted with the cipher's keys, is replaced by an
// empty index.
func OpenEncrypted(path string, cipher *crypt.Cipher) (*Index, error) {
	x := &Index{path: path, cipher: cipher}
	err := x.open()
	if isDamage(err) {
		err = x.recreate()
	}
	if err != nil {
		return nil, fmt.Errorf("open derived index: %w", err)
	}
	return x, nil
}

func (x *Index) open() error {
	files, err := storage.OpenFile(x.path, false)
	if errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.EWOULDBLOCK) {
		return fmt.Errorf("%w: %s", ErrInUse, x.path)
	}
	if err != nil {
		return err
	}
	if x.cipher != nil {
		files = encryptedStorage{files, x.cipher}
	}

	db, err := leveldb.Open(files, options())
	if err != nil {
		_ = files.Close() // Close only releases the lock
		return err
	}
	x.db, x.files = db, files
	return nil
}

func (x *Index) close() error {
	if x.db == nil {
		return nil
	}
	err := x.db.Close()
	if errors.Is(err, leveldb.ErrClosed) {
		return nil
	}
	return errors.Join(err, x.files.Close())
}

// isDamage reports whether err means that the database's files are damaged. Missing or truncated files show
// up as read errors.
func isDamage(err error) bool {
	return err != nil && (errors.As(err, new(*ldberrors.ErrCorrupted)) || errors.As(err, new(*storage.ErrCorrupted)) ||
		errors.Is(err, os.ErrNotExist) || errors.Is(err, io.EOF) || errors.Is(err, crypt.ErrSegment) ||
		errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, leveldb.ErrReadOnly) || errors.Is(err, crypt.ErrChanged))
}

// withDB runs fn on the database. If fn encounters damage, it replaces the database by an empty one and
// returns ErrLost. The lock is not held during fn, so fn may use the index. If fn fails after another
// goroutine has replaced the database, the error is ErrLost too.
func (x *Index) withDB(fn func(*leveldb.DB) error) error {
	x.mu.RLock()
	db := x.db
	x.mu.RUnlock()
	err := fn(db)
	if _, isOwners := errors.AsType[ownerError](err); err == nil || isOwners {
		return err
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.db != db {
		return ErrLost
	}
	if !isDamage(err) {
		return fmt.Errorf("derived index: %w", err)
	}
	if remakeErr := x.recreate(); remakeErr != nil {
		return hint.With(fmt.Errorf("cannot rebuild a damaged local index: %w", remakeErr),
			"check the disk's free space and permissions, and run the command again; no data was lost")
	}
	return fmt.Errorf("%w: %w", ErrLost, err)
}

// recreate replaces the database by an empty one. The caller holds the lock.
func (x *Index) recreate() error {
	_ = x.close()
	if err := os.RemoveAll(x.path); err != nil {
		return err
	}
	return x.open()
}

// ownerError marks an error that comes from a caller's callback, and so says nothing about the database.
type ownerError struct{ error }

func entryKey(key []byte) []byte { return append([]byte{prefixEntry}, key...) }

// Get returns the value of key, and whether it exists. The caller owns the value.
func (x *Index) Get(key []byte) (value []byte, ok bool, err error) {
	return x.get(entryKey(key))
}

// Watermark returns the value that the last Write stored to record how far the index is built. It returns nil
// if the index is new or was lost, and the caller must then build the index from the beginning.
func (x *Index) Watermark() ([]byte, error) {
	value, _, err := x.get([]byte{prefixWatermark})
	return value, err
}

func (x *Index) get(key []byte) (value []byte, ok bool, err error) {
	err = x.withDB(func(db *leveldb.DB) error {
		var err error
		if value, err = db.Get(key, nil); errors.Is(err, leveldb.ErrNotFound) {
			return nil
		}
		ok = err == nil
		return err
	})
	return value, ok, err
}

// Batch collects changes that are applied atomically. The zero value is empty.
type Batch struct{ batch leveldb.Batch }

// Put sets the value of key. Both are copied.
func (b *Batch) Put(key, value []byte) { b.batch.Put(entryKey(key), value) }

// Delete removes key.
func (b *Batch) Delete(key []byte) { b.batch.Delete(entryKey(key)) }

// Write atomically applies the writes in b and stores watermark, the caller's record of how far the index is
// built. watermark must not be empty. b is empty afterwards.
func (x *Index) Write(b *Batch, watermark []byte) error {
	if len(watermark) == 0 {
		return errors.New("derived index: write without a watermark")
	}
	b.batch.Put([]byte{prefixWatermark}, watermark)
	err := x.withDB(func(db *leveldb.DB) error { return db.Write(&b.batch, nil) })
	b.batch.Reset()
	return err
}

// Range calls fn, in ascending order, for the keys that begin with prefix and are not below from. A nil from
// means no lower bound. If fn fails, Range stops and returns that error unwrapped. The slices are valid only
// during the call. Concurrent writes are not seen.
func (x *Index) Range(ctx context.Context, prefix, from []byte, fn func(key, value []byte) error) error {
	err := x.withDB(func(db *leveldb.DB) error {
		bounds := util.BytesPrefix(entryKey(prefix))
		if start := entryKey(from); string(start) > string(bounds.Start) {
			bounds.Start = start
		}
		it := db.NewIterator(bounds, nil)
		defer it.Release()
		for it.Next() {
			if err := ctx.Err(); err != nil {
				return ownerError{err}
			}
			if err := fn(it.Key()[1:], it.Value()); err != nil {
				return ownerError{err}
			}
		}
		return it.Error()
	})
	if owner, ok := errors.AsType[ownerError](err); ok {
		return owner.error
	}
	return err
}

// Reset empties the index. It also removes the record of how far the index is built (see [Index.Watermark]).
func (x *Index) Reset() error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.recreate(); err != nil {
		return fmt.Errorf("reset derived index: %w", err)
	}
	return nil
}

// Use calls build to bring the index up to date, and then calls read. If either function meets damage, the
// index is wiped and both run once more, so that build starts from the beginning. Their other errors are
// returned as they are.
func (x *Index) Use(ctx context.Context, build, read func(context.Context, *Index) error) error {
	var err error
	for range 2 {
		if err = build(ctx, x); err == nil {
			err = read(ctx, x)
		}
		if !errors.Is(err, ErrLost) {
			return err
		}
	}
	return err
}

// Close hands all writes to the operating system, and closes the index.
func (x *Index) Close() error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.close(); err != nil {
		return fmt.Errorf("close derived index: %w", err)
	}
	return nil
}
