package localweb

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo"
)

type uploadClash struct {
	ID, Row, Column, By, Deleted, Form string
	InFile                             string `json:"in_file"`
	InTable                            string `json:"in_table"`
}

type uploadAnswer struct {
	Table, Base string
	Unsettled   int
	Warnings    []string
	Conflicts   []uploadClash
	PutsBack    []uploadClash `json:"puts_back"`
	Question    struct{ Text, Yes, No string }
	Fits        string
	Error       struct{ Code, Message string }
}

func (m *member) preview(query, file string) (answer uploadAnswer) {
	m.t.Helper()
	must.Do(m.t, json.Unmarshal([]byte(m.wantPreview(query, file)), &answer))
	return answer
}

// wantPreview returns the answer to an upload, which must contain all of wants.
func (m *member) wantPreview(query, file string, wants ...string) string {
	m.t.Helper()
	req := newRequest(m.t, http.MethodPost, "http://"+m.host+uploadRoute+query, file)
	req.Header.Set("Origin", "http://"+m.host)
	req.Header.Set("Content-Type", "application/octet-stream")
	_, text := doRequest(m.t, m.client, req)
	for _, want := range wants {
		if !strings.Contains(text, want) {
			m.t.Errorf("the preview lacks %q: %s", want, text)
		}
	}
	return text
}

// uploadEdits uploads a file that is older than the table's last changes, and says so if it is asked. A
// workbook must need no question.
func (m *member) uploadEdits(query, file string) {
	m.t.Helper()
	answer := m.preview("base=detect&"+query, file)
	if answer.Question.Yes != "" && strings.HasSuffix(query, ".xlsx") {
		m.t.Errorf("a stamped workbook is asked: %s", answer.Question.Text)
	}
	m.mustUpload("table="+answer.Table+"&base="+cmp.Or(answer.Question.Yes, "detect")+"&"+query, file)
}

// runSQL runs a statement, and commits it outside the browser.
func (m *member) runSQL(statement string) {
	m.t.Helper()
	m.useRepo(func(r repo.API) error {
		_, err := r.Execute(m.t.Context(), repo.ExecuteRequest{SQL: statement}, func(repo.QueryRow) error { return nil })
		return err
	})
	m.page("commit", "message=Edit", http.StatusOK)
}

// No column of these rows is unique.
const labRows = "compound,room,price,left Acetone,A,10,100 Acetone,B,10,100 Benzene,A,20,100 Toluene,A,30,100 Toluene,B,30,100"

func asCSV(rows string) string { return strings.ReplaceAll(rows, " ", "\n") + "\n" }

// A labCopy is a download of the table lab, which its holder edits.
type labCopy struct {
	t            *testing.T
	format, data string
}

// newLab returns Ann with the table lab, whose working file has a format, and her download in another one.
func newLab(t *testing.T, stored, downloaded, key string) (*member, *labCopy) {
	t.Helper()
	ann, _ := newTeam(t)
	file := asCSV(labRows)
	if stored == "xlsx" {
		file = editBook(t, "", "Lab set A1 "+strings.ReplaceAll(labRows, ",", "|"), "Notes set A1 Remember")
	}
	query := url.Values{"name": {"lab." + stored}, "counters": {`["left"]`}, "key": {key}}
	ann.signIn(ann.server.URL()).mustUpload(query.Encode(), file)
	ann.runSQL(`UPDATE lab SET price = 21 WHERE compound = 'Benzene'`)
	return ann, &labCopy{t, downloaded, ann.download("table=lab&format=" + downloaded)}
}

// set types into the cell with an address such as C2.
func (c *labCopy) set(address, text string) *labCopy {
	if c.format == "xlsx" {
		c.data = editBook(c.t, c.data, "Lab set "+address+" "+text)
		return c
	}
	lines := strings.Fields(c.data)
	cells := strings.Split(lines[address[1]-'1'], ",")
	cells[address[0]-'A'] = text
	lines[address[1]-'1'] = strings.Join(cells, ",")
	c.data = asCSV(strings.Join(lines, " "))
	return c
}

