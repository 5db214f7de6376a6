package branch

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"aergo/branch/accesslist"
	"aergo/dtt"
	"aergo/repo/object"
)

// TreeToRun loads the transaction tree of b. If an erasure has removed it, the block runs in sequence.
func (l *Ledger) TreeToRun(ctx context.Context, b Block) (dtt.Tree, error) {
	if l.Erased.Now().Resolve(b.Header.Tree) == b.Header.Tree {
		return l.Tree(ctx, b)
	}
	body, err := l.Body(ctx, b)
	if err != nil {
		return dtt.Tree{}, err
	}
	return serialStages(int(min(body.Transactions(), math.MaxInt32)), StageTransactions), nil
}

// SetAccessLists sets the block's published access lists, which may be nil. It must be called before Follow.
func (x *Executor) SetAccessLists(lists *object.Access) { x.published = accesslist.ListsOf(lists) }

// Follow executes a block's transactions as a validator. The argument published is the transaction tree that
// came with the block: Follow checks it, and runs the transactions as it schedules them. Follow must be
// called once, and spans must cover all of the block's transactions.
func (x *Executor) Follow(ctx context.Context, spans []Span, published dtt.Tree) error {
	stages, err := cutStages(published, x.stageTransactions)
	if err != nil {
		return err
	}
	beyond := x.published.From(published.Len())
	if len(beyond) > 0 {
		return fmt.Errorf("access lists: %w: one is for transaction %d, but the block has only %d", FaultAccess, beyond[0].Place, published.Len())
	}

	x.publishedCount = published.Len()
	if before, closing := splitClosing(spans, stages); closing != nil {
		if err := x.followStages(ctx, spans[:len(spans)-1], before); err != nil {
			return err
		}
		spans, stages = spans[len(spans)-1:], closing
	}
	if err := x.followStages(ctx, spans, stages); err != nil {
		return err
	}
	if x.count != published.Len() {
		return fmt.Errorf("tree: %w: it runs %d transactions, but the block has %d", FaultTreeLength, published.Len(), x.count)
	}
	return nil
}

// followStages runs the transactions in spans, one [stage] at a time. Each stage is scheduled by the
// transaction tree that the block publishes for it, given in stages.
func (x *Executor) followStages(ctx context.Context, spans []Span, stages []dtt.Tree) error {
	return x.run(ctx, spans, nil, func(stage int) (*dtt.Tree, error) {
		if stage >= len(stages) {
			return nil, fmt.Errorf("tree: %w: it ends before the block does, after %d transactions", FaultTreeLength, x.publishedCount)
		}
		return &stages[stage], nil
	})
}

// splitClosing splits a block's transaction tree before the system batch (the network's calls to its
// governor) that ends the block. It applies only to a block whose transactions form one stage, a group that
// is scheduled together. The producer has also run that batch separately. If the batch shared a stage with
// the other transactions, they could not run without declared access lists (see plain.go). The results are
// nil if there is no such batch, or if the tree does not run the batch strictly after the other transactions.
func splitClosing(spans []Span, stages []dtt.Tree) (before, closing []dtt.Tree) {
	last := len(spans) - 1
	if len(stages) != 1 || last < 1 || spans[last].Order != 0 || !spans[last].Batch.IsSystem() {
		return nil, nil
	}
	count := CountTransactions(spans[:last])
	first, second := splitTree(stages[0], count)
	if first.Len() != count || second.Len() == 0 {
		return nil, nil
	}
	return []dtt.Tree{first}, []dtt.Tree{second}
}

// cutStages splits a block's transaction tree into one tree per stage, which is a group of stageTransactions
// consecutive transactions. It fails unless the root is a series whose children each lie within one stage.
func cutStages(t dtt.Tree, stageTransactions int) ([]dtt.Tree, error) {
	if t.Len() <= stageTransactions {
		return []dtt.Tree{t}, nil
	}
	if t.Root().Kind() != dtt.Series {
		return nil, fmt.Errorf("tree: %w: a block of %d transactions must run in stages of %d", FaultTreeStage, t.Len(), stageTransactions)
	}
	var stages, part []dtt.Tree
	for child := range t.Root().Children() {
		first, last := child.First(), child.First()+child.Len()-1
		if first/stageTransactions != last/stageTransactions {
			return nil, fmt.Errorf("tree: %w: transactions %d to %d cross a stage", FaultTreeStage, first, last)
		}
		if first%stageTransactions == 0 && len(part) > 0 {
			stages = append(stages, dtt.Seq(part...))
			part = nil
		}
		part = append(part, child.Tree())
	}
	return append(stages, dtt.Seq(part...)), nil
}

// runPublishedTree checks the transaction tree that a block has published against the access lists of the
// stage and runs the tree.
//
// Whether parallel changes can make a row too large depends on the row's size when the changes begin. If the
// block's producer ran the stage in several calls of Propose, it used the row sizes at the start of each
// call. So if any row may become too large, the consecutive children of the tree's root are checked and run
// one by one, each with the row sizes at the start of that child. That matches the producer's checks, since
// no child spans two calls.
func (x *Executor) runPublishedTree(ctx context.Context, spans []Span, lists *dtt.Lists, tree dtt.Tree) error {
	tree, err := x.stage.resolveClaims(tree)
	if err != nil {
		return fmt.Errorf("tree: %w: %w", FaultTreeCut, err)
	}
	if err := x.checkTree(spans, lists, tree, 0); err != nil {
		return err
	}

	s := x.stage
	if !s.anyMayOverflow() {
		return x.runTree(ctx, spans, tree, 0)
	}
	for _, part := range seriesOf(tree) {
		lists, err := s.overflowLists(part.First(), part.Len())
		if err != nil {
			return err
		}
		if err := x.checkTree(spans, lists, part.Tree(), part.First()); err != nil {
			return err
		}
		if err := x.runTree(ctx, spans, part.Tree(), part.First()); err != nil {
			return err
		}
	}
	return nil
}

// seriesOf returns the children of t's root if that is a series, and otherwise the root itself.
func seriesOf(t dtt.Tree) []dtt.Node {
	if t.Root().Kind() != dtt.Series {
		return []dtt.Node{t.Root()}
	}
	return slices.Collect(t.Root().Children())
}

// checkTree checks that tree runs no conflicting transactions in parallel. The argument from is the index of
// the tree's first transaction in x.stage.
func (x *Executor) checkTree(spans []Span, lists *dtt.Lists, tree dtt.Tree, from int) error {
	err := x.checker.Check(lists, tree)
	if conflict, ok := errors.AsType[*dtt.ConflictError](err); ok && conflict.First >= 0 {
		s := x.stage
		return fmt.Errorf("tree: %w: transactions %s and %s run in parallel: %w", FaultTreeConflict,
			s.txName(spans, from+conflict.First), s.txName(spans, from+conflict.Second), dtt.ErrConflict)
	}
	switch {
	case errors.Is(err, dtt.ErrLength):
		return fmt.Errorf("tree: %w: %w", FaultTreeLength, err)
	case err != nil:
		return fmt.Errorf("tree: %w: %w", FaultTree, err)
	}
	return nil
}
