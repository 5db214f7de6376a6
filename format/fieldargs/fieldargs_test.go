package fieldargs

import (
	"errors"
	"testing"

	"aergo/internal/test/must"
	"aergo/table/inputerr"
	"aergo/table/value"
)

func TestParseFields(t *testing.T) {
	fields, err := ParseFields([]byte("{\"b\":{\"x\":1},\n\"a\":null}\n"))
	if got := string(value.AppendJSONObject(nil, fields)); err != nil || got != `{"a":null,"b":{"x":1}}` {
		t.Error(got, err)
	}
	for in, want := range map[string]string{
		"[]":                            "line 1, column 1: '[', want an object",
		"{\"a\":1,\n \"a\":2}":          `line 2, column 2: member "a" stands twice`,
		"{\"a\":1}}":                    "line 1, column 8: '}' after the value",
		`{"a":"0123456789","b":"0123"}`: "object of 29 bytes exceeds the limit of 28",
	} {
		if _, err := parseFields([]byte(in), 28); err == nil || err.Error() != want {
			t.Errorf("%s: %v, want %s", inputerr.Abbreviate(in), err, want)
		}
	}
}

func TestParseField(t *testing.T) {
	typeOf := func(name string) (value.Type, bool) {
		t, ok := map[string]value.Type{"n": value.TypeInteger, "s": value.TypeText, "b": value.TypeBytes, "l": value.TypeList}[name]
		return t, ok
	}
	for in, want := range map[string]string{
		"a=x": `{"a":"x"}`, "a=": `{"a":""}`, "a=5": `{"a":5}`, "a=-1.50": `{"a":-1.50}`, "a=05": `{"a":"05"}`,
		"a=true": `{"a":true}`, "a=null": `{"a":null}`, "a=[1,2]": `{"a":[1,2]}`, "a={": `{"a":"{"}`, "a=x=y": `{"a":"x=y"}`,
		"n=5": `{"n":5}`, "s=5": `{"s":"5"}`, "s=null": `{"s":"null"}`, "b=ff": `{"b":{"$bytes":"/w=="}}`, "l=[]": `{"l":[]}`,
		"s:=null": `{"s":null}`, "a:=1e2": `{"a":100}`, `a:="x"`: `{"a":"x"}`, `a:={"x":1,"y":{"z":[]}}`: `{"a":{"x":1,"y":{"z":[]}}}`,
		"a:={}": `{"a":{}}`, `a:={"$bytes":"/w=="}`: `{"a":{"$bytes":"/w=="}}`, "p.q=1": `{"p":{"q":1}}`,
		`p\.q=1`: `{"p.q":1}`, `p\=q=1`: `{"p=q":1}`, `p\\=1`: `{"p\\":1}`, "a:b=1": `{"a:b":1}`, `p:\==1`: `{"p:=":1}`,
	} {
		fields, err := ParseField(in, typeOf)
		if err != nil {
			t.Errorf("%s: %v", in, err)
			continue
		}
		if got := string(value.AppendJSONObject(nil, fields)); got != want {
			t.Errorf("%s is %s, want %s", in, got, want)
		}
	}
	if fields, err := ParseField("n=5", nil); err != nil || fields[0].Name != "n" {
		t.Error(fields, err)
	}
	for in, want := range map[string]string{
		"a":       `"a": expected FIELD=VALUE or FIELD:=JSON`,
		"n=x":     `field n: "x" is not an integer`,
		"b=FF":    `field b: "FF" is not bytes in lower-case hex`,
		"l=x":     `field l: "x" is not a list in JSON`,
		"a=\xff":  "field a: value is not valid UTF-8",
		"a:=[1,]": "field a: line 1, column 3: invalid character ',' at start of value",
	} {
		if fields, err := ParseField(in, typeOf); err == nil || err.Error() != want {
			t.Errorf("%s: %v, %v, want %s", in, fields, err, want)
		}
	}
	for _, in := range []string{"=x", ":=1", `a\b=1`, "a:=1e999", `a:={"":1,"":2}`, "a:="} {
		if fields, err := ParseField(in, typeOf); err == nil {
			t.Errorf("%s: %v", in, fields)
		}
	}
}

func FuzzParseField(f *testing.F) {
	f.Add(`a.b\=c=1.50`)
	f.Add(`a:={"x":[1],"$value":{}}`)
	f.Fuzz(func(t *testing.T, arg string) {
		fields, err := ParseField(arg, nil)
		if err != nil {
			return
		}
		for _, f := range fields {
			must.Do(t, errors.Join(value.CheckName(f.Name), value.CheckOperand(f.Enc)))
		}
	})
}
