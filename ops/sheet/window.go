package sheet

import (
	"context"
	"encoding/hex"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"aergo/ops/draft"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/ops/recalc"
	"aergo/repo/object"
	"aergo/table/value"
)

// Request asks for some rows of a sheet.
type Request struct {
	Table string
	View
	// Only, if not empty, replaces the view: "pending" selects the rows that drafts change, and "conflicts"
	// the rows with unresolved conflicts.
	Only        string
	From, Count int
	Held        []HeldRow // ignored in a table of more than maxFileOrderRows
}

// Window is a range of a sheet's rows: the table at the head, with the user's draft applied.
type Window struct {
	Table     string      `json:"table"`
	TableID   string      `json:"table_id"`
	Block     object.Hash `json:"block"`
	Columns   []*Column   `json:"columns"`
	Total     int         `json:"total"` // rows in the view; the draft's new rows come last
	Rows      []*Row      `json:"rows"`
	Pending   []Tally     `json:"pending"`   // rows per draft, counted over all tables
	Conflicts int         `json:"conflicts"` // unresolved conflicts in this table
	// IsCalculating is set while formulas are being computed. Their results are outdated until then.
	IsCalculating bool `json:"calculating,omitempty"`
}

// Tally counts the changed rows in one user's draft.
type Tally struct {
	Name string `json:"name"`
	Mine bool   `json:"mine,omitempty"`
	Rows int    `json:"rows"`
}

// Row is a row of a sheet.
type Row struct {
	ID         string        `json:"id"`            // the encoded key in hex, or the draft's ID for a new row
	Key        string        `json:"key,omitempty"` // the key in text form
	Cells      []string      `json:"cells"`
	Shown      []string      `json:"shown,omitempty"`       // see display.Format; nil if it equals Cells
	Exact      []string      `json:"exact,omitempty"`       // nil if it equals Shown
	Marks      map[int]*Mark `json:"marks,omitempty"`       // by column
	Kind       Kind          `json:"kind,omitempty"`        // the draft's change to the row
	Problem    Problem       `json:"problem,omitempty"`     // why that change cannot be committed
	Deleter    string        `json:"deleter,omitempty"`     // another user whose draft deletes the row
	Hidden     bool          `json:"hidden,omitempty"`      // a merge deleted the row, and that is in conflict
	Open       []Option      `json:"open,omitempty"`        // options for a conflict about the row's existence
	RemovesKey bool          `json:"removes_key,omitempty"` // see Change
	// NewID is the ID that the row has after a commit, if the draft gives it a key.
	NewID string `json:"new_id,omitempty"`
	// Dates has the cells of date columns in ISO 8601, by column, where Cells has another notation.
	Dates map[int]string `json:"dates,omitempty"`
	// Names has the titles of the rows that the cells refer to, by column.
	Names map[int]string `json:"names,omitempty"`
}

// Mark holds the annotations of a cell.
type Mark struct {
	Was      *string      `json:"was,omitempty"`       // the committed value, if the draft changes it
	WasShown string       `json:"was_shown,omitempty"` // see CellChange
	Clash    bool         `json:"clash,omitempty"`     // see CellChange
	Both     string       `json:"both,omitempty"`      // see CellChange
	IsText   bool         `json:"text,omitempty"`      // the draft has a text where the column has another type
	Cut      bool         `json:"cut,omitempty"`       // the text is truncated
	Others   []Other      `json:"others,omitempty"`    // edits in other users' drafts
	Open     []Option     `json:"open,omitempty"`      // options for an open merge conflict
	Formula  recalc.State `json:"formula,omitempty"`   // set for the result of a formula
	Why      string       `json:"why,omitempty"`       // why that result is outdated
}

// Other is another user's uncommitted edit of a cell.
type Other struct {
	Name  string `json:"name"`
	Text  string `json:"text"`
	Shown string `json:"shown,omitempty"` // Text as the file shows it, if that differs
}

func (r *Row) mark(column int) *Mark {
	if r.Marks == nil {
		r.Marks = map[int]*Mark{}
	}
	if r.Marks[column] == nil {
		r.Marks[column] = &Mark{}
	}
	return r.Marks[column]
}

// Once the texts in a [Window], a range of a sheet's rows, exceed windowBytes in total, further texts are
// truncated to cutBytes each.
const windowBytes, cutBytes = 4 << 20, 400

