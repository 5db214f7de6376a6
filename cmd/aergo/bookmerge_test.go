package main

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/spreadsheet"
)

// rewriteParts returns an archive with the results of fn in place of its files.
func rewriteParts(t *testing.T, data []byte, fn func(name, text string) string) []byte {
	r, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	must.Do(t, err)
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for _, f := range r.File {
		in, err := f.Open()
		must.Do(t, err)
		text, err := io.ReadAll(in)
		must.Do(t, err)
		to, err := w.CreateHeader(&zip.FileHeader{Name: f.Name, Method: f.Method})
		must.Do(t, err)
		_, err = io.WriteString(to, fn(f.Name, string(text)))
		must.Do(t, err)
	}
	must.Do(t, w.Close())
	return out.Bytes()
}

// pullLongList merges an edit of a long workbook with another side's, whose bytes have a change that no form
// describes. It returns the merged workbook as text, and the allocations of the pull. With isWhole, a comment
// keeps the rows from being split.
func pullLongList(t *testing.T, format string, isWhole bool, edit func(*spreadsheet.Book)) (result string, allocations uint64) {
	const comment, mark = "<!-- formula=' -->", "<!-- unseen -->"
	l := itemList{newRunner(t), format, "items." + format}
	save := func(folder string, b *spreadsheet.Book) {
		data := rewriteParts(t, b.Save(), func(name, text string) string {
			if folder == "b" && (name == "[Content_Types].xml" || name == "META-INF/manifest.xml") {
				text += mark
			}
			for row := 1; strings.Contains(text, "<row>"); row++ { // as spreadsheets write them
				text = strings.Replace(text, "<row>", fmt.Sprintf(`<row r="%d">`, row), 1)
			}
			for _, end := range []string{"</row>", "</table:table-row>"} {
				if isWhole && !strings.Contains(text, comment) {
					text = strings.Replace(text, end, comment+end, 1)
				}
			}
			return text
		})
		must.Do(t, os.WriteFile(filepath.Join(l.folder, folder, l.file), data, 0o644))
	}

	l.must("init", "a")
	b := &spreadsheet.Book{Format: format}
	for i := range 250 {
		b.Items = append(b.Items, spreadsheet.Item{ID: fmt.Sprint("item", i), Quantity: 1 + i%9, Price: 1 + i})
	}
	save("a", b)
	l.do("a add "+l.file, "a commit -m Items")
	l.must("clone", "a", "b")
	ours, theirs := l.open("a"), l.open("b")
	ours.Item("item80").Quantity = 77
	edit(theirs)
	save("a", ours)
	save("b", theirs)
	l.do("a commit -a -m Ours", "b commit -a -m Theirs")

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	l.do("a pull --strict ../b")
	runtime.ReadMemStats(&after)

	hasMark := false
	rewriteParts(t, l.read("a"), func(_, text string) string {
		hasMark = hasMark || strings.Contains(text, mark)
		return text
	})
	return fmt.Sprint(hasMark, l.open("a").Items, l.do("a export items")), after.Mallocs - before.Mallocs
}

// It counts the allocations of the process, and so is not parallel.
func TestPullOfAWorkbookSkipsItsCommonRows(t *testing.T) {
	edits := map[string]func(*spreadsheet.Book){
		"a cell": func(b *spreadsheet.Book) { b.Item("item160").Price = 5 },
		"a row": func(b *spreadsheet.Book) {
			b.Items = slices.Insert(b.Items, 160, spreadsheet.Item{ID: "new", Quantity: 1, Price: 2})
		},
	}
	for _, format := range []string{"xlsx", "ods"} {
		for name, edit := range edits {
			got, cost := pullLongList(t, format, false, edit)
			want, wholeCost := pullLongList(t, format, true, edit)
			if got != want {
				t.Errorf("%s, %s: by excerpts\n%s\nas a whole\n%s", format, name, got, want)
			}
			share := map[string]uint64{"a cell": 50, "a row": 90}[name]
			if 100*cost > share*wholeCost {
				t.Errorf("%s, %s: %d allocations, and %d as a whole", format, name, cost, wholeCost)
			}
		}
	}
}
