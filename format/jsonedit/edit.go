package jsonedit

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"unicode/utf8"

	"aergo/format"
	"aergo/format/jsonscan"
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
		renamed = append(renamed, [2][]string{e.path(old), e.path(s.Names[old])})
	}

	for i := range e.texts {
		e.texts[i], _ = jsonscan.DropRepeated(e.texts[i])
		for _, name := range s.Drop {
			e.texts[i] = dropMember(e.texts[i], e.path(name))
		}
		e.texts[i] = renameMembers(e.texts[i], renamed)
		for _, name := range s.Add {
			e.texts[i] = setMember(e.texts[i], e.path(name), null)
		}
	}
	return e.assemble(), nil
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
}

// newEditor locates the rows in a file: the sequence of objects that begin on the same lines as the table's
// rows.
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
	found := false
	isArray := bytes.HasPrefix(bytes.TrimLeft(bytes.TrimPrefix(file, []byte("\ufeff")), space), []byte("["))
	for _, s := range findSequences(file) {
		isOnLines := slices.EqualFunc(s.objects, lines, func(o object, line int) bool { return o.line == line })
		if !isOnLines || isArray && !s.array || found && (e.areRows(e.objects) || !e.areRows(s.objects)) {
			continue
		}
		found, e.array, e.begin, e.objects = true, s.array, s.begin, s.objects
	}
	if !found {
		return nil, format.NewError(format.ErrSyntax, "the rows are not next to each other in the file")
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

// path returns the names of the nested JSON object members under which a row stores a column's value.
func (e *editor) path(column string) []string {
	if e.exported {
		return append([]string{"fields"}, value.SplitPath(column)...)
	}
	return value.SplitPath(column)
}

// encodeValue returns a value of a column as the file writes it.
func (e *editor) encodeValue(column string, enc []byte) []byte {
	return jsonscan.UnfoldDeep(value.AppendJSON(nil, e.rows.InLayout(column, enc)))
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
	e.texts[at], _ = jsonscan.DropRepeated(e.texts[at])
	for _, f := range c.Fields {
		e.texts[at] = setMember(e.texts[at], e.path(f.Name), e.encodeValue(f.Name, f.After))
	}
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
	if len(e.objects) == 0 {
		text, err := e.firstRow(c)
		e.added[at] = append(e.added[at], text)
		return err
	}
	model := e.objects[min(at, len(e.objects)-1)]
	text, _ := jsonscan.DropRepeated(e.file[model.from:model.to])
	var r value.JSONReader
	rounded, _ := jsonscan.RoundTiny(text)
	rounded, _ = jsonscan.FoldDeep(rounded)
	r.Begin(rounded)
	fields, err := r.Fields()
	if err != nil { // a trailing comma, which the new row would copy
		return format.NewError(format.ErrSyntax, "line %d: %v", model.line, err)
	}
	for _, f := range fields {
		if !e.exported || len(f.Name) > 7 && f.Name[:7] == "fields." {
			text = setMember(text, value.SplitPath(f.Name), null)
		}
	}
	for i, name := range e.opt.Key {
		if !e.exported && i < len(comps) {
			enc, err := format.ValueOf(nil, comps[i])
			if err != nil {
				return err
			}
			text = setMember(text, e.path(name), e.encodeValue(name, enc))
		}
	}
	if e.exported {
		text = setMember(text, []string{"key"}, keytext.AppendJSON(nil, comps))
	}
	for _, f := range c.Fields {
		text = setMember(text, e.path(f.Name), e.encodeValue(f.Name, f.After))
	}
	e.added[at] = append(e.added[at], text)
	return nil
}

// firstRow formats the first row of a file that has no row to copy.
func (e *editor) firstRow(c *format.Change) ([]byte, error) {
	var fields []value.Field
	for _, f := range c.Fields {
		fields = append(fields, value.Field{Name: f.Name, Enc: f.After})
	}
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

// areRows reports whether the members of the first object are columns of the table. Line numbers alone cannot
// identify the rows: in a one-line file, the object around the rows or another array may have as many objects
// as the table has rows.
func (e *editor) areRows(objects []object) bool {
	return len(objects) == 0 || !slices.ContainsFunc(parseMembers(e.file[objects[0].from:objects[0].to]), func(m member) bool {
		isColumn := func(c format.Column) bool { return value.SplitPath(c.Name)[0] == m.name }
		return m.name != "key" && m.name != "fields" && !slices.ContainsFunc(e.rows.Columns(), isColumn)
	})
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

// setMember returns object with the member at path set to a new value, whose JSON text is the parameter to. A
// missing member is added, unless it is nested and the new value is null.
func setMember(object []byte, path []string, to []byte) []byte {
	all := parseMembers(object)
	at := slices.IndexFunc(all, func(m member) bool { return m.name == path[0] })
	if at >= 0 {
		old := all[at]
		if len(path) > 1 {
			inner := []byte("{}")
			if old.isObject {
				inner = object[old.value.from:old.value.to]
			} else if bytes.Equal(to, null) {
				return object
			}
			to = setMember(inner, path[1:], to)
		} else if bytes.Equal(to, null) && old.holdsColumns(object) {
			return object
		}
		return replace(object, old.value, to)
	}
	if bytes.Equal(to, null) && len(path) > 1 {
		return object
	}
	name, _ := json.Marshal(path[0]) // cannot fail for a string
	if len(path) > 1 {
		to = setMember([]byte("{}"), path[1:], to)
	}
	if len(all) == 0 {
		return slices.Concat([]byte("{"), name, []byte(":"), to, []byte("}"))
	}
	last := all[len(all)-1]
	begin := 1
	if len(all) > 1 {
		before := all[len(all)-2].value.to
		begin = before + bytes.IndexByte(object[before:], ',') + 1
	}
	nameEnd := endOfString(object, last.at)
	text := slices.Concat([]byte(","), object[begin:last.at], name, object[nameEnd:last.value.from], to)
	return replace(object, span{last.value.to, last.value.to}, text)
}

func replace(text []byte, at span, with []byte) []byte {
	return slices.Concat(text[:at.from], with, text[at.to:])
}

// dropMember returns the text of a JSON object with the member at path removed.
func dropMember(object []byte, path []string) []byte {
	all := parseMembers(object)
	at := slices.IndexFunc(all, func(m member) bool { return m.name == path[0] })
	switch {
	case at < 0, len(path) == 1 && all[at].holdsColumns(object):
		return object
	case len(path) > 1:
		if !all[at].isObject {
			return object
		}
		dropped := replace(object, all[at].value, dropMember(object[all[at].value.from:all[at].value.to], path[1:]))
		if len(dropped) < len(object) && !parseMembers(dropped)[at].holdsColumns(dropped) { // {} would be a value
			return dropMember(dropped, path[:1])
		}
		return dropped
	case at > 0:
		return replace(object, span{all[at-1].value.to, all[at].value.to}, nil)
	case len(all) > 1:
		return replace(object, span{all[0].at, all[1].at}, nil)
	}
	return []byte("{}")
}

// renameMembers moves members from their old paths to new paths. Members may swap names, so each first gets a
// temporary name that no column can have.
func renameMembers(object []byte, renamed [][2][]string) []byte {
	between := make([][]string, len(renamed))
	for i, r := range renamed {
		between[i] = slices.Clone(r[0])
		between[i][len(r[0])-1] += "\x00"
		object = renameMember(object, r[0], between[i])
	}
	for i, r := range renamed {
		object = renameMember(object, between[i], r[1])
	}
	return object
}

// renameMember moves a member to a new path. If the member stays in the same object, it keeps its position.
func renameMember(object []byte, old, name []string) []byte {
	all := parseMembers(object)
	at := slices.IndexFunc(all, func(m member) bool { return m.name == old[0] })
	if at < 0 {
		return object
	}
	m := all[at]
	inner := object[m.value.from:m.value.to]
	switch {
	case len(old) == 1 && len(name) == 1:
		quoted, _ := json.Marshal(name[0]) // cannot fail for a string
		return replace(object, span{m.at, endOfString(object, m.at)}, quoted)
	case len(old) > 1 && len(name) > 1 && old[0] == name[0] && m.isObject:
		return replace(object, m.value, renameMember(inner, old[1:], name[1:]))
	}
	for _, part := range old[1:] {
		found := parseMembers(inner)
		at := slices.IndexFunc(found, func(m member) bool { return m.name == part })
		if at < 0 {
			return object
		}
		inner = inner[found[at].value.from:found[at].value.to]
	}
	return setMember(dropMember(object, old), name, bytes.Clone(inner))
}
