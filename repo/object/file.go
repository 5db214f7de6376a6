package object

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"slices"
)

// The content of a file is stored as a long value is, in pieces and nodes above them, but for two things: its
// pieces are larger, as it may have a million of them, and it may be empty. Blocks need its name alone.

const (
	// MaxFileBytes is the size of the longest file.
	MaxFileBytes = 1 << 50

	minFilePieceBytes = 128 << 10
	maxFilePieceBytes = 1<<20 - 64 // with its head it is an object
	// A cut has 18 zero bits in the rolling hash of what is before it: one in 256 KiB.
	fileCutMask = (1<<18 - 1) << 46
)

// FileRef names the content of a file: the root of its stored form, and its size.
type FileRef struct {
	SizeBytes uint64
	Hash      Hash
}

// AppendFileRef appends the two elements of a reference.
func AppendFileRef(dst []byte, r FileRef) []byte {
	return AppendHash(AppendUint(dst, r.SizeBytes), r.Hash)
}

// FileRef reads the two elements of a reference.
func (r *Reader) FileRef() FileRef {
	return FileRef{SizeBytes: r.UintMax(MaxFileBytes), Hash: r.Hash()}
}

// FileCutter cuts files, one after the other. Its memory does not grow with them.
type FileCutter struct {
	// Memory returns empty room for an object of a size; nil is make. A caller that sets it may reuse the
	// memory once the object is no longer needed.
	Memory func(sizeBytes int) []byte

	gear   *gear
	buffer []byte
}

// NewFileCutter returns a cutter.
func NewFileCutter() *FileCutter {
	return &FileCutter{gear: newGear(), buffer: make([]byte, 0, 32<<10)}
}

// CutFile is Cut of a cutter that is used once.
func CutFile(from io.Reader, put PutBlob) (FileRef, error) { return NewFileCutter().Cut(from, put) }

// Cut reads a file to its end, cuts it into the objects that store it, of KindBlob, and returns its name. put
// is called for each of them, after those that it names, with bytes that are its own; it may be nil.
func (f *FileCutter) Cut(from io.Reader, put PutBlob) (FileRef, error) {
	c := fileTree{put: put, memory: f.Memory}
	if c.memory == nil {
		c.memory = func(sizeBytes int) []byte { return make([]byte, 0, sizeBytes) }
	}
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
			n := f.gear.cutWithin(rest, minFilePieceBytes, maxFilePieceBytes, fileCutMask)
			if err := c.leaf(rest[:n]); err != nil {
				return FileRef{}, err
			}
			rest = rest[n:]
		}
	}
	return c.root()
}

// fileTree builds the tree of a file from its pieces.
type fileTree struct {
	put    PutBlob
	memory func(sizeBytes int) []byte
	levels [][]BlobRef // of each, the objects that no node names yet
	nodes  []bool      // whether a level has been named by a node already
	bytes  uint64
}

func (c *fileTree) leaf(data []byte) error {
	if c.bytes += uint64(len(data)); c.bytes > MaxFileBytes {
		return fmt.Errorf("file: %w: more than %d bytes", ErrMalformed, uint64(MaxFileBytes))
	}
	return c.add(BlobRef{SizeBytes: uint64(len(data))}, (&Blob{Data: data}).appendTo(c.memory(len(data)+blobHeadBytes)))
}

// add stores an object, and the nodes that it makes full.
func (c *fileTree) add(ref BlobRef, data []byte) error {
	ref.Hash = Sum(data)
	if c.put != nil {
		if err := c.put(ref.Hash, data); err != nil {
			return err
		}
	}
	at := int(ref.Level)
	if at == len(c.levels) {
		c.levels, c.nodes = append(c.levels, nil), append(c.nodes, false)
	}
	c.levels[at] = append(c.levels[at], ref)
	n := len(c.levels[at])
	if n == maxNodeChildren || n > 1 && ref.Hash[HashSize-1]&nodeEndMask == 0 {
		return c.node(at)
	}
	return nil
}

