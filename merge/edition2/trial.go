package edition2

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// trial runs what the law has come to on an overlay of the target, as the block will. It implements
// cellmerge.Trial.
type trial struct {
	*planner
	byRow map[string][]*incoming     // of contested rows
	byTx  map[cellmerge.Tx]*incoming // that are tried
	isAll bool                       // plain transactions are tried, too

	overlay  *branch.Overlay
	rest     map[string]state.Edit // what no transaction accounts for, with what rules keep beside it
	frozen   map[string]bool       // rows that stay as the target has them, since rules refuse their rest
	refusals map[cellmerge.Tx]*object.Exclusion
	late     []*incoming // that run behind all others
	// isVoid says that the trial has found more contested rows, or a transaction that cannot be taken back:
	// the law has to begin again.
	isVoid bool
}

// All implements cellmerge.Trial.
func (t *trial) All() (refused []cellmerge.Tx) {
	if t.isVoid || t.err != nil {
		return nil
	}
	t.overlay = branch.NewOverlay(t.ctx, t.ledger.Runtime, t.ours.state).In(t.Next)
	clear(t.found.Rulings)
	if t.runRest(t.rule()); t.isVoid {
		return nil
	}
	for i := range t.txs {
		in := &t.txs[i]
		if t.byTx[in.Tx] == nil || t.merge.Left[in.Tx] || t.run(in, true) {
			continue
		}
		refused = append(refused, in.Tx)
		for _, row := range in.rows { // the next ones on it would miss what this one has done
			if !t.contested[row.key] && !t.isReplay() {
				t.isVoid, t.contested[row.key] = true, true
			}
		}
	}
	if t.isVoid {
		return nil
	}
	return refused
}

// rule gives each transaction on contested rows its ruling, and returns what none of them accounts for.
func (t *trial) rule() (rest []execution.Effect) {
	for _, row := range slices.Sorted(maps.Keys(t.contested)) {
		merged := t.merge.Row(row)
		txs := slices.DeleteFunc(slices.Clone(t.byRow[row]), func(in *incoming) bool { return t.merge.Left[in.Tx] || t.byTx[in.Tx] == nil || !t.isRuled(in) })
		s := sharing{key: row, from: merged.Ours.Shown(), to: merged.Shown(), merged: merged, txs: txs}
		if s.from == nil && len(txs) > 0 && key.Kind(row[0]) == key.KindRow { // a row may have to come at once
			s.carrier = txs[0]
		}
		if t.share(&s); s.rest != nil && !t.frozen[row] {
			rest = append(rest, *s.rest)
		}
	}
	return rest
}

// share shares out the change of a row, and adds the shares to the rulings.
func (t *trial) share(s *sharing) {
	// A row that a call has made comes by that call, or not at all.
	isKnown := func(b cellmerge.Block) bool { return t.Row(b, s.key).Fields != nil }
	s.shareOut(s.from != nil || !t.hasCalls || !t.mayBeCalled(s.key) || isKnown(t.ours.ID) || slices.ContainsFunc(t.Bases(t.ours.ID, t.theirs.ID), isKnown))
	for _, in := range s.txs {
		ruling := t.found.Rulings[in.Tx]
		if ruling == nil {
			ruling = &execution.Ruling{Wide: true}
			t.found.Rulings[in.Tx] = ruling
		}
		if e := s.shares[in]; e != nil {
			ruling.Effects = append(ruling.Effects, *e)
		}
		ruling.Resolved = ruling.Resolved || t.resolver.hasResolved(s.key, in.Tx)
	}
}

// restRows is how many rows of the rest are changed at once, so that they fit a transaction.
const restRows = 64

// runRest makes the changes that no transaction accounts for, by the rules of their tables.
func (t *trial) runRest(effects []execution.Effect) {
	t.rest = map[string]state.Edit{}
	t.overlay.By([object.PublicSize]byte{}, t.Directory)
	for queue := slices.Collect(slices.Chunk(effects, restRows)); len(queue) > 0 && t.err == nil && !t.isVoid; queue = queue[1:] {
		part, chunk := queue[0], object.NewChunkBuilder()
		err := t.ledger.Runtime.ForceEffects(part, chunk)
		if err != nil && len(part) > 1 {
			queue = slices.Insert(queue, 1, part[:len(part)/2], part[len(part)/2:])
			continue
		}
		if err != nil {
			t.refuseRest(string(part[0].Key))
			continue
		}
		made, err := object.DecodeChunk(chunk.Encode())
		if t.fail(err) {
			return
		}
		out, err := t.overlay.Run(&branch.Span{}, 0, &made.Transactions[0], t.ledger.Runtime.Prepare(made.Names), true)
		if t.fail(err) {
			return
		}
		if x := out.Exclusion; x != nil {
			t.refuseRest(string(part[min(int(x.Op), len(part)-1)].Key))
			return
		}
		for _, e := range out.Effects {
			row, exists, err := t.overlay.Row(e.Key)
			t.fail(err)
			t.rest[string(e.Key)] = state.Edit{Key: bytes.Clone(e.Key), Value: row, Delete: !exists}
		}
	}
}

