package upload

import (
	"cmp"
	"fmt"
	"strings"

	"aergo/format"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/repo"
	"aergo/worktree/tracking"
)

// If the file and the table have added different rows under one key, that is one conflict about the row.

// Both settles such a conflict by giving the file's row a free key.
const Both tracking.Side = "both"

// joinNewRows returns disputed with one entry for each row that both sides have added, and the file's rows
// under free keys, by their keys in the file.
func (s *settlement) joinNewRows(e *importer.Edits, disputed change.Cells) (joined change.Cells, moved map[string]format.Change) {
	mine, theirs := e.Changes.ByKeyText(), e.Theirs.ByKeyText()
	taken, isJoined := lists.Set(e.Theirs, func(c format.Change) string { return string(c.Tuple) }), map[string]bool{}
	// An excerpt does not show which keys are free, and the file's other sheets would refer to the wrong row.
	mayMove := !e.File.IsExcerpt() && (len(s.Tracked) < 2 || !s.isReferenced(e.Table.Name))
	moved = map[string]format.Change{}
	for _, cell := range disputed {
		own, other := mine[cell.Key], theirs[cell.Key]
		if own == nil || other == nil || !own.Added || !other.Added {
			joined = append(joined, cell)
			continue
		}
		if isJoined[cell.Key] {
			continue
		}
		isJoined[cell.Key] = true
		joined = append(joined, change.Cell{Key: cell.Key, File: describeRow(own), Table: describeRow(other)})
		free, err := e.FindFreeKey(own.Tuple, taken)
		if mayMove && err == nil { // a date has no next key
			taken[string(free)], moved[cell.Key] = true, format.Change{Tuple: free, Added: true, Fields: own.Fields}
		}
	}
	return joined, moved
}

func describeRow(c *format.Change) string {
	cells := lists.Map(c.Fields, func(f format.FieldChange) string { return f.Name + " " + change.PlainText(f.After) })
	return "(" + strings.Join(cells, ", ") + ")"
}

// A MovedRow is a row that has another key in its table than in the file that has added it.
type MovedRow struct {
	Table   string `json:"table"`
	InFile  string `json:"in_file"`
	InTable string `json:"in_table"`
}

// checkMoved refuses the edit of a row that an earlier upload has moved. It would change a colleague's row.
func (s *settlement) checkMoved(e *importer.Edits) error {
	edited := e.Changes.ByKeyText()
	for _, m := range cmp.Or(s.Copy, new(Copy)).Moved {
		if s.tableName(m.Table) == s.tableName(e.Table.Name) && edited[m.InFile] != nil {
			return hint.With(fmt.Errorf("%s: %w: its row %s has become %s in the table", s.Name, repo.ErrRefused, m.InFile, m.InTable),
				"take back the edits of that row in the file, and repeat them in the table or in a new download")
		}
	}
	return nil
}
