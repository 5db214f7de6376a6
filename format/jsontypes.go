package format

import (
	"slices"
	"strings"

	"aergo/format/infer"
	"aergo/table"
	"aergo/table/largevalue"
	"aergo/table/value"
)

// jsonColumn summarizes the values of one JSON field, as a first pass over the rows has found them.
type jsonColumn struct {
	kinds value.KindSet
	blank bool // some text is empty or begins with white space
	texts int  // number of texts that look like numbers or booleans
}

// observe records a value of the column.
func (c *jsonColumn) observe(kind value.Kind, enc []byte) {
	c.kinds.Add(kind)
	switch text, isText := value.AsText(enc); {
	case !isText:
	case len(text) == 0 || text[0] <= ' ':
		c.blank = true
	case value.IsDecimal(text) || value.IsBool(text):
		c.texts++
	}
}

// surveyColumns makes a second pass over the columns with texts, which may be dates or exceptions.
func (j *jsonReader) surveyColumns() error {
	const scalars = 1<<value.KindNull | 1<<value.KindBool | 1<<value.KindInteger | 1<<value.KindDecimal | 1<<value.KindText
	t := j.t
	var guesses []*columnGuess
	for i, col := range t.columns {
		var seen jsonColumn
		if col.Key {
			seen.kinds = j.keyKinds[i]
		} else {
			seen = *j.columns[col.Name]
		}
		had, stated := j.opt.Types[col.Name]
		found, wasFound := j.opt.Found[col.Name]
		if !stated {
			had = found
		}
		onlyTexts := seen.kinds.Type() == value.TypeText
		switch {
		case seen.kinds&^scalars != 0:
			continue
		case had.IsDate():
		case stated, !j.opt.Typed, wasFound && !had.HasExceptions(), col.Type.HasExceptions():
			continue
		case col.Key && (!onlyTexts || wasFound):
			continue
		}
		known := infer.Column{Exact: true, Texts: seen.texts, OnlyDates: onlyTexts && had == value.TypeAny}
		guesses = append(guesses, t.newColumnGuess(i, &j.opt, known))
	}
	var e infer.Evidence
	t.surveyColumns(guesses, &e)
	if err := t.resolveColumns(guesses, e); err != nil {
		return err
	}

	for i, r := range t.parsers {
		if i >= t.keys && r.Type != value.TypeAny && (!r.Canonical || j.columns[t.columns[i].Name].blank) {
			t.recast = append(t.recast, i)
		} else if i < t.keys && r.Type.IsDate() && !r.Canonical {
			t.keyTypes = append(t.keyTypes, make([]value.Type, t.keys-len(t.keyTypes))...)
			t.keyTypes[i] = r.Type
		}
		if w, ok := t.dialect.Notations[t.columns[i].Name]; ok && w.Date == "" {
			delete(t.dialect.Notations, t.columns[i].Name) // JSON has one way to write numbers
		}
	}
	return nil
}

// recast appends the encoded row body to dst. It first parses the values of the columns listed in
// Table.recast again, each with its column's parser.
func (e *rowEncoder) recast(dst, body []byte) []byte {
	fields := table.FieldList(body)
	for _, i := range e.t.recast {
		at, there := slices.BinarySearchFunc(fields, e.t.columns[i].Name, func(f value.Field, name string) int {
			return strings.Compare(f.Name, name)
		})
		if there && value.KindOf(fields[at].Enc) != value.KindNull {
			// The result of appendValue needs no check, because resolveColumns has already rejected
			// unreadable cells.
			fields[at].Enc, _ = e.appendValue(nil, &e.t.parsers[i], value.AppendPlain(nil, fields[at].Enc))
		}
	}
	return largevalue.AppendInputRow(dst, fields)
}

// isColumnOriented reports whether the fields of a file's first object are whole columns, as pandas writes
// them by default, {"name":{"0":"Ada","1":"Bo"}}, or with orient="split".
func isColumnOriented(fields []value.Field) bool {
	if len(fields) == 3 && fields[0].Name == "columns" && fields[1].Name == "data" && fields[2].Name == "index" {
		return true
	}
	return len(fields) > 1 && !slices.ContainsFunc(fields, func(f value.Field) bool {
		path := value.SplitPath(f.Name)
		return len(path) != 2 || !value.IsInteger([]byte(path[1]))
	})
}

// hasColumn reports whether fields include a field that is nested below name, as name.x is. The JSON member
// called name then holds an object, where a component of the key is expected.
func hasColumn(fields []value.Field, name string) bool {
	return slices.ContainsFunc(fields, func(f value.Field) bool { return strings.HasPrefix(f.Name, name+".") })
}

func errByColumns() error {
	return NewError(ErrSyntax, `the object has columns, not rows; in pandas, to_json(orient="records") writes rows`)
}
