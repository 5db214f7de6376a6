package branch

import (
	"bytes"
	"context"

	"aergo/repo/state"
	"aergo/table/execution"
)

// What a transaction declares follows from some rows as they were before its block, its premises: the rules
// of a table, the source of a contract. After a transaction that may have changed one of them, it runs alone.
//
// A validator sees the whole block. An executor that goes on from the kept result of pending transactions has
// not seen those, and would run side by side what the validator does not. So it looks at them again if they
// have changed a premise that is asked for. That shows in the row, since no result is kept in which it does
// not.

// heed makes a transaction run alone if what it declares follows from a row that an earlier one of the block
// may have changed.
func (x *Executor) heed(it *item, declared []execution.Access) {
	for i := range declared {
		a := &declared[i]
		if a.Mode == execution.Read && a.Premise&x.premises[string(a.Key)] != 0 {
			it.alone = true
		}
	}
	for i := range declared {
		if a := &declared[i]; a.Premise != 0 && a.Mode != execution.Read {
			x.premises[string(a.Key)] |= a.Premise
			it.isPremise = true
		}
	}
}

// pooled is what an executor of pending transactions goes on from.
type pooled struct {
	parent, kept state.Tree      // the state before the block, and behind the transactions whose result was kept
	unseen       Span            // these transactions; none once their premises are known
	unchanged    map[string]bool // premises that are the same in both states
	// isSetBack says that a premise which the executor's transactions may have changed is as it was before
	// the block.
	isSetBack bool
}

// recall finds the premises that the unseen transactions have changed, if one of them is among some accesses.
func (x *Executor) recall(ctx context.Context, declared []execution.Access) error {
	p := x.pooled
	for i := 0; i < len(declared) && p.unseen.Count > 0; i++ {
		a := &declared[i]
		if a.Premise == 0 || a.Mode != execution.Read || p.unchanged[string(a.Key)] {
			continue
		}
		same, err := haveSameRow(ctx, p.parent, p.kept, a.Key)
		if err != nil {
			return err
		}
		if !same {
			return x.heedUnseen(ctx)
		}
		p.unchanged[string(a.Key)] = true
	}
	return nil
}

// heedUnseen notes the premises that the unseen transactions may have changed.
func (x *Executor) heedUnseen(ctx context.Context) error {
	declarer := DeclarerOver(ctx, x.runtime, x.pooled.parent, x.known)
	in := newFeed(x.chain, x.runtime, declarer, []Span{x.pooled.unseen}, x.pool.Workers())
	x.pooled.unseen = Span{}
	return in.each(ctx, func(it *item, declared []execution.Access) error {
		x.heed(it, declared)
		return nil
	})
}

// findSetBack finds out whether the result of pending transactions shows all premises that they may have
// changed.
func (x *Executor) findSetBack(ctx context.Context) (err error) {
	if x.pooled == nil {
		return nil
	}
	for k := range x.premises {
		if x.pooled.isSetBack, err = haveSameRow(ctx, x.pooled.parent, x.tree, []byte(k)); err != nil || x.pooled.isSetBack {
			break
		}
	}
	return err
}

func haveSameRow(ctx context.Context, a, b state.Tree, k []byte) (bool, error) {
	inA, _, err := a.Get(ctx, k)
	if err != nil {
		return false, err
	}
	inB, _, err := b.Get(ctx, k)
	return bytes.Equal(inA, inB), err
}
