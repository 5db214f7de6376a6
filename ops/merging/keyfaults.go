package merging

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
	"aergo/merge/cellwise"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/migration"
	"aergo/table/operation"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// If changes cannot move to a table's new key, those of the side with the old key wait. Where that is not
// allowed or does not help, the target keeps the table as it is, and all incoming changes to it wait.
//
// A transaction names its rows by their keys. So one that waits cannot be applied under another key, except
// by a merge, which moves the rows back first.

// maxKeyReports is the number of attempts after which a merge gives up moving a table's rows.
const maxKeyReports = 5

// blameTable marks a refusal as the fault of all incoming changes to a table.
func (t *keyChange) blameTable(refusal error) error {
	return hold.Blame(refusal, hold.Fault{
		Rows: []string{schemaRow(t.table)}, Field: table.KeyField, Scope: hold.WholeTable,
		Words: "the table's key was changed, and the rows of the two sides do not fit together",
	})
}

// holdsTable reports whether an earlier attempt has called blameTable.
func (m *job) holdsTable(id string) bool {
	return slices.ContainsFunc(m.reports, func(faults []hold.Fault) bool {
		return faults[0].Scope == hold.WholeTable && faults[0].Rows[0] == schemaRow(id)
	})
}

// refuseToMove returns the error of a target that cannot make the blocks that move rows. A pusher is asked to
// make them, unless they have tried already, and so is the author of a proposal. Otherwise the table waits.
func (m *job) refuseToMove(t *keyChange) error {
	refusal := fmt.Errorf("table %s: %w on one side, and %w", t.name(), ErrKeyChanged, ErrMovesRows)
	if !m.isProtected && (m.plan.FastForward || m.from != FromPush && !m.isProposed) {
		return t.blameTable(refusal)
	}
	return hint.With(refusal, "run aergo merge "+m.plan.Target.ID.Short()+" on the other branch first, in a clone")
}

// blameOldSide returns a refusal for faults of the side that has kept the old key.
func (k *keySetter) blameOldSide(t *keyChange, problem string, faults []hold.Fault) error {
	refusal := fmt.Errorf("table %s: %w on one side, and %s", t.name(), ErrKeyChanged, problem)
	if faults == nil || !k.mayHoldOldSide(t) {
		return t.blameTable(refusal)
	}
	for i := 0; i < len(faults) && t.theirsRekeyed; i++ {
		faults[i].Scope = hold.TargetSide
	}
	return hold.Blame(refusal, faults...)
}

// movedTable lists how a merge has moved the rows of a table to its new key.
type movedTable struct {
	*keyChange
	moves []edit.KeyMove
}

// withOldKeys turns the faults of moved rows into faults of the side with the old key, where that may be
// held.
func (m *job) withOldKeys(faults []hold.Fault) []hold.Fault {
	for _, t := range m.moves {
		if !m.mayHoldOldSide(t.keyChange) {
			continue
		}
		oldKeys := map[string]string{}
		for _, move := range t.moves {
			oldKeys[string(rowkey.RowFromEncoded(t.table, move.To))] = string(rowkey.RowFromEncoded(t.table, move.From))
		}
		for i := range faults {
			for at, row := range faults[i].Rows {
				faults[i].Rows[at] = cmp.Or(oldKeys[row], row)
				if oldKeys[row] != "" && t.theirsRekeyed {
					faults[i].Scope = hold.TargetSide
				}
			}
		}
	}
	return faults
}

func (m *job) mayHoldOldSide(t *keyChange) bool {
	return len(m.reports) < maxKeyReports && (!t.theirsRekeyed || !t.oursRekeyed && !m.policy().KeepsTarget)
}

// describeMisfit returns the fault of a row, or of two, that cannot have the new key.
func (t *keyChange) describeMisfit(tuples ...[]byte) hold.Fault {
	f := hold.Fault{Fields: t.next, Words: "its row does not fit the table's new key, " + strings.Join(columnNames(t.ours, t.next), ", ")}
	for _, tuple := range tuples {
		f.Rows = append(f.Rows, string(rowkey.RowFromEncoded(t.table, tuple)))
	}
	return f
}

// blameMove returns the error for a table whose rows could not move. It does not wrap edit.ErrColumns,
// because the user has requested no change of a schema.
func (k *keySetter) blameMove(t *keyChange, isMerged bool, cause error) error {
	var faults []hold.Fault
	if misfits, ok := errors.AsType[*edit.MisfitsError](cause); ok && isMerged {
		for _, tuples := range misfits.Rows {
			faults = append(faults, t.describeMisfit(tuples...))
		}
	}
	if columns, ok := errors.AsType[*edit.ColumnsError](cause); ok {
		return k.blameOldSide(t, "the merged rows do not fit the new key: "+columns.Reason, faults)
	}
	if errors.Is(cause, edit.ErrRefused) {
		return t.blameTable(fmt.Errorf("table %s: %w on one side, and both sides changed rows: %w", t.name(), ErrKeyChanged, cause))
	}
	return cause
}

