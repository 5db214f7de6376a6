package worktree

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"aergo/contract/table/formats"
	"aergo/contract/value"
	"aergo/repo"
)

// adopt takes a file that is there already for a working file, as if its table had been written into it now.
func (t *Tree) adopt(ctx context.Context, name, tableName string) error {
	at, err := t.place(ctx)
	if err != nil {
		return err
	}
	w := &written{Table: tableName, Shows: at, Reading: Reading{Format: formatOf(name)}}
	data, _, err := t.plainFile(ctx, w)
	if err != nil {
		return err
	}
	if w.Copy, err = t.keep(data); err == nil {
		t.record.Files[name] = w
	}
	return err
}

// tie makes a working file of one that no table knows, or only looks whether it can.
func (t *Tree) tie(ctx context.Context, out *plan, req Request, look bool) error {
	out.Table = cmp.Or(req.Table, tableNameOf(out.Path))
	data, err := t.read(out.Path)
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%s: %w", out.Path, fs.ErrNotExist)
	}
	if err != nil {
		return err
	}
	reading := req.Reading.of(out.Path)
	schema, err := t.door.Schema(ctx, out.Table, "")
	if err != nil && !errors.Is(err, repo.ErrNoTable) {
		return err
	}
	out.Made = schema == nil || len(schema.Key) == 0
	if out.Made && len(req.Key) > 0 {
		if err := reading.findSheet(data, req.Key); err != nil {
			return fmt.Errorf("%s: %w", out.Path, err)
		}
		out.Key = req.Key
	}
	types := map[string]value.Type{}
	if req.AsIs && schema != nil { // keys are what the file has, zeros or not
		for _, c := range schema.Columns {
			if slices.Contains(schema.Key, c.Name) {
				types[c.Name] = c.Type
			}
		}
	}
	once := reading.request()
	once.Table, once.Key, once.Types, once.File = out.Table, req.Key, types, versioned(out.Path)
	once.AddColumns, once.DeleteMissing, once.DryRun = true, req.AsIs, look
	done, err := t.door.Import(ctx, bytes.NewReader(data), once)
	if errors.Is(err, repo.ErrColumns) && out.Made && len(req.Key) == 0 { // rows that were put there have keys already
		return fmt.Errorf("%s: %w", out.Path, ErrKey)
	}
	if err != nil {
		return &ReadError{out.Path, out.Table, err}
	}
	if look {
		return nil
	}
	if done.FoundKey != "" {
		out.Key, out.KeyFound, reading.Sheet = []string{done.FoundKey}, true, done.Sheet
	}
	out.Added, out.Changed, out.Removed, out.Transactions, out.Notes = done.Added, done.Changed, done.Removed, done.Transactions, done.Notes
	out.noteSheets(data, reading, req.Reading.of(out.Path).Sheet)
	if err := reading.settle(data); err != nil {
		return err
	}
	out.note(done.Prepared)
	if schema, err = t.schemaAt(ctx, out.Table, ""); err != nil {
		return err
	}
	out.written = &written{Table: out.Table, Reading: reading, Columns: namesIn(schema)}
	if err := t.learn(ctx, out.written, data, schema); err != nil {
		return err
	}
	if t.record.Files[out.Path] = out.written; out.Made {
		out.MayCount = mayCount(schema, out.written.Reading.edition)
	}
	if err := t.took(ctx, out.Path, out.written, data, out.Made); err != nil {
		return err
	}
	if err := t.untieMoved(ctx, out); err != nil {
		return err
	}
	out.formSide = Mine // which the import has stored

	_, err = t.write(ctx, out.Path, out.Table) // for the rows that the file did not have
	return err
}

// noteSheets says what becomes of the sheets of a workbook that has several. asked is the one that was named.
func (out *Taken) noteSheets(data []byte, reading Reading, asked string) {
	if sheets, err := formats.Headings(reading.Format, data); err != nil || len(sheets) < 2 {
		return
	}
	if asked == "" && reading.Sheet != "" {
		out.Notes = append(out.Notes, fmt.Sprintf("the table is on sheet %q; for another one: aergo undo, then aergo add FILE --sheet NAME", reading.Sheet))
	}
	if !isElsewhere(out.Path) {
		out.Notes = append(out.Notes, "clones get the workbook with all its sheets; aergo import takes the table alone")
	}
}
