package value

import (
	"bytes"
	"context"
	"slices"

	"aergo/repo/object"
)

// A long list keeps its pending changes, the elements appended and removed since it was stored, beside its
// reference:
//
//	[7, 2, level, size, hash, [element, ...], [element, ...]]
//
// The appended elements come first, then the removed elements. Both arrays are sorted by encoding; together
// they have at least one element, and no element is in both. So a change costs only its own size, and needs
// none of the pieces.
//
// Before the pending changes grow too large, the next change repacks the list. The value is then
//
//	[7, 2, level, size, hash, seen]
//
// where seen is the Seen hash of the value that it replaces. That lets a merge recognize that the list is the
// same.

const (
	longHead       = 0x85 // headers of arrays of five, six and seven items
	longAnewHead   = 0x86
	longChangeHead = 0x87
)

// readLong reads and validates the items that follow the tag of a long value, which is an array of n items.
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
		joined, left := readSortedElements(r, lim), readSortedElements(r, lim)
		if r.Err() == nil && (len(joined)+len(left) == 0 || len(mergeChanges(joined, left)) < len(joined)+len(left)) {
			r.Fail("changes of a long list that are none, or contradict each other")
		}
	}
}

// readSortedElements reads an array of list elements, which must be strictly ascending.
func readSortedElements(r *object.Reader, lim limits) []SetChange {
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

// longChanges returns the elements that were appended to or removed from a long list since its pieces were
// stored. They are sorted by element. It returns nil if there are none.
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

// mergeChanges merges two lists of changes that are sorted by element. If both change an element, the change
// in after wins.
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

// bareReference returns the reference of a long value, without pending changes or the hash of a replaced
// value.
func bareReference(enc []byte) []byte {
	r := object.ReaderOf(enc[2:])
	r.Uint()
	r.BlobRef()
	return append([]byte{longHead}, enc[1:2+r.Pos()]...)
}

// appendChangedLong is AppendChangedSet for a long list.
func appendChangedLong(dst, enc []byte, changes []SetChange) []byte {
	all := mergeChanges(longChanges(enc), changes)
	name := bareReference(enc)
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

// AppendAnew stores the list enc as a new long value, and appends a reference to that value to dst. enc is an
// inline list, or a long list with pending changes. The reference includes a hash of enc, to record which
// value is replaced. AppendAnew returns dst unchanged if enc is not a list. The old pieces are read from the
// Getter, and put is called for each new piece.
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

// IsAnew reports whether enc was made by applying AppendAnew to the list passed as before. If so, the two
// lists have the same elements, and differ only in how they are stored.
func IsAnew(enc, before []byte) bool {
	if len(enc) <= HashSize || enc[0] != longAnewHead || !IsLong(enc) || Absent(before) {
		return false
	}
	seen := Seen(before)
	return bytes.HasSuffix(enc, seen[:])
}

// HasChanges reports whether enc is a long list to which elements have been appended, or from which elements
// have been removed, since its pieces were stored. Such a list can be compared only by reading its pieces.
func HasChanges(enc []byte) bool { return IsLong(enc) && enc[0] == longChangeHead }

// Holds reports whether a list has an element, and whether the answer is known. For a long list, whose
// content is stored outside the row, the answer is known only if the element was appended or removed since
// the list was stored.
func Holds(list, element []byte) (has, known bool) {
	if !IsLong(list) {
		return Contains(list, element), true
	}
	changes := longChanges(list)
	i, known := slices.BinarySearchFunc(changes, element, func(c SetChange, e []byte) int { return bytes.Compare(c.Element, e) })
	return known && !changes[i].Remove, known
}

// appendToAscending is a fast path of AppendChangedSet for a list whose elements are strictly ascending, and
// returns false for any other list. It makes a single pass, and copies the runs of elements between the
// changes.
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
	object.AppendArray(dst[:start], 1+count) // overwrites the reserved header in place
	return dst, true
}
