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

// A private file has a public part, called its head, and pieces that hold its content; see package object.
// The head is stored and transferred like the content of any file, but only the file's readers get the
// pieces. A repository therefore counts as complete if it has the head.
//
// A piece leaves this package only through a Reader, which asks its [Gate] whether each piece may be
// released. The Gate uses the list of readers in the piece itself, which the piece's hash covers. So nobody
// can gain access by writing a row or a head that refers to another user's content with a different list of
// readers.

// PrivateFile describes the private file that a Gate is asked about.
type PrivateFile struct {
	Readers string      // comma-separated names
	Hash    object.Hash // as stored in rows; zero for a piece known only to the file's readers
}

// A Gate returns nil if the person or node that it represents may read the content of a private file.
// Otherwise the error wraps ErrPrivate, unless the check itself failed.
type Gate func(ctx context.Context, f PrivateFile) error

// Reader reads the contents of files for one recipient.
type Reader struct {
	volumes *Volumes
	gate    Gate
}

// NewReader returns a reader of r's stored files. gate decides which private files the recipient of the data
// may read.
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

// Copy writes up to length bytes of a file, starting at offset. The error wraps ErrPrivate if the recipient
// may not read the file, and ErrNotHere if its content is not stored locally.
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
		from = rd.newPrivateGetter(from, PrivateFile{head.Readers, ref.Hash})
	}

	err = object.CopyFile(ctx, to, from, content, offset, length)
	if errors.Is(err, store.ErrNotFound) {
		return fmt.Errorf("file %s: %w", ref.Hash.Short(), ErrNotHere)
	}
	return err
}

// newPrivateGetter returns a getter for the blobs inside the pieces of a private file. It checks the reader's
// permission (rd.gate) before each piece, so a download stops as soon as access is revoked.
//
// All pieces must have the same salt as the first. Otherwise a reader from whom the governing contract
// withholds a file could create a root piece of their own that refers to the file's pieces, and read the
// content under a new hash.
func (rd *Reader) newPrivateGetter(from object.Getter, f PrivateFile) object.Getter {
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

// Privacy describes a recipient's access to a private file.
type Privacy struct {
	object.Label      // Readers is empty for a public file; Salt is set only if IsHere
	IsWithheld   bool // the recipient may not read the content
	IsHere       bool // the recipient may read the content, and it is stored locally
}

// Describe returns who may read a private file, and whether its content is stored here or is withheld from
// the person or node that rd reads for. The result is zero if the file is public or absent.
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

// topPieceOf returns the root piece of the private file with the given header. It returns nil if the piece is
// absent or belongs to a different header, since any writer can forge a header for another user's content.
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

// headOf returns the public header of a private file. If the file is public or absent, it returns nil without
// reading any object.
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

// isPrivate reports whether a volume stores h as the head or a piece of a private file.
func (s *Volumes) isPrivate(ctx context.Context, h object.Hash) bool {
	info, err := readFirst(s, func(disk *store.Disk) (store.Info, error) { return disk.Stat(ctx, h) })
	return err == nil && info.Kind == object.KindPrivate
}

// CountPrivate returns the number of private files in a set.
func CountPrivate(ctx context.Context, r *plumbing.Repository, files Set) (count int, err error) {
	volumes, err := Open(r)
	if err != nil {
		return 0, err
	}
	for ref := range files {
		if volumes.isPrivate(ctx, ref.Hash) {
			count++
		}
	}
	return count, ctx.Err()
}

// FindLackingPrivate returns the private files in a set whose public part ([object.PrivateHead]) is stored
// but whose contents are incomplete. It omits the files to which gate denies access.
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

// getterFunc adapts a function to object.Getter.
type getterFunc func(ctx context.Context, h object.Hash) ([]byte, error)

// Get implements object.Getter.
func (f getterFunc) Get(ctx context.Context, h object.Hash) ([]byte, error) { return f(ctx, h) }
