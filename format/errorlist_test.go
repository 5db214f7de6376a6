package format

import (
	"errors"
	"strings"
	"testing"

	"aergo/table/value"
)

func TestReadCSVBoundsItsListOfErrors(t *testing.T) {
	for _, row := range []string{"1,x\n", "1,1x\n"} { // found by the first pass, and by the second
		in := strings.NewReader("id,n\n" + strings.Repeat(row, 2*MaxListedErrors))
		_, err := ReadCSV(in, Options{Key: []string{"id"}, Types: map[string]value.Type{"n": value.TypeInteger}})
		if !errors.Is(err, ErrType) || strings.Count(err.Error(), "\n") != MaxListedErrors || !strings.HasSuffix(err.Error(), MoreErrorsText) {
			t.Errorf("%q: got %.200v", row, err)
		}
	}
}
