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
	// minBytes is the size from which on a value may be stored by itself: the name of a shorter one would
	// save little.
	minBytes = 512
	// leastBytes is the same for a row that would be too large otherwise. A name takes some 45 bytes.
	leastBytes = 96
)

// Shorten replaces values of a row by the names of long ones, the longest first, until the row has no more
// than table.ShortRowBytes; other fields of the row have as many bytes as beside says. Short values stay as
// long as the row can hold them, so it may still be longer. put stores the pieces. The error wraps
// value.ErrLimit if a value is above value.MaxLongBytes.
func Shorten(fields []value.Field, beside int, put object.PutBlob) error {
	if err := shortenTo(fields, beside, minBytes, table.ShortRowBytes, put); err != nil {
		return err
	}
	// An operation that changes the fields has a hash of what was there for each.
	const hashBytes = value.HashSize + 8
	return shortenTo(fields, beside, leastBytes, table.MaxRowBytes-hashBytes*len(fields), put)
}

// shortenTo stores values of so many bytes and more by themselves until the row has no more than most.
func shortenTo(fields []value.Field, beside, least, most int, put object.PutBlob) error {
	total := beside
	for i := range fields {
		total += fieldBytes(&fields[i])
	}
	if total <= most {
		return nil
	}
	var long []int
	for i := range fields {
		if len(fields[i].Enc) >= least && !value.IsLong(fields[i].Enc) {
			long = append(long, i)
		}
	}
	slices.SortStableFunc(long, func(a, b int) int { return len(fields[b].Enc) - len(fields[a].Enc) })
	for _, i := range long {
		if total <= most {
			break
		}
		f := &fields[i]
		name, err := value.AppendLong(nil, f.Enc, put)
		if err != nil {
			return fmt.Errorf("field %s: %w", f.Name, err)
		}
		total += len(name) - len(f.Enc)
		f.Enc = name
	}
	return nil
}

// fieldBytes returns about how many bytes of a row a field takes.
func fieldBytes(f *value.Field) int { return len(f.Name) + len(f.Enc) + 2 }

// ShortenSpec is Shorten for what an operation sets in a row that is there as row says, nil for none. A value
// that the row has stays as it is there.
func ShortenSpec(s *table.Spec, row []byte, put object.PutBlob) error {
	if s.Code == table.Define || s.Code == table.Incr || s.Code == table.Append || s.Code == table.Remove {
		return nil
	}
	s.Fields = slices.Clone(s.Fields)
	beside, in := 0, table.Finder{}
	if s.Code == table.Put {
		beside = len(row)
	}
	for i := range s.Fields {
		f := &s.Fields[i]
		current, ok := in.Lookup(row, f.Name)
		if ok && s.Code == table.Put {
			beside -= fieldBytes(&value.Field{Name: f.Name, Enc: current})
		}
		if ok && len(f.Enc) >= leastBytes && value.Equal(current, f.Enc) {
			f.Enc = current
		}
	}
	return Shorten(s.Fields, max(beside, 0), put)
}

// maxChangesBytes is how much a long list keeps beside its name of what has changed since it was stored.
const maxChangesBytes = 16 << 10

// FieldsToRepack returns the fields of a row that an operation adds to, or takes from, and that are better
// stored anew before it: lists that would make the row long, and long ones that have changed a lot. The row
// is nil for none.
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

// JoinFields returns the fields of these names, which ascend, whose encoded values are joined, as Template
// takes them.
func JoinFields(names []string, values []byte) []value.Field {
	fields := make([]value.Field, 0, len(names))
	for _, name := range names {
		_, size := object.ItemSize(values)
		fields = append(fields, value.Field{Name: name, Enc: values[:size:size]})
		values = values[size:]
	}
	return fields
}

// AppendInputRow is table.AppendRow for fields as somebody gives them, some of whose values may be too long
// for a row.
func AppendInputRow(dst []byte, fields []value.Field) []byte {
	dst = object.AppendArray(dst, 2*len(fields))
	for _, f := range fields {
		dst = append(object.AppendText(dst, f.Name), f.Enc...)
	}
	return dst
}

// AppendLongValues appends where the long values of a row are stored, which stands under a state key. What is
// no row has none.
func AppendLongValues(dst []object.BlobRef, stateKey, row []byte) []object.BlobRef {
	if len(row) < minLongNameBytes || len(stateKey) == 0 || stateKey[0] != byte(key.KindRow) {
		return dst
	}
	for _, v := range table.Fields(row) {
		if _, ref, ok := value.AsLong(v); ok {
			dst = append(dst, ref)
		}
	}
	return dst
}

// minLongNameBytes is less than the name of a long value takes.
const minLongNameBytes = 32

// AppendFiles appends the files of a row, which stands under a state key. What is no row has none.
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
