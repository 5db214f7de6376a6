package xlsx

import (
	"bytes"
	"cmp"
	"strings"

	"aergo/format/workbook"
)

// Lists implements workbook.Book.
func (b *document) Lists() ([][]workbook.List, error) {
	all := make([][]workbook.List, len(b.sheets))
	for i, s := range b.sheets {
		if !bytes.Contains(b.Part(s.file), []byte("dataValidation")) { // this test is much cheaper than parsing
			continue
		}
		for e := range b.readGrid(s).root.All("dataValidation") {
			if e.Get("type") != "list" {
				continue
			}
			source := e.Child("formula1")
			list := workbook.List{
				Areas: areasOf(e), Source: strings.TrimSpace(cmp.Or(source.Child("f").Text(), source.Text())), // an extension has f
				IsStrict: isTrue(e.Get("showErrorMessage")) && cmp.Or(e.Get("errorStyle"), "stop") == "stop",
			}
			if quoted, ok := strings.CutPrefix(list.Source, `"`); ok {
				list.Source = ""
				for text := range strings.SplitSeq(strings.TrimSuffix(quoted, `"`), ",") {
					list.Values = append(list.Values, strings.ReplaceAll(strings.TrimSpace(text), `""`, `"`))
				}
			}
			all[i] = append(all[i], list)
		}
	}
	return all, b.Err()
}
