package localweb

import (
	"archive/zip"
	"bytes"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"aergo/format/zipedit"
	"aergo/internal/test/must"
	"aergo/internal/test/office"
	"aergo/repo"
)

// A richFile is office.Rich, or what has been made of it.
type richFile struct {
	t    *testing.T
	data string
}

func (f richFile) open() *zipedit.Archive {
	z, err := zip.NewReader(strings.NewReader(f.data), int64(len(f.data)))
	must.Do(f.t, err)
	return zipedit.New(z.File, func(err error) error { return err })
}

func (f richFile) has(text string) bool {
	a := f.open()
	return slices.ContainsFunc(a.AllNames(), func(name string) bool { return bytes.Contains(a.Part(name), []byte(text)) })
}

// with returns the workbook with a text of its XML replaced.
func (f richFile) with(old, text string) richFile {
	if !f.has(old) {
		f.t.Fatalf("the workbook has no %s", old)
	}
	a := f.open()
	for _, name := range a.Names("xl/") {
		a.Put(name, bytes.ReplaceAll(a.Part(name), []byte(old), []byte(text)))
	}
	var out strings.Builder
	must.Do(f.t, a.Write(&out))
	return richFile{f.t, out.String()}
}

// richShop is a workbook that several people have downloaded at once.
type richShop struct {
	*member
	base, resaved richFile // as downloaded, and as LibreOffice saves it
	version       string
}

func newRichShop(t *testing.T) *richShop {
	ann, _ := newTeam(t)
	base, err := office.Rich()
	must.Do(t, err)
	resaved, err := os.ReadFile("../../testdata/office/rich.xlsx")
	must.Do(t, err)
	ann.signIn(ann.server.URL()).mustUpload("name=shop.xlsx&sheet=Stock", string(base))
	s := &richShop{member: ann, base: richFile{t, ann.download("table=shop")}, resaved: richFile{t, string(resaved)}}
	s.version = ann.preview("name=shop.xlsx&base=detect", s.base.with(oldQty, newQty).data).Base
	return s
}

// fromDownload is the query for the first upload of a file, and fromUpload that for the same file again.
func (s *richShop) fromDownload() string { return "name=shop.xlsx&base=" + s.version }

const fromUpload = "name=shop.xlsx"

func (s *richShop) wantTexts(texts ...string) {
	s.t.Helper()
	book := richFile{s.t, s.download("table=shop")}
	for _, text := range texts {
		if !book.has(text) {
			s.t.Errorf("the download lacks %s", text)
		}
	}
}

const (
	oldGap, newGap = `gapWidth val="150"`, `gapWidth val="371"`
	oldQty, newQty = "<v>1001</v>", "<v>1002</v>"
)

func TestAChartSurvivesRepeatedUploadsOnBothSides(t *testing.T) {
	t.Parallel()
	for name, edit := range map[string]func(*richShop) (richFile, string){
		"same program": func(s *richShop) (richFile, string) {
			return s.base.with("&amp;CShop", "&amp;CStore"), "CStore"
		},
		"other program": func(s *richShop) (richFile, string) { return s.resaved.with(oldGap, newGap), newGap },
	} {
		t.Run(name, func(t *testing.T) {
			s := newRichShop(t)
			first, change := edit(s)
			s.mustUpload(s.fromDownload(), first.data)
			s.mustUpload(fromUpload, first.with("<v>40</v>", "<v>4040</v>").data)

			second := s.base.with(oldQty, newQty)
			s.mustUpload(s.fromDownload(), second.data)
			s.mustUpload(fromUpload, second.with("<v>30</v>", "<v>3030</v>").data)
			s.wantTexts(change, newQty, "4040", "3030")
		})
	}
}

func TestTheFormattingOfTwoResavedUploadsIsChosen(t *testing.T) {
	t.Parallel()
	for side, gap := range map[string]string{"mine": oldGap, "theirs": newGap} {
		t.Run(side, func(t *testing.T) {
			s := newRichShop(t)
			s.mustUpload(s.fromDownload(), s.resaved.with(oldGap, newGap).with("<v>2001</v>", "<v>2002</v>").data)
			second := s.resaved.with(oldQty, newQty).data
			answer := s.preview(s.fromDownload(), second)
			if answer.Unsettled != 1 || !strings.Contains(answer.Conflicts[0].Form, "Plan!D2 drawing") {
				t.Fatalf("the preview is %+v", answer)
			}
			s.mustUpload(s.fromDownload()+"&"+side+"="+answer.Conflicts[0].ID, second)
			s.wantTexts(gap, newQty, "2002")
			if conflicts, _ := os.ReadDir(s.folder); len(conflicts) > 2 {
				t.Errorf("the clone has copies of the sides: %v", conflicts)
			}
		})
	}
}

