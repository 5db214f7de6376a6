package filemerge

import (
	"archive/zip"
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"aergo/format"
	"aergo/format/formats"
	"aergo/format/linemerge"
	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/format/zipedit"
	"aergo/internal/test/must"
	"aergo/internal/test/office"
	"aergo/internal/test/repairs"
	"aergo/internal/test/tier"
	"aergo/worktree"
)

// marker is the value that a change leaves, by which it is found in the merged workbook.
const marker = "7531"

func openArchive(t *testing.T, file []byte) *zipedit.Archive {
	z, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	must.Do(t, err)
	return zipedit.New(z.File, func(err error) error { return err })
}

func written(t *testing.T, a *zipedit.Archive) []byte {
	var out bytes.Buffer
	must.Do(t, a.Write(&out))
	return out.Bytes()
}

// replaced returns a workbook in whose files some texts are replaced. pairs has each old and new text.
func replaced(t *testing.T, file []byte, pairs ...string) []byte {
	a := openArchive(t, file)
	for ; len(pairs) > 0; pairs = pairs[2:] {
		if !has(t, file, pairs[0]) {
			t.Fatalf("the workbook has no %s", pairs[0])
		}
		for _, name := range a.Names("") {
			if text := a.Part(name); bytes.Contains(text, []byte(pairs[0])) {
				a.Put(name, bytes.ReplaceAll(text, []byte(pairs[0]), []byte(pairs[1])))
			}
		}
	}
	return written(t, a)
}

func has(t *testing.T, file []byte, text string) bool {
	a := openArchive(t, file)
	return slices.ContainsFunc(a.AllNames(), func(name string) bool { return bytes.Contains(a.Part(name), []byte(text)) })
}

// typed returns a workbook in which a cell's number is one more.
func typed(t *testing.T, name string, file []byte, n int) []byte {
	pattern := map[string]string{".xlsx": "<v>%d</v>", ".ods": `office:value="%d"`}[path.Ext(name)]
	return replaced(t, file, fmt.Sprintf(pattern, n), fmt.Sprintf(pattern, n+1))
}

// richBooks returns office.Rich, and what LibreOffice has made of it, by their names.
func richBooks(t *testing.T) map[string][]byte {
	rich, err := office.Rich()
	must.Do(t, err)
	all := map[string][]byte{"excelize.xlsx": rich}
	for _, name := range []string{"rich.xlsx", "rich.ods"} {
		all[name], err = os.ReadFile("../../testdata/office/" + name)
		must.Do(t, err)
	}
	return all
}

func mergeBooks(t *testing.T, name string, base, ours, theirs []byte) (Result, error) {
	f := File{Name: name, Key: []string{"id"}, Reading: worktree.ReadSettings{Sheet: "Stock"}}
	got, err := Merge(t.Context(), f, linemerge.Versions{Base: base, Ours: ours, Theirs: theirs})
	must.Do(t, repairs.Check(got.Ours, base, ours, theirs))
	return got, err
}

// xmlChange is a change of one element in a file of a workbook.
type xmlChange struct {
	file    string
	element int    // its index in the file
	what    string // the path of the element, and @attribute, #text or +child
}

// listChanges returns a change of each attribute and text, and a new attribute and child for each element.
// Elements with the same path in a file get them once.
func listChanges(t *testing.T, file []byte) (all []xmlChange) {
	a, seen := openArchive(t, file), map[string]bool{}
	for _, name := range a.Names("") {
		n := 0
		var walk func(parent *xmledit.Node, above string)
		walk = func(parent *xmledit.Node, above string) {
			for _, e := range parent.Elements() {
				at, kinds := above+"/"+e.Name, []string{"@novel", "+novel"}
				for _, attribute := range xmledit.AttributeNames(e.Raw) {
					kinds = append(kinds, "@"+attribute)
				}
				if strings.TrimSpace(e.Text()) != "" {
					kinds = append(kinds, "#text")
				}
				for _, kind := range kinds {
					if !seen[at+kind] && !strings.HasPrefix(kind, "@xmlns") && !meansNothing.MatchString(at+kind) {
						seen[at+kind], all = true, append(all, xmlChange{name, n, at + kind})
					}
				}
				n++
				walk(e, at)
			}
		}
		walk(a.Peek(name), name)
	}
	return all
}

