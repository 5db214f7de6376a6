package importer

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"aergo/format"
	"aergo/format/workbook"
	"aergo/internal/lists"
	"aergo/ops/importer/change"
	"aergo/ops/query"
	"aergo/table"
	"aergo/table/derived"
)

// The results of a workbook's formulas are not the user's edits, so they are left out of Edits.Changes. They
// therefore never conflict, and are not used to infer from which version of the file the user's edits
// started. PlanResults later decides for each cell which result fits the merged row: the result in the file
// or the result in the table.

// findCalculations reads the formulas of a working file, unless that has been done.
func (e *Edits) findCalculations() (err error) {
	if e.Calculations == nil && e.File.Reading.once == nil {
		e.Calculations, err = e.File.Calculations()
	}
	return err
}

// hasFormula reports whether a cell of the file has one of the formulas in all. column is the file's name for
// the column.
func (f File) hasFormula(all []workbook.Calculation, tuple []byte, column string) bool {
	at := slices.IndexFunc(all, func(c workbook.Calculation) bool { return c.Column == column })
	if at < 0 {
		return false
	}
	i, isThere := f.Rows.Find(tuple)
	if !isThere {
		return false
	}
	_, has := all[at].Rows[f.Rows.Line(i)]
	return has
}

// splitResults divides changes into two lists: changes of cells whose values the user has entered, and
// changes of cells that a formula calculates.
func (e *Edits) splitResults(all change.List) (typed, results change.List) {
	if len(e.Calculations) == 0 {
		return all, nil
	}
	inFile := e.File.Names.Reversed()
	typed = all.Where(func(c *format.Change, f *format.FieldChange) bool {
		if c.Removed || !e.File.hasFormula(e.Calculations, c.Tuple, inFile[f.Name]) {
			return true
		}
		if n := len(results); n == 0 || !bytes.Equal(results[n-1].Tuple, c.Tuple) {
			results = append(results, format.Change{Tuple: c.Tuple})
		}
		last := &results[len(results)-1]
		last.Fields = append(last.Fields, *f)
		return false
	})
	return typed, results
}

// WithoutResults returns changes without the cells in which the file has formulas.
func (e *Edits) WithoutResults(all change.List) change.List {
	typed, _ := e.splitResults(all)
	return typed
}

// SeparateResults returns the user's edits, followed by the formula results as separate changes, which a
// cherry-pick or a stash can leave out. The results in a new row stay in the change that adds the row. The
// results are not separated at all if the table has rules, since a rule may compare a result with its inputs.
// The list is not sorted.
func (e *Edits) SeparateResults(edits, results change.List) change.List {
	if len(results) == 0 || e.Table.Schema.HasRules() {
		return edits.Then(results)
	}
	var ofNewRows, others change.List
	edited := edits.ByKey()
	for _, c := range results {
		if edit := edited[string(c.Tuple)]; edit != nil && edit.Added {
			ofNewRows = append(ofNewRows, c)
		} else {
			others = append(others, c)
		}
	}
	return slices.Concat(edits.Then(ofNewRows), others)
}

// Disputes returns the cells that conflict in m, the result of merging the file's edits with the table's
// changes (the argument theirs). It omits the rows that the file has deleted and in which the table has
// changed only results of formulas.
func (e *Edits) Disputes(m change.MergeResult, theirs change.List) change.Cells {
	if len(e.Calculations) == 0 || len(m.Disputed) == 0 {
		return m.Disputed
	}
	inFile, recalculated := e.File.Names.Reversed(), map[string]bool{}
	before, _ := e.Copy.Calculations() // on an error the rows stay disputed
	for _, c := range theirs {
		isTyped := func(f format.FieldChange) bool { return !e.Copy.hasFormula(before, c.Tuple, inFile[f.Name]) }
		recalculated[change.KeyText(c.Tuple)] = !slices.ContainsFunc(c.Fields, isTyped)
	}
	return slices.DeleteFunc(m.Disputed, func(c change.Cell) bool { return c.Deleted == "file" && recalculated[c.Key] })
}

// FormAge says whether a workbook's formulas, and the cells outside its table, are up to date with the
// version that all clones share.
type FormAge int

const (
	// FormCurrent means that the file has all the changes to its form that the repository stores for all
	// clones.
	FormCurrent FormAge = iota
	// FormBehind means that the file lacks some changes to its form that the repository stores for all
	// clones. The file may also have changes of its own.
	FormBehind
	// FormReverted means that aergo had written changes from the repository into the file, and the user has
	// since saved an older version over it. These changes will be applied to the file again.
	FormReverted
)

