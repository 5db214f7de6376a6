package resolve

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/format/form"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/value"
)

// A new value never discards a waiting transaction. If an invoice and its lines wait because the number 7 is
// taken, number=8 signs the whole transaction again with that number. A transaction that cannot take the
// value makes the request fail.

// setValues makes the blocks that give the row the values in s.Set, and apply the transactions in s.toApply.
func (s *rowResolver) setValues(ctx context.Context) error {
	if slices.ContainsFunc(s.Set, func(f value.Field) bool { return IsOpaque(s.Table, f.Name) }) {
		return hint.With(fmt.Errorf("resolve: %w: a workbook's formatting cannot be typed", edit.ErrRefused),
			"choose a side with --keep-local or --take-other")
	}
	waiting, err := s.inExclusionOrder(ctx, s.toApply)
	if err != nil {
		return err
	}
	if err := s.checkOneAuthor(ctx); err != nil {
		return err
	}
	if _, err := s.displaceLosers(ctx, s.findTypedChoices()); err != nil {
		return err
	}
	s.typed = s.Set
	p, err := s.writeChoices(ctx, s.choices)
	if err != nil {
		return err
	}
	if len(waiting) == 0 {
		return s.commitValues(ctx, p)
	}
	if err := s.commitAny(ctx, p); err != nil {
		return err
	}

	for _, tx := range waiting {
		if slices.Contains(s.followers, tx) {
			continue
		}
		before := s.head
		signed, err := s.amend(ctx, tx)
		if err != nil {
			return err
		}
		referring, err := s.applyReferring(ctx, before, append([]exchange.TxID{tx}, signed...))
		if err != nil {
			return err
		}
		for _, tx := range slices.Concat(signed, referring) {
			s.toApply[tx], s.followers = true, append(s.followers, tx)
		}
	}
	return nil
}

// IsOpaque reports whether a field holds encoded bytes, which any typed value would damage.
func IsOpaque(tableName, field string) bool {
	return tableName == query.TrackedFilesTable && field == form.WorkbookField
}

// findTypedChoices returns the new values that an open cell lists, or that a single waiting edit writes.
func (s *rowResolver) findTypedChoices() (choices []choice) {
	for i, o := range s.cells {
		for _, x := range append([]explain.Option{o.Shown}, o.Others...) {
			isTyped := func(f value.Field) bool { return f.Name == s.described[i].Field && value.Equal(f.Enc, x.Value) }
			if !x.Waits && slices.ContainsFunc(s.Set, isTyped) {
				choices = append(choices, choice{o, x})
			}
		}
		cell := &s.described[i]
		for j, claim := range cell.Others {
			isTyped := func(f value.Field) bool {
				return f.Name == cell.Field &&
					slices.ContainsFunc(s.Set, func(g value.Field) bool { return g.Name == f.Name && value.Equal(g.Enc, f.Enc) })
			}
			if cell.Ours.By != nil && len(claim.Operations) == 1 && slices.ContainsFunc(claim.Operations[0].Fields, isTyped) {
				withWriter := *o // only an open cell records who has written its value
				withWriter.Shown.Tx = cell.Ours.By.Transaction
				choices = append(choices, choice{&withWriter, o.Others[j]})
			}
		}
	}
	return choices
}

// put returns the operation that writes the new values.
func (s *rowResolver) put() table.Spec {
	return table.Spec{Code: table.Put, Table: s.Table, Key: s.described[0].Key, Fields: s.Set}
}

// commitValues adds the new values to p, and commits p unless it is empty.
func (s *rowResolver) commitValues(ctx context.Context, p *branch.PendingBatch) error {
	if err := s.addTransactions(ctx, p, [][]table.Spec{{s.put()}}); err != nil {
		return err
	}
	return s.commitAny(ctx, p)
}

// checkOneAuthor fails if several people's transactions wait for a cell, since the value may be meant for
// any.
func (s *rowResolver) checkOneAuthor(ctx context.Context) error {
	for i, cell := range s.described {
		var first *exchange.Writer
		for _, c := range cell.Others {
			switch {
			case c.By == nil || !s.toApply[c.By.Transaction]:
			case first == nil:
				first = c.By
			case first.Author.Name != c.By.Author.Name:
				return hint.With(s.ambiguityError(ctx, s.cells[i]),
					"name the change that gets the value, as in aergo resolve "+first.ChangeName()+" FIELD=VALUE")
			}
		}
	}
	return nil
}