func eachLab(t *testing.T, test func(t *testing.T, ann *member, mine *labCopy)) {
	t.Helper()
	for _, formats := range [][2]string{{"csv", "csv"}, {"xlsx", "xlsx"}, {"xlsx", "csv"}} {
		for name, key := range map[string]string{"keyless": "", "keyed": `["compound","room"]`} {
			t.Run(formats[0]+" as "+formats[1]+" "+name, func(t *testing.T) {
				t.Parallel()
				ann, mine := newLab(t, formats[0], formats[1], key)
				test(t, ann, mine)
			})
		}
	}
}

func TestADownloadIsUploadedAgainAndAgain(t *testing.T) {
	t.Parallel()
	eachLab(t, func(_ *testing.T, ann *member, mine *labCopy) {
		upload := func(name string) { ann.uploadEdits("name="+name+"."+mine.format, mine.data) }
		ann.runSQL(`UPDATE lab SET price = 12, "left" = "left" - 30 WHERE compound = 'Acetone' AND room = 'A'`)
		ann.runSQL(`DELETE FROM lab WHERE compound = 'Toluene' AND room = 'B'`)
		ann.runSQL(`INSERT INTO lab (compound, room, price, "left") VALUES ('Xylene', 'C', 5, 1)`)
		mine.set("D2", "95").set("C5", "31")
		upload("lab")
		upload("lab")
		mine.set("C3", "11")
		upload("lab")
		ann.wantRows("lab", "compound,room,price,left Acetone,A,12,65 Acetone,B,11,100 Benzene,A,21,100 Toluene,A,31,100 Xylene,C,5,1")

		// Under another name, it sells more and takes an edit back.
		ann.runSQL(`UPDATE lab SET price = 13 WHERE compound = 'Acetone' AND room = 'B'`)
		mine.set("D2", "94").set("C5", "30")
		upload("friday")
		const want = "compound,room,price,left Acetone,A,12,64 Acetone,B,13,100 Benzene,A,21,100 Toluene,A,30,100 Xylene,C,5,1"
		ann.wantRows("lab", want)

		ann.useRepo(func(r repo.API) error { _, err := r.Undo(ann.t.Context()); return err })
		upload("friday")
		ann.wantRows("lab", want)
	})
}

func TestTwoDownloadsOfOneVersionAreBothUploaded(t *testing.T) {
	t.Parallel()
	ann, first := newLab(t, "csv", "csv", "")
	second := &labCopy{t, "csv", ann.download("table=lab")}
	ann.mustUpload("base=detect&name=lab.csv", first.set("C2", "11").data)
	ann.mustUpload("base=detect&name=lab+(1).csv", second.set("C3", "12").data)
	ann.mustUpload("base=detect&name=lab.csv", first.set("C5", "33").data)
	ann.wantRows("lab", "compound,room,price,left Acetone,A,11,100 Acetone,B,12,100 Benzene,A,21,100 Toluene,A,33,100 Toluene,B,30,100")
}

func TestASecondUploadKeepsAColleaguesNoteAndColumn(t *testing.T) {
	t.Parallel()
	ann, mine := newLab(t, "xlsx", "xlsx", "")
	ann.sync("Pushed")
	ann.runSQL(`ALTER TABLE lab ADD COLUMN shelf TEXT`)
	ann.runSQL(`UPDATE lab SET shelf = 'top' WHERE compound = 'Benzene'`)
	other := editBook(t, ann.download("table=lab"), "Notes set A1 Ordered")
	ann.mustUpload("base=detect&name=lab+(1).xlsx", other)

	for _, price := range []string{"11", "12"} {
		ann.mustUpload("base=detect&name=lab.xlsx", mine.set("C2", price).data)
	}
	book := ann.download("table=lab")
	wantInBook(t, book, "Ordered", "Benzene|A|21|100|top", "Acetone|A|12|100")

	mine.data = editBook(t, mine.data, "Notes set A1 Mine")
	answer := ann.preview("base=detect&name=lab.xlsx", mine.data)
	if answer.Unsettled != 1 || !strings.Contains(answer.Conflicts[0].Form, "Ordered") {
		t.Fatalf("the preview is %+v", answer)
	}
	ann.mustUpload("base=detect&name=lab.xlsx&mine="+answer.Conflicts[0].ID, mine.data)
	wantInBook(t, ann.download("table=lab"), "Mine", "top")
}

