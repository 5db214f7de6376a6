package sheet

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"slices"

	"aergo/internal/lists"
	"aergo/ops/choices"
	"aergo/ops/display"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/ops/resolve"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/value"
)

// Option is one way to resolve a conflict that a merge has left open.
type Option struct {
	Text string `json:"text"`
	// Shown is Text in the display format of the working file. It is empty if that equals Text.
	Shown string `json:"shown,omitempty"`
	By    string `json:"by,omitempty"`
	Of    string `json:"of"` // identifies the option in a Decision
	// Cause says why changes wait for the cell. Only the first option has it, since the others may be
	// refused.
	Cause string `json:"cause,omitempty"`
	Size  string `json:"size,omitempty"` // what choosing it would discard or apply
}

// conflictBytes is about the size of a conflict in memory, without its values.
const conflictBytes = 1 << 10

// openRows returns the table's cells that have undecided merge conflicts, by the IDs of their rows. The
// caller must not change them.
func (g *grid) openRows(ctx context.Context) (map[string][]*explain.OpenRecord, error) {
	d := g.session
	rows, err := remember(g, "conflicts", func() (map[string][]*explain.OpenRecord, int, error) {
		records, err := explain.RecordsAt(ctx, d.ledger, d.head)
		if err != nil {
			return nil, 0, err
		}
		cells, err := explain.GroupsAt(ctx, d.ledger, d.head).Fold(records.Cells)
		rows := map[string][]*explain.OpenRecord{}
		for _, o := range cells {
			if kind, name, tuple, err := rowkey.Split([]byte(o.Row)); err == nil && kind == rowkey.KindRow && name == g.ID() {
				id := hex.EncodeToString(tuple)
				rows[id] = append(rows[id], o)
			}
		}
		return rows, conflictBytes * len(cells), err
	})
	if plumbing.IsLacking(err) {
		return nil, nil
	}
	return rows, err
}

// OpenCells returns the conflicts of a row.
func (d *Session) OpenCells(ctx context.Context, tableName, rowID string) ([]exchange.OpenCell, error) {
	g, err := d.openGrid(ctx, tableName)
	if err != nil {
		return nil, err
	}
	open, err := g.openRows(ctx)
	if err != nil {
		return nil, err
	}
	return explain.Describe(ctx, d.ledger, display.DescribeFormConflict, d.head, open[rowID])
}

// markOpen adds to rows, for each of their unresolved conflicts, the values among which the user can choose.
func (b *windowBuilder) markOpen(ctx context.Context, rows []*Row) error {
	rows = slices.DeleteFunc(slices.Clone(rows), func(row *Row) bool { return b.open[row.ID] == nil })
	if len(rows) == 0 {
		return nil
	}
	// Advice tries the choices out, as the repository's user and by its present rights. The page asks for the
	// same rows again after each edit.
	d, ids := b.session, lists.Map(rows, func(row *Row) string { return row.ID })
	current, _ := d.r.CurrentBranch(ctx) // the adviser reports the error
	name := fmt.Sprintln("advice", current.ID, current.Head, d.r.Opts.Identity, len(d.r.Config().Remotes), d.ledger.Directory.ID, ids)
	advised, err := remember(b.grid, name, func() ([]exchange.OpenCell, int, error) { return b.advise(ctx, ids) })
	if err != nil {
		return err
	}

	for _, row := range rows {
		for i, o := range b.open[row.ID] {
			at := slices.IndexFunc(b.columns, func(c *Column) bool { return !c.Key && c.field == o.Field })
			switch {
			case o.Field == cellmerge.Existence || o.IsHidden && row.Open == nil:
				row.Open = d.cellOptions(advised[i], nil, nil)
			case at >= 0 && !o.IsHidden:
				row.mark(at).Open = d.cellOptions(advised[i], b.columns[at], rowkey.Append(nil, advised[i].Key...))
			}
		}
		advised = advised[len(b.open[row.ID]):]
	}
	return nil
}

// advise describes the conflicts of some rows, with the choices that would be refused.
func (b *windowBuilder) advise(ctx context.Context, ids []string) (_ []exchange.OpenCell, sizeBytes int, _ error) {
	d := b.session
	adviser, err := resolve.NewAdviser(ctx, d.r, d.head.ID.String())
	if err != nil {
		return nil, 0, err
	}
	records := slices.Concat(lists.Map(ids, func(id string) []*explain.OpenRecord { return b.open[id] })...)
	cells, err := explain.Describe(ctx, d.ledger, display.DescribeFormConflict, d.head, records)
	for i := 0; i < len(cells) && err == nil; i++ {
		err = adviser.Advise(ctx, &cells[i])
	}
	return cells, conflictBytes * len(cells), err
}

