package bucket

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"

	"aergo/internal/problem"
	"aergo/repo/object"
)

// Names of the objects that a folder keeps in the object store.
const (
	rootName    = "root"
	unnamedName = "unnamed"
	partsPrefix = "parts/"
)

const (
	// rootVersion is the newest version of the root. Version 1 supports only a single location.
	rootVersion = 2

	// rootMaxBytes bounds the uncompressed size of each of the folder's metadata objects: the root, the
	// separate list of files, and the list of unreferenced parts.
	rootMaxBytes = 256 << 20
	// rootChanges is the number of recent change IDs that are kept in the root object, which lists the
	// folder's content. A few suffice, since a writer looks for its own change only moments after making it.
	rootChanges = 32
)

// ErrDamaged means that an object's content differs from any that this package would write.
var ErrDamaged = problem.New("bucket.damaged", "damaged object in the store")

// root is the object in the object store that lists the files of a folder. A root value is immutable once it
// has been written.
type root struct {
	Version int               `json:"version"`
	Number  uint64            `json:"number"`  // incremented by each change
	Changes []string          `json:"changes"` // IDs of the latest changes, oldest first
	Locks   map[string]holder `json:"locks,omitempty"`
	Table   *part             `json:"table,omitempty"`  // lists the files that are not in Files
	Files   map[string]*file  `json:"files"`            // by path; nil marks a file of Table as deleted
	Stores  []string          `json:"stores,omitempty"` // other locations with parts; new parts go to the last
	Home    string            `json:"home,omitempty"`   // set only in a redirect: the location of the real root
	Purged  uint64            `json:"purged,omitempty"` // the Number of the last purge; aergo 0.5 drops it
}

// isPurge reports whether r is the version that a call of Purge has made.
func (r *root) isPurge() bool { return r.Purged == r.Number }

// lastChange returns the ID of the change that has made r.
func (r *root) lastChange() string { return r.Changes[len(r.Changes)-1] }

// holder identifies the process that holds a lock.
type holder struct {
	ID    string `json:"id"`
	Who   string `json:"who"`   // a description for messages
	Place string `json:"place"` // ID of the holder's cache, which one process at a time locks
	Beat  uint64 `json:"beat"`  // incremented by each renewal of the lease
}

// file is the content of a file. It consists of byte ranges of uploaded objects (Parts), followed by the
// file's last bytes (Tail), which are stored inline. It is immutable: a write creates a new value.
type file struct {
	ID    uint64 `json:"id"`  // unchanged by writes; differs when the file is replaced
	Rev   uint64 `json:"rev"` // the number of the root in which the file last changed
	Parts []part `json:"parts,omitempty"`
	Tail  []byte `json:"tail,omitempty"`

	// buf is the recycled upload buffer into which Tail points if Tail is long, and otherwise nil. Within
	// buf, Tail begins after the space reserved for the random salt of an uploaded part. While buf is set,
	// code that reads Tail must hold the folder's mu.
	buf []byte
}

// snapshot returns a copy of f whose Tail field does not point into a buffer that may be reused.
func (f *file) snapshot() *file {
	out := *f
	if out.buf != nil {
		out.Tail, out.buf = slices.Clone(out.Tail), nil
	}
	return &out
}

// part is a byte range of an object.
type part struct {
	Object      string `json:"object"` // the object's hash
	ObjectBytes int64  `json:"of"`     // size of the whole object
	At          int64  `json:"at"`
	Bytes       int64  `json:"bytes"`
	In          int    `json:"in,omitempty"` // position of the location in root.Stores, from 1; 0 for the root's own
}

// sealedBytes returns how many bytes of the file are stored in separate objects (f.Parts), and not in f.Tail.
func (f *file) sealedBytes() int64 {
	n := int64(0)
	for i := range f.Parts {
		n += f.Parts[i].Bytes
	}
	return n
}

func (f *file) size() int64 { return f.sealedBytes() + int64(len(f.Tail)) }

// cut returns the byte ranges of stored objects ([part]) that hold the first n bytes of the file. These n
// bytes must all lie in f.Parts, and none in f.Tail.
func (f *file) cut(n int64) []part {
	var out []part
	for _, p := range f.Parts {
		if n == 0 {
			break
		}
		p.Bytes = min(p.Bytes, n)
		n -= p.Bytes
		out = append(out, p)
	}
	return out
}