func TestTheConflictsOfAnUploadAreSettledOneByOne(t *testing.T) {
	t.Parallel()
	eachLab(t, func(t *testing.T, ann *member, mine *labCopy) {
		ann.runSQL(`UPDATE lab SET price = price + 2 WHERE room = 'A'`)
		ann.runSQL(`DELETE FROM lab WHERE compound = 'Toluene' AND room = 'B'`)
		mine.set("C2", "15").set("C3", "16").set("C4", "25").set("C6", "35")
		query := "base=detect&name=lab." + mine.format
		answer := ann.preview(query, mine.data)
		if answer.Unsettled != 3 || answer.Error.Code != "disputed" || strings.Contains(answer.Error.Message, "0000") {
			t.Fatalf("the preview is %+v", answer)
		}
		acetone, benzene, toluene := answer.Conflicts[0], answer.Conflicts[1], answer.Conflicts[2]
		if !strings.Contains(benzene.Row, "Benzene") || benzene.InFile != "25" || benzene.InTable != "23" || benzene.By != "ann" ||
			toluene.Deleted != "table" {
			t.Fatalf("the conflicts are %+v", answer.Conflicts)
		}

		// A choice counts only for the values that were shown.
		query += "&mine=" + acetone.ID + "&theirs=" + benzene.ID + "+" + toluene.ID
		ann.runSQL(`UPDATE lab SET price = 13 WHERE compound = 'Acetone' AND room = 'A'`)
		if _, text := ann.upload(query, mine.data); !strings.Contains(text, `"code":"disputed"`) {
			t.Fatalf("an outdated choice: %s", text)
		}
		ann.mustUpload(query+"&others=mine", mine.data)
		ann.mustUpload("base=detect&name=lab."+mine.format, mine.set("D3", "99").data)
		ann.wantRows("lab", "compound,room,price,left Acetone,A,15,100 Acetone,B,16,99 Benzene,A,23,100 Toluene,A,32,100")
	})
}

func TestAnOldFileFromElsewhereNamesWhoseChangesItTakesBack(t *testing.T) {
	t.Parallel()
	eachLab(t, func(t *testing.T, ann *member, mine *labCopy) {
		ann.runSQL(`UPDATE lab SET price = 12 WHERE compound = 'Acetone' AND room = 'B'`)
		ann.runSQL(`DELETE FROM lab WHERE compound = 'Toluene' AND room = 'B'`)
		back := ann.preview("base=elsewhere&table=lab&name=old."+mine.format, mine.set("C4", "77").data).PutsBack
		if len(back) != 2 || !strings.Contains(back[0].Row, "Acetone") || back[0].InFile != "10" || back[0].InTable != "12" ||
			back[0].By != "ann" || !strings.Contains(back[1].Row, "Toluene") || back[1].InTable != "deleted" {
			t.Errorf("the file puts back %+v", back)
		}
	})
}

