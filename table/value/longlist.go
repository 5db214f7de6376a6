package value

import (
	"bytes"
	"context"
	"slices"

	"aergo/repo/object"
)

// A long list keeps what has been appended and removed since it was stored beside its name:
//
//	[7, 2, level, size, hash, [element, ...], [element, ...]]
//
// First come the elements that have joined it, then those that have left it. Both ascend by their encoding;
// there is one at least, and none is in both. So a change costs what it changes, and needs none of the
// pieces.
//
// Before there are too many, the next change stores the list anew. Then the value says
//
//	[7, 2, level, size, hash, seen]
//
// where seen is the Seen of the value in whose place it stands. So others know that the list is the same.

const (
	longHead       = 0x85 // arrays of five
	longAnewHead   = 0x86
	longChangeHead = 0x87
)

// readLong reads what follows the tag of a long value of n elements.
func readLong(r *object.Reader, n int, lim limits) {
	kind := r.UintMax(uint64(len(longKinds) - 1))
	r.BlobRef()
	switch {
	case r.Err() != nil || n == 5:
	case longKinds[kind] != KindList:
		r.Fail("changes of a long %v", longKinds[kind])
	case n == 6:
		if seen := r.Bytes(HashSize); r.Err() == nil && len(seen) != HashSize {
			r.Fail("hash seen of %d bytes", len(seen))
		}
	default:
		joined, left := readChanged(r, lim), readChanged(r, lim)
		if r.Err() == nil && (len(joined)+len(left) == 0 || len(mergeChanges(joined, left)) < len(joined)+len(left)) {
			r.Fail("changes of a long list that are none, or contradict each other")
		}
	}
}

// readChanged reads elements that ascend.
func readChanged(r *object.Reader, lim limits) []SetChange {
	var out []SetChange
	for n := r.Array(lim.bytes); n > 0 && r.Err() == nil; n-- {
		rest, from := r.Rest(), r.Pos()
		readNested(r, lim, 1)
		e := rest[:r.Pos()-from]
		if len(out) > 0 && bytes.Compare(out[len(out)-1].Element, e) >= 0 {
			r.Fail("changes of a long list do not ascend")
		}
		out = append(out, SetChange{Element: e})
	}
	return out
}

// longChanges returns what has changed in a long list since it was stored.
func longChanges(enc []byte) []SetChange {
	if len(enc) == 0 || enc[0] != longChangeHead {
		return nil
	}
	r := object.ReaderOf(enc[2:])
	r.Uint()
	r.BlobRef()
	var lists [2][]SetChange
	for i := range lists {
		for n := r.Array(len(enc)); n > 0 && r.Err() == nil; n-- {
			lists[i] = append(lists[i], SetChange{Element: r.Skip(MaxDepth + 1), Remove: i == 1})
		}
	}
	return mergeChanges(lists[0], lists[1])
}

// mergeChanges merges changes that ascend. Of two that are about one element the later counts.
func mergeChanges(before, after []SetChange) []SetChange {
	out := make([]SetChange, 0, len(before)+len(after))
	for len(before) > 0 && len(after) > 0 {
		order := bytes.Compare(before[0].Element, after[0].Element)
		if order < 0 {
			out, before = append(out, before[0]), before[1:]
			continue
		}
		if order == 0 {
			before = before[1:]
		}
		out, after = append(out, after[0]), after[1:]
	}
	return append(append(out, before...), after...)
}

// nameOnly returns the name of a long value alone.
func nameOnly(enc []byte) []byte {
	r := object.ReaderOf(enc[2:])
	r.Uint()
	r.BlobRef()
	return append([]byte{longHead}, enc[1:2+r.Pos()]...)
}

