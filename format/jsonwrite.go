package format

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strings"

	"aergo/format/jsonscan"
	"aergo/internal/hint"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/inputerr"
	"aergo/table/keytext"
	"aergo/table/value"
)

// AppendRowJSON appends a row as {"key":K,"fields":{...}}. The fields are sorted and nested by their paths.
func AppendRowJSON(dst, tuple, row []byte) ([]byte, error) {
	comps, err := key.Decode(tuple)
	if err != nil {
		return dst, err
	}
	dst = keytext.AppendJSON(append(dst, `{"key":`...), comps)
	dst = value.AppendJSONObject(append(dst, `,"fields":`...), table.FieldList(row))
	return append(dst, '}'), nil
}

// NewJSONLinesWriter returns a writer that puts one {"key":K,"fields":{...}} on each line.
func NewJSONLinesWriter(w io.Writer) RowWriter {
	return &jsonWriter{w: bufio.NewWriterSize(w, writeBufBytes), appendRow: AppendRowJSON}
}

// NewJSONWriter returns a writer of an array with one object per row. If keyNames is nil, the objects have
// the form {"key":K,"fields":{...}}. Otherwise they are plain rows: the key components, with integers as
// numbers, and the fields are members of one object, sorted by path. A row with a field that is named like a
// key column is refused.
func NewJSONWriter(w io.Writer, keyNames []string) RowWriter {
	return newJSONWriter(w, keyNames, false)
}

func newJSONWriter(w io.Writer, keyNames []string, exact bool) RowWriter {
	j := &jsonWriter{w: bufio.NewWriterSize(w, writeBufBytes), array: true, appendRow: AppendRowJSON}
	if keyNames != nil {
		j.appendRow = func(dst, tuple, row []byte) ([]byte, error) { return appendPlainRow(dst, keyNames, tuple, row, exact) }
	}
	return j
}

// appendPlainRow appends a JSON object whose members are a row's fields and its key columns.
func appendPlainRow(dst []byte, keyNames []string, tuple, row []byte, exact bool) ([]byte, error) {
	comps, err := key.Decode(tuple)
	if err != nil {
		return dst, err
	}
	comps = keyFor(comps, len(keyNames))
	fields := table.FieldList(row)
	for i, name := range keyNames[:min(len(comps), len(keyNames))] {
		enc, err := ValueOf(nil, comps[i])
		if err != nil {
			return dst, err
		}
		fields = append(fields, value.Field{Name: name, Enc: enc})
	}
	slices.SortFunc(fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	for i := 1; i < len(fields); i++ {
		if fields[i-1].Name == fields[i].Name {
			return dst, hint.With(
				fmt.Errorf("key %s: field %q has the same name as a key column", inputerr.Abbreviate(keytext.Format(comps)),
					fields[i].Name),
				"rename the column with aergo schema TABLE --rename OLD=NEW, or export in another format")
		}
	}
	appendObject := value.AppendJSONObject
	if exact {
		appendObject = value.AppendExactJSONObject
	}
	out := appendObject(dst, fields)
	return append(out[:len(dst)], jsonscan.UnfoldDeep(out[len(dst):])...), nil
}

type jsonWriter struct {
	w         *bufio.Writer
	array     bool
	rows      int
	appendRow func(dst, tuple, row []byte) ([]byte, error)
	line      []byte
	err       error
}

func (j *jsonWriter) WriteRow(tuple, row []byte) error {
	if j.err != nil {
		return j.err
	}
	j.line = j.line[:0]
	switch {
	case j.array && j.rows == 0:
		j.line = append(j.line, "[\n"...)
	case j.array:
		j.line = append(j.line, ",\n"...)
	}
	if j.line, j.err = j.appendRow(j.line, tuple, row); j.err != nil {
		return j.err
	}
	if !j.array {
		j.line = append(j.line, '\n')
	}
	j.rows++
	_, j.err = j.w.Write(j.line)
	return j.err
}

func (j *jsonWriter) Close() error {
	if j.err != nil {
		return j.err
	}
	if j.array {
		end := "\n]\n"
		if j.rows == 0 {
			end = "[]\n"
		}
		_, _ = j.w.WriteString(end) // Flush reports an error
		j.array = false             // Close may be called again
	}
	j.err = j.w.Flush()
	return j.err
}
