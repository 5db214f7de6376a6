package founding_test

import (
	"errors"
	"strings"
	"testing"

	"aergo/branch/founding"
	"aergo/repo/object"
)

func TestMalformedLogicIsRefused(t *testing.T) {
	// row encodes an array that claims the given number of items.
	row := func(items int, name, source string, language ...uint64) []byte {
		b := object.AppendBytes(object.AppendText(object.AppendArray(nil, items), name), []byte(source))
		for _, n := range language {
			b = object.AppendUint(b, n)
		}
		return b
	}
	for _, test := range []struct {
		name string
		row  []byte
		want error
		says string
	}{
		{"valid", row(2, "rules", "ours"), nil, ""},
		{"valid with a language", row(3, "rules", "ours", 1), nil, ""},
		{"language 0", row(3, "rules", "ours", 0), object.ErrMalformed, "names the default language"},
		{"too few items", row(1, "rules", "ours"), object.ErrMalformed, "of 1 items"},
		{"no name", row(2, "", "ours"), object.ErrMalformed, "without a name or a source"},
		{"no source", row(2, "rules", ""), object.ErrMalformed, "without a name or a source"},
		{"long name", row(2, strings.Repeat("n", founding.MaxNameBytes+1), "ours"), object.ErrMalformed, ""},
		{"long source", row(2, "rules", strings.Repeat("s", founding.MaxSourceBytes+1)), object.ErrMalformed, ""},
	} {
		logic, err := founding.DecodeRow(test.row)
		switch {
		case !errors.Is(err, test.want) || err != nil && !strings.Contains(err.Error(), test.says):
			t.Errorf("%s: error is %v, want %v and %q", test.name, err, test.want, test.says)
		case err == nil && string(logic.Row()) != string(test.row):
			t.Errorf("%s: decoded as %+v", test.name, logic)
		}
	}
}

func TestDecodeRejectsTrailingBytes(t *testing.T) {
	data := (&founding.Record{Name: "shop", Nonce: 7, Logic: founding.Logic{Name: "rules", Source: []byte("ours")}}).Encode()
	if got, err := founding.Decode(data); err != nil || string(got.Encode()) != string(data) {
		t.Errorf("decoded as %+v, %v", got, err)
	}
	if _, err := founding.Decode(append(data, 0)); !errors.Is(err, object.ErrMalformed) {
		t.Errorf("error is %v, want %v", err, object.ErrMalformed)
	}
}
