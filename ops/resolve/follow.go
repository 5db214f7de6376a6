package resolve

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/branch/conflicts"
	"aergo/internal/hint"
	"aergo/merge/lineage"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/value"
)

// No replay can apply a transaction that edits a row under a key which --both has given to a rival:
//
//	ours:  3: Moss, and 4: Elm, who was 3; then 4: paid=7
//	waits: 3: paid=10, where 3 is still Elm
//
// It is signed again for the new key. So is one that lost a conflict in edition 0, which kept no record by
// which a replay could overrule the winner.

// signUnreplayable applies such transactions among those that a replay has left out since the first.
func (o orderStep) signUnreplayable(ctx context.Context, first int) error {
	failed := slices.Clone(o.out.Excluded[first:])
	if len(failed) == 0 {
		return nil
	}
	groups := o.groupsAt(ctx, o.head)
	isTried, isApplied, refusals := map[exchange.TxID]bool{}, map[exchange.TxID]bool{}, map[exchange.TxID]error{}
	for _, x := range failed {
		group := groups.Of(x.Transaction)
		if isTried[group[0]] || !x.Reason.Conflict() || x.Partial {
			continue
		}
		isTried[group[0]] = true
		head := o.head
		done, err := o.signGroup(ctx, group)
		if errors.Is(err, edit.ErrRefused) {
			o.head, refusals[x.Transaction] = head, err
			continue
		}
		if err != nil {
			return err
		}
		maps.Copy(isApplied, done)
	}

	o.out.Applied += uint64(len(isApplied))
	o.out.Excluded = o.out.Excluded[:first]
	for _, x := range failed {
		if refusal := refusals[x.Transaction]; refusal != nil {
			x.Reason, x.Words = object.ReasonHeld, strings.Replace(refusal.Error(), edit.ErrRefused.Error()+": ", "", 1)
		}
		if !isApplied[x.Transaction] {
			o.out.Excluded = append(o.out.Excluded, x)
		}
	}
	return nil
}

// signGroup signs a group again if a replay can never apply it, and returns the members that it has applied.
func (d *decisionBuilder) signGroup(ctx context.Context, group []exchange.TxID) (isApplied map[exchange.TxID]bool, _ error) {
	status, err := conflicts.StatusOf(ctx, d.ledger.State(d.head), cellmerge.Tx(group[0]))
	if err != nil {
		return nil, err
	}
	hasMoved, err := d.findMovedEdits(ctx, group)
	if err != nil {
		return nil, err
	}
	if status.IsAbsent && len(hasMoved) == 0 {
		return nil, nil
	}

	s := d.newRowResolver(Request{})
	for i, tx := range group {
		if s.toApply[tx] || i > 0 && !hasMoved[tx] {
			continue
		}
		s.toApply[tx] = true
		if i > 0 && d.trial != nil { // a trial signs nothing that they could build on
			continue
		}
		err := s.signAgain(ctx, tx)
		if errors.Is(err, plumbing.ErrNothing) { // the rows have its values already
			err = d.drop(ctx, []object.Selection{selectOne(tx)})
		}
		if err != nil {
			return nil, err
		}
	}
	return s.toApply, nil
}

// findMovedEdits returns the members of a group that edit a row which has moved.
func (d *decisionBuilder) findMovedEdits(ctx context.Context, group []exchange.TxID) (map[exchange.TxID]bool, error) {
	hasMoves, err := lineage.HasMovesSince(ctx, d.ledger, d.head, cellmerge.Tx(group[0]))
	if err != nil {
		return nil, plumbing.IgnoreLacking(err)
	}
	found, reader := map[exchange.TxID]bool{}, d.newTxReader()
	for i := 0; i < len(group) && hasMoves; i++ {
		w, err := reader.read(ctx, group[i])
		if err != nil {
			return nil, err
		}
		moves, err := d.findMoves(ctx, w)
		if len(moves) > 0 || errors.Is(err, edit.ErrRefused) {
			found[group[i]] = true
		} else if err != nil {
			return nil, err
		}
	}
	return found, nil
}

