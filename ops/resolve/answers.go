package resolve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/equal"
	"aergo/table/twins"
	"aergo/table/value"
)

// This file answers the questions of package equal.
//
// To count both of two sales, the waiting one is signed again as an increment, in place of the original.
// An increment also counts beside the sales that arrive later, and package hold lets only one replacement of
// a transaction add to a row. So two people may give the same answer in their clones.
//
// To count them once, the waiting one is applied if it can be. Discarding it would lose the change altogether
// if the other side has discarded its rival.

// answers holds what a decision must do about questions, besides applying waiting transactions.
type answers struct {
	resigned []asked
	// joined has the keys of the equal rows that become one, and replaced those of the rows that give way to
	// a waiting one.
	joined   [][2]string
	replaced []string
	columns  [][2]string // those of the questions, by the names of table and column

	rewritten []exchange.TxID // the resigned transactions of which something is left
}

func (a *answers) add(b answers) {
	a.resigned, a.joined = append(a.resigned, b.resigned...), append(a.joined, b.joined...)
	a.replaced = append(a.replaced, b.replaced...)
	for _, at := range b.columns {
		a.noteColumn(at)
	}
}

func (a *answers) noteColumn(at [2]string) {
	if !slices.Contains(a.columns, at) {
		a.columns = append(a.columns, at)
	}
}

// asked is a question with the claim that shows it.
type asked struct {
	*explain.Asked
	claim *exchange.Claim
	isSum bool // the branch has its number from an increment, which the rules would add to the group's
}

func (req *Request) answer() equal.Answer {
	switch {
	case req.Once:
		return equal.Once
	case req.Both:
		return equal.Both
	}
	return ""
}

// isAsked reports whether the request selects a question.
func (s *rowResolver) isAsked() bool {
	for i := range s.described {
		if s.isRequested(i) && slices.ContainsFunc(s.described[i].Others, s.selectsQuestion) {
			return true
		}
	}
	return false
}

func (s *rowResolver) selectsQuestion(c exchange.Claim) bool {
	return c.Question != nil && (s.Of == "" || s.namesWriter(c.By))
}

// answerOrKeepBoth implements Request.Once and Request.Both.
func (s *rowResolver) answerOrKeepBoth(ctx context.Context) error {
	if s.Both && !s.Always && s.Field == "" && !s.isAsked() {
		return s.keepBoth(ctx)
	}
	s.message = cmp.Or(s.message, strings.TrimSpace("Resolve "+s.rowLabel()+" "+s.Field))
	if err := s.planAnswers(ctx, explain.NewQuestionReader(ctx, s.ledger, s.head)); err != nil {
		return err
	}
	leaders, err := s.inExclusionOrder(ctx, s.toApply)
	if err != nil {
		return err
	}
	if err := s.resign(ctx, func(_ exchange.TxID, refusal error) error { return refusal }); err != nil {
		return err
	}
	if err := s.applyWaiting(ctx, leaders...); err != nil {
		return err
	}
	if err := runSteps(ctx, s.keepApplied, s.declareAnswer, s.answerRest); err != nil {
		return err
	}
	for _, tx := range s.rewritten { // for the report
		s.toApply[tx] = true
	}
	return nil
}

// planAnswers plans the answer to the requested questions of a row.
func (s *rowResolver) planAnswers(ctx context.Context, reader *explain.QuestionReader) error {
	if !s.isAsked() || s.NewKey != "" {
		return hint.With(fmt.Errorf("%s: %w: the conflict is not between two equal changes", s.rowLabel(), edit.ErrRefused), hintChoices)
	}
	for i, o := range s.cells {
		for j, x := range o.Others {
			claim := &s.described[i].Others[j]
			if !s.isRequested(i) || !s.selectsQuestion(*claim) {
				continue
			}
			a, err := reader.Read(ctx, o, x)
			if err != nil {
				return err
			}
			if err := s.planAnswer(o.Row, asked{a, claim, reader.IsSum(ctx, o, s.described[i].Ours.By)}); err != nil {
				return err
			}
			s.noteColumn([2]string{s.described[i].Table, s.described[i].Field})
		}
	}
	return nil
}