func (c xmlChange) apply(t *testing.T, file []byte) []byte {
	a := openArchive(t, file)
	e := slices.Collect(a.Tree(c.file).All())[c.element]
	switch kind := c.what[strings.LastIndexAny(c.what, "@+#"):]; kind[0] {
	case '@':
		e.Set(kind[1:], marker)
	case '+':
		e.Children = append(e.Children, e.New(kind[1:], "size", marker))
	default:
		e.SetText(marker)
	}
	return written(t, a)
}

// meansNothing matches the changes that a merge may drop. The lines have, in this order: the lists of files;
// who has saved when; caches and unused number formats; the cursor; numberings; copies of another property;
// the values of cells, which other tests change; properties for which the marker is no value; and inventions
// in what holds cells, texts, styles and corners together.
var meansNothing = regexp.MustCompile(strings.Join(strings.Fields(`
	^\[Content_Types ^META-INF/ @(mc:Ignorable|count|uniqueCount|xml:space|office:version)$
	/(created|modified|lastModifiedBy|revision|TotalTime|creation-date|date|editing-[a-z]*|fileVersion|Application|AppVersion|generator)\b
	  @(refreshed.*|updatedVersion|calcId|defaultThemeVersion)$
	/(dimension|numCache|strCache|sharedItems|rowItems|colItems|pivotCacheRecords|document-statistic|font-face-decls|chart/table)\b
	  @(recordCount|aca|table:buttons|draw:notify.*)$ /item@x$ /frame/image\b /coordinate-region\b @chart:repeated$
	  /document-styles/styles/[a-z]+-style\b
	/selection\b @(topLeftCell|activePane|tabSelected|workbookViewId|activeTab|firstSheet|tabRatio|.Window|window[A-Z].*|filterMode)$
	  @zoomScale[NP] ^settings.xml
	/(axId|crossAx|shapelayout)\b @(sheetId|.*:uid|draw:z-index)$ /(cNvPr|table|tableColumn|shape)@id$ automatic-styles/[a-z-]*@style:name$
	/(xfrm|Anchor|style/map|shapetype|indexedColors|marker)\b /cacheField@name$ /fill@(color2|type)$ @defaultRowHeight$
	  @(apply[A-Z].*|display|table:end-.*|.*:base-cell-address|draw:caption-point-.)$ /annotation@svg:[xy]$
	/(v|table-cell/p)#text$ /c@[rst]$ /table-cell@(office:.*|calcext:.*|table:formula|table:number-.*)$ /dxfs\b
	@(hidden|custom[A-Z].*|ht|min|xfId|r:id|table:display|style:family|style:row-height|table:number-.*-repeated|xlink:type)$
	  /named-range@table:cell /col@style$ /table-(row|column)@table:style-name$ /frame@svg:[xy]$ /(from|to)/...Off#text$
	/(sheets?|sheetData|cols?|row|c|v|f|formula.?|sst|si|si/t|drawing|hyperlink|definedNames?|named-[a-z]*|authors?)[@+]novel$
	  /(styleSheet|numFmts?|fonts|fills|borders|cellXfs|cellStyleXfs|cellStyles?|wsDr|from|to|colOff|rowOff)[@+]novel$
	  /(document-content|automatic-styles|body|table-[a-z-]*(row|column)[a-z-]*|table-(row|column)[a-z-]*|table-cell/p|p/a)[@+]novel$`), "|"))

// snapshotOf returns what staging sees of a workbook, or nil if it would refuse it.
func snapshotOf(t *testing.T, name string, file []byte) *workbook.Form {
	kind, err := formats.Workbook(FormatOf(name))
	must.Do(t, err)
	opt := format.Options{Sheet: "Stock", Key: []string{"id"}}
	rows, err := kind.Read(bytes.NewReader(file), opt)
	if err != nil {
		return nil
	}
	must.Do(t, rows.Sort())
	form, err := kind.Form(file, workbook.Source{Rows: rows, Options: opt})
	if err != nil {
		return nil
	}
	return &form
}

