package resolve

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table/cellmerge"
)

// bulkPlan holds what the choices in many rows add up to. Each row is planned as Decide would plan it, and
// then each kind of block is made once.
type bulkPlan struct {
	*rowResolver
	rows  []*selectedRow
	rules *ruleReader
	rowOf map[exchange.TxID]*selectedRow // by the transactions to apply
}

func unfitError(row *selectedRow, why, advice string) error {
	place := "a waiting change"
	if row.cells[0].Row != "" {
		place = labelRow(&row.described[0])
	}
	return hint.With(fmt.Errorf("%s: %s%.0w", place, why, plumbing.ErrNothing), advice)
}

const hintChoices = "aergo conflicts lists the choices"

// plan adds the choice for one row to all, or says why it does not fit.
func (b *bulkResolver) plan(ctx context.Context, row *selectedRow, all *bulkPlan) (err error) {
	first := &row.described[0]
	s := b.newRowResolver(Request{Table: first.Table, Side: b.req.Side, Of: b.req.Of, SparesOwn: b.req.SparesOwn})
	s.cells, s.described = row.cells, row.described
	isUnknown := func(o *explain.OpenRecord) bool {
		return slices.ContainsFunc(o.Others, func(x explain.Option) bool { return x.IsUnknown })
	}

	switch {
	case first.Table != "" && len(first.Key) == 0:
		err = unfitError(row, "it concerns all rows, and needs a choice of its own",
			"run aergo resolve "+hint.Quote(first.Table)+" --schema with --keep-local or --take-other")
	case slices.ContainsFunc(row.cells, isUnknown):
		err = unfitError(row, "this clone lacks one of the values", "run aergo fetch --unshallow to get the whole history")
	case b.req.Both:
		err = s.planBoth(row)
	case b.req.Rest:
		err = s.planRest(row)
	case b.req.RunsAgain:
		err = s.chooseWaiting(ctx)
	case b.req.ByRule:
		err = s.planByRule(ctx, row, all.rules)
	case first.Table == "":
		err = s.planChange(row)
	default:
		err = runSteps(ctx, s.choose, s.checkSparesOwn)
	}
	if err != nil {
		return err
	}

	all.add(row, s)
	return nil
}

// add adds what s has planned for a row.
func (all *bulkPlan) add(row *selectedRow, s *rowResolver) {
	all.rows, all.choices = append(all.rows, row), append(all.choices, s.choices...)
	all.answers.add(s.answers)
	maps.Copy(all.toDrop, s.toDrop)
	for tx := range s.toApply {
		all.toApply[tx], all.rowOf[tx] = true, row
	}
	for _, a := range s.resigned {
		all.rowOf[a.Txs[0].ID] = row
	}
}

func (b *bulkResolver) answerRequest() Request {
	return Request{Once: b.req.Once, Both: b.req.Both, Always: b.req.Always, Side: b.req.Side}
}

// isAnswerFor reports whether the request is meant as the answer to a row's question. Both alone also keeps
// new rows with one key.
func (b *bulkResolver) isAnswerFor(row *selectedRow) bool {
	isAsked := func(c exchange.OpenCell) bool {
		return slices.ContainsFunc(c.Others, func(x exchange.Claim) bool { return x.Question != nil })
	}
	return b.req.Once || b.req.Both && (b.req.Always || b.req.Side != object.ModeExclude || slices.ContainsFunc(row.described, isAsked))
}

// planAnswers is like plan, for the questions of a row.
func (b *bulkResolver) planAnswers(ctx context.Context, row *selectedRow, all *bulkPlan, reader *explain.QuestionReader) error {
	if row.cells[0].Row == "" {
		return unfitError(row, "it is no equal change", hintChoices)
	}
	s := b.newRowResolver(b.answerRequest())
	s.cells, s.described = row.cells, row.described
	if err := s.planAnswers(ctx, reader); err != nil {
		return err
	}
	all.add(row, s)
	return nil
}

