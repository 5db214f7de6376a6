package format

import (
	"bytes"
	"fmt"
	"testing"

	"aergo/format/spelling"
	"aergo/internal/test/must"
)

func TestRewriteNeverChangesTheOldText(t *testing.T) {
	for _, parts := range [][]string{{"ab", "", "cd"}, {"ab"}, {"ab", "x", "d"}, {"abcd", "e"}, {"x", "abcd"}} {
		old := []byte("abcd and more")
		r, want := rewrite{old: old[:4]}, ""
		for _, part := range parts {
			r.add([]byte(part))
			want += part
		}
		if got := append(r.data, '!'); string(got) != want+"!" || string(old) != "abcd and more" {
			t.Errorf("%q give %q, and leave %q", parts, got, old)
		}
	}
}

func TestRenderCopiesNoFileThatHasItsStyle(t *testing.T) {
	for _, format := range []string{"id,name\n1,a\n2,%s\n", "\ufeffid;name\r\n2;a\r\n1;%s\r\n", "id,name\n1,a\n2,%s"} {
		for cell, hasStyle := range map[string]bool{"b": true, `"b"`: false} {
			file := fmt.Appendf(nil, format, cell)
			rows, err := ReadCSV(bytes.NewReader(file), Options{Key: []string{"id"}})
			must.Do(t, err)
			must.Do(t, rows.Sort())
			d, err := NewCSVDocument(file, rows, spelling.Names{Fields: map[string]string{"id": "id", "name": "name"}})
			must.Do(t, err)
			s := spelling.New()
			d.LearnStyle(s)
			got, err := d.Render(s, spelling.Target{Order: rows.InputOrder()})
			must.Do(t, err)
			if string(got.Data) != fmt.Sprintf(format, "b") || hasStyle != (&got.Data[0] == &file[0]) {
				t.Errorf("%q becomes %q", file, got.Data)
			}
		}
	}
}
