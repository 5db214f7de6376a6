package accesslist

import (
	"cmp"
	"slices"

	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/execution"
)

// Lists are the access lists of a block. The zero Lists has none. Any number of goroutines may read them
// while nobody adds.
type Lists struct {
	record    object.Access
	indices   map[string]uint64 // of the keys; made by the first Add
	sizeBytes int               // of the encoded record, at most
}

// ListsOf returns the lists of a record, which may be nil. The record stays as it is.
func ListsOf(record *object.Access) Lists {
	if record == nil {
		return Lists{}
	}
	return Lists{record: object.Access{Keys: slices.Clip(record.Keys), Lists: slices.Clip(record.Lists)}}
}

// Record returns the lists so far, nil if there are none.
func (l *Lists) Record() *object.Access {
	if len(l.record.Lists) == 0 {
		return nil
	}
	record := l.record
	return &record
}

// From returns the lists of the calls at a place of the block and behind it.
func (l *Lists) From(place int) []object.AccessList {
	at, _ := slices.BinarySearchFunc(l.record.Lists, uint64(place), func(a object.AccessList, place uint64) int { return cmp.Compare(a.Place, place) })
	return l.record.Lists[at:]
}

// At returns the list of the call at a place of the block, nil if there is none.
func (l *Lists) At(place int) *object.AccessList {
	if lists := l.From(place); len(lists) > 0 && lists[0].Place == uint64(place) {
		return &lists[0]
	}
	return nil
}

// Upper bounds of the bytes that the parts of a record take, beside those of its keys.
const recordBytes, keyHeadBytes, listBytes, indexBytes = 16, 3, 20, 5

// Add adds what the call at a place has touched, which comes after all others, and returns its list. It
// returns nil if the call has touched too much for a list, or the record is full.
func (l *Lists) Add(place int, t *Touched) *object.AccessList {
	if l.indices == nil {
		l.index()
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

	list := object.AccessList{Place: uint64(place), Read: l.name(t.Read), Written: l.name(t.Written), Below: l.name(t.Below)}
	l.record.Lists = append(l.record.Lists, list)
	l.sizeBytes += listBytes
	return &list
}

// index finds the keys and the size of the record so far.
func (l *Lists) index() {
	l.indices, l.sizeBytes = make(map[string]uint64, len(l.record.Keys)), recordBytes
	for i, k := range l.record.Keys {
		l.indices[string(k)] = uint64(i)
		l.sizeBytes += keyHeadBytes + len(k)
	}
	for _, list := range l.record.Lists {
		l.sizeBytes += listBytes + indexBytes*(len(list.Read)+len(list.Written)+len(list.Below))
	}
}

// name returns the indices of keys. Those that have none join the dictionary.
func (l *Lists) name(keys []string) []uint64 {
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

// Declare calls add for the accesses that one of the lists stands for. A list does not say how long a row
// becomes.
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
