package workbook

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/formula"
	"aergo/internal/problem"
)

// HiddenLines are adjacent rows or columns that a spreadsheet does not show.
type HiddenLines struct {
	From, To   int
	AreColumns bool
	IsFiltered bool // a filter hides them
}

// A HiddenPart is content of a workbook that its user does not see.
type HiddenPart struct {
	Sheet  string // empty for a part of the whole workbook
	Name   string // as in: the hidden column C of "Prices"
	IsLine bool   // it is a row or a column
	IsOld  bool   // an earlier version had it too; see [Survey.FindHidden]
}

// A Survey tells what a workbook holds besides the values that its tables show.
type Survey struct {
	Sheets []Sheet
	// Extras names the parts that have data of their own, but no cells: a pivot table's cache may outlive the
	// sheet that it was made from.
	Extras []string

	hasLinks bool
	names    []string // the hidden names that hold constants
}

// A NameHider is a [Book] whose defined names can be hidden.
type NameHider interface {
	// HiddenNames is like [Book.DefinedNames], without the names that spreadsheets maintain themselves.
	HiddenNames() map[string][]string
}

// Survey opens a workbook, and reads none of its cells yet.
func (f Format) Survey(file []byte) (*Survey, error) {
	b, err := f.OpenBytes(file)
	if err != nil {
		return nil, err
	}
	has := func(folder string) bool {
		return slices.ContainsFunc(b.AllNames(), func(name string) bool { return strings.HasPrefix(name, folder) })
	}

	s := &Survey{Sheets: b.Sheets(), hasLinks: has("xl/externalLinks/")}
	for _, extra := range [][2]string{
		{"xl/pivotCache/", "the data of pivot tables"}, {"xl/model/", "a data model"},
		{"xl/chartsheets/", "chart sheets"}, {"xl/macrosheets/", "macro sheets"},
	} {
		if has(extra[0]) {
			s.Extras = append(s.Extras, extra[1])
		}
	}
	if hider, ok := b.(NameHider); ok {
		pattern := refPattern()
		for name, texts := range hider.HiddenNames() {
			if strings.ContainsAny(withoutRefs(strings.Join(texts, ","), pattern), `"0123456789`) { // a reference reveals nothing
				s.names = append(s.names, name)
			}
		}
	}
	return s, nil
}

// FindHidden lists the hidden content of a workbook. old is an earlier version, or empty. A sheet or a name
// is old if it was hidden there too. A row or column is old if its content was there, hidden or not, since
// people hide and filter these all day.
func (s *Survey) FindHidden(old *Survey) (all []HiddenPart, _ error) {
	if s.hasLinks {
		all = append(all, HiddenPart{Name: "copies of cells from other workbooks", IsOld: old.hasLinks})
	}
	for _, name := range slices.Sorted(slices.Values(s.names)) {
		all = append(all, HiddenPart{Name: fmt.Sprintf("the hidden name %q", name), IsOld: slices.Contains(old.names, name)})
	}
	earlier := map[string]*Sheet{}
	for i := range old.Sheets {
		earlier[old.Sheets[i].Name] = &old.Sheets[i]
	}
	for _, sheet := range s.Sheets {
		before := earlier[sheet.Name]
		if sheet.Hidden {
			name := fmt.Sprintf("the hidden sheet %q", sheet.Name)
			all = append(all, HiddenPart{Sheet: sheet.Name, Name: name, IsOld: before != nil && before.Hidden})
		}
		lines, err := sheet.findHiddenLines(before)
		if err != nil {
			return nil, err
		}
		all = append(all, lines...)
	}
	return all, nil
}

// A lineText identifies a row by all that is typed in it, and a column by its first text, usually a heading.
type lineText struct {
	isColumn bool
	text     string
}