// windowBuilder makes the rows of one [Window], the part of a sheet that the browser has requested.
type windowBuilder struct {
	*grid
	mine      map[string]*Change // the user's changes, by row ID
	others    map[string][]authoredChange
	open      map[string][]*explain.OpenRecord
	tail      []string // IDs of the rows that follow the committed rows
	drafts    []Draft
	newTuples map[string][]byte // the keys that the user's rows have in the workbook, by row ID
	textBytes int               // bytes of cell text so far
}

type authoredChange struct {
	name string
	*Change
}

// Window returns rows of a sheet by position. Unless the request has a [View] that filters or sorts the rows,
// the cost is proportional to the number of rows returned plus the number of rows in drafts.
func (d *Session) Window(ctx context.Context, req Request) (Window, error) {
	if req.From < 0 || req.Count < 0 || req.Count > MaxRows {
		return Window{}, userError{plumbing.ErrTooLarge, fmt.Sprintf("a request can return at most %d rows", MaxRows), "lower the limit"}
	}
	p, err := d.withResults(ctx, req.Table, false)
	if err != nil {
		return Window{}, err
	}

	g := p.grid
	w := Window{Table: g.Name, TableID: g.ID(), Block: d.head.ID, Columns: g.columns, Rows: []*Row{}, Pending: []Tally{}}
	for _, id := range p.conflicts() {
		w.Conflicts += max(len(p.open[id]), 1) // as their list counts them; a row of the draft counts once
	}
	for _, f := range p.drafts {
		w.Pending = append(w.Pending, Tally{f.Name, f.Mine, len(f.Changes)})
	}
	w.IsCalculating = g.results != nil && g.results.IsPending
	numbers, err := g.findSeries(ctx, p.drafts)
	if err != nil {
		return w, err
	}
	if numbers != nil {
		g.numberedColumn().Next = numbers.next()
	}

	ids, inHead, err := p.selectRows(ctx, req)
	if err != nil {
		return w, err
	}
	w.Total = inHead + len(p.tail)
	for i := max(req.From, inHead); i < w.Total && len(ids) < req.Count; i++ {
		ids = append(ids, p.tail[i-inHead])
	}

	for _, id := range ids {
		row, err := p.buildRow(ctx, id)
		if err != nil {
			return w, err
		}
		w.Rows = append(w.Rows, row)
	}
	return w, p.markOpen(ctx, w.Rows)
}

// Keys returns the encoded keys of the committed rows in a view, in its order, and their formulas' results.
func (d *Session) Keys(ctx context.Context, tableName string, v View, limit int) (tuples [][]byte, _ *recalc.Table, err error) {
	d.resultsWait = formulasWait // a file cannot ask again
	b, ids, err := d.selectAll(ctx, Request{Table: tableName, View: v, Count: limit})
	if err != nil {
		return nil, nil, err
	}
	for _, id := range ids {
		if tuple, err := tupleOf(id); err == nil && !slices.Contains(b.tail, id) {
			tuples = append(tuples, tuple)
		}
	}
	return tuples, b.results, nil
}

// selectAll returns the IDs of the first req.Count committed rows of a view, followed by the other rows that
// a sheet shows.
func (d *Session) selectAll(ctx context.Context, req Request) (*windowBuilder, []string, error) {
	b, err := d.withResults(ctx, req.Table, false)
	if err != nil {
		return nil, nil, err
	}
	ids, _, err := b.selectRows(ctx, req)
	return b, append(ids, b.tail...), err
}

// newWindowBuilder loads the drafts and open conflicts of a table.
func (d *Session) newWindowBuilder(ctx context.Context, tableName string) (*windowBuilder, error) {
	g, err := d.openGrid(ctx, tableName)
	if err != nil {
		return nil, err
	}
	drafts, err := d.Drafts(ctx)
	if err != nil {
		return nil, err
	}
	g.fileOrder, err = remember(g, "file order", func() (fileOrder, int, error) { return g.readFileOrder(ctx) })
	if err != nil && !plumbing.IsLacking(err) {
		return nil, err
	}
	p := &windowBuilder{grid: g, drafts: drafts, mine: map[string]*Change{}, others: map[string][]authoredChange{}}
	if p.open, err = g.openRows(ctx); err != nil {
		return nil, err
	}

	for _, id := range slices.Sorted(maps.Keys(p.open)) {
		if p.open[id][0].IsHidden {
			p.tail = append(p.tail, id)
		}
	}

	for _, f := range drafts {
		for _, c := range f.Changes {
			switch {
			case c.Table != g.Name:
			case f.Mine:
				p.mine[c.Row] = c
			case c.Kind != Added && c.Problem != Gone:
				p.others[c.Row] = append(p.others[c.Row], authoredChange{f.Name, c})
			}
		}
	}

	for _, id := range slices.Sorted(maps.Keys(p.mine)) {
		if c := p.mine[id]; c.Kind == Added || c.Problem == Gone && p.open[id] == nil {
			p.tail = append(p.tail, id)
		}
	}
	return p, nil
}