// ResultPlan holds the changes that a saved workbook's formula results make to a table, besides the user's
// edits.
type ResultPlan struct {
	Changes change.List    // changes to the table's results, applied after the edits
	Record  [][]table.Spec // transactions that record the inputs of the results
	Notes   []string
	// IsBehind says that some formula results in the table will still differ from the results in the file.
	IsBehind bool
}

// resultPlanner holds the state of PlanResults.
type resultPlanner struct {
	*Edits
	ResultPlan
	record   *derived.Record
	fields   map[string]string // field names, keyed by the table's column names
	formulas []fileFormula
	before   func() ([]workbook.Calculation, error) // returns the formulas of the copy
	noted    map[string]bool                        // columns that have a note
}

// fileFormula is a column of formulas in a file.
type fileFormula struct {
	derived.Formula
	name string       // the column's name in the table
	rows map[int]bool // as in workbook.Calculation
}

// PlanResults returns the changes to a table that come from the calculated results of the formulas in its
// workbook. edits are the changes that the table gets from the user's edits.
func (e *Edits) PlanResults(ctx context.Context, edits change.List, age FormAge) (ResultPlan, error) {
	if err := e.findCalculations(); err != nil || !e.File.IsWorkbook() {
		return ResultPlan{}, err
	}
	if e.File.IsExcerpt() && len(e.Calculations) > 0 { // each row's results count
		whole := *e
		data, err := e.File.Whole()
		if err == nil {
			whole.File, err = e.File.Reread(data)
		}
		if err != nil {
			return ResultPlan{}, err
		}
		whole.Copy, whole.Calculations = whole.File, nil // the copy has the same rows and formulas
		return whole.PlanResults(ctx, edits, age)
	}
	p := &resultPlanner{Edits: e, fields: change.NamesIn(e.Table.Schema).Reversed(), noted: map[string]bool{}}
	p.before = sync.OnceValues(e.Copy.Calculations)
	for _, name := range e.Fresh {
		p.fields[name] = cmp.Or(e.Table.Schema.NewID(name), name)
	}
	var err error
	if p.record, err = e.Table.readRecord(ctx); err != nil {
		return ResultPlan{}, err
	}
	p.formulas = p.formulasOf(e.File, e.Calculations)
	if err := p.updateFormulas(age); err != nil {
		return ResultPlan{}, err
	}
	if len(p.formulas) > 0 {
		err = p.mergeResults(ctx, edits)
	}
	p.Record = p.record.Transactions()
	return p.ResultPlan, err
}

// readRecord returns the stored formulas of the table's calculated columns, with the inputs from which each
// result was calculated.
func (t *Table) readRecord(ctx context.Context) (*derived.Record, error) {
	record := derived.NewRecord(t.Name)
	err := t.from.Rows(ctx, derived.Table, t.rev, func(row query.Row) error {
		record.AddRow(row.Tuple, row.Data)
		return nil
	})
	return record, IgnoreAbsentTable(err)
}

// tableName returns the name that a file's column has in the table, or "" for a key column or a dropped
// column.
func (p *resultPlanner) tableName(f File, column string) string {
	if format.ColumnIndex(f.Rows.Columns(), column) < 0 { // the column was omitted, since its formulas have no results
		return column
	}
	return f.Names[column]
}

// formulasOf returns the formulas of a file, with the file's column names translated to the names of the
// table's fields.
func (p *resultPlanner) formulasOf(file File, all []workbook.Calculation) (formulas []fileFormula) {
	fields := func(columns []string) []string { // "" stands for the key, which every fact includes
		out := lists.Map(columns, func(column string) string { return p.fields[p.tableName(file, column)] })
		slices.Sort(out)
		return slices.Compact(out)
	}
	for _, c := range all {
		name := p.tableName(file, c.Column)
		if p.fields[name] == "" {
			continue
		}
		f := derived.Formula{
			Field: p.fields[name], Inputs: fields(c.Inputs), Ranges: fields(c.Ranges), Digest: c.Digest, IsCommon: 2*len(c.Rows) > file.Rows.Len(),
		}
		formulas = append(formulas, fileFormula{f, name, c.Rows})
	}
	return formulas
}

