package jsonedit

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"unicode/utf8"

	"aergo/format"
	"aergo/format/jsonscan"
	"aergo/internal/lists"
	"aergo/internal/textfile"
	"aergo/repo/state/key"
	"aergo/table/keytext"
	"aergo/table/largevalue"
	"aergo/table/value"
)

// Edit returns a file with some rows changed. rows must be the sorted result of format.ReadJSON for the file
// and opt.
func Edit(file []byte, rows *format.Table, changes []format.Change, opt format.Options) ([]byte, error) {
	e, err := newEditor(file, rows, opt)
	if err != nil {
		return nil, err
	}
	for _, c := range changes {
		for _, f := range c.Fields {
			e.nameSet.add(f.Name)
		}
	}
	for i := range changes {
		if err := e.changeRow(&changes[i]); err != nil {
			return nil, err
		}
	}
	return e.assemble(), nil
}

// Reshape is like Edit, but changes the file's columns.
func Reshape(file []byte, rows *format.Table, s format.Shape, opt format.Options) ([]byte, error) {
	e, err := newEditor(file, rows, opt)
	if err != nil {
		return nil, err
	}

	var renamed [][2][]string
	for _, old := range slices.Sorted(maps.Keys(s.Names)) {
		renamed = append(renamed, [2][]string{value.SplitPath(old), value.SplitPath(s.Names[old])})
		e.nameSet.add(s.Names[old])
	}
	e.nameSet.add(s.Add...)

	for i := range e.texts {
		text, _ := jsonscan.DropRepeated(e.texts[i])
		at := e.fieldsSpan(text)
		before := text[at.from:at.to]
		after := before
		for _, name := range s.Drop {
			after = dropMember(after, value.SplitPath(name))
		}
		after = renameMembers(after, renamed)
		for _, name := range s.Add {
			after = setMember(after, value.SplitPath(name), null)
		}
		e.texts[i] = replace(text, at, e.mendObject(before, after, func(old []value.Field) []value.Field { return reshapeFields(old, s) }))
	}
	return e.assemble(), nil
}

func reshapeFields(fields []value.Field, s format.Shape) []value.Field {
	fields = slices.DeleteFunc(fields, func(f value.Field) bool { return slices.Contains(s.Drop, f.Name) })
	for i, f := range fields {
		fields[i].Name = cmp.Or(s.Names[f.Name], f.Name)
	}
	return fields
}

var null = []byte("null")

// editor holds a JSON file, split into the texts of its rows.
type editor struct {
	opt         format.Options
	rows        *format.Table
	file        []byte
	array       bool
	begin       int // offset at which the sequence of rows begins
	objects     []object
	texts       [][]byte         // current text of each object; nil if it is removed
	added       map[int][][]byte // new rows, by the index of the object that they precede
	exported    bool             // rows are {"key":K,"fields":{...}}
	sortedByKey bool             // the file's rows are in key order
	objectOf    []int            // index into objects for each row of the table
	nameSet     nameSet          // the columns before and after the edit
}

// newEditor splits a file into its rows.
func newEditor(file []byte, rows *format.Table, opt format.Options) (*editor, error) {
	if !utf8.Valid(file) {
		return nil, format.NewError(format.ErrEncoding, "only JSON files in UTF-8 can be updated")
	}
	order := rows.InputOrder()
	e := &editor{
		opt: opt, rows: rows, file: file, added: map[int][][]byte{}, sortedByKey: slices.IsSorted(order), objectOf: make([]int, len(order)),
	}
	lines := make([]int, len(order))
	for at, row := range order {
		lines[at], e.objectOf[row] = rows.Line(row), at
	}
	if !e.locateRows(lines) {
		return nil, format.NewError(format.ErrSyntax, "the rows are not next to each other in the file")
	}
	for _, c := range rows.Columns() {
		e.nameSet.add(c.Name)
	}
	for _, o := range e.objects {
		e.texts = append(e.texts, file[o.from:o.to])
	}
	if len(e.texts) > 0 {
		first := parseMembers(e.texts[0])
		at := slices.IndexFunc(first, func(m member) bool { return m.name == "fields" })
		e.exported = len(first) == 2 && at >= 0 && first[at].isObject && first[1-at].name == "key"
	}
	return e, nil
}

// locateRows finds the objects where the reader has found them, and reports whether they begin on the given
// lines.
func (e *editor) locateRows(lines []int) bool {
	isAt := func(begin int) bool {
		e.begin, e.array, e.objects = begin, begin > 0, findObjects(e.file, begin)
		return slices.EqualFunc(e.objects, lines, func(o object, line int) bool { return o.line == line })
	}

	if members := e.rows.Members(); len(members) > 0 {
		arrays := jsonscan.FindArrays(e.file, func([]byte) bool { return true })
		return slices.ContainsFunc(arrays, func(a jsonscan.Array) bool { return a.Path == members[0] && isAt(a.Offset) })
	}
	if bytes.HasPrefix(bytes.TrimLeft(textfile.Decode(e.file, nil), space), []byte("[")) {
		return isAt(bytes.IndexByte(e.file, '[') + 1)
	}
	return isAt(0)
}

// fieldsSpan returns the place of the object that holds the fields in a row's text.
func (e *editor) fieldsSpan(text []byte) span {
	if e.exported {
		for _, m := range parseMembers(text) {
			if m.name == "fields" {
				return m.value
			}
		}
	}
	return span{0, len(text)}
}