// conflicts returns the IDs of the rows that have an open merge conflict, or an edit that the user must
// review before a commit (see [Change.IsBlocked]).
func (b *windowBuilder) conflicts() []string {
	ids := slices.Collect(maps.Keys(b.open))
	for id, c := range b.mine {
		if c.IsBlocked() && b.open[id] == nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// selectRows returns the IDs of the committed rows in the range that req asks for, and the number of
// committed rows in the whole view. It also completes b.tail, the rows that are listed after the committed
// rows.
func (b *windowBuilder) selectRows(ctx context.Context, req Request) (ids []string, inHead int, err error) {
	switch req.Only {
	case "":
	case "conflicts":
		b.tail = slices.Sorted(slices.Values(b.conflicts()))
		return nil, 0, nil
	case "pending":
		b.tail = slices.AppendSeq(slices.Collect(maps.Keys(b.mine)), maps.Keys(b.others))
		b.tail = slices.Compact(slices.Sorted(slices.Values(b.tail)))
		return nil, 0, nil
	default:
		return nil, 0, userErrorf("use pending or conflicts", "unknown value %.40q for only", req.Only)
	}
	isRearranged, err := b.isRearranged(ctx, req)
	if err != nil {
		return nil, 0, err
	}
	var o *rowOrder
	switch {
	case isRearranged && b.readsResults(req.View):
		o, err = b.sortByResults(ctx, req.View)
	case isRearranged:
		o, err = b.sortedRows(ctx, req.View, maxFileOrderRows)
	case b.showsAllByKey(req.View):
		return b.selectByKey(ctx, req)
	default:
		req.Held = nil
		o, err = b.sortedRows(ctx, req.View, min(req.From, math.MaxInt-req.Count)+req.Count)
	}
	if err == nil && isRearranged {
		o, err = b.holdRows(ctx, o, req.Held)
	}
	if err != nil {
		return nil, 0, err
	}
	for i := req.From; i < len(o.rows) && len(ids) < req.Count; i++ {
		ids = append(ids, hex.EncodeToString(o.tuple(o.rows[i])))
	}
	return ids, o.total, b.addEditedMatches(req.View, req.Held)
}

// isRearranged reports whether the rows of a request are not simply in the order of their stored values.
func (b *windowBuilder) isRearranged(ctx context.Context, req Request) (bool, error) {
	if len(req.Held) == 0 && !b.readsResults(req.View) {
		return false, nil
	}
	count, err := b.Count(ctx, nil, nil)
	return count <= maxFileOrderRows, err
}

// selectByKey implements selectRows for a view of all rows in key order. It reads no row before the requested
// range.
func (b *windowBuilder) selectByKey(ctx context.Context, req Request) (ids []string, inHead int, err error) {
	count, err := b.Count(ctx, nil, nil)
	if err != nil || uint64(req.From) >= count {
		return nil, int(count), err
	}
	tree, prefix := b.tree()
	first, err := tree.KeyAfter(ctx, prefix, uint64(req.From))
	if err != nil {
		return nil, 0, err
	}

	c := b.Rows(ctx)
	for ok := c.Seek(first[len(prefix):], nil); ok && len(ids) < req.Count; ok = c.Next() {
		ids = append(ids, hex.EncodeToString(c.Tuple()))
	}
	return ids, int(count), c.Err()
}

// addEditedMatches finds the rows that pass the filter of the [View] v only because of the user's edits. It
// adds them to b.tail, the rows that are shown after the committed rows.
func (b *windowBuilder) addEditedMatches(v View, held []HeldRow) error {
	ch, err := b.newRowFilter(v)
	if err != nil {
		return err
	}

	var found []string
	for id, c := range b.mine {
		if c.Kind != Changed || c.Problem != "" || slices.ContainsFunc(held, func(h HeldRow) bool { return h.Row == id }) {
			continue
		}
		values, err := b.values(c.tuple, c.stored)
		if err != nil {
			return err
		}
		if b.readsResults(v) {
			b.overlayResults(id, values, dropOutdated(values))
		}
		if !ch.matches(c.tuple, values) && ch.matches(c.tuple, b.overlay(values, c)) {
			found = append(found, id)
		}
	}
	slices.Sort(found)
	b.tail = append(found, b.tail...)
	return nil
}

// overlay replaces elements of values, the cells of a row, with the new values in the draft's [Change] c, and
// returns values.
func (b *windowBuilder) overlay(values [][]byte, c *Change) [][]byte {
	for _, x := range c.Cells {
		values[slices.Index(b.columns, x.column)] = x.value
	}
	return values
}

func (b *windowBuilder) buildRow(ctx context.Context, id string) (*Row, error) {
	row, values, err := b.committedRow(ctx, id)
	if err != nil {
		return nil, err
	}

	row.Dates, row.Names = map[int]string{}, map[int]string{}
	if c := b.mine[id]; c != nil {
		row.Kind, row.Problem, values = c.Kind, c.Problem, b.overlay(values, c)
		row.NewID, row.RemovesKey = hex.EncodeToString(c.newKey), c.RemovesKey
		for _, x := range c.Cells {
			m := row.mark(slices.Index(b.columns, x.column))
			m.Was, m.WasShown, m.Clash, m.Both = &x.Was, x.WasShown, x.Clash, x.Both
			_, isDuration := x.column.formats.Format(nil).Number.ReadDuration(x.Now)
			m.IsText = !isDuration && x.column.declared.Type.IsException(x.value)
		}
	}
	for _, c := range b.others[id] {
		if c.Kind == Deleted {
			row.Deleter = c.name
		}
		for _, x := range c.Cells {
			m := row.mark(slices.Index(b.columns, x.column))
			m.Others = append(m.Others, Other{c.name, x.Now, x.NowShown})
		}
	}

	b.overlayResults(id, values, func(column int, r recalc.Result) { row.mark(column).Formula, row.mark(column).Why = r.State, r.Why })

	for i, c := range b.columns {
		text := c.text(values[i])
		b.textBytes += len(text)
		if !isTypable(values[i]) || b.textBytes > windowBytes && len(text) > cutBytes {
			text, row.mark(i).Cut = strings.ToValidUTF8(text[:min(len(text), cutBytes)], "")+"…", true
		}
		row.Cells = append(row.Cells, text)
		if iso, _ := value.AsText(values[i]); c.declared.Type.IsDate() && string(iso) != text {
			row.Dates[i] = string(iso)
		}
	}
	b.formatCells(row, values)
	return row, b.nameReferences(ctx, row, values)
}

// formatCells sets two texts for each cell of a row: the value as its number format displays it (Row.Shown),
// and the same without rounding (Row.Exact). It leaves Shown unset if it equals the unformatted texts, and
// Exact if it equals the displayed texts.
func (b *windowBuilder) formatCells(row *Row, values [][]byte) {
	tuple, _ := hex.DecodeString(row.ID) // a new row's ID is not a key
	shown, exact := slices.Clone(row.Cells), slices.Clone(row.Cells)
	for i, c := range b.columns {
		f := c.formats.Format(tuple)
		isCut := row.Marks[i] != nil && row.Marks[i].Cut
		if !f.IsPlain() && !isCut {
			shown[i], exact[i] = f.Shown(values[i]), f.Exact(values[i])
		}
	}
	if !slices.Equal(shown, row.Cells) {
		row.Shown = shown
	}
	if !slices.Equal(exact, shown) {
		row.Exact = exact
	}
}

// committedRow returns a row with only its ID, Key and Hidden, and its values without the draft applied.
func (b *windowBuilder) committedRow(ctx context.Context, id string) (*Row, [][]byte, error) {
	if strings.HasPrefix(id, draft.NewPrefix) {
		return &Row{ID: id}, make([][]byte, len(b.columns)), nil
	}
	tuple, err := tupleOf(id)
	if err != nil {
		return nil, nil, err
	}
	stored, err := b.storedRow(ctx, b.session.head.ID, tuple)
	if err != nil {
		return nil, nil, err
	}

	row := &Row{ID: id, Key: keyText(tuple)}
	if open := b.open[id]; stored == nil && open != nil {
		stored, row.Hidden = open[0].Fields, true
	} else if c := b.mine[id]; stored == nil && c != nil {
		stored = c.stored
	}
	values, err := b.values(tuple, stored)
	return row, values, err
}
