package store

import (
	"context"
	"errors"
	"fmt"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// Size limits of a store.
const (
	// MaxObjectBytes is the size of the largest object.
	MaxObjectBytes = object.MaxSizeBytes
	// MaxSealBytes is the maximum size of a seal, the signature or other short string that is stored beside
	// an object.
	MaxSealBytes = packfile.MaxSealBytes
)

// Errors that callers branch on. They are wrapped: use errors.Is.
var (
	// ErrNotFound says that the store does not hold the object.
	ErrNotFound = problem.New("store.not-found", "object not found")
	// ErrCorrupt is matched by every CorruptError.
	ErrCorrupt = problem.New("store.corrupt", "damaged store")
	// ErrReadOnly says that a store opened for reading was asked to write.
	ErrReadOnly = problem.New("store.read-only", "store is read-only")
	// ErrBusy says that the store already has an open writer.
	ErrBusy = problem.New("store.busy", "store has an open writer")
	// ErrClosed says that the store was used after Close, or a writer after it ended.
	ErrClosed = errors.New("already closed")
	// ErrRefused says that an object breaks a rule of Put: its kind, size or hash is wrong.
	ErrRefused = problem.New("store.refused", "object refused")
)

// CorruptError reports the position and the nature of damage. It matches ErrCorrupt. If a single object is
// known to be bad, Object is its stated hash, and Actual is the hash of its bytes if they could be read.
type CorruptError struct {
	File   string // name of the file within the folder of packs
	Offset int64  // in bytes from the start of the file
	Reason string
	Object object.Hash
	Actual object.Hash
}

func (e *CorruptError) Error() string {
	s := fmt.Sprintf("%s: damaged at offset %d: %s", e.File, e.Offset, e.Reason)
	if !e.Object.IsZero() {
		s += fmt.Sprintf(": object %s", e.Object)
	}
	if !e.Actual.IsZero() {
		s += fmt.Sprintf(" has the hash %s", e.Actual)
	}
	return s
}

// Is makes errors.Is(err, ErrCorrupt) true.
func (e *CorruptError) Is(target error) bool { return target == ErrCorrupt }

// Reader reads objects by hash. Its methods are safe for concurrent use.
type Reader interface {
	// Get returns the bytes of the object h, whose hash has been checked. The slice is shared: the caller
	// must not modify it, and should copy any part that it keeps for long, as the slice may pin a whole
	// decompressed frame. The error is ErrNotFound for an absent object, and a *CorruptError for a damaged
	// one.
	Get(ctx context.Context, h object.Hash) ([]byte, error)
	// Seal returns the seal stored beside h, or nil if it has none. It fails as Get does. A seal is not
	// covered by the object's hash, so the caller must verify it.
	Seal(ctx context.Context, h object.Hash) ([]byte, error)
	// Has reports whether the store holds h, without reading its bytes.
	Has(ctx context.Context, h object.Hash) (bool, error)
}

// Info describes one object.
type Info struct {
	Hash          object.Hash
	Kind          object.Kind
	SizeBytes     int // plain, before compression
	SealSizeBytes int
}

// Store is a set of objects by hash that only grows, until it is compacted.
type Store interface {
	Reader
	// Stat describes h without reading its bytes, or fails with ErrNotFound.
	Stat(ctx context.Context, h object.Hash) (Info, error)
	// Prefix returns the hashes that begin with the given lower-case hex digits, in ascending order. It
	// returns at most limit hashes, if limit is positive, and only objects of the given kinds, if any are
	// given. A prefix that is not hex fails with object.ErrBadHash.
	Prefix(ctx context.Context, hexPrefix string, limit int, kinds ...object.Kind) ([]object.Hash, error)
	// Each calls fn once for every object, in no particular order, until fn fails. It returns the error of fn
	// unwrapped. Objects committed concurrently may be missed. If damage may hide objects, Each and Prefix
	// yield the visible objects and also return a *CorruptError.
	Each(ctx context.Context, fn func(Info) error) error
	// Begin opens the store's writer. There is one at a time: a second Begin is ErrBusy.
	// The caller holds the repository's lock, so that no other process writes either.
	Begin(ctx context.Context) (Writer, error)
	// Close releases the store; an open writer is rolled back. Slices that Get returned
	// stay valid.
	Close() error
}

// Writer adds objects to a store in one transaction. Its methods are safe for concurrent use. Its Get, Seal
// and Has see the objects that were put, as well as the store's.
//
// Nothing that was put is visible to the store's own readers before Commit. Writing is streamed, so after a
// crash, or from another process, complete objects may be visible that were never committed. That is
// harmless: they are named by their content, and nothing refers to them.
type Writer interface {
	Reader
	// Put adds an object whose hash is h. The data is copied before Put returns. Putting an object that the
	// store already holds does nothing. Put trusts h unless the store is set to verify hashes; a wrong hash
	// is detected by the first Get, which never serves such an object. An invalid kind, or an empty or
	// oversized object, fails with ErrRefused. An error of an earlier write may surface here.
	Put(kind object.Kind, h object.Hash, data []byte) error
	// PutSealed is like Put, but also stores a seal of at most MaxSealBytes beside the object. The first seal
	// wins: if h is already stored, the new seal is dropped.
	PutSealed(kind object.Kind, h object.Hash, data, seal []byte) error
	// Replaces reports whether another object is read in the place of h, as after an erasure. A Put of h is
	// then dropped.
	Replaces(h object.Hash) bool
	// Commit makes everything that was put durable and visible. If it fails, nothing
	// becomes visible and the writer must be rolled back.
	Commit(ctx context.Context) error
	// Rollback discards everything that was put. It does nothing after a successful Commit or an earlier
	// Rollback, so it can be deferred.
	Rollback() error
}

// checkPut applies the rules that hold for every implementation of Put.
func checkPut(kind object.Kind, h object.Hash, data, seal []byte, verify bool) error {
	switch {
	case !kind.Valid():
		return fmt.Errorf("%w: %s: unknown %s", ErrRefused, h.Short(), kind)
	case len(data) == 0:
		return fmt.Errorf("%w: %s %s: empty", ErrRefused, kind, h.Short())
	case len(data) > MaxObjectBytes:
		return hint.With(fmt.Errorf("%w: %s %s: %d bytes, above the limit of %d", ErrRefused, kind, h.Short(), len(data), MaxObjectBytes),
			"aergo never writes an object this large; if it came from a remote, ask its owner to run aergo fsck there")
	case len(seal) > MaxSealBytes:
		return hint.With(
			fmt.Errorf("%w: %s %s: seal of %d bytes, above the limit of %d", ErrRefused, kind, h.Short(), len(seal), MaxSealBytes),
			"aergo never writes an object this large; if it came from a remote, ask its owner to run aergo fsck there")
	}
	if verify {
		if actual := object.Sum(data); actual != h {
			return problem.Explain(fmt.Errorf("%w: %s %s: its bytes have the hash %s", ErrRefused, kind, h, actual),
				summaryAltered, hintAltered)
		}
	}
	return nil
}

func notFound(h object.Hash) error { return fmt.Errorf("%s: %w", h, ErrNotFound) }

// The summary and the hint for an object that does not match its hash. The fault is usually at the object's
// source.
const (
	summaryAltered = "the data does not match its hash, so it was not stored"
	hintAltered    = "if it came from a remote, try again, then ask its owner to run aergo fsck there; otherwise run aergo fsck here"
)
