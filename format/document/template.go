package document

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/spelling"
	"aergo/internal/lists"
	"aergo/table"
	"aergo/table/value"
)

// A template is a file with placeholders for its table's values. Keys are kept, so that each row can be
// matched to its position.
//
// Some values would be rewritten differently from the original, such as a folded text or 1_000. aergo 0.4
// appended their texts as notes (see package spelling), which are still read. The file's saved version now
// has them.

// notesMark separates the text of a template from the notes appended to it, which record how values were
// originally written. No valid document contains this character.
const notesMark = "\x00"

// Template returns the text of a file with placeholders for its table's values. It also returns the name that
// selects the file's rows, as a sheet name does in a workbook.
func Template(syntax Syntax, text []byte, opt format.Options) (template []byte, sheet string, err error) {
	f, err := open(syntax, text, opt)
	if err != nil {
		return nil, "", err
	}
	return f.template(), f.sheet(), nil
}

// TemplateHasIDs reports whether a template holds the rows of a sheet in a mapping.
func TemplateHasIDs(syntax Syntax, template []byte, sheet string) bool {
	text, _, _ := bytes.Cut(template, []byte(notesMark))
	at, _ := Locate(syntax, text, format.Options{Sheet: sheet}) // writing the file reports a damaged template
	return at.IDColumn != ""
}

func (f *file) template() []byte {
	var splices []splice
	f.eachValue(func(n, parent *node, _ string) bool {
		if old := f.textAt(n.span); n.kind == scalar {
			splices = append(splices, splice{n.span, f.scalar(placeholderFor(n, old), old, parent.isInline)})
		}
		return true
	})
	return f.apply(splices)
}

// unusualTexts returns the notes by which respell writes the values of f as f has them. They are never
// stored.
func (f *file) unusualTexts() []byte {
	notes, counts := spelling.New(), noteCounts{}
	f.eachValue(func(n, parent *node, id string) bool {
		old, note := f.textAt(n.span), counts.next(n, id)
		isUsual := !n.isOpaque
		if n.kind == scalar {
			blank := f.scalar(placeholderFor(n, old), old, parent.isInline)
			isUsual = f.scalar(n, blank, parent.isInline) == strings.ReplaceAll(old, "\r\n", "\n")
		}
		if !isUsual {
			notes.Set(note, []byte(notesMark+old))
		}
		return true
	})
	return notes.Change()
}

// eachValue calls fn for each scalar in the rows, and for each bracketed YAML or TOML mapping, which may have
// to be treated as a single value. fn also receives the id of the row. eachValue skips keys, aliases and
// empty values, and skips the members of a mapping if fn returns false for the mapping.
func (f *file) eachValue(fn func(n, parent *node, id string) bool) {
	var visit func(n, parent *node, id string, keys []*node)
	visit = func(n, parent *node, id string, keys []*node) {
		if n.isAlias || n.isEmpty() || slices.Contains(keys, n) {
			return
		}
		if (n.kind == scalar || n.kind == mapping && n.isInline && f.Syntax != JSON) && !fn(n, parent, id) {
			return
		}
		for _, e := range n.ownEntries() {
			visit(e.value, n, id, keys)
		}
	}
	for _, row := range f.rows.ownEntries() {
		keys := lists.Map(f.key, func(column string) *node { return valueOf(memberAt(row.value, value.SplitPath(column))) })
		if !f.rows.isAlias {
			visit(row.value, f.rows, f.idOf(row.name, row.value), keys)
		}
	}
}

// noteCounts counts the occurrences of each value in each row, so that a different spelling can be recorded
// for each of several equal values in one row.
type noteCounts map[string]int

// next counts one more occurrence of the value n in the row with the given id, and returns the
// [spelling.Place] under which the original text of this occurrence is recorded. Such a recorded text begins
// with notesMark.
func (c noteCounts) next(n *node, id string) spelling.Place {
	enc := n.enc
	if n.kind != scalar {
		enc, _ = value.ParseJSON(appendJSON(nil, n)) // parsing sorts the members
	}
	c[id+string(enc)]++
	return spelling.Place{Name: id, Usual: fmt.Appendf(nil, "%d %s", c[id+string(enc)], enc)}
}

// template is a parsed file that has placeholders instead of its table's values, and in which the table's
// rows have been located.
type template struct {
	*file
	notes []byte
}

func openTemplate(syntax Syntax, data []byte, opt format.Options) (template, error) {
	text, notes, _ := bytes.Cut(data, []byte(notesMark))
	f, err := open(syntax, text, opt)
	return template{f, notes}, err
}

// placeholderFor returns a value that can be written in the same style as n.
func placeholderFor(n *node, written string) *node {
	text, isText := value.AsText(n.enc)
	switch {
	case !isText:
		return parseNumber("0")
	case string(text) == written && isTOMLDate(written):
		return textNode("1970-01-01")
	}
	return textNode("_")
}

// fill returns the template filled with rows. Each row replaces the template's row with the same id or, if
// the table has no key, the row at the same position.
func (f template) fill(rows []*target) ([]byte, error) {
	targets, byID := f.targets(), map[string]*target{}
	for _, t := range targets {
		t.row, byID[t.id] = nil, t
	}
	var added []*target
	for i, row := range rows {
		t := byID[row.id]
		if len(f.key) == 0 {
			t = nil
			if i < len(targets) {
				t = targets[i]
			}
		}
		if t != nil {
			t.row = row.row
		} else {
			added = append(added, &target{id: row.id, row: row.row, isNew: true})
		}
	}
	text, err := f.patch(f.placeNewRows(targets, added))
	if err != nil || len(f.notes) == 0 {
		return text, err
	}
	return f.respell(text), nil
}