// cellOptions returns the choices of a conflict that need no typing, starting with the value that the table
// shows. c is nil if the conflict is about the row's existence.
func (d *Session) cellOptions(cell exchange.OpenCell, c *Column, tuple []byte) (out []Option) {
	conflict := choices.Of(cell)
	shown := map[*choices.Side]string{}
	if c != nil {
		values := lists.Map(conflict.Sides, func(side choices.Side) []byte { return side.Value })
		for i, text := range c.formats.Format(tuple).Contrast(values...) {
			shown[&conflict.Sides[i]] = text
		}
	}

	for _, choice := range conflict.Choices {
		o, side := Option{Text: choice.Words, Of: choice.ID, Size: choice.Size}, choice.Side
		if side != nil && side.By != nil {
			o.By = d.ShowName(side.By.Author.Name)
		}
		if choice.Action == choices.Take {
			o.Of = cmp.Or(side.TransactionID(), o.Of) // so that it cannot mean a value that arrives later
			out[0].Cause = cmp.Or(out[0].Cause, side.Cause, display.DescribeRefusal(choice.Refusal))
		}

		if choice.Action == choices.Answer && len(out) == 0 {
			o.Cause = side.Cause
		}

		switch {
		case choice.Refusal != "", choice.Action == choices.SetValue:
			continue
		case slices.Contains([]choices.Action{choices.KeepBoth, choices.ApplyRest, choices.Answer, choices.RunAgain}, choice.Action):
			// Their words tell.
		case side.Content == choices.Change:
			o.Text = describeWaiting(side.Claim, cell, c)
		case c != nil:
			o.Text = c.text(side.Value)
			o.Shown = unlessEqual(shown[side], o.Text)
		case side.Exists:
			o.Text = "Keep the row"
		default:
			o.Text = "Delete the row"
		}
		out = append(out, o)
	}
	if len(out) > 0 && conflict.Kind == choices.NewRows {
		out[0].Cause = cmp.Or(out[0].Cause, conflict.Explanation())
	}
	return out
}

// describeWaiting describes the effect on a cell of a transaction that waits for the conflict to be decided,
// and mentions that the transaction makes other changes too.
func describeWaiting(claim exchange.Claim, cell exchange.OpenCell, c *Column) string {
	for _, op := range claim.Operations {
		at := slices.IndexFunc(op.Fields, func(f value.Field) bool { return f.Name == cell.Field })
		isHere := op.Table == cell.Table && string(rowkey.Append(nil, op.Key...)) == string(rowkey.Append(nil, cell.Key...))
		if c != nil && isHere && at >= 0 && !op.Code.IsDelta() && op.Code != table.Del {
			return c.text(op.Fields[at].Enc) + " (and the other changes made with it)"
		}
	}
	return "Apply the excluded change"
}

// Decision resolves an open conflict in a cell, or in a row if Column is empty.
type Decision struct {
	Row    string `json:"row"`
	Column string `json:"column,omitempty"`
	Of     string `json:"of,omitempty"`   // the Of of the chosen Option
	Text   string `json:"text,omitempty"` // a new value, if Of is empty
	// Formatted is true if Text is in the cell's number format; see [Edit].
	Formatted bool `json:"formatted,omitempty"`
}

// Request converts x, a user's choice of how to resolve a conflict, to a request for the repository's API.
// The API applies that request to the checked out branch.
func (d *Session) Request(ctx context.Context, tableName string, x Decision) (resolve.Request, error) {
	req := resolve.Request{Table: tableName, Field: x.Column}
	if IsReserved(tableName) {
		return req, userErrorf("resolve it with aergo resolve", "table %s is internal and cannot be edited", tableName)
	}
	if b, err := d.r.CurrentBranch(ctx); err != nil || b.ID != d.branchID {
		return req, userErrorf("aergo checkout "+string(d.Branch), "conflicts can be resolved only on the branch that is checked out")
	}
	g, err := d.openGrid(ctx, tableName)
	if err != nil {
		return req, err
	}
	tuple, err := tupleOf(x.Row)
	if err != nil {
		return req, err
	}

	req.Key = keyText(tuple)
	req.Message = fmt.Sprintf("Resolve %s/%s, chosen by %s", tableName, req.Key, d.Who.Name)
	if g.keyless {
		req.Message = fmt.Sprintf("Resolve a row of %s, chosen by %s", tableName, d.Who.Name)
	}
	if x.Of != "" {
		choices.Select(&req, x.Of)
		return req, nil
	}
	req.Field = ""
	req.Set, err = g.parseDecision(ctx, tuple, x)
	return req, err
}

func (g *grid) parseDecision(ctx context.Context, tuple []byte, x Decision) ([]value.Field, error) {
	c, err := g.column(x.Column)
	if err != nil {
		return nil, err
	}
	row, err := g.storedRow(ctx, g.session.head.ID, tuple)
	if err != nil {
		return nil, err
	}

	before, _ := table.Lookup(row, c.field)
	enc, err := c.parse(c.typingFormat(tuple, x.Formatted), x.Text, before)
	return []value.Field{{Name: c.Name, Enc: enc}}, err
}
