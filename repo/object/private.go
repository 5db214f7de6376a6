package object

import (
	"fmt"
	"io"
)

// A private file is a file that names its readers. Its objects have two forms:
//
//	head   [version, kind, readers, [size, hash of the content's root]]
//	piece  [version, kind, readers, salt, leaf or node of the content]
//
// The FileRef names the head, which is public. The file's content is split into a tree of objects like the
// content of any file, but each of these objects is wrapped in a piece. So the bytes of a piece alone
// determine who may receive it, and no row or head written by another author changes that. The salt is known
// only to readers, and keeps others from confirming a guess of the content by its hash.

const (
	// MaxReadersBytes bounds the text that names the readers of a private file.
	MaxReadersBytes = 4 << 10
	// SaltSize is the length of a private file's salt.
	SaltSize = 16

	privateHeadFields  = 2
	privatePieceFields = 3
	// maxPrivatePieceBytes is the maximum size of a piece of a private file. It leaves space in the piece's
	// object for the [Label] with the readers and the salt.
	maxPrivatePieceBytes = maxFilePieceBytes - 2*MaxReadersBytes
)

// Label is the list of readers and the salt, which every piece of a private file carries.
type Label struct {
	Readers string // separated by commas
	Salt    [SaltSize]byte
}

// PrivateHead is the public part of a private file.
type PrivateHead struct {
	Readers string
	Content FileRef // names the topmost piece
}

// Encode returns the canonical encoding of h.
func (h *PrivateHead) Encode() []byte {
	out := AppendText(appendRecord(nil, KindPrivate, privateHeadFields), h.Readers)
	return AppendFileRef(AppendArray(out, 2), h.Content)
}

// Ref returns the reference by which rows name the file.
func (h *PrivateHead) Ref() FileRef {
	return FileRef{SizeBytes: h.Content.SizeBytes, Hash: Sum(h.Encode())}
}

// DecodePrivateHead decodes the public header of a private file, which lists the file's readers and refers to
// its content.
func DecodePrivateHead(data []byte) (*PrivateHead, error) {
	r := ReaderOf(data)
	r.recordHeader(KindPrivate, privateHeadFields)
	h := &PrivateHead{Readers: r.readers()}
	r.ArrayOf(2)
	h.Content = r.FileRef()
	if err := r.finish(KindPrivate); err != nil {
		return nil, err
	}
	return h, nil
}

// PrivatePiece is an object of a private file's content.
type PrivatePiece struct {
	Label
	Blob []byte // the encoded leaf or node
}

// DecodePrivatePiece decodes a piece of a private file. It does not check the content that the piece wraps
// (the field Blob).
func DecodePrivatePiece(data []byte) (*PrivatePiece, error) {
	r := ReaderOf(data)
	r.recordHeader(KindPrivate, privatePieceFields)
	p := &PrivatePiece{Label: Label{Readers: r.readers()}}
	if n := copy(p.Salt[:], r.Bytes(SaltSize)); r.err == nil && n != SaltSize {
		r.Fail("salt of %d bytes", n)
	}
	if r.err != nil {
		return nil, fmt.Errorf("%s: %w", KindPrivate, r.err)
	}
	p.Blob = r.Rest()
	return p, nil
}

// Head assumes that p is the root of a private file's content, and returns the PrivateHead of that file. h is
// the hash of p.
func (p *PrivatePiece) Head(h Hash) (*PrivateHead, error) {
	head := &PrivateHead{Readers: p.Readers, Content: FileRef{Hash: h}}
	if !isBlobNode(p.Blob) {
		leaf, err := decodeBlob(p.Blob, maxPrivatePieceBytes)
		head.Content.SizeBytes = uint64(len(leaf.Data))
		return head, err
	}

	children, err := decodeBlobNode(p.Blob)
	for _, c := range children {
		head.Content.SizeBytes += c.SizeBytes
	}
	return head, err
}

func (r *Reader) readers() string {
	text := r.Text(MaxReadersBytes)
	if r.err == nil && text == "" {
		r.Fail("private file without readers")
	}
	return text
}

// IsPrivateHead reports whether data begins like the head of a private file, the public object that names the
// file's readers and content.
func IsPrivateHead(data []byte) bool { return isPrivate(data, privateHeadFields) }

// IsPrivatePiece reports whether data begins like a piece of a private file.
func IsPrivatePiece(data []byte) bool { return isPrivate(data, privatePieceFields) }

func isPrivate(data []byte, fields byte) bool {
	return len(data) > 3 && data[0] == 0x82+fields && data[1] == Version && data[2] == byte(KindPrivate)
}

// CutPrivate divides a private file into objects and passes them to put, as Cut does for other files. The
// last object that put receives is the file's public header ([PrivateHead]).
func (f *FileCutter) CutPrivate(from io.Reader, label Label, put PutBlob) (FileRef, error) {
	if label.Readers == "" || len(label.Readers) > MaxReadersBytes {
		return FileRef{}, fmt.Errorf("%s: %w: its readers take %d bytes, want 1 to %d",
			KindPrivate, ErrMalformed, len(label.Readers), MaxReadersBytes)
	}

	wrapper := AppendText(appendRecord(nil, KindPrivate, privatePieceFields), label.Readers)
	content, err := f.cut(from, blobTree{put: put, wrapper: AppendBytes(wrapper, label.Salt[:])}, maxPrivatePieceBytes)
	if err != nil {
		return FileRef{}, err
	}

	head := PrivateHead{Readers: label.Readers, Content: content}
	if put != nil {
		err = put(head.Ref().Hash, head.Encode())
	}
	return head.Ref(), err
}

// privateParts is FileParts for an object of a private file. It returns no parts for the file's head object
// (see [PrivateHead]), because most repositories that hold this object never get the file's content.
func privateParts(data []byte) ([]BlobRef, error) {
	if IsPrivateHead(data) {
		_, err := DecodePrivateHead(data)
		return nil, err
	}
	p, err := DecodePrivatePiece(data)
	if err != nil {
		return nil, err
	}
	return blobParts(p.Blob)
}
