package format

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"aergo/format/arena"
	"aergo/format/infer"
	"aergo/format/jsonscan"
	"aergo/format/locale"
	"aergo/internal/hint"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/inputerr"
	"aergo/table/keytext"
	"aergo/table/largevalue"
	"aergo/table/normalize"
	"aergo/table/value"
)

// ReadJSON reads a table from an array of objects or from JSON lines, in the forms that the package comment
// describes. An input without objects is an empty table. It returns an *Error for invalid input.
func ReadJSON(r io.Reader, opt Options) (*Table, error) {
	if err := opt.checkKey(); err != nil {
		return nil, err
	}
	s, err := newJSONSplitter(r, opt)
	if err != nil {
		return nil, err
	}
	j := newJSONReader(opt)
	j.t.objects.isAny = true
	for {
		text, at, err := s.next()
		if err != nil {
			return nil, j.t.misfits.endWith(err)
		}
		if text == nil {
			if s.note != "" {
				j.t.notes = append(j.t.notes, s.note)
			}
			j.t.members = s.members
			return j.finish()
		}
		err = j.readRow(text, at)
		if err != nil && jsonscan.BlankCommas(text) {
			err = j.readRow(text, at)
		}
		if errors.Is(err, value.ErrSyntax) {
			if rest, note := jsonscan.DropRepeated(text); note != "" && json.Valid(text) {
				if !j.hasRepeated {
					j.t.notes = append(j.t.notes, fmt.Sprintf("line %d: %s", at.Line, note))
				}
				text, j.hasRepeated = rest, true
				err = j.readRow(text, at)
			}
		}
		if errors.Is(err, value.ErrLimit) {
			text = jsonscan.FoldDeep(text)
			err = j.readRow(text, at)
		}
		if errors.Is(err, value.ErrRange) {
			if rounded, tiny := jsonscan.RoundTiny(text); tiny != "" {
				j.tiny.Add(at.Line, []byte(tiny))
				err = j.readRow(rounded, at)
			}
		}
		if errors.Is(err, ErrType) {
			err = j.t.misfits.add(err)
		}
		if err != nil {
			return nil, j.t.misfits.endWith(err)
		}
	}
}

// jsonReader stores JSON objects in a table.
type jsonReader struct {
	opt         Options
	t           *Table
	formKnown   bool // the first object has set exported
	exported    bool
	hasRepeated bool         // a note says that an object repeats a member
	keyTypes    []value.Type // TypeAny where no type is declared
	keyKinds    []value.KindSet
	guesses     []value.ColumnGuess    // types suggested by the text components of keys
	columns     map[string]*jsonColumn // the non-key columns, by name
	tiny        locale.Tally           // rows in which tiny numbers were rounded
	reader      value.JSONReader
	keyValue    []byte // encoded value of the member "key"
	tuple       []byte
	body        []byte
	comps       []key.Component
}

func newJSONReader(opt Options) *jsonReader {
	n := len(opt.Key)
	j := &jsonReader{
		opt: opt, t: &Table{keys: n, encoded: true}, keyTypes: make([]value.Type, n),
		keyKinds: make([]value.KindSet, n), guesses: make([]value.ColumnGuess, n), columns: map[string]*jsonColumn{},
	}
	for i, name := range opt.Key {
		j.keyTypes[i] = opt.Types[name]
		if j.keyTypes[i].IsDate() {
			j.keyTypes[i] = value.TypeText // dates are parsed later, once their layout is known
		}
	}
	return j
}

// readRow parses the object in text, which begins at the position at, and stores its row.
func (j *jsonReader) readRow(text []byte, at Position) error {
	if !j.formKnown {
		jsonscan.BlankCommas(text)
		j.formKnown, j.exported = true, j.isExported(text)
	}
	j.reader.Begin(text)
	if j.exported {
		return j.readExportedRow(text, at)
	}
	return j.readPlainRow(text, at)
}

// isExported reports whether text is an object of the form {"key":K,"fields":{...}}.
func (j *jsonReader) isExported(text []byte) bool {
	members, known := 0, 0
	j.reader.Begin(text)
	err := j.reader.Members(func(name []byte, _ int) error {
		members++
		if string(name) == "key" || string(name) == "fields" && j.reader.Kind() == '{' {
			known++
		}
		return j.reader.Skip()
	})
	return err == nil && members == 2 && known == 2
}

