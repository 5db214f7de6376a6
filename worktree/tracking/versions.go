package tracking

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"slices"

	"aergo/format/zipedit"
	"aergo/internal/lists"
	"aergo/ops/filetext"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/saved"
	"aergo/table/value"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// NameOf returns what identifies a working file in the repository.
func (t *Files) NameOf(name, tableName string) filetext.Name {
	first := t.FirstName(name, cmp.Or(t.record.Files[name], &record.File{}))
	return filetext.Name{First: first, Table: tableName, Format: filename.Format(name)}
}

// Versions returns the versions of a file at a revision, the newest first. Staging stores them, and
// every clone writes them, patched where the tables have changed since.
func (t *Files) Versions(ctx context.Context, name, tableName, rev string) ([]filetext.Version, error) {
	if !filename.HasTrackingRow(name) || t.record.IsPrivate(name) {
		return nil, nil
	}
	return filetext.ReadVersions(ctx, t.api, t.NameOf(name, tableName), rev)
}

// UncommittedVersions returns the versions of a file that parent lacks.
func (t *Files) UncommittedVersions(ctx context.Context, name, parent string) ([]filetext.Version, error) {
	tableName := t.record.Files[name].Table
	versions, err := t.Versions(ctx, name, tableName, "")
	if err != nil || len(versions) == 0 {
		return nil, err
	}
	committed, err := t.Versions(ctx, name, tableName, parent)
	return slices.DeleteFunc(versions, func(v filetext.Version) bool {
		return v.IsEmpty() || slices.ContainsFunc(committed, func(c filetext.Version) bool { return c.ID() == v.ID() })
	}), err
}

// ReadSpellings returns the saved versions of a YAML file, and nil for other formats.
func (t *Files) ReadSpellings(ctx context.Context, name, tableName string) (texts [][]byte, _ error) {
	if filename.Format(name) != "yaml" {
		return nil, nil
	}
	versions, err := t.Versions(ctx, name, tableName, "")
	if err != nil {
		return nil, err
	}
	for _, v := range versions {
		data, err := v.Read(ctx)
		if err != nil {
			return nil, err
		}
		texts = append(texts, data)
	}
	return texts, nil
}

// VersionPut returns the operation that stores a version of a file. A workbook is inflated first, so that its
// versions share their unchanged pieces.
func (t *Files) VersionPut(ctx context.Context, name string, clock uint64, view filetext.View, data []byte) (put table.Spec, err error) {
	status, err := t.api.Position(ctx)
	if err != nil {
		return put, err
	}
	if filename.IsWorkbook(name) {
		if data, err = zipedit.Inflate(data); err != nil {
			return put, err
		}
	}
	tables := lists.Map(view.Tables, func(s filetext.TableView) string { return s.Table })
	list := lists.Map(tables, func(name string) []byte { return value.AppendText(nil, name) })
	text, _ := json.Marshal(view) // cannot fail for plain data

	id := view.Sum[:filetext.SumDigits] + rand.Text()[:12]
	put = table.Spec{Code: table.Put, Table: saved.TableOf(tables...), Fields: []value.Field{
		{Name: saved.PathField, Enc: value.AppendText(nil, name)},
		{Name: saved.TablesField, Enc: value.AppendList(nil, list...)},
		{Name: saved.BaseField, Enc: value.AppendText(nil, status.Head.String())},
		{Name: saved.ViewField, Enc: value.AppendBytes(nil, text)},
	}}
	put.Key = []key.Component{key.Text(t.FirstName(name, t.record.Files[name])), key.Uint(clock), key.Text(id)}
	for i, part := range slices.Collect(slices.Chunk(data, saved.PartBytes)) {
		put.Fields = append(put.Fields, value.Field{Name: saved.PartField(i), Enc: value.AppendBytes(nil, part)})
	}
	return put, nil
}
