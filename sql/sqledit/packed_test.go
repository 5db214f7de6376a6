package sqledit

import (
	"reflect"
	"strings"
	"testing"

	"aergo/sql/param"
	"aergo/table/value"
)

func TestPackedParametersStayAsTheyAre(t *testing.T) {
	params := []param.Param{
		{Name: "1", Value: value.AppendNull(nil)},
		{Name: "who", Value: value.AppendText(nil, strings.Repeat("Ada", 100)), Untyped: true},
		{Name: "2", Value: value.AppendInt(nil, -5)},
	}
	for n := range params {
		if got := pack(params[n:]).unpack(); !reflect.DeepEqual(got, params[n:]) {
			t.Errorf("got %v, want %v", got, params[n:])
		}
	}
	if size := len(pack(params[2:])); size > 8 {
		t.Errorf("a small number takes %d bytes", size)
	}
}
