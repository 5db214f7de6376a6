package formats

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"aergo/format"
	"aergo/internal/test/must"
	"aergo/internal/test/spreadsheet"
)

func items(name string) []byte {
	rows := []spreadsheet.Item{{ID: "ink", Quantity: 2, Price: 10}, {ID: "pen", Quantity: 5, Price: 3}}
	return (&spreadsheet.Book{Format: name, Items: rows}).Save()
}

func TestOtherFilesAreNamed(t *testing.T) {
	for name, other := range map[string]string{"xlsx": "ods", "ods": "xlsx"} {
		f, err := ByName(name)
		must.Do(t, err)
		for want, data := range map[string][]byte{
			"is empty": nil, "zero bytes": make([]byte, 900), "password": []byte("\xd0\xcf\x11\xe0\xa1"), "truncated": items(name)[:300],
			"ODS": items(other), "Git LFS": []byte("version https://git-lfs.github.com/spec/v1\n"), "HTML": []byte(" <html>"),
			"is text": []byte("id,n\n1,2\n"), "cannot be read": {1, 0, 2},
		} {
			_, err := f.Read(bytes.NewReader(data), format.Options{})
			if !errors.Is(err, format.ErrFormat) && !errors.Is(err, format.ErrForeign) || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want %q", name, err, want)
			}
		}
	}
}
