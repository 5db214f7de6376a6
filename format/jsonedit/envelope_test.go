package jsonedit

import (
	"strings"
	"testing"

	"aergo/format"
	"aergo/format/frame"
	"aergo/format/roworder"
	"aergo/format/spelling"
	"aergo/internal/test/must"
	"aergo/table/value"
)

func documentOf(t *testing.T, envelope string) (spelling.Document, string) {
	t.Helper()
	file, opt := strings.Replace(envelope, "@", `{"id":1}`, 1), format.Options{Key: []string{"id"}}
	rows, err := format.JSON{}.Read(strings.NewReader(file), opt)
	must.Do(t, err)
	must.Do(t, rows.Sort())
	names := spelling.Names{Row: func(int) roworder.Mark { return 1 }, Fields: map[string]string{"id": "id"}}
	d, err := NewDocument([]byte(file), rows, opt, names)
	must.Do(t, err)
	return d, file
}

func TestAPlainFileGetsTheEnvelope(t *testing.T) {
	for _, envelope := range []string{
		`{"a": {}, "b": [1,{"x":1e999}], "c": null, "d.e": "é", "rows": [@], "n": 1.5}`,
		"\ufeff{\"m\": {\"rows\": [ @ ], \"k\": 1}}\r\n",
		`{"a": 1, "a": 2, "": 3, "rows": [@]}`,
	} {
		d, want := documentOf(t, envelope)
		s := spelling.New()
		d.LearnStyle(s)
		plain, _ := documentOf(t, "[@]")
		if got, err := plain.Render(s, spelling.Target{Order: []int{0}, Frame: d.Frame()}); err != nil || string(got.Data) != want {
			t.Errorf("got %s, want %s: %v", got.Data, want, err)
		}
	}
}

func TestTheFrameDecidesWhichMembersThereAre(t *testing.T) {
	d, _ := documentOf(t, `{"a": {"secret": "word"}, "rows": [@]}`)
	s, f := spelling.New(), d.Frame()
	d.LearnStyle(s)
	if strings.Contains(string(s.Change()), "word") {
		t.Error("the spelling has a value of the envelope")
	}

	f.Set(frame.Envelope+".a.secret", nil)
	f.Set(frame.Envelope+".b", value.AppendText(nil, "new"))
	got, err := d.Render(s, spelling.Target{Order: []int{0}, Frame: f})
	if want := `{"rows":[{"id":1}],"b":"new"}`; err != nil || strings.ReplaceAll(string(got.Data), " ", "") != want {
		t.Errorf("got %s, want %s: %v", got.Data, want, err)
	}
}