// readPlainRow parses and stores a row that is an ordinary JSON object, in which the key columns are members
// like any other column.
func (j *jsonReader) readPlainRow(text []byte, at Position) error {
	fields, err := j.reader.Fields()
	if err == nil {
		err = j.reader.End()
	}
	if err != nil {
		return at.WrapJSONError(text, err)
	}
	if j.t.Len() == 0 && len(j.opt.Key) == 0 && isColumnOriented(fields) {
		return at.WrapError("", errByColumns())
	}
	return j.readFieldsRow(text, at, fields)
}

// readFieldsRow extracts the key from fields and stores the row. text is the row's JSON, for error positions;
// it is nil for other sources.
func (j *jsonReader) readFieldsRow(text []byte, at Position, fields []value.Field) error {
	j.comps = j.comps[:0]
	for i, name := range j.opt.Key {
		n, ok := slices.BinarySearchFunc(fields, name, func(f value.Field, name string) int { return strings.Compare(f.Name, name) })
		if !ok && j.t.Len() == 0 && (isColumnOriented(fields) || hasColumn(fields, name)) {
			return at.WrapError("", errByColumns())
		} else if !ok {
			return at.WrapError("", NewError(ErrHeader, "object is missing the key member %q", name))
		}
		c, err := keytext.ComponentFromJSON(j.keyTypes[i], fields[n].Enc)
		if err != nil {
			return at.At(text, jsonscan.Locate(text, value.SplitPath(name)...)).WrapError(name, err)
		}
		j.comps = append(j.comps, c)
		fields = slices.Delete(fields, n, n+1)
	}
	return j.storeRow(text, at, fields)
}

var errNotExported = NewError(ErrSyntax, `expected {"key":K,"fields":{...}}, as in the first object`)

// readExportedRow parses and stores a row of the form {"key":K,"fields":{...}}.
func (j *jsonReader) readExportedRow(text []byte, at Position) error {
	var fields []value.Field
	hasFields, keyAt := false, -1
	j.keyValue = j.keyValue[:0]
	err := j.reader.Members(func(name []byte, _ int) (err error) {
		switch {
		case string(name) == "key":
			j.keyValue, err = j.reader.Value(j.keyValue)
			keyAt = j.reader.Last()
		case string(name) == "fields" && j.reader.Kind() == '{':
			hasFields = true
			fields, err = j.reader.Fields()
		default:
			err = errNotExported
		}
		return err
	})
	if err == nil {
		err = j.reader.End()
	}
	if errors.Is(err, errNotExported) || err == nil && (keyAt < 0 || !hasFields) {
		return at.WrapError("", errNotExported)
	}
	if err != nil {
		return at.WrapJSONError(text, err)
	}
	if j.comps, err = keytext.FromJSON(j.keyTypes, j.keyValue); err != nil {
		return at.At(text, keyAt).WrapError("key", err)
	}
	return j.storeRow(text, at, fields)
}

// checkFields checks a row's fields against the declared types, and records the kinds of their values for
// type inference.
func (j *jsonReader) checkFields(text []byte, at Position, fields []value.Field) error {
	for _, f := range fields {
		if t := j.opt.Types[f.Name]; !isAcceptable(t, f.Enc) {
			path := value.SplitPath(f.Name)
			if j.exported {
				path = append([]string{"fields"}, path...)
			}
			return at.At(text, jsonscan.Locate(text, path...)).WrapError(f.Name, inputerr.MisfitJSON(t, f.Enc))
		}
		seen := j.columns[f.Name]
		if seen == nil && len(j.columns) == table.MaxFields {
			err := NewError(ErrLimit, "the different names of members exceed the limit of %d columns", table.MaxFields)
			return at.WrapError("", hint.With(err, `turn such names into values, as in {"name": NAME, "value": VALUE}`))
		}
		if seen == nil {
			seen = new(jsonColumn)
			j.columns[f.Name] = seen
		}
		kind := value.KindOf(f.Enc)
		if j.opt.Found[f.Name] == value.TypeInteger && isAcceptable(value.TypeInteger, f.Enc) {
			kind = value.KindInteger // 7.00 does not widen an integer column
		}
		seen.observe(kind, f.Enc)
	}
	return nil
}

