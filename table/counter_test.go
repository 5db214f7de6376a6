package table

import (
	"fmt"
	"strings"
	"testing"

	"aergo/repo/state/key"
	"aergo/table/value"
)

// TestEditsOfCountersBecomeAdditions checks how edits are rewritten for a row whose counter n is 100.
func TestEditsOfCountersBecomeAdditions(t *testing.T) {
	fields := func(text string) (out []value.Field) {
		for _, pair := range strings.Fields(text) {
			name, plain, _ := strings.Cut(pair, "=")
			enc, err := value.ParsePlain(nil, value.TypeAny, []byte(plain))
			if err != nil {
				t.Fatal(err)
			}
			out = append(out, value.Field{Name: name, Enc: enc})
		}
		return out
	}
	comps := []key.Component{key.Text("a")}
	k, _ := key.Row("t", comps...)
	row, _ := AppendRow(nil, fields("n=100 other=1"))
	schema := &Schema{Columns: []Column{{Name: "n", Counter: true}, {Name: "other"}}}
	for name, c := range map[string]struct {
		specs  []Spec
		isOpen bool
		want   string
	}{
		"a number":          {specs: []Spec{{Fields: fields("n=95")}}, want: "incr n=-5"},
		"decimals":          {specs: []Spec{{Fields: fields("n=100.25")}}, want: "incr n=0.25"},
		"with another":      {specs: []Spec{{Fields: fields("n=95 other=2")}}, want: "put other=2; incr n=-5"},
		"the same":          {specs: []Spec{{Fields: fields("n=100.0")}}, want: ""},
		"seen earlier":      {specs: []Spec{{Fields: fields("n=100"), Saw: fields("n=105")}}, want: "incr n=-5"},
		"not edited":        {specs: []Spec{{Fields: fields("n=105"), Saw: fields("n=105")}}, want: ""},
		"seen empty":        {specs: []Spec{{Fields: fields("n=5"), Saw: fields("n=null")}}, want: "put n=5"},
		"an exception":      {specs: []Spec{{Fields: fields("n=none")}}, want: "put n=none"},
		"literal":           {specs: []Spec{{Fields: fields("n=95"), Literal: true}}, want: "put n=95"},
		"exact":             {specs: []Spec{{Fields: fields("n=95"), Flags: Exact}}, want: "put n=95"},
		"open":              {specs: []Spec{{Fields: fields("n=100")}}, isOpen: true, want: "put n=100"},
		"replaced":          {specs: []Spec{{Code: Replace, Fields: fields("n=95")}}, want: "replace n=100; incr n=-5"},
		"after an addition": {specs: []Spec{{Code: Incr, Fields: fields("n=10")}, {Fields: fields("n=95")}}, want: "incr n=10; incr n=-15"},
		"after a deletion":  {specs: []Spec{{Code: Del}, {Fields: fields("n=95")}}, want: "del; put n=95"},
		"after emptying":    {specs: []Spec{{Unset: []string{"n"}}, {Fields: fields("n=95")}}, want: "put; put n=95"},
	} {
		counting := CounterRewriter{
			View:   state{string(k): row},
			Schema: func(string) (*Schema, error) { return schema, nil },
			IsOpen: func([]byte, string) (bool, error) { return c.isOpen, nil },
		}
		for i := range c.specs {
			c.specs[i].Table, c.specs[i].Key = "t", comps
		}
		counted, err := counting.Count(c.specs)
		var said []string
		for _, s := range counted {
			text := s.Code.String()
			for _, f := range s.Fields {
				text += fmt.Sprintf(" %s=%s", f.Name, value.AppendPlain(nil, f.Enc))
			}
			said = append(said, text)
		}
		if got := strings.Join(said, "; "); err != nil || got != c.want {
			t.Errorf("%s: %q, %v; want %q", name, got, err, c.want)
		}
	}
}
