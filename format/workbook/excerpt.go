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

// ExcerptRequest specifies the rows that excerpts must contain in addition to the rows that differ.
type ExcerptRequest struct {
	Sheet int `json:"sheet"` // index of the table's sheet
	// Only rows between From and To may be omitted. Rows lists, in ascending order, further rows that must be
	// kept.
	From int   `json:"from"`
	To   int   `json:"to"`
	Rows []int `json:"rows,omitempty"`
	// Keys identifies further rows to keep, by the texts in their KeyColumns, joined with JoinKey.
	KeyColumns []int           `json:"key_columns"`
	Keys       map[string]bool `json:"-"`
}

// JoinKey joins the texts of a row's key cells into an element of ExcerptRequest.Keys.
func JoinKey(texts []string) string { return strings.Join(texts, "\x00") }

// Excerpt is a workbook from which some rows are omitted. The remaining rows keep their numbers.
type Excerpt struct {
	Data []byte
	// Expand returns the whole workbook for a version of Data in which cells have been changed.
	Expand func(edited []byte) ([]byte, error)
}

// NewExcerptRequest returns a request for excerpts that are read and written the same way as the whole table.
// Such an excerpt keeps the rows that determine the column types (see format.Table.Witnesses), the first lead
// rows, and the last rows, which are the models for new cells. The other arguments are as for Edit.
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
