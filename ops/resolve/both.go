package resolve

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/migrating"
	"aergo/ops/query"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
)

// A RowMove records that a row got a new key, because a decision kept both of the rows that competed for its
// old key.
type RowMove struct {
	Table    string
	From, To []rowkey.Component
	Author   object.Identity // the creator of the row
	// References is the number of rows that now refer to the new key in place of the old one.
	References uint64
}

// rival is one of the rows that compete for a key.
type rival struct {
	origin exchange.TxID // the transaction that created it
	batch  branch.Batch  // the batch that holds origin
	fields []byte
}

// readRivals returns the different rows that merged branches have created under one state key, starting with
// the row that the table shows. It returns nil if the key has no such conflict. If the conflict lists several
// versions of the same row, only the first version is returned.
func (d *decisionBuilder) readRivals(ctx context.Context, row string) (rivals []rival, err error) {
	r, err := conflicts.Row(ctx, d.ledger.State(d.head), row)
	if err != nil || !r.HasRivals() {
		return nil, err
	}
	for i, a := range r.Open[cellmerge.Existence] {
		x := rival{origin: exchange.TxID(a.By), fields: a.Value}
		if i == 0 {
			x.fields = r.Fields
		}
		if x.fields == nil || slices.ContainsFunc(rivals, func(y rival) bool { return y.origin == x.origin }) {
			continue
		}
		if x.batch, err = d.ledger.Batch(ctx, a.By.Batch); err != nil {
			return nil, err
		}
		rivals = append(rivals, x)
	}
	return rivals, nil
}

// rowsWithRivals returns the sorted state keys for which several rows compete, among the keys that the
// transactions in s.toApply touch. These transactions were waiting for the user to resolve a conflict, and
// have just been applied.
func (s *rowResolver) rowsWithRivals(ctx context.Context) (rows []string, err error) {
	reader, tree := s.newTxReader(), conflicts.Cached(s.ledger.State(s.head))
	if hasAny, err := conflicts.AnyOpen(ctx, tree); !hasAny {
		return nil, err
	}
	for _, tx := range slices.SortedFunc(maps.Keys(s.toApply), exchange.TxID.Compare) {
		w, err := reader.read(ctx, tx)
		if err != nil {
			return nil, err
		}
		for _, op := range w.ops {
			open, err := conflicts.Cells(ctx, tree, string(op.Key))
			if err != nil {
				return nil, err
			}
			if open[cellmerge.Existence].HasRivals() {
				rows = append(rows, string(op.Key))
			}
		}
	}
	slices.Sort(rows)
	return slices.Compact(rows), nil
}

// keepApplied decides conflicts between rows with the same key in favour of the transactions that were
// waiting for the decision and have just been applied. Applying such a transaction makes its rows visible,
// but the rows that it displaced stay listed as candidates until this step.
func (s *rowResolver) keepApplied(ctx context.Context) error {
	if err := s.removeSpareRows(ctx); err != nil {
		return err
	}
	rows, err := s.rowsWithRivals(ctx)
	if err != nil || rows == nil {
		return err
	}
	records, err := explain.RecordsOf(ctx, s.ledger, s.head, rows...)
	if err != nil {
		return err
	}
	choices := lists.Map(rows, func(row string) choice { return keepShown(records, records.Cell(row, cellmerge.Existence)) })
	p, err := s.writeChoices(ctx, choices)
	if err != nil {
		return err
	}
	return s.commitAny(ctx, p)
}

// keepBoth applies the transactions that wait because of the requested key, and then gives new keys to all
// but one of the rows that compete for it. It does the same for the other keys that these transactions
// contest.
func (s *rowResolver) keepBoth(ctx context.Context) error {
	cell := s.cells[0]
	s.message = cmp.Or(s.message, "Keep both rows of "+s.rowLabel())
	for _, x := range cell.Others {
		if x.Waits && cell.Field == cellmerge.Existence {
			s.toApply[x.Tx] = true
		}
	}
	do, err := s.inExclusionOrder(ctx, s.toApply)
	if err != nil {
		return err
	}
	s.keepsBothRows = true
	if err := s.applyWaiting(ctx, do...); err != nil {
		return err
	}

	if rivals, err := s.readRivals(ctx, cell.Row); err != nil || len(rivals) < 2 {
		return cmp.Or(err, hint.With(
			fmt.Errorf("%s: %w: the conflict is not between two new rows", s.rowLabel(), edit.ErrRefused),
			"resolve it with --keep-local or --take-other instead of --both",
		))
	}
	rows, err := s.rowsWithRivals(ctx)
	if !slices.Contains(rows, cell.Row) {
		rows = append(rows, cell.Row)
	}
	for len(rows) > 0 && err == nil {
		rows, err = s.separateNext(ctx, rows)
	}
	return err
}

