package worktree

import (
	"context"
	"slices"

	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/worktree/filename"
	"aergo/worktree/tracking"
)

// A heldBook is a workbook as it was before one of its tables got another key.
//
// Its form and its saved versions name rows by the old key, and may have values that the new one does not
// allow. Patching them would replace rows, and with these their formats, notes and references. So the
// workbook is written under the old key, and stored again under the new one.
type heldBook struct {
	api   repo.API
	name  string
	table string
	key   []string
	view  filetext.View
	data  []byte
}

// holdBook returns the workbook of a table whose key req may change. It returns nil if there is none, or if
// it cannot be written.
func holdBook(ctx context.Context, api repo.API, req repo.SchemaChange) *heldBook {
	if len(req.Key) == 0 {
		return nil
	}
	name, _ := tracking.FindFile(ctx, api, req.Table) // the change itself reports a repository that cannot be read
	schema, _ := api.Schema(ctx, req.Table, "")
	if !filename.IsWorkbook(name) || !importer.HasKey(schema) || slices.Equal(schema.Key, req.Key) {
		return nil
	}

	b := &heldBook{api: api, name: name, table: req.Table, key: schema.Key}
	if withScratchTree(api, func(t *Tree) error { return b.read(ctx, t) }) != nil {
		return nil
	}
	return b
}

func (b *heldBook) read(ctx context.Context, t *Tree) (err error) {
	if err := t.writeOnly(ctx, b.name); err != nil {
		return err
	}
	b.view.Outline = t.record.Files[b.name].Form.Outline
	for _, name := range t.record.WithOtherTables(b.name) {
		w := t.record.Files[name]
		b.view.Tables = append(b.view.Tables, filetext.TableView{Table: w.Table, View: w.View})
	}
	b.data, err = t.disk.Read(b.name)
	return err
}

func (b *heldBook) hasOtherKey(ctx context.Context) bool {
	schema, _ := b.api.Schema(ctx, b.table, "") // a renamed table has none
	return schema != nil && !slices.Equal(schema.Key, b.key)
}

// store stages the workbook as the form and the saved version of its tables.
func (b *heldBook) store(ctx context.Context) error {
	return withScratchTree(b.api, func(t *Tree) error {
		if err := t.update(ctx, func() error { return b.write(ctx, t) }); err != nil {
			return err
		}
		t.Sharing.Share = ShareWorkbook // it comes from the repository
		_, err := t.Stage(ctx, t.record.WithOtherTables(b.name), Request{Form: tracking.Mine})
		return err
	})
}

// write makes the workbook a working file of t, which is new.
func (b *heldBook) write(ctx context.Context, t *Tree) error {
	if _, err := t.tracking.Read(ctx); err != nil {
		return err
	}
	layouts, err := importer.ReadLayouts(ctx, b.api)
	if err != nil {
		return err
	}
	s, err := t.newWriter(Cause{}).beginSavedWrite(ctx, b.name, b.view.Tables[0].Table, layouts)
	if err != nil {
		return err
	}
	d, err := t.drafts.PatchRows(ctx, b.name, b.view, b.data)
	if err != nil {
		return err
	}
	if err := t.disk.Write(b.name, d.Data()); err != nil {
		return err
	}
	d.Share("", nil) // so no detail of the old form stays
	s.file.Describe(d, "")
	return t.drafts.Record(d)
}
