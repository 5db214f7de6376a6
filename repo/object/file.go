package object

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"slices"
)

// The content of a file is stored like a long value (see value.go), with two differences: it may be empty,
// and its pieces are larger, because a file can have millions of them. Executing a block needs only its
// FileRef.

const (
	// MaxFileBytes is the maximum size of a file.
	MaxFileBytes = 1 << 50

	minFilePieceBytes = 128 << 10
	maxFilePieceBytes = 1<<20 - 64 // leaves space for the blob's header in an object
	// A piece ends where 18 bits of the rolling hash are zero: once in 256 KiB on average.
	fileCutMask = (1<<18 - 1) << 46
)

// FileRef names the content of a file: the root of its stored form, and its size.
type FileRef struct {
	SizeBytes uint64
	Hash      Hash
}

// AppendFileRef appends the encoded size and hash of the file that r refers to.
func AppendFileRef(dst []byte, r FileRef) []byte {
	return AppendHash(AppendUint(dst, r.SizeBytes), r.Hash)
}

// FileRef reads a reference to a stored file, which is encoded as the file's size followed by its hash.
func (r *Reader) FileRef() FileRef {
	return FileRef{SizeBytes: r.UintMax(MaxFileBytes), Hash: r.Hash()}
}

// FileCutter splits files into objects, one file at a time, in memory that is independent of their size.
type FileCutter struct {
	// Memory returns an empty buffer with capacity for an object of the given size; if it is nil, buffers are
	// allocated. Setting it lets the caller recycle the buffers of objects that it has stored.
	Memory func(sizeBytes int) []byte

	gear   *gear
	buffer []byte
}

// NewFileCutter returns a cutter.
func NewFileCutter() *FileCutter {
	return &FileCutter{gear: newGear(), buffer: make([]byte, 0, 32<<10)}
}

// CutFile calls Cut on a new FileCutter.
func CutFile(from io.Reader, put PutBlob) (FileRef, error) { return NewFileCutter().Cut(from, put) }

// Cut reads a file to its end, splits it into objects of KindBlob, and returns its reference. Unless put is
// nil, it is called for each object, children before parents, and may retain the bytes.
func (f *FileCutter) Cut(from io.Reader, put PutBlob) (FileRef, error) {
	return f.cut(from, blobTree{put: put}, maxFilePieceBytes)
}

// cut splits a file into pieces of at most maxBytes each, which become the leaves of the tree c.
func (f *FileCutter) cut(from io.Reader, c blobTree, maxBytes int) (FileRef, error) {
	c.memory = f.Memory
	buffer := f.buffer[:0]
	for end := false; !end || len(buffer) > 0; {
		for !end && len(buffer) < maxFilePieceBytes {
			if len(buffer) == cap(buffer) {
				buffer = append(make([]byte, 0, 4*cap(buffer)), buffer...)
				f.buffer = buffer
			}
			n, err := from.Read(buffer[len(buffer):cap(buffer)])
			buffer = buffer[:len(buffer)+n]
			if err != nil && !errors.Is(err, io.EOF) {
				return FileRef{}, err
			}
			end = err != nil
		}
		for rest := buffer; ; {
			if len(rest) == 0 || !end && len(rest) < maxFilePieceBytes {
				buffer = buffer[:copy(buffer, rest)]
				break
			}
			n := f.gear.cutWithin(rest, minFilePieceBytes, maxBytes, fileCutMask)
			if err := c.addLeaf(rest[:n]); err != nil {
				return FileRef{}, err
			}
			rest = rest[n:]
		}
	}
	root, err := c.finish()
	return FileRef{SizeBytes: root.SizeBytes, Hash: root.Hash}, err
}

// blobTree builds the tree of a file or a long value bottom-up, holding only the unfinished node of each
// level.
type blobTree struct {
	put       PutBlob
	memory    func(sizeBytes int) []byte
	wrapper   []byte      // precedes each object of a private file
	pending   [][]BlobRef // by level: the objects that have no parent yet
	hasParent []bool      // by level: whether any object already has a parent
	bytes     uint64
}

