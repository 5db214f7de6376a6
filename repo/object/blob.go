package object

// A blob has two forms, distinguished by their number of elements:
//
//	leaf   [version, kind, data]
//	list   [version, kind, size in bytes, [hash of a leaf...]]

const (
	blobLeafFields = 1
	blobListFields = 2
)

// Blob is a blob object that holds data directly, instead of referring to other blobs. The data is a piece of
// a long value, of a file or of a large record.
type Blob struct{ Data []byte }

// Encode returns the canonical encoding of b. It may be larger than an object: see Split.
func (b *Blob) Encode() []byte { return b.appendTo(make([]byte, 0, len(b.Data)+blobHeadBytes)) }

// blobHeadBytes is an upper bound on the bytes that precede a leaf's data.
const blobHeadBytes = 16

func (b *Blob) appendTo(out []byte) []byte {
	return AppendBytes(appendRecord(out, KindBlob, blobLeafFields), b.Data)
}

// decodeBlob reads the leaf form of a blob.
func decodeBlob(data []byte, maxBytes int) (Blob, error) {
	r := ReaderOf(data)
	r.recordHeader(KindBlob, blobLeafFields)
	b := Blob{Data: r.Bytes(maxBytes)}
	if err := r.finish(KindBlob); err != nil {
		return Blob{}, err
	}
	return b, nil
}

// BlobList represents a record that is too large for one blob, as a list of smaller blobs. The record is
// SizeBytes long, and consists of the data of Pieces, concatenated. Every piece but the last holds exactly
// 512 KiB.
type BlobList struct {
	SizeBytes uint64 // above MaxSizeBytes, up to MaxLargeBytes
	Pieces    []Hash
}

// Encode returns the canonical encoding of l.
func (l *BlobList) Encode() []byte {
	out := appendRecord(make([]byte, 0, 16+(2+HashSize)*len(l.Pieces)), KindBlob, blobListFields)
	out = AppendUint(out, l.SizeBytes)
	out = AppendList(out, l.Pieces, AppendHash)
	return out
}

// DecodeBlobList reads the list form of a blob.
func DecodeBlobList(data []byte) (*BlobList, error) {
	r := ReaderOf(data)
	r.recordHeader(KindBlob, blobListFields)
	l := &BlobList{SizeBytes: r.UintMax(MaxLargeBytes)}
	n := r.sizedArray(maxLargePieces, 2+HashSize)
	if r.err == nil && (l.SizeBytes <= MaxSizeBytes || n != pieceCount(int(l.SizeBytes))) {
		r.Fail("%d pieces for %d bytes", n, l.SizeBytes)
	}
	if r.err == nil {
		l.Pieces = make([]Hash, n)
	}
	for i := range l.Pieces {
		l.Pieces[i] = r.Hash()
	}
	if err := r.finish(KindBlob); err != nil {
		return nil, err
	}
	return l, nil
}

// BlobLeaves returns the hashes of a blob's pieces if data encodes a [BlobList], and nil if data encodes a
// blob that holds its content directly.
func BlobLeaves(data []byte) ([]Hash, error) {
	if !isBlobList(data) {
		_, err := decodeBlob(data, MaxLargeBytes)
		return nil, err
	}
	l, err := DecodeBlobList(data)
	if err != nil {
		return nil, err
	}
	return l.Pieces, nil
}

// isBlobList reports whether data has the header of a BlobList.
func isBlobList(data []byte) bool {
	kind, elements, err := recordHead(data)
	return err == nil && kind == KindBlob && elements == 2+blobListFields
}

// pieceCount returns the number of pieces in a large record of the given size.
func pieceCount(sizeBytes int) int { return (sizeBytes + largePieceBytes - 1) / largePieceBytes }
