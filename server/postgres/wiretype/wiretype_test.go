package wiretype

import (
	"bytes"
	"errors"
	"testing"

	"aergo/internal/test/must"
	"aergo/table/value"
)

// forms are values as a client writes them, as aergo has them in JSON, and as it sends them.
var forms = []struct {
	oid             OID
	given, is, sent string
}{
	{Int8, " -9223372036854775808", `-9223372036854775808`, "-9223372036854775808"},
	{Int2, "+7", `7`, "7"},
	{Numeric, "-12345.00670", `-12345.00670`, "-12345.00670"},
	{Numeric, "0.00", `0.00`, "0.00"},
	{Numeric, "0.00001", `0.00001`, "0.00001"},
	{Numeric, "1e20", `100000000000000000000`, "100000000000000000000"},
	{Float8, "0.1", `0.1`, "0.1"},
	{Bool, "Yes", `true`, "t"},
	{Bytea, `a\\\001`, `{"$bytes":"YVwB"}`, `\x615c01`},
	{Date, "1969-12-31 +02", `"1969-12-31"`, "1969-12-31"},
	{Time, "09:30:00.25+01", `"09:30:00.25"`, "09:30:00.25"},
	{Timestamp, "1999-12-31 23:59:59.5-05", `"1999-12-31T23:59:59.5"`, "1999-12-31 23:59:59.5"},
	{TimestampZ, "0001-01-01 12:00", `"0001-01-01T12:00:00Z"`, "0001-01-01 12:00:00+00"},
	{JSONB, `[1, {"a": 2}]`, `[1,{"a":2}]`, `[1,{"a":2}]`},
	{JSON, `{"a": 2}`, `"{\"a\": 2}"`, `{"a": 2}`},
	{UUID, "00112233-4455-6677-8899-aabbccddeeff", `"00112233-4455-6677-8899-aabbccddeeff"`, "00112233-4455-6677-8899-aabbccddeeff"},
	{1009, `{a b, "NULL",null,"\"",""}`, `["a b","NULL",null,"\"",""]`, `{"a b","NULL",NULL,"\"",""}`},
	{1007, `{}`, `[]`, `{}`},
}

func TestForms(t *testing.T) {
	for _, f := range forms {
		enc, err := Parse(f.oid, false, []byte(f.given))
		must.Do(t, err)
		sent, err := Append(nil, f.oid, false, enc)
		must.Do(t, err)
		if is := string(value.AppendJSON(nil, enc)); is != f.is || string(sent) != f.sent {
			t.Errorf("%v %q is %s, and is sent as %s", f.oid, f.given, is, sent)
		}

		raw, err := Append(nil, f.oid, true, enc)
		must.Do(t, err)
		if back, err := Parse(f.oid, true, raw); !bytes.Equal(back, enc) {
			t.Errorf("%v %q comes back from %x as %s: %v", f.oid, f.given, raw, value.AppendJSON(nil, back), err)
		}
	}
}

func TestMisfits(t *testing.T) {
	for o, text := range map[OID]string{
		Int2: "32768", Int8: "1.5", Numeric: "NaN", Bool: "maybe", Date: "09:30", Timestamp: "2026-02-30", 1009: "{{a}}", Text: "\xff",
	} {
		if _, err := Parse(o, false, []byte(text)); !errors.Is(err, ErrMisfit) {
			t.Errorf("%q is read as %v", text, o)
		}
		if _, err := Append(nil, o, true, value.AppendText(nil, text)); !errors.Is(err, ErrMisfit) && o != Text {
			t.Errorf("%q is sent as %v", text, o)
		}
	}
}

// FuzzParse wants whatever is read to be a value that can be sent.
func FuzzParse(f *testing.F) {
	for _, form := range forms {
		enc, _ := Parse(form.oid, false, []byte(form.given))
		raw, _ := Append(nil, form.oid, true, enc)
		f.Add(uint32(form.oid), false, []byte(form.given))
		f.Add(uint32(form.oid), true, raw)
	}
	f.Fuzz(func(t *testing.T, o uint32, isBinary bool, data []byte) {
		enc, err := Parse(OID(o), isBinary, data)
		if err != nil {
			return
		}
		if _, err := Append(nil, OID(o), isBinary, enc); err != nil {
			t.Error(err)
		}
	})
}