func TestAnUploadWarnsOfFormattingThatItMayLeaveOut(t *testing.T) {
	t.Parallel()
	s := newRichShop(t)
	s.mustUpload(s.fromDownload(), s.resaved.with(oldGap, newGap).with(oldQty, newQty).data)
	edited := s.resaved.with(oldGap, newGap).with("<v>30</v>", "<v>31</v>")
	if answer := s.preview(s.fromDownload(), edited.data); answer.Unsettled+len(answer.Warnings) > 0 {
		t.Errorf("the preview of a cell is %+v", answer)
	}
	answer := s.preview(s.fromDownload(), s.base.with(`<brk id="3"`, `<brk id="2"`).data)
	if len(answer.Warnings) != 1 || !strings.Contains(answer.Warnings[0], "LibreOffice") {
		t.Errorf("the preview of a page break is %+v", answer)
	}

	s.wantPreview(s.fromDownload(), s.base.with("<v>2001</v>", "<v>2002</v>").data, "changes outside the rows: Plan!B1")

	// The previews have left nothing to undo.
	s.useRepo(func(r repo.API) error { _, err := r.Undo(t.Context()); return err })
	s.wantTexts(oldQty)
}

func TestCellsOfOtherSheetsAreSettledOneByOne(t *testing.T) {
	t.Parallel()
	s := newRichShop(t)
	plan := func(rate, rent, heat string) string {
		return s.base.with("<v>2001</v>", "<v>"+rate+"</v>").with("<v>500</v>", "<v>"+rent+"</v>").with("<v>80</v>", "<v>"+heat+"</v>").data
	}
	s.mustUpload(s.fromDownload(), plan("7101", "7102", "80"))
	mine := plan("7201", "7202", "7203")
	answer := s.preview(s.fromDownload(), mine)
	if answer.Unsettled != 2 || !strings.Contains(answer.Conflicts[0].Form, "Plan!B1") {
		t.Fatalf("the preview is %+v", answer)
	}
	s.mustUpload(s.fromDownload()+"&theirs="+answer.Conflicts[0].ID+"&mine="+answer.Conflicts[1].ID, mine)
	s.mustUpload(fromUpload, richFile{t, mine}.with(oldQty, newQty).data)
	s.wantTexts("<v>7101</v>", "<v>7202</v>", "<v>7203</v>", newQty)
}

func TestFormatsFollowAKeyThatGivesWay(t *testing.T) {
	t.Parallel()
	ann, _ := newTeam(t)
	book := editBook(t, "", "Lab set A1 name|share a|7 b|5 c|2 d|1", "Lab format B2:B3 0%", "Lab format B5:B6 0%")
	ann.signIn(ann.server.URL()).mustUpload("name=lab.xlsx", book)
	ann.mustUpload("name=lab.xlsx&base=detect", editBook(t, ann.download("table=lab"), "Lab set A6 a|3"))
	if rows := ann.callSheet("sheet?table=lab", "", http.StatusOK); !strings.Contains(rows, "300%") || strings.Contains(rows, "200%") {
		t.Errorf("the sheet has %s", rows)
	}
}

func TestFilteredRowsKeepTheirNumberFormats(t *testing.T) {
	t.Parallel()
	ann, _ := newTeam(t)
	book := editBook(t, "", "Lab set A1 name|room|strength a|A|Solid b|B|7 a|B|5 b|A|2 c|B|Solid c|A|Wet", "Lab format C3:C4 0%")
	ann.signIn(ann.server.URL()).mustUpload("name=lab.xlsx", book)
	some := ann.download("table=lab&format=xlsx&sort=name&order=descending")
	wantInBook(t, some, "b|B|700%", "a|B|500%", "b|A|2 ")

	ann.wantPreview("name=lab+(filtered).xlsx&base=detect", some, `"added":0,"changed":0,"removed":0`)
}
