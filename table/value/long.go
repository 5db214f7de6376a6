package value

import (
	"bytes"
	"context"
	"fmt"

	"aergo/internal/hint"
	"aergo/repo/object"
)

// A long value is a text, bytes or a list that is stored by itself, in pieces named by their hashes (see
// object.CutValue). Where it stands there is only its name:
//
//	[7, kind, level, size, hash]     kind 0 is a text, 1 bytes, 2 a list
//
// Size, level and hash are those of the root. What the pieces hold is the text, the bytes, or the
// encoding of the list. Equal long values have equal names, so code that compares or moves values
// need not read them.

// MaxLongBytes is the size of the longest value: of what a text or bytes hold, or of a list's encoding.
const MaxLongBytes = object.MaxValueBytes

// maxGivenBytes bounds the encoding of a value before it is stored by itself.
const maxGivenBytes = MaxLongBytes + 8

var longKinds = [...]Kind{KindText, KindBytes, KindList}

// IsLong reports whether an encoded value is the name of a long one.
func IsLong(enc []byte) bool {
	return len(enc) > 2 && enc[0] >= longHead && enc[0] <= longChangeHead && enc[1] == tagLong
}

// MayHoldLong reports whether an encoded row may have fields that name long values. It is much quicker than a
// look at each, and wrong only where other bytes look like such a name.
func MayHoldLong(row []byte) bool {
	for at := 1; at < len(row); at++ {
		i := bytes.IndexByte(row[at:], tagLong)
		if i < 0 {
			return false
		}
		if at += i; row[at-1] >= longHead && row[at-1] <= longChangeHead {
			return true
		}
	}
	return false
}

// AsLong returns what a long value is, where it is stored, and whether enc names one.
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

// NatureOf is KindOf, but of a long value it returns what that is: text, bytes or list.
func NatureOf(enc []byte) Kind {
	if !IsLong(enc) {
		return KindOf(enc)
	}
	if kind, _, ok := AsLong(enc); ok {
		return kind
	}
	return KindOf(enc)
}

// content returns what is stored of a value that may be a long one.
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

// AppendLong stores a text, bytes or a list by itself, and appends its name. put is called for each piece;
// if it is nil, nothing is stored. The error wraps ErrLimit if the value is too long, and ErrType if it is
// none that can be stored so.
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
	if err := CheckGiven(out.Bytes()); err != nil { // pieces are hashed by whoever wrote them, and can hold anything
		return nil, fmt.Errorf("%v of %d bytes: %w", kind, ref.SizeBytes, err)
	}
	if changes := longChanges(enc); changes != nil {
		return AppendChangedSet(nil, out.Bytes(), changes)
	}
	return out.Bytes(), nil
}

// sameLong reports whether two long values are known to be equal.
func sameLong(a, b []byte) bool {
	return !HasChanges(a) && !HasChanges(b) && bytes.Equal(nameOnly(a), nameOnly(b))
}

// equalLong reports whether two values are equal of which one is stored by itself, and the other one is not.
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
	return err == nil && bytes.Equal(name, nameOnly(b))
}

// describeLong returns what a long value is, and its length and hash. Those of a list with changes are as if
// all that has joined it were new, and of its encoding.
func describeLong(enc []byte) (Kind, object.BlobRef) {
	kind, ref, _ := AsLong(enc)
	for _, c := range longChanges(enc) {
		if ref.Hash = object.Sum(enc); !c.Remove {
			ref.SizeBytes += uint64(len(c.Element))
		}
	}
	return kind, ref
}

// appendLongJSON appends what a long value is, for readers that have not read it.
func appendLongJSON(dst, enc []byte) []byte {
	kind, ref := describeLong(enc)
	return fmt.Appendf(dst, `{"$long":{"type":"%v","bytes":%d,"hash":"%s"}}`, kind, ref.SizeBytes, ref.Hash)
}

// appendLongPlain is appendLongJSON for people.
func appendLongPlain(dst, enc []byte) []byte {
	kind, ref := describeLong(enc)
	what := kind.String() + " of "
	if kind == KindBytes {
		what = ""
	}
	return fmt.Appendf(dst, "(%s%d bytes, %s)", what, ref.SizeBytes, ref.Hash.Short())
}
