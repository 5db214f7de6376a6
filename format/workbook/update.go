package workbook

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"aergo/format"
	"aergo/format/formula"
	"aergo/internal/lists"
)

// Update holds the changes to a workbook outside its tables.
type Update struct {
	From, To Outline // the file's current outline, and its new outline
	Details  Changes // by their shared addresses
}

// DropCopies returns a workbook without the leftover copies of values that no cell shows, since these may
// include values that have been erased from the table. If its tables are given, the formulas outside them
// lose their results too.
func (f Format) DropCopies(file []byte, tables ...Source) ([]byte, error) {
	b, placed, err := f.openTables(file, tables)
	if err != nil {
		return nil, err
	}
	all := lists.Map(placed, func(p Placement) Patch { return NewPatch(p.Edits, p.Gap.Sheet) })
	b.DropCopies(func(sheet string, column, row int) bool {
		return len(all) == 0 || slices.ContainsFunc(all, func(p Patch) bool { return p.HasCell(sheet, column, row) })
	})
	return b.Bytes()
}

// UpdateResult is a workbook after an Update.
type UpdateResult struct {
	Data        []byte
	TableSheets []string // in the order of the tables
	Notes       []string // messages about details that could not be applied
}

// Update returns a workbook with the changes in u applied: changes to the arrangement of its sheets, rows and
// columns ([Outline]), and to individual properties such as a cell's content ([Detail]). Everything else
// stays as it is.
func (f Format) Update(file []byte, tables []Source, u Update) (out UpdateResult, err error) {
	to := u.To.compile()
	if r := newRearrangement(u.From.compile(), to); r != nil {
		if file, tables, err = f.rearrange(file, tables, r); err != nil {
			return out, err
		}
	}
	b, placed, err := f.openTables(file, tables)
	if err != nil {
		return out, err
	}

	changes, t := Changes{}, to.translator(true)
	var skipped []Address
	for _, a := range u.Details.Addresses() {
		switch at, ok := to.locate(a); {
		case a.IsOutline() || u.To.removes(a):
		case ok:
			changes[at] = t.text(a, u.Details[a])
		default:
			skipped = append(skipped, a)
		}
	}
	skipped = append(skipped, lists.Map(b.SetDetails(placed, changes), to.identify)...)
	// Do not warn about a skipped change that only restores a default, or that concerns a deleted row of the
	// table. Nothing is lost in these cases.
	skipped = slices.DeleteFunc(skipped, func(a Address) bool { return u.Details[a] == "" || a.IsInTable() })
	if len(skipped) > 0 {
		out.Notes = append(out.Notes, fmt.Sprintf("could not apply %d of the shared cells and formats, such as %s = %.80q",
			len(skipped), skipped[0], skipped[0].Describe(u.Details[skipped[0]])))
	}

	out.TableSheets = lists.Map(placed, func(p Placement) string { return p.Gap.Sheet })
	out.Data, err = b.Bytes()
	return out, err
}

// rearrange applies r to the workbook. It returns the new file, and tables updated with the new names of
// their sheets.
func (f Format) rearrange(file []byte, tables []Source, r *Rearrangement) ([]byte, []Source, error) {
	b, err := f.OpenBytes(file)
	if err != nil {
		return nil, nil, err
	}
	names := sheetNames(b.Sheets())
	for _, s := range r.Sheets {
		if s.Name != s.Old && (s.Name != f.SheetName(s.Name) || !IsSheetName(s.Name)) {
			return nil, nil, format.NewError(format.ErrSheet, "%q is not a valid sheet name", s.Name)
		}
		if s.Old != "" && !slices.Contains(names, s.Old) {
			return nil, nil, format.NewError(format.ErrSheet, "there is no sheet %q", s.Old)
		}
	}

	tables = slices.Clone(tables)
	for i := range tables {
		chosen, err := Choose(b.Sheets(), tables[i].Options)
		if err != nil {
			return nil, nil, err
		}
		s := r.Of(names[chosen])
		if s == nil || s.Moves() {
			return nil, nil, format.NewError(format.ErrSheet, "sheet %q holds a table, which this change would move or remove", names[chosen])
		}
		tables[i].Options.Sheet = s.Name
	}
	if err := b.Rearrange(r); err != nil {
		return nil, nil, err
	}
	file, err = b.Bytes()
	return file, tables, err
}