// updateFormulas stores the file's formulas in p.record. If the file lacks another user's change to a formula
// and has a change of its own, p.record gets both changes. All results of that formula then count as stale
// until a spreadsheet calculates them with both changes.
func (p *resultPlanner) updateFormulas(age FormAge) error {
	fields := p.record.Fields()
	for _, f := range p.formulas {
		if age == FormCurrent {
			p.record.SetFormula(f.Formula)
		}
		fields = slices.DeleteFunc(fields, func(field string) bool { return field == f.Field })
	}
	if age == FormReverted || age == FormCurrent && len(fields) == 0 {
		return nil
	}

	calculations, err := p.before()
	before := p.formulasOf(p.Copy, calculations)
	for _, f := range p.formulas {
		if !slices.ContainsFunc(before, func(old fileFormula) bool { return old.Equal(f.Formula) }) {
			p.record.AddFormula(f.Formula)
		}
	}
	for _, old := range before { // another file of the table may have the other formulas
		if slices.Contains(fields, old.Field) {
			p.record.RemoveFormula(old.Field)
		}
	}
	return err
}

// mergeResults records the input values from which each formula result in the file was calculated. It then
// adds to the plan the file's results that should replace the table's results; see mergeRow.
func (p *resultPlanner) mergeResults(ctx context.Context, edits change.List) error {
	saved := p.fileRows()
	merged, err := p.tableRows(ctx, edits)
	if err != nil {
		return err
	}
	typed, results := p.Edits.Changes.ByKey(), p.Results.ByKey()
	for _, f := range p.formulas {
		p.addFacts(f, saved, typed)
	}

	hasSameRanges := len(saved) == len(merged) && !slices.ContainsFunc(saved, func(row derived.Row) bool {
		return p.lacksRangeChange(row, merged[row.ID()])
	})
	for i, row := range saved {
		if now, ok := merged[row.ID()]; ok {
			p.mergeRow(row, p.File.Rows.Line(i), now, results[string(row.Tuple)], hasSameRanges)
		}
	}
	p.record.Compact(slices.Collect(maps.Values(merged)))
	return nil
}

// addFacts records for each cell of a formula column whether it was saved as a calculated result or as a
// typed value.
func (p *resultPlanner) addFacts(f fileFormula, saved []derived.Row, typed map[string]*format.Change) {
	hasAllResults := true
	for i, row := range saved {
		switch hasResult, hasFormula := f.rows[p.File.Rows.Line(i)]; {
		case hasResult:
			p.record.AddResult(f.Formula, row)
		case hasFormula:
			hasAllResults = false
		// Another workbook with the same table may have a formula in this cell, and aergo writes that
		// formula's result into this workbook as a constant. So a constant counts as typed in by the user
		// only if the user has changed it, or if it is not recorded as a formula's result.
		case change.FieldIn(typed[string(row.Tuple)], f.name) != nil || !p.record.IsResult(row, f.Field):
			p.record.AddTyped(row, f.Field)
		}
	}
	if hasAllResults {
		p.record.AddColumn(f.Formula, saved)
	}
}

// lacksRangeChange reports whether now, a row of the table, differs from saved, the same row in the file, in
// a column that some formula reads across rows. Columns that are themselves calculated are ignored.
func (p *resultPlanner) lacksRangeChange(saved, now derived.Row) bool {
	for _, f := range p.formulas {
		for _, field := range f.Ranges {
			isDerived := slices.ContainsFunc(p.formulas, func(g fileFormula) bool { return g.Field == field })
			if now.Values == nil || !isDerived && !derived.IsSame(saved.Values[field], now.Values[field]) {
				return true
			}
		}
	}
	return false
}

