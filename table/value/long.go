package value

import (
	"bytes"
	"context"
	"fmt"

	"aergo/internal/hint"
	"aergo/repo/object"
)

// A long value is a text, byte string or list that is stored outside its row, in pieces named by their hashes
// (see object.CutValue). The row holds only a reference:
//
//	[7, kind, level, size, hash]  kind 0 is a text, 1 bytes, 2 a list
//
// Size, level and hash describe the root piece. The pieces hold the text, the bytes, or the encoding of the
// list. Equal long values have equal references, so code that compares or moves values need not read the
// pieces.

// MaxLongBytes is the maximum size of a long value: the content of a text or byte string, or the encoding of
// a list.
const MaxLongBytes = object.MaxValueBytes

// maxInputBytes is the maximum encoded size of a value before it is stored as a long value.
const maxInputBytes = MaxLongBytes + 8

var longKinds = [...]Kind{KindText, KindBytes, KindList}

// IsLong reports whether an encoded value is a reference to a long value.
func IsLong(enc []byte) bool {
	return len(enc) > 2 && enc[0] >= longHead && enc[0] <= longChangeHead && enc[1] == tagLong
}

// MayHoldLong reports whether an encoded row may contain a reference to a long value. It is much faster than
// inspecting each field, and can give false positives but no false negatives.
func MayHoldLong(row []byte) bool {
	for at := 1; at < len(row); at++ {
		i := bytes.IndexByte(row[at:], tagLong)
		if i < 0 {
			return false
		}
		at += i
		if row[at-1] >= longHead && row[at-1] <= longChangeHead {
			return true
		}
	}
	return false
}

// AsLong returns the kind of a long value and the reference to its pieces, and reports whether enc is a long
// value.
func AsLong(enc []byte) (Kind, object.BlobRef, bool) {
	if !IsLong(enc) {
		return KindInvalid, object.BlobRef{}, false
	}
	r := object.ReaderOf(enc[2:])
	kind := r.UintMax(uint64(len(longKinds) - 1))
	ref := r.BlobRef()
	if r.Err() != nil || enc[0] == longHead && r.End() != nil {
		return KindInvalid, object.BlobRef{}, false
	}
	return longKinds[kind], ref, true
}

// NatureOf is like KindOf, but for a long value it returns the kind of its content: text, bytes or list.
func NatureOf(enc []byte) Kind {
	if !IsLong(enc) {
		return KindOf(enc)
	}
	if kind, _, ok := AsLong(enc); ok {
		return kind
	}
	return KindOf(enc)
}

// content takes an encoded value that is stored inside its row. It returns the index of the value's kind in
// longKinds, and the bytes that would be stored if the value became a long value. It returns false unless enc
// is a text, byte string or list.
func content(enc []byte) (kind int, data []byte, ok bool) {
	switch KindOf(enc) {
	case KindText:
		data, ok = AsText(enc)
		return 0, data, ok
	case KindBytes:
		data, ok = AsBytes(enc)
		return 1, data, ok
	case KindList:
		return 2, enc, true
	}
	return 0, nil, false
}

// AppendLong stores a text, byte string or list as a long value, and appends the reference to it. put is
// called for each piece; if put is nil, nothing is stored. The error wraps ErrLimit if the value is too long,
// and ErrType if it is empty or of another kind.
func AppendLong(dst, enc []byte, put object.PutBlob) ([]byte, error) {
	kind, data, ok := content(enc)
	switch {
	case !ok || len(data) == 0:
		return dst, fmt.Errorf("long value: %w: %v", ErrType, KindOf(enc))
	case len(data) > MaxLongBytes:
		return dst, hint.With(fmt.Errorf("value of %d bytes: %w of %d", len(data), ErrLimit, MaxLongBytes),
			"store it as a file with aergo file put, or split it into smaller values; nothing was changed")
	}
	root, err := object.CutValue(data, put)
	if err != nil {
		return dst, err
	}
	dst = object.AppendUint(append(dst, longHead, tagLong), uint64(kind))
	return object.AppendBlobRef(dst, root), nil
}

// Whole returns the encoding of a value in full: a long value is read from its pieces, and any other is
// returned as it is.
func Whole(ctx context.Context, from object.Getter, enc []byte) ([]byte, error) {
	kind, ref, ok := AsLong(enc)
	if !ok {
		return enc, nil
	}
	var out bytes.Buffer
	out.Grow(int(ref.SizeBytes) + 8)
	switch kind {
	case KindText:
		out.Write(object.AppendTextHead(nil, ref.SizeBytes))
	case KindBytes:
		out.Write(object.AppendBytesHead(nil, ref.SizeBytes))
	}
	if err := object.CopyValue(ctx, &out, from, ref); err != nil {
		return nil, fmt.Errorf("%v of %d bytes: %w", kind, ref.SizeBytes, err)
	}
	if err := CheckGiven(out.Bytes()); err != nil { // the hashes do not prove that the pieces hold a valid value
		return nil, fmt.Errorf("%v of %d bytes: %w", kind, ref.SizeBytes, err)
	}
	if changes := longChanges(enc); changes != nil {
		return AppendChangedSet(nil, out.Bytes(), changes)
	}
	return out.Bytes(), nil
}

// sameLong reports whether two long values are known to be equal.
func sameLong(a, b []byte) bool {
	return !HasChanges(a) && !HasChanges(b) && bytes.Equal(bareReference(a), bareReference(b))
}

// equalLong reports whether a long value and an inline value, given in either order, are equal.
func equalLong(a, b []byte) bool {
	if IsLong(a) {
		a, b = b, a
	}
	kind, ref, _ := AsLong(b)
	if KindOf(a) != kind || HasChanges(b) {
		return false
	}
	if _, data, ok := content(a); !ok || uint64(len(data)) != ref.SizeBytes {
		return false
	}
	name, err := AppendLong(nil, a, nil)
	return err == nil && bytes.Equal(name, bareReference(b))
}

// describeLong returns the kind, size and hash of a long value, for display. If enc is a list with appended
// or removed elements that are not in its stored pieces yet, the size assumes that all appended elements are
// new, and the hash is the hash of enc.
func describeLong(enc []byte) (Kind, object.BlobRef) {
	kind, ref, _ := AsLong(enc)
	for _, c := range longChanges(enc) {
		ref.Hash = object.Sum(enc)
		if !c.Remove {
			ref.SizeBytes += uint64(len(c.Element))
		}
	}
	return kind, ref
}

// appendLongJSON appends a JSON placeholder for a long value whose content has not been loaded.
func appendLongJSON(dst, enc []byte) []byte {
	kind, ref := describeLong(enc)
	return fmt.Appendf(dst, `{"$long":{"type":"%v","bytes":%d,"hash":"%s"}}`, kind, ref.SizeBytes, ref.Hash)
}

// appendLongPlain is like appendLongJSON, but appends a human-readable placeholder.
func appendLongPlain(dst, enc []byte) []byte {
	kind, ref := describeLong(enc)
	prefix := kind.String() + " of "
	if kind == KindBytes {
		prefix = ""
	}
	return fmt.Appendf(dst, "(%s%d bytes, %s)", prefix, ref.SizeBytes, ref.Hash.Short())
}