func TestAListIsMatchedByChosenColumns(t *testing.T) {
	t.Parallel()
	ann, _ := newLab(t, "xlsx", "csv", "")
	by := func(columns string) string {
		return "base=detect&table=lab&name=list.csv&match=" + url.QueryEscape(columns)
	}
	for _, c := range []struct{ columns, list, want string }{
		{`["compound"]`, "compound,price acetone,11", `matches the rows "Acetone, A, 10, 100" and "Acetone, B, 10, 100"`},
		{`["compound"]`, "compound,price Benzene,11 Benzene,12", "two lines have"},
		{`["room"]`, "compound,price Benzene,11", "must be in both"},
		{`"room"`, "room,price A,1", "cannot be read"},
	} {
		if got := ann.preview(by(c.columns), asCSV(c.list)).Error.Message; !strings.Contains(got, c.want) {
			t.Errorf("%s by %s: %q", c.list, c.columns, got)
		}
	}
	ann.mustUpload(by(`["compound"]`)+"&update_all=true&only_update=true", asCSV("compound,price acetone,11 Xylene,4 ,9"))
	ann.mustUpload(by(`["room","compound"]`), asCSV("room,compound,price,cas B,Toluene,Ask,108 C,Xylene,4,1330"))
	ann.wantRows("lab", "compound,room,price,left,cas Acetone,A,11,100, Acetone,B,11,100, Benzene,A,21,100, Toluene,A,30,100, "+
		"Toluene,B,Ask,100,108 Xylene,C,4,,1330")

	// A table with a key takes a new row only with its key.
	ann.mustUpload("name=parts.csv", asCSV("id,ean,price 1,e5,10 2,e6,20"))
	parts := "base=elsewhere&table=parts&name=list.csv&match=" + url.QueryEscape(`["ean"]`)
	ann.mustUpload(parts, asCSV("ean,price e6,21 e7,30"))
	if got := ann.preview(parts, asCSV("id,ean,price 1,e8,40")).Error.Message; !strings.Contains(got, "another row has its key") {
		t.Errorf("a new line with a taken key: %q", got)
	}
	ann.mustUpload(parts+"&delete=true", asCSV("id,ean,price 9,e6,22 3,e8,40"))
	ann.wantRows("parts", "id,ean,price 2,e6,22 3,e8,40")
}

func TestAGuessedKeyGivesWayToAnUpload(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"parts.csv", "parts.tsv"} {
		ann, _ := newTeam(t)
		ann.signIn(ann.server.URL()).mustUpload("name=parts.csv", asCSV("id,item,price 1,nut,10 2,bolt,20 3,pin,30"))
		ann.runSQL(`UPDATE parts SET price = 11 WHERE id = 1`)
		file := asCSV("id,item,price 1,nut,10 2,bolt,20 3,pin,30 3,rod,40")
		if name == "parts.tsv" {
			file = strings.ReplaceAll(file, ",", "\t")
		}
		ann.mustUpload("base=detect&name="+name, file)
		ann.mustUpload("base=detect&name="+name, strings.Replace(file, "40", "41", 1))
		ann.wantRows("parts", "id,item,price 1,nut,11 2,bolt,20 3,pin,30 3,rod,41")
	}
}

func TestAnErasureRemovesUploadedFiles(t *testing.T) {
	t.Parallel()
	ann, mine := newLab(t, "csv", "csv", `["compound","room"]`)
	ann.runSQL(`UPDATE lab SET price = 12 WHERE room = 'B'`)
	ann.mustUpload("base=detect&name=lab.csv", mine.set("C2", "11").data)
	folder := filepath.Join(ann.folder, ".aergo", "derived", "uploaded")
	if files, err := os.ReadDir(folder); len(files) != 1 {
		t.Fatalf("%d files are kept: %v", len(files), err)
	}
	ann.useRepo(func(r repo.API) error {
		_, err := r.Erase(t.Context(), repo.EraseRequest{Table: "lab", Key: `["Acetone","A"]`, Reason: "Asked"})
		return err
	})
	if files, _ := os.ReadDir(folder); len(files) > 0 {
		t.Errorf("%d files are left", len(files))
	}
}

func TestManyDownloadsDoNotPushOutABase(t *testing.T) {
	t.Parallel()
	ann, mine := newLab(t, "csv", "csv", "")
	for _, price := range []string{"11", "12"} { // first as a download, then as an upload
		for range 7 {
			ann.runSQL(`UPDATE lab SET "left" = "left" - 1 WHERE compound = 'Benzene'`)
			ann.download("table=lab")
		}
		likeliest := ann.preview("base=detect&name=lab.csv", mine.set("C2", price).data).Base
		ann.mustUpload("name=lab.csv&base="+likeliest, mine.data)
	}
	ann.wantRows("lab", "compound,room,price,left Acetone,A,12,100 Acetone,B,10,100 Benzene,A,21,86 Toluene,A,30,100 Toluene,B,30,100")
}

