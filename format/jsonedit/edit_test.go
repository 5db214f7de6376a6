package jsonedit_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"aergo/format"
	"aergo/format/jsonedit"
	"aergo/internal/test/must"
	"aergo/repo/state/key"
	"aergo/table/value"
)

func read(t *testing.T, in string, opt format.Options) *format.Table {
	t.Helper()
	rows, err := format.ReadJSON(strings.NewReader(in), opt)
	must.Do(t, err)
	must.Do(t, rows.Sort())
	return rows
}

// edited edits file so that it has the rows of the JSON text to. It checks the rows of the result, and
// returns the result.
func edited(t *testing.T, file, to string) string {
	t.Helper()
	opt := format.Options{Key: []string{"id"}}
	rows := read(t, file, opt)
	var all []format.Change
	must.Do(t, format.Changes(rows, read(t, to, opt), func(c format.Change) error { all = append(all, c); return nil }))
	out, err := jsonedit.Edit([]byte(file), rows, all, opt)
	must.Do(t, err)
	must.Do(t, format.Changes(read(t, string(out), opt), read(t, to, opt), func(c format.Change) error {
		return errors.New("key " + string(c.Tuple) + " differs in " + string(out))
	}))
	return string(out)
}

func TestOnlyWhatChangesIsWritten(t *testing.T) {
	for _, c := range []struct{ name, file, to, want string }{
		{
			"a value in an indented object", "[\n  {\n    \"id\": 2,\n    \"name\": \"Bo\"\n  },\n  { \"name\": \"Ada\", \"id\": 1 }\n]\n",
			`[{"id":1,"name":"Eve"},{"id":2,"name":"Bo"}]`,
			"[\n  {\n    \"id\": 2,\n    \"name\": \"Bo\"\n  },\n  { \"name\": \"Eve\", \"id\": 1 }\n]\n",
		},
		{
			"rows on one line", `{"data":[{"id":1,"v":1},{"id":2,"v":1.50},{"id":3,"v":3}],"n":3}`,
			`[{"id":1,"v":1},{"id":2,"v":7},{"id":4,"v":4}]`, `{"data":[{"id":1,"v":1},{"id":2,"v":7},{"id":4,"v":4}],"n":3}`,
		},
		{
			"a member that the row does not have", "{\"id\":1, \"v\":\"x\"}\n{\"id\":2, \"v\":\"y\", \"w\":[1]}\n",
			`[{"id":1,"v":"x","w":"{"},{"id":2,"v":"y","w":[1]}]`, "{\"id\":1, \"v\":\"x\", \"w\":\"{\"}\n{\"id\":2, \"v\":\"y\", \"w\":[1]}\n",
		},
		{
			"new rows among sorted ones", "[\n {\"id\": 1, \"a\": {\"b\": 1}},\n {\"id\": 5, \"a\": {\"b\": 5}}\n]",
			`[{"id":1,"a":{"b":1}},{"id":3,"a":{"b":3}},{"id":5,"a":{"b":5}},{"id":7,"a":{"b":7}}]`,
			"[\n {\"id\": 1, \"a\": {\"b\": 1}},\n {\"id\": 3, \"a\": {\"b\": 3}},\n {\"id\": 5, \"a\": {\"b\": 5}},\n {\"id\": 7, \"a\": {\"b\": 7}}\n]",
		},
		{"the first row goes", "[\n{\"id\":1,\"v\":1},\n{\"id\":2,\"v\":1},\n]\n", `[{"id":2,"v":1}]`, "[\n{\"id\":2,\"v\":1},\n]\n"},
		{"all rows go", "{\"id\":1}\n{\"id\":2}\n", ``, "\n"},
		{"a row for a file without any", "[]\n", `[{"id":1,"v":"a"}]`, "[\n{\"id\":1,\"v\":\"a\"}\n]\n"},
		{
			"exported rows", `{"key":"1","fields":{"v":1}}` + "\n", `[{"id":1,"v":2},{"id":2,"v":3}]`,
			`{"key":"1","fields":{"v":2}}` + "\n" + `{"key":"2","fields":{"v":3}}` + "\n",
		},
	} {
		if got := edited(t, c.file, c.to); got != c.want {
			t.Errorf("%s:\n%s\nwant\n%s", c.name, got, c.want)
		}
	}
}

func TestTheListThatWasReadIsEdited(t *testing.T) {
	const file = `{"old":[{"id":1,"v":1}],"data":[{"id":1,"v":1000}]}`
	for _, opt := range []format.Options{{Key: []string{"id"}, Sheet: "data"}, {Key: []string{"id"}, Lenient: true}} {
		change := format.Change{
			Tuple: key.Append(nil, key.Int(1)), Fields: []format.FieldChange{{Name: "v", After: value.AppendInt(nil, 7)}},
		}
		out, err := jsonedit.Edit([]byte(file), read(t, file, opt), []format.Change{change}, opt)
		must.Do(t, err)
		if want := strings.Replace(file, "1000", "7", 1); string(out) != want {
			t.Errorf("got %s, want %s", out, want)
		}
	}
}

