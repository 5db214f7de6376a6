package explain

import (
	"bytes"
	"context"
	"slices"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/ops/exchange"
	"aergo/ops/query"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// Discarded maps each transaction that a merge discards to the tables in which it loses something.
type Discarded map[exchange.TxID][]string

func (d Discarded) add(tx exchange.TxID, name string) {
	tables := d[tx]
	if name != "" && !slices.Contains(tables, name) {
		tables = append(tables, name)
	}
	d[tx] = tables
}

// FindDiscarded returns the transactions of the target against which the source has resolved a conflict, and
// which lose their effect by the merge. m is the merge's report.
//
// A transaction that was discarded as a whole is taken back, and m lists it. A single value that lost leaves
// no such trace: the merge just writes the chosen value over it. So the decisions are read from the blocks in
// which the source made them.
func (g MergeBlocks) FindDiscarded(ctx context.Context, l *branch.Ledger, m *exchange.MergeResult, remerge Remerge) (Discarded, error) {
	discarded := Discarded{}
	for _, c := range m.TakenBack {
		if c.By == nil {
			continue
		}
		discarded.add(c.By.Transaction, "")
		for _, op := range c.Operations {
			discarded.add(c.By.Transaction, op.Table)
		}
	}

	_, sourceOnly, err := ancestry.Common(ctx, l.Chain.Node, ancestry.Head{Block: g.Before.Node()}, ancestry.Head{Block: g.Source.Node()})
	if err != nil {
		return nil, err
	}
	onTarget := query.VerdictsAt(l, g.Before)
	for id := range sourceOnly {
		cells, err := g.listDecidedIn(ctx, l, id, remerge)
		if err != nil {
			return nil, err
		}
		for i := range cells {
			if err := g.addOverwritten(ctx, l, onTarget, &cells[i], discarded); err != nil {
				return nil, err
			}
		}
	}
	return discarded, nil
}

// listDecidedIn returns the cells whose conflicts a block has resolved, each with the values that lost.
func (g MergeBlocks) listDecidedIn(ctx context.Context, l *branch.Ledger, id object.Hash, remerge Remerge) ([]exchange.OpenCell, error) {
	b, err := l.Block(ctx, id)
	if err != nil {
		return nil, err
	}
	if b.Parent.IsZero() {
		return nil, nil
	}
	parent, err := l.Block(ctx, b.Parent)
	if err != nil {
		return nil, err
	}
	if b.Absorbed.IsZero() || b.MergeMode != object.ModeOurs && b.MergeMode != object.ModeTheirs {
		return DecidedCells(ctx, l, g.Forms, parent, b, func(exchange.TxID) bool { return true })
	}

	absorbed, err := l.Block(ctx, b.Absorbed)
	if err != nil {
		return nil, err
	}
	chosen := exchange.MergeResult{Forced: 1} // the block does not say whether the choice decided anything
	err = MergeBlocks{Before: parent, Source: absorbed, After: b, Forms: g.Forms}.ReportChosenSide(ctx, l, &chosen, remerge)
	return chosen.GivenUp, err
}

// addOverwritten adds to discarded the writers of the values that lost in c, if the target shows such a value
// until the merge.
func (g MergeBlocks) addOverwritten(
	ctx context.Context, l *branch.Ledger, onTarget query.VerdictReader, c *exchange.OpenCell, discarded Discarded,
) error {
	key, err := rowkey.Schema(c.Table)
	if len(c.Key) > 0 {
		key, err = rowkey.Row(c.Table, c.Key...)
	}
	if err != nil {
		return nil //nolint:nilerr // a waiting transaction that no row blocks has no value to lose
	}
	before, _, err := l.State(g.Before).Get(ctx, key)
	if err != nil {
		return err
	}
	after, _, err := l.State(g.After).Get(ctx, key)
	if err != nil {
		return err
	}

	for _, x := range c.Others {
		if x.Waits || x.By == nil || x.By.Transaction == (exchange.TxID{}) || bytes.Equal(before, after) {
			continue
		}
		isPlainValue := c.Field != "" && len(c.Key) > 0 && x.Known && x.Exists && !x.Delta.IsDelta()
		if isPlainValue && !losesValue(before, after, x.Value) {
			continue
		}
		has, err := hasVerdict(ctx, onTarget, x.By.Transaction)
		if err != nil {
			return err
		}
		if has {
			discarded.add(x.By.Transaction, c.Table)
		}
	}
	return nil
}

// losesValue reports whether some field has the encoded value in the row before, and not in the row after.
func losesValue(before, after, enc []byte) bool {
	kept := table.FieldList(after)
	return slices.ContainsFunc(table.FieldList(before), func(was value.Field) bool {
		isSame := func(is value.Field) bool { return is.Name == was.Name && bytes.Equal(is.Enc, enc) }
		return bytes.Equal(was.Enc, enc) && !slices.ContainsFunc(kept, isSame)
	})
}
