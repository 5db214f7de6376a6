// Package founding has the records by which a branch gets its merge logic.
//
// The merge logic of a branch is fixed by the branch's first block, its founding block, and lies in its state
// under
//
//	KindSystem, "merge", the branch's id
//
// The founding block takes no transaction. Its header has the extension ExtensionFounding:
//
//	[name, nonce, logic, source]
//
// of which the first two, with the block's parent and the Directory, make the branch's id: so nobody else can
// found the branch, nor anybody a second time. The row is the array [logic, source]. No transaction reaches
// it. From edition 1 on, both arrays have one item more if the source is in another language than the first
// one: the language's number.
//
// The package refuses to compile or run merge logic, and to know blocks.
package founding

import (
	"fmt"

	"aergo/repo/object"
	"aergo/repo/state/key"
)

// MaxSourceBytes is the length of the longest source of a merge logic.
const MaxSourceBytes = 48 << 10

// MaxNameBytes is the length of the longest name of one.
const MaxNameBytes = 128

// Logic is what decides the conflicts of merges into a branch.
type Logic struct {
	Name     string // under which it was chosen
	Source   []byte
	Language uint64 // that the source is in, as branch.Ledger.Logics knows it
}

// Hash returns what headers name it by.
func (m Logic) Hash() object.Hash { return object.Sum(m.Source) }

// Key returns the state key of a branch's merge logic.
func Key(branch object.Hash) []byte {
	k := append([]byte{byte(key.KindSystem)}, "merge"...)
	return append(k, branch[:]...)
}

// items is how many appendTo appends.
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
		if m.Language = r.Uint(); r.Err() == nil && m.Language == 0 {
			r.Fail("merge logic that names the first language")
		}
	} else if r.Err() == nil && items != 2 {
		r.Fail("merge logic of %d items", items)
	}
	if r.Err() == nil && (m.Name == "" || len(m.Source) == 0) {
		r.Fail("merge logic without a name or a source")
	}
	return m
}

// Record is what a founding block says about its branch. With the block's parent and the Directory, Name
// and Nonce make the branch's id: see object.BranchID.
type Record struct {
	Name  string
	Nonce uint64
	Logic Logic
}

// Encode returns the data of the header's extension.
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

// Row returns the logic as the state holds it.
func (m Logic) Row() []byte { return m.appendTo(object.AppendArray(nil, m.items())) }

// DecodeRow is the inverse of Logic.Row. The error wraps object.ErrMalformed.
func DecodeRow(row []byte) (Logic, error) {
	r := object.NewReader(row)
	m := readLogic(r, r.Array(3))
	return m, r.End()
}
