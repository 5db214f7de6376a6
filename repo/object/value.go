package object

import (
	"context"
	"encoding/base64"
	"fmt"
	"io"

	"aergo/internal/lists"
)

// A value that is too long for its row is stored as a tree of blobs. The leaves are pieces of the value, cut
// by content-defined chunking: a cut depends only on the 64 bytes before it and on the limits of a piece's
// size. Runs of children are grouped into nodes by their hashes in the same way, until one root is left. So
// equal values have equal roots, and a local edit replaces only a few pieces and their ancestors.
//
// For example, a value of 1 MiB has about 85 pieces. Inserting a byte in the middle shifts all later data,
// but the cuts shift with it, so typically one piece, its parent and the root are new.
//
//	node   [2, kind, [[level, size in bytes, hash]...]]
//
// A node is a blob of version 2. Its children are all one level below it, and leaves have level 0.

const (
	blobNodeVersion = 2

	// MaxValueBytes is the maximum size of a long value.
	MaxValueBytes = 64 << 20

	minPieceBytes = 4 << 10
	maxPieceBytes = 64 << 10
	// A piece ends where 13 bits of the rolling hash are zero: once in 8 KiB on average.
	cutMask = (1<<13 - 1) << 51

	maxNodeChildren = 256
	// A node ends after a child whose hash has zeros in the bits of this mask: one child in 32 on average.
	nodeEndMask  = 31
	maxBlobLevel = 32
)

// BlobRef refers to the root of a long value, or of one of its subtrees.
type BlobRef struct {
	Level     uint8 // 0 is a leaf
	SizeBytes uint64
	Hash      Hash
}

// AppendBlobRef appends the level, size and hash of r, as three CBOR items.
func AppendBlobRef(dst []byte, r BlobRef) []byte {
	return AppendHash(AppendUint(AppendUint(dst, uint64(r.Level)), r.SizeBytes), r.Hash)
}

// BlobRef reads a reference to a blob: its level, its size and its hash.
func (r *Reader) BlobRef() BlobRef { return r.blobRef(MaxValueBytes) }

func (r *Reader) blobRef(maxBytes uint64) BlobRef {
	ref := BlobRef{Level: uint8(r.UintMax(maxBlobLevel)), SizeBytes: r.UintMax(maxBytes), Hash: r.Hash()}
	if r.err == nil && ref.SizeBytes == 0 {
		r.Fail("a part of no bytes")
	}
	return ref
}

// PutBlob stores an object of a long value.
type PutBlob func(h Hash, data []byte) error

// CutValue splits a value of 1 to MaxValueBytes bytes into objects of KindBlob, and returns its root. Unless
// put is nil, it is called for each object, children before parents.
func CutValue(data []byte, put PutBlob) (BlobRef, error) {
	if len(data) == 0 || len(data) > MaxValueBytes {
		return BlobRef{}, fmt.Errorf("value of %d bytes: %w: want 1 to %d", len(data), ErrMalformed, MaxValueBytes)
	}
	gear, tree := newGear(), blobTree{put: put}
	for len(data) > 0 {
		n := gear.cut(data)
		if err := tree.addLeaf(data[:n]); err != nil {
			return BlobRef{}, err
		}
		data = data[n:]
	}
	return tree.finish()
}

func encodeBlobNode(children []BlobRef) []byte {
	out := AppendArray(make([]byte, 0, 16+(12+HashSize)*len(children)), 3)
	out = AppendUint(AppendUint(out, blobNodeVersion), uint64(KindBlob))
	out = AppendArray(out, len(children))
	for _, c := range children {
		out = AppendBlobRef(AppendArray(out, 3), c)
	}
	return out
}

// isBlobNode reports whether data has the header of an inner node of a long value or file.
func isBlobNode(data []byte) bool {
	return len(data) > 3 && data[0] == 0x83 && data[1] == blobNodeVersion && data[2] == byte(KindBlob)
}