// node stores the node above the objects of a level that have none.
func (c *fileTree) node(level int) error {
	children := c.levels[level]
	above := BlobRef{Level: uint8(level) + 1}
	for _, child := range children {
		above.SizeBytes += child.SizeBytes
	}
	c.nodes[level], c.levels[level] = true, children[:0]
	return c.add(above, encodeBlobNode(children))
}

// root closes all levels.
func (c *fileTree) root() (FileRef, error) {
	if len(c.levels) == 0 {
		if err := c.leaf(nil); err != nil {
			return FileRef{}, err
		}
	}
	for level := 0; ; level++ {
		left := c.levels[level]
		if len(left) == 1 && !c.nodes[level] {
			return FileRef{SizeBytes: left[0].SizeBytes, Hash: left[0].Hash}, nil
		}
		if len(left) > 0 {
			if err := c.node(level); err != nil {
				return FileRef{}, err
			}
		}
	}
}

// FileParts returns the objects that an object of a file names, none for a piece.
func FileParts(data []byte) ([]BlobRef, error) {
	if isBlobNode(data) {
		return decodeBlobNode(data)
	}
	_, err := decodeBlob(data, maxFilePieceBytes)
	return nil, err
}

// CopyFile writes length bytes of a file from an offset on, as far as it has them. It reads the objects one
// after another. Errors are the Getter's, with the place, or wrap ErrMalformed if what is stored is not what
// the reference says.
func CopyFile(ctx context.Context, to io.Writer, from Getter, ref FileRef, offset, length uint64) error {
	if offset >= ref.SizeBytes && ref.SizeBytes > 0 {
		return nil
	}
	length = min(length, ref.SizeBytes-min(offset, ref.SizeBytes))
	return copyPart(ctx, to, from, RootOf(ref), offset, length)
}

// anyLevel is that of a root, of which only the object tells it.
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

// RootOf returns a reference by which FilePartsOf reads the root of a file. That of a short one is a piece,
// and has level 0.
func RootOf(ref FileRef) BlobRef {
	root := BlobRef{SizeBytes: ref.SizeBytes, Hash: ref.Hash}
	if ref.SizeBytes > minFilePieceBytes {
		root.Level = anyLevel
	}
	return root
}

// FilePartsOf returns the objects that an object of a file names, whose bytes are data; none for a piece. The
// error wraps ErrMalformed if the object is not what ref says.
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

// A chunk names the files of its transactions in its dictionary, as it names long values.
const fileNamePrefix = "\x06"

// Name is how the dictionary of a chunk names the file.
func (r FileRef) Name() string {
	return fileNamePrefix + base64.RawURLEncoding.EncodeToString(AppendFileRef(nil, r))
}

// ParseFileName returns the file that a name in a dictionary stands for, and whether it stands for one.
func ParseFileName(name string) (FileRef, bool) {
	if len(name) == 0 || name[:1] != fileNamePrefix {
		return FileRef{}, false
	}
	data, err := base64.RawURLEncoding.DecodeString(name[1:])
	r := ReaderOf(data)
	ref := r.FileRef()
	return ref, err == nil && r.End() == nil && ref.Name() == name
}

// FilesIn returns the files that a dictionary names.
func FilesIn(names []string) []FileRef {
	var refs []FileRef
	for _, name := range names {
		if ref, ok := ParseFileName(name); ok {
			refs = append(refs, ref)
		}
	}
	return refs
}

// IsStored says whether a name in a dictionary stands for a long value or a file.
func IsStored(name string) bool {
	_, isValue := ParseBlobName(name)
	_, isFile := ParseFileName(name)
	return isValue || isFile
}

// NameStored says whether a dictionary names long values or files.
func NameStored(names []string) bool { return slices.ContainsFunc(names, IsStored) }

// NamedFiles returns the files that the dictionary of an encoded chunk names. It does not read the
// transactions.
func NamedFiles(chunk []byte) ([]FileRef, error) {
	r := ReaderOf(chunk)
	r.record(KindChunk, 2)
	names := r.names()
	if r.err != nil {
		return nil, fmt.Errorf("%s: %w", KindChunk, r.err)
	}
	return FilesIn(names), nil
}