func TestAnOldCopyWarnsOfTheSalesThatItTakesBack(t *testing.T) {
	t.Parallel()
	ann, mine := newLab(t, "csv", "csv", "")
	old := mine.data
	ann.mustUpload("base=detect&name=lab.csv", mine.set("D2", "95").data)
	if answer := ann.preview("base=detect&name=lab.csv", old); len(answer.PutsBack) != 1 || answer.PutsBack[0].Column != "left" {
		t.Errorf("the preview is %+v", answer)
	}
}

func TestAnOlderCopyIsNotTakenForTheUploadThatReplacedIt(t *testing.T) {
	t.Parallel()
	eachLab(t, func(t *testing.T, ann *member, mine *labCopy) {
		ann.runSQL(`UPDATE lab SET "left" = "left" - 30 WHERE compound = 'Acetone' AND room = 'A'`)
		ann.uploadEdits("name=monday."+mine.format, mine.set("C2", "11").data)
		older := *mine
		for _, left := range []string{"95", "90"} {
			ann.uploadEdits("name=friday."+mine.format, mine.set("D2", left).data)
		}

		name := "&name=monday." + mine.format
		var answer struct {
			Head, Base string
			Versions   []struct{ Base, Upload string }
		}
		must.Do(t, json.Unmarshal([]byte(ann.wantPreview("base=detect"+name, older.set("C5", "31").data, `"unsure":true`)), &answer))
		ann.wantPreview("base=detect&head="+answer.Head+name, older.data, `"disputed"`)
		for _, x := range answer.Versions {
			if x.Upload == "monday."+mine.format {
				ann.mustUpload("table=lab&base="+x.Base+name, older.data)
			}
		}
		ann.mustUpload("base=detect"+name, older.set("C6", "32").data)
		ann.mustUpload("base=detect&name=friday."+mine.format, mine.set("D2", "89").data)
		ann.wantRows("lab", "compound,room,price,left Acetone,A,11,59 Acetone,B,10,100 Benzene,A,21,100 Toluene,A,31,100 Toluene,B,32,100")
	})
}

func TestAFilledInRowIsNoSignOfAnOlderCopy(t *testing.T) {
	t.Parallel()
	ann, mine := newLab(t, "xlsx", "xlsx", "")
	ann.mustUpload("base=detect&name=monday.xlsx", mine.set("A7", "Xylene|C").data)
	ann.wantPreview("base=detect&name=friday.xlsx", mine.set("C7", "5|1").data, `"sheets":["Lab","Notes"]`)
	ann.mustUpload("base=detect&name=friday.xlsx", mine.data)
}

func TestASimilarNewRowInASecondCopyIsAskedAbout(t *testing.T) {
	t.Parallel()
	ann, _ := newTeam(t)
	ann.signIn(ann.server.URL())
	const sales = "day,item,qty,price,who\nmon,tea,1,4,ann\nmon,tea,1,4,ann\ntue,rye,2,3,bo\n"
	ann.mustUpload("table=sales&name=first.csv", sales)
	ann.mustUpload("base=detect&table=sales&name=first.csv", sales+"wed,fig,1,2,ann\n")
	ann.wantPreview("base=detect&table=sales&name=second.csv", sales+"thu,nut,1,2,ann\n", `"unsure":true`)
	ann.wantPreview("base=detect&table=sales&name=second.csv", sales+"wed,nut,1,2,ann\n", `"unsure":true`)
	ann.mustUpload("base=detect&table=sales&name=first.csv", sales+"wed,nut,1,2,ann\n")
}

