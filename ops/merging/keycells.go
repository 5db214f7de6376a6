package merging

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/merge"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/hiddenkey"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// Only a merge opens a cell. So once the rows have their new key, each conflict is staged again, with commits
// that the person who merges signs:
//
//	merged:  7 {email: a, price: shows 15, lists 24}
//	moved:   a {id: 7, price: 15}
//	neutral: a price=10, as at the merge base
//	forks:   a price=15, and a price=24, which is merged into the first

// openRow is a row that had open cells before it moved.
type openRow struct {
	cellmerge.Row
	of *keyChange
	// oldKey and newKey are encoded. oldKey is nil for a row that is set aside.
	oldKey, newKey []byte
	// wholeBase is set if the row was merged by its values. It is the row at the merge base, with its key.
	wholeBase []byte
}

// noteOpenRows adds the table's rows with open cells to k.open, and returns them. It restores the hidden
// ones, so that they move too.
func (k *keySetter) noteOpenRows(on edit.Base, t *keyChange, isMerged bool) (found []*openRow, _ error) {
	tree := k.ledger.State(on.Head)
	keys, err := conflicts.OpenRows(k.ctx, tree)
	if err != nil {
		return nil, err
	}

	var restorations []table.Spec
	var misfits []hold.Fault
	for _, at := range slices.Sorted(slices.Values(keys)) {
		tuple, isInTable := bytes.CutPrefix([]byte(at), rowkey.TablePrefix(t.table))
		if !isInTable {
			continue
		}
		r := &openRow{of: t, newKey: tuple}
		if isMerged {
			r.oldKey, r.newKey = tuple, nil
		}
		r.Row, err = conflicts.Row(k.ctx, tree, at)
		if err != nil {
			return nil, err
		}
		if r.IsHidden() {
			restorations = append(restorations, t.newSpec(table.Insert, tuple, table.FieldList(r.Fields)))
		}
		if r.Open[cellmerge.Existence].HasRivals() { // a move would delete only the rival that is shown
			choice := t.newSpec(table.Replace, tuple, table.FieldList(r.Fields))
			choice.Flags = table.Force
			restorations = append(restorations, choice)
		}
		if isMerged && r.disputesKey() {
			misfits = append(misfits, t.describeMisfit(tuple))
		}
		found = append(found, r)
	}
	if misfits != nil {
		return nil, k.blameOldSide(t, "the values of the new key conflict", misfits)
	}
	k.open = append(k.open, found...)
	return found, edit.WriteEach(k.ctx, k.change(), on, restorations)
}

// disputesKey reports whether the versions of a merged row would have different new keys.
func (r *openRow) disputesKey() bool {
	key, existence := r.of.next, r.Open[cellmerge.Existence]
	if hiddenkey.Is(key) {
		return false
	}
	differs := func(a cellmerge.Alternative) bool {
		return cellmerge.IsRivalRow(a.Value) && differIn(a.Value, r.Fields, key...)
	}
	return slices.ContainsFunc(key, func(field string) bool { return r.Open[field] != nil }) ||
		existence.HasRivals() && slices.ContainsFunc(existence, differs)
}

// followMoves gives the open rows of a table their other keys.
func followMoves(rows []*openRow, t *keyChange, moves []edit.KeyMove, isMerged bool) {
	find := func(from []byte) []byte {
		at, ok := slices.BinarySearchFunc(moves, from, func(m edit.KeyMove, from []byte) int { return bytes.Compare(m.From, from) })
		if !ok {
			return nil
		}
		return moves[at].To
	}
	for _, r := range rows {
		switch {
		case r.of != t:
		case !isMerged:
			r.oldKey = find(r.newKey)
		case r.oldKey != nil:
			r.newKey = find(r.oldKey)
		}
	}
}

// newSpec returns an operation on a row of the table. It removes the fields that have no value.
func (t *keyChange) newSpec(code table.Code, tuple []byte, fields []value.Field) table.Spec {
	key, _ := rowkey.Decode(tuple) // it is the key of a stored row
	s := table.Spec{Code: code, Table: t.table, Key: key, Whole: code == table.Insert || code == table.Replace, Literal: true}
	for _, f := range fields {
		s.SetField(f.Name, f.Enc)
	}
	return s
}

