package blobstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
)

// A private file has a head, which is stored and transferred like the content of any file, and pieces that
// only its readers get; see package object. So a repository that has the head has all that it must have.
//
// A piece leaves this package only through a Reader, and a Reader asks its Gate about each piece. The gate
// judges by the readers in the piece itself, which its hash covers: a row or a head that names somebody
// else's content under other readers gets nothing.

// PrivateFile describes the private file that a Gate is asked about.
type PrivateFile struct {
	Readers string      // separated by commas
	Hash    object.Hash // as rows have it; zero for a piece that only the file's readers can know of
}

// A Gate returns nil if the person or node for which it stands may have the content of a private file.
// Otherwise the error wraps ErrPrivate, unless the gate could not find out.
type Gate func(ctx context.Context, f PrivateFile) error

// Reader reads the contents of files for one recipient.
type Reader struct {
	volumes *Volumes
	gate    Gate
}

// NewReader returns a reader for the recipient that a gate stands for.
func NewReader(r *plumbing.Repository, gate Gate) (*Reader, error) {
	volumes, err := Open(r)
	return &Reader{volumes, gate}, err
}

// Get returns an object of a file as it is stored.
func (rd *Reader) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	data, err := rd.volumes.get(ctx, h)
	if err != nil || !object.IsPrivatePiece(data) {
		return data, err
	}

	p, err := object.DecodePrivatePiece(data)
	if err != nil {
		return nil, err
	}
	head, err := p.Head(h)
	if err != nil {
		return nil, err
	}
	f := PrivateFile{Readers: p.Readers}
	isTopmost, err := rd.volumes.Has(ctx, head.Ref().Hash)
	if err != nil {
		return nil, err
	}
	if isTopmost {
		f.Hash = head.Ref().Hash
	}

	if err := rd.gate(ctx, f); err != nil {
		return nil, err
	}
	return data, nil
}

// Copy writes length bytes of a file from an offset on, as far as it has them. The error wraps ErrPrivate if
// the recipient may not have them, and ErrNotHere if they are not here.
func (rd *Reader) Copy(ctx context.Context, to io.Writer, ref object.FileRef, offset, length uint64) error {
	var from object.Getter = getterFunc(rd.volumes.get)
	if min(length, ref.SizeBytes) >= onceBytes {
		ahead := newSequentialGetter(rd.volumes, length >= longBytes)
		defer func() { _, _ = ahead.wait() }()
		from = ahead
	}

	head, err := rd.volumes.headOf(ctx, ref)
	if err != nil {
		return err
	}
	content := ref
	if head != nil {
		content = head.Content
		from = rd.unwrapping(from, PrivateFile{head.Readers, ref.Hash})
	}

	err = object.CopyFile(ctx, to, from, content, offset, length)
	if errors.Is(err, store.ErrNotFound) {
		return fmt.Errorf("file %s: %w", ref.Hash.Short(), ErrNotHere)
	}
	return err
}

// unwrapping returns a getter for the blobs in the pieces of a private file. It asks the gate before each
// piece, so a download ends when its right does.
//
// All pieces must have the salt of the first. Otherwise a reader from whom a governor withholds a file could
// put a piece of their own on top of its content, and read that under a new hash.
func (rd *Reader) unwrapping(from object.Getter, f PrivateFile) object.Getter {
	var first atomic.Pointer[object.Label]
	return getterFunc(func(ctx context.Context, h object.Hash) ([]byte, error) {
		if err := rd.gate(ctx, f); err != nil {
			return nil, err
		}
		data, err := from.Get(ctx, h)
		if err != nil {
			return nil, err
		}
		p, err := object.DecodePrivatePiece(data)
		if err != nil {
			return nil, err
		}
		first.CompareAndSwap(nil, &object.Label{Readers: f.Readers, Salt: p.Salt})
		if p.Label != *first.Load() {
			return nil, fmt.Errorf("%w: it has other readers or another salt than its file", object.ErrMalformed)
		}
		return p.Blob, nil
	})
}

