package workbook

import (
	"slices"
	"strings"

	"aergo/format"
)

// Excerpter is a Kind that can leave the unchanged rows out of two versions of a workbook.
type Excerpter interface {
	// CutExcerpts returns the excerpts of two versions. It fails if they differ in more than some values.
	CutExcerpts(old, now []byte, req ExcerptRequest) (before, after Excerpt, err error)
}

// ExcerptRequest says which rows excerpts have besides those that differ.
type ExcerptRequest struct {
	Sheet int `json:"sheet"` // of the table, from 0
	// Only rows between From and To are left out, and none of Rows, which ascend.
	From int   `json:"from"`
	To   int   `json:"to"`
	Rows []int `json:"rows,omitempty"`
	// Keys are those of further rows: the texts in KeyColumns, as JoinKey joins them.
	KeyColumns []int           `json:"key_columns"`
	Keys       map[string]bool `json:"-"`
}

// JoinKey returns the text that stands for a key in an ExcerptRequest.
func JoinKey(texts []string) string { return strings.Join(texts, "\x00") }

// Excerpt is a workbook that lacks some rows. The others have their numbers in the whole.
type Excerpt struct {
	Data []byte
	// Expand returns the whole workbook for a version of Data in which cells have been changed.
	Expand func(edited []byte) ([]byte, error)
}

// NewExcerptRequest returns the request for excerpts that are read and written like the whole table. They
// have its witnesses, so many leading rows, and the last rows, which show what a new cell is to be like. The
// other arguments are as for Edit.
func (f Format) NewExcerptRequest(file []byte, rows *format.Table, opt format.Options, lead int) (req ExcerptRequest, err error) {
	b, err := f.OpenBytes(file)
	if err != nil {
		return req, err
	}
	if req.Sheet, err = Choose(b.Sheets(), opt); err != nil {
		return req, err
	}
	if order := rows.InputOrder(); len(order) > 0 {
		req.From = max(rows.Line(order[min(lead, len(order))-1]), opt.HeaderRow)
		req.To = max(rows.Line(order[len(order)-1])-SampleRows+1, req.From)
	}
	for _, c := range slices.DeleteFunc(rows.Columns(), func(c format.Column) bool { return !c.Key }) {
		req.KeyColumns = append(req.KeyColumns, c.Position+1)
	}
	req.Rows = rows.Witnesses()
	return req, nil
}