func (s *rowResolver) planAnswer(row string, a asked) error {
	leader, clashes := a.Txs[0].ID, a.claim.Question.Clashes
	switch {
	case a.About == equal.Rewrite && (s.Once || s.Always):
		return hint.With(fmt.Errorf("%s: %w: the two rows differ", s.rowLabel(), edit.ErrRefused),
			"choose one with --keep-local or --take-other, or keep both with --both")
	case len(clashes) > 0 && s.Side == object.ModeExclude:
		return hint.With(fmt.Errorf("%s: %w: the two changes differ in %s", s.rowLabel(), ErrSeveral, strings.Join(clashes, ", ")),
			"add --keep-local or --take-other to choose a side there")
	case a.About == equal.Number && (s.Both || !a.isAsItWas()):
		s.resigned = append(s.resigned, a)
		return nil
	case a.About == equal.Row && s.Once:
		s.joined = append(s.joined, [2]string{row, a.NewRow})
	}
	s.toApply[leader] = true
	return nil
}

// isAsItWas reports whether applying the group would leave its amounts and the branch's other values alone.
func (a asked) isAsItWas() bool {
	hasMoved := func(x *explain.Amount) bool { return !value.Equal(x.Shown, x.New) }
	isLater := func(t explain.AskedTx) bool { return !t.IsShared }
	differs := func(c *explain.OtherCell) bool { return !value.Equal(c.Shown, c.Written) }
	return !a.isSum && !slices.ContainsFunc(a.Amounts, hasMoved) && !slices.ContainsFunc(a.Txs, isLater) &&
		!slices.ContainsFunc(a.Others, differs)
}

// resign replaces the groups in s.resigned in one block. It calls onRefusal for a group that a rule refuses,
// and makes no block if that returns an error.
func (s *rowResolver) resign(ctx context.Context, onRefusal func(leader exchange.TxID, refusal error) error) error {
	if s.resigned == nil {
		return nil
	}
	w, err := s.newTxWriter(ctx)
	if err != nil {
		return err
	}
	var originals []originalTx
	var ids []exchange.TxID
	var refused error
	reader, names := s.newTxReader(), s.schemas(ctx)
	for _, a := range s.resigned {
		kept := s.findKeptValues(a)
		for i, t := range a.Txs {
			read, err := reader.read(ctx, t.ID)
			if err != nil {
				return err
			}
			originals, ids = append(originals, read.originalTx), append(ids, t.ID)
			specs := s.rewrite(t, read.described, kept)
			if specs == nil {
				continue
			}

			refusal, err := w.Try(specs, markOf(read))
			if err != nil {
				return err
			}
			if refusal != nil {
				refused = cmp.Or(refused, onRefusal(a.Txs[0].ID, fmt.Errorf("%s: %w", rowName(specs[0].Table, specs[0].Key), refusal)))
			}
			s.rewritten = append(s.rewritten, t.ID)
			if i == 0 {
				a.claim.Operations = lists.Map(specs, operationOf)
				explain.NameFields(names, a.claim.Operations)
			}
		}
	}
	if refused != nil {
		return refused
	}
	if err := s.checkNotRepeated(ctx, originals...); err != nil {
		return err
	}
	if w.Batch.Count() == 0 {
		return s.drop(ctx, selectAll(ids))
	}
	_, err = s.commitInPlaceOf(ctx, w.Batch, s.message, originals)
	return err
}

// findKeptValues returns the cells of a.Others whose value on the branch stays.
func (s *rowResolver) findKeptValues(a asked) map[explain.Place]bool {
	kept := map[explain.Place]bool{}
	for _, c := range a.Others {
		v, isSettled := c.Settle()
		kept[c.Place] = isSettled && value.Equal(v, c.Shown) || !isSettled && s.Side == object.ModeOurs
	}
	return kept
}

