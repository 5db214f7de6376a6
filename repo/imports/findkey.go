package imports

import (
	"bytes"
	"context"
	"fmt"
	"io"

	"aergo/contract/table"
	"aergo/contract/table/findkey"
	"aergo/contract/table/format"
	"aergo/contract/table/keyless"
	"aergo/contract/table/long"
	"aergo/repo/edit"
	"aergo/repo/query"
	rowkey "aergo/repo/state/key"
)

// findKey gives a request without a key the one that the file has, of several files the first. It returns a reader of
// all that it has read.
func findKey(in io.Reader, req *Request, keys *query.Keys, out *Result) (io.Reader, error) {
	plain := *req
	plain.Types = nil // which the key may not have
	opt, err := plain.Options(nil, 0)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(in)
	if err != nil {
		return nil, err
	}
	first := Part{Format: req.Format, Bytes: int64(len(data))}
	if len(req.Parts) > 0 {
		first = req.Parts[0]
	}
	found, err := findkey.In(first.Format, data[:min(max(first.Bytes, 0), int64(len(data)))], opt, req.Table)
	if err != nil && first.Name != "" {
		err = fmt.Errorf("%s: %w", first.Name, err)
	}
	if err != nil {
		return nil, err
	}

	// Rows that were put there have keys already, and only its name says which column holds those.
	texts, integers, err := keys.Kinds(req.Table)
	if err == nil && (texts || integers) && !found.Named {
		err = fmt.Errorf("table %s: %w: no key column is given", req.Table, edit.ErrColumns)
	}
	req.Key, out.FoundKey, out.Sheet = []string{found.Key}, found.Key, found.Sheet
	if len(req.Parts) == 0 {
		req.Sheet = found.Sheet
	}
	if found.Note != "" {
		out.Notes = append(out.Notes, found.Note)
	}
	return bytes.NewReader(data), err
}

// identify gives the rows of a file without a key those of the rows in the table that they are.
func identify(ctx context.Context, s query.Snapshot, rows *format.Table, req *Request, stated *table.Schema) error {
	if stated == nil || !keyless.Is(stated.Key) {
		return keyless.Identify(rows, nil, keyless.Whole)
	}
	known, prefix, whole := keyless.Of(stated), rowkey.TablePrefix(req.Table), wholeIn(ctx, s.Ledger)
	err := s.Tree.Range(ctx, prefix, rowkey.PrefixEnd(prefix), func(k, row []byte) error {
		fields := table.FieldList(stated.Show(row))
		for i := range fields {
			fields[i].Enc = whole(fields[i].Enc)
		}
		return known.Add(k[len(prefix):], long.AppendGiven(nil, fields))
	})
	if err != nil {
		return err
	}
	return keyless.Identify(rows, known, keyless.Extent(req.DeleteMissing))
}
