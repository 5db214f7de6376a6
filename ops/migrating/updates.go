package migrating

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/merge/cellwise"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/migration"
)

// A computed UPDATE (migration.Update) has missed a row of the other side if it would change that row:
//
//	one side:   UPDATE items SET price = price / 100 WHERE price > 0
//	other side: adds 2: 2000, adds 3: 0, and renames 1
//	missed:     2, which would be 20
//
// The statements run on the other side's head to find that out. Where they cannot, every new row counts as
// missed, and every row with a new value in a column that they mention. A cell that both sides have set is an
// ordinary conflict, and no business of this file.

// A Gap holds the rows of a table that one side's computed UPDATE statements have missed.
type Gap struct {
	Side   int    // that of the statements
	Column string // the name of one that they set
	// Updates has their transactions, and those of the table's later definitions, which may rely on them.
	// It lacks those that set a cell which the other side has set too, since each is a conflict of its
	// own. Only the first must stay, to lead the others. Contested then has its row and field.
	Updates   []cellmerge.Tx
	Contested [2]string
	Rows      []MissedRow
}

// A MissedRow is a row in a Gap.
type MissedRow struct {
	Key     string
	Changes []cellmerge.Tx     // the other side's
	Effects []execution.Effect // what the statements would write
	Doubt   string             // if not empty, why that is unknown
}

// FindGaps returns the gaps in result, a block that has work of both heads.
func (s Site) FindGaps(ctx context.Context, heads [2]branch.Block, result branch.Block) ([]Gap, error) {
	return gapSearch{Site: s, result: result, since: [...]branch.Block{heads[1], heads[0]}}.findAll(ctx, heads)
}

// FindGapsOfPick is FindGaps for transactions that were made on seen, and have led from before to after.
func (s Site) FindGapsOfPick(ctx context.Context, seen, before, after branch.Block) ([]Gap, error) {
	return gapSearch{Site: s, result: after, since: [...]branch.Block{seen, before}}.findAll(ctx, [...]branch.Block{before, after})
}

// FindGapsToClose is FindGaps for a replay of items, for a person who wants the effects. These also cover the
// cells that both sides have set, and their long values go to s.Writer.
func (s Site) FindGapsToClose(ctx context.Context, before, after branch.Block, items []object.Selection) (gaps []Gap, _ error) {
	past, err := cellwise.TryForward(ctx, s.Ledger, before, after)
	if err != nil {
		return nil, err
	}
	var ends []*cellwise.Change
	for _, item := range items {
		if c := past.Read(cellmerge.Tx{Batch: item.Batch, Index: item.First + item.Count - 1}); c != nil {
			ends = append(ends, c)
		}
	}

	var origins []object.Hash // the blocks that have first applied them, unless a later one has them too
	for _, c := range slices.Backward(cellwise.InOrder(ends)) {
		if slices.ContainsFunc(origins, func(b object.Hash) bool { return past.History().Has(b, c.Tx) }) {
			continue
		}
		origins = append(origins, c.Position.Block)
		origin := past.Header(c.Position.Block)
		search := gapSearch{Site: s, result: after, since: [...]branch.Block{origin, before}, runsAgain: true}
		found, err := search.findAll(ctx, [...]branch.Block{before, origin})
		if err != nil {
			return nil, err
		}
		gaps = append(gaps, found...)
	}
	return gaps, past.Err()
}

func (g gapSearch) findAll(ctx context.Context, heads [2]branch.Block) (gaps []Gap, _ error) {
	joined, err := g.listJoinedTables(ctx, heads)
	if err != nil {
		return nil, err
	}
	if len(joined) == 0 {
		return nil, nil
	}
	past, err := cellwise.TryForward(ctx, g.Ledger, heads[0], heads[1])
	if err != nil {
		return nil, err
	}

	for side, head := range heads {
		isUpdated, err := past.FindUpdatedTables(head.ID, g.since[side].ID)
		if err != nil {
			return nil, err
		}
		for _, id := range joined {
			if !isUpdated[id] {
				continue
			}
			if g.Work == nil {
				if g.Work, err = g.readWorkSince(ctx, past, heads, [...]object.Hash{g.since[0].ID, g.since[1].ID}); err != nil {
					return nil, err
				}
			}
			one := g
			one.side, one.table = side, id
			gap, err := one.run(ctx)
			if err != nil {
				return nil, err
			}
			if gap.Rows != nil {
				gaps = append(gaps, gap)
			}
		}
	}
	return gaps, past.Err()
}

// listJoinedTables returns the tables in which the result has rows from both sides.
func (g gapSearch) listJoinedTables(ctx context.Context, heads [2]branch.Block) (joined []string, _ error) {
	l, with := g.Ledger, g.result // with has the first side's work
	if g.result.ID == heads[1].ID {
		with = heads[0]
	}
	ids, err := migration.ListChangedTables(ctx, l.State(heads[0]), l.State(g.result))
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		differs, err := migration.RowsDiffer(ctx, id, l.State(g.since[0]), l.State(with))
		if err != nil {
			return nil, err
		}
		if differs {
			joined = append(joined, id)
		}
	}
	return joined, nil
}
