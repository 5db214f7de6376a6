package jsonedit

import (
	"bytes"
	"encoding/json"
	"slices"

	"aergo/format"
	"aergo/format/spelling"
	"aergo/repo/state/key"
	"aergo/table/keytext"
	"aergo/table/value"
)

// document is a parsed JSON file. It implements spelling.Document. The text consists of the head, the rows
// separated by gaps, and the tail.
//
// The shape of a row is its text with the name of a field in place of each value: {"id": 7, "at": {"x": 1.5}}
// has the shape {"id": "id", "at": {"x": "at.x"}}. A shape thus records the order of members and the white
// space, but no values. In an exported row, which has the form {"key":K,"fields":{...}}, the name "" stands
// for K.
type document struct {
	*editor
	names   spelling.Names
	columns []format.Column
	byName  map[string]int // column indexes, by their names in the file
	byField map[string]int
	sample  [][][]byte
}

// The names under which a [spelling.Spelling] records how the parts of a JSON file are written.
const (
	styleNote    = "style"
	columnNote   = "column "
	envelopeNote = "envelope"
	shapeNote    = "shape"
	gapNote      = "gap"
	cellNote     = ":"
)

// rowStyle is how most rows of a file are written.
type rowStyle struct {
	Shape    string `json:"shape,omitempty"`
	Gap      string `json:"gap"`
	Exported bool   `json:"exported,omitempty"`
}

// NewDocument parses a file into a document. The arguments are as for Edit.
func NewDocument(file []byte, rows *format.Table, opt format.Options, names spelling.Names) (spelling.Document, error) {
	e, err := newEditor(file, rows, opt)
	if err != nil {
		return nil, err
	}
	d := &document{editor: e, names: names, columns: rows.Columns(), byName: map[string]int{}, byField: map[string]int{}}
	for i, c := range d.columns {
		if c.Position >= 0 {
			d.byName[c.Name], d.byField[names.Fields[c.Name]] = i, i
		}
	}
	d.sample, err = rows.Sample()
	return d, err
}

// Reorder returns a file with its rows in another order. The other arguments are as for Edit.
func Reorder(file []byte, rows *format.Table, order []int, opt format.Options) ([]byte, error) {
	e, err := newEditor(file, rows, opt)
	if err != nil {
		return nil, err
	}
	texts := slices.Clone(e.texts)
	for at, row := range order {
		e.texts[at] = texts[e.objectOf[row]]
	}
	return e.assemble(), nil
}

// gapOf returns the text between a row and the next, or nil for the last one.
func (d *document) gapOf(row int) []byte {
	at := d.objectOf[row]
	if at+1 == len(d.objects) {
		return nil
	}
	return d.file[d.objects[at].to:d.objects[at+1].from]
}

func (d *document) Row(i int) []byte {
	o := d.objects[d.objectOf[i]]
	return d.file[o.from : o.to+len(d.gapOf(i))]
}

// eachLeaf calls fn for each nested member of an object whose value is not an object, or for which isLeaf
// returns true.
func eachLeaf(object []byte, offset int, path []string, isLeaf func([]string) bool, fn func(path []string, at span)) {
	for _, m := range parseMembers(object) {
		path := append(path, m.name)
		if m.isObject && !isLeaf(path) {
			eachLeaf(object[m.value.from:m.value.to], offset+m.value.from, path, isLeaf, fn)
		} else {
			fn(path, span{offset + m.value.from, offset + m.value.to})
		}
	}
}

// columnAt returns the column that a member of a row stands for, or -1.
func (d *document) columnAt(path []string) int {
	if d.exported {
		path = path[1:]
	}
	if len(path) == 0 {
		return -1
	}
	if i, found := d.byName[value.JoinPath(path...)]; found {
		return i
	}
	return -1
}