func (c *blobTree) addLeaf(data []byte) error {
	c.bytes += uint64(len(data))
	if c.bytes > MaxFileBytes {
		return fmt.Errorf("file: %w: more than %d bytes", ErrMalformed, uint64(MaxFileBytes))
	}
	if c.memory == nil {
		c.memory = func(sizeBytes int) []byte { return make([]byte, 0, sizeBytes) }
	}
	out := append(c.memory(len(c.wrapper)+len(data)+blobHeadBytes), c.wrapper...)
	return c.add(BlobRef{SizeBytes: uint64(len(data))}, (&Blob{Data: data}).appendTo(out))
}

// add stores an object, and then its parent if the object completes that node. A node takes at least two
// children if it can, so that each level has fewer nodes than the level below.
func (c *blobTree) add(ref BlobRef, data []byte) error {
	ref.Hash = Sum(data)
	if c.put != nil {
		if err := c.put(ref.Hash, data); err != nil {
			return err
		}
	}
	at := int(ref.Level)
	if at == len(c.pending) {
		c.pending, c.hasParent = append(c.pending, nil), append(c.hasParent, false)
	}
	c.pending[at] = append(c.pending[at], ref)
	n := len(c.pending[at])
	if n == maxNodeChildren || n > 1 && ref.Hash[HashSize-1]&nodeEndMask == 0 {
		return c.finishNode(at)
	}
	return nil
}

// finishNode stores a new node as the parent of the objects at the given level that have no parent yet.
func (c *blobTree) finishNode(level int) error {
	children := c.pending[level]
	above := BlobRef{Level: uint8(level) + 1}
	for _, child := range children {
		above.SizeBytes += child.SizeBytes
	}
	c.hasParent[level] = true
	c.pending[level] = children[:0]
	return c.add(above, slices.Concat(c.wrapper, encodeBlobNode(children)))
}

// finish completes the unfinished nodes at every level, and returns a reference to the root.
func (c *blobTree) finish() (BlobRef, error) {
	if len(c.pending) == 0 {
		if err := c.addLeaf(nil); err != nil {
			return BlobRef{}, err
		}
	}
	for level := 0; ; level++ {
		left := c.pending[level]
		if len(left) == 1 && !c.hasParent[level] {
			return left[0], nil
		}
		if len(left) > 0 {
			if err := c.finishNode(level); err != nil {
				return BlobRef{}, err
			}
		}
	}
}

// FileParts returns the children of an object of a file, and nil for a leaf.
func FileParts(data []byte) ([]BlobRef, error) {
	if IsPrivateHead(data) || IsPrivatePiece(data) {
		return privateParts(data)
	}
	return blobParts(data)
}

func blobParts(data []byte) ([]BlobRef, error) {
	if isBlobNode(data) {
		return decodeBlobNode(data)
	}
	_, err := decodeBlob(data, maxFilePieceBytes)
	return nil, err
}

// CopyFile writes up to length bytes of a file, starting at offset. It reads one object at a time. Errors are
// the Getter's or the writer's, or wrap ErrMalformed if the stored objects contradict the reference.
func CopyFile(ctx context.Context, to io.Writer, from Getter, ref FileRef, offset, length uint64) error {
	if offset >= ref.SizeBytes && ref.SizeBytes > 0 {
		return nil
	}
	length = min(length, ref.SizeBytes-min(offset, ref.SizeBytes))
	return copyPart(ctx, to, from, RootOf(ref), offset, length)
}

// anyLevel is the level of a file's root before it is read, since a FileRef does not record it.
const anyLevel = 255

