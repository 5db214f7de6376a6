package draft

import (
	"context"

	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// PatchRows is [filetext.PatchRows] for a working file.
func (b *Builder) PatchRows(ctx context.Context, name string, view filetext.View, data []byte) (*Draft, error) {
	patched, err := filetext.PatchRows(ctx, b.api, b.tracking.NameOf(name, ""), view, data)
	if err != nil {
		return nil, err
	}
	return b.AdoptPatched(ctx, name, patched)
}

// AdoptPatched returns the draft of a working file that is a patched version, and so has the shared layout.
func (b *Builder) AdoptPatched(ctx context.Context, name string, patched *filetext.Draft) (*Draft, error) {
	d, err := b.adopt(ctx, name, patched, nil)
	if err != nil {
		return nil, err
	}
	for _, t := range d.Tables {
		t.State.Layout.Adoption, t.State.KeepsMembers = importer.Adoption{Order: true, Spelling: true, Frame: true}, true
	}
	return d, nil
}

// adopt gives the tables of a built file their states, which continue those that the clone has. main, unless
// nil, becomes the state of the main table.
func (b *Builder) adopt(ctx context.Context, name string, built *filetext.Draft, main *record.File) (*Draft, error) {
	at, err := b.api.Now(ctx)
	if err != nil {
		return nil, err
	}
	d := &Draft{Draft: *built}
	d.Parts = nil
	for i, part := range built.Parts {
		own, state := name, &record.File{Table: part.Shown.Name}
		if i > 0 {
			own += filename.TableSeparator + part.Shown.Name
		}
		if old := b.record.Files[own]; old != nil {
			*state = *old
		}
		state.Shows = at
		if i == 0 && main != nil {
			state = main
		}
		if err := b.setView(state, part); err != nil {
			return nil, err
		}
		d.Add(NewTable(own, state, part.Shown, part.File))
	}
	return d, nil
}

// setView records in w how to read a table of a built file.
func (b *Builder) setView(w *record.File, part *filetext.Part) (err error) {
	w.Columns, w.Reading, w.Rows = part.Columns, part.Reading, ""
	if part.File.HidesKey() {
		w.Rows, err = b.contents.Put(part.Reading.Known.Bytes())
	}
	return err
}
