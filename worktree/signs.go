package worktree

import (
	"context"

	"aergo/ops/importer/copies"
	"aergo/worktree/filename"
)

// readSigns returns what the other sheets of a workbook tell about the age of its table name, whose edits are
// e. It reads them anew, since their cached edits depend on this table's signs in turn.
func (cp *comparer) readSigns(ctx context.Context, name string, e *edits) (signs copies.Signs, _ error) {
	path := filename.Path(name)
	signs.IsOld = cp.record.Files[name].IsInQuestion
	if !filename.IsWorkbook(path) || cp.record.Files[path] == nil {
		return signs, nil
	}
	var sheets []sheetTable
	for _, other := range cp.record.WithOtherTables(path) {
		s := sheetTable{other, cp.record.Files[other], e}
		if other != name {
			s.edits = &edits{}
			if cp.readCopy(ctx, s.state, s.edits) != nil || s.edits.findEdits(s.state, s.edits.Copy.Reading, e.File.Data, false) != nil {
				continue // its own comparison reports that
			}
			if err := cp.addSigns(ctx, s, &signs); err != nil {
				return signs, err
			}
		}
		sheets = append(sheets, s)
	}
	if sheets[0].name != path || !filename.HasTrackingRow(path) || sheets[0].state.IsPrivate {
		return signs, nil
	}
	b := cp.newBook(sheets[0], sheets[1:])
	err := b.Compare(sheets[0].edits.Copy)
	signs.HasEdits = signs.HasEdits || b.Own.CountCells() > 0
	return signs, err
}

func (cp *comparer) addSigns(ctx context.Context, s sheetTable, signs *copies.Signs) error {
	f, err := cp.openSaved(s.state, s.edits, func() copies.Signs { return copies.Signs{} })
	if err != nil {
		return err
	}
	if err := cp.loadPast(ctx, s.state, f); err != nil {
		return err
	}
	return signs.Add(f.describe(), f.versions(s.state))
}

// keepQuestions records which tables of a file are in question. It is called before the edits of one are
// staged or merged with a write, after which they are no sign any more.
func (cp *comparer) keepQuestions(ctx context.Context, name string, e *edits) {
	if e.isPart {
		return
	}
	cp.record.Files[name].IsInQuestion = e.question != nil
	if !e.saved && !e.hasNewForm || e.stated != (statedBase{}) {
		return
	}
	for _, other := range cp.record.WithOtherTables(filename.Path(name)) {
		if other == name || cp.record.Files[other] == nil {
			continue
		}
		if sheet, err := cp.edits(ctx, other); err == nil { // otherwise its own turn reports that
			cp.record.Files[other].IsInQuestion = sheet.question != nil
		}
	}
}