// amend replaces a waiting transaction by one that leaves the new values in the row. It returns the
// dependents that it has replaced too.
func (s *rowResolver) amend(ctx context.Context, tx exchange.TxID) ([]exchange.TxID, error) {
	w, err := s.newTxReader().read(ctx, tx)
	if err != nil {
		return nil, err
	}
	if err := s.checkAmendable(ctx, w); err != nil {
		return nil, err
	}
	s.noteApplied(ctx, w)
	if !slices.ContainsFunc(w.ops, func(op table.Op) bool { return string(op.Key) == s.cells[0].Row }) {
		// The row is only in the way, as when it breaks a rule that the transaction adds.
		if err := s.commitValues(ctx, branch.NewPendingBatch(s.head)); err != nil {
			return nil, err
		}
		return nil, s.applyWaiting(ctx, tx)
	}

	specs, err := s.repairSpecs(ctx, w.originalTx, nil, nil)
	if err != nil {
		return nil, err
	}
	if specs, err = s.keepLaterEdits(ctx, w, specs); err != nil {
		return nil, err
	}
	put := s.put()
	put.Table = s.schemas(ctx).TableName(put.Table)
	before, set := s.head, []RowChange{{Table: put.Table, Key: put.Key, Fields: put.Fields}}
	if err := s.makeRoom(ctx, tx, set); err != nil {
		return nil, err
	}
	specs = withValues(specs, put)
	s.amended[len(s.amended)-1].Operations = lists.Map(specs, operationOf)

	p := branch.NewPendingBatch(s.head)
	if err := s.addTransactions(ctx, p, [][]table.Spec{specs}); err != nil {
		return nil, err
	}
	if p.Count() == 0 { // the rows have all its values already
		err = s.drop(ctx, []object.Selection{selectOne(tx)})
	} else {
		_, err = s.commit(ctx, p, s.repairMessage(ctx, s.message, w.originalTx), &w.originalTx)
	}
	if err != nil {
		return nil, err
	}
	return s.signDependents(ctx, before, tx, set)
}

// checkAmendable fails if a transaction cannot take a value.
func (s *rowResolver) checkAmendable(ctx context.Context, w waitingTx) error {
	if w.signed.Kind == object.TransactionCall || w.signed.RevertsCall() {
		return s.cannotAmend(ctx, w, "it calls a contract or reverts a call")
	}
	if w.signed.Group() != "" {
		return s.cannotAmend(ctx, w, "it has too many rows")
	}

	moves, err := s.findMoves(ctx, w)
	if err != nil {
		return err
	}
	if to := moves[s.cells[0].Row]; to != "" {
		return s.cannotAmend(ctx, w, "its row is now "+nameKey(to))
	}

	deletes := false
	for _, op := range w.ops {
		if string(op.Key) == s.cells[0].Row {
			deletes = op.Code == table.Del
		}
	}
	if deletes {
		return s.cannotAmend(ctx, w, "it deletes the row")
	}
	return nil
}

func (s *rowResolver) cannotAmend(ctx context.Context, w waitingTx, why string) error {
	name := s.nameOf(ctx, w.id())
	return hint.With(fmt.Errorf("%s: %w: the waiting change %s cannot take a value, because %s", s.rowLabel(), edit.ErrRefused, name, why),
		"aergo conflicts lists the other choices; to discard the change, run aergo resolve "+name+" --keep-local")
}

// keepLaterEdits adapts specs, the repeated operations of w, to the rows that w adds but that exist already.
// Before edition 4 a merge applied the author's later edits of a waiting row, which left a fragment with only
// the edited fields. These keep their values. Any other row under that key is an error, since two rows must
// not be mixed.
func (s *rowResolver) keepLaterEdits(ctx context.Context, w waitingTx, specs []table.Spec) ([]table.Spec, error) {
	names := s.schemas(ctx)
	for _, i := range w.firstOfEachRow() {
		op, id, key := &w.ops[i], w.described[i].Table, w.described[i].Key
		row, exists, err := s.readRow(ctx, op.Key)
		if err != nil {
			return nil, err
		}
		adds := op.Code == table.Insert || op.Code == table.Put && !op.SawRow
		if !adds || !exists || op.Flags&table.Force != 0 {
			continue
		}
		fields, isFragment, err := s.readFragment(ctx, w.id(), op.Key, row)
		if err != nil {
			return nil, err
		}
		if !isFragment {
			return nil, s.cannotAmend(ctx, w, "it adds "+rowName(names.TableName(id), key)+", and another row has that key")
		}

		edited := table.Spec{Code: table.Put, Table: names.TableName(id), Key: key, Fields: fields}
		for j := range edited.Fields {
			edited.Fields[j].Name = names.NameOf(id, edited.Fields[j].Name)
		}
		specs = withValues(specs, edited)
	}
	return specs, nil
}

