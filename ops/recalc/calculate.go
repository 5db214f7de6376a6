package recalc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"aergo/format/formats"
	"aergo/format/formula"
	"aergo/format/formula/eval"
	"aergo/format/workbook"
	"aergo/internal/lists"
	"aergo/table"
	"aergo/table/derived"
)

// calculate returns the tables of the workbook by their IDs.
func (b *book) calculate(ctx context.Context) (tables map[string]*Table) {
	if b.obstacle != "" {
		return b.withoutWorkbook(b.obstacle)
	}
	defer func() { // no request surrounds this goroutine, so a panic would end the server
		if failure := recover(); failure != nil {
			tables = b.withoutWorkbook(fmt.Sprintf("the calculation has a bug: %v", failure))
		}
	}()
	tables, err := b.calculateWorkbook(ctx)
	if err != nil {
		return b.withoutWorkbook("the workbook cannot be built: " + err.Error())
	}
	return tables
}

// withoutWorkbook returns the tables as far as their records describe them. A record does not notice a change
// in another table, so it vouches for results only if there is no other.
func (b *book) withoutWorkbook(why string) map[string]*Table {
	tables := map[string]*Table{}
	for _, t := range b.tables {
		if t == nil {
			continue
		}
		out := outdatedTable(t.schema, t.record, why)
		tables[t.id], out.isPlain = out, len(out.unknown) == 0
		if len(b.tables) > 1 || len(b.manifest.Tables) > 0 || len(t.rows) == 0 {
			continue
		}

		out.results = map[string]map[string]Result{}
		for name, outdated := range out.unknown {
			c, _ := t.schema.Column(name)
			isSaved := t.savedTest(c.Field())
			out.results[name] = map[string]Result{}
			for _, row := range t.rows {
				if isSaved(row.Row) {
					out.results[name][string(row.Tuple)] = Result{State: Saved}
				} else if !t.record.IsTyped(row.Row, c.Field()) {
					out.results[name][string(row.Tuple)] = outdated
				}
			}
		}
	}
	return tables
}

// savedTest returns a function that reports whether a spreadsheet has calculated a row's field from the
// present rows of the table.
func (t *bookTable) savedTest(field string) func(derived.Row) bool {
	f, ok := t.record.Formula(field)
	if ok && len(f.Ranges) > 0 {
		rows := lists.Map(t.rows, func(row bookRow) derived.Row { return row.Row })
		ok = t.record.FindStale(rows, field).Count == 0
	}
	return func(row derived.Row) bool { return ok && t.record.IsCurrent(row, field) }
}

// formulaColumn is a column of a table that has formulas.
type formulaColumn struct {
	table.Column
	table *Table
	cells []formulaCell // top down
}

type formulaCell struct {
	eval.Place
	tuple []byte
}

func (b *book) calculateWorkbook(ctx context.Context) (map[string]*Table, error) {
	data, err := b.build(ctx)
	if err != nil {
		return nil, err
	}
	kind, err := formats.Workbook(b.format)
	if err != nil {
		return nil, err
	}
	opened, err := kind.OpenBytes(data)
	if err != nil {
		return nil, err
	}
	g, err := readGrid(opened)
	if err != nil {
		return nil, err
	}

	volatile := g.findVolatile()
	tables := map[string]*Table{}
	var columns []formulaColumn
	for _, t := range b.tables {
		out := &Table{formulas: map[string]string{}, unknown: map[string]Result{}}
		out.results, out.differs = map[string]map[string]Result{}, map[string]bool{}
		found, err := t.findFormulas(g, out, volatile)
		if err != nil {
			return nil, err
		}
		out.isPlain = len(found) == 0 && len(t.rows) > 0
		tables[t.id], columns = out, append(columns, found...)
	}

	checker := eval.New(ctx, g, time.Now())
	for _, c := range columns {
		c.check(g, checker)
	}
	e := eval.New(ctx, g, time.Now()) // it remembers nothing from before the checks
	for _, t := range b.tables {
		tables[t.id].lists = t.findLists(g, e)
	}
	for _, c := range columns {
		c.compute(g, e)
	}
	for _, t := range b.tables {
		t.addUnmatched(tables[t.id])
		t.addConstants(g, tables[t.id])
	}
	return tables, nil
}

// addUnmatched marks the stored results for which the workbook has shown no formula, for example because
// their rows were not recognized in it. Otherwise they would pass for typed values.
func (t *bookTable) addUnmatched(out *Table) {
	for _, c := range t.schema.Columns {
		if _, isRecorded := t.record.Formula(c.Field()); !isRecorded {
			continue
		}
		if out.results[c.Name] == nil {
			out.results[c.Name] = map[string]Result{}
		}
		for _, row := range t.rows {
			_, isFound := out.results[c.Name][string(row.Tuple)]
			if !isFound && t.record.IsResult(row.Row, c.Field()) && !t.record.IsCurrent(row.Row, c.Field()) {
				out.results[c.Name][string(row.Tuple)] = Result{State: Outdated, Why: "its formula is not in the workbook"}
				out.differs[c.Name] = true
			}
		}
	}
}

// columnNames returns the names of the table's columns by their numbers on the sheet.
func (t *bookTable) columnNames() map[int]string {
	names := map[int]string{}
	for _, c := range t.file.Rows.Columns() {
		if c.Position >= 0 {
			names[c.Position+1] = c.Name
		}
	}
	return names
}

// rowsInFile returns the table's row for each key of the file. A row that the table lacks is zero.
func (t *bookTable) rowsInFile() []derived.Row {
	byID := make(map[string]derived.Row, len(t.rows))
	for _, row := range t.rows {
		byID[row.ID()] = row.Row
	}
	var inFile []derived.Row
	for tuple := range t.file.Rows.Keys {
		inFile = append(inFile, byID[derived.Row{Tuple: tuple}.ID()])
	}
	return inFile
}

