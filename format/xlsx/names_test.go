package xlsx

import (
	"maps"
	"testing"

	"aergo/format/workbook"
	"aergo/internal/test/must"
)

func TestAHiddenNameWithAConstantIsHiddenContent(t *testing.T) {
	survey := func(names string) *workbook.Survey {
		b, err := openBytes([]byte(sampleWorkbook(t)))
		must.Do(t, err)
		b.Put(bookPart, []byte(`<workbook xmlns:r="r"><sheets><sheet name="Sheet1" sheetId="1" r:id="rId1"/></sheets><definedNames>`+
			names+`</definedNames></workbook>`))
		file, err := b.Bytes()
		must.Do(t, err)
		s, err := workbooks.Survey(file)
		must.Do(t, err)
		return s
	}
	const margin = `<definedName name="Margin" hidden="1">0.4</definedName>`
	parts, err := survey(margin + `<definedName name="Boss" hidden="true">"Ada"</definedName><definedName name="Tax">0.2</definedName>` +
		`<definedName name="Area" hidden="1">'Q1 2024'!$A$1:$B$9,Sheet1!$2:$3</definedName><definedName name="Lost" hidden="1">#REF!</definedName>` +
		`<definedName name="_xlnm._FilterDatabase" hidden="1">Sheet1!$A$1:$B$9</definedName>` +
		`<definedName name="_xlcn.Link1" hidden="1">"x"</definedName><definedName name="solver_eng" hidden="1">1</definedName>`).
		FindHidden(survey(margin))
	must.Do(t, err)

	isOld := map[string]bool{}
	for _, part := range parts {
		isOld[part.Name] = part.IsOld
	}
	if want := map[string]bool{`the hidden name "margin"`: true, `the hidden name "boss"`: false}; !maps.Equal(isOld, want) {
		t.Errorf("got %v, want %v", isOld, want)
	}
}