// splitRow splits the JSON text of a row. shape is that text with the name of each value's field in place of
// the value (see [document]), and cells holds the text of each column's value. cells has one extra element at
// the end, which holds K if the row has the form {"key":K,"fields":{...}}.
func (d *document) splitRow(row int, values [][]byte) (shape []byte, cells [][]byte, err error) {
	text, done := d.texts[d.objectOf[row]], 0
	cells = make([][]byte, len(d.columns)+1)
	isValue := func(path []string) bool {
		i := d.columnAt(path)
		return i >= 0 && values[i] != nil
	}
	eachLeaf(text, 0, nil, isValue, func(path []string, at span) {
		i, field := d.columnAt(path), ""
		switch {
		case d.exported && len(path) == 1:
			i = len(d.columns)
		case i < 0:
			err = format.NewError(format.ErrRefused, "member %s is not a column", value.JoinPath(path...))
			return
		default:
			field = d.names.Fields[d.columns[i].Name]
		}
		shape = value.AppendJSON(append(shape, text[done:at.from]...), value.AppendText(nil, field))
		cells[i], done = text[at.from:at.to], at.to
	})
	return append(shape, text[done:]...), cells, err
}

func (d *document) LearnStyle(s *spelling.Spelling) {
	d.learnEnvelope(s)
	shapes, gaps := map[string]int{}, map[string]int{string(d.usualGap()): 1}
	var cells [][][]byte
	for row, values := range d.sample {
		shape, texts, err := d.splitRow(row, values)
		if err != nil {
			return // no style gives this file
		}
		shapes[string(shape)]++
		if gap := d.gapOf(row); gap != nil {
			gaps[string(gap)]++
		}
		cells = append(cells, texts)
	}
	own := rowStyle{Shape: spelling.Commonest(shapes), Gap: spelling.Commonest(gaps), Exported: d.exported}
	spelling.Choose(s, styleNote, []rowStyle{own}, func(style rowStyle) int {
		if style.Exported != own.Exported || style.Gap != own.Gap {
			return format.NeverFits
		}
		return len(d.sample) - shapes[style.Shape]
	})
	for _, i := range d.byName {
		d.learnColumn(s, i, cells)
	}
}

// speller writes the rows of a JSON document as text, with the formatting that rowStyle and styles specify.
type speller struct {
	*document
	rowStyle
	styles    []columnStyle
	isNew     []bool // by column: no saved version of the file has it, so every row shows it
	templates map[string]*template
}

func (d *document) newSpeller(s *spelling.Spelling, to spelling.Target) *speller {
	w := &speller{document: d, templates: map[string]*template{}}
	s.Load(styleNote, &w.rowStyle)
	for _, c := range d.columns {
		var style columnStyle
		w.isNew = append(w.isNew, !s.Load(columnNote+d.names.Fields[c.Name], &style))
		if style.Kind != format.KindOf(c.Type) {
			style.Notation = d.rows.DefaultNotation(c, d.names, to)
		}
		w.styles = append(w.styles, style)
	}
	return w
}

func (w *speller) placeOf(row int, name, usual string) spelling.Place {
	return spelling.Place{Row: w.names.RowAt(row), Name: name, Usual: []byte(usual)}
}

// cellOf returns the spelling.Place of column i in a row. If i is past the last column, it returns the place
// of K in a row of the form {"key":K,"fields":{...}}.
func (w *speller) cellOf(row, i int, values [][]byte) spelling.Place {
	p := spelling.Place{Row: w.names.RowAt(row), Name: cellNote}
	if i < len(values) {
		p.Name += w.names.Fields[w.columns[i].Name]
		p.Usual = w.styles[i].encode(w.columns[i].Type, values[i])
		return p
	}
	_ = w.rows.EachIn(row, row+1, func(_ int, tuple, _ []byte) error { // cannot fail: Sort has read every key
		comps, err := key.Decode(tuple)
		p.Usual = keytext.AppendJSON(nil, comps)
		return err
	})
	return p
}

func (w *speller) pathOf(i int) []string {
	path := value.SplitPath(w.columns[i].Name)
	if w.Exported {
		return append([]string{"fields"}, path...)
	}
	return path
}