// TestStagingSeesAnyChange is the quick half of TestMergeKeepsOrListsAnyChange, and so tries more changes.
// Each must be in a detail, store the whole form, or make a merge prefer the file.
func TestStagingSeesAnyChange(t *testing.T) {
	for name, base := range richBooks(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			before, changes := snapshotOf(t, name, base).Snapshot(nil), listChanges(t, base)
			for i := 0; i < len(changes); i += tier.Stride(t) {
				form := snapshotOf(t, name, changes[i].apply(t, base))
				if form == nil {
					continue
				}
				now := before.Follow(form)
				if len(now.OtherChanges(before))+len(now.UnsharedDifferences(before))+len(now.ChangesSince(before)) == 0 {
					t.Errorf("%s is not seen", changes[i].what)
				}
			}
		})
	}
}

// TestMergeKeepsOrListsAnyChange knows no features. One side changes anything in the XML, and the other a
// cell of the table or of another sheet.
func TestMergeKeepsOrListsAnyChange(t *testing.T) {
	for name, base := range richBooks(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			changes, tried, clean := listChanges(t, base), 0, 0
			for i := 0; i < len(changes); i += 9 * tier.Stride(t) {
				c, number := changes[i], 1001+1000*(tried%2)
				got, err := mergeBooks(t, name, base, typed(t, name, base, number), c.apply(t, base))
				tried++
				if err != nil || got.Theirs != nil { // git stops
					continue
				}
				clean++
				if !has(t, got.Ours, marker) || !has(t, got.Ours, fmt.Sprint(number+1)) {
					t.Errorf("the merge is clean, and lacks %s or the number %d", c.what, number+1)
				}
			}
			t.Logf("%d of %d merges are clean", clean, tried)
			if clean*10 < tried*9 {
				t.Error("that is too few")
			}
		})
	}
}

// TestMergeTakesEachPartFromItsSide changes two things that are no details, and so are in one stored value.
func TestMergeTakesEachPartFromItsSide(t *testing.T) {
	books := richBooks(t)
	for name, changes := range map[string][][]string{
		"rich.xlsx": {
			{`subtotal="sum"`, `subtotal="max"`}, {"monthly", "yearly"}, {"plum", "pear"}, {`<brk id="3"`, `<brk id="2"`},
			{"<dc:title>Shop", "<dc:title>Store"},
		},
		"rich.ods": {{`table:function="sum"`, `table:function="max"`}, {"monthly", "yearly"}, {"<dc:title>Shop", "<dc:title>Store"}},
	} {
		base := books[name]
		for i, ours := range changes {
			theirs := changes[(i+1)%len(changes)]
			got, err := mergeBooks(t, name, base, typed(t, name, replaced(t, base, ours...), 1001), replaced(t, base, theirs...))
			must.Do(t, err)
			if got.Theirs != nil || !has(t, got.Ours, ours[1]) || !has(t, got.Ours, theirs[1]) || !has(t, got.Ours, "1002") {
				t.Errorf("%s: %s beside %s is not merged; the conflicts are %v", name, ours[1], theirs[1], got.Cells)
			}
		}

		got, err := mergeBooks(t, name, base, replaced(t, base, "monthly", "weekly"), replaced(t, base, "monthly", "yearly"))
		if err != nil || len(got.Cells) != 1 {
			t.Errorf("%s: two texts for one note give the conflicts %v: %v", name, got.Cells, err)
		}
	}
}

