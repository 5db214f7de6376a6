package object

import (
	"context"
	"fmt"
	"slices"
)

// A large record (body, transaction tree, receipts, access lists or Blob) is a single object if it fits.
// Otherwise its encoding is cut into leaf blobs, and the record is named by the hash of their BlobList. The
// cuts are at fixed offsets, so equal records have equal names.

// Piece is one object of a large record.
type Piece struct {
	Kind Kind
	Hash Hash
	Data []byte
}

// Split cuts an encoded record into the objects that store it. The last piece refers to the others, and its
// hash names the record. A record of up to MaxSizeBytes is a single piece that aliases data. To store raw
// bytes, wrap them in a Blob first. The error wraps ErrMalformed.
func Split(kind Kind, data []byte) ([]Piece, error) {
	if err := checkWhole(kind, data); err != nil {
		return nil, err
	}
	if len(data) <= MaxSizeBytes {
		return []Piece{{Kind: kind, Hash: Sum(data), Data: data}}, nil
	}
	list := BlobList{SizeBytes: uint64(len(data))}
	pieces := make([]Piece, 0, pieceCount(len(data))+1)
	for rest := data; len(rest) > 0; {
		n := min(len(rest), largePieceBytes)
		leaf := (&Blob{Data: rest[:n]}).Encode()
		rest = rest[n:]
		pieces = append(pieces, Piece{Kind: KindBlob, Hash: Sum(leaf), Data: leaf})
		list.Pieces = append(list.Pieces, pieces[len(pieces)-1].Hash)
	}
	root := list.Encode()
	return append(pieces, Piece{Kind: KindBlob, Hash: Sum(root), Data: root}), nil
}

// checkWhole checks that data has the header of an unsplit record of the given kind, and a permitted size.
func checkWhole(kind Kind, data []byte) error {
	got, err := KindOf(data)
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", kind, err)
	case got != kind:
		return fmt.Errorf("%s: %w: it is a %s", kind, ErrMalformed, got)
	case len(data) > kind.maxBytes():
		return fmt.Errorf("%s: %w: %d bytes are above the limit of %d", kind, ErrMalformed, len(data), kind.maxBytes())
	case isBlobList(data):
		return fmt.Errorf("%s: %w: a list of pieces is not a record", kind, ErrMalformed)
	}
	return nil
}

// Getter reads objects. Get must verify the bytes against h, since this package does not hash them again.
type Getter interface {
	Get(ctx context.Context, h Hash) ([]byte, error)
}

// GetHeader loads the header named h. Errors are the Getter's or those of DecodeHeader.
func GetHeader(ctx context.Context, from Getter, h Hash) (*Header, error) {
	data, err := from.Get(ctx, h)
	if err != nil {
		return nil, err
	}
	return DecodeHeader(data)
}

// Join is the inverse of Split: it returns the encoded record named h, if it has at most maxBytes. The caller
// must not modify the result. To resist a forged size, Join reads every piece before it allocates the result.
// Errors are the Getter's or wrap ErrMalformed.
func Join(ctx context.Context, from Getter, h Hash, maxBytes int) ([]byte, error) {
	data, err := from.Get(ctx, h)
	if err != nil {
		return nil, err
	}
	sizeBytes, isList := uint64(len(data)), isBlobList(data)
	var list *BlobList
	if isList {
		if list, err = DecodeBlobList(data); err != nil {
			return nil, fmt.Errorf("object %s: %w", h.Short(), err)
		}
		sizeBytes = list.SizeBytes
	}
	if sizeBytes > uint64(max(maxBytes, 0)) {
		return nil, fmt.Errorf("object %s: %w: %d bytes are above the limit of %d", h.Short(), ErrMalformed, sizeBytes, maxBytes)
	}
	if isList {
		if data, err = joinPieces(ctx, from, list); err != nil {
			return nil, fmt.Errorf("object %s: %w", h.Short(), err)
		}
	}
	kind, err := KindOf(data)
	if err == nil {
		err = checkWhole(kind, data)
	}
	if err != nil {
		return nil, fmt.Errorf("object %s: %w", h.Short(), err)
	}
	return data, nil
}

func joinPieces(ctx context.Context, from Getter, list *BlobList) ([]byte, error) {
	pieces := make([][]byte, len(list.Pieces))
	left := int(list.SizeBytes)
	for i, h := range list.Pieces {
		data, err := from.Get(ctx, h)
		if err != nil {
			return nil, fmt.Errorf("piece %d, %s: %w", i, h.Short(), err)
		}
		leaf, err := decodeBlob(data, largePieceBytes)
		if err != nil {
			return nil, fmt.Errorf("piece %d, %s: %w", i, h.Short(), err)
		}
		if want := min(largePieceBytes, left); len(leaf.Data) != want {
			return nil, fmt.Errorf("piece %d, %s: %w: %d bytes, want %d", i, h.Short(), ErrMalformed, len(leaf.Data), want)
		}
		pieces[i] = leaf.Data
		left -= len(leaf.Data)
	}
	return slices.Concat(pieces...), nil
}
