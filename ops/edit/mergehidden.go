package edit

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/internal/hint"
	"aergo/repo/editions"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/value"
)

// Dropping a column conflicts with the other side's new values in it. But the edition looks for those only in
// shown rows, and so misses a row that is hidden while its deletion is in conflict.

// checkHiddenRows refuses a merge that drops a column without a conflict, although a hidden row has a value
// in it that the dropping side has not seen.
func (m *mergeJob) checkHiddenRows(ctx context.Context, merged branch.Block) error {
	if m.choosesSide() || !editions.Of(m.ledger.Edition).SchemaCells {
		return nil
	}
	l, sides := WithWriter(m.ledger, m.writer), [...]branch.Block{m.plan.Target, m.plan.Source}
	for i, where := range [...]string{string(m.target.Name), "the other side"} {
		d := hiddenDrops{own: l.State(sides[i]), merged: l.State(merged), where: where}
		for _, b := range append(slices.Clone(m.plan.Bases), sides[1-i]) {
			d.seen = append(d.seen, l.State(b))
		}
		if err := d.check(ctx); err != nil {
			return err
		}
	}
	return nil
}

// hiddenDrops searches the hidden rows of one side of a merge.
type hiddenDrops struct {
	own, merged state.Tree
	seen        []state.Tree // the states that the other side knows
	where       string
}

func (d hiddenDrops) check(ctx context.Context) error {
	if anyOpen, err := conflicts.AnyOpen(ctx, d.own); err != nil || !anyOpen {
		return err
	}
	schemas := state.Span{From: []byte{byte(rowkey.KindSchema)}, To: []byte{byte(rowkey.KindSchema) + 1}}
	return state.DiffWithin(ctx, d.own, d.merged, schemas, func(k, before, after []byte) error {
		open, err := conflicts.Cells(ctx, d.merged, string(k))
		if err != nil {
			return err
		}
		_, id, _, _ := rowkey.Split(k)
		old, now := table.ReadStoredSchema(before), table.ReadStoredSchema(after)
		for _, field := range old.ColumnIDs() {
			was, _ := old.Column(field)
			if is, _ := now.Column(field); was.Dropped || !is.Dropped || open[table.DroppedPart.Field(field)] != nil {
				continue
			}
			hasValue, err := d.hasUnseenValue(ctx, id, field)
			if err != nil {
				return err
			}
			if hasValue {
				return hint.With(fmt.Errorf("merge: %w: column %s of %s was dropped, but has a new value in a row whose deletion is in conflict on %s",
					ErrConflict, was.Name, cmp.Or(old.Name(), id), d.where), "run aergo resolve on "+d.where+", and merge again")
			}
		}
		return nil
	})
}

func (d hiddenDrops) hasUnseenValue(ctx context.Context, tableID, field string) (bool, error) {
	rows, err := conflicts.OpenRows(ctx, d.own)
	if err != nil {
		return false, err
	}
	for _, k := range rows {
		if !strings.HasPrefix(k, string(rowkey.TablePrefix(tableID))) {
			continue
		}
		var versions []cellmerge.Row
		for _, tree := range append([]state.Tree{d.own, d.merged}, d.seen...) {
			row, err := conflicts.Row(ctx, tree, k)
			if err != nil {
				return false, err
			}
			versions = append(versions, row)
		}
		own, merged, v := versions[0], versions[1], versions[0].Cell(field).Shown()
		has := func(r cellmerge.Row) bool { return r.Cell(field).Has(v) }
		if own.IsHidden() && v != nil && value.KindOf(v) != value.KindNull && has(merged) && !slices.ContainsFunc(versions[2:], has) {
			return true, nil
		}
	}
	return false, nil
}