// findMoves returns the new state keys of the rows that w edits or refers to, if one that it edits has moved.
// It fails if one of those rows is not shown now, since another would get the edit.
func (d *decisionBuilder) findMoves(ctx context.Context, w waitingTx) (map[string]string, error) {
	keys := map[string]bool{}
	for _, i := range w.firstOfEachRow() {
		if op := &w.ops[i]; op.Code != table.Define && !op.MakesRow() {
			keys[string(op.Key)] = true
		}
	}
	places, err := d.locate(ctx, w, keys)
	if err != nil {
		return nil, err
	}
	moves := map[string]string{}
	for key, at := range places {
		if at.Key != key {
			moves[key] = at.Key
		}
	}
	if len(moves) == 0 {
		return nil, nil
	}

	if err := d.addReferredRows(ctx, w, keys); err != nil {
		return nil, err
	}
	if places, err = d.locate(ctx, w, keys); err != nil {
		return nil, err
	}
	for _, key := range slices.Sorted(maps.Keys(places)) {
		at := places[key]
		if !at.IsShown {
			return nil, hint.With(fmt.Errorf("%w: %s no longer shows the row that its author meant", edit.ErrRefused, nameKey(at.Key)),
				"resolve that row first if it is in conflict; otherwise "+adviseRepeating(d.nameOf(ctx, w.id())))
		}
		if at.Key != key {
			moves[key] = at.Key
		}
	}
	return moves, nil
}

// locate finds nothing if the clone lacks the history.
func (d *decisionBuilder) locate(ctx context.Context, w waitingTx, keys map[string]bool) (map[string]lineage.Place, error) {
	if len(keys) == 0 {
		return nil, nil
	}
	places, err := lineage.LocateRows(ctx, d.ledger, d.head, cellmerge.Tx(w.id()), keys)
	if err != nil {
		return nil, plumbing.IgnoreLacking(err)
	}
	return places, nil
}

// addReferredRows adds to keys the rows to which w writes a reference.
func (d *decisionBuilder) addReferredRows(ctx context.Context, w waitingTx, keys map[string]bool) error {
	m, err := d.newRowMover(ctx)
	if err != nil {
		return err
	}
	for i := range w.ops {
		fields, err := encodeWritten(&w.ops[i])
		if err != nil {
			return err
		}
		references, _ := m.referencesOf(string(w.ops[i].Key), fields) // a value that does not fit refers to nothing
		for _, to := range references {
			keys[string(to.Row)] = true
		}
	}
	return nil
}

// encodeWritten returns the values that op sets, as a row.
func encodeWritten(op *table.Op) ([]byte, error) {
	var fields []value.Field
	for _, f := range op.Fields {
		if !op.Code.IsDelta() && !value.Absent(f.Value) {
			fields = append(fields, value.Field{Name: f.Name, Enc: f.Value})
		}
	}
	return table.AppendRow(nil, fields)
}

// followMoves returns w with the keys and references that its rows have now. Its described operations keep
// their keys, by which a user may have named new values.
func (d *decisionBuilder) followMoves(ctx context.Context, w waitingTx) (waitingTx, error) {
	moves, err := d.findMoves(ctx, w)
	if err != nil {
		return w, err
	}
	if len(moves) == 0 {
		return w, nil
	}
	m, err := d.newRowMover(ctx)
	if err != nil {
		return w, err
	}
	w.ops, w.described = slices.Clone(w.ops), slices.Clone(w.described)
	for i := range w.ops {
		if err := m.redirectOp(&w.ops[i], &w.described[i], moves); err != nil {
			return w, err
		}
	}
	for _, from := range slices.Sorted(maps.Keys(moves)) {
		if text := nameKey(from) + " is now " + nameKey(moves[from]); !slices.Contains(d.followed, text) {
			d.followed = append(d.followed, text)
		}
	}
	return w, nil
}

// redirectOp gives op the new key of its row, and described the new values of its references.
func (m *rowMover) redirectOp(op *table.Op, described *exchange.Operation, moves map[string]string) error {
	if op.Code == table.Define {
		return nil
	}
	fields, err := encodeWritten(op)
	if err != nil {
		return err
	}
	row := string(op.Key)
	references, _ := m.referencesOf(row, fields) // as in addReferredRows
	for _, ref := range references {
		from := string(ref.Row)
		if moves[from] == "" {
			continue
		}
		to, err := newPut([]byte(moves[from]))
		if err != nil {
			return err
		}
		var key []rowkey.Component
		if key, fields, err = m.redirect(row, fields, references, keyChange{row: from, to: to.Key}); err != nil {
			return err
		}
		row = exchange.RowLabel(op.Table, key)
	}
	if to := moves[string(op.Key)]; to != "" {
		row = to
	}

	op.Key, described.Fields = []byte(row), slices.Clone(described.Fields)
	for i, f := range described.Fields {
		if v, isWritten := table.Lookup(fields, f.Name); isWritten && references != nil {
			described.Fields[i].Enc = v
		}
	}
	_, _, op.Tuple, err = rowkey.Split(op.Key)
	return err
}

// nameKey returns the name of a row for a message.
func nameKey(row string) string {
	spec, _ := newPut([]byte(row)) // the keys of operations are well-formed
	return rowName(spec.Table, spec.Key)
}