// rewrite returns the operations that take the place of t's, or nil if none is left.
func (s *rowResolver) rewrite(t explain.AskedTx, described []exchange.Operation, kept map[explain.Place]bool) (specs []table.Spec) {
	for i := range t.Ops {
		op := &t.Ops[i]
		rest := table.Spec{Code: op.Code, Flags: op.Flags, Table: op.Table, Key: described[i].Key}
		sum := table.Spec{Code: table.Incr, Table: op.Table, Key: rest.Key}
		for j := range op.Fields {
			arg := &op.Fields[j]
			at, added := explain.Place{Row: string(op.Key), Field: arg.Name}, t.Added[arg]
			switch {
			case added != nil && (s.Both || !t.IsShared):
				sum.Fields = append(sum.Fields, value.Field{Name: arg.Name, Enc: added})
			case added != nil || kept[at] && op.Code == table.Put: // the branch has the right value
			default:
				rest.SetField(arg.Name, arg.Value)
			}
		}
		if op.Code != table.Put || !op.SawRow || len(rest.Fields)+len(rest.Unset) > 0 {
			specs = append(specs, rest)
		}
		if sum.Fields != nil {
			specs = append(specs, sum)
		}
	}
	return specs
}

// removeSpareRows deletes the rows that a choice between two rows without a key has made needless. The
// waiting ones must have been applied.
func (s *rowResolver) removeSpareRows(ctx context.Context) error {
	var specs []table.Spec
	add := func(code table.Code, row string, fields []value.Field) error {
		spec, err := newPut([]byte(row))
		spec.Code, spec.Fields = code, fields
		specs = append(specs, spec)
		return err
	}
	spares := slices.Clone(s.replaced)
	for _, keys := range s.joined {
		var rows [2]twins.Row
		for i, key := range keys {
			fields, _, err := s.readRow(ctx, []byte(key))
			if err != nil {
				return err
			}
			rows[i] = twins.Row{Key: key, Fields: fields}
		}
		if rows[1].Fields == nil { // its author has deleted it since
			continue
		}
		kept, spare, missing := twins.Pair{Ours: rows[0], Theirs: rows[1]}.Join()
		if len(missing) > 0 {
			if err := add(table.Put, kept, missing); err != nil {
				return err
			}
		}
		spares = append(spares, spare)
	}
	slices.Sort(spares)
	for _, row := range slices.Compact(spares) {
		if err := add(table.Del, row, nil); err != nil {
			return err
		}
	}
	return s.commitSpecs(ctx, specs)
}

// declareAnswer implements Request.Always: it writes the answer into the schemas.
func (s *rowResolver) declareAnswer(ctx context.Context) error {
	if !s.Always {
		return nil
	}
	for _, at := range s.columns {
		on := edit.Base{Ledger: s.ledger, Head: s.head, Pending: branch.NewPendingBatch(s.head)}
		req := edit.SchemaChange{Table: at[0], Equal: map[string]equal.Answer{at[1]: s.answer()}}
		if err := edit.AddSchemaChange(ctx, s.change, on, s.ledger.State(s.head), req); err != nil {
			return err
		}
		if on.Pending.Count() == 0 {
			continue
		}
		subject := strings.Join(strings.Fields(cmp.Or(at[1], "new rows")+" of "+at[0]), " ")
		message := map[equal.Answer]string{equal.Once: "Count equal changes once in ", equal.Both: "Count both of two equal changes in "}
		if _, err := s.commit(ctx, on.Pending, message[s.answer()]+subject, nil); err != nil {
			return err
		}
	}
	return nil
}

// answerRest gives a standing answer to the other questions of its columns, as far as it fits them.
func (s *rowResolver) answerRest(ctx context.Context) error {
	if !s.Always {
		return nil
	}
	for _, at := range s.columns {
		b := &bulkResolver{decisionBuilder: s.decisionBuilder, out: new(BulkDecision), onlyRows: at[1] == ""}
		b.req = BulkRequest{Table: at[0], Column: at[1], Once: s.Once, Both: s.Both, Always: true}
		err := runSteps(ctx, b.selectConflicts, b.decide)
		if err != nil && !isUnfit(err) {
			return err
		}
	}
	return nil
}

// isUnfit reports whether a choice has failed only because it does not fit a conflict.
func isUnfit(err error) bool {
	return errors.Is(err, ErrSeveral) || errors.Is(err, plumbing.ErrNothing) || errors.Is(err, edit.ErrRefused)
}
