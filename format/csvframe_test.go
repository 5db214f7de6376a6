package format

import (
	"strings"
	"testing"

	"aergo/format/frame"
	"aergo/format/spelling"
	"aergo/internal/test/must"
)

func TestNotesCannotChangeATitle(t *testing.T) {
	const file = "Stock\nid,n\n"
	rows, err := ReadCSV(strings.NewReader(file), Options{Key: []string{"id"}})
	must.Do(t, err)
	must.Do(t, rows.Sort())
	d, err := NewCSVDocument([]byte(file), rows, spelling.Names{})
	must.Do(t, err)

	for _, c := range []struct{ title, blank, note, want string }{
		{"Stock", "\n", "\"Stock\",\n\n", "\n\"Stock\",\n\n"},
		{"Stock", "More\n", "Other\n", "Stock\n"},
		{"=1+1", "", "=1+1\n", "'=1+1\n"},
	} {
		s, f := spelling.New(), frame.Frame{}
		f.SetLines(frame.Title, []string{c.title})
		w := d.(*csvDocument).newSpeller(s, spelling.Target{})
		s.Set(w.blankOf(frame.Title), []byte(c.blank))
		s.Set(w.lineOf(frame.Title, c.title, map[string]int{}), []byte(c.note))
		if got, err := d.Render(s, spelling.Target{Frame: f}); err != nil || string(got.Data) != c.want+"id,n\n" {
			t.Errorf("got %q, want the title %q: %v", got.Data, c.want, err)
		}
	}
}
