// Package roworder versions the order of a table's rows in a file, whatever the file's format.
//
// An order is a sequence of patches, which are applied to the rows in the order of their keys. So a file in
// that order needs no patch, and a row that is inserted elsewhere needs one that names it and its neighbours.
// Patches are never changed, and any set of them gives an order for any set of rows: two branches merge by
// the union of their patches, without conflicts. Rows are named by hashes, so a patch holds no key or value.
package roworder

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"

	"aergo/internal/hint"
	"aergo/repo/state/key"
	"aergo/table/normalize"
)

// Mark identifies a row by a hash of its key. It is the same for all spellings of the key.
type Mark uint64

// edge is a [Mark] that stands for the start or the end of the file, instead of a row.
const edge Mark = 0

// MarkOf returns the hash that identifies the row whose encoded key is tuple.
func MarkOf(tuple []byte) Mark {
	if comps, err := key.Decode(tuple); err == nil {
		tuple = []byte(normalize.CanonicalKey(comps))
	}
	sum := sha256.Sum256(tuple)
	return Mark(binary.BigEndian.Uint64(sum[:]) | 1)
}

// Base is the order of a file's rows to which the moves of a [Patch] are applied.
type Base byte

// The row orders from which a patch can start. A patch that starts from ascending or descending key order
// represents a sort, and replaces the earlier patches that its author had seen.
const (
	Previous Base = iota // the result of the other patches
	Ascending
	Descending
)

// Patch is one change to the order of a file's rows.
type Patch struct {
	Base  Base
	Moves []Move
}

// Move puts rows after the row After or, if that row is missing, before the row Before.
type Move struct {
	After, Before Mark
	Rows          []Mark
}

// IsSort reports whether the patch specifies the order of all rows, instead of changing the previous order.
func (p Patch) IsSort() bool { return p.Base != Previous }

const markBytes = 8

// Encode returns the patch as it is stored: p.Base and then, for each move, the number of moved rows and the
// hashes ([Mark]) that identify their two neighbours and the rows themselves.
func (p Patch) Encode() []byte {
	out := []byte{byte(p.Base)}
	for _, m := range p.Moves {
		out = binary.AppendUvarint(out, uint64(len(m.Rows)))
		out = slices.Grow(out, (2+len(m.Rows))*markBytes)
		out = appendMarks(appendMarks(out, m.After, m.Before), m.Rows...)
	}
	return out
}

func appendMarks(dst []byte, marks ...Mark) []byte {
	for _, mark := range marks {
		dst = binary.BigEndian.AppendUint64(dst, uint64(mark))
	}
	return dst
}

// ErrDamaged is returned for bytes that are not a valid patch.
var ErrDamaged = hint.With(errors.New("the stored row order is damaged"),
	"the rows are not affected; aergo export TABLE writes them without the stored formatting")

// Decode is the inverse of Encode.
func Decode(data []byte) (Patch, error) {
	if len(data) == 0 || Base(data[0]) > Descending {
		return Patch{}, ErrDamaged
	}
	p := Patch{Base: Base(data[0])}
	for data = data[1:]; len(data) > 0; {
		rows, n := binary.Uvarint(data)
		if n <= 0 || rows > uint64(len(data)) || int(rows+2)*markBytes > len(data)-n {
			return Patch{}, ErrDamaged
		}
		data = data[n:]
		marks := make([]Mark, rows+2)
		for i := range marks {
			marks[i], data = Mark(binary.BigEndian.Uint64(data)), data[markBytes:]
		}
		p.Moves = append(p.Moves, Move{After: marks[0], Before: marks[1], Rows: marks[2:]})
	}
	return p, nil
}