// appendChangedLong is AppendChangedSet for a long list.
func appendChangedLong(dst, enc []byte, changes []SetChange) []byte {
	all := mergeChanges(longChanges(enc), changes)
	name := nameOnly(enc)
	if len(all) == 0 {
		return append(dst, name...)
	}
	dst = append(append(dst, longChangeHead), name[1:]...)
	for _, left := range [...]bool{false, true} {
		n := 0
		for i := range all {
			if all[i].Remove == left {
				n++
			}
		}
		dst = object.AppendArray(dst, n)
		for i := range all {
			if all[i].Remove == left {
				dst = append(dst, all[i].Element...)
			}
		}
	}
	return dst
}

// AppendAnew stores a list by itself in the place of enc, a long list with changes or one that is in its row,
// and appends its name, which says so. It returns dst if enc is not a list. The pieces that enc has are read
// from a Getter, and put is called for those that are stored.
func AppendAnew(ctx context.Context, dst []byte, from object.Getter, enc []byte, put object.PutBlob) ([]byte, error) {
	if NatureOf(enc) != KindList {
		return dst, nil
	}
	whole, err := Whole(ctx, from, enc)
	if err != nil {
		return dst, err
	}
	name, err := AppendLong(nil, whole, put)
	if err != nil {
		return dst, err
	}
	seen := Seen(enc)
	return object.AppendBytes(append(append(dst, longAnewHead), name[1:]...), seen[:]), nil
}

// IsAnew reports whether a value is a list that was stored anew in the place of another value, which is the
// same list.
func IsAnew(enc, before []byte) bool {
	if len(enc) <= HashSize || enc[0] != longAnewHead || !IsLong(enc) || Absent(before) {
		return false
	}
	seen := Seen(before)
	return bytes.HasSuffix(enc, seen[:])
}

// HasChanges reports whether a value is a long list that has changed since it was stored: it can be compared
// only by reading its pieces.
func HasChanges(enc []byte) bool { return IsLong(enc) && enc[0] == longChangeHead }

// Holds reports whether a list has an element, and whether that is known: of a long list, only the changes
// are known.
func Holds(list, element []byte) (has, known bool) {
	if !IsLong(list) {
		return Contains(list, element), true
	}
	changes := longChanges(list)
	i, known := slices.BinarySearchFunc(changes, element, func(c SetChange, e []byte) int { return bytes.Compare(c.Element, e) })
	return known && !changes[i].Remove, known
}

// appendToAscending is AppendChangedSet for a list whose elements ascend, and false for any other. It looks
// at each of them once, and copies what is between the changes.
func appendToAscending(dst, list []byte, changes []SetChange) ([]byte, bool) {
	r := object.ReaderOf(list)
	n := r.Array(len(list)) - 1
	r.Uint()
	rest, start := r.Rest(), len(dst)
	dst = append(object.AppendArray(dst, 1+n+len(changes)), tagList)
	head, count := len(dst)-start-1, n
	copied, at := 0, 0
	var last []byte
	for ; n > 0; n-- {
		_, size := object.ItemSize(rest[at:])
		e := rest[at : at+size]
		if size == 0 || last != nil && bytes.Compare(last, e) >= 0 {
			return dst[:start], false
		}
		for len(changes) > 0 {
			order := bytes.Compare(changes[0].Element, e)
			if order > 0 {
				break
			}
			dst, copied = append(dst, rest[copied:at]...), at
			switch {
			case order == 0 && changes[0].Remove:
				copied += size
				count--
			case order < 0 && !changes[0].Remove:
				dst = append(dst, changes[0].Element...)
				count++
			}
			changes = changes[1:]
		}
		last, at = e, at+size
	}
	dst = append(dst, rest[copied:at]...)
	for _, c := range changes {
		if !c.Remove {
			dst = append(dst, c.Element...)
			count++
		}
	}
	if object.HeadSize(uint64(1+count)) != head {
		body := bytes.Clone(dst[start+head:])
		return append(object.AppendArray(dst[:start], 1+count), body...), true
	}
	object.AppendArray(dst[:start], 1+count) // in place: the bytes are reserved
	return dst, true
}
