package pgtype

import (
	"bytes"
	"testing"
)

var fuzzedTypes = [...]Type{
	Bool, Bytea, Int2, Int8, Float4, Float8, Numeric, Date, Time, Timestamp, TimestampZ, Interval, UUID, JSON, JSONB, Int4Array, TextArray,
}

// FuzzInput parses its input as each type, in both the text and the binary format. Parsing must not panic,
// and each parsed value must survive a round trip through the binary format.
func FuzzInput(f *testing.F) {
	for _, seed := range [...]string{
		"", "t", `\x00ff`, "-12.50e2", "NaN", "2024-02-29T23:59:60.5+05:30", "Jan 8, 99 BC 4:05 PM Europe/Paris", "J2451187", "2024.060",
		"@ 1.5 years -2 days 3:04:05 ago", "P1Y2M3DT4.5S", "1-2", `[0:1]={"a\"",NULL}`, `{"a": [1e2, "\ud83d\ude00"]}`,
		"a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "\x00\x01\x00\x00\x00\x00\x00\x02\x00\x07",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, typ := range fuzzedTypes {
			if v, err := Parse(nil, typ, string(data)); err == nil {
				checkRoundTrip(t, typ, v)
			}
			if v, err := ParseBinary(nil, typ, data); err == nil {
				checkRoundTrip(t, typ, v)
			}
		}
	})
}

func checkRoundTrip(t *testing.T, typ Type, v Value) {
	text := Show(nil, typ, v)
	sent, err := AppendBinary(nil, nil, typ, v)
	if err != nil {
		t.Fatalf("sending the %s %s: %v", typ, text, err)
	}
	again, err := ParseBinary(nil, typ, sent)
	if err != nil || !bytes.Equal(AppendKey(nil, typ, again), AppendKey(nil, typ, v)) {
		t.Fatalf("the %s %s comes back as %s, %v", typ, text, Show(nil, typ, again), err)
	}
}

// FuzzTemplates checks that functions that take a pattern or a format string do not panic.
func FuzzTemplates(f *testing.F) {
	f.Add("2024-02-29 1:05 PM +05", `YYYY-MM-DD HH:MI AM TZH"x"`)
	f.Add("-1234.5", "FMS9G999D00")
	f.Add("a%b", `(?i)^[[:alpha:]]\%(b|c){1,2}%1$-3s`)
	f.Fuzz(func(t *testing.T, text, template string) {
		for _, name := range [...]string{"to_timestamp", "to_char", "~~", "~", "regexp_split_to_array", "similar_to_escape", "format"} {
			for _, typ := range [...]Type{Text, Numeric, Float8, TimestampZ, Interval} {
				call, missing := FindFunction(name, []Type{typ, Text})
				first, invalid := Parse(nil, typ, text)
				second, err := Parse(nil, Text, template)
				if missing != nil || invalid != nil || err != nil {
					continue
				}
				if _, err := call.Eval(nil, []Value{first, second}); err != nil && err.Error() == "" {
					t.Errorf("%s fails without a message", name)
				}
			}
		}
	})
}