// eachLine calls fn for each row and each column that has content.
func (s Sheet) eachLine(fn func(number int, l lineText)) error {
	var columns []string
	err := s.Each(func(n int, cells []Cell) (bool, error) {
		var texts []string
		for i, c := range cells {
			if i == len(columns) {
				columns = append(columns, "")
			}
			if c.IsFormula { // its result and its references change unasked
				c.Text = "="
			}
			if c.Text != "" {
				texts, columns[i] = append(texts, c.Text), cmp.Or(columns[i], c.Text)
			}
		}
		if len(texts) > 0 {
			fn(n, lineText{text: strings.Join(texts, "\x00")})
		}
		return true, nil
	})
	for i, text := range columns {
		if text != "" {
			fn(i+1, lineText{true, text})
		}
	}
	return err
}

// eachHiddenLine is like eachLine for the hidden ones. It reads no cells if there are none.
func (s Sheet) eachHiddenLine(fn func(number int, l lineText, isFiltered bool)) error {
	spans, err := s.HiddenLines()
	if err != nil {
		return err
	}
	if len(spans) == 0 {
		return nil
	}
	byKind := map[bool][]HiddenLines{}
	for _, span := range spans {
		byKind[span.AreColumns] = append(byKind[span.AreColumns], span)
	}
	for _, list := range byKind {
		slices.SortFunc(list, func(a, b HiddenLines) int { return a.To - b.To })
	}
	return s.eachLine(func(number int, l lineText) {
		list := byKind[l.isColumn]
		i, _ := slices.BinarySearchFunc(list, number, func(span HiddenLines, n int) int { return span.To - n })
		if i < len(list) && list[i].From <= number {
			fn(number, l, list[i].IsFiltered)
		}
	})
}

// findHiddenLines returns the hidden rows and columns that have content. before is the sheet in an earlier
// version, or nil.
func (s Sheet) findHiddenLines(before *Sheet) (all []HiddenPart, _ error) {
	places := map[lineText][]int{} // in all, of the lines that are not known to be old
	err := s.eachHiddenLine(func(number int, l lineText, isFiltered bool) {
		h := HiddenPart{Sheet: s.Name, Name: s.nameLine(number, l), IsLine: true, IsOld: isFiltered && before != nil}
		if !h.IsOld {
			places[l] = append(places[l], len(all))
		}
		all = append(all, h)
	})
	if err != nil {
		return nil, err
	}
	if before != nil && len(places) > 0 {
		err = before.eachLine(func(_ int, l lineText) {
			if at := places[l]; len(at) > 0 {
				all[at[0]].IsOld, places[l] = true, at[1:]
			}
		})
	}
	return all, err
}

func (s Sheet) nameLine(number int, l lineText) string {
	if l.isColumn {
		return fmt.Sprintf("the hidden column %s of %q", formula.ColumnName(number), s.Name)
	}
	return fmt.Sprintf("the hidden row %d of %q", number, s.Name)
}

// ErrHidden is wrapped when a table would get values that the user of a workbook does not see.
var ErrHidden = problem.New("sheets.hidden", "the table would get hidden values")

// checkVisible fails with ErrHidden if a sheet has a hidden column that its table lacks, or hidden rows.
// A filter's rows count only for a new table.
func (p *Location) checkVisible(s Sheet, opt format.Options) error {
	var names []string
	isNew := !opt.HasColumns && len(opt.Found) == 0
	err := s.eachHiddenLine(func(number int, l lineText, isFiltered bool) {
		isKnown := l.isColumn && number <= len(p.Names) && countKnown(p.Names[number-1:number], opt) > 0
		isRead := l.isColumn || number > p.Header && (opt.LastRow == 0 || number <= opt.LastRow)
		if isRead && (isNew || !isKnown && !isFiltered) {
			names = append(names, s.nameLine(number, l))
		}
	})
	if len(names) > 0 {
		return fmt.Errorf("%w: %s", ErrHidden, ListSome(names))
	}
	return err
}

// ListSome joins the first few names, and counts the others.
func ListSome(names []string) string {
	const most = 5
	if len(names) > most {
		names = append(names[:most:most], fmt.Sprintf("%d more", len(names)-most))
	}
	return strings.Join(names, ", ")
}
