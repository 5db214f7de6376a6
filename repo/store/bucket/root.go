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

// Names of objects.
const (
	rootName    = "root"
	unnamedName = "unnamed"
	partsPrefix = "parts/"
)

const (
	// rootVersion is the newest version. Version 1 knows one place only.
	rootVersion = 2

	// rootMaxBytes bounds what a root, a table or a list may have when it is unpacked.
	rootMaxBytes = 256 << 20
	// rootChanges is how many of the newest changes a root names. A writer that looks for its own among them
	// has made it a moment ago.
	rootChanges = 32
)

// ErrDamaged says that an object is not what this package has written.
var ErrDamaged = problem.New("bucket.damaged", "damaged object in the store")

// root is the object that says what the folder holds. Once it is written nothing in it changes.
type root struct {
	Version int               `json:"version"`
	Number  uint64            `json:"number"`  // one more with each change
	Changes []string          `json:"changes"` // names of the newest ones, the last one last
	Locks   map[string]holder `json:"locks,omitempty"`
	Table   *part             `json:"table,omitempty"`  // files that Files does not name
	Files   map[string]*file  `json:"files"`            // by path; nil for one of the table that is gone
	Stores  []string          `json:"stores,omitempty"` // further places that have parts; new ones go to the last
	Home    string            `json:"home,omitempty"`   // the place that has the root; then there is nothing else
}

// holder is who has a lock.
type holder struct {
	ID    string `json:"id"`
	Who   string `json:"who"`   // for people
	Place string `json:"place"` // the cache that it uses, which only one process at a time locks
	Beat  uint64 `json:"beat"`  // grows as long as it lives
}

// file is the content of a file: parts, and behind them a tail. It never changes: a write makes another one.
type file struct {
	ID    uint64 `json:"id"`  // the same as long as the file is written to, another one when it is replaced
	Rev   uint64 `json:"rev"` // the number of the root with which it changed last
	Parts []part `json:"parts,omitempty"`
	Tail  []byte `json:"tail,omitempty"`

	// buf is the recycled buffer that holds a long tail at the offset of a part's data, or nil. A reader of
	// such a tail must hold the folder's mu.
	buf []byte
}

// snapshot returns a copy whose tail does not point into a recycled buffer.
func (f *file) snapshot() *file {
	out := *f
	if out.buf != nil {
		out.Tail, out.buf = slices.Clone(out.Tail), nil
	}
	return &out
}

// part is a piece of an object.
type part struct {
	Object      string `json:"object"` // hash
	ObjectBytes int64  `json:"of"`     // size of the whole object
	At          int64  `json:"at"`
	Bytes       int64  `json:"bytes"`
	In          int    `json:"in,omitempty"` // number of its place among root.Stores, from 1; 0 for the one with the root
}

// sealedBytes returns how many bytes of the file are in parts.
func (f *file) sealedBytes() int64 {
	n := int64(0)
	for i := range f.Parts {
		n += f.Parts[i].Bytes
	}
	return n
}

func (f *file) size() int64 { return f.sealedBytes() + int64(len(f.Tail)) }

// cut returns the parts of the first n bytes, which lie in parts.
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

// next returns a root that follows, with a change of its own name.
func (r *root) next(change string) *root {
	out := &root{Number: r.Number + 1, Locks: maps.Clone(r.Locks), Table: r.Table, Files: maps.Clone(r.Files), Stores: r.Stores}
	out.Changes = append(slices.Clone(r.Changes[max(0, len(r.Changes)-rootChanges+1):]), change)
	if out.Locks == nil {
		out.Locks = map[string]holder{}
	}
	if out.Files == nil {
		out.Files = map[string]*file{}
	}
	return out
}

// pack encodes the root by the first version that knows all that it says.
func (r *root) pack() ([]byte, error) {
	r.Version = 1
	if len(r.Stores) > 0 || r.Home != "" {
		r.Version = 2
	}
	return pack(r)
}

// pack encodes a root, a table or a list: JSON, compressed, with a checksum.
func pack(v any) ([]byte, error) {
	var out bytes.Buffer
	w, err := gzip.NewWriterLevel(&out, gzip.BestSpeed)
	if err != nil {
		return nil, err
	}
	if err = errors.Join(json.NewEncoder(w).Encode(v), w.Close()); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// unpack decodes what pack has encoded.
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

// readRoot decodes a root, and refuses one of a later version.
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
	case r.Table != nil && r.Table.Bytes > rootMaxBytes: // it is read into memory as a whole
		return nil, fmt.Errorf("%s: %w: a table of %d bytes", rootName, ErrDamaged, r.Table.Bytes)
	}
	return r, checkFiles(rootName, r.Files, len(r.Stores))
}

// checkFiles refuses parts that lie outside of their objects, and sizes that overflow, since everything
// else relies on that.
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