// setFields returns a row's text with new values for some of its fields.
func (e *editor) setFields(text []byte, fields []value.Field) []byte {
	at := e.fieldsSpan(text)
	before := text[at.from:at.to]
	after := before
	for _, f := range fields {
		after = setMember(after, value.SplitPath(f.Name), jsonscan.UnfoldDeep(value.AppendJSON(nil, f.Enc)))
	}
	return replace(text, at, e.mendObject(before, after, func(old []value.Field) []value.Field { return slices.Concat(fields, old) }))
}

// changedFields returns the new values of a change, with dates as the file writes them.
func (e *editor) changedFields(c *format.Change) (fields []value.Field) {
	for _, f := range c.Fields {
		fields = append(fields, value.Field{Name: f.Name, Enc: e.rows.InLayout(f.Name, f.After)})
	}
	return fields
}

func (e *editor) changeRow(c *format.Change) error {
	row, there := e.rows.Find(c.Tuple)
	if !there || c.Added {
		return e.insertRow(row, c)
	}
	at := e.objectOf[row]
	if c.Removed {
		e.texts[at] = nil
		return nil
	}
	text, _ := jsonscan.DropRepeated(e.texts[at])
	e.texts[at] = e.setFields(text, e.changedFields(c))
	return nil
}

// insertRow inserts a new row before row next if the file is sorted, and otherwise appends it. The new row
// copies the layout of its neighbour.
func (e *editor) insertRow(next int, c *format.Change) error {
	at := len(e.objects)
	if e.sortedByKey && next < e.rows.Len() {
		at = e.objectOf[next]
	}
	comps, err := key.Decode(c.Tuple)
	if err != nil {
		return err
	}
	var fields []value.Field
	for i, name := range e.opt.Key {
		if !e.exported && i < len(comps) {
			enc, err := format.ValueOf(nil, comps[i])
			if err != nil {
				return err
			}
			fields = append(fields, value.Field{Name: name, Enc: e.rows.InLayout(name, enc)})
		}
	}
	fields = append(fields, e.changedFields(c)...)

	if len(e.objects) == 0 {
		text, err := e.firstRow(c)
		if err != nil {
			return err
		}
		e.added[at] = append(e.added[at], e.mendObject([]byte("{}"), text, func([]value.Field) []value.Field { return fields }))
		return nil
	}
	text, err := e.blankRow(e.objects[min(at, len(e.objects)-1)])
	if err != nil {
		return err
	}
	if e.exported {
		text = setMember(text, []string{"key"}, keytext.AppendJSON(nil, comps))
	}
	e.added[at] = append(e.added[at], e.setFields(text, fields))
	return nil
}

// blankRow returns the text of a row with null in all of its fields.
func (e *editor) blankRow(row object) ([]byte, error) {
	text, _ := jsonscan.DropRepeated(e.file[row.from:row.to])
	fields, err := e.fieldsOf(text)
	if err != nil { // a trailing comma, which the new row would copy
		return nil, format.NewError(format.ErrSyntax, "line %d: %v", row.line, err)
	}
	for i := range fields {
		fields[i].Enc = nil
	}
	return e.setFields(text, fields), nil
}

// firstRow formats the first row of a file that has no row to copy.
func (e *editor) firstRow(c *format.Change) ([]byte, error) {
	fields := lists.Map(c.Fields, func(f format.FieldChange) value.Field { return value.Field{Name: f.Name, Enc: f.After} })
	var out bytes.Buffer
	w := format.NewJSONWriter(&out, e.opt.Key)
	if err := w.WriteRow(c.Tuple, largevalue.AppendInputRow(nil, fields)); err != nil {
		return nil, err
	}
	err := w.Close()
	return bytes.Trim(out.Bytes(), "[]\n"), err
}

// usualGap returns the text that is put between two rows.
func (e *editor) usualGap() []byte {
	usual := []byte("\n")
	if e.array {
		usual = []byte(",\n")
	}
	if len(e.objects) > 1 {
		usual = e.file[e.objects[0].to:e.objects[1].from]
	} else if e.array && len(e.objects) == 1 {
		usual = append([]byte(","), e.file[e.begin:e.objects[0].from]...)
	}
	return usual
}

// bounds returns the offsets at which the rows begin and end.
func (e *editor) bounds() (from, to int) {
	from, to = e.begin, e.begin
	if len(e.objects) > 0 {
		from, to = e.objects[0].from, e.objects[len(e.objects)-1].to
	} else if !e.array {
		from, to = len(e.file), len(e.file)
	}
	return from, to
}

// assemble joins the rows and the surrounding text into the edited file.
func (e *editor) assemble() []byte {
	usual := e.usualGap()
	from, to := e.bounds()
	out := append(make([]byte, 0, len(e.file)+len(e.file)/8), e.file[:from]...)
	begun := false
	if len(e.objects) == 0 && e.array && len(e.added) > 0 {
		out = append(out, '\n')
	}
	put := func(text, gap []byte) {
		if begun {
			out = append(out, gap...)
		}
		out, begun = append(out, text...), true
	}
	for i := range len(e.texts) + 1 {
		for _, text := range e.added[i] {
			put(text, usual)
		}
		if i == len(e.texts) || e.texts[i] == nil {
			continue
		}
		gap := usual
		if i > 0 {
			gap = e.file[e.objects[i-1].to:e.objects[i].from]
		}
		put(e.texts[i], gap)
	}
	if len(e.objects) == 0 && begun {
		out = append(out, '\n')
	}
	return append(out, e.file[to:]...)
}
