package recalc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"aergo/format/formula"
	"aergo/format/formula/eval"
	"aergo/internal/lists"
	"aergo/table/derived"
)

// calculate returns the tables of the workbook by their IDs, and a model for the next call if there is one.
// It uses up last, which is such a model or nil.
func (b *book) calculate(ctx context.Context, last *model) (tables map[string]*Table, m *model) {
	if b.obstacle != "" {
		return b.withoutWorkbook(b.obstacle), nil
	}
	defer func() { // no request surrounds this goroutine, so a panic would end the server
		if failure := recover(); failure != nil {
			tables, m = b.withoutWorkbook(fmt.Sprintf("the calculation has a bug: %v", failure)), nil
		}
	}()

	var err error
	m = last
	if m == nil || !m.fits(b) {
		m, err = b.with((*bookTable).dropValues).newModel(ctx)
	}
	if err == nil {
		tables, err = m.update(ctx, b)
	}
	if err != nil { // let the workbook store the values itself
		if m, err = b.newModel(ctx); err == nil {
			tables, err = m.update(ctx, b)
		}
	}
	if err != nil {
		return b.withoutWorkbook("the workbook cannot be built: " + err.Error()), nil
	}
	if ctx.Err() != nil { // some results are missing
		return tables, nil
	}
	return tables, m
}

