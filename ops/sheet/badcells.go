package sheet

import (
	"context"
	"errors"
	"slices"
	"strings"

	"aergo/contract/rule"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/largevalue"
	"aergo/table/value"
)

// A BadCell is a cell of a draft that breaks a rule.
type BadCell struct {
	Table  string `json:"table"`
	Row    string `json:"row"`              // Row.ID
	Column string `json:"column,omitempty"` // empty unless one column is at fault
	Reason string `json:"reason"`
}

// A BadCellsError is the refusal of a draft, with the cells that break rules.
type BadCellsError struct {
	error
	Cells []BadCell
}

func (e *BadCellsError) Unwrap() error { return e.error }

// findBadCells adds the bad cells to the refusal of a batch, since signing stops at the first bad row.
func (d *Session) findBadCells(ctx context.Context, changes []*Change, refusal error) error {
	transactions, err := d.transactionsOf(ctx, changes)
	if err != nil {
		return err
	}
	err = d.r.OnBranch(d.Branch).Try(ctx, func(trial *plumbing.Repository) error { return edit.Of(trial).CheckApply(ctx, transactions) })
	return &BadCellsError{refusal, d.listBadCells(changes, transactions, err)}
}

// listBadCells returns the cells for which transactions, one for each change, were refused. A refusal names
// only the first broken rule of a row, so each typed cell is also checked by itself.
func (d *Session) listBadCells(changes []*Change, transactions [][]table.Spec, refusal error) (all []BadCell) {
	refused, rules := map[string]edit.BadRow{}, map[*grid]*rule.Set{}
	if bad, ok := errors.AsType[*edit.BadRowsError](refusal); ok {
		for _, row := range bad.Rows {
			refused[string(row.Key)] = row
		}
	}
	for _, g := range d.grids {
		rules[g] = rule.Of(g.ID(), g.Schema)
	}

	for i, c := range changes {
		g, tx := d.grids[c.Table], transactions[i]
		row, isRefused := refused[string(rowkey.RowFromEncoded(g.ID(), rowkey.Append(nil, tx[len(tx)-1].Key...)))]
		if isRefused {
			all = append(all, BadCell{c.Table, c.Row, g.Schema.NameOf(row.Field), strings.TrimPrefix(row.Reason, g.ID()+": ")})
		}
		for _, x := range c.Cells {
			if r := findBrokenRule(rules[g], x); r != nil && x.column.field != row.Field {
				all = append(all, BadCell{c.Table, c.Row, x.Column, r.Describe(g.Schema) + " does not hold"})
			}
		}
	}
	return all
}

// findBrokenRule returns a rule about a single column that the new value of a cell breaks, or nil.
func findBrokenRule(set *rule.Set, x CellChange) *rule.Rule {
	if set == nil || slices.Contains(set.Schema.Key, x.Column) {
		return nil
	}
	row := largevalue.AppendInputRow(nil, []value.Field{{Name: x.column.field, Enc: x.value}})
	for _, r := range set.Rules {
		alone := rule.Set{Table: set.Table, Rules: []*rule.Rule{r}}
		if slices.Equal(r.Columns, []string{x.column.field}) && !alone.Admits(nil, row) {
			return r
		}
	}
	return nil
}
