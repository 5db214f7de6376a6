// Package results streams the result of a query as JSON, JSON lines or CSV, row by row while it is computed.
// It does not depend on HTTP and checks no rights.
package results

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"fmt"
	"io"
	"slices"

	"aergo/format"
	"aergo/format/formulaguard"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/internal/plainjson"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/repo/words"
	"aergo/table/value"
)

// Answer streams the result of a query. It holds the columns and the current row, and fetches further rows on
// demand.
type Answer struct {
	Columns   []repo.QueryColumn
	ErrMore   error         // if not nil, the error for a result with more rows than the limit
	row       [][]byte      // current row; nil after the last
	remaining int           // number of rows that may still be returned, including the current one
	Warnings  repo.QueryRow // holds LeftOut, Stale and Unproven once the last row has been read
	next      func() (repo.QueryRow, error, bool)
}

// Begin reads the columns and the first row of a result, and returns an Answer that yields at most maxRows
// rows. The next function returns the rows of one statement, and false after the last.
func Begin(next func() (repo.QueryRow, error, bool), maxRows int) (*Answer, error) {
	q := &Answer{next: next, remaining: maxRows + 1}
	head, err, _ := next()
	if err != nil {
		return nil, err
	}
	q.Columns = head.Columns
	return q, q.advance()
}

// RefuseFormulas makes the answer fail at the first text that a spreadsheet would run from CSV. Call it
// before any further row is read.
func (q *Answer) RefuseFormulas() error {
	for _, c := range q.Columns {
		if formulaguard.IsFormula([]byte(c.Name)) {
			return formulaError("the header", []byte(c.Name))
		}
	}
	next, number, limit := q.next, 0, q.remaining
	check := func(row [][]byte) error {
		number++
		if i := slices.IndexFunc(row, format.IsFormula); i >= 0 && number <= limit {
			return formulaError(fmt.Sprintf("row %d, column %s", number, q.Columns[i].Name), value.AppendPlain(nil, row[i]))
		}
		return nil
	}
	q.next = func() (repo.QueryRow, error, bool) {
		row, err, ok := next()
		return row, cmp.Or(err, check(row.Values)), ok
	}
	return check(q.row)
}

func formulaError(place string, text []byte) error {
	return hint.With(format.FormulaError(place, text),
		"use format=spreadsheet to put an apostrophe before such texts, or format=csv-as-is if a program reads them")
}

// aheadBytes limits the size of the rows that ReadAhead buffers.
const aheadBytes = 256 << 10

// ReadAhead buffers the first rows of the result before any is written. If the whole result fits in the
// buffer, it returns the result's warnings or its error.
func (q *Answer) ReadAhead() (repo.QueryRow, error) {
	type result struct {
		row repo.QueryRow
		ok  bool
	}
	var ahead []result
	next, size := q.next, 0
	warnings := q.Warnings
	keep := func(values [][]byte) (own [][]byte) { // copy, since the next row may reuse the buffers
		for _, enc := range values {
			own, size = append(own, bytes.Clone(enc)), size+len(enc)+24
		}
		return own
	}
	q.row = keep(q.row)
	for more := q.row != nil; more && size < aheadBytes && len(ahead) < q.remaining; {
		row, err, ok := next()
		if err != nil {
			return warnings, err
		}
		if q.ErrMore != nil && row.Values != nil && len(ahead)+1 == q.remaining {
			return warnings, q.ErrMore
		}
		row.Values = keep(row.Values)
		warnings = row
		ahead, more = append(ahead, result{row, ok}), ok && row.Values != nil
	}
	q.next = func() (repo.QueryRow, error, bool) {
		if len(ahead) == 0 {
			return next()
		}
		first := ahead[0]
		ahead = ahead[1:]
		return first.row, nil, first.ok
	}
	return warnings, nil
}

// advance moves to the next row.
func (q *Answer) advance() error {
	row, err, ok := q.next()
	q.row, q.Warnings = row.Values, row
	if !ok || err != nil {
		q.row = nil
	}
	q.remaining--
	return err
}

