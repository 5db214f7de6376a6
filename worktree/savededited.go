package worktree

import (
	"context"
	"maps"
	"slices"

	"aergo/format/datamerge"
	"aergo/format/form"
	"aergo/format/formats"
	"aergo/format/linemerge"
	"aergo/ops/importer"
)

// respellEdited gives the rows that were just patched into an edited document their authors' bytes.
// Otherwise the user's next commit would share aergo's spelling, such as "no" for no.
func (s *savedWrite) respellEdited(ctx context.Context, out *WriteResult) error {
	w := s.record.Files[s.name]
	hasOtherNotes := slices.ContainsFunc(out.Notes, func(note string) bool { return note != waitsForEdits && note != keepsOwnForm })
	isClean := out.Left == nil && out.Dropped == nil && len(w.Disputed) == 0 && !hasOtherNotes
	if !isClean || out.Rows == 0 || s.wasCurrent || !formats.MayBeDocument(formatOf(s.name)) {
		return nil
	}
	copied, err := s.loadContent(w.Copy)
	if err != nil {
		return err
	}
	file, err := s.read(s.name)
	if err != nil {
		return err
	}
	d, from, err := s.build(ctx)
	if d == nil || err != nil { // the patched file is right in all but spelling
		return ctx.Err()
	}
	data := d.withEdits(copied, file)
	if data == nil {
		return nil
	}
	s.describe(d, from)
	next := d.tables[0].state
	if err := s.writeWithCopy(s.name, next, d.data(), data); err != nil {
		return err
	}
	*w, out.Notes = *next, nil
	return nil
}

// withEdits returns the draft with the edits that lead from copied to file, or nil unless that has exactly
// the rows of file.
func (d *bookDraft) withEdits(copied, file []byte) []byte {
	main := d.tables[0]
	versions := linemerge.Versions{Base: copied, Ours: file, Theirs: d.data()}
	merged, _, err := datamerge.MergeLinesFirst("file."+formatOf(main.name), versions, datamerge.Options{})
	if err != nil || merged.Conflicts() > 0 {
		return nil
	}
	var both [2]importer.File
	for i, data := range [][]byte{file, merged.Ours()} {
		if both[i], err = main.state.ReadOwn(main.shown, data); err != nil {
			return nil
		}
	}
	if differ, err := importer.Between(both[0], both[1]); err != nil || len(differ) > 0 || !maps.Equal(both[0].Names, both[1].Names) {
		return nil
	}
	// An editor may still save the earlier form over this one.
	if d := form.Compare(both[0].File, both[1].File, both[0].Names, both[1].Names); d.Changed {
		main.state.Form.Replaced = d.Before
	}
	main.state.Layout.recordFrame(both[0].Frame(), both[1].Frame())
	return both[1].Data
}