// answerAll makes the blocks for the planned answers.
func (b *bulkResolver) answerAll(ctx context.Context, all *bulkPlan) error {
	if all.rows == nil {
		return nil
	}
	b.measure(all)
	err := all.resign(ctx, func(leader exchange.TxID, refusal error) error {
		all.rowOf[leader].obstacle = refusal
		return errLeftRows
	})
	if err != nil {
		return err
	}
	if err := b.applyAll(ctx, all); err != nil {
		return err
	}
	return runSteps(ctx, all.keepApplied, all.declareAnswer)
}

// planChange decides a waiting transaction that no row blocks.
func (s *rowResolver) planChange(row *selectedRow) error {
	tx := s.cells[0].Others[0].Tx
	switch {
	case s.Side == object.ModeOurs:
		s.toDrop[tx] = true
	case s.Side == object.ModeTheirs || s.namesWriter(s.described[0].Others[0].By):
		s.toApply[tx] = true
	default:
		return unfitError(row, s.Of+" has not made it", hintChoices)
	}
	return nil
}

func (s *rowResolver) planBoth(row *selectedRow) error {
	if !s.described[0].IsBetweenRows() {
		return unfitError(row, "the conflict is not between two new rows", hintChoices)
	}
	for _, x := range s.cells[0].Others {
		if x.Waits {
			s.toApply[x.Tx] = true
		}
	}
	return nil
}

func (s *rowResolver) planRest(row *selectedRow) error {
	for i := range s.described {
		cell := &s.described[i]
		for j := range cell.Others {
			if cell.MaySplit(&cell.Others[j]) {
				s.toApply[cell.Others[j].By.Transaction] = true
			}
		}
	}
	if len(s.toApply) == 0 {
		return unfitError(row, "no change of several rows waits for it", hintChoices)
	}
	return nil
}

// chooseAll writes the chosen values, and drops and applies the waiting transactions.
func (b *bulkResolver) chooseAll(ctx context.Context, all *bulkPlan) error {
	b.refused = map[string]error{}
	p, err := b.writeChoices(ctx, all.choices)
	if err != nil {
		return err
	}
	if len(b.refused) > 0 {
		return b.leaveRefusedRows(all)
	}
	b.refused = nil
	if err := b.commitAny(ctx, p); err != nil {
		return err
	}

	drop, err := all.inExclusionOrder(ctx, all.toDrop)
	if err != nil {
		return err
	}
	if err := b.discard(ctx, drop); err != nil {
		return err
	}
	b.measure(all)
	if err := b.applyAll(ctx, all); err != nil {
		return err
	}
	return all.keepApplied(ctx)
}

// leaveRefusedRows gives each row in b.refused its obstacle.
func (b *bulkResolver) leaveRefusedRows(all *bulkPlan) error {
	var unselected error // such as a row that a choice of another needs
	for _, refusal := range b.refused {
		unselected = refusal
	}
	for _, row := range all.rows {
		if refusal := b.refused[row.cells[0].Row]; refusal != nil {
			row.obstacle, unselected = fmt.Errorf("%s: %w", labelRow(&row.described[0]), refusal), nil
		}
	}
	if unselected != nil {
		return unselected
	}
	return errLeftRows
}

// measure sets the sizes of what a plan discards and applies.
func (b *bulkResolver) measure(all *bulkPlan) {
	for _, c := range all.choices {
		var lost []explain.Option
		for _, x := range append([]explain.Option{c.cell.Shown}, c.cell.Others...) {
			isSame := func(y explain.Option) bool { return c.cell.Same(x, y) }
			if !x.Waits && !isSame(c.Option) && !slices.ContainsFunc(lost, isSame) {
				lost = append(lost, x)
			}
		}
		b.out.Values += uint64(len(lost))
	}

	var applied, dropped []exchange.Claim
	for _, row := range all.rows {
		for _, cell := range row.described {
			for _, x := range cell.Others {
				if x.Waits && x.By != nil && all.toApply[x.By.Transaction] {
					applied = append(applied, x)
					if b.req.ByRule { // the rule keeps one of its value and the one that is shown
						b.out.Values++
					}
				} else if x.Waits && x.By != nil && all.toDrop[x.By.Transaction] {
					dropped = append(dropped, x)
				}
			}
		}
	}
	for _, a := range all.resigned {
		applied = append(applied, *a.claim)
	}
	b.applied = append(b.applied, applied...)
	b.out.Applied, b.out.Discarded = exchange.SizeOf(b.applied...), exchange.SizeOf(dropped...)
}