// findKeyBase returns the block from which the sides have changed a table's key. That is the merge base,
// unless it has a change of the key that waits on one side, which would seem to have changed the key back.
func (m *job) findKeyBase(ctx context.Context, tableID string) (branch.Block, error) {
	l, base := m.ledger, m.plan.Bases[0]
	var heads []branch.Block // the sides on which the merge may apply what waits
	if m.policy().Retry != hold.RetryNone || m.Mode == object.ModeTheirs {
		heads = append(heads, m.plan.Target)
	}
	if m.from != FromOrigin { // a clone follows its origin
		heads = append(heads, m.plan.Source)
	}
	for _, head := range heads {
		differs, err := hasMovedRows(ctx, tableID, l.State(base), l.State(head))
		if err != nil {
			return base, err
		}
		if !differs {
			continue
		}
		past, err := cellwise.TryForward(ctx, l, m.plan.Target, m.plan.Source)
		if err != nil {
			return base, err
		}
		base = past.Header(findShared(past, base.ID, head.ID, setsKeyOf(tableID)))
		if err := past.Err(); err != nil {
			return base, err
		}
	}
	return base, nil
}

// checkUnedited blames a table whose new key waits on a side that has edited or deleted an older row.
// The merge base has that row only under the new key. So the rules would take each cell that moves back for
// a new value, which could win over the edit.
func (m *job) checkUnedited(ctx context.Context, t *keyChange) error {
	if t.shared.ID == m.plan.Bases[0].ID {
		return nil
	}
	old := m.plan.Target
	if t.oursRekeyed && !t.theirsRekeyed {
		old = m.plan.Source
	}
	isEdit := func(_, was, _ []byte) bool { return was != nil }
	isEdited, err := state.Differs(ctx, m.ledger.State(t.shared), m.ledger.State(old), migration.RowSpan(t.table), isEdit)
	if !isEdited {
		return err
	}
	m.repo.Opts.Note("the new key of " + t.name() + " waits beside edited rows; run its migration on the branch where it waits, and merge again")
	return t.blameTable(fmt.Errorf("table %s: %w on one side, and waits on the other", t.name(), ErrKeyChanged))
}

func setsKeyOf(tableID string) func(operation.Op) bool {
	return func(op operation.Op) bool {
		return op.Code == operation.Define && op.Table == tableID && op.Writes(table.KeyField)
	}
}

// disagreesOn reports whether one side has applied a change to a table that the other side leaves out. That
// is like a change of its rows, although the merge base may have it.
func (m *job) disagreesOn(ctx context.Context, tableID string) (bool, error) {
	target, source := m.plan.Target, m.plan.Source
	past, err := cellwise.TryForward(ctx, m.ledger, target, source)
	if err != nil {
		return false, err
	}
	isInTable := func(op operation.Op) bool { return op.Table == tableID && op.Code != operation.Define }
	for _, sides := range [][2]object.Hash{{target.ID, source.ID}, {source.ID, target.ID}} {
		for _, tx := range past.LackedBy(sides[0], sides[1]) {
			if c := past.Read(tx); c != nil && past.StatusAt(sides[0], tx).Waits() && slices.ContainsFunc(c.Ops, isInTable) {
				return true, past.Err()
			}
		}
	}
	return false, past.Err()
}

// checkClashes finds the atomic transactions that set a cell under the old key, which one of the other side
// may have changed under the new key. Package hold takes these for different rows. target and source have
// the old keys again.
func (k *keySetter) checkClashes(target, source branch.Block) error {
	past, err := cellwise.TryForward(k.ctx, k.ledger, target, source)
	if err != nil {
		return err
	}
	isHeld := lists.Set(slices.Concat(k.reports...), func(f hold.Fault) branch.TxID { return cmp.Or(f.Txs...) })

	for i := range k.tables {
		t, old, moved := &k.tables[i], source.ID, target.ID
		if t.theirsRekeyed {
			old, moved = moved, old
		}
		if t.oursRekeyed == t.theirsRekeyed || !slices.ContainsFunc(past.ReadOnlyIn(moved, old, nil), t.editsAtomically) {
			continue
		}
		var faults []hold.Fault
		for _, c := range past.ReadOnlyIn(old, moved, nil) {
			if row := t.findClash(past.History(), c, moved, k.takenKeys); row != "" && !isHeld[c.Tx] {
				words := "the other side has changed the same row, and the table's key"
				faults = append(faults, hold.Fault{Txs: []branch.TxID{c.Tx}, Rows: []string{row}, Words: words})
			}
		}
		if faults != nil {
			return cmp.Or(past.Err(), k.blameOldSide(t, "changes of both sides set the same cell", faults))
		}
	}
	return past.Err()
}

