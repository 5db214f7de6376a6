// Package largevalue moves a row's large values into separately stored pieces, and leaves references to them
// in the row. It is used when a change is authored; block execution takes rows as they are.
package largevalue

import (
	"fmt"
	"slices"

	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

const (
	// minBytes is the smallest size at which a value is normally stored outside its row. Replacing a shorter
	// value by a reference would save little.
	minBytes = 512
	// minBytesIfTooLarge takes the place of minBytes for a row that would otherwise exceed the size limit. A
	// reference takes about 45 bytes.
	minBytesIfTooLarge = 96
)

// Shorten replaces the values in fields by references to long values, the longest first, until the row has at
// most table.ShortRowBytes. otherBytes is the size of the row's other fields. Short values stay inline as
// long as the row is within its size limit, so the row may remain longer. put stores the pieces. The error
// wraps value.ErrLimit if a value exceeds value.MaxLongBytes.
func Shorten(fields []value.Field, otherBytes int, put object.PutBlob) error {
	if err := shortenTo(fields, otherBytes, minBytes, table.ShortRowBytes, put); err != nil {
		return err
	}
	// Leave room for preconditions: an operation that changes the fields carries a hash of each old value.
	const hashBytes = value.HashSize + 8
	return shortenTo(fields, otherBytes, minBytesIfTooLarge, table.MaxRowBytes-hashBytes*len(fields), put)
}

// shortenTo moves values of at least minValueBytes out of the row, the longest first, until the row has at
// most maxRowBytes.
func shortenTo(fields []value.Field, otherBytes, minValueBytes, maxRowBytes int, put object.PutBlob) error {
	total := otherBytes
	for i := range fields {
		total += fieldBytes(&fields[i])
	}
	if total <= maxRowBytes {
		return nil
	}
	var long []int
	for i := range fields {
		if len(fields[i].Enc) >= minValueBytes && !value.IsLong(fields[i].Enc) {
			long = append(long, i)
		}
	}
	slices.SortStableFunc(long, func(a, b int) int { return len(fields[b].Enc) - len(fields[a].Enc) })
	for _, i := range long {
		if total <= maxRowBytes {
			break
		}
		f := &fields[i]
		ref, err := value.AppendLong(nil, f.Enc, put)
		if err != nil {
			return fmt.Errorf("field %s: %w", f.Name, err)
		}
		total += len(ref) - len(f.Enc)
		f.Enc = ref
	}
	return nil
}

// fieldBytes returns the approximate size of a field in an encoded row.
func fieldBytes(f *value.Field) int { return len(f.Name) + len(f.Enc) + 2 }

// ShortenSpec applies Shorten to the fields that s writes. row is the current row, or nil if it is absent. A
// value that the row already has keeps its stored form.
func ShortenSpec(s *table.Spec, row []byte, put object.PutBlob) error {
	if s.Code == table.Define || s.Code == table.Incr || s.Code == table.Append || s.Code == table.Remove {
		return nil
	}
	s.Fields = slices.Clone(s.Fields)
	otherBytes, finder := 0, table.Finder{}
	if s.Code == table.Put {
		otherBytes = len(row)
	}
	for i := range s.Fields {
		f := &s.Fields[i]
		current, ok := finder.Lookup(row, f.Name)
		if ok && s.Code == table.Put {
			otherBytes -= fieldBytes(&value.Field{Name: f.Name, Enc: current})
		}
		if ok && len(f.Enc) >= minBytesIfTooLarge && value.Equal(current, f.Enc) {
			f.Enc = current
		}
	}
	return Shorten(s.Fields, max(otherBytes, 0), put)
}

// maxChangesBytes is the number of bytes that a list may take inside its row before it is considered for
// rewriting as a new long value. For a list that is already a long value, these bytes are the appends and
// removals recorded in the row since the list was stored.
const maxChangesBytes = 16 << 10

// FieldsToRepack returns the list fields that should be stored afresh before the append or remove s is
// applied to row: inline lists that would make the row too long, and long lists with many pending changes.
// row is nil if it is absent.
func FieldsToRepack(s *table.Spec, row []byte) []value.Field {
	if s.Code != table.Append && s.Code != table.Remove || len(row) < maxChangesBytes {
		return nil
	}
	var out []value.Field
	for _, f := range s.Fields {
		current, _ := table.Lookup(row, f.Name)
		if len(current) >= maxChangesBytes && (value.HasChanges(current) || len(row)+len(f.Enc) > table.ShortRowBytes) {
			out = append(out, value.Field{Name: f.Name, Enc: current})
		}
	}
	return out
}

// JoinFields pairs sorted names with values, a concatenation of encoded values as table.Template takes it.
func JoinFields(names []string, values []byte) []value.Field {
	fields := make([]value.Field, 0, len(names))
	for _, name := range names {
		_, size := object.ItemSize(values)
		fields = append(fields, value.Field{Name: name, Enc: values[:size:size]})
		values = values[size:]
	}
	return fields
}

// AppendInputRow is like table.AppendRow, but does not validate the row. It is for user input, in which some
// values may be too long for a row.
func AppendInputRow(dst []byte, fields []value.Field) []byte {
	dst = object.AppendArray(dst, 2*len(fields))
	for _, f := range fields {
		dst = append(object.AppendText(dst, f.Name), f.Enc...)
	}
	return dst
}

// AppendLongValues appends the references of the long values in the row stored under stateKey. It appends
// nothing if stateKey is not the key of a table row.
func AppendLongValues(dst []object.BlobRef, stateKey, row []byte) []object.BlobRef {
	if len(row) < minReferenceBytes || len(stateKey) == 0 || stateKey[0] != byte(key.KindRow) {
		return dst
	}
	for _, v := range table.Fields(row) {
		if _, ref, ok := value.AsLong(v); ok {
			dst = append(dst, ref)
		}
	}
	return dst
}

// minReferenceBytes is a lower bound on the size of a reference to a long value.
const minReferenceBytes = 32

// AppendFiles appends the references of the files in the row stored under stateKey. It appends nothing if
// stateKey is not the key of a table row.
func AppendFiles(dst []object.FileRef, stateKey, row []byte) []object.FileRef {
	if len(stateKey) == 0 || stateKey[0] != byte(key.KindRow) || !value.MayHoldFile(row) {
		return dst
	}
	for _, v := range table.Fields(row) {
		if ref, ok := value.AsFile(v); ok {
			dst = append(dst, ref)
		}
	}
	return dst
}
