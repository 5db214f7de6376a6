package sheet

import (
	"context"
	"slices"
	"time"

	"aergo/repo/object"
)

// History lists the commits that changed a row or a cell, newest first.
type History struct {
	Name    string          `json:"name"`            // as in Change
	Title   string          `json:"title,omitempty"` // as in Change
	Commits []HistoryCommit `json:"commits"`
	More    bool            `json:"more,omitempty"` // older commits are left out
}

// HistoryCommit is the change that a commit made to a row.
type HistoryCommit struct {
	Block   object.Hash  `json:"block"`
	Commit  object.Hash  `json:"commit"`
	Author  string       `json:"author"`
	Time    time.Time    `json:"time"`
	Message string       `json:"message"`
	Cells   []CellChange `json:"cells"`
}

// maxHistoryCommits is the maximum number of commits that a [History] lists.
const maxHistoryCommits = 100

// History returns the history of a row, or of one cell if column is not empty.
func (d *Session) History(ctx context.Context, tableName, rowID, column string) (History, error) {
	g, err := d.openGrid(ctx, tableName)
	if err != nil {
		return History{}, err
	}
	tuple, err := tupleOf(rowID)
	if err == nil && column != "" {
		_, err = g.column(column)
	}
	if err != nil {
		return History{}, err
	}
	row, err := g.storedRow(ctx, d.head.ID, tuple)
	if err != nil {
		return History{}, err
	}

	edits, more, err := d.cache.formats.At(d.reader, d.head.ID.String()).RowHistory(ctx, tableName, keyText(tuple), column, maxHistoryCommits)
	h := History{Name: g.label(tuple, row), Commits: []HistoryCommit{}, More: more}
	h.Title = g.title(h.Name, row)
	for _, e := range edits {
		commit := HistoryCommit{Block: e.Block, Commit: e.Commit, Author: d.ShowName(e.Author), Time: e.Time, Message: e.Message}
		for _, f := range e.Fields {
			c := &Column{Name: f.Name} // fallback for a column that has since been dropped
			at := slices.IndexFunc(g.columns, func(c *Column) bool { return !c.Key && c.Name == f.Name })
			if at >= 0 {
				c = g.columns[at]
			}
			commit.Cells = append(commit.Cells, newCellChange(c, tuple, f.Old, f.New))
		}
		h.Commits = append(h.Commits, commit)
	}
	return h, err
}
