package edit

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/contract/vm"
	"aergo/internal/hint"
	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/largevalue"
	"aergo/table/saved"
	"aergo/table/value"
)

// A LargeValueWriter stores long values outside their rows, and replaces them with references.
type LargeValueWriter struct {
	ctx    context.Context
	change *plumbing.Change
}

// NewLargeValueWriter returns a LargeValueWriter that stores its objects as part of c.
func NewLargeValueWriter(ctx context.Context, c *plumbing.Change) LargeValueWriter {
	return LargeValueWriter{ctx: ctx, change: c}
}

// put stores one piece of a long value.
func (s *LargeValueWriter) put(h object.Hash, data []byte) error {
	_, w, err := s.change.Begin(s.ctx)
	if err != nil {
		return err
	}
	return w.Put(object.KindBlob, h, data)
}

// shortenAll returns the operations with long values replaced by references. It also checks that the file
// contents which they refer to are present.
func (s *LargeValueWriter) shortenAll(overlay *branch.Overlay, specs []table.Spec) ([]table.Spec, error) {
	copied := false
	for i := range specs {
		if err := blobstore.CheckNamed(s.ctx, s.change.Repo, specs[i].Fields); err != nil {
			return nil, err
		}
		if !hasLong(specs[i].Fields) {
			continue
		}
		if !copied {
			specs = slices.Clone(specs)
			copied = true
		}
		if saved.IsTable(specs[i].Table) {
			if err := s.shortenSaved(&specs[i]); err != nil {
				return nil, err
			}
		}
		k, err := rowkey.Row(specs[i].Table, specs[i].Key...)
		if err != nil {
			continue // encoding the operation will report the error
		}
		row, _, err := overlay.Row(k)
		// A contract's source must stay in its row to be executed, so it is never stored as a long value.
		if err == nil && specs[i].Table != vm.ContractTable {
			err = largevalue.ShortenSpec(&specs[i], row, s.put)
		}
		if err != nil {
			return nil, err
		}
	}
	return specs, nil
}

// shortenSaved stores a file's saved version apart even if it would fit into its row. It is then stored once,
// and shares its pieces with other versions.
func (s *LargeValueWriter) shortenSaved(spec *table.Spec) (err error) {
	if !s.change.Repo.Capabilities().DecidesAlone { // a submission carries no long values
		if fieldsBytes(spec.Fields) > table.ShortRowBytes-minLongBytes {
			return hint.With(fmt.Errorf("%w: the limit is 63 KiB in the folder of a network's node", plumbing.ErrTooLarge),
				"add the file in a clone, and push it")
		}
		return nil
	}
	spec.Fields = slices.Clone(spec.Fields)
	for i, f := range spec.Fields {
		if len(f.Enc) >= minLongBytes && value.KindOf(f.Enc) == value.KindBytes {
			if spec.Fields[i].Enc, err = value.AppendLong(nil, f.Enc, s.put); err != nil {
				return err
			}
		}
	}
	return nil
}

// minLongBytes is the length from which a value may be worth storing outside its row.
const minLongBytes = 512

// compactLists returns a put that rewrites the long lists that spec appends to or removes from, or nil if
// none needs it.
func (s *LargeValueWriter) compactLists(overlay *branch.Overlay, spec *table.Spec) (*table.Spec, error) {
	if spec.Code != table.Append && spec.Code != table.Remove {
		return nil, nil
	}
	k, err := rowkey.Row(spec.Table, spec.Key...)
	if err != nil {
		return nil, nil // encoding the operation will report the error
	}
	row, _, err := overlay.Row(k)
	if err != nil {
		return nil, err
	}
	fields := largevalue.FieldsToRepack(spec, row)
	for i := range fields {
		_, w, err := s.change.Begin(s.ctx)
		if err != nil {
			return nil, err
		}
		fields[i].Enc, err = value.AppendAnew(s.ctx, nil, w, fields[i].Enc, s.put)
		if err != nil {
			return nil, fmt.Errorf("table %s: field %s: %w", spec.Table, fields[i].Name, err)
		}
	}
	fields = slices.DeleteFunc(fields, func(f value.Field) bool { return len(f.Enc) == 0 })
	if len(fields) == 0 {
		return nil, nil
	}
	return &table.Spec{Code: table.Put, Table: spec.Table, Key: spec.Key, Fields: fields}, nil
}

// hasLong reports whether some of the fields' values may have to be stored outside the row, because one value
// is long or all values together are long.
func hasLong(fields []value.Field) bool {
	for i := range fields {
		if len(fields[i].Enc) >= minLongBytes {
			return true
		}
	}
	return len(fields) > 64 && fieldsBytes(fields) > table.ShortRowBytes
}

func fieldsBytes(fields []value.Field) int {
	n := 0
	for i := range fields {
		n += len(fields[i].Name) + len(fields[i].Enc)
	}
	return n
}

// Shorten replaces the long values that spec sets with references. row is the current row, or nil.
func (s *LargeValueWriter) Shorten(spec *table.Spec, row []byte) error {
	if !hasLong(spec.Fields) {
		return nil
	}
	return largevalue.ShortenSpec(spec, row, s.put)
}
