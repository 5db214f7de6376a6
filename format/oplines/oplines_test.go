package oplines

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"aergo/format"
	"aergo/internal/test/must"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/inputerr"
	"aergo/table/value"
)

// testKeyTypes returns the key types of the tables ints and pairs, and nil for other tables.
func testKeyTypes(name string) ([]value.Type, error) {
	switch name {
	case "ints":
		return []value.Type{value.TypeInteger}, nil
	case "pairs":
		return []value.Type{value.TypeText, value.TypeInteger}, nil
	}
	return nil, nil
}

// render formats s as text, for comparison.
func render(s table.Spec) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%v %s ", s.Code, s.Table)
	for _, c := range s.Key {
		fmt.Fprintf(&b, "%v:%s ", c.Type(), c)
	}
	b.Write(value.AppendJSONObject(nil, s.Fields))
	if len(s.Unset) > 0 {
		fmt.Fprintf(&b, " unset %q", s.Unset)
	}
	if s.Flags != 0 {
		fmt.Fprintf(&b, " flags %d", s.Flags)
	}
	return b.String()
}

func TestReadParsesOperationsWithTheirLineNumbers(t *testing.T) {
	in := "\ufeff" + `{"op":"put","table":"t","key":"k","fields":{"b":1.50,"a":{"x":null}},"unset":["c","d.e"]}` + "\r\n\n" +
		`{"tx":[{"op":"insert","table":"t","key":["a","5"]} , {"op":"replace","table":"ints","key":"5","fields":{"v":[]},"force":true}]}` + "\n" +
		` { "key" : 7 , "op" : "del" , "table" : "ints" , "exact" : true , "force" : false } ` + "\n" +
		`{"op":"incr","table":"pairs","key":["5","5"],"fields":{"n":-3},"create":true}` + "\n" +
		`{"op":"append","table":"t","key":5,"fields":{"l":"\u0061"}}` + "\n" +
		`{"op":"remove","table":"t","key":"5","fields":{"l":{"$bytes":"AA=="}}}`
	want := []string{
		`1: put t text:k {"a":{"x":null},"b":1.50} unset ["c" "d.e"]`,
		`3: insert t text:a text:5 {}; replace ints integer:5 {"v":[]} flags 4`,
		`4: del ints integer:7 {} flags 2`,
		`5: incr pairs text:5 integer:5 {"n":-3} flags 1`,
		`6: append t integer:5 {"l":"a"}`,
		`7: remove t text:5 {"l":{"$bytes":"AA=="}}`,
	}
	var got []string
	err := Read(strings.NewReader(in), testKeyTypes, func(line int, specs []table.Spec) error {
		var parts []string
		for _, s := range specs {
			parts = append(parts, render(s))
		}
		got = append(got, fmt.Sprintf("%d: %s", line, strings.Join(parts, "; ")))
		return nil
	})
	must.Do(t, err)
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestReadRefusesInvalidLinesAndGivesPosition(t *testing.T) {
	for in, want := range map[string]string{
		`x`:                                     "line 1, column 1: 'x', want an object",
		`[]`:                                    "line 1, column 1: '[', want an object",
		`{}`:                                    `line 1, column 1: operation is missing the member "op"`,
		`{"op":"put"}`:                          `line 1, column 1: operation is missing the member "table"`,
		"\n" + ` {"op":"put",}`:                 "line 2, column 13: invalid character ',' at start of value",
		`{"op":"put","table":"t"}`:              `line 1, column 1: operation is missing the member "key"`,
		`{"op":"upsert","table":"t","key":"k"}`: `line 1, column 7 (op): unknown operation "upsert": expected put, insert, replace, del, incr, append or remove`,
		`{"op":"define","table":"t","key":"k"}`: `line 1, column 7 (op): unknown operation "define": expected put, insert, replace, del, incr, append or remove`,
		`{"op":5,"table":"t","key":"k"}`:        "line 1, column 7 (op): expected a string",
		`{"op":"put","table":"a/b","key":"k"}`:  `line 1, column 21 (table): table name "a/b": name is not allowed: contains '/'`,
		`{"op":"put","table":"t","key":"k","filds":{}}`:                     `line 1, column 35: unknown member "filds"`,
		`{"op":"put","op":"put"}`:                                           `line 1, column 13: member "op" stands twice`,
		`{"op":"put","table":"t","key":"k","fields":{"a":1,"a":2}}`:         `line 1, column 51: member "a" stands twice`,
		`{"op":"put","table":"t","key":"k","fields":[]}`:                    `line 1, column 44: '[', want an object`,
		`{"op":"put","table":"t","key":"k","unset":"a"}`:                    "line 1, column 43 (unset): expected an array of field names",
		`{"op":"put","table":"t","key":"k","unset":["a",5]}`:                "line 1, column 48 (unset): expected a string",
		`{"op":"put","table":"t","key":"k","unset":["a","a"]}`:              `line 1, column 1: field "a" appears twice`,
		`{"op":"put","table":"t","key":"k","fields":{"a":1},"unset":["a"]}`: `line 1, column 1: field "a" appears twice`,
		`{"op":"insert","table":"t","key":"k","unset":["a"]}`:               "line 1, column 1: unset is only allowed with put",
		`{"op":"put","table":"t","key":"k","create":1}`:                     "line 1, column 44 (create): expected true or false",
		`{"op":"put","table":"t","key":"k","create":true}`:                  "line 1, column 1: create is only allowed with incr, append and remove",
		`{"op":"incr","table":"t","key":"k","fields":{"a":1},"force":true}`: "line 1, column 1: force is not allowed with incr, which has no preconditions",
		`{"op":"put","table":"t","key":"k","exact":true,"force":true}`:      "line 1, column 1: exact and force cannot be combined",
		`{"op":"incr","table":"t","key":"k"}`:                               "line 1, column 1: incr needs fields",
		`{"op":"incr","table":"t","key":"k","fields":{"a":"1"}}`:            `line 1, column 1: incr: field "a": "1" is not a number`,
		`{"op":"del","table":"t","key":"k","fields":{}}`:                    "line 1, column 1: del takes no fields",
		`{"op":"put","table":"t","key":null}`:                               "line 1, column 31 (key): null is not a valid key: expected text or an integer",
		`{"op":"put","table":"t","key":[]}`:                                 "line 1, column 31 (key): key is empty",
		`{"op":"put","table":"t","key":["a",1.5]}`:                          "line 1, column 31 (key): 1.5 is not a valid key: expected text or an integer",
		`{"op":"put","table":"ints","key":"x"}`:                             `line 1, column 34 (key): "x" is not an integer`,
		`{"op":"put","table":"pairs","key":"x"}`:                            "line 1, column 35 (key): key has 1 components, but the table's keys have 2",
		`{"tx":[]}`:                                                         "line 1, column 7 (tx): expected an array of one or more operations",
		`{"tx":{}}`:                                                         "line 1, column 7 (tx): expected an array of one or more operations",
		`{"tx":[{"op":"del","table":"t","key":"k"}],"op":"put"}`:            `line 1, column 44: member "op" is not allowed together with tx`,
		`{"call":"c.f","force":true}`:                                       "line 1, column 1: a call can only have the members call, args, steps and digest",
		`{"call":"c.f","unset":["x"]}`:                                      "line 1, column 1: a call can only have the members call, args, steps and digest",
		`{"call":"c.f","saw":{"a":1}}`:                                      "line 1, column 1: a call can only have the members call, args, steps and digest",
		`{"op":"put","tx":[]}`:                                              `line 1, column 13: unknown member "tx"`,
		`{"tx":[{"op":"del","table":"t","key":"k"},{"tx":[]}]}`:             `line 1, column 44: unknown member "tx"`,
		`{"tx":[{"op":"del","table":"t","key":"k"},7]}`:                     "line 1, column 43: '7', want an object",
		`{"a":1,"b":1,"c":1,"d":1,"e":1,"f":1,"g":1,"h":1,"i":1}`:           `line 1, column 2: unknown member "a"`,
		`{"op":"put","table":"t","key":"` + strings.Repeat("k",
			1000) + `"}`: "line 1, column 31 (key): key component 0 of 1000 bytes: too long",
		`{"op":"put","table":"t","key":"k","fields":{"a":` + strings.Repeat("[",
			96): "line 1, column 57: nested deeper than 8: value above the limit",
		`{"tx":[` + strings.Repeat("{},",
			table.MaxOps) + `{}]}`: `line 1, column 8: operation is missing the member "op"`,
		`{"op":"put","table":"t","key":"k","unset":[` + strings.Repeat(`"x",`,
			table.MaxFields) + `"x"]}`: fmt.Sprintf("line 1, column 43 (unset): more than %d fields", table.MaxFields),
	} {
		err := Read(strings.NewReader(in), testKeyTypes, func(int, []table.Spec) error { return nil })
		if err == nil || err.Error() != want {
			t.Errorf("%s\n%v\nwant %s", inputerr.Abbreviate(in), err, want)
		}
		var place *format.Error
		if !errors.As(err, &place) || place.Line == 0 {
			t.Errorf("%s: %v has no place", inputerr.Abbreviate(in), err)
		}
	}
}

func TestReadStopsAtFirstCallbackError(t *testing.T) {
	good := `{"op":"del","table":"t","key":"k"}` + "\n"
	stop := errors.New("stop")
	calls := 0
	fn := func(line int, _ []table.Spec) error {
		calls++
		if line == 2 {
			return stop
		}
		return nil
	}
	if err := Read(strings.NewReader(good+good+good), nil, fn); err != stop || calls != 2 {
		t.Error(err, calls)
	}
	keyTypes := func(string) ([]value.Type, error) { return nil, stop }
	if err := Read(strings.NewReader(good), keyTypes, fn); !errors.Is(err, stop) {
		t.Error(err)
	}
}

func TestReadPassesErrorsOn(t *testing.T) {
	broken := errors.New("broken")
	if err := Read(iotest.ErrReader(broken), nil, nil); !errors.Is(err, broken) {
		t.Error(err)
	}
}

func FuzzRead(f *testing.F) {
	f.Add([]byte(`{"op":"put","table":"t","key":"k","fields":{"a":{"b":1}},"unset":["c"]}`))
	f.Add([]byte(`{"tx":[{"op":"incr","table":"ints","key":5,"fields":{"n":1},"create":true},{"op":"del","table":"pairs","key":["a","1"]}]}`))
	f.Fuzz(func(t *testing.T, in []byte) {
		err := Read(bytes.NewReader(in), testKeyTypes, func(line int, specs []table.Spec) error {
			if line < 1 || len(specs) == 0 {
				t.Fatalf("line %d has %d operations", line, len(specs))
			}
			for _, s := range specs {
				if _, err := key.Row(s.Table, s.Key...); err != nil {
					t.Fatal(err)
				}
				for _, f := range s.Fields {
					must.Do(t, value.CheckOperand(f.Enc))
				}
			}
			return nil
		})
		var place *format.Error
		if err != nil && (!errors.As(err, &place) || place.Line == 0) {
			t.Fatalf("%v has no place", err)
		}
	})
}

func BenchmarkRead(b *testing.B) {
	in := bytes.Repeat([]byte(`{"op":"put","table":"t","key":"17","fields":{"name":"Ada","n":5,"price":7.50}}`+"\n"), 100_000)
	b.SetBytes(int64(len(in)))
	b.ReportAllocs()
	for b.Loop() {
		must.Do(b, Read(bytes.NewReader(in), nil, func(int, []table.Spec) error { return nil }))
	}
}
