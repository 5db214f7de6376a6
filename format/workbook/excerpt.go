package workbook

import (
	"slices"
	"strings"

	"aergo/format"
)

// Excerpter is implemented by a workbook format ([Kind]) that can reduce two versions of a workbook to
// excerpts without the rows that are the same in both.
type Excerpter interface {
	// CutExcerpts returns excerpts of two versions of a workbook, that is, copies that leave out unchanged
	// rows. It fails if the versions differ in more than some of their cell values.
	CutExcerpts(old, now []byte, req ExcerptRequest) (before, after Excerpt, err error)
}

// ExcerptRequest specifies which rows to keep when two versions of a workbook are reduced to excerpts with
// fewer rows. The rows in which the versions differ are always kept too.
type ExcerptRequest struct {
	Sheet int `json:"sheet"` // index of the table's sheet
	// Only rows between From and To may be omitted. Rows lists, in ascending order, further rows that must be
	// kept.
	From int   `json:"from"`
	To   int   `json:"to"`
	Rows []int `json:"rows,omitempty"`
	// Keys identifies further rows to keep. Each element is made from one row: the texts of its cells in the
	// columns KeyColumns, joined with [JoinKey].
	KeyColumns []int           `json:"key_columns"`
	Keys       map[string]bool `json:"-"`
}

// JoinKey joins the texts of a row's key cells into an element of ExcerptRequest.Keys.
func JoinKey(texts []string) string { return strings.Join(texts, "\x00") }

// Excerpt is a workbook from which some rows are omitted. The remaining rows keep their numbers.
type Excerpt struct {
	Data  []byte
	Edges []int // for each run of omitted rows, the numbers of its first row and of the next that is kept
	// Expand takes a version of Data in which cells have been changed, and returns the whole workbook with
	// these changes.
	Expand func(edited []byte) ([]byte, error)
}

// NewExcerptRequest returns a request for excerpts: shortened copies of a workbook that are read and written
// the same way as the whole table. An excerpt keeps the rows that determine the column types (see
// format.Table.Witnesses), as many of the first rows as lead says, and the last rows, on which new cells are
// modelled. The other arguments are as for Edit.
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
