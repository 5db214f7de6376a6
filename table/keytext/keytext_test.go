package keytext

import (
	"slices"
	"testing"

	"aergo/repo/state/key"
	"aergo/table/value"
)

func TestParse(t *testing.T) {
	text, integer := value.TypeText, value.TypeInteger
	for _, c := range []struct {
		in    string
		types []value.Type
		want  []key.Component
	}{
		{"a", nil, []key.Component{key.Text("a")}},
		{"5", nil, []key.Component{key.Text("5")}},
		{"", nil, []key.Component{key.Text("")}},
		{`["a",5]`, nil, []key.Component{key.Text("a"), key.Int(5)}},
		{"[x]", nil, []key.Component{key.Text("[x]")}},
		{"[]", nil, []key.Component{key.Text("[]")}},
		{"[true]", nil, []key.Component{key.Text("[true]")}},
		{`["a"]`, []value.Type{text}, []key.Component{key.Text(`["a"]`)}},
		{"5", []value.Type{text}, []key.Component{key.Text("5")}},
		{"5", []value.Type{value.TypeAny}, []key.Component{key.Text("5")}},
		{"-5", []value.Type{integer}, []key.Component{key.Int(-5)}},
		{"101.0", []value.Type{integer}, []key.Component{key.Int(101)}},
		{`["a",5]`, []value.Type{text, text}, []key.Component{key.Text("a"), key.Text("5")}},
		{"00ff", []value.Type{value.TypeBytes}, []key.Component{key.Bytes([]byte{0, 255})}},
		{"1.50", []value.Type{value.TypeDecimal}, []key.Component{key.Text("1.50")}},
		{` ["a","5"]`, []value.Type{text, integer}, []key.Component{key.Text("a"), key.Int(5)}},
		{`["a",5]`, []value.Type{text, integer}, []key.Component{key.Text("a"), key.Int(5)}},
	} {
		got, err := Parse(c.in, c.types)
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s as %v is %v, %v", c.in, c.types, got, err)
		}
	}
	for _, c := range []struct {
		in    string
		types []value.Type
		want  string
	}{
		{"x", []value.Type{integer}, `key: "x" is not an integer`},
		{"05", []value.Type{integer}, `key: "05" is not an integer`},
		{"a,b", []value.Type{text, text}, `key a,b: expected a JSON array of 2 values, as in '["a","b"]'`},
		{`["a"`, []value.Type{text, text}, `key ["a": expected a JSON array of 2 values, as in '["a","b"]'`},
		{`["a"]`, []value.Type{text, text}, "key has 1 components, but the table's keys have 2"},
		{`["a",[5]]`, []value.Type{text, text}, "[5] is not a text"},
		{"\xff", nil, "key is not valid UTF-8"},
	} {
		if got, err := Parse(c.in, c.types); err == nil || err.Error() != c.want {
			t.Errorf("%s as %v is %v, %v, want %s", c.in, c.types, got, err, c.want)
		}
	}
}
