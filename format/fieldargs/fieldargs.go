// Package fieldargs parses a row's fields from command-line arguments: NAME=VALUE, NAME:=JSON, the content of
// a file, or a JSON object. The caller opens any files.
package fieldargs

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"aergo/format"
	"aergo/table/inputerr"
	"aergo/table/value"
)

// ParseField reads one argument of a command line: NAME=VALUE, or NAME:=JSON. typeOf states
// a column's type; nil, or false from it, if there is none.
//
// VALUE is in plain form: of the column's type if that is stated, else a number, true, false, null or a JSON
// array if it is exactly that, and otherwise a text. JSON is any value; an object is as many fields as it has
// leaves, named by path. Of a stated type, null is written NAME:=null. A name may hold '=' only behind a '\',
// which ParseField takes away.
func ParseField(arg string, typeOf func(name string) (value.Type, bool)) ([]value.Field, error) {
	name, text, isJSON, err := cutField(arg)
	if err != nil {
		return nil, err
	}
	if err := value.CheckName(name); err != nil {
		return nil, err
	}
	if !utf8.ValidString(text) {
		return nil, format.NewError(format.ErrSyntax, "field %s: value is not valid UTF-8", name)
	}
	if isJSON {
		return jsonFields(name, []byte(text))
	}
	t := value.TypeAny
	if typeOf != nil {
		if stated, ok := typeOf(name); ok {
			t = stated
		}
	}
	enc, err := value.ParsePlain(nil, t, []byte(text))
	if err != nil {
		return nil, fmt.Errorf("field %s: %w", name, inputerr.Misfit(t, []byte(text)))
	}
	if err := value.CheckGiven(enc); err != nil {
		return nil, fmt.Errorf("field %s: %w", name, err)
	}
	return []value.Field{{Name: name, Enc: enc}}, nil
}

// ReadField returns the field that holds what a file has: a text, or bytes if it is none or the column has
// bytes.
func ReadField(name string, in io.Reader, typeOf func(name string) (value.Type, bool)) ([]value.Field, error) {
	content, err := io.ReadAll(io.LimitReader(in, value.MaxLongBytes+1))
	if err != nil {
		return nil, err
	}
	if len(content) > value.MaxLongBytes {
		return nil, fmt.Errorf("field %s: %w", name, format.NewError(format.ErrLimit, "value exceeds the limit of %d bytes", value.MaxLongBytes))
	}
	enc := value.AppendText(nil, string(content))
	if t, _ := typeOf(name); t == value.TypeBytes || !utf8.Valid(content) {
		enc = value.AppendBytes(nil, content)
	}
	return []value.Field{{Name: name, Enc: enc}}, value.CheckName(name)
}

// ParseFields reads the JSON object of a row's fields, as put takes it from a file, in
// ascending order of their names. It fails with an *format.Error.
func ParseFields(text []byte) ([]value.Field, error) { return parseFields(text, format.MaxJSONBytes) }

func parseFields(text []byte, most int) ([]value.Field, error) {
	at := format.Position{Line: 1, Column: 1}
	if len(text) > most {
		return nil, &format.Error{Err: format.NewError(format.ErrLimit, "object of %d bytes exceeds the limit of %d", len(text), most)}
	}
	var r value.JSONReader
	r.Begin(text)
	fields, err := r.Fields()
	if err == nil {
		err = r.End()
	}
	return fields, at.WrapJSONError(text, err)
}

// cutField splits an argument at the first '=' that no '\' stands before.
func cutField(arg string) (name, text string, isJSON bool, err error) {
	var b strings.Builder
	for i := 0; i < len(arg); i++ {
		switch {
		case arg[i] == '\\' && i+1 < len(arg):
			if i++; arg[i] != '=' {
				b.WriteByte('\\')
			}
			b.WriteByte(arg[i])
			continue
		case arg[i] == '=':
			name, isJSON = strings.CutSuffix(b.String(), ":")
			return name, arg[i+1:], isJSON, nil
		}
		b.WriteByte(arg[i])
	}
	return "", "", false, format.NewError(format.ErrSyntax, "%s: expected FIELD=VALUE or FIELD:=JSON",
		inputerr.Abbreviate(fmt.Sprintf("%q", arg)))
}

// jsonFields reads the JSON of a field, or of the fields below a path.
func jsonFields(name string, text []byte) ([]value.Field, error) {
	if !bytes.HasPrefix(bytes.TrimLeft(text, " \t\r\n"), []byte("{")) {
		enc, err := value.ParseJSON(text)
		if err != nil {
			return nil, fmt.Errorf("field %s: %w", name, format.Position{Line: 1, Column: 1}.WrapJSONError(text, err))
		}
		return []value.Field{{Name: name, Enc: enc}}, nil
	}
	// The object is read as the value of a member, since only there may it be bytes.
	const before = `{"v":`
	wrapped := append(append([]byte(before), text...), '}')
	fields, err := value.ParseJSONObject(wrapped)
	if err != nil {
		return nil, fmt.Errorf("field %s: %w", name, format.Position{Line: 1, Column: 1 - len(before)}.WrapJSONError(wrapped, err))
	}
	for i := range fields {
		fields[i].Name = name + strings.TrimPrefix(fields[i].Name, "v")
		if err := value.CheckName(fields[i].Name); err != nil {
			return nil, err
		}
	}
	return fields, nil
}