// withoutWorkbook returns the tables as far as their records describe them. A record does not notice a change
// in another table, so it vouches for results only if there is no other.
func (b *book) withoutWorkbook(why string) map[string]*Table {
	tables := map[string]*Table{}
	for _, t := range b.present() {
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
	record := t.record
	f, ok := record.Formula(field)
	if ok && len(f.Ranges) > 0 {
		rows := lists.Map(t.rows, func(row bookRow) derived.Row { return row.Row })
		ok = record.FindStale(rows, field).Count == 0
	}
	return func(row derived.Row) bool { return ok && record.IsCurrent(row, field) }
}

// update gives the model the rows of b, computes the results that this may have changed, and returns all
// tables by their IDs. After an error the model is useless.
func (m *model) update(ctx context.Context, b *book) (map[string]*Table, error) {
	for i, now := range b.present() {
		m.tables[i].setRows(now)
	}
	for _, t := range m.tables {
		if err := t.findDue(); err != nil {
			return nil, err
		}
	}

	hadRefusals := len(m.refused) > 0
	clear(m.refused)
	checker := eval.New(ctx, m.grid, time.Now())
	for _, c := range m.columns {
		if len(c.due) > 0 || hadRefusals {
			c.check(checker)
		}
	}
	if hadRefusals || len(m.refused) > 0 { // any formula may read a refused one
		for _, c := range m.columns {
			c.forget(c.table.topDown)
		}
	}

	e := eval.New(ctx, m.grid, time.Now()) // it remembers nothing from before the checks
	tables := map[string]*Table{}
	for _, t := range m.tables {
		out := t.blank
		out.results, out.differs = map[string]map[string]Result{}, map[string]bool{}
		for _, c := range t.columns {
			c.compute(e, &out)
		}
		tables[t.id], out.lists = &out, t.findLists(m.grid, e)
	}
	if m.hasGuessed {
		return nil, errors.New("a result depends on how a value is stored")
	}
	return tables, nil
}

// findDue forgets the results that the last setRows of all tables may have changed. Those are the results in
// a changed row, and all results of a column that reads a changed column in other rows.
func (t *sheetTable) findDue() error {
	if slices.ContainsFunc(t.columns, (*column).readsOtherChange) { // the digests cover those cells
		if err := t.traceColumns(); err != nil {
			return err
		}
	}
	for _, c := range t.columns {
		read := slices.Concat(c.trace.Ranges, c.trace.Inputs, []string{c.Name})
		readsChange := len(c.trace.Ranges) > 0 && slices.ContainsFunc(read, func(name string) bool { return t.changed[name] })
		if c.isSaved != nil && !readsChange && !c.readsOtherChange() {
			c.forget(t.changedRows)
			continue
		}
		c.isSaved = func(derived.Row) bool { return false }
		if recorded, _ := t.record.Formula(c.Field()); recorded.Digest == c.trace.Digest && !c.trace.IsVolatile {
			c.isSaved = t.savedTest(c.Field())
		}
		c.forget(t.topDown)
	}
	return nil
}

// readsOtherChange reports whether the formulas read a column of another table that setRows has changed.
func (c *column) readsOtherChange() bool {
	return slices.ContainsFunc(c.table.model.columns, func(other *column) bool {
		t := other.table
		hasIt := func(r formula.Ref) bool {
			return r.Sheet == t.model.sheets[t.at.Sheet].Name && r.HasColumn(other.number)
		}
		return t != c.table && t.changed[other.Name] && slices.ContainsFunc(c.trace.Outside, hasIt)
	})
}

// forget makes the results of some rows due, and finds out which of them are saved.
func (c *column) forget(rows []*placedRow) {
	c.due = rows
	for _, row := range rows {
		if c.hasFormula(row) {
			c.cell(row).computed, c.cell(row).isSaved = nil, c.isSaved(row.Row)
		}
	}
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
func (c *column) check(e *eval.Evaluator) {
	if !slices.ContainsFunc(c.rows, func(row *placedRow) bool { return !c.cell(row).isSaved }) {
		return
	}
	saved := slices.DeleteFunc(slices.Clone(c.rows), func(row *placedRow) bool { return !c.cell(row).isSaved || c.cell(row).Text == "" })
	for i := 0; i < len(saved); i += len(saved)/checkedResults + 1 {
		v, err := e.Formula(c.place(saved[i]))
		if err != nil || isSameResult(v, c.cell(saved[i])) {
			continue
		}
		refusal := errors.New("aergo does not get the same results as the spreadsheet for " + c.Name)
		for _, row := range c.rows {
			c.table.model.refused[c.place(row)] = refusal
		}
		return
	}
}

// compute computes the results that are due, and gives out all results of the column.
func (c *column) compute(e *eval.Evaluator, out *Table) {
	t := c.table
	if len(c.due) > 0 {
		c.results = maps.Clone(c.results) // an earlier Table has the map
	}
	_, isRecorded := t.record.Formula(c.Field())
	for _, row := range c.due {
		switch {
		case c.hasFormula(row) && !c.cell(row).isSaved:
			c.results[string(row.Tuple)] = c.evaluate(e, row)
		case c.hasAnyFormula(row):
			c.results[string(row.Tuple)] = Result{State: Saved}
		case isRecorded && t.record.IsResult(row.Row, c.Field()) && !t.record.IsCurrent(row.Row, c.Field()):
			// The workbook may not have recognized the row. Its result must not pass for a typed value.
			c.results[string(row.Tuple)] = Result{State: Outdated, Why: "its formula is not in the workbook"}
		default:
			delete(c.results, string(row.Tuple))
		}
	}

	out.results[c.Name] = c.results
	for _, r := range c.results {
		if r.State != Saved {
			out.differs[c.Name] = true
			return
		}
	}
}

// evaluate returns the result of the column's formula in a row.
func (c *column) evaluate(e *eval.Evaluator, row *placedRow) Result {
	v, err := e.Cell(c.place(row))
	if errors.Is(err, context.DeadlineExceeded) {
		return Result{State: Outdated, Why: "the workbook takes too long to compute here"}
	}
	if err != nil {
		return Result{State: Outdated, Why: err.Error()}
	}
	c.cell(row).computed = &v
	earlier := cmp.Or(c.cell(row).Text, c.cell(c.rows[0]).Text) // a new row has none
	return Result{State: Computed, Value: encodeResult(v, resultType(c.Type, earlier))}
}