// applyAll replays the groups of the chosen transactions together. It gives an obstacle to the rows of those
// that cannot be applied as they were signed.
func (b *bulkResolver) applyAll(ctx context.Context, all *bulkPlan) error {
	leaders, err := all.inExclusionOrder(ctx, all.toApply)
	if err != nil {
		return err
	}
	if len(leaders) == 0 {
		return nil
	}
	items, err := b.withGroups(ctx, object.OrderReplay, selectAll(leaders))
	if err != nil {
		return err
	}

	before := b.head
	var tried exchange.MergeResult
	err = orderStep{b.decisionBuilder, object.OrderReplay, &tried}.decide(ctx, items)
	if err != nil && (!errors.Is(err, edit.ErrConflict) || len(tried.Excluded) == 0) {
		return err
	}
	for _, x := range tried.Excluded {
		if row := all.rowOf[x.Transaction]; row != nil && !x.Partial {
			why := strings.TrimSuffix("the waiting change cannot be applied: "+x.Reason.String()+": "+x.Words, ": ")
			row.obstacle, err = unfitError(row, why, hintChoices), errLeftRows
		}
	}
	if err != nil {
		return err
	}
	if b.req.ByRule && b.hasDisplaced {
		return hint.With(fmt.Errorf("%s: %w: a waiting change conflicts in more than its rules", b.describeSelection(), edit.ErrRefused),
			hintChoices)
	}
	return b.settleReplayed(ctx, before, items)
}

// splitAll applies the chosen transactions without their rows in conflict.
func (b *bulkResolver) splitAll(ctx context.Context, all *bulkPlan) error {
	rows := map[exchange.TxID]string{}
	for tx, row := range all.rowOf {
		rows[tx] = row.cells[0].Row
	}
	unsplit, err := all.split(ctx, rows)
	for tx, why := range unsplit {
		all.rowOf[tx].obstacle = why
	}
	b.out.Split = all.rest
	return err
}

// maxListedMoves limits BulkDecision.Moves.
const maxListedMoves = 20

// keepAllRows gives new keys to all but one of the rows that compete for each key.
func (b *bulkResolver) keepAllRows(ctx context.Context, all *bulkPlan) error {
	b.keepsBothRows = true
	b.measure(all)
	if err := b.applyAll(ctx, all); err != nil {
		return err
	}
	rows, err := all.rowsWithRivals(ctx)
	if err != nil {
		return err
	}
	for _, row := range all.rows {
		if row.cells[0].Field == cellmerge.Existence {
			rows = append(rows, row.cells[0].Row)
		}
	}
	slices.Sort(rows)
	all.cells, all.described = all.rows[0].cells, all.rows[0].described

	rows, err = all.separateUnreferring(ctx, slices.Compact(rows))
	for len(rows) > 0 && err == nil {
		rows, err = all.separateNext(ctx, rows)
	}
	b.out.Moved, b.out.Moves = uint64(len(all.moves)), all.moves[:min(len(all.moves), maxListedMoves)]
	return err
}

// separateUnreferring separates the rivals under many keys in one block, and returns the keys that it leaves
// to separateNext: those of rows that refer to others. A block ends with a row that others refer to, since
// the next move must see the new references.
func (s *rowResolver) separateUnreferring(ctx context.Context, rows []string) (rest []string, err error) {
	m, err := s.newRowMover(ctx)
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		rivals, err := s.readRivals(ctx, row)
		if err != nil {
			return nil, err
		}
		if len(rivals) < 2 {
			continue
		}
		parent, err := m.findContestedParent(ctx, row, rivals)
		if err != nil {
			return nil, err
		}
		if parent != "" {
			rest = append(rest, row)
			continue
		}

		count := len(m.moves)
		if err := s.planSeparation(ctx, m, row, rivals); err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(m.moves[count:], func(move RowMove) bool { return move.References > 0 }) {
			continue
		}
		if err := s.commitMoves(ctx, m); err != nil {
			return nil, err
		}
		if m, err = s.newRowMover(ctx); err != nil {
			return nil, err
		}
	}
	return rest, s.commitMoves(ctx, m)
}