// IsSheetName reports whether spreadsheets accept a name for a sheet.
func IsSheetName(name string) bool {
	return name != "" && !strings.ContainsAny(name, `:\/?*[]`) && name[0] != '\'' && name[len(name)-1] != '\'' &&
		!strings.ContainsFunc(name, unicode.IsControl)
}

// Rearrangement specifies the new list of a workbook's sheets, and how the rows and columns of each sheet
// move.
type Rearrangement struct {
	Sheets []SheetChange // in their new order; unlisted sheets are removed

	pattern *regexp.Regexp
}

// SheetChange describes how a [Rearrangement] names one sheet, and moves its rows and columns.
type SheetChange struct {
	Old, Name     string // Old is empty for a new sheet
	Rows, Columns Shift
}

// Moves reports whether any row or column of the sheet moves or is deleted.
func (s *SheetChange) Moves() bool { return !s.Rows.IsNone() || !s.Columns.IsNone() }

// Deletes reports whether the cell is deleted along with its row or column. A nil s means a removed sheet,
// and deletes every cell.
func (s *SheetChange) Deletes(column, row int) bool {
	return s == nil || s.Columns.Line(column) == 0 || s.Rows.Line(row) == 0
}

// Area returns the new position of the range r. The result is empty if all of its cells are deleted.
func (s *SheetChange) Area(r formula.Ref) formula.Ref {
	r.Top.N, r.Bottom.N = s.Rows.Span(r.Top.N, r.Bottom.N)
	r.Left.N, r.Right.N = s.Columns.Span(r.Left.N, r.Right.N)
	return r
}

// newRearrangement returns the changes that turn one arrangement of a workbook's sheets, rows and columns
// into another, or nil if the two are the same.
func newRearrangement(from, to *sheetMap) *Rearrangement {
	r, changes := &Rearrangement{pattern: refPattern()}, len(from.sheets) != len(to.sheets)
	for i, s := range to.sheets {
		c := SheetChange{Name: s.name}
		if old := from.byID[s.id]; old != nil {
			c.Old, c.Rows, c.Columns = old.name, shiftBetween(&old.rows, &s.rows, MaxRows), shiftBetween(&old.columns, &s.columns, MaxColumns)
		}
		changes = changes || c.Old != c.Name || c.Moves() || from.sheets[i].id != s.id
		r.Sheets = append(r.Sheets, c)
	}
	if !changes {
		return nil
	}
	return r
}

// Of returns the change to the sheet whose old name is old, or nil if the sheet is removed.
func (r *Rearrangement) Of(old string) *SheetChange {
	if i := slices.IndexFunc(r.Sheets, func(s SheetChange) bool { return old != "" && strings.EqualFold(s.Old, old) }); i >= 0 {
		return &r.Sheets[i]
	}
	return nil
}

// Name returns the new name of a sheet.
func (r *Rearrangement) Name(old string) string {
	if s := r.Of(old); s != nil && s.Name != s.Old {
		return s.Name
	}
	return old
}

// Ref returns the text of ref after the rows and columns have moved as r specifies, without its sheet name.
// The argument on is the old name of the sheet that contains the reference.
func (r *Rearrangement) Ref(ref formula.Ref, on string) string {
	if s := r.Of(cmp.Or(ref.Sheet, on)); s != nil {
		ref = s.Area(ref)
	}
	return ref.String()
}

// Formula returns an Excel formula with its references and sheet names adjusted to the changes of sheets,
// rows and columns that r describes. The parameter on is the old name of the sheet that contains the formula.
func (r *Rearrangement) Formula(text, on string) string {
	text = formula.Rewrite(text, func(ref formula.Ref) string { return r.Ref(ref, on) })
	return formula.Replace(text, r.pattern, r.Name, func(_, ref string) string { return ref })
}
