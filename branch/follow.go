package branch

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch/accesslist"
	"aergo/dtt"
	"aergo/repo/object"
)

// Confine gives the executor the access lists that its block publishes, nil for none. It comes before Follow.
func (x *Executor) Confine(lists *object.Access) { x.published = accesslist.ListsOf(lists) }

// Follow runs spans by a published tree, which it checks first. It is called once, with the whole block.
func (x *Executor) Follow(ctx context.Context, spans []Span, published dtt.Tree) error {
	stages, err := cutStages(published, x.stageTransactions)
	if err != nil {
		return err
	}
	if beyond := x.published.From(published.Len()); len(beyond) > 0 {
		return fmt.Errorf("access lists: %w: one is of transaction %d, the block has %d", FaultAccess, beyond[0].Place, published.Len())
	}
	x.follows = published.Len()
	err = x.run(ctx, spans, nil, func(stage int) (*dtt.Tree, error) {
		if stage >= len(stages) {
			return nil, fmt.Errorf("tree: %w: it ends before the block does, after %d transactions", FaultTreeLength, published.Len())
		}
		return &stages[stage], nil
	})
	if err != nil {
		return err
	}
	if x.count != published.Len() {
		return fmt.Errorf("tree: %w: it runs %d transactions, the block has %d", FaultTreeLength, published.Len(), x.count)
	}
	return nil
}

// cutStages cuts a published tree at the multiples of stageTransactions.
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

// follow checks a published tree against the stage's access lists and runs it.
//
// Whether a row may become too long depends on its length when transactions begin to run side by side. A
// proposer who ran the stage in several calls looked at each call by itself. So if there is such a row, the
// children of the tree's series are looked at, and run, one by one: each begins when all before it are done,
// and none is more than a call.
func (x *Executor) follow(ctx context.Context, spans []Span, lists *dtt.Lists, tree dtt.Tree) error {
	tree, err := x.scratch.resolveClaims(tree)
	if err != nil {
		return fmt.Errorf("tree: %w: %w", FaultTreeCut, err)
	}
	if err := x.check(spans, lists, tree, 0); err != nil {
		return err
	}
	s := x.scratch
	if !s.tight() {
		return x.runTree(ctx, spans, tree, 0)
	}
	for _, part := range seriesOf(tree) {
		lists, err := s.tightLists(part.First(), part.Len())
		if err != nil {
			return err
		}
		if err := x.check(spans, lists, part.Tree(), part.First()); err != nil {
			return err
		}
		if err := x.runTree(ctx, spans, part.Tree(), part.First()); err != nil {
			return err
		}
	}
	return nil
}

// seriesOf returns what a tree runs one after another.
func seriesOf(t dtt.Tree) []dtt.Node {
	if t.Root().Kind() != dtt.Series {
		return []dtt.Node{t.Root()}
	}
	return slices.Collect(t.Root().Children())
}

// check checks a tree of transactions of the stage, the first of which is given.
func (x *Executor) check(spans []Span, lists *dtt.Lists, tree dtt.Tree, from int) error {
	err := x.checker.Check(lists, tree)
	if conflict := new(dtt.ConflictError); errors.As(err, &conflict) && conflict.First >= 0 {
		s := x.scratch
		return fmt.Errorf("tree: %w: transactions %s and %s run side by side: %w", FaultTreeConflict,
			s.nameOf(spans, from+conflict.First), s.nameOf(spans, from+conflict.Second), dtt.ErrConflict)
	}
	switch {
	case errors.Is(err, dtt.ErrLength):
		return fmt.Errorf("tree: %w: %w", FaultTreeLength, err)
	case err != nil:
		return fmt.Errorf("tree: %w: %w", FaultTree, err)
	}
	return nil
}
