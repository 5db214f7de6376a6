package cellwise

import (
	"bytes"
	"slices"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/operation"
)

// Rehearse returns a function that runs incoming transactions on top of the target, one after another and as
// they were written. It returns the reason if one does not apply.
func (a *Attempt) Rehearse() func(*Change) *object.Exclusion {
	p := a.p
	overlay := branch.NewOverlay(p.ctx, p.ledger.Runtime, p.ours.state).WithBlock(p.Next)
	return func(c *Change) *object.Exclusion {
		in := a.readIncoming(c.Tx)
		if in == nil {
			return nil
		}
		out, err := overlay.WithAuthor(in.span.Batch.Actor(), p.Directory).Run(in.span, in.Index, in.tx, in.dict, true)
		if p.fail(err) {
			return nil
		}
		return out.Exclusion
	}
}

// NewRowCheck returns a function that tells why a row's own check would refuse an incoming transaction, if
// that had the given effect on the target and no other.
func (a *Attempt) NewRowCheck() func(*Change, execution.Effect) *object.Exclusion {
	p := a.p
	overlay := branch.NewOverlay(p.ctx, p.ledger.Runtime, p.ours.state).WithBlock(p.Next)
	return func(c *Change, effect execution.Effect) *object.Exclusion {
		in := a.readIncoming(c.Tx)
		if in == nil {
			return nil
		}
		effect.Op = uint64(slices.IndexFunc(c.Ops, func(op operation.Op) bool { return bytes.Equal(op.Key, effect.Key) }))
		span, ruling := *in.span, &execution.Ruling{Wide: true, Effects: []execution.Effect{effect}}
		span.Reconciled = &branch.Reconciliation{Rulings: map[branch.TxID]*execution.Ruling{in.Tx: ruling}}
		out, err := overlay.Run(&span, in.Index, in.tx, in.dict, false)
		if p.fail(err) || checkedRow(out.Exclusion) != string(effect.Key) {
			return nil
		}
		return out.Exclusion
	}
}

// RunCalls runs the merge, and calls fn whenever a call has changed one of the given contested rows. It
// returns these rows as they are before the signer's choices.
func (a *Attempt) RunCalls(rows []string, fn func(row string, before, after []byte)) map[string][]byte {
	p, current := a.p, map[string][]byte{}
	if !p.hasCalls {
		for _, row := range rows {
			current[row] = p.merge.Row(row).Shown()
		}
		return current
	}

	overlay := branch.NewOverlay(p.ctx, p.ledger.Runtime, p.ours.state).WithBlock(p.Next)
	overlay.Edit(a.Edits)
	read := func(row string) {
		data, _, err := overlay.Row([]byte(row))
		p.fail(err)
		current[row] = bytes.Clone(data)
	}
	for _, row := range rows {
		read(row)
	}
	for _, s := range slices.DeleteFunc(slices.Clone(a.Spans), func(s branch.Span) bool { return s.Decided }) {
		overlay.WithAuthor(s.Batch.Actor(), p.Directory)
		p.eachTransaction(&p.chunks, s.Batch, s.First, s.Count, func(id cellmerge.Tx, tx *object.Transaction, dict any) {
			out, err := overlay.Run(&s, id.Index, tx, dict, true)
			for i := 0; !p.fail(err) && i < len(out.Effects); i++ {
				row := string(out.Effects[i].Key)
				before, isWatched := current[row]
				if isWatched {
					read(row)
				}
				if isWatched && p.runsAgain(tx) {
					fn(row, before, current[row])
				}
			}
		})
	}
	return current
}