// separateNext takes a list, rows, of state keys under each of which several different rows were created. It
// picks one key, makes the block that gives its rows distinct keys, and returns the remaining state keys. A
// referenced row is handled before the rows that refer to it, because moving the referring rows would hide
// which transaction wrote their references.
func (s *rowResolver) separateNext(ctx context.Context, rows []string) (rest []string, err error) {
	m, err := s.newRowMover(ctx)
	if err != nil {
		return nil, err
	}
	var parent string
	for i, row := range rows {
		rivals, err := s.readRivals(ctx, row)
		if err != nil || len(rivals) < 2 { // the row has already moved along with a row that it refers to
			return slices.Delete(rows, i, i+1), err
		}
		if parent, err = m.findContestedParent(ctx, row, rivals); err != nil {
			return nil, err
		}
		if parent == "" {
			return slices.Delete(rows, i, i+1), s.separate(ctx, m, row, rivals)
		}
	}

	spec, err := newPut([]byte(parent))
	name := rowName(spec.Table, spec.Key)
	return nil, cmp.Or(err, hint.With(
		fmt.Errorf("%s: %w: it refers to %s, which both sides added as different rows", s.rowLabel(), edit.ErrRefused, name),
		"resolve "+name+" first; aergo resolve --both there also separates the rows that refer to it",
	))
}

// separate makes a block that gives distinct keys to rivals, different rows that were created under the same
// key. One row keeps the key, and the others get new keys.
func (s *rowResolver) separate(ctx context.Context, m *rowMover, row string, rivals []rival) error {
	if err := s.planSeparation(ctx, m, row, rivals); err != nil {
		return err
	}
	return s.commitMoves(ctx, m)
}

// planSeparation adds the operations of separate to m.
func (s *rowResolver) planSeparation(ctx context.Context, m *rowMover, row string, rivals []rival) error {
	var unshown []migrating.Listed
	for _, x := range rivals[1:] {
		values := table.FieldList(x.fields)
		unshown = append(unshown, migrating.Listed{Row: row, Cell: cellmerge.Existence, By: cellmerge.Tx(x.origin), Values: values})
	}
	if err := s.checkUnits(ctx, unshown); err != nil {
		return err
	}
	stays, err := s.findKeeper(ctx, row, rivals)
	if err != nil {
		return err
	}
	var newKey []rowkey.Component
	if s.NewKey != "" && row == s.cells[0].Row {
		if newKey, err = s.parseNewKey(ctx, m, len(rivals)); err != nil {
			return err
		}
	}
	return m.separate(ctx, row, rivals, stays, newKey)
}

// commitMoves makes a block of the operations in m, if there are any.
func (s *rowResolver) commitMoves(ctx context.Context, m *rowMover) error {
	p, err := s.writeSpecs(ctx, m.specs, m.marks)
	if err != nil {
		return hint.With(err, "if the new key is the cause, choose another: aergo resolve TABLE KEY --both --new-key KEY")
	}
	s.moves = append(s.moves, m.moves...)
	return s.commitAny(ctx, p)
}

// findKeeper chooses which of rivals, rows that were created independently under the same key, keeps that
// key. It returns the index of that row.
func (s *rowResolver) findKeeper(ctx context.Context, row string, rivals []rival) (int, error) {
	ours := 0
	if s.toApply[rivals[0].origin] { // the first rival was just applied, and displaced the row that was shown
		ours = 1
	}
	var fitting []int
	for i, r := range rivals {
		by := &exchange.Writer{Author: r.batch.Author, Transaction: r.origin}
		if s.Side == object.ModeOurs && i == ours || s.Side == object.ModeTheirs && i != ours || s.namesWriter(by) {
			fitting = append(fitting, i)
		}
	}
	switch {
	case s.Side == object.ModeExclude && s.Of == "":
		return s.findPublished(ctx, row, rivals)
	case len(fitting) == 0:
		return 0, s.checkMatched(1, 0)
	case len(fitting) > 1:
		return 0, s.ambiguityError(ctx, s.cells[0])
	}
	return fitting[0], nil
}

// parseNewKey returns the key that the request names for the row that moves.
func (s *rowResolver) parseNewKey(ctx context.Context, m *rowMover, rivals int) ([]rowkey.Component, error) {
	if rivals > 2 {
		return nil, hint.With(fmt.Errorf("%s: %w: %d rows need a new key", s.rowLabel(), ErrSeveral, rivals-1),
			"run aergo resolve --both without --new-key to choose the keys automatically")
	}
	row, key, err := query.ParseKeyAt(ctx, query.Snapshot{Ledger: s.ledger, Tree: m.tree}, s.Table, s.NewKey)
	if err != nil {
		return nil, err
	}
	if isTaken, err := m.isTaken(ctx, row); err != nil || isTaken {
		return nil, cmp.Or(err, hint.With(fmt.Errorf("%s: %w", rowName(s.Table, key), table.ErrRowExists),
			"choose an unused key, or omit --new-key"))
	}
	return key, nil
}
