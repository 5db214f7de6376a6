package workbook

import (
	"archive/zip"
	"bytes"
	"io"

	"aergo/format"
)

// What a cell may take of a workbook's XML on average. A few kilobytes can inflate to gigabytes, also outside
// the cells.
const (
	bytesPerCell = 80
	tagsPerCell  = 3
	textPerCell  = 48 // a text that is stored once counts in each cell that has it
)

// LimitRows returns fn for one pass over a sheet, but fails once the rows are too many for the size of the
// file; see format.Expansion.
func LimitRows(fileBytes int64, fn Row) Row {
	const wideCells = 1024 // wider rows are slower per cell, and mostly the gap before a stray value
	seen := format.Expansion{FileBytes: fileBytes}
	return func(number int, cells []Cell) (bool, error) {
		weight := 1 + len(cells)/wideCells
		if err := seen.Add(int64(len(cells)*weight), countText(cells)); err != nil {
			return false, err
		}
		for i := range cells {
			if err := seen.AddFormula(cells[i].Formula); err != nil {
				return false, err
			}
		}
		return fn(number, cells)
	}
}

func countText(cells []Cell) (n int64) {
	for i := range cells {
		n += int64(len(cells[i].Text) + len(cells[i].Formula))
	}
	return n
}

// HasMoreCells reports whether a workbook has more than limit cells, or as much XML or text as such a
// workbook. Empty cells count if they are stored, or lie to the left of others. It needs little memory, and
// leaves errors to whoever reads the file.
func (f Format) HasMoreCells(file []byte, limit int) bool {
	z, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return false
	}
	var xml xmlCounter
	room := uint64(limit) * bytesPerCell
	for _, part := range z.File {
		if part.UncompressedSize64 > room {
			return true
		}
		room -= part.UncompressedSize64
		if in, err := part.Open(); err == nil {
			_, _ = io.Copy(&xml, in) // it stops at the stated size
			_ = in.Close()
		}
	}
	if xml.cells > limit || xml.tags > limit*tagsPerCell {
		return true
	}

	b, err := f.OpenBytes(file)
	if err != nil {
		return false
	}
	total, textRoom := 0, int64(limit)*textPerCell
	for _, s := range b.Sheets() {
		rows, width := 0, 0
		_ = s.Each(func(_ int, cells []Cell) (bool, error) {
			rows, width = rows+1, max(width, len(cells))
			textRoom -= countText(cells)
			return total+rows*width <= limit && textRoom >= 0, nil
		})
		total += rows * width
	}
	return total > limit || textRoom < 0
}

// xmlCounter counts the tags that are written to it, and those that begin a cell of XLSX. It may miss a cell
// between two writes.
type xmlCounter struct{ tags, cells int }

func (c *xmlCounter) Write(text []byte) (int, error) {
	c.tags += bytes.Count(text, []byte("<")) - bytes.Count(text, []byte("</"))
	for _, start := range []string{"<c ", "<c>", "<c/", ":c "} {
		c.cells += bytes.Count(text, []byte(start))
	}
	return len(text), nil
}