func copyPart(ctx context.Context, to io.Writer, from Getter, ref BlobRef, offset, length uint64) error {
	data, err := from.Get(ctx, ref.Hash)
	if err != nil {
		return fmt.Errorf("piece %s: %w", ref.Hash.Short(), err)
	}
	if !isBlobNode(data) {
		leaf, err := decodeBlob(data, maxFilePieceBytes)
		if err == nil && (uint64(len(leaf.Data)) != ref.SizeBytes || ref.Level != 0 && ref.Level != anyLevel) {
			err = fmt.Errorf("%w: %d bytes of level 0, want %d of level %d", ErrMalformed, len(leaf.Data), ref.SizeBytes, ref.Level)
		}
		if err != nil {
			return fmt.Errorf("piece %s: %w", ref.Hash.Short(), err)
		}
		_, err = to.Write(leaf.Data[offset : offset+length])
		return err
	}
	children, err := FilePartsOf(ref, data)
	if err != nil {
		return err
	}
	for _, c := range children {
		if length == 0 {
			break
		}
		if offset >= c.SizeBytes {
			offset -= c.SizeBytes
			continue
		}
		n := min(length, c.SizeBytes-offset)
		if err := copyPart(ctx, to, from, c, offset, n); err != nil {
			return err
		}
		offset, length = 0, length-n
	}
	return nil
}

// RootOf returns the reference to the root of the tree of pieces in which a file is stored, for FilePartsOf.
// If the file is too short to have been split into pieces, the root has level 0.
func RootOf(ref FileRef) BlobRef {
	root := BlobRef{SizeBytes: ref.SizeBytes, Hash: ref.Hash}
	if ref.SizeBytes > minFilePieceBytes {
		root.Level = anyLevel
	}
	return root
}

// FilePartsOf is like FileParts, but also checks that the parts listed in data agree with ref in total size
// and level. The error for a mismatch wraps ErrMalformed.
func FilePartsOf(ref BlobRef, data []byte) ([]BlobRef, error) {
	children, err := FileParts(data)
	if err != nil {
		return nil, fmt.Errorf("piece %s: %w", ref.Hash.Short(), err)
	}
	if len(children) == 0 {
		return nil, nil
	}
	sum := uint64(0)
	for _, c := range children {
		sum += c.SizeBytes
	}
	if sum != ref.SizeBytes || ref.Level != anyLevel && children[0].Level+1 != ref.Level {
		return nil, fmt.Errorf("piece %s: %w: it has %d bytes, want %d", ref.Hash.Short(), ErrMalformed, sum, ref.SizeBytes)
	}
	return children, nil
}

// fileNamePrefix marks the entries that refer to files, in the list of names that a chunk of transactions
// uses; see blobNamePrefix.
const fileNamePrefix = "\x06"

// Name returns the string by which a chunk of transactions lists the file in its dictionary of names.
func (r FileRef) Name() string {
	return fileNamePrefix + base64.RawURLEncoding.EncodeToString(AppendFileRef(nil, r))
}

// ParseFileName is the inverse of FileRef.Name. It reports whether name refers to a file.
func ParseFileName(name string) (FileRef, bool) {
	if len(name) == 0 || name[:1] != fileNamePrefix {
		return FileRef{}, false
	}
	data, err := base64.RawURLEncoding.DecodeString(name[1:])
	r := ReaderOf(data)
	ref := r.FileRef()
	return ref, err == nil && r.End() == nil && ref.Name() == name
}

// FilesIn returns the references to stored files among names, the dictionary of names of a [Chunk].
func FilesIn(names []string) []FileRef {
	var refs []FileRef
	for _, name := range names {
		if ref, ok := ParseFileName(name); ok {
			refs = append(refs, ref)
		}
	}
	return refs
}

// IsStored reports whether a name in the dictionary of a [Chunk] refers to a long value or a stored file.
func IsStored(name string) bool {
	_, isValue := ParseBlobName(name)
	_, isFile := ParseFileName(name)
	return isValue || isFile
}

// NameStored reports whether any entry of names refers to a long value or a file. names is the list of names
// and references that a chunk of transactions uses.
func NameStored(names []string) bool { return slices.ContainsFunc(names, IsStored) }

// NamedFiles returns the files that the dictionary of an encoded chunk names. It does not read the
// transactions.
func NamedFiles(chunk []byte) ([]FileRef, error) {
	names, err := namesOf(chunk)
	return FilesIn(names), err
}