// next returns the next version of r. The parameter change is the ID of the change that makes this version,
// and is appended to the list of recent change IDs.
func (r *root) next(change string) *root {
	out := &root{Number: r.Number + 1, Locks: map[string]holder{}, Table: r.Table, Files: map[string]*file{}, Stores: r.Stores}
	out.Purged = r.Purged
	out.Changes = append(slices.Clone(r.Changes[max(0, len(r.Changes)-rootChanges+1):]), change)
	maps.Copy(out.Locks, r.Locks)
	maps.Copy(out.Files, r.Files)
	return out
}

// pack encodes r, using the lowest format version that can represent it.
func (r *root) pack(level int) ([]byte, error) {
	r.Version = 1
	if len(r.Stores) > 0 || r.Home != "" {
		r.Version = 2
	}
	return pack(r, level)
}

// pack encodes v as compressed JSON with a checksum. That is the format of the folder's metadata in the
// object store, such as its [root].
func pack(v any, level int) ([]byte, error) {
	var out bytes.Buffer
	w, err := gzip.NewWriterLevel(&out, level)
	if err != nil {
		return nil, err
	}
	if err = errors.Join(json.NewEncoder(w).Encode(v), w.Close()); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// unpack is the inverse of pack.
func unpack(name string, data []byte, v any) error {
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return fmt.Errorf("%s: %w: %w", name, ErrDamaged, err)
	}
	text, err := io.ReadAll(io.LimitReader(r, rootMaxBytes))
	if err == nil {
		err = json.Unmarshal(text, v)
	}
	if err != nil {
		return fmt.Errorf("%s: %w: %w", name, ErrDamaged, err)
	}
	return nil
}

// IsRoot reports whether data begins like a root, and is not a page or another program's file of that name.
func IsRoot(data []byte) bool { return bytes.HasPrefix(data, []byte("\x1f\x8b")) }

// readRoot decodes a [root], the object that lists the folder's content. It refuses a root whose format
// version is newer than this program supports.
func readRoot(data []byte) (*root, error) {
	r := &root{}
	if err := unpack(rootName, data, r); err != nil {
		return nil, err
	}
	switch {
	case r.Version > rootVersion:
		return nil, fmt.Errorf("%s: %w: version %d, this program reads up to version %d", rootName, object.ErrLater, r.Version, rootVersion)
	case r.Version < 1 || r.Number == 0:
		return nil, fmt.Errorf("%s: %w: it has no version or no number", rootName, ErrDamaged)
	case r.Number == math.MaxUint64:
		return nil, fmt.Errorf("%s: %w: its change number is too large", rootName, ErrDamaged)
	case r.Table != nil && r.Table.Bytes > rootMaxBytes: // the table is read into memory whole
		return nil, fmt.Errorf("%s: %w: a table of %d bytes", rootName, ErrDamaged, r.Table.Bytes)
	}
	return r, checkFiles(rootName, r.Files, len(r.Stores))
}

// checkFiles rejects a file if one of its byte ranges ([part]) extends outside the stored object that holds
// the range, or if the file's size overflows. All other code relies on these checks.
func checkFiles(name string, files map[string]*file, places int) error {
	for at, f := range files {
		if f == nil {
			continue
		}
		size := int64(len(f.Tail))
		for _, p := range f.Parts {
			if err := p.check(places); err != nil {
				return fmt.Errorf("%s: %w: %s: %w", name, ErrDamaged, at, err)
			}
			if p.Bytes > math.MaxInt64-size {
				return fmt.Errorf("%s: %w: %s is longer than a file can be", name, ErrDamaged, at)
			}
			size += p.Bytes
		}
	}
	return nil
}

func (p part) check(places int) error {
	if _, err := object.ParseHash(p.Object); err != nil {
		return err
	}
	if p.At < 0 || p.Bytes <= 0 || p.ObjectBytes <= 0 || p.At > p.ObjectBytes-p.Bytes {
		return fmt.Errorf("bytes %d to %d of %d", p.At, p.At+p.Bytes, p.ObjectBytes)
	}
	if p.In < 0 || p.In > places {
		return fmt.Errorf("place %d of %d", p.In, places)
	}
	return nil
}
