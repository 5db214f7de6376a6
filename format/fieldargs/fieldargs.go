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

// ParseField parses a command-line argument of the form NAME=VALUE or NAME:=JSON. typeOf returns a column's
// declared type, or false if it has none; typeOf may be nil.
//
// VALUE is written as in a CSV cell (see [value.ParsePlain]). If the column has a declared type, VALUE is
// parsed as that type. Otherwise it is a number, true, false, null or a JSON array if it parses as exactly
// that, and a text if not. JSON may be any value; an object yields one field per leaf, named by its path. In
// a column with a declared type, null must be written NAME:=null. A '=' in a name must be escaped with '\',
// which ParseField removes.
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

// ReadField returns a field with the content of a file. The value is a text, or bytes if the content is not
// UTF-8 or the column's type is bytes.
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

// ParseFields parses a JSON object with a row's fields, as the put command reads it from a file, and returns
// the fields sorted by name. Errors are of type *format.Error.
func ParseFields(text []byte) ([]value.Field, error) { return parseFields(text, format.MaxJSONBytes) }

func parseFields(text []byte, limit int) ([]value.Field, error) {
	at := format.Position{Line: 1, Column: 1}
	if len(text) > limit {
		return nil, &format.Error{Err: format.NewError(format.ErrLimit, "object of %d bytes exceeds the limit of %d", len(text), limit)}
	}
	var r value.JSONReader
	r.Begin(text)
	fields, err := r.Fields()
	if err == nil {
		err = r.End()
	}
	return fields, at.WrapJSONError(text, err)
}

// cutField splits an argument at its first unescaped '='.
func cutField(arg string) (name, text string, isJSON bool, err error) {
	var b strings.Builder
	for i := 0; i < len(arg); i++ {
		switch {
		case arg[i] == '\\' && i+1 < len(arg):
			i++
			if arg[i] != '=' {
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

// jsonFields parses text as the JSON value of the named field. An object yields one field for each of its
// leaves, named by its path, such as name.a.b.
func jsonFields(name string, text []byte) ([]value.Field, error) {
	if !bytes.HasPrefix(bytes.TrimLeft(text, " \t\r\n"), []byte("{")) {
		enc, err := value.ParseJSON(text)
		if err != nil {
			return nil, fmt.Errorf("field %s: %w", name, format.Position{Line: 1, Column: 1}.WrapJSONError(text, err))
		}
		return []value.Field{{Name: name, Enc: enc}}, nil
	}
	// Wrap the object in another, since {"$bytes":...} is recognized only as a member's value.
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
