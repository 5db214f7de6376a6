package filetext

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"

	"aergo/format/form"
	"aergo/ops/importer"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/value"
)

// A cherry-pick or a stash replaces the template of a document, and is refused if the branch has changed the
// same lines of it. Unlike a merge, it leaves no conflict that could be resolved afterwards. So the template
// is first set back to the one that the incoming changes expect, and then replaced by the merged text's.

// Templates are the documents whose templates have changed since the base of some incoming changes.
type Templates []changedTemplate

type changedTemplate struct {
	File
	old        []byte // the base's template, as a whole value
	base, ours Text
	versions   []Version // before the incoming changes
}

// FindChangedTemplates returns the documents with another template at head than at base. It passes over those
// whose form has changed again between head and l.Present. It fails with ErrNoText if a text is unknown.
func FindChangedTemplates(ctx context.Context, l Ledger, base, head object.Hash) (all Templates, _ error) {
	var files [3]map[Name]File
	for i, rev := range [...]string{base.String(), head.String(), ""} {
		list, err := ListFiles(ctx, l, rev)
		if err != nil {
			return nil, err
		}
		files[i] = map[Name]File{}
		for _, f := range list {
			files[i][f.Name] = f
		}
	}

	byPath := func(a, b File) int { return cmp.Compare(a.Path, b.Path) }
	for _, f := range slices.SortedFunc(maps.Values(files[2]), byPath) {
		old, hasOld := table.Lookup(files[0][f.Name].Row, form.TemplateField)
		now, hasNow := table.Lookup(f.Row, form.TemplateField)
		if !hasOld || !hasNow || bytes.Equal(old, now) || DigestForm(f.Row) != DigestForm(files[1][f.Name].Row) {
			continue
		}
		t, err := readChangedTemplate(ctx, l, f, base, head)
		if err != nil {
			return nil, err
		}
		if t.old, err = l.ReadValue(ctx, old); err != nil {
			return nil, err
		}
		all = append(all, t)
	}
	return all, nil
}

func readChangedTemplate(ctx context.Context, l Ledger, f File, base, head object.Hash) (t changedTemplate, err error) {
	t.File = f
	if t.base, err = ReadWithRows(ctx, l, f.Name, base.String()); err != nil {
		return t, err
	}
	if t.ours, err = ReadWithRows(ctx, l, f.Name, head.String()); err != nil {
		return t, err
	}
	t.ours.HasConflicts = false // only this merge counts
	t.versions, err = ReadVersions(ctx, l, f.Name, "")
	return t, err
}

// SetBack returns the transactions that give the documents their templates of the base.
func (all Templates) SetBack() (transactions [][]table.Spec) {
	for _, t := range all {
		put := importer.TrackingPut(t.Path)
		put.Fields = []value.Field{{Name: form.TemplateField, Enc: t.old}}
		transactions = append(transactions, []table.Spec{put})
	}
	return transactions
}

// Merge returns the transactions that store the forms of the merged texts. l.Present has the transactions of
// SetBack, and then the incoming ones. It fails with ErrNoText if two texts conflict.
func (all Templates) Merge(ctx context.Context, l Ledger) (transactions [][]table.Spec, _ error) {
	for _, t := range all {
		put, err := t.merge(ctx, l)
		if err != nil {
			return nil, err
		}
		if len(put.Fields)+len(put.Unset) > 0 {
			transactions = append(transactions, []table.Spec{put})
		}
	}
	return transactions, nil
}

func (t changedTemplate) merge(ctx context.Context, l Ledger) (put table.Spec, err error) {
	if t.File, err = t.At(ctx, l, ""); err != nil {
		return put, err
	}
	theirs, err := t.readIncoming(ctx, l)
	if err != nil {
		return put, err
	}
	theirs.HasConflicts = false
	merged, err := Merge(t.Format, t.base, t.ours, theirs)
	if err != nil {
		return put, err
	}
	if merged[0].HasConflicts {
		return put, ErrNoText
	}

	reader := &watchedReader{Reader: l}
	for _, view := range merged[0].Views {
		d, err := PatchRows(ctx, pinned{reader, ""}, t.Name, View{Tables: []TableView{{Table: t.Table, View: view}}}, merged[0].Data)
		if err == nil {
			main := d.Parts[0]
			return importer.FormPut(t.Path, t.Row, main.File.File, ColumnsIn(main.File, main.Shown.Schema))
		}
	}
	return put, cmp.Or(ctx.Err(), reader.failure, ErrNoText)
}

// readIncoming returns the version that the incoming changes have saved, or else the file in its new form.
func (t changedTemplate) readIncoming(ctx context.Context, l Ledger) (Text, error) {
	versions, err := ReadVersions(ctx, l, t.Name, "")
	if err != nil {
		return Text{}, err
	}
	brought := slices.DeleteFunc(versions, func(v Version) bool { return slices.ContainsFunc(t.versions, v.Is) })
	switch {
	case len(brought) > 1:
		return Text{}, ErrNoText
	case len(brought) == 1:
		return (&History{Repository: l, File: t.File}).readVersion(ctx, brought[0])
	}

	now, _ := table.Lookup(t.Row, form.TemplateField)
	if now, err = l.ReadValue(ctx, now); err != nil {
		return Text{}, err
	}
	if bytes.Equal(now, t.old) { // they have left its text alone
		return t.base, nil
	}
	shown, err := OpenTable(ctx, l, t.Name, "")
	if err != nil {
		return Text{}, err
	}
	return t.rebuildIn(ctx, l, shown)
}
