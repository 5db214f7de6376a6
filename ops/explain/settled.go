package explain

import (
	"context"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/contract/resolver"
	"aergo/ops/exchange"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/rowname"
	"aergo/table/value"
)

// ListSettled returns the conflicts that the rules of columns have ended in a commit. It returns none if that
// is no merge, or if the clone lacks a side.
func ListSettled(ctx context.Context, l *branch.Ledger, commit object.Hash) ([]exchange.Settlement, error) {
	after, err := l.Block(ctx, commit)
	if err != nil {
		return nil, ignoreMissing(err)
	}
	if after.Absorbed.IsZero() {
		return nil, nil
	}
	g := MergeBlocks{After: after}
	if g.Before, g.Source, err = l.BlockPair(ctx, after.Parent, after.Absorbed); err != nil {
		return nil, ignoreMissing(err)
	}

	var m exchange.MergeResult
	err = g.reportSettled(ctx, l, &m)
	return m.Settled, ignoreMissing(err)
}

// reportSettled lists the conflicts that the rules of columns have ended. It reads them from the merge's own
// writes, so that a pusher learns of them too.
func (g MergeBlocks) reportSettled(ctx context.Context, l *branch.Ledger, m *exchange.MergeResult) error {
	m.Settled = nil
	if g.After.Absorbed.IsZero() || g.After.ID == g.Source.ID || g.After.ID == g.Before.ID || !query.HasColumnRules(ctx, l, g.After) {
		return nil
	}
	schemas := query.NewSchemas(ctx, branch.NewOverlay(ctx, l.Runtime, l.State(g.After)))
	body, err := l.Body(ctx, g.After)
	if err != nil {
		return err
	}
	reader, isCounted := NewOperationReader(l), map[[2]string]bool{}
	for _, e := range body.Entries {
		if e.Order != 0 {
			continue
		}
		batch, err := reader.Batch(ctx, e.Batch)
		if err != nil {
			return err
		}
		for i := uint64(0); i < batch.Count && batch.ByMerge(); i++ {
			ops, _, err := reader.Read(ctx, exchange.TxID{Batch: e.Batch, Index: i})
			if err != nil {
				return err
			}
			for j := range ops {
				if err := g.addSettled(ctx, l, schemas, &ops[j], isCounted, m); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// addSettled adds to m the ruled cells that op writes, unless they are counted already.
func (g MergeBlocks) addSettled(
	ctx context.Context, l *branch.Ledger, schemas *query.Schemas, op *table.Op, isCounted map[[2]string]bool, m *exchange.MergeResult,
) error {
	schema, _ := schemas.Of(op.Table) // a table without one has no rules
	for _, f := range op.Fields {
		rule, cell := resolver.RuleOf(schema, f.Name), [2]string{string(op.Key), f.Name}
		if rule == "" || op.Code != table.Put || isCounted[cell] {
			continue
		}
		isCounted[cell] = true
		s := exchange.Settlement{Table: schemas.TableName(op.Table), Column: schemas.NameOf(op.Table, f.Name), Rule: string(rule), Count: 1}
		at := slices.IndexFunc(m.Settled, func(x exchange.Settlement) bool { return x.Table == s.Table && x.Column == s.Column })
		if at >= 0 {
			m.Settled[at].Count++
			continue
		}

		var rows [3][]byte
		for i, b := range [...]branch.Block{g.After, g.Before, g.Source} {
			var err error
			if rows[i], _, err = l.State(b).Get(ctx, op.Key); err != nil {
				return err
			}
		}
		settled := cellOf(rows[0], f.Name)
		var others []string
		for _, row := range rows[1:] {
			if v := cellOf(row, f.Name); !value.Same(v, settled) {
				others = append(others, briefValue(v))
			}
		}
		s.Row, s.Value, s.Other = rowname.OfStored(schema, op.Tuple, rows[0]).WithKey(), briefValue(settled), strings.Join(others, " or ")
		if others != nil {
			m.Settled = append(m.Settled, s)
		}
	}
	return nil
}

func briefValue(enc []byte) string {
	const maxRunes = 60
	if value.Absent(enc) {
		return "no value"
	}
	runes := []rune(string(value.AppendPlain(nil, enc)))
	if len(runes) > maxRunes {
		return string(runes[:maxRunes]) + "..."
	}
	return string(runes)
}