// TestMergeAfterAnotherProgram has sides whose changes staging cannot tell from saving.
func TestMergeAfterAnotherProgram(t *testing.T) {
	const name = "rich.xlsx"
	books := richBooks(t)
	base, resaved := books["excelize.xlsx"], books[name]
	changed := replaced(t, resaved, `<c:gapWidth val="150"`, `<c:gapWidth val="`+marker+`"`)
	merge := func(ours, theirs []byte) Result {
		got, err := mergeBooks(t, name, base, ours, theirs)
		must.Do(t, err)
		return got
	}

	for _, number := range []int{1001, 2001} {
		got := merge(typed(t, name, base, number), changed)
		if got.Theirs != nil || got.LeftOut != nil || !has(t, got.Ours, marker) || !has(t, got.Ours, fmt.Sprint(number+1)) {
			t.Errorf("%d beside a resaved chart: conflicts in %q, notes %q", number, got.Parts, got.LeftOut)
		}
	}
	if got := merge(typed(t, name, resaved, 1001), typed(t, name, resaved, 2001)); got.Theirs != nil || got.LeftOut != nil {
		t.Errorf("two resaved cells: conflicts in %v and %q, notes %q", got.Cells, got.Parts, got.LeftOut)
	}
	if got := merge(typed(t, name, resaved, 1001), changed); got.Theirs == nil || !slices.Contains(got.Parts, "Plan!D2 drawing") {
		t.Errorf("two resaved versions with different charts: conflicts in %q", got.Parts)
	}
	got := merge(typed(t, name, resaved, 1001), replaced(t, resaved, `formatCode="0.000"`, `formatCode="0.0"`))
	if got.Theirs != nil || !has(t, got.Ours, `formatCode="0.0"`) || !has(t, got.Ours, "1002") {
		t.Errorf("two resaved versions with different formats of a column: conflicts in %q", got.Parts)
	}
	got = merge(replaced(t, base, "monthly", "yearly"), changed)
	if !has(t, got.Ours, "yearly") || !has(t, got.Ours, marker) || got.LeftOut != nil {
		t.Errorf("a note beside a resaved chart: notes %q", got.LeftOut)
	}
	got = merge(replaced(t, base, `<brk id="3"`, `<brk id="2"`), changed)
	if len(got.LeftOut) != 1 || !strings.Contains(got.LeftOut[0], "drawings") {
		t.Errorf("a page break beside a resaved chart: notes %q", got.LeftOut)
	}
}

func TestLargeResavedSidesAreCompared(t *testing.T) {
	const name = "rich.xlsx"
	books, noise := richBooks(t), make([]byte, 100<<10)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise) // it never fails
	enlarge := func(file []byte) []byte {
		a := openArchive(t, file)
		a.Put("xl/media/unused.png", noise)
		return written(t, a)
	}
	base, resaved := enlarge(books["excelize.xlsx"]), enlarge(books[name])

	got, err := mergeBooks(t, name, base, typed(t, name, resaved, 1001), typed(t, name, resaved, 2001))
	if err != nil || got.Theirs != nil || got.LeftOut != nil {
		t.Errorf("two cells: conflicts in %q, notes %q: %v", got.Parts, got.LeftOut, err)
	}
	got, err = mergeBooks(t, name, base, typed(t, name, resaved, 1001), replaced(t, resaved, `gapWidth val="150"`, `gapWidth val="9"`))
	if err != nil || !slices.Contains(got.Parts, "Plan!D2 drawing") {
		t.Errorf("a cell and a chart: conflicts in %q: %v", got.Parts, err)
	}
}

// LibreOffice gives data bars and sets of icons new IDs whenever it saves.
func TestNewIDsOfRulesAreNoChange(t *testing.T) {
	const name = "rich.xlsx"
	withID := func(id string) []byte {
		return replaced(t, richBooks(t)[name], "<cfRule ", `<cfRule id="`+id+`" `,
			"</cfRule>", `<extLst><ext xmlns:x14="urn:newer"><x14:id>`+id+"</x14:id></ext></extLst></cfRule>")
	}
	got, err := mergeBooks(t, name, withID("{A}"), typed(t, name, withID("{B}"), 1001), typed(t, name, withID("{C}"), 2001))
	if err != nil || got.Theirs != nil {
		t.Errorf("conflicts in %v and %q: %v", got.Cells, got.Parts, err)
	}
}

func TestANoteFromAnotherProgramIsKeptOrListed(t *testing.T) {
	const name = "rich.xlsx"
	books := richBooks(t)
	base := books["excelize.xlsx"]
	got, err := mergeBooks(t, name, base, replaced(t, base, `subtotal="sum"`, `subtotal="max"`), replaced(t, books[name], "monthly", "yearly"))
	must.Do(t, err)
	if got.Theirs == nil && !(has(t, got.Ours, "yearly") && has(t, got.Ours, `subtotal="max"`)) {
		t.Error("the merge is clean, and lacks the note or the pivot table's change")
	}
}
