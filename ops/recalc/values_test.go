package recalc

import (
	"testing"

	"aergo/format/formula/eval"
	"aergo/table/value"
)

func TestANumberIsShownAsADateWhereTheCellHadOne(t *testing.T) {
	for _, c := range []struct {
		column       value.Type
		stored, want string
	}{{value.TypeDate, "", "1995-12-07"}, {value.TypeText, "2001-02-03", "1995-12-07"}, {value.TypeText, "7", "35040"}} {
		enc := encodeResult(eval.Value{Kind: eval.Number, Number: 35040}, resultType(c.column, c.stored))
		if got := string(value.AppendPlain(nil, enc)); got != c.want {
			t.Errorf("after %q in a column of type %s the result is %s, want %s", c.stored, c.column, got, c.want)
		}
	}
}
