package form

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"aergo/format/document"
	"aergo/format/formats"
	"aergo/table"
	"aergo/table/value"
)

// Amendments are small changes to the stored form of a text file. Each is a text in a field of its own, so
// that two people's changes merge. Storing the whole form removes them.
type Amendments map[string]string

const (
	commentPrefix = "comment." // and a place in document.Comments: the text there
	followsPrefix = "follows." // and the field of an inserted CSV column: the field to its left, or ""
)

// IsAmendment reports whether a field of a file's row holds one of its [Amendments].
func IsAmendment(field string) bool {
	return strings.HasPrefix(field, commentPrefix) || strings.HasPrefix(field, followsPrefix)
}

func (file File) comments() (document.Comments, error) {
	return document.FindComments(file.syntax(), file.Data, file.Rows, file.documentOptions())
}

// ChangedComments returns the old and the new texts of the comments that differ between two versions of a
// file. It returns nil if their forms differ in more than that.
func ChangedComments(a, b File) (before, after Amendments) {
	if !formats.IsDocumentFormat(a.Format) {
		return nil, nil
	}
	var texts [2]map[string]string
	for i, file := range []*File{&a, &b} {
		c, err := file.comments()
		if err != nil {
			return nil, nil
		}
		texts[i] = c.Texts()
		none := maps.Clone(texts[i])
		for place := range none {
			none[place] = ""
		}
		if file.Data, err = c.Replace(none); err != nil {
			return nil, nil
		}
	}
	if !document.HasSameLayout(a.syntax(), a.Data, b.Data, a.documentOptions(), b.documentOptions()) {
		return nil, nil
	}

	before, after = Amendments{}, Amendments{}
	for place, text := range texts[1] {
		if text != texts[0][place] {
			before[commentPrefix+place], after[commentPrefix+place] = texts[0][place], text
		}
	}
	return before, after
}

// WithComments returns a file's content with the comments among the amendments.
func (all Amendments) WithComments(file File) ([]byte, error) {
	if len(all) == 0 || !formats.IsDocumentFormat(file.Format) {
		return file.Data, nil
	}
	c, err := file.comments()
	if err != nil {
		return nil, err
	}
	texts := map[string]string{}
	for field, text := range all {
		texts[strings.TrimPrefix(field, commentPrefix)] = text
	}
	return c.Replace(texts)
}

// InsertedColumns returns the places of the columns in a CSV file that schema lacks. The others must have
// their names in schema. It returns nil if one of them takes the name of a dropped column.
func InsertedColumns(file File, schema *table.Schema) Amendments {
	all, left := Amendments{}, ""
	for _, name := range file.Rows.Dialect().Columns {
		if c, ok := schema.Column(name); ok {
			left = c.Field()
			continue
		}
		if name == "" || schema.NewID(name) != "" || len(followsPrefix+name) > value.MaxNameBytes {
			return nil
		}
		all[followsPrefix+name], left = left, name
	}
	return all
}

// OrderedColumns returns f.Columns with the columns that have been inserted since.
func (f *Form) OrderedColumns(schema *table.Schema) []string {
	order := slices.Clone(f.Columns)
	if len(f.Amendments) == 0 {
		return order
	}
	names := map[string]string{}
	for name, field := range f.Fields {
		names[field] = name
	}
	nameOf := func(field string) string { return cmp.Or(names[field], field) }

	// A dropped column still marks the place of those that were inserted after it.
	columns := slices.Concat(schema.Columns, schema.Dropped)
	slices.SortStableFunc(columns, func(a, b table.Column) int { return cmp.Compare(a.Position, b.Position) })
	var keys []table.Column
	for _, name := range schema.Key {
		c, _ := schema.Column(name)
		keys = append(keys, c)
	}
	var dropped []string
	for _, c := range append(keys, columns...) {
		name, at := nameOf(c.Field()), len(order)
		if slices.Contains(order, name) || strings.HasPrefix(name, c.Name+"~") && slices.Contains(f.Columns, c.Name) {
			continue
		}
		if left, ok := f.Amendments[followsPrefix+c.Field()]; ok && left == "" {
			at = 0
		} else if i := slices.Index(order, nameOf(left)); ok && i >= 0 {
			at = i + 1
		}
		order = slices.Insert(order, at, name)
		if c.Dropped {
			dropped = append(dropped, name)
		}
	}
	return slices.DeleteFunc(order, func(name string) bool { return slices.Contains(dropped, name) })
}