// readFragment returns the values to keep of an existing row that tx adds. The row is a fragment if the merge
// that left tx out had it, and found a broken rule rather than a second row with that key.
//
// If the author inserted 5 and later added 2, the fragment has 2, so the 7 is taken from the merge's source.
// If that cell has changed again since, its value is unknown, and the row does not count as a fragment.
func (s *rowResolver) readFragment(ctx context.Context, tx exchange.TxID, key, row []byte) (_ []value.Field, isFragment bool, err error) {
	merged, err := s.findRuleExclusion(ctx, tx)
	if err != nil {
		return nil, false, err
	}
	if merged.ID.IsZero() || merged.Absorbed.IsZero() {
		return nil, false, nil
	}
	arrived, existed, err := s.ledger.State(merged).Get(ctx, key)
	if err != nil || !existed {
		return nil, false, err
	}
	whole, err := s.ledger.RowAt(ctx, merged.Absorbed, key)
	if err != nil {
		return nil, false, err
	}

	fields := table.FieldList(row)
	for i, f := range fields {
		part, wasEdited := table.Lookup(arrived, f.Name)
		full, isKnown := table.Lookup(whole, f.Name)
		switch {
		case !wasEdited || value.Same(part, full):
		case isKnown && value.Same(part, f.Enc):
			fields[i].Enc = full
		default:
			return nil, false, nil
		}
	}
	return fields, true, nil
}

// findRuleExclusion returns the block that excluded tx for breaking a rule, or the zero block.
func (s *rowResolver) findRuleExclusion(ctx context.Context, tx exchange.TxID) (branch.Block, error) {
	list, err := explain.OldestFirst(ctx, s.ledger, s.head, map[exchange.TxID]bool{tx: true})
	if err != nil {
		return branch.Block{}, err
	}
	if len(list) == 0 || list[0].Block.IsZero() {
		return branch.Block{}, nil
	}
	stated, err := query.NewExclusionReader(s.ledger).In(ctx, list[0].Block)
	if err != nil {
		return branch.Block{}, err
	}
	if stated[tx].Reason != object.ReasonRule {
		return branch.Block{}, nil
	}
	return s.ledger.Block(ctx, list[0].Block)
}

// withValues changes a transaction so that the row of put ends with the values of put. Other writes to these
// fields, including increments, are left out.
func withValues(specs []table.Spec, put table.Spec) (out []table.Spec) {
	isSet := func(name string) bool {
		return slices.ContainsFunc(put.Fields, func(f value.Field) bool { return f.Name == name })
	}
	isWritten := false
	for _, spec := range specs {
		if exchange.RowLabel(spec.Table, spec.Key) != exchange.RowLabel(put.Table, put.Key) {
			out = append(out, spec)
			continue
		}
		spec.Fields = slices.DeleteFunc(spec.Fields, func(f value.Field) bool { return isSet(f.Name) })
		spec.Unset = slices.DeleteFunc(spec.Unset, isSet)
		switch {
		case spec.Code == table.Del:
			isWritten = false
		case !spec.Code.IsDelta():
			spec.Fields, isWritten = append(spec.Fields, put.Fields...), true
		case len(spec.Fields) == 0:
			continue
		}
		out = append(out, spec)
	}
	if !isWritten {
		out = append(out, put)
	}
	return out
}

func operationOf(s table.Spec) exchange.Operation {
	return exchange.Operation{Code: s.Code, Flags: s.Flags, Table: s.Table, Key: s.Key, Fields: slices.Clone(s.Fields)}
}

// noteApplied adds a transaction to the report.
func (s *rowResolver) noteApplied(ctx context.Context, w waitingTx) {
	c := exchange.Claim{Waits: true, Operations: slices.Clone(w.described)}
	explain.NameFields(s.schemas(ctx), c.Operations)
	c.By = &exchange.Writer{Author: w.batch.Author, Time: exchange.TimeOf(w.batch.TimeMillis), Transaction: w.id()}
	for _, cell := range s.described {
		for _, listed := range cell.Others {
			if listed.By != nil && listed.By.Transaction.Batch == w.batch.ID {
				*c.By = *listed.By // it also names the commit
				c.By.Transaction = w.id()
			}
		}
	}
	s.amended = append(s.amended, c)
	s.toApply[w.id()] = true
}