// decodeBlobNode reads the children of a node, of a long value or of a file.
func decodeBlobNode(data []byte) ([]BlobRef, error) {
	r := ReaderOf(data)
	r.ArrayOf(3)
	r.Version(blobNodeVersion)
	if k := r.Uint(); r.err == nil && k != uint64(KindBlob) {
		r.Fail("kind %d, want %s", k, KindBlob)
	}
	n := r.sizedArray(maxNodeChildren, 4+HashSize)
	if r.err == nil && n == 0 {
		r.Fail("node without children")
	}
	children := make([]BlobRef, 0, n)
	for i := 0; i < n && r.err == nil; i++ {
		r.ArrayOf(3)
		c := r.blobRef(MaxFileBytes)
		if i > 0 && r.err == nil && c.Level != children[0].Level {
			r.Fail("children of levels %d and %d", children[0].Level, c.Level)
		}
		if i < n-1 && r.err == nil && c.Level == 0 && c.SizeBytes < minPieceBytes {
			r.Fail("piece of %d bytes, with others behind it", c.SizeBytes)
		}
		children = append(children, c)
	}
	if err := r.finish(KindBlob); err != nil {
		return nil, err
	}
	return children, nil
}

// BlobChildren returns the objects that a blob refers to: the pieces of a large record, or the parts of
// a long value. A leaf refers to none.
func BlobChildren(data []byte) ([]BlobRef, error) {
	if isBlobNode(data) {
		return decodeBlobNode(data)
	}
	pieces, err := BlobLeaves(data)
	if err != nil || len(pieces) == 0 {
		return nil, err
	}
	return lists.Map(pieces, func(h Hash) BlobRef { return BlobRef{Hash: h} }), nil
}

// CopyValue writes a long value, holding only one path of its tree in memory. Errors are the Getter's or the
// writer's, or wrap ErrMalformed if the stored objects contradict the reference.
func CopyValue(ctx context.Context, to io.Writer, from Getter, ref BlobRef) error {
	data, err := from.Get(ctx, ref.Hash)
	if err != nil {
		return fmt.Errorf("piece %s: %w", ref.Hash.Short(), err)
	}
	if ref.Level == 0 {
		leaf, err := decodeBlob(data, maxPieceBytes)
		if err == nil && uint64(len(leaf.Data)) != ref.SizeBytes {
			err = fmt.Errorf("%w: %d bytes, want %d", ErrMalformed, len(leaf.Data), ref.SizeBytes)
		}
		if err != nil {
			return fmt.Errorf("piece %s: %w", ref.Hash.Short(), err)
		}
		_, err = to.Write(leaf.Data)
		return err
	}
	children, err := PartsOf(ref, data)
	if err != nil {
		return err
	}
	for _, c := range children {
		if err := CopyValue(ctx, to, from, c); err != nil {
			return err
		}
	}
	return nil
}

// PartsOf decodes data, an inner node of the tree in which a long value is stored. It checks the node against
// its reference, and returns the node's children. A mismatch wraps ErrMalformed.
func PartsOf(ref BlobRef, data []byte) ([]BlobRef, error) {
	children, err := decodeBlobNode(data)
	if err != nil {
		return nil, fmt.Errorf("piece %s: %w", ref.Hash.Short(), err)
	}
	sum := uint64(0)
	for _, c := range children {
		sum += c.SizeBytes
	}
	if children[0].Level+1 != ref.Level || sum != ref.SizeBytes {
		return nil, fmt.Errorf("piece %s: %w: it has level %d and %d bytes, want %d and %d",
			ref.Hash.Short(), ErrMalformed, children[0].Level+1, sum, ref.Level, ref.SizeBytes)
	}
	return children, nil
}

// blobNamePrefix marks the entries of a chunk's dictionary that refer to long values; no table or field name
// can begin with it. So the objects that a chunk needs can be found without parsing its transactions. A
// transaction that uses a long value which the dictionary lacks is malformed.
const blobNamePrefix = "\x07"

