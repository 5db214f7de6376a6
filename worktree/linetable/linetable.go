// Package linetable stores a file that has no rows of its own as a table with a row for each line. The ledger
// then merges, picks, reverts and erases it by its ordinary rules.
//
// The keys are places that sort like the lines, and leave room between them. Each run of changed lines is one
// transaction, so it arrives whole or waits whole. It deletes the old lines, inserts the new ones, and writes
// NextField of the line above. So two runs conflict if they overlap or touch, as in git. A first row without
// text stands above the first line.
package linetable

import (
	"bytes"
	"slices"
	"strings"
	"unicode/utf8"

	"aergo/format/linemerge"
	"aergo/internal/lists"
	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// The columns of a table of lines.
const (
	PlaceColumn  = query.LinePlaceColumn
	TextField    = query.LineTextField // without its line feed; bytes if it is not UTF-8
	UnendedField = "aergo_unended"     // true if no line feed follows
	NextField    = query.LineNextField // the place of the next line, when that last changed
)

// The limits of one transaction. A longer run takes several, each of which builds on the one before.
const (
	maxLines = 1000
	maxBytes = 256 << 10
)

// A Line is a row of the table.
type Line struct {
	Place string
	Text  string // with its line feed
}

// Lines are the rows of a table in order, with the one above the first line.
type Lines []Line

// Is reports whether a schema is that of a table of lines.
func Is(s *table.Schema) bool { return s != nil && slices.Equal(s.Key, []string{PlaceColumn}) }

// Define returns the transaction that creates a table of lines.
func Define(name string) []table.Spec {
	s := table.Schema{Key: []string{PlaceColumn}, Columns: []table.Column{
		{Name: PlaceColumn, Type: value.TypeText}, {Name: TextField, Type: value.TypeAny, Position: 1},
		{Name: UnendedField, Type: value.TypeAny, Position: 2}, {Name: NextField, Type: value.TypeText, Position: 3},
	}}
	return []table.Spec{{Code: table.Define, Table: name, Fields: s.Fields()}}
}

// TextOf returns the line that some fields of a row hold, or "" if they hold none.
func TextOf(fields []value.Field) string {
	var text []byte
	end := ""
	for _, f := range fields {
		switch {
		case value.Absent(f.Enc) || value.KindOf(f.Enc) == value.KindNull:
		case f.Name == UnendedField: // it sorts last
			end = ""
		case f.Name == TextField:
			var ok bool
			if text, ok = value.AsBytes(f.Enc); !ok {
				text = value.AppendPlain(nil, f.Enc)
			}
			end = "\n"
		}
	}
	return string(text) + end
}

// Bytes returns the file.
func (all Lines) Bytes() []byte {
	data := []byte{}
	for _, l := range all {
		if len(data) > 0 && l.Text != "" && data[len(data)-1] != '\n' { // a merge has put a line below the last
			data = append(data, '\n')
		}
		data = append(data, l.Text...)
	}
	return data
}

// IsBinary reports whether a file is stored whole, because it has no lines that could be merged.
func IsBinary(data []byte) bool { return bytes.IndexByte(data, 0) >= 0 }

// Split returns the lines of a file, with their line feeds.
func Split(data []byte) []string {
	if IsBinary(data) {
		return []string{string(data)}
	}
	return slices.Collect(strings.Lines(string(data)))
}

// Encode returns the value of TextField for a line.
func Encode(line string) []byte {
	text := strings.TrimSuffix(line, "\n")
	if utf8.ValidString(text) && !strings.Contains(text, "\x00") {
		return value.AppendText(nil, text)
	}
	return value.AppendBytes(nil, []byte(text))
}

// Edit returns the transactions that give the named table, which has these lines, those of data.
func (all Lines) Edit(name string, data []byte) [][]table.Spec {
	wanted := Split(data)
	e := &editor{table: name}
	if len(all) > 0 && all[0] == (Line{Place: top}) && e.editRuns(all, wanted) {
		return e.transactions
	}

	// The table is new, has no room left between two places, or was edited by hand.
	e = &editor{table: name}
	for _, l := range all {
		e.transactions = append(e.transactions, []table.Spec{e.spec(table.Del, l.Place)})
	}
	if len(wanted) == 0 {
		return append(e.transactions, []table.Spec{e.link(top, bottom)})
	}
	e.replace(top, bottom, nil, wanted)
	return e.transactions
}

type editor struct {
	table        string
	transactions [][]table.Spec
}

// editRuns adds a transaction for each run of changed lines, and reports whether there was room for all.
func (e *editor) editRuns(all Lines, wanted []string) bool {
	old := lists.Map(all[1:], func(l Line) string { return l.Text })
	all = append(slices.Clip(all), Line{Place: bottom})
	from, to := 0, 0
	for i, j := range append(linemerge.Align(old, wanted), len(wanted)) {
		if j < 0 {
			continue
		}
		if !e.replace(all[from].Place, all[i+1].Place, all[from+1:i+1], wanted[to:j]) {
			return false
		}
		from, to = i+1, j+1
	}
	return true
}

// replace replaces the lines between two places, and reports whether there was room.
func (e *editor) replace(above, below string, old Lines, texts []string) bool {
	places, ok := placesBetween(above, below, old, texts)
	for ok && len(old)+len(texts) > 0 {
		tx, size := []table.Spec{{}}, 0
		hasRoom := func() bool { return len(tx) <= maxLines && size < maxBytes }
		for ; len(old) > 0 && hasRoom(); old = old[1:] {
			tx, size = append(tx, e.spec(table.Del, old[0].Place)), size+len(old[0].Place)
		}
		tx[0] = e.link(above, below)
		if len(old) > 0 {
			tx[0] = e.link(above, old[0].Place)
		} else if len(texts) > 0 {
			tx[0] = e.link(above, places[0])
		}
		for ; len(texts) > 0 && hasRoom(); texts, places = texts[1:], places[1:] {
			tx, size, above = append(tx, e.put(places[0], texts[0])), size+len(places[0])+len(texts[0]), places[0]
		}
		e.transactions = append(e.transactions, tx)
	}
	return ok
}

func (e *editor) spec(code table.Code, place string, fields ...value.Field) table.Spec {
	return table.Spec{Code: code, Table: e.table, Key: []key.Component{key.Text(place)}, Fields: fields, Literal: true}
}

func (e *editor) link(place, next string) table.Spec {
	return e.spec(table.Put, place, value.Field{Name: NextField, Enc: value.AppendText(nil, next)})
}

func (e *editor) put(place, line string) table.Spec {
	fields := []value.Field{{Name: TextField, Enc: Encode(line)}}
	if !strings.HasSuffix(line, "\n") {
		fields = append(fields, value.Field{Name: UnendedField, Enc: value.AppendBool(nil, true)})
	}
	return e.spec(table.Put, place, fields...)
}