// storeRow adds a row with the given fields to the table. The components of the row's key are in j.comps.
func (j *jsonReader) storeRow(text []byte, at Position, fields []value.Field) error {
	err := j.checkFields(text, at, fields)
	if err != nil {
		return err
	}
	if j.tuple, err = key.Encode(j.comps...); err != nil {
		return at.WrapError("", fmt.Errorf("key: %w", err))
	}
	j.body = largevalue.AppendInputRow(j.body[:0], fields)
	for i, c := range j.comps[:len(j.keyKinds)] { // exported rows have a key even if Options.Key is empty
		j.keyKinds[i].Add(KindOfComponent(c))
		if s, ok := c.Text(); ok && j.keyTypes[i] == value.TypeAny {
			j.guesses[i].Observe([]byte(s))
		}
	}
	dst := j.t.rows.Reserve(len(j.tuple) + len(j.body) + 3*arena.MaxHead)
	dst = arena.AppendLine(dst, at.Line)
	dst = arena.AppendCell(dst, j.tuple, false)
	j.t.rows.Commit(arena.AppendCell(dst, j.body, false))
	return nil
}

// KindOfComponent returns the kind of the value that ValueOf gives for c.
func KindOfComponent(c key.Component) value.Kind {
	switch c.Type() {
	case key.TypeInt:
		return value.KindInteger
	case key.TypeBytes:
		return value.KindBytes
	}
	return value.KindText
}

// finish determines the column types and returns the table.
func (j *jsonReader) finish() (*Table, error) {
	t := j.t
	for i, name := range j.opt.Key {
		typ, stated := j.opt.Types[name]
		if !stated {
			typ = j.keyKinds[i].Type()
			// A key column with both texts and integers gets one type: integer if all its texts are integers,
			// and otherwise text.
			mixed := j.keyKinds[i] == 1<<value.KindText|1<<value.KindInteger
			if (j.exported || mixed) && j.keyKinds[i].Has(value.KindText) && j.guesses[i].Type() == value.TypeInteger {
				typ = value.TypeInteger
			} else if mixed {
				typ = value.TypeText
			}
			if before, ok := j.opt.Found[name]; ok && (typ == value.TypeInteger || typ == value.TypeText) {
				typ, mixed = j.guesses[i].TypeFrom(before), true
				if j.keyKinds[i].Has(value.KindInteger) {
					typ = typ.Join(value.TypeInteger)
				}
				if typ != value.TypeInteger {
					typ = value.TypeText
				}
			}
			if mixed || typ == value.TypeInteger && j.keyKinds[i].Has(value.KindText) {
				if t.keyTypes == nil {
					t.keyTypes = make([]value.Type, len(j.opt.Key))
				}
				t.keyTypes[i] = typ
			}
		}
		t.columns = append(t.columns, Column{Name: name, Type: typ, Key: true})
	}
	for name, seen := range j.columns {
		kinds := seen.kinds
		typ, stated := j.opt.Types[name]
		if !stated {
			typ = kinds.Type()
		}
		if before, ok := j.opt.Found[name]; ok && !stated {
			typ = kinds.Grow(before)
		}
		t.columns = append(t.columns, Column{Name: name, Type: typ})
	}
	slices.SortFunc(t.columns[t.keys:], func(a, b Column) int { return strings.Compare(a.Name, b.Name) })
	for i := range t.columns {
		t.columns[i].Position = i
	}
	if j.tiny.N > 0 {
		t.notes = append(t.notes, infer.CutNote(j.tiny))
	}
	return t, t.misfits.endWith(j.surveyColumns())
}

// isAcceptable reports whether a column of type t accepts a value. Besides values of its own type, a text
// column accepts numbers and bools, an integer column accepts 7.00, and a date column accepts any text until
// its layout is known.
func isAcceptable(t value.Type, enc []byte) bool {
	if t.IsDate() && value.KindOf(enc) == value.KindText || t.Fits(enc) || t.Join(value.TypeOf(enc)) == t {
		return true
	}
	_, isWhole := normalize.IntegerText(string(value.AppendPlain(nil, enc)))
	return isWhole && t == value.TypeInteger && value.KindOf(enc) == value.KindDecimal
}