func TestARenamedFileIsFoundDespiteIrregularHeadings(t *testing.T) {
	t.Parallel()
	for _, headings := range []string{"id|day|day|day|day", "id|in↵May|in↵June|in↵July|in↵August"} {
		ann, _ := newTeam(t)
		book := editBook(t, "", "Lab set A1 "+headings+" 1|2|3|4|5 2|6|7|8|9")
		ann.signIn(ann.server.URL()).mustUpload("name=lab.xlsx", book)
		if answer := ann.preview("base=detect&name=friday.xlsx", editBook(t, book, "Lab set B2 0")); answer.Table != "lab" {
			t.Errorf("with %s, the file is for table %s", headings, answer.Table)
		}
	}
}

func TestAFileWithAnotherNameIsNoCopyOfATableWithOtherValues(t *testing.T) {
	t.Parallel()
	ann, _ := newTeam(t)
	ann.signIn(ann.server.URL())
	ann.mustUpload("name=customers.csv", asCSV("id,name,town 1,Ida,Oslo 2,Jon,Bern"))
	ann.mustUpload("name=products.csv", asCSV("id,name,price,stock,shelf 1,Tea,4,20,A 2,Rice,3,30,B"))
	ann.mustUpload("name=suppliers.csv", asCSV("id,name,town 1,Acme,Oslo 2,Bolt,Rome"))

	for lines, want := range map[string][2]string{
		"id,name,price 2,Rice,5 4,Oil,7":       {"mailed", "products"},
		"id,name,price 1,Tea,4 2,Rice,5":       {"mailed", "products"},
		"id,name,town 1,Acme,Oslo 2,Bolt,Pisa": {"suppliers", ""},
		"id,name,town 1,Ida,Kiel 2,Jon,Pisa":   {"customers", ""},
		"id,name,city 1,Ida,Oslo 2,Jon,Bern":   {"customers", ""},
	} {
		answer := ann.preview("base=detect&name=mailed.csv", asCSV(lines))
		if got := [2]string{answer.Table, answer.Fits}; got != want {
			t.Errorf("%s: the table and the one that fits are %q, want %q", lines, got, want)
		}
	}
}

func TestASaleThatEqualsANewerDownloadIsAskedAbout(t *testing.T) {
	t.Parallel()
	ann, mine := newLab(t, "xlsx", "csv", "")
	ann.runSQL(`UPDATE lab SET "left" = 99 WHERE compound = 'Benzene'`)
	ann.download("table=lab&format=csv")
	ann.wantPreview("base=detect&name=lab.csv", mine.set("D4", "99").data, `"unsure":true`)
}

// uploadAs checks that an upload needs a choice, and chooses a base that the preview has offered.
func (m *member) uploadAs(base, query, file string) {
	m.t.Helper()
	m.wantPreview("base=detect&"+query, file, `"unsure":true`, `"base":"`+base+`"}`)
	if status, text := m.upload("base=detect&"+query, file); status != http.StatusConflict {
		m.t.Fatalf("an upload without a choice: %d %s", status, text)
	}
	m.mustUpload("base="+base+"&"+query, file)
}

func TestEqualSalesAmongOtherEditsAreAskedAbout(t *testing.T) {
	t.Parallel()
	eachLab(t, func(_ *testing.T, ann *member, mine *labCopy) {
		query := "name=lab." + mine.format
		first := ann.preview("base=detect&"+query, mine.set("C2", "11").data).Base
		ann.runSQL(`UPDATE lab SET "left" = 99 WHERE room = 'A'`)
		ann.download("table=lab&format=" + mine.format)
		mine.set("D2", "99").set("D4", "99").set("D5", "99")
		if mine.format == "xlsx" { // its stamp tells
			ann.mustUpload("base=detect&"+query, mine.data)
		} else {
			ann.uploadAs(first, query, mine.data)
		}
		ann.wantRows("lab", "compound,room,price,left Acetone,A,11,98 Acetone,B,10,100 Benzene,A,21,98 Toluene,A,30,98 Toluene,B,30,100")
	})
}

