package copyformat

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

var formats = []map[string]string{
	{},
	{"format": "csv"},
	{"delimiter": "|", "null": ""},
	{"format": "csv", "delimiter": ";", "quote": "'", "escape": `\`, "null": "NULL"},
	{"format": "binary"},
}

func readAll(f Format, data string) (string, error) {
	var rows []string
	for r := NewReader(strings.NewReader(data), f, 40); ; {
		cells, err := r.Read()
		if errors.Is(err, io.EOF) {
			return strings.Join(rows, " "), nil
		} else if err != nil {
			return "", err
		}
		rows = append(rows, fmt.Sprintf("%q", cells))
	}
}

func TestReadDecodesEscapesAndQuotesAndRefusesBadRows(t *testing.T) {
	for _, c := range []struct {
		format     int
		data, want string
	}{
		{0, "\\101\\x41\\xg\\q\\\n\t\r\nlast", `["AAxgq\n" ""] ["last"]`},
		{0, "a\n\\.\nb\n", `["a"]`},
		{1, "a\"b,c\"d,\"\\.\"\r", `["ab,cd" "\\."]`},
		{3, `'a\'\\\b';''`, `["a'\\\\b" ""]`},
	} {
		f, err := FormatOf(formats[c.format])
		must.Do(t, err)
		if got, err := readAll(f, c.data); got != c.want {
			t.Errorf("%q: got %s, %v", c.data, got, err)
		}
	}

	csv, _ := FormatOf(formats[1])
	for _, data := range []string{`"open`, strings.Repeat("x", 41)} {
		if _, err := readAll(csv, data); !errors.Is(err, ErrRow) {
			t.Errorf("%q: %v", data, err)
		}
	}
}

func TestFormatOfRefusesBadOptions(t *testing.T) {
	for _, options := range []map[string]string{
		{"format": "binary", "null": ""}, {"quote": "'"}, {"delimiter": "n"}, {"delimiter": "ab"}, {"where": "x"},
	} {
		if _, err := FormatOf(options); !errors.Is(err, ErrOption) {
			t.Errorf("%v: %v", options, err)
		}
	}
}

// FuzzRows checks that a written row reads back unchanged, and that no input makes the reader panic.
func FuzzRows(f *testing.F) {
	for i := range formats {
		f.Add(uint8(i), []byte("a\"'\\N,;|\t\r\n"))
		f.Add(uint8(i), []byte(`NULL`))
	}
	f.Fuzz(func(t *testing.T, i uint8, cell []byte) {
		format, err := FormatOf(formats[int(i)%len(formats)])
		must.Do(t, err)
		_, _ = readAll(format, string(cell))

		row := [][]byte{append(bytes.Clone(cell), 'x'), nil, append([]byte{}, cell...)}
		if len(cell) == 0 && format.delimiter == '|' { // as in Postgres, "" is NULL in this format
			row[2] = nil
		}
		before, _ := format.Frame()
		_, _ = readAll(format, string(before)+string(cell))
		line := format.AppendRow(before, row)
		if got, err := NewReader(bytes.NewReader(line), format, len(line)).Read(); !reflect.DeepEqual(got, row) {
			t.Errorf("%q is read as %q, %v", line, got, err)
		}
	})
}