// template is a row's text with placeholders for its values (a shape; see [document]), adapted to the file's
// current columns.
type template struct {
	text    []byte
	holes   []span
	columns []int  // column of each hole
	has     []bool // whether each column has a hole
}

// eachHole calls fn for each placeholder in shape, the JSON text of a row with placeholders instead of its
// values (see [document]). It passes the index of the placeholder's column, or -1 if there is no such column.
func (w *speller) eachHole(shape []byte, fn func(path []string, at span, column int)) {
	eachLeaf(shape, 0, nil, func([]string) bool { return false }, func(path []string, at span) {
		var field string
		err := json.Unmarshal(shape[at.from:at.to], &field)
		i, found := w.byField[field]
		switch {
		case err == nil && field == "":
			i = len(w.columns)
		case !found:
			i = -1
		}
		fn(slices.Clone(path), at, i)
	})
}

func (w *speller) templateOf(shape []byte) *template {
	if t := w.templates[string(shape)]; t != nil {
		return t
	}
	t := &template{text: shape, has: make([]bool, len(w.columns)+1)}
	w.templates[string(shape)] = t
	if !bytes.HasPrefix(shape, []byte("{")) {
		t.text = []byte("{}")
	}

	var renamed [][2][]string
	w.eachHole(t.text, func(path []string, _ span, i int) {
		if i < 0 {
			t.text = dropMember(t.text, path)
		} else if i < len(w.columns) && !slices.Equal(path, w.pathOf(i)) {
			renamed = append(renamed, [2][]string{path, w.pathOf(i)})
		}
	})
	t.text = renameMembers(t.text, renamed)
	w.eachHole(t.text, func(_ []string, at span, i int) {
		if i >= 0 {
			t.holes, t.columns, t.has[i] = append(t.holes, at), append(t.columns, i), true
		}
	})
	return t
}

func (w *speller) renderRow(s *spelling.Spelling, row int, values [][]byte) (text []byte) {
	t, done := w.templateOf(s.Text(w.placeOf(row, shapeNote, w.Shape))), 0
	for n, at := range t.holes {
		text = append(append(text, t.text[done:at.from]...), s.Text(w.cellOf(row, t.columns[n], values))...)
		done = at.to
	}
	text = append(text, t.text[done:]...)
	for i, c := range w.columns {
		if !t.has[i] && c.Position >= 0 && !(c.Key && w.Exported) && (w.isNew[i] || c.Key || !format.IsEmpty(values[i])) {
			text = setMember(text, w.pathOf(i), s.Text(w.cellOf(row, i, values)))
		}
	}
	return text
}

func (d *document) Render(s *spelling.Spelling, to spelling.Target) (spelling.Text, error) {
	if s.IsEmpty() {
		data, err := Reorder(d.file, d.rows, to.Order, d.opt)
		return spelling.Text{Data: data}, err
	}
	if to.Frame == nil {
		to.Frame = d.Frame()
	}
	if to.KeepsText {
		to.Rows = make(spelling.RowSet, len(to.Order))
	}
	w, texts := d.newSpeller(s, to), make([][]byte, len(to.Order))
	for row := range texts {
		texts[row] = d.texts[d.objectOf[row]]
	}
	err := d.rows.EachRow(to.Rows, func(row int, values [][]byte) error {
		texts[row] = d.mendRendered(texts[row], w.renderRow(s, row, values))
		return nil
	})

	head, tail := d.renderEnvelope(s, to)
	out := append(make([]byte, 0, len(d.file)), head...)
	for at, row := range to.Order {
		from := len(out)
		switch {
		case to.Texts[row] != nil:
			out = append(out, to.Texts[row]...)
		case at+1 == len(to.Order):
			out = append(out, texts[row]...)
		case to.KeepsText && d.gapOf(row) != nil:
			out = append(out, d.Row(row)...)
		default:
			out = append(append(out, texts[row]...), s.Text(w.placeOf(row, gapNote, w.Gap))...)
		}
		to.Report(row, out[from:])
	}
	return spelling.Text{Data: append(out, tail...)}, err
}