func TestOtherCellsTellTwoDownloadsApart(t *testing.T) {
	t.Parallel()
	ann, _ := newLab(t, "csv", "csv", "")
	ann.runSQL(`UPDATE lab SET "left" = 99, price = 40 WHERE compound = 'Toluene'`)
	mine := &labCopy{t, "csv", ann.download("table=lab")}
	ann.mustUpload("base=detect&name=lab.csv", mine.set("D5", "98").data)
	ann.wantRows("lab", "compound,room,price,left Acetone,A,10,100 Acetone,B,10,100 Benzene,A,21,100 Toluene,A,40,98 Toluene,B,40,99")
}

func TestASaleThatEqualsTheWorkingFileIsAskedAbout(t *testing.T) {
	t.Parallel()
	ann, mine := newLab(t, "csv", "csv", "")
	first := ann.preview("base=detect&name=lab.csv", mine.set("D4", "99").data).Base
	ann.runSQL(`UPDATE lab SET "left" = 99 WHERE compound = 'Benzene'`)
	ann.wantFile("lab.csv", mine.data)

	ann.uploadAs("working-file", "name=lab.csv", mine.data)
	ann.wantFile("lab.csv", mine.data)
	ann.uploadAs(first, "name=lab.csv", mine.data)
	ann.wantFile("lab.csv", strings.Replace(mine.data, "99", "98", 1))
	ann.wantPreview("base=working-file&name=lab.csv", mine.data, "not the same as the working file")
}

func TestARenamedDownloadIsAskedAboutIfTheTableHasMoved(t *testing.T) {
	t.Parallel()
	for answer, price := range map[string]string{"yes": "12", "no": "10"} {
		ann, mine := newLab(t, "csv", "csv", `["compound","room"]`)
		ann.runSQL(`UPDATE lab SET price = 12 WHERE compound = 'Acetone' AND room = 'A'`)
		const query = "table=lab&name=mailed.csv&base="
		q := ann.preview(query+"detect", mine.set("C5", "31").data).Question
		status, _ := ann.upload(query+"detect", mine.data)
		if status != http.StatusConflict || !strings.HasPrefix(q.Text, "Was mailed.csv edited") {
			t.Fatalf("status %d, with the question %q", status, q.Text)
		}
		ann.mustUpload(query+map[string]string{"yes": q.Yes, "no": q.No}[answer], mine.data)
		ann.wantRows("lab", "compound,room,price,left Acetone,A,"+price+",100 Acetone,B,10,100 Benzene,A,21,100 Toluene,A,31,100 Toluene,B,30,100")
	}
}

func TestAListThatPutsBackAValueIsAskedAbout(t *testing.T) {
	t.Parallel()
	ann, _ := newLab(t, "csv", "csv", `["compound","room"]`)
	const query = "table=lab&name=list.csv&base="
	list := asCSV("compound,room,price Benzene,A,20 Toluene,A,31")
	ann.mustUpload(query+ann.preview(query+"detect", list).Question.Yes, list)
	ann.wantRows("lab", "compound,room,price,left Acetone,A,10,100 Acetone,B,10,100 Benzene,A,21,100 Toluene,A,31,100 Toluene,B,30,100")
}

func TestTheSyncPageAsksAboutAnOutdatedWorkingFile(t *testing.T) {
	t.Parallel()
	ann, _ := newLab(t, "csv", "csv", `["compound","room"]`)
	ann.save("lab.csv", asCSV(strings.Replace(labRows, "Toluene,A,30", "Toluene,A,31", 1)))
	const form = "do=sync&branch=master"
	page := ann.page("sync", form, http.StatusOK, "Was lab.csv edited before the table's last change?", "take only my edits")
	ann.page("sync", form+"&answer=after&question=other", http.StatusOK, "take only my edits")

	id := regexp.MustCompile(`name="question" value="(\w+)"`).FindStringSubmatch(page)[1]
	ann.page("sync", form+"&answer=before&question="+id, http.StatusOK)
	const want = "compound,room,price,left Acetone,A,10,100 Acetone,B,10,100 Benzene,A,21,100 Toluene,A,31,100 Toluene,B,30,100"
	ann.wantRows("lab", want)
	ann.wantFile("lab.csv", asCSV(want))
}
