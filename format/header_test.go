package format

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/table/value"
)

func TestColumnNames(t *testing.T) {
	got := ColumnNames([]string{"Unit \r\nprice", "a", "", "a", "a (2)", `in\out`, ""})
	if want := []string{"Unit price", "a", "", "a (3)", "a (2)", `in\\out`, ""}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}

	long := strings.Repeat("é", 200)
	names := ColumnNames([]string{long + "1", long + "2"})
	if err := errors.Join(value.CheckName("col."+names[0]), value.CheckName("col."+names[1])); err != nil || names[0] == names[1] {
		t.Errorf("long names are %q: %v", names, err)
	}
}

func TestHeaderInAnotherEncodingIsNoTitle(t *testing.T) {
	opt := Options{Heads: func(byte, []string) bool { return true }}
	if _, err := ReadCSV(strings.NewReader("id;Gr\xf6\xdfe\n1;M\n2;L\n"), opt); !errors.Is(err, ErrEncoding) {
		t.Errorf("got %v", err)
	}
}