// respell rewrites each value in text, a file made from the template, in the spelling that the original file
// used, as recorded in f.notes. It returns text unchanged if that would alter any value.
func (f template) respell(text []byte) []byte {
	notes, counts := spelling.New(), noteCounts{}
	filled, ok := f.reopen(text)
	if !ok || notes.Apply(f.notes) != nil {
		return text
	}
	var splices []splice
	filled.eachValue(func(n, _ *node, id string) bool {
		noted, found := bytes.CutPrefix(notes.Text(counts.next(n, id)), []byte(notesMark))
		if found {
			splices = append(splices, splice{n.span, strings.ReplaceAll(string(noted), "\r\n", "\n")})
		}
		return !found
	})
	if next, ok := f.reopen(filled.apply(splices)); ok && equal(next.root, filled.root) {
		return next.text
	}
	return text
}

// targetsFromFields is like targets, which returns the file's rows, but it rebuilds each row from its fields.
// The rows are then as they would be if read from a table, which does not keep the order of an object's
// members.
func (f *file) targetsFromFields() ([]*target, error) {
	rows := f.targets()
	for i, e := range f.rows.entries {
		fields, err := f.fieldsOf(e)
		if err == nil {
			rows[i].row, err = f.rowOf(fields)
		}
		if err != nil {
			return nil, err
		}
	}
	return rows, nil
}

// HasSameLayout reports whether two versions of a file differ only in their values and in added, removed or
// moved rows. It checks that filling the template of before with the rows of after, in their order,
// reproduces after.
func HasSameLayout(syntax Syntax, before, after []byte, optBefore, optAfter format.Options) bool {
	old, err := open(syntax, before, optBefore)
	if err != nil {
		return false
	}
	now, err := open(syntax, after, optAfter)
	if err != nil {
		return false
	}
	old, now = withoutCommonRows(old, now)
	after, optBefore.Sheet = now.text, old.sheet()
	blank := old.template()
	if bytes.Equal(blank, now.template()) {
		return true
	}
	t, err := openTemplate(syntax, blank, optBefore)
	if err != nil {
		return false
	}
	t.notes = now.unusualTexts()
	rows, err := now.targetsFromFields()
	if err != nil {
		return false
	}

	byID := slices.Clone(rows)
	if len(now.key) > 0 {
		slices.SortStableFunc(byID, func(a, b *target) int { return compareNumbers(a.id, b.id) })
	}
	text, err := t.fill(byID)
	if err != nil || bytes.Equal(text, after) || len(now.key) == 0 {
		return err == nil && bytes.Equal(text, after)
	}

	filled, ok := t.reopen(text)
	if !ok {
		return false
	}
	positions, sources := map[string]int{}, make([]int, len(rows))
	for at, e := range filled.rows.entries {
		positions[filled.idOf(e.name, e.value)] = at
	}
	for at, row := range rows {
		sources[at] = positions[row.id]
	}
	text, err = filled.reorder(sources)
	return err == nil && bytes.Equal(text, after)
}

// writer collects rows. When the writer is closed, it puts them into the template and writes the resulting
// file.
type writer struct {
	out  io.Writer
	file template
	rows []*target

	isNew    bool // the template has no rows, so empty fields are written too
	isClosed bool
}

// NewWriter returns a writer that fills the template in data, whose rows are at t.Sheet. renamed maps column
// names in the template to the current names.
func NewWriter(syntax Syntax, out io.Writer, data []byte, t format.Output, renamed map[string]string) (format.RowWriter, error) {
	columns, err := t.Columns()
	if err != nil {
		return nil, err
	}
	opt := format.Options{Key: format.KeyNames(columns), Sheet: t.Sheet, Types: map[string]value.Type{}}
	for _, c := range columns {
		opt.Types[c.Name] = c.Type
	}
	if len(renamed) > 0 {
		former, formerNames := opt, map[string]string{}
		for old, name := range renamed {
			formerNames[name] = old
		}
		former.Key = nil
		for _, name := range opt.Key {
			former.Key = append(former.Key, cmp.Or(formerNames[name], name))
		}
		text, notes, _ := bytes.Cut(data, []byte(notesMark))
		if text, err = Reshape(syntax, text, format.Shape{Names: renamed}, former); err != nil {
			return nil, err
		}
		data = slices.Concat(text, []byte(notesMark), notes)
	}
	f, err := openTemplate(syntax, data, opt)
	if err != nil {
		return nil, err
	}
	return &writer{out: out, file: f, isNew: len(f.rows.entries) == 0}, nil
}

// WriteRow implements format.RowWriter.
func (w *writer) WriteRow(tuple, row []byte) error {
	t, fields, err := w.file.newTarget(tuple)
	if err != nil {
		return err
	}
	fields = slices.DeleteFunc(append(fields, table.FieldList(row)...), func(f value.Field) bool {
		canShow := !value.Absent(f.Enc) && (w.file.Syntax != TOML || value.KindOf(f.Enc) != value.KindNull)
		return format.IsEmpty(f.Enc) && (!w.isNew || !canShow)
	})
	if t.row, err = w.file.mappingOf(fields); err != nil {
		return err
	}
	w.rows = append(w.rows, t)
	return nil
}

// Close implements format.RowWriter.
func (w *writer) Close() error {
	if w.isClosed {
		return nil
	}
	w.isClosed = true
	text, err := w.file.fill(w.rows)
	if err == nil {
		_, err = w.out.Write(text)
	}
	return err
}