// reopen opens the cells of k.open again on top of head, and returns the new head.
func (k *keySetter) reopen(head branch.Block) (_ branch.Block, err error) {
	for i := range k.tables {
		t := &k.tables[i]
		head, err = k.reopenTable(head, t)
		if err != nil {
			return head, k.blameMove(t, true, err)
		}
	}
	return head, nil
}

func (k *keySetter) reopenTable(head branch.Block, t *keyChange) (branch.Block, error) {
	rows, lost := k.joinOpenRows(t), k.blameOldSide(t, "its conflicts cannot move", nil)
	var stages [][]table.Spec // the neutral commit, and then the forks
	for _, r := range rows {
		now, exists, err := k.ledger.State(head).Get(k.ctx, rowkey.RowFromEncoded(t.table, r.newKey))
		if err != nil {
			return head, err
		}
		if !exists {
			return head, lost
		}
		base, _, err := k.ledger.State(t.shared).Get(k.ctx, rowkey.RowFromEncoded(t.table, r.oldKey))
		if err != nil {
			return head, err
		}
		if r.wholeBase != nil {
			base = r.wholeBase
		}
		for i, spec := range r.stage(base, now) {
			if i == len(stages) {
				stages = append(stages, nil)
			}
			if spec.Code != table.Put || len(spec.Fields)+len(spec.Unset) > 0 {
				stages[i] = append(stages[i], spec)
			}
		}
	}
	if stages == nil {
		return head, nil
	}

	if err := k.forgetListed(head, t); err != nil {
		return head, err
	}
	head, err := k.mergeForks(head, stages[0], stages[1:])
	if err != nil {
		return head, err
	}
	for _, r := range rows {
		open, err := conflicts.Cells(k.ctx, k.ledger.State(head), string(rowkey.RowFromEncoded(t.table, r.newKey)))
		if err != nil {
			return head, err
		}
		for field, cell := range r.Open { // rivals may have differed only in their hidden keys
			mayJoin := r.wholeBase != nil && field != cellmerge.Existence // no rule has seen these values before
			if open[field] == nil && !mayJoin && !slices.Contains(t.next, field) && (field != cellmerge.Existence || !cell.HasRivals()) {
				return head, lost
			}
		}
	}
	return head, nil
}

// forgetListed removes from the report the values that were listed under the table's old key.
func (k *keySetter) forgetListed(head branch.Block, t *keyChange) error {
	records, err := conflicts.Open(k.ctx, k.ledger.State(head))
	if err != nil {
		return err
	}
	k.out.Excluded = slices.DeleteFunc(k.out.Excluded, func(x exchange.Exclusion) bool {
		return x.Table == t.table && len(x.Key) > 0 && !records.Status(branch.TxID(x.Transaction)).IsAbsent
	})
	return records.Err()
}

// joinOpenRows returns the open rows of a table. A row that had conflicts both on a side and in the merge is
// there once, with all its values.
func (k *keySetter) joinOpenRows(t *keyChange) (rows []*openRow) {
	byKey := map[string]*openRow{}
	for _, r := range slices.Backward(k.open) {
		switch later := byKey[string(r.newKey)]; {
		case r.of != t:
		case later == nil:
			rows, byKey[string(r.newKey)] = append(rows, r), r
		default:
			for field, cell := range r.Open {
				later.Open[field] = append(later.Open[field], cell...)
			}
		}
	}
	return rows
}

