package explain

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/ops/exchange"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

// maxChangedAnswers limits exchange.MergeResult.ChangedAnswers.
const maxChangedAnswers = 5

// reportAnswers lists the calls whose answer or events in the merge differ from those on the source. It
// compares receipts, and executes nothing.
func (g MergeBlocks) reportAnswers(ctx context.Context, l *branch.Ledger, m *exchange.MergeResult) error {
	if g.After.Absorbed != g.Source.ID || g.After.ID == g.Before.ID {
		return nil
	}
	contracts := rowkey.TablePrefix(table.ContractTable)
	if n, err := l.State(g.After).CountRange(ctx, contracts, rowkey.PrefixEnd(contracts)); err != nil || n == 0 {
		return err
	}

	answers := map[exchange.TxID]object.Hash{}
	err := eachAnswer(ctx, l, g.After, func(tx exchange.TxID, answer object.Hash) {
		if !answer.IsZero() {
			answers[tx] = answer
		}
	})
	var changed []exchange.TxID
	for id := g.Source.ID; err == nil && len(answers) > 0 && !id.IsZero(); {
		var b branch.Block
		if b, err = l.Block(ctx, id); err != nil {
			break
		}
		var inBlock []exchange.TxID
		err = eachAnswer(ctx, l, b, func(tx exchange.TxID, answer object.Hash) {
			if now, ok := answers[tx]; ok && now != answer {
				inBlock = append(inBlock, tx)
			}
			delete(answers, tx)
		})
		changed = slices.Concat(inBlock, changed)
		changed, id = changed[:min(len(changed), maxChangedAnswers)], b.Parent
	}
	m.ChangedAnswers = changed
	return ignoreMissing(err)
}

// eachAnswer calls fn for each transaction of b, with the hash of its answer and events, or zero.
func eachAnswer(ctx context.Context, l *branch.Ledger, b branch.Block, fn func(exchange.TxID, object.Hash)) error {
	body, err := l.Body(ctx, b)
	if err != nil {
		return err
	}
	receipts, err := l.Receipts(ctx, b)
	if err != nil {
		return err
	}
	left := receipts.Runs
	for _, e := range body.Entries {
		for _, run := range e.Runs {
			for i := uint64(0); i < run.Count && len(left) > 0; i++ {
				fn(exchange.TxID{Batch: e.Batch, Index: run.First + i}, left[0].Receipt.Result)
				left[0].Count--
				if left[0].Count == 0 {
					left = left[1:]
				}
			}
		}
	}
	return nil
}
