package object

// Access holds the access lists that a block publishes: the rows that its contract calls touched when the
// block was made. Executing the block confines each of these calls to its list.
type Access struct {
	Keys  [][]byte     // state keys and key prefixes, which the lists refer to by index
	Lists []AccessList // ascending by Place
}

// AccessList lists the rows that one call touches, as indices into Access.Keys.
type AccessList struct {
	Place   uint64   // position of the call in the block, from 0
	Read    []uint64 // rows that the call reads, or finds absent
	Written []uint64 // rows that the call may read, create, change and delete
	Below   []uint64 // key prefixes under which the call may read any row
}

// Limits of access lists.
const (
	MaxAccessBytes    = 32 << 20 // size of the whole record
	MaxAccessKeyBytes = 1 << 10
	MaxAccessList     = 256 // entries of one list, of all three kinds together
)

// Encode returns the canonical encoding of a. It may be larger than an object: see Split.
func (a *Access) Encode() []byte {
	out := AppendList(appendRecord(nil, KindAccess, 2), a.Keys, AppendBytes)

	out = AppendArray(out, len(a.Lists))
	for i := range a.Lists {
		l := &a.Lists[i]
		out = AppendUint(AppendArray(out, 4), l.Place)
		for _, indices := range [...][]uint64{l.Read, l.Written, l.Below} {
			out = AppendList(out, indices, AppendUint)
		}
	}
	return out
}

// The minimum encoded sizes of a row key and of one transaction's access list.
const minAccessKeyBytes, minAccessListBytes = 2, 5

// DecodeAccess reads access lists. The keys share the memory of data.
func DecodeAccess(data []byte) (*Access, error) {
	r := NewReader(data)
	r.recordHeader(KindAccess, 2)
	a := &Access{}

	for n := r.sizedArray(MaxAccessBytes, minAccessKeyBytes); n > 0 && r.err == nil; n-- {
		k := r.Bytes(MaxAccessKeyBytes)
		if r.err == nil && len(k) == 0 {
			r.Fail("key %d is empty", len(a.Keys))
		}
		a.Keys = append(a.Keys, k)
	}

	for n := r.sizedArray(MaxAccessBytes, minAccessListBytes); n > 0 && r.err == nil; n-- {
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

// accessList reads an [AccessList], which refers to state keys by index. Each index must be less than the
// argument keys, the number of keys.
func (r *Reader) accessList(keys int) AccessList {
	r.ArrayOf(4)
	l := AccessList{Place: r.UintMax(MaxBatchItems - 1)}
	remaining := MaxAccessList
	for _, indices := range [...]*[]uint64{&l.Read, &l.Written, &l.Below} {
		n := r.Array(remaining)
		if n == 0 {
			continue
		}
		remaining -= n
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
