package accesslist

import (
	"cmp"
	"slices"

	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/execution"
)

// Lists holds the access lists of a block. The zero value is empty. Concurrent reads are safe while no Add is
// running.
type Lists struct {
	record    object.Access
	indices   map[string]uint64 // index of each key; built by the first Add
	sizeBytes int               // upper bound of the encoded size
}

// ListsOf returns the access lists that are stored in record, which may be nil. Adding to them does not
// modify record.
func ListsOf(record *object.Access) Lists {
	if record == nil {
		return Lists{}
	}
	return Lists{record: object.Access{Keys: slices.Clip(record.Keys), Lists: slices.Clip(record.Lists)}}
}

// Record returns the access lists collected so far, in the form that a block stores, or nil if there are
// none.
func (l *Lists) Record() *object.Access {
	if len(l.record.Lists) == 0 {
		return nil
	}
	record := l.record
	return &record
}

// From returns the access lists of the contract calls at or after the given position in the block.
func (l *Lists) From(position int) []object.AccessList {
	at, _ := slices.BinarySearchFunc(l.record.Lists, uint64(position), func(a object.AccessList, position uint64) int {
		return cmp.Compare(a.Place, position)
	})
	return l.record.Lists[at:]
}

// At returns the access list of the call at the given position in the block, or nil.
func (l *Lists) At(position int) *object.AccessList {
	if lists := l.From(position); len(lists) > 0 && lists[0].Place == uint64(position) {
		return &lists[0]
	}
	return nil
}

// Upper bounds of the encoded sizes of a record's parts, excluding the keys themselves.
const recordBytes, keyHeadBytes, listBytes, indexBytes = 16, 3, 20, 5

// Add adds and returns the list for the call at the given position, which must follow all positions added so
// far. It returns nil if t.IsPartial is set, or if the block's lists might exceed object.MaxAccessBytes.
func (l *Lists) Add(position int, t *Accesses) *object.AccessList {
	if l.indices == nil {
		l.buildIndex()
	}
	most := listBytes
	for _, keys := range [...][]string{t.Read, t.Written, t.Below} {
		for _, k := range keys {
			most += indexBytes + keyHeadBytes + len(k)
		}
	}
	if t.IsPartial || l.sizeBytes+most > object.MaxAccessBytes {
		return nil
	}

	list := object.AccessList{Place: uint64(position), Read: l.intern(t.Read), Written: l.intern(t.Written), Below: l.intern(t.Below)}
	l.record.Lists = append(l.record.Lists, list)
	l.sizeBytes += listBytes
	return &list
}

// buildIndex initializes indices and sizeBytes from the record.
func (l *Lists) buildIndex() {
	l.indices, l.sizeBytes = make(map[string]uint64, len(l.record.Keys)), recordBytes
	for i, k := range l.record.Keys {
		l.indices[string(k)] = uint64(i)
		l.sizeBytes += keyHeadBytes + len(k)
	}
	for _, list := range l.record.Lists {
		l.sizeBytes += listBytes + indexBytes*(len(list.Read)+len(list.Written)+len(list.Below))
	}
}

// intern returns the indices of keys in the record's dictionary, adding the missing ones.
func (l *Lists) intern(keys []string) []uint64 {
	if len(keys) == 0 {
		return nil
	}
	indices := make([]uint64, len(keys))
	for i, k := range keys {
		index, ok := l.indices[k]
		if !ok {
			index = uint64(len(l.record.Keys))
			l.indices[k], l.record.Keys = index, append(l.record.Keys, []byte(k))
			l.sizeBytes += keyHeadBytes + len(k)
		}
		indices[i] = index
	}
	l.sizeBytes += indexBytes * len(keys)
	return indices
}

// Declare calls add for the accesses that list stands for. A list does not bound the growth of a row, so the
// maximum is assumed.
func (l *Lists) Declare(list *object.AccessList, add func(execution.Access)) {
	keys := l.record.Keys
	for _, i := range list.Read {
		add(execution.Access{Key: keys[i], Part: execution.PartExistence, Mode: execution.Read})
		add(execution.Access{Key: keys[i], Part: execution.PartRow, Mode: execution.Read})
	}
	for _, i := range list.Written {
		add(execution.Access{Key: keys[i], Part: execution.PartExistence, Mode: execution.Write})
		add(execution.Access{Key: keys[i], Part: execution.PartRow, Mode: execution.Write, GrowBytes: state.MaxValueBytes})
	}
	for _, i := range list.Below {
		add(execution.Access{Key: keys[i], Part: execution.PartBelow, Mode: execution.Read})
	}
}