// Each calls fn for each row up to the limit, and reports whether the result has more rows than that.
func (q *Answer) Each(fn func(row [][]byte) error) (more bool, err error) {
	for q.row != nil && q.remaining > 0 {
		if err := fn(q.row); err != nil {
			return false, err
		}
		if err := q.advance(); err != nil {
			return false, err
		}
	}
	if q.row != nil {
		return true, q.ErrMore
	}
	return false, nil
}

// columnJSON is a column of an answer.
type columnJSON struct {
	Name string `json:"name"`
	Type string `json:"type"`
}

// WriteJSON writes the result as a JSON object with "columns" and "rows". The member "more", after the rows,
// says whether the result was truncated.
func WriteJSON(w io.Writer, q *Answer) error {
	columns := lists.Map(q.Columns, func(c repo.QueryColumn) columnJSON { return columnJSON{c.Name, c.Type.String()} })
	if _, err := fmt.Fprintf(w, `{"columns":%s,"rows":[`, encodeLine(columns)); err != nil {
		return err
	}
	var buf []byte
	more, err := q.Each(func(row [][]byte) error {
		if buf != nil {
			buf = append(buf[:0], ',')
		}
		mark := byte('[')
		for _, enc := range row {
			buf = value.AppendJSON(append(buf, mark), enc)
			mark = ','
		}
		buf = append(buf, ']')
		_, err := w.Write(buf)
		return err
	})
	if err != nil {
		return err
	}
	warnings := ""
	if q.Warnings.Stale != nil {
		warnings = `,"stale":` + string(encodeLine(shape.OfStale(q.Warnings.Stale)))
	}
	if q.Warnings.LeftOut != nil {
		warnings += `,"left_out":` + string(encodeLine(shape.OfExceptions(q.Warnings.LeftOut)))
	}
	if q.Warnings.Unproven != nil {
		warnings += `,"unproven":` + string(encodeLine(q.Warnings.Unproven))
	}
	_, err = fmt.Fprintf(w, `],"more":%t%s}`+"\n", more, warnings)
	return err
}

// WriteLines writes an object for each row, as aergo sql --json does.
func WriteLines(w io.Writer, q *Answer) error {
	distinct := words.Distinct(q.Columns, func(c repo.QueryColumn) string { return c.Name })
	names := lists.Map(distinct, func(name string) []byte { return encodeLine(name) })
	var buf []byte
	_, err := q.Each(func(row [][]byte) error {
		buf = buf[:0]
		mark := byte('{')
		for i, enc := range row {
			buf = append(append(append(buf, mark), names[i]...), ':')
			buf = value.AppendJSON(buf, enc)
			mark = ','
		}
		buf = append(buf, '}', '\n')
		_, err := w.Write(buf)
		return err
	})
	return err
}

// WriteCSV writes a line for each row. NULL is empty.
func WriteCSV(w io.Writer, q *Answer) error {
	return writeCSV(w, q, func(text []byte) []byte { return text })
}

// WriteSpreadsheetCSV is like WriteCSV, but guards the texts that a spreadsheet would run as formulas. It
// begins with a byte order mark, without which Excel garbles accents.
func WriteSpreadsheetCSV(w io.Writer, q *Answer) error {
	if _, err := io.WriteString(w, "\ufeff"); err != nil {
		return err
	}
	return writeCSV(w, q, formulaguard.Add)
}

func writeCSV(w io.Writer, q *Answer, escape func(text []byte) []byte) error {
	out := csv.NewWriter(w)
	cells := lists.Map(q.Columns, func(c repo.QueryColumn) string { return string(escape([]byte(c.Name))) })
	if err := out.Write(cells); err != nil {
		return err
	}
	_, err := q.Each(func(row [][]byte) error {
		for i, enc := range row {
			cells[i] = ""
			if value.KindOf(enc) != value.KindNull {
				cells[i] = string(escape(value.AppendPlain(nil, enc)))
			}
		}
		if len(cells) == 1 && cells[0] == "" { // readers skip an empty line
			out.Flush()
			_, err := io.WriteString(w, `""`)
			return cmp.Or(err, out.Write(cells))
		}
		return out.Write(cells)
	})
	if err != nil {
		return err
	}
	out.Flush()
	return out.Error()
}

// encodeLine encodes v as JSON, without a trailing newline and without escaping <, > and &.
func encodeLine(v any) []byte {
	line, _ := plainjson.Marshal(v) // cannot fail on strings and numbers
	return line
}
