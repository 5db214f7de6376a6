package sheet

import (
	"cmp"
	"context"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"aergo/ops/recalc"
	rowkey "aergo/repo/state/key"
	"aergo/table/value"
)

// resultsWait is how long a request waits for the results of formulas. After that the page shows the rows
// without them, and asks again.
const resultsWait = 1500 * time.Millisecond

// formulasWait is how long an edit waits to learn which cells have formulas. Package recalc gives up sooner.
const formulasWait = 20 * time.Second

// readResults completes a request for the formulas of the table's workbook, and makes it.
func (g *grid) readResults(ctx context.Context, req recalc.Request) (*recalc.Table, error) {
	if g.formats.File == nil || !g.formats.File.IsWorkbook {
		return nil, nil
	}
	d := g.session
	req.Reader, req.Rev, req.Table = d.reader, d.head.ID.String(), g.Name
	req.Formats = d.cache.formats.At(d.reader, req.Rev)
	return d.cache.workbooks.Table(ctx, req)
}

// withResults is like newWindowBuilder. It also gets the formulas and drop-down lists of the table's
// workbook, with the user's draft applied, and describes them in the columns.
func (d *Session) withResults(ctx context.Context, tableName string, wantsLists bool) (*windowBuilder, error) {
	b, err := d.newWindowBuilder(ctx, tableName)
	if err != nil {
		return nil, err
	}
	wait := cmp.Or(d.cache.resultsWait, d.resultsWait, resultsWait)
	b.results, err = b.readResults(ctx, recalc.Request{Edits: b.ownEdits(), Wait: wait, WantsLists: wantsLists})
	for _, c := range b.columns {
		c.Formula = b.results.Formula(c.Name)
		if list := b.results.List(c.Name); len(list.Values) > 0 {
			c.List = map[bool]string{true: "only", false: "open"}[list.IsStrict]
		}
	}
	return b, err
}

// ownEdits returns the changes of the user's draft that a workbook could hold, and sets b.newTuples.
func (b *windowBuilder) ownEdits() (edits []recalc.Edit) {
	b.newTuples = map[string][]byte{}
	i := slices.IndexFunc(b.drafts, func(f Draft) bool { return f.Mine })
	if i < 0 {
		return nil
	}

	byRow := func(x, y *Change) int { return strings.Compare(x.Row, y.Row) } // as new rows are shown
	for _, c := range slices.SortedFunc(slices.Values(b.drafts[i].Changes), byRow) {
		if c.Problem != "" || c.Kind == Added && len(c.Cells) == 0 {
			continue
		}
		e := recalc.Edit{Table: c.Table, Tuple: c.tuple, NewTuple: c.newKey}
		switch {
		case c.Kind == Added && c.newKey == nil: // a commit generates the key
			e.NewTuple = rowkey.Append(nil, rowkey.Text("~"+c.Row))
		case c.Kind == Added:
			e.Tuple = nil
		case c.Kind == Changed && c.newKey == nil:
			e.NewTuple = c.tuple
		}
		for _, x := range c.Cells {
			if !x.column.Key {
				e.Fields = append(e.Fields, value.Field{Name: x.Column, Enc: x.value})
			}
		}
		edits = append(edits, e)
		if c.Table == b.Name {
			b.newTuples[c.Row] = e.NewTuple
		}
	}
	return edits
}

// overlayResults puts the computed results of a row into values, and calls found for each cell that has a
// formula.
func (b *windowBuilder) overlayResults(id string, values [][]byte, found func(column int, r recalc.Result)) {
	if b.results == nil {
		return
	}
	tuple := b.newTuples[id]
	if b.mine[id] == nil {
		tuple, _ = hex.DecodeString(id) // the ID of a committed row
	}
	for i, c := range b.columns {
		r := b.results.Result(tuple, c.Name)
		if r.State == recalc.Computed {
			values[i] = r.Value
		}
		if r.State != "" {
			found(i, r)
		}
	}
}

// dropOutdated returns a callback for overlayResults that empties the outdated cells.
func dropOutdated(values [][]byte) func(int, recalc.Result) {
	return func(column int, r recalc.Result) {
		if r.State == recalc.Outdated {
			values[column] = nil
		}
	}
}

// readsResults reports whether a view sorts, filters or searches a column whose stored values are not the
// ones that the sheet shows.
func (b *windowBuilder) readsResults(v View) bool {
	return slices.ContainsFunc(b.columns, func(c *Column) bool {
		isRead := v.Search != "" || v.Sort == c.Name || slices.ContainsFunc(v.Filters, func(f Filter) bool { return f.Column == c.Name })
		return isRead && b.results.Differs(c.Name)
	})
}

// sortByResults returns all rows of a view for which readsResults holds. Outdated results count as empty.
func (b *windowBuilder) sortByResults(ctx context.Context, v View) (*rowOrder, error) {
	s, err := b.newSorter(v)
	if err != nil {
		return nil, err
	}
	s.rowOrder = &rowOrder{}
	decoder, c := b.newRowDecoder(nil), b.Rows(ctx)
	s.overlay = func(tuple []byte, values [][]byte) {
		b.overlayResults(hex.EncodeToString(tuple), values, dropOutdated(values))
	}
	for ok := c.Seek(nil, nil); ok; ok = c.Next() {
		if s.rows, err = s.add(s.rows, decoder, c.Tuple(), c.Stored()); err != nil {
			return nil, err
		}
	}
	slices.SortFunc(s.rows, s.compare)
	s.total = len(s.rows)
	return s.rowOrder, c.Err()
}
