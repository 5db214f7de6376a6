package format

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/state/key"
	"aergo/table/largevalue"
	"aergo/table/value"
)

// TestCSVManyRows writes enough rows to be encoded in parallel, one of them very long, and checks that the
// output keeps their order. It also checks that Close reports the first row that cannot be written.
func TestCSVManyRows(t *testing.T) {
	columns := []Column{{Name: "k", Key: true}, {Name: "v"}}
	const rows = 30000
	write := func(w RowWriter, i int, field, text string) error {
		row := largevalue.AppendInputRow(nil, []value.Field{{Name: field, Enc: value.AppendText(nil, text)}})
		tuple, err := key.Encode(key.Int(int64(i)))
		must.Do(t, err)
		return w.WriteRow(tuple, row)
	}
	for _, unended := range []bool{false, true} {
		var out bytes.Buffer
		w, err := NewCSVWriter(&out, columns, CSVOptions{Dialect: Dialect{Unended: unended}})
		must.Do(t, err)
		want := []string{"k,v"}
		for i := range rows {
			text := fmt.Sprint("row ", i)
			if i == rows/2 {
				text = strings.Repeat("x", largeBatchBytes)
			}
			want = append(want, fmt.Sprint(i, ",", text))
			must.Do(t, write(w, i, "v", text))
		}
		must.Do(t, w.Close())
		if !unended {
			want = append(want, "")
		}
		if got := out.String(); got != strings.Join(want, "\n") {
			t.Errorf("%d bytes differ from the %d rows that were written", len(got), rows)
		}
	}

	w, err := NewCSVWriter(&bytes.Buffer{}, columns, CSVOptions{})
	must.Do(t, err)
	for i := range rows {
		field := "v"
		if i == rows/2 {
			field = "z"
		}
		if err := write(w, i, field, "text"); err != nil {
			break
		}
	}
	if err := w.Close(); !errors.Is(err, ErrNoColumn) || !strings.Contains(err.Error(), fmt.Sprint("key ", rows/2)) {
		t.Errorf("a row with another field: %v", err)
	}
}