// checkKeysApply blames a table whose new key belongs to an incoming migration that waits at merged. Moving
// the rows would apply a part of it.
func (k *keySetter) checkKeysApply(merged branch.Block) error {
	past, err := cellwise.TryForward(k.ctx, k.ledger, k.plan.Target, merged)
	if err != nil {
		return err
	}
	for i := range k.tables {
		t := &k.tables[i]
		isLeftOut := func(c *cellwise.Change) bool {
			return !c.ByMerge && slices.ContainsFunc(c.Ops, setsKeyOf(t.table)) && past.Status(c.Tx).IsAbsent
		}
		definitions := map[string]bool{schemaRow(t.table): true}
		if !t.theirsRekeyed || t.oursRekeyed {
			continue
		}
		if slices.ContainsFunc(past.ReadOnlyIn(k.plan.Source.ID, k.plan.Target.ID, definitions), isLeftOut) {
			return cmp.Or(past.Err(), k.blameOldSide(t, "the migration that changes it waits", nil))
		}
	}
	return past.Err()
}

// editsAtomically reports whether c is an atomic transaction on the table's rows, other than a row's move.
func (t *keyChange) editsAtomically(c *cellwise.Change) bool {
	isInTable := func(op operation.Op) bool { return op.Table == t.table && op.Code != operation.Define }
	return c.IsAtomic && !isMove(c) && slices.ContainsFunc(c.Ops, isInTable)
}

// isMove reports whether c moves a row as a change of its table's key does.
func isMove(c *cellwise.Change) bool {
	return len(c.Ops) == 2 && c.Ops[0].Code == operation.Del && c.Ops[1].Code == operation.Insert && c.Ops[0].Table == c.Ops[1].Table
}

// findClash returns a row in which c, if it is atomic, sets what the other side has changed. It returns "" if
// there is none but the taken ones, or if that side has all the values of c.
func (t *keyChange) findClash(past cellmerge.History, c *cellwise.Change, other object.Hash, taken map[string]bool) (row string) {
	if !t.editsAtomically(c) {
		return ""
	}
	isThere := true
	for _, op := range c.Ops {
		was, is := past.Row(t.shared.ID, string(op.Key)).Fields, past.Row(other, string(op.Key)).Fields
		fields := op.Names()
		if op.Code == operation.Del {
			fields = roweffect.FieldNames(was)
		}
		for _, field := range fields {
			v, _ := table.Lookup(is, field)
			isThere = isThere && !op.Code.IsDelta() && value.Equal(v, op.ValueOf(field))
		}
		isTaken := taken[string(op.Key)]
		if op.Table == t.table && op.Code != operation.Define && !op.Code.IsDelta() && !isTaken && differIn(was, is, fields...) {
			row = cmp.Or(row, string(op.Key))
		}
	}
	if isThere {
		return ""
	}
	return row
}

// checkReplayedKeys fails if a waiting transaction has been applied under another key, or other units, than
// its author used.
func (v *Review) checkReplayedKeys(ctx context.Context) error {
	past, err := cellwise.TryForward(ctx, v.Ledger, v.Before, v.After)
	if err != nil {
		return err
	}
	type view struct {
		block object.Hash
		table string
	}
	isChecked := map[view]bool{}
	for _, tx := range past.LackedBy(v.Before.ID, v.After.ID) {
		c := past.Read(tx)
		for i := 0; c != nil && i < len(c.Ops); i++ {
			seen := view{c.Position.Block, c.Ops[i].Table}
			if isChecked[seen] {
				continue
			}
			isChecked[seen] = true
			if err := v.checkAuthorsView(ctx, tx, seen.table, v.Ledger.State(past.Header(seen.block))); !plumbing.IsLacking(err) && err != nil {
				return err
			}
		}
	}
	return plumbing.IgnoreLacking(past.Err())
}

func (v *Review) checkAuthorsView(ctx context.Context, tx branch.TxID, tableID string, seen state.Tree) error {
	move := cellwise.Move{From: seen, To: v.Ledger.State(v.Before), Result: v.Ledger.State(v.After), IsCompleted: true}
	hasMoved, err := hasMovedRows(ctx, tableID, move.From, move.To)
	if err != nil {
		return err
	}
	cause := ErrKeyChanged
	if !hasMoved {
		err := move.ReviewMigration(ctx, []byte(schemaRow(tableID)))
		if !errors.As(err, new(*cellwise.MoveError)) {
			return err
		}
		cause = fmt.Errorf("%w: %w", edit.ErrRefused, err)
	}
	name := query.ChangeName(ctx, v.Repo, exchange.TxID(tx))
	return hint.With(fmt.Errorf("cannot apply %s to table %s: %w", name, tableID, cause),
		"discard it with aergo resolve "+name+" --keep-local, and make the change again")
}

// hasMovedRows reports whether a table's rows are under different keys in two states.
func hasMovedRows(ctx context.Context, tableID string, a, b state.Tree) (bool, error) {
	var keys [2][]string
	for i, tree := range [...]state.Tree{a, b} {
		schema, err := readSchema(ctx, tree, tableID)
		if err != nil {
			return false, err
		}
		if schema == nil || len(schema.Key) == 0 {
			return false, nil
		}
		keys[i] = keyFields(schema)
	}
	return wasRekeyed(ctx, tableID, a, b, keys[0], keys[1])
}
