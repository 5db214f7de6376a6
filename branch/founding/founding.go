// Package founding encodes the records that give a branch its merge logic. It neither compiles nor runs the
// logic.
//
// The merge logic is fixed by the branch's first block, the founding block, which has no transactions. Its
// header has the extension object.ExtensionFounding:
//
//	[name, nonce, logic, source]
//
// The branch's ID is derived from name, nonce, the block's parent and the Directory, so a branch can be
// founded only once. The block stores the row [logic, source], which no transaction can reach, under the key
//
//	KindSystem, "merge", branch ID
//
// From edition 1 on, both arrays end with the number of the source's language, unless that is 0.
//
// A branch has another ID in each repository. So from edition 3 on, the block stores the same row a second
// time, with the hash of the branch's name in place of its ID.
package founding

import (
	"fmt"

	"aergo/repo/object"
	"aergo/repo/state/key"
)

// MaxSourceBytes is the maximum size of the source of merge logic.
const MaxSourceBytes = 48 << 10

// MaxNameBytes is the maximum length of the name of merge logic.
const MaxNameBytes = 128

// Logic is the source of a program that decides the conflicts of merges into a branch.
type Logic struct {
	Name     string // name by which the user chose the logic
	Source   []byte
	Language uint64 // interpreted by branch.Ledger.Logics
}

// Hash returns the hash of the merge logic's source, by which block headers refer to it.
func (m Logic) Hash() object.Hash { return object.Sum(m.Source) }

// Prefix begins the state key of all merge logic.
const Prefix = string(byte(key.KindSystem)) + "merge"

// Key returns the state key of a branch's merge logic.
func Key(branch object.Hash) []byte { return append([]byte(Prefix), branch[:]...) }

// NameID returns the hash of a branch's name. It is used in place of a branch ID where a key must be the same
// for all branches with that name.
func NameID(name string) object.Hash { return object.Sum(object.AppendText(nil, name)) }

// items returns the number of array elements that appendTo appends.
func (m Logic) items() int {
	if m.Language == 0 {
		return 2
	}
	return 3
}

func (m Logic) appendTo(b []byte) []byte {
	b = object.AppendText(b, m.Name)
	b = object.AppendBytes(b, m.Source)
	if m.Language != 0 {
		b = object.AppendUint(b, m.Language)
	}
	return b
}

func readLogic(r *object.Reader, items int) Logic {
	m := Logic{Name: r.Text(MaxNameBytes), Source: r.Bytes(MaxSourceBytes)}
	if items == 3 {
		m.Language = r.Uint()
		if r.Err() == nil && m.Language == 0 {
			r.Fail("merge logic names the default language explicitly")
		}
	} else if r.Err() == nil && items != 2 {
		r.Fail("merge logic of %d items", items)
	}
	if r.Err() == nil && (m.Name == "" || len(m.Source) == 0) {
		r.Fail("merge logic without a name or a source")
	}
	return m
}

// Record is the content of a founding block's extension. Name and Nonce are inputs of object.BranchID.
type Record struct {
	Name  string
	Nonce uint64
	Logic Logic
}

// Encode returns the encoding of f, as it is stored in an extension of a block's header.
func (f *Record) Encode() []byte {
	b := object.AppendArray(nil, 2+f.Logic.items())
	b = object.AppendText(b, f.Name)
	b = object.AppendUint(b, f.Nonce)
	return f.Logic.appendTo(b)
}

// Decode is the inverse of Encode. The error wraps object.ErrMalformed.
func Decode(data []byte) (*Record, error) {
	r := object.NewReader(data)
	items := r.Array(5)
	f := &Record{Name: r.Text(object.MaxNameBytes), Nonce: r.Uint()}
	f.Logic = readLogic(r, items-2)
	if err := r.End(); err != nil {
		return nil, fmt.Errorf("founding: %w", err)
	}
	return f, nil
}

// Row returns the encoding of the merge logic m, as it is stored in a branch's state.
func (m Logic) Row() []byte { return m.appendTo(object.AppendArray(nil, m.items())) }

// DecodeRow is the inverse of Logic.Row. The error wraps object.ErrMalformed.
func DecodeRow(row []byte) (Logic, error) {
	r := object.NewReader(row)
	m := readLogic(r, r.Array(3))
	return m, r.End()
}
