package ods

import (
	"bufio"
	"errors"
	"io"

	"aergo/format/workbook"
)

// hiddenLines returns the hidden rows and columns of the sheet at the given offset.
func (b *document) hiddenLines(at int64) (all []workbook.HiddenLines, _ error) {
	r, err := b.content.Open()
	if err != nil {
		return nil, damagedError(err)
	}
	defer r.Close()
	if _, err := io.CopyN(io.Discard, r, at+1); err != nil { // past the start of the sheet's own tag
		return nil, damagedError(err)
	}

	in := tagScanner{in: bufio.NewReaderSize(r, readBytes)}
	last := map[bool]int{} // the number of the last row and of the last column
	for {
		tag, _, err := in.next("table", "table-row", "table-column")
		if errors.Is(err, io.EOF) || tag.Name.Local == "table" {
			return all, nil
		}
		if err != nil {
			return nil, damagedError(err)
		}
		isColumn := tag.Name.Local == "table-column"
		from := last[isColumn] + 1
		last[isColumn] += max(repeatCount(tag, "number-rows-repeated"), repeatCount(tag, "number-columns-repeated"))
		if how := attribute(tag, "visibility"); how != "" && how != "visible" {
			all = append(all, workbook.HiddenLines{From: from, To: last[isColumn], AreColumns: isColumn, IsFiltered: how == "filter"})
		}
	}
}
