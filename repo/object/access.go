package object

// Access holds the access lists that a block publishes: what calls of contracts have touched when the block
// was made. Executing the block confines those calls to their lists.
type Access struct {
	Keys  [][]byte     // state keys and prefixes of them, to which the lists refer by index
	Lists []AccessList // ascending by place
}

// AccessList is what one call touches, as indices into Access.Keys.
type AccessList struct {
	Place   uint64   // of the call in block order, from 0
	Read    []uint64 // rows that it reads, or finds absent
	Written []uint64 // rows that it may read, make, change and delete
	Below   []uint64 // prefixes below which it may read all rows
}

// Limits of access lists.
const (
	MaxAccessBytes    = 32 << 20 // of the record
	MaxAccessKeyBytes = 1 << 10
	MaxAccessList     = 256 // entries of one list, of all three kinds together
)

// Encode returns the one encoding of a. It may be larger than an object: see Split.
func (a *Access) Encode() []byte {
	out := AppendArray(appendRecord(nil, KindAccess, 2), len(a.Keys))
	for _, k := range a.Keys {
		out = AppendBytes(out, k)
	}

	out = AppendArray(out, len(a.Lists))
	for i := range a.Lists {
		l := &a.Lists[i]
		out = AppendUint(AppendArray(out, 4), l.Place)
		for _, indices := range [...][]uint64{l.Read, l.Written, l.Below} {
			out = AppendArray(out, len(indices))
			for _, index := range indices {
				out = AppendUint(out, index)
			}
		}
	}
	return out
}

// The sizes of the smallest key and of the smallest list.
const minAccessKeyBytes, minAccessListBytes = 2, 5

// DecodeAccess reads access lists. The keys share the memory of data.
func DecodeAccess(data []byte) (*Access, error) {
	r := NewReader(data)
	r.record(KindAccess, 2)
	a := &Access{}

	for n := r.counted(MaxAccessBytes, minAccessKeyBytes); n > 0 && r.err == nil; n-- {
		k := r.Bytes(MaxAccessKeyBytes)
		if r.err == nil && len(k) == 0 {
			r.Fail("key %d is empty", len(a.Keys))
		}
		a.Keys = append(a.Keys, k)
	}

	for n := r.counted(MaxAccessBytes, minAccessListBytes); n > 0 && r.err == nil; n-- {
		l := r.accessList(len(a.Keys))
		if i := len(a.Lists); r.err == nil && i > 0 && l.Place <= a.Lists[i-1].Place {
			r.Fail("list %d does not ascend", i)
		}
		a.Lists = append(a.Lists, l)
	}

	if err := r.finish(KindAccess); err != nil {
		return nil, err
	}
	return a, nil
}

// accessList reads a list that refers to so many keys.
func (r *Reader) accessList(keys int) AccessList {
	r.ArrayOf(4)
	l := AccessList{Place: r.UintMax(MaxBatchItems - 1)}
	room := MaxAccessList
	for _, indices := range [...]*[]uint64{&l.Read, &l.Written, &l.Below} {
		n := r.Array(room)
		if n == 0 {
			continue
		}
		room -= n
		*indices = make([]uint64, n)
		for i := range *indices {
			index := r.Uint()
			if r.err == nil && index >= uint64(keys) {
				r.Fail("a list names key %d of %d", index, keys)
			}
			(*indices)[i] = index
		}
	}
	return l
}
