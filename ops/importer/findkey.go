package importer

import (
	"bytes"
	"context"
	"fmt"
	"io"

	"aergo/format/findkey"
	"aergo/internal/hint"
	"aergo/ops/edit"
)

// findKey detects the key column in the file, or in the first of several files, and sets it in the request.
// It consumes in, and returns a reader of the same bytes.
func (im *importer) findKey(ctx context.Context, in io.Reader) (io.Reader, error) {
	req, out, plain := &im.req, &im.out, im.req
	plain.Types = nil // the requested types may not suit the key
	opt, err := plain.options(nil)
	if err != nil {
		return nil, err
	}
	opt.Cache, opt.Stop = im.before.Cache, ctx.Err
	first, head := Part{Format: req.Format}, in
	if len(req.Parts) > 0 {
		first, head = req.Parts[0], io.LimitReader(in, req.Parts[0].Bytes)
	}
	if first.IsParquet() {
		first.Format = parquetName
	}
	data, err := readAll(head)
	if err != nil {
		return nil, err
	}
	found, err := findkey.Find(first.Format, data, opt, req.Table)
	if err != nil && first.Name != "" {
		err = fmt.Errorf("%s: %w", first.Name, err)
	}
	if err != nil {
		return nil, err
	}

	// The table already has rows, so the values of the detected key column must match the keys of these rows.
	// That is assumed only if the column was recognized as the key by its name.
	if (im.before.texts || im.before.integers) && !found.Named {
		return nil, hint.With(fmt.Errorf("table %s: %w: no key column was given", req.Table, edit.ErrColumns),
			"name the column that identifies each row, with --key COLUMN")
	}
	req.Key, out.FoundKey, out.Sheet = []string{found.Key}, found.Key, found.Sheet
	req.IsKeyGuessed = req.Lenient && found.IsGuess
	if len(req.Parts) == 0 {
		req.Sheet = found.Sheet
	}
	if found.Note != "" {
		out.Notes = append(out.Notes, found.Note)
	}
	if len(req.Parts) > 0 {
		return io.MultiReader(bytes.NewReader(data), in), nil
	}
	return bytes.NewBuffer(data), nil
}
