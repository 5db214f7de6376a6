package xlsx

import (
	"slices"
	"strconv"
	"strings"

	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// bookOrder lists the children of a workbook in the order that Excel demands.
func bookOrder() []string {
	return strings.Fields(`fileVersion fileSharing workbookPr AlternateContent revisionPtr workbookProtection bookViews sheets
		functionGroups externalReferences definedNames calcPr oleSize customWorkbookViews pivotCaches smartTagPr smartTagTypes
		webPublishing fileRecoveryPr webPublishObjects extLst`)
}

// sheetEntries returns the workbook's list of sheets, including chart sheets. Other elements refer to a sheet
// by its index in this list.
func (b *document) sheetEntries() []*xmledit.Node { return b.Tree(bookPart).Find("sheets").Elements() }

func (b *document) sheetIndex(name string) int {
	return slices.IndexFunc(b.sheetEntries(), func(e *xmledit.Node) bool { return e.Get("name") == name })
}

// nameAddress returns the address of a definedName element.
func (b *document) nameAddress(e *xmledit.Node) workbook.Address {
	a := workbook.Address{Key: e.Get("name"), Aspect: workbook.NamedRange}
	if all, n := b.sheetEntries(), e.Int("localSheetId"); e.Get("localSheetId") != "" && n >= 0 && n < len(all) {
		a.Sheet = all[n].Get("name")
	}
	return a
}

// addNames adds the named ranges, except for the internal names that spreadsheets maintain.
func (d *digester) addNames() {
	for e := range d.book.Tree(bookPart).All("definedName") {
		a := d.book.nameAddress(e)
		if a.Key != "" && !strings.Contains(a.Key, "_FilterDatabase") && !strings.HasPrefix(a.Key, "_xlfn.") {
			d.AddFormula(a, e.Text())
			if others := d.Ignored.Attributes(e.Name, e.Raw, "name", "localSheetId"); len(others) > 0 {
				d.AddLook(a.Sheet, "options of named ranges", a.Key, others)
			}
		}
	}
}

func (d *digester) setName(a workbook.Address, text string) bool {
	top, place := d.book.Tree(bookPart).Find("workbook"), d.book.sheetIndex(a.Sheet)
	resolved, ok := d.ResolveFormula(strings.TrimPrefix(text, "="), a.Sheet)
	if !ok || top == nil || a.Sheet != "" && place < 0 {
		return false
	}
	e := top.New("definedName", "name", a.Key)
	top.Remove(func(old *xmledit.Node, emptied bool) bool {
		other := d.book.nameAddress(old)
		if old.Name == e.Name && other == a { // it may have a comment
			e.Raw = old.Raw
		}
		return old.Name == e.Name && other.Sheet == a.Sheet && strings.EqualFold(other.Key, a.Key) && (other.Key == a.Key || text != "") ||
			old.Name == "definedNames" && emptied
	})
	d.touchReaders(a.Key)
	if text == "" {
		return true
	}

	if a.Sheet != "" {
		e.Set("localSheetId", strconv.Itoa(place))
	}
	e.SetText(resolved)
	top.Ensure("definedNames", bookOrder()).Add(e)
	return true
}

// touchReaders adds to d.touched the cells whose formulas may use a defined name, so that their stored
// results count as stale.
func (d *digester) touchReaders(name string) {
	for _, g := range d.grids {
		for r, c := range g.calculatedCells() {
			if c.f != nil && strings.Contains(strings.ToLower(c.f.text), strings.ToLower(name)) {
				d.touched.Add(g.name, c.column, r.number)
			}
		}
	}
}

func (b *document) setVisibility(name, text string) bool {
	place := b.sheetIndex(name)
	if place < 0 || text != "" && text != workbook.Hidden {
		return false
	}
	e := b.sheetEntries()[place]
	e.Raw = xmledit.Without(e.Raw, "state")
	if text != "" {
		e.Set("state", text)
	}
	return true
}

// fitActiveSheet makes the workbook open on a visible sheet. If all sheets are hidden, as the merged edits of
// two people can leave them, it unhides the first.
func (b *document) fitActiveSheet() {
	all := b.sheetEntries()
	isShown := func(e *xmledit.Node) bool { return e.Get("state") == "" || e.Get("state") == "visible" }
	if len(all) > 0 && !slices.ContainsFunc(all, isShown) {
		all[0].Set("state", "visible")
	}
	for view := range b.Tree(bookPart).All("workbookView") {
		if n := view.Int("activeTab"); n < 0 || n >= len(all) || !isShown(all[n]) {
			view.Raw = xmledit.Without(view.Raw, "firstSheet")
			view.Set("activeTab", strconv.Itoa(slices.IndexFunc(all, isShown)))
		}
	}
}

// arrangeSheets adds, removes, renames and reorders sheets. A chart sheet stays after the sheet that preceded
// it.
func (b *document) arrangeSheets(r *workbook.Rearrangement) error {
	list, before := b.Tree(bookPart).Find("sheets"), b.sheetEntries()
	var after []*xmledit.Node
	var gone []string
	for _, s := range r.Sheets {
		if s.Old != "" {
			after = append(after, before[b.sheetIndex(s.Old)])
			continue
		}
		file, err := b.registerSheet(s.Name)
		if err != nil {
			return err
		}
		b.Put(file, []byte(xmlHead+`<worksheet xmlns="`+mainSpace+`"><sheetData/></worksheet>`))
		after = append(after, list.Children[len(list.Children)-1])
	}
	next := 0
	for _, e := range before {
		isWorksheet := slices.ContainsFunc(b.sheets, func(s sheet) bool { return s.name == e.Get("name") })
		switch at := slices.Index(after, e); {
		case at >= 0:
			next = at + 1
			e.Set("name", r.Name(e.Get("name")))
		case isWorksheet:
			gone = append(gone, e.Get("id"))
		default:
			after, next = slices.Insert(after, next, e), next+1
		}
	}
	list.Children = after

	b.Tree(bookPart).Remove(func(e *xmledit.Node, emptied bool) bool {
		for _, name := range []string{"localSheetId", "activeTab"} {
			if n := e.Int(name); (e.Get(name) != "" || e.Name == "workbookView" && name == "activeTab") && n >= 0 && n < len(before) {
				e.Set(name, strconv.Itoa(slices.Index(after, before[n])))
			}
		}
		e.Raw = xmledit.Without(e.Raw, "firstSheet")
		return e.Int("localSheetId") < 0 || e.Name == "definedNames" && emptied
	})
	b.removeLinks(bookPart, gone...)
	b.fitActiveSheet()
	return nil
}

// DefinedNames implements workbook.Book.
func (b *document) DefinedNames() map[string][]string { return b.listNames(false) }

// HiddenNames implements workbook.NameHider. Excel's own begin with _xl, and its Solver's with solver_.
func (b *document) HiddenNames() map[string][]string { return b.listNames(true) }

func (b *document) listNames(onlyHidden bool) map[string][]string {
	names := map[string][]string{}
	for e := range b.Tree(bookPart).All("definedName") {
		name := strings.ToLower(e.Get("name"))
		if !onlyHidden || isTrue(e.Get("hidden")) && !strings.HasPrefix(name, "_xl") && !strings.HasPrefix(name, "solver_") {
			names[name] = append(names[name], e.Text())
		}
	}
	return names
}