// stage returns the operation that makes the row neutral, and then one for each of its versions, beginning
// with the one that is shown. base is the row at the merge base, and now the row after its move.
func (r *openRow) stage(base, now []byte) (specs []table.Spec) {
	t, existence := r.of, r.Open[cellmerge.Existence]
	if existence.HasRivals() {
		return r.stageRivals(now)
	}

	stages := [][]value.Field{nil, nil}
	names := slices.AppendSeq(roweffect.FieldNames(base, now), maps.Keys(r.Open))
	slices.Sort(names)
	names = slices.Compact(names)

	// A deletion conflicts with the edits since the merge base. If only the new key was edited, a cell of the
	// old key stands for that.
	edited := slices.DeleteFunc(slices.Clone(names), func(field string) bool {
		return !differIn(base, now, field) || slices.Contains(t.next, field) || r.wholeBase == nil && slices.Contains(t.base, field)
	})
	if len(edited) == 0 {
		edited = t.base
	}
	for _, field := range names {
		isEdit := existence != nil && slices.Contains(edited, field)
		if field == cellmerge.Existence || slices.Contains(t.next, field) || r.Open[field] == nil && !isEdit {
			continue
		}
		neutral, _ := table.Lookup(base, field)
		shown, _ := table.Lookup(now, field)
		values := cellmerge.Cell{{Value: shown}}
		for _, a := range r.Open[field] {
			if !values.Has(a.Value) {
				values = append(values, a)
			}
		}
		if values.Has(neutral) {
			neutral = nil
		}
		for i, a := range slices.Insert(values, 0, cellmerge.Alternative{Value: neutral}) {
			if i == len(stages) {
				stages = append(stages, nil)
			}
			stages[i] = append(stages[i], value.Field{Name: field, Enc: a.Value})
		}
	}

	for _, fields := range stages {
		specs = append(specs, t.newSpec(table.Put, r.newKey, fields))
	}
	switch deletion := t.newSpec(table.Del, r.newKey, nil); {
	case r.IsHidden():
		return slices.Insert(specs, 1, deletion)
	case existence != nil:
		return append(specs, deletion)
	}
	return specs
}

// stageRivals implements stage for different rows that were added with one key.
func (r *openRow) stageRivals(now []byte) []table.Spec {
	t := r.of
	specs := []table.Spec{t.newSpec(table.Del, r.newKey, nil), t.newSpec(table.Insert, r.newKey, table.FieldList(now))}
	for _, a := range r.Open[cellmerge.Existence].Listed() {
		if !cellmerge.IsRivalRow(a.Value) {
			continue
		}
		fields := slices.DeleteFunc(table.FieldList(a.Value), func(f value.Field) bool { return slices.Contains(t.next, f.Name) })
		for _, f := range table.FieldList(now) {
			if _, has := table.Lookup(a.Value, f.Name); !has && slices.Contains(t.base, f.Name) {
				fields = append(fields, f)
			}
		}
		specs = append(specs, t.newSpec(table.Insert, r.newKey, fields))
	}
	return specs
}

// mergeForks commits neutral on head, and each of forks on top of that. It returns their merge.
func (k keySetter) mergeForks(head branch.Block, neutral []table.Spec, forks [][]table.Spec) (branch.Block, error) {
	const message = "Carry conflicts over to the new key"
	root, err := k.write(k.target.ID, head, neutral, message)
	if err != nil {
		return head, err
	}
	k.isOrdinary = true
	head, err = k.write(k.target.ID, root, forks[0], message)
	if err != nil {
		return head, err
	}

	m := k.job
	m.Mode, m.Message, m.reports = object.ModeExclude, message, nil
	for i, specs := range forks[1:] {
		fork, err := k.write(k.target.ID, root, specs, fmt.Sprintf("%s, side %d", message, i+2)) // equal forks must be two batches
		if err != nil {
			return head, err
		}
		m.plan, err = merge.NewPlan(k.ctx, m.ledger.Chain, head, fork)
		if err != nil {
			return head, err
		}
		res, err := m.replay(k.ctx)
		if err != nil {
			return head, err
		}
		if res.isEmpty {
			continue
		}
		if res.Result == nil {
			return head, fmt.Errorf("merge: %w, and the conflicts of its rows cannot be opened again", ErrKeyChanged)
		}
		head = res.Block
		for _, x := range res.Excluded {
			k.out.Excluded = append(k.out.Excluded, exchange.ExclusionOf(x.Batch, x.Exclusion))
		}
	}
	return head, nil
}