// refuseRest notes that a row cannot have its rest. What was to be taken back there stays; else the row does.
func (t *trial) refuseRest(row string) {
	t.isVoid = true
	for _, tx := range sortedTxs(t.undone) {
		if slices.Contains(t.undone[tx], row) {
			t.kept[tx] = true
			return
		}
	}
	t.frozen[row] = true
}

// run runs a transaction on the overlay, and says whether it holds. If not, it notes why.
func (t *trial) run(in *incoming, keep bool) bool {
	if x := t.dropsEdited(in); x != nil {
		t.refusals[in.Tx] = x
		return false
	}
	if t.isSettledOtherwise(in) {
		t.refusals[in.Tx] = &object.Exclusion{Reason: object.ReasonContract, Found: []byte(settledOtherwise)}
		return false
	}
	span := *in.span
	span.Reconciled, span.Resolving = t.found, t.Resolving
	out, err := t.overlay.By(span.Batch.Author.Key, t.Directory).Run(&span, in.Index, in.tx, in.dict, keep)
	switch {
	case errors.Is(err, table.ErrNoRow):
		t.refusals[in.Tx] = &object.Exclusion{Reason: object.ReasonRowGone, Key: in.ops[0].Key}
	case t.fail(err) || out.Exclusion == nil:
		return true
	default:
		t.refusals[in.Tx] = out.Exclusion
	}
	return false
}

// errEdited ends a walk over rows.
var errEdited = errors.New("edited")

// dropsEdited says why a transaction waits that drops a column in which the target has changed values since
// the sides last had the same; nil if it drops none such.
func (t *trial) dropsEdited(in *incoming) *object.Exclusion {
	if len(t.common) == 0 || t.merge.Insisted[in.Tx] {
		return nil
	}
	for i, op := range in.ops {
		for _, f := range op.Fields {
			field, isDropped := table.DroppedColumn(f.Name, f.Value)
			if op.Code != operation.Define || !isDropped || !value.Same(f.Value, t.merge.Row(string(op.Key)).Cell(f.Name).Shown()) {
				continue
			}
			prefix := key.TablePrefix(op.Table)
			err := state.DiffWithin(t.ctx, t.at(t.common[0].ID).state, t.ours.state, state.Span{From: prefix, To: key.PrefixEnd(prefix)}, func(_, was, is []byte) error {
				before, _ := rowcodec.Lookup(was, field)
				if now, has := rowcodec.Lookup(is, field); has && !value.Equal(before, now) {
					return errEdited
				}
				return nil
			})
			ours, _ := rowcodec.Lookup(t.shown(t.ours, string(op.Key)), f.Name)
			if _, isToo := table.DroppedColumn(f.Name, ours); errors.Is(err, errEdited) && !isToo {
				return &object.Exclusion{Reason: object.ReasonFieldChanged, Op: uint64(i), Key: op.Key, Field: f.Name, Found: operation.Found(ours)}
			}
			if !errors.Is(err, errEdited) {
				t.fail(err)
			}
		}
	}
	return nil
}

// Might implements cellmerge.Trial. What only adds can be tried as it is, without the law: a thousand overdrafts of
// one account would else merge it a thousand times.
func (t *trial) Might(id cellmerge.Incoming) bool {
	in := t.byTx[id.Tx]
	if t.isVoid || t.err != nil {
		return false
	}
	if slices.ContainsFunc(in.ops, func(op operation.Op) bool { return !op.Code.IsDelta() }) || in.ops == nil {
		return true
	}
	refusal := t.refusals[in.Tx]
	delete(t.found.Rulings, in.Tx)
	might := t.run(in, false) || t.refusals[in.Tx].Reason.Conflict()
	t.refusals[in.Tx] = refusal
	return might
}

// Late implements cellmerge.Trial.
func (t *trial) Late(id cellmerge.Incoming, before []*cellmerge.Merged) bool {
	in := t.byTx[id.Tx]
	if t.isVoid || t.err != nil {
		return false
	}
	delete(t.found.Rulings, in.Tx)
	for i, row := range id.Rows {
		merged := t.merge.Row(row)
		t.share(&sharing{key: row, from: before[i].Shown(), to: merged.Shown(), merged: merged, txs: []*incoming{in}, carrier: in})
	}
	refusal := t.refusals[in.Tx]
	if !t.run(in, true) {
		if refusal != nil { // that is where the source has it
			t.refusals[in.Tx] = refusal
		}
		return false
	}
	t.late = append(t.late, in)
	return true
}