// Privacy says what a recipient can have of a private file.
type Privacy struct {
	object.Label      // Readers is empty if the file is not private. Salt is set if IsHere is
	IsWithheld   bool // the recipient may not have the content
	IsHere       bool // the recipient may have the content, and it is here
}

// Describe returns the privacy of a file. It is zero for a file that is public, or of which nothing is here.
func (rd *Reader) Describe(ctx context.Context, ref object.FileRef) (Privacy, error) {
	head, err := rd.volumes.headOf(ctx, ref)
	if head == nil {
		return Privacy{}, err
	}

	out := Privacy{Label: object.Label{Readers: head.Readers}}
	if err := rd.gate(ctx, PrivateFile{head.Readers, ref.Hash}); err != nil {
		out.IsWithheld = true
		return out, plumbing.Ignore(err, ErrPrivate)
	}

	top, err := rd.volumes.topPieceOf(ctx, head)
	if top != nil {
		out.Salt = top.Salt
		out.IsHere = true
	}
	return out, err
}

// topPieceOf returns the piece that a head names. It returns nil if that is absent, or belongs to another
// head: any writer can make up a head for somebody else's content.
func (s *Volumes) topPieceOf(ctx context.Context, head *object.PrivateHead) (*object.PrivatePiece, error) {
	data, err := s.get(ctx, head.Content.Hash)
	if err != nil {
		return nil, plumbing.Ignore(err, store.ErrNotFound)
	}
	if top, err := object.DecodePrivatePiece(data); err == nil {
		if own, err := top.Head(head.Content.Hash); err == nil && *own == *head {
			return top, nil
		}
	}
	return nil, nil
}

// headOf returns the head of a private file. It returns nil for a file that is public or absent, and reads no
// object for those.
func (s *Volumes) headOf(ctx context.Context, ref object.FileRef) (*object.PrivateHead, error) {
	if !s.isPrivate(ctx, ref.Hash) {
		return nil, ctx.Err()
	}
	data, err := s.get(ctx, ref.Hash)
	if err != nil {
		return nil, err
	}
	head, err := object.DecodePrivateHead(data)
	if err != nil || head.Content.SizeBytes != ref.SizeBytes {
		return nil, nil //nolint:nilerr // any writer can name such an object; reading it as a file fails
	}
	return head, nil
}

// isPrivate reports whether a volume has an object as the head or a piece of a private file.
func (s *Volumes) isPrivate(ctx context.Context, h object.Hash) bool {
	info, err := readFirst(s, func(disk *store.Disk) (store.Info, error) { return disk.Stat(ctx, h) })
	return err == nil && info.Kind == object.KindPrivate
}

// FindLackingPrivate returns the private files of a set whose heads are here, but not their whole contents.
// It leaves out the files that the gate withholds.
func FindLackingPrivate(ctx context.Context, r *plumbing.Repository, files Set, gate Gate) (map[object.FileRef]*object.PrivateHead, error) {
	if len(files) == 0 {
		return nil, nil
	}
	volumes, err := Open(r)
	if err != nil {
		return nil, err
	}

	lacking := map[object.FileRef]*object.PrivateHead{}
	contents := Set{}
	for ref := range files {
		head, err := volumes.headOf(ctx, ref)
		if head == nil {
			if err := plumbing.Ignore(err, store.ErrCorrupt); err != nil { // FindIncomplete reports damage
				return nil, err
			}
			continue
		}
		lacking[ref] = head
		contents[head.Content] = struct{}{}
	}

	incomplete, err := FindIncomplete(ctx, r, contents)
	if err != nil {
		return nil, err
	}
	for ref, head := range lacking {
		if _, lacks := incomplete[head.Content]; !lacks {
			delete(lacking, ref)
		} else if err := gate(ctx, PrivateFile{head.Readers, ref.Hash}); errors.Is(err, ErrPrivate) {
			delete(lacking, ref)
		} else if err != nil {
			return nil, err
		}
	}
	return lacking, nil
}

// getterFunc is a function as an object.Getter.
type getterFunc func(ctx context.Context, h object.Hash) ([]byte, error)

// Get implements object.Getter.
func (f getterFunc) Get(ctx context.Context, h object.Hash) ([]byte, error) { return f(ctx, h) }