// mergeRow chooses, for each formula, between the file's result and the table's result. saved is the row on
// the given line of the file, and now is the table's row.
//
// If only one of the two results was calculated from the table's current inputs, that result wins. Otherwise
// the file's result wins if it is in recalculated, the results that have changed since the stored copy of the
// file. If both results fit the current inputs, the file's result also wins if the formula reads other rows,
// and these rows are the same in the file and the table (hasSameRanges).
func (p *resultPlanner) mergeRow(saved derived.Row, line int, now derived.Row, recalculated *format.Change, hasSameRanges bool) {
	withResults := derived.Row{Tuple: now.Tuple, Values: maps.Clone(now.Values)} // the row with the file's results
	var differing []fileFormula
	for _, f := range p.formulas {
		if f.rows[line] && !derived.IsSame(saved.Values[f.Field], now.Values[f.Field]) && !p.keepsTyped(f, saved, now) {
			withResults.Values[f.Field] = saved.Values[f.Field]
			differing = append(differing, f)
		}
	}

	differing = slices.DeleteFunc(differing, func(f fileFormula) bool {
		fits, fitted := p.record.IsCurrent(withResults, f.Field), p.record.IsCurrent(now, f.Field)
		if fits != fitted {
			return fitted
		}
		return change.FieldIn(recalculated, f.name) == nil && !(fits && len(f.Ranges) > 0 && hasSameRanges)
	})
	c := format.Change{Tuple: saved.Tuple}
	for _, f := range differing {
		old, result := now.Values[f.Field], saved.Values[f.Field]
		if old != nil && !p.record.IsResult(now, f.Field) && p.record.HasOlderFacts() {
			p.note(f, "%s: row %s now has its formula's result, %q, instead of %q", saved.Tuple, result, old)
		}
		c.Fields = append(c.Fields, format.FieldChange{Name: f.name, Before: old, After: result})
		now.Values[f.Field] = result
	}
	for _, f := range p.formulas {
		p.IsBehind = p.IsBehind || !derived.IsSame(saved.Values[f.Field], now.Values[f.Field])
	}
	if len(c.Fields) > 0 {
		slices.SortFunc(c.Fields, func(a, b format.FieldChange) int { return cmp.Compare(a.Name, b.Name) })
		p.ResultPlan.Changes = append(p.ResultPlan.Changes, c)
	}
}

// keepsTyped reports whether a cell keeps a value that someone has typed over its formula in another
// workbook, although this file still has the formula. Only a user who enters the formula again replaces that
// value.
func (p *resultPlanner) keepsTyped(f fileFormula, saved, now derived.Row) bool {
	if now.Values[f.Field] == nil || !p.record.IsTyped(now, f.Field) {
		return false
	}
	before, err := p.before()
	if err == nil && !p.Copy.hasFormula(before, saved.Tuple, p.Copy.Names.Reversed()[f.name]) && p.Copy.hasRow(saved.Tuple) {
		return false
	}
	p.note(f, "%s: the formula in row %s gives %q, but the table keeps %q, which someone typed over it in another workbook",
		saved.Tuple, saved.Values[f.Field], now.Values[f.Field])
	return true
}

// note adds a note about a cell, unless its column already has a note of that kind. text is a format with
// verbs for the column, the key and two values.
func (p *resultPlanner) note(f fileFormula, text string, tuple, inFile, inTable []byte) {
	if !p.noted[f.Field+text] {
		p.noted[f.Field+text] = true
		note := fmt.Sprintf(text, f.name, change.KeyText(tuple), change.PlainText(inFile), change.PlainText(inTable))
		p.ResultPlan.Notes = append(p.ResultPlan.Notes, note)
	}
}

// fileRows returns the rows of the file, ascending.
func (p *resultPlanner) fileRows() (rows []derived.Row) {
	_ = p.File.Rows.Each(func(_ int, tuple, data []byte) error { // cannot fail: Sort has already read the rows
		row := derived.Row{Tuple: bytes.Clone(tuple), Values: map[string][]byte{}}
		for name, enc := range table.Fields(bytes.Clone(data)) {
			if field := p.fields[p.File.Names[string(name)]]; field != "" {
				row.Values[field] = p.File.plainValue(string(name), shownValue(enc))
			}
		}
		rows = append(rows, row)
		return nil
	})
	return rows
}

// tableRows returns the rows that the table has after some edits, by ID.
func (p *resultPlanner) tableRows(ctx context.Context, edits change.List) (map[string]derived.Row, error) {
	rows := map[string]derived.Row{}
	err := p.Table.from.Rows(ctx, p.Table.Name, p.Table.rev, func(r query.Row) error {
		row := derived.Row{Tuple: bytes.Clone(r.Tuple), Values: map[string][]byte{}}
		for name, enc := range table.Fields(bytes.Clone(r.Data)) {
			if field := p.fields[string(name)]; field != "" {
				row.Values[field] = shownValue(enc)
			}
		}
		rows[row.ID()] = row
		return nil
	})
	for _, c := range edits {
		id := derived.Row{Tuple: c.Tuple}.ID()
		if c.Removed {
			delete(rows, id)
			continue
		}
		if _, ok := rows[id]; !ok {
			rows[id] = derived.Row{Tuple: c.Tuple, Values: map[string][]byte{}}
		}
		for _, f := range c.Fields {
			rows[id].Values[p.fields[f.Name]] = f.After
		}
	}
	return rows, err
}