// addConstants marks the cells whose formulas read nothing, such as =3+4. They count as typed values, with
// nothing to compute. But no formula is overwritten, so an edit of such a cell would not reach the workbook.
func (t *bookTable) addConstants(g *grid, out *Table) {
	rows, sheet := t.rowsInFile(), max(g.Sheet(t.file.Options.Sheet), 0)
	for number, name := range t.columnNames() {
		for i, row := range rows {
			c := g.cell(eval.Place{Sheet: sheet, Column: number, Row: t.file.Rows.Line(i)})
			if c == nil || c.formula == "" || formula.Reads(c.formula) || row.Tuple == nil || slices.Contains(t.schema.Key, name) {
				continue
			}
			if out.results[name] == nil {
				out.results[name] = map[string]Result{}
			}
			out.results[name][string(row.Tuple)], out.isPlain = Result{State: Saved}, false
		}
	}
}

// findFormulas returns the table's columns with formulas, and tells g which of their results are up to date.
func (t *bookTable) findFormulas(g *grid, out *Table, volatile formula.CellSet) (columns []formulaColumn, err error) {
	calculations, err := t.file.Calculations()
	if err != nil {
		return nil, err
	}
	inFile, sheet, names := t.rowsInFile(), max(g.Sheet(t.file.Options.Sheet), 0), t.columnNames()
	for number, name := range names {
		i := slices.IndexFunc(calculations, func(c workbook.Calculation) bool { return c.Column == name })
		declared, ok := t.schema.Column(name)
		if i < 0 || !ok || slices.Contains(t.schema.Key, name) {
			continue
		}
		recorded, _ := t.record.Formula(declared.Field())
		isSameFormula := recorded.Digest == calculations[i].Digest // which covers the cells of other tables
		isSaved := t.savedTest(declared.Field())
		c := formulaColumn{Column: declared, table: out}
		for _, index := range t.file.Rows.InputOrder() {
			row, at := inFile[index], eval.Place{Sheet: sheet, Column: number, Row: t.file.Rows.Line(index)}
			if _, hasFormula := calculations[i].Rows[at.Row]; hasFormula && row.Tuple != nil {
				c.cells = append(c.cells, formulaCell{at, row.Tuple})
				g.cell(at).isSaved = isSameFormula && isSaved(row) && !volatile.Has(g.sheets[sheet].Name, number, at.Row)
			}
		}
		if 2*len(c.cells) > len(t.rows) {
			last := c.cells[len(c.cells)-1].Place
			out.formulas[name] = describeFormula(g.cell(last).formula, last.Row, names)
			out.unknown[name] = Result{State: Outdated, Why: "the row cannot be committed as it is"}
		}
		columns = append(columns, c)
	}
	slices.SortFunc(columns, func(a, b formulaColumn) int { return strings.Compare(a.Name, b.Name) })
	return columns, nil
}

// describeFormula returns a formula for people, with the names of columns for the cells of its own row.
func describeFormula(text string, row int, columns map[int]string) string {
	text = formula.ReplaceNames(text, func(n formula.Name) string {
		_, column, _ := strings.Cut(n.Parts, "[#This Row],[")
		return strings.TrimSuffix(column, "]]")
	})
	text = formula.Rewrite(text, func(r formula.Ref) string {
		if name := columns[r.Left.N]; name != "" && r.Sheet == "" && !r.IsRange && r.Top.N == row {
			return name
		}
		return r.String()
	})
	return "=" + cmp.Or(strings.ReplaceAll(text, "_xlfn.", ""), "an array formula")
}

// checkedResults is the number of saved results in a column that the evaluator must reproduce.
const checkedResults = 20

// check refuses the column's formulas if the evaluator disagrees with one of some saved results.
func (c formulaColumn) check(g *grid, e *eval.Evaluator) {
	saved := slices.DeleteFunc(slices.Clone(c.cells), func(at formulaCell) bool { return !g.cell(at.Place).isSaved })
	if len(saved) == len(c.cells) {
		return
	}
	saved = slices.DeleteFunc(saved, func(at formulaCell) bool { return g.cell(at.Place).text == "" })
	for i := 0; i < len(saved); i += len(saved)/checkedResults + 1 {
		v, err := e.Formula(saved[i].Place)
		if err != nil || isSameResult(v, g.cell(saved[i].Place)) {
			continue
		}
		refusal := errors.New("aergo does not get the same results as the spreadsheet for " + c.Name)
		for _, at := range c.cells {
			g.refused[at.Place] = refusal
		}
		return
	}
}

// compute gives the column's table the results of the column.
func (c formulaColumn) compute(g *grid, e *eval.Evaluator) {
	results := make(map[string]Result, len(c.cells))
	for _, at := range c.cells {
		if g.cell(at.Place).isSaved {
			results[string(at.tuple)] = Result{State: Saved}
			continue
		}
		c.table.differs[c.Name] = true
		switch v, err := e.Cell(at.Place); {
		case errors.Is(err, context.DeadlineExceeded):
			results[string(at.tuple)] = Result{State: Outdated, Why: "the workbook takes too long to compute here"}
		case err != nil:
			results[string(at.tuple)] = Result{State: Outdated, Why: err.Error()}
		default:
			earlier := cmp.Or(g.cell(at.Place).text, g.cell(c.cells[0].Place).text) // a new row has none
			results[string(at.tuple)] = Result{State: Computed, Value: encodeResult(v, resultType(c.Type, earlier))}
		}
	}
	c.table.results[c.Name] = results
}
