package document

import (
	"bytes"
	"cmp"
	"io"
	"slices"
	"strings"

	"aergo/format"
	"aergo/table"
	"aergo/table/value"
)

// Template returns a file with placeholders for its table's values, and the sheet at which its rows are.
// Keys stay, so that each row finds its place. So do values that would not be written again as they stand,
// such as a folded text or 1_000, and those under an anchor.
func Template(syntax Syntax, text []byte, opt format.Options) (template []byte, sheet string, err error) {
	f, err := open(syntax, text, opt)
	if err != nil {
		return nil, "", err
	}
	return f.template(), f.sheet(), nil
}

func (f *file) template() []byte {
	var splices []splice
	var visit func(n, parent *node, keys []*node)
	visit = func(n, parent *node, keys []*node) {
		if n.isAnchored || n.isOpaque || slices.Contains(keys, n) {
			return
		}
		for _, e := range n.own() {
			visit(e.value, n, keys)
		}
		if n.kind != scalar || n.isEmpty() {
			return
		}
		old := f.at(n.span)
		blank := f.scalar(placeholderFor(n, old), old, parent.isInline)
		if f.scalar(n, blank, parent.isInline) == strings.ReplaceAll(old, "\r\n", "\n") {
			splices = append(splices, splice{n.span, blank})
		}
	}

	for _, row := range f.rows.own() {
		var keys []*node
		for _, column := range f.key {
			keys = append(keys, valueOf(memberAt(row.value, value.SplitPath(column))))
		}
		if !f.rows.isAnchored && !f.rows.isOpaque {
			visit(row.value, f.rows, keys)
		}
	}
	return f.apply(splices)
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

// fill returns the file with other rows. Each takes the place of the row with its id, or without a key that
// of the row at its position.
func (f *file) fill(rows []*target) ([]byte, error) {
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
	return f.patch(f.place(targets, added))
}

// HasSameLayout reports whether the template of one version of a file, filled with the rows of another, gives
// that other version: then only values have changed, and rows have come and gone in the expected places.
func HasSameLayout(syntax Syntax, before, after []byte, optBefore, optAfter format.Options) bool {
	old, err := open(syntax, before, optBefore)
	if err != nil {
		return false
	}
	now, err := open(syntax, after, optAfter)
	if err != nil {
		return false
	}
	optBefore.Sheet = old.sheet()
	if old, err = open(syntax, old.template(), optBefore); err != nil {
		return false
	}

	// The rows pass through fields, as on their way through the table, which forgets the order of members.
	rows := now.targets()
	for i, e := range now.rows.entries {
		fields, err := now.fieldsOf(e)
		if err == nil {
			rows[i].row, err = now.rowOf(fields)
		}
		if err != nil {
			return false
		}
	}
	if len(now.key) > 0 {
		slices.SortStableFunc(rows, func(a, b *target) int { return compareNumbers(a.id, b.id) })
	}
	filled, err := old.fill(rows)
	return err == nil && bytes.Equal(filled, after)
}

// writer fills a template when it is closed.
type writer struct {
	out  io.Writer
	file *file
	rows []*target

	isNew    bool // there is no template, so the file shows empty fields too
	isClosed bool
}

// NewWriter returns a writer of a table into a template, whose rows are at t.Sheet. renamed has the present
// names of columns by those in the template.
func NewWriter(syntax Syntax, out io.Writer, template []byte, t format.Output, renamed map[string]string) (format.RowWriter, error) {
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
		if template, err = Reshape(syntax, template, format.Shape{Names: renamed}, former); err != nil {
			return nil, err
		}
	}
	f, err := open(syntax, template, opt)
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
		return isEmptyValue(f.Enc) && (!w.isNew || !canShow)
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
