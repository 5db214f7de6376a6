package book

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"aergo/format"
	"aergo/format/workbook"
	"aergo/internal/lists"
	"aergo/ops/choices"
	"aergo/ops/exchange"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/repo/words"
	"aergo/worktree/record"
)

// A workbook's cell is marked with a note (see workbook.Mark) while it is in conflict, either through a merge
// of its table, or because the table and the file have both changed it. The marks are computed from the
// conflicts alone. So the next write of the file restores a mark that the user has deleted, and removes a
// stale mark that an outdated copy of the file has brought back.

// maxMarks bounds the notes in a workbook, since spreadsheets get slow with thousands of them.
const maxMarks = 500

// Mark is a note that marks a conflict on a cell of a workbook. The cell is identified by its row's
// key, and by the name that its column has in the table.
type Mark struct {
	Tuple      []byte // nil for a dispute, which has Key
	Key, Field string
	Text       string
}

// FindMarks returns the notes that mark conflicts in a workbook. It covers the cells with unresolved
// merge conflicts in the file's table, and the cells in which the file conflicts with the table. advice
// says how to resolve the former.
func FindMarks(ctx context.Context, api repo.API, w *record.File, advice string) (marks []Mark, err error) {
	errEnough := errors.New("enough marks")
	err = api.OpenCells(ctx, repo.OpenCellsRequest{Table: w.Table}, func(c repo.OpenCell) error {
		if len(marks) == maxMarks {
			return errEnough
		}
		conflict := choices.Of(c)
		if conflict.Kind == choices.InSchema {
			return nil
		}
		sides := append([]string{"this branch has " + describeContent(conflict.Sides[0])}, lists.Map(conflict.Sides[1:], describeOtherSide)...)
		text := strings.Join(sides, ", ") + ". To resolve the conflict, " + advice
		marks = append(marks, Mark{Tuple: key.Append(nil, c.Key...), Field: c.Field, Text: text})
		return nil
	})
	if errors.Is(err, errEnough) || errors.Is(err, repo.ErrNoTable) { // the table may not be committed yet
		err = nil
	}
	for _, c := range w.Disputed[:min(len(w.Disputed), maxMarks)] {
		text := fmt.Sprintf("the table has %s. To keep the file's version, run aergo add.", quoteForMark(c.Table))
		if c.Field == "" {
			text = fmt.Sprintf("this row is %s in the table. To keep it, run aergo add.", c.Table)
		}
		marks = append(marks, Mark{Key: c.Key, Field: c.Field, Text: text})
	}
	return marks, err
}

func describeOtherSide(side choices.Side) string {
	author := "another"
	if side.By != nil && side.By.Author.Name != "" {
		author = shortenForMark(side.By.Author.Name)
	}
	size := exchange.SizeOf(side.Claim)
	switch {
	case side.Content == choices.Change && size.Rows+size.Later > 1:
		return "a change by " + author + " is waiting (" + size.String() + ")"
	case side.Content == choices.Change:
		return "a change by " + author + " is waiting"
	case side.Content == choices.WholeRow, side.Content == choices.EditedRow:
		return author + " has a different row"
	}
	return author + " has " + describeContent(side)
}

func describeContent(side choices.Side) string {
	switch {
	case side.Content == choices.WholeRow, side.Content == choices.EditedRow:
		return "this row"
	case side.Content == choices.Deletion:
		return "deleted it"
	case !side.Exists:
		return "no value"
	}
	return quoteForMark(change.PlainText(side.Value))
}

func quoteForMark(text string) string { return `"` + shortenForMark(text) + `"` }

// shortenForMark returns text as a short line with single spaces, which all spreadsheets save unchanged.
func shortenForMark(text string) string {
	const maxRunes = 80
	runes := []rune(strings.Join(strings.Fields(words.Clean(text)), " "))
	if len(runes) > maxRunes {
		return string(runes[:maxRunes]) + "..."
	}
	return string(runes)
}

// PlaceMarks converts notes about conflicting cells, which are addressed by key and field, to notes at rows
// and columns of the workbook (see [workbook.Mark]). It omits a note if the file lacks its row or its column.
func PlaceMarks(file importer.File, marks []Mark) (placed []workbook.Mark) {
	rows := map[string]int{}
	_ = file.Rows.Each(func(i int, tuple, _ []byte) error { // cannot fail: Sort has already read the rows
		rows[change.KeyText(tuple)] = i
		return nil
	})
	inFile := file.Names.Reversed()
	for _, m := range marks {
		if m.Tuple != nil {
			m.Key = change.KeyText(file.Keyed(change.List{format.Change{Tuple: m.Tuple}})[0].Tuple)
		}
		if row, ok := rows[m.Key]; ok && (m.Field == "" || inFile[m.Field] != "") {
			placed = append(placed, workbook.Mark{Row: row, Column: inFile[m.Field], Text: m.Text})
		}
	}
	return placed
}