// Name returns the text that stands for the long value r in the name dictionary of a chunk of transactions.
func (r BlobRef) Name() string {
	return blobNamePrefix + base64.RawURLEncoding.EncodeToString(AppendBlobRef(nil, r))
}

// ParseBlobName is the inverse of BlobRef.Name. It reports whether name refers to a long value.
func ParseBlobName(name string) (BlobRef, bool) {
	if len(name) == 0 || name[:1] != blobNamePrefix {
		return BlobRef{}, false
	}
	data, err := base64.RawURLEncoding.DecodeString(name[1:])
	r := ReaderOf(data)
	ref := r.BlobRef()
	return ref, err == nil && r.End() == nil && ref.Name() == name
}

// ValuesIn returns the references to long values that occur in names, the dictionary of names of a [Chunk].
func ValuesIn(names []string) []BlobRef {
	var refs []BlobRef
	for _, name := range names {
		if ref, ok := ParseBlobName(name); ok {
			refs = append(refs, ref)
		}
	}
	return refs
}

// NamedValues returns the long values that an encoded [Chunk] of transactions refers to. It reads only the
// chunk's list of names, not the transactions.
func NamedValues(chunk []byte) ([]BlobRef, error) {
	names, err := namesOf(chunk)
	return ValuesIn(names), err
}

// namesOf reads the dictionary of an encoded chunk.
func namesOf(chunk []byte) ([]string, error) {
	r := ReaderOf(chunk)
	r.recordHeader(KindChunk, 2)
	names := r.names()
	if r.err != nil {
		return nil, fmt.Errorf("%s: %w", KindChunk, r.err)
	}
	return names, nil
}

// HideValues blanks the entries of a chunk's dictionary that refer to long values or files. Other names keep
// their indices.
func (c *Chunk) HideValues() {
	for i, name := range c.Names {
		if IsStored(name) {
			c.Names[i] = ""
		}
	}
}

// NamesValues reports whether chunks of the batch refer to long values or files. Code that transfers batches
// needs to look into the chunks only if they do.
func (b *Batch) NamesValues() bool {
	_, ok := FindExtension(b.Extensions, ExtensionValues)
	return ok
}

// ByMerge reports whether the batch was generated by a merge, in the name of the merge's signer, rather than
// written by a person.
func (b *Batch) ByMerge() bool {
	_, ok := FindExtension(b.Extensions, ExtensionMerge)
	return ok
}

// gear is the table of a Gear rolling hash. Each byte shifts the hash left by one bit, so the hash depends on
// the last 64 bytes.
type gear [256]uint64

// newGear returns the lookup table of the rolling hash that cuts long values into pieces. The table is part
// of the storage format: it holds the first 256 outputs of SplitMix64 with seed 0.
func newGear() *gear {
	g := new(gear)
	state := uint64(0)
	for i := range g {
		state += 0x9e3779b97f4a7c15
		z := state
		z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
		z = (z ^ z>>27) * 0x94d049bb133111eb
		g[i] = z ^ z>>31
	}
	return g
}

// cut returns the length of the first piece of a long value.
func (g *gear) cut(data []byte) int { return g.cutWithin(data, minPieceBytes, maxPieceBytes, cutMask) }

// cutWithin returns the length of the first piece into which data is cut. The piece is more than least bytes
// long, unless data is no longer than that, and its maximum length is the argument most. Within these limits,
// it ends at the first position where the bits of the rolling hash that mask selects are zero.
func (g *gear) cutWithin(data []byte, least, most int, mask uint64) int {
	if len(data) <= least {
		return len(data)
	}
	end := min(len(data), most)
	h := uint64(0)
	for i := least - 64; i < least; i++ {
		h = h<<1 + g[data[i]]
	}
	for i, c := range data[least:end] {
		h = h<<1 + g[c]
		if h&mask == 0 {
			return least + i + 1
		}
	}
	return end
}