func TestReshapeChangesColumns(t *testing.T) {
	file := "[\n {\"id\": 1, \"name\": {\"first\": \"Ada\"}, \"x\": 1},\n {\"id\": 2, \"x\": 2}\n]\n"
	opt := format.Options{Key: []string{"id"}}
	out, err := jsonedit.Reshape([]byte(file), read(t, file, opt),
		format.Shape{Names: map[string]string{"name.first": "given"}, Drop: []string{"x"}, Add: []string{"city"}}, opt)
	must.Do(t, err)
	want := `{"key":"1","fields":{"city":null,"given":"Ada"}}` + "\n" + `{"key":"2","fields":{"city":null}}` + "\n"
	var got bytes.Buffer
	w := format.NewJSONLinesWriter(&got)
	must.Do(t, read(t, string(out), opt).Each(func(_ int, tuple, row []byte) error { return w.WriteRow(tuple, row) }))
	must.Do(t, w.Close())
	if got.String() != want {
		t.Errorf("%s\n%s", out, got.String())
	}
}

func TestOtherEncodingsAreRefused(t *testing.T) {
	file := "[{\"id\":1,\"v\":\"\xe4\"}]"
	opt := format.Options{Key: []string{"id"}, Encoding: "windows-1252"}
	if _, err := jsonedit.Edit([]byte(file), read(t, file, opt), nil, opt); !errors.Is(err, format.ErrEncoding) {
		t.Error(err)
	}
}

func TestDatesAreWrittenAsTheFileDoes(t *testing.T) {
	const file = `[{"id":"13.01.2024","at":"2024-01-13T08:30:00.000Z","p":1e-313},{"id":"14.01.2024","at":null,"p":1}]`
	opt := format.Options{Key: []string{"id"}, Typed: true}
	at := []format.FieldChange{{Name: "at", After: value.AppendText(nil, "2025-03-04T09:00:00Z")}}
	out, err := jsonedit.Edit([]byte(file), read(t, file, opt), []format.Change{
		{Tuple: key.Append(nil, key.Text("2024-01-01")), Added: true}, {Tuple: key.Append(nil, key.Text("2024-01-14")), Fields: at},
	}, opt)
	const want = `[{"id":"01.01.2024","at":null,"p":null},{"id":"13.01.2024","at":"2024-01-13T08:30:00.000Z","p":1e-313},` +
		`{"id":"14.01.2024","at":"2025-03-04T09:00:00.000Z","p":1}]`
	if err != nil || string(out) != want {
		t.Errorf("%v: %s", err, out)
	}
}

func TestEqualRowsOnOneLine(t *testing.T) {
	const file = `[{"a":1},{"a":1}]`
	opt := format.Options{Heads: func(byte, []string) bool { return true }}
	rows, err := format.ReadJSON(strings.NewReader(file), opt)
	must.Do(t, err)
	rows.SetKeys("row", []string{"y", "x"})
	must.Do(t, rows.Sort())
	change := format.Change{Tuple: key.Append(nil, key.Text("x")), Fields: []format.FieldChange{{Name: "a", After: value.AppendInt(nil, 2)}}}
	if out, err := jsonedit.Edit([]byte(file), rows, []format.Change{change}, opt); err != nil || string(out) != `[{"a":1},{"a":2}]` {
		t.Errorf("%v: %s", err, out)
	}
}

// A column can be renamed to a name that another column gives up in the same Reshape.
func TestColumnsKeepTheirValuesWhenNamesAreReused(t *testing.T) {
	const file = `[{"id":1,"a":"A","b":"B"}]`
	opt := format.Options{Key: []string{"id"}}
	for _, c := range []struct {
		shape format.Shape
		want  string
	}{
		{format.Shape{Names: map[string]string{"a": "b", "b": "a"}}, `[{"id":1,"b":"A","a":"B"}]`},
		{format.Shape{Names: map[string]string{"a": "b", "b": "c"}}, `[{"id":1,"b":"A","c":"B"}]`},
		{format.Shape{Names: map[string]string{"a": "b"}, Drop: []string{"b"}}, `[{"id":1,"b":"A"}]`},
	} {
		if out, err := jsonedit.Reshape([]byte(file), read(t, file, opt), c.shape, opt); err != nil || string(out) != c.want {
			t.Errorf("%+v: %s, want %s: %v", c.shape, out, c.want, err)
		}
	}
}
