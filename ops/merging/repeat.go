package merging

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/merge"
	"aergo/merge/cellwise"
	"aergo/merge/hold"
	"aergo/merge/lineage"
	"aergo/ops/edit"
	"aergo/ops/migrating"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/migration"
	"aergo/table/operation"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// A migration with a data step is in effect beside the other side's rows only if it has run on them too
// (package migrating). Otherwise the incoming one of the two waits, and a pick or a replay is refused.

// repeatName begins the names of the corrections. No file has such a path.
const repeatName = "/migrations/"

// repetition is the correction that gives tables the rows which migrations make of both sides' work.
type repetition struct {
	*job
	*migrating.Work
	migrating.Repetition
	name   string
	misses []migrating.Miss
	sides  *cellwise.Outcome
	writes *migrating.Writes
	lines  map[string][2]lineage.Line // of writes.Shared

	subtracted migrating.Additions // by the room
}

// repeatMigrations returns those corrections, one for each group of migrations that share tables.
func (m *job) repeatMigrations(ctx context.Context, sides *cellwise.Outcome, tracer *lineage.Tracer) (all []correction, _ error) {
	work, err := m.readWork(ctx, sides)
	if err != nil {
		return nil, err
	}
	if work == nil {
		return nil, nil
	}
	for _, part := range work.Split() {
		found, err := m.repeatPart(ctx, part, sides, tracer)
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

// repeatPart returns the correction for one group, if it needs one.
func (m *job) repeatPart(ctx context.Context, work *migrating.Work, sides *cellwise.Outcome, tracer *lineage.Tracer) ([]correction, error) {
	r := &repetition{job: m, Work: work, name: repeatName + work.Name, misses: work.FindMisses(), sides: sides}
	isOpen := func(x migrating.Miss) bool { return r.isInEffect(x) || r.waitsUnexplained(x) }
	if r.misses == nil || !m.mayLift(r.name) && !slices.ContainsFunc(r.misses, isOpen) {
		return nil, nil
	}

	if m.failures[r.name] > 0 {
		return nil, r.blame(fmt.Errorf("%w: its rows are in conflict, or break a rule", migrating.ErrCannotRepeat))
	}
	var err error
	r.Repetition, err = m.site().Repeat(ctx, work, m.plan.Bases)
	if errors.Is(err, migrating.ErrCannotRepeat) || plumbing.IsLacking(err) {
		return nil, r.blame(err)
	}
	if err != nil {
		return nil, err
	}

	if r.writes, err = work.ReadWrites(); err != nil {
		return nil, err
	}
	r.lines = tracer.TraceKeys(r.writes.Shared)
	for row, lines := range r.lines {
		isGivenUp := func(s lineage.Step) bool { return r.IsGivenUp(s.Tx) }
		r.lines[row] = [...]lineage.Line{slices.DeleteFunc(lines[0], isGivenUp), slices.DeleteFunc(lines[1], isGivenUp)}
	}
	c := correction{name: r.name, message: "Run the migrations on the rows of the other side", lines: r.lines, find: r.findWrites}
	c.others, c.tables = r.writes.Transactions, work.Tables
	if m.mayLift(r.name) {
		c.findRoom = r.findRoom
		c.drops, err = r.listDrops(ctx)
		c.needsRoom = len(c.drops) > 0
	}
	return []correction{c}, err
}

func (c correction) isRepetition() bool { return c.findRoom != nil }

// findRepetition returns the correction that runs migrations on the table of a fault, or nil.
func findRepetition(all []correction, faults []hold.Fault) *correction {
	if faults == nil {
		return nil
	}
	_, id, _, _ := key.Split([]byte(faults[0].Rows[0])) // a malformed key is of no table
	at := slices.IndexFunc(all, func(c correction) bool { return c.isRepetition() && c.tables[id] })
	if at < 0 {
		return nil
	}
	return &all[at]
}

func (m *job) site() migrating.Site {
	return migrating.Site{Repo: m.repo, Ledger: edit.WithWriter(m.ledger, m.writer), Writer: m.writer, Branch: m.target.Name, Spill: m.spill}
}

// readWork returns the work of both sides if it may have a data step, and otherwise nil.
func (m *job) readWork(ctx context.Context, past *cellwise.Outcome) (*migrating.Work, error) {
	site, heads := m.site(), [...]branch.Block{m.plan.Target, m.plan.Source}
	base := site.Ledger.State(m.plan.Bases[0])
	for _, head := range heads {
		may, err := migration.MayLieBetween(ctx, base, site.Ledger.State(head))
		if err != nil {
			return nil, plumbing.IgnoreLacking(err)
		}
		if may {
			return site.ReadWork(ctx, past, heads)
		}
	}

	schemas, err := migration.ReadSchemas(ctx, base)
	if err != nil {
		return nil, plumbing.IgnoreLacking(err)
	}
	if len(schemas) == 0 {
		return nil, nil
	}
	if past.LackedBy(heads[0].ID, heads[1].ID) != nil || past.LackedBy(heads[1].ID, heads[0].ID) != nil {
		return site.ReadWork(ctx, past, heads) // the base may have a migration that waits on one side
	}
	work, err := m.readWorkAround(ctx, past)
	return work, plumbing.IgnoreLacking(err)
}

// readWorkAround is readWork for a migration that the merge base has, and that the first incoming change has
// missed.
func (m *job) readWorkAround(ctx context.Context, past *cellwise.Outcome) (*migrating.Work, error) {
	if len(m.plan.Spans) == 0 || m.plan.FastForward {
		return nil, nil
	}
	site := m.site()
	seen, err := site.Ledger.Block(ctx, m.plan.Spans[0].Batch.Mark.Block)
	if err != nil {
		return nil, err
	}
	may, err := migration.MayLieBetween(ctx, site.Ledger.State(seen), site.Ledger.State(m.plan.Bases[0]))
	if err != nil {
		return nil, err
	}
	if !may {
		return nil, nil
	}
	return site.ReadWorkAround(ctx, past, [...]branch.Block{m.plan.Target, m.plan.Source}, seen.ID)
}

func (r *repetition) isInEffect(x migrating.Miss) bool {
	return !r.sides.Status(x.Migration).IsAbsent && !r.sides.Status(x.Change).IsAbsent
}

// waitsUnexplained reports whether an incoming migration that cannot run again has begun to wait for another
// cause, such as a cell that it sets. Its conflict would then offer choices that apply a part of it.
func (r *repetition) waitsUnexplained(x migrating.Miss) bool {
	_, isExplained := r.unrepeated[x.Migration]
	return x.Side == 1 && !isExplained && r.failures[r.name] > 0 && r.Mode == object.ModeExclude && r.sides.Status(x.Migration).Waits() &&
		!r.sides.Status(x.Change).IsAbsent && !r.sides.StatusAt(r.plan.Target.ID, x.Migration).IsAbsent &&
		!r.sides.History().Has(r.plan.Target.ID, x.Migration)
}

// blame makes the incoming one of each migration and missed change wait. Later attempts only look whether
// that has been enough.
func (r *repetition) blame(cause error) error {
	r.failures[r.name] = maxFailures
	var migrations, changes []hold.Fault
	isBlamed := map[cellmerge.Tx]bool{}
	advice, failingRow := "; run it on ", ""
	if failure, ok := errors.AsType[*migrating.StatementError](cause); ok && failure.Row != "" {
		advice, failingRow = "; correct this row and merge again, or run it on ", failure.Row
	}
	for _, x := range r.misses {
		if x.Side == 1 {
			x.Row = cmp.Or(failingRow, x.Row)
		}
		fault := hold.Fault{Txs: []branch.TxID{x.Migration}, Words: cause.Error() + advice + string(r.target.Name)}
		if r.waitsUnexplained(x) {
			r.unrepeated[x.Migration] = hold.Explain(x.Migration, x.Row, fault.Words)
		}
		if x.Side == 0 {
			fault = hold.Fault{Txs: []branch.TxID{x.Change}, Words: "it has missed a migration, and " + cause.Error()}
		}
		isOfTarget := r.sides.History().Has(r.plan.Target.ID, fault.Txs[0])
		if !r.isInEffect(x) || isBlamed[fault.Txs[0]] || x.IsTwin && x.Side == 0 || isOfTarget {
			continue
		}
		isBlamed[fault.Txs[0]] = true
		r.unrepeated[fault.Txs[0]] = object.Hold{} // the fault has the words
		if x.Row != "" {
			fault.Rows = []string{x.Row}
		}
		if x.Side == 0 {
			changes = append(changes, fault)
		} else {
			migrations = append(migrations, fault)
		}
	}
	if migrations == nil && changes == nil { // they wait already
		return errUncorrectable
	}
	return hold.Blame(fmt.Errorf("merge: %w: %w", edit.ErrConflict, cause), slices.Concat(migrations, changes)...)
}

// listDrops returns the columns and tables that the migrations drop. The rules would keep them for the other
// side's values, although the data step may have moved these.
func (r *repetition) listDrops(ctx context.Context) (drops []tableField, _ error) {
	for id := range r.Tables {
		rows, err := readRows(ctx, schemaRow(id), r.Common, r.Wanted)
		if err != nil {
			return nil, err
		}
		schemas := lists.Map(rows, table.ReadStoredSchema)
		if schemas[1].IsDropped() && !schemas[0].IsDropped() {
			drops = append(drops, tableField{id, table.DroppedField})
		}
		for _, field := range schemas[1].ColumnIDs() {
			was, _ := schemas[0].Column(field)
			if is, _ := schemas[1].Column(field); is.Dropped && !was.Dropped {
				drops = append(drops, tableField{id, field})
			}
		}
	}
	return drops, nil
}

// A tableField is a column by the IDs of its table and itself, or with table.DroppedField the whole table.
type tableField struct{ table, field string }

// findRoom returns, for each side, the writes after which all transactions on the tables merge. The side
// without the migration takes its rows back. If both have it, the target takes back its definitions too.
func (r *repetition) findRoom(ctx context.Context) (room [2][][]execution.Effect, err error) {
	l := edit.WithWriter(r.ledger, r.writer)
	heads := [...]state.Tree{l.State(r.plan.Target), l.State(r.plan.Source)}
	side := 1 - r.misses[len(r.misses)-1].Side
	var loosen, restore []execution.Effect
	if r.HasTwins() {
		side = 0
		if loosen, restore, err = migrating.TakeBackSchemas(ctx, r.Tables, heads, r.Common); err != nil {
			return room, err
		}
	}
	rows, subtracted, err := r.TakeBackRows(ctx, side, heads, r.Common, r.lines)
	r.subtracted = subtracted
	room[side] = slices.Concat(merge.OneByOne(loosen), r.groupEffects(rows), merge.OneByOne(restore))
	return room, err
}

// maxEffectsAsOne limits the writes that are made as one transaction, at whose end references and unique
// values are checked.
const maxEffectsAsOne = 1000

func (r *repetition) groupEffects(effects []execution.Effect) [][]execution.Effect {
	r.SortEffects(effects)
	if len(effects) > 1 && len(effects) <= maxEffectsAsOne {
		return [][]execution.Effect{effects}
	}
	return merge.OneByOne(effects)
}

// findWrites returns the transactions that give a merged state the wanted rows.
func (r *repetition) findWrites(ctx context.Context, merged state.Tree) ([][]execution.Effect, error) {
	effects, err := migrating.FindEffects(ctx, r.Tables, merged, r.Wanted)
	if err != nil {
		return nil, err
	}
	if effects, err = r.closeConflicts(ctx, merged, effects); err != nil {
		return nil, err
	}
	if effects, err = r.subtracted.AddAgain(ctx, effects, r.Wanted); err != nil {
		return nil, err
	}
	if effects != nil && r.takesOneBlock() {
		return nil, r.blame(fmt.Errorf("%w: the branch takes only what was approved", migrating.ErrCannotRepeat))
	}
	notes, err := r.noteAddedKeys(ctx, merged, effects)
	return append(r.groupEffects(effects), merge.OneByOne(notes)...), err
}

// noteAddedKeys returns the writes that give migration.KeysNote to the tables with rows that neither side
// has.
func (r *repetition) noteAddedKeys(ctx context.Context, merged state.Tree, effects []execution.Effect) (notes []execution.Effect, _ error) {
	field, isDone := table.NoteField(migration.KeysNote), map[string]bool{}
	for _, e := range effects {
		_, id, _, err := key.Split(e.Key)
		if err != nil {
			return nil, err
		}
		if r.writes.Has(e.Key) || isDone[id] || e.Kind != execution.EffectPut {
			continue
		}
		isDone[id] = true
		schema, _, err := merged.Get(ctx, []byte(schemaRow(id)))
		if err != nil {
			return nil, err
		}
		if _, has := table.Lookup(schema, field); !has {
			note := execution.Effect{Key: []byte(schemaRow(id))}
			roweffect.AddField(&note, field, value.AppendText(nil, "skip"))
			notes = append(notes, note)
		}
	}
	return notes, nil
}

// closeConflicts extends effects, so that they write all open cells of the rows that both sides have changed.
func (r *repetition) closeConflicts(ctx context.Context, merged state.Tree, effects []execution.Effect) ([]execution.Effect, error) {
	byRow := map[string]execution.Effect{}
	for _, e := range effects {
		byRow[string(e.Key)] = e
	}
	for row, lines := range listShared(correction{lines: r.lines}) {
		stored, err := conflicts.Row(ctx, merged, row)
		if err != nil {
			return nil, err
		}
		if stored.Open != nil && len(lines[0]) > 0 && lines[0][0].Op.Code != operation.Define {
			byRow[row] = closeCells(row, stored, byRow[row])
		}
	}
	effects = nil
	for _, row := range slices.Sorted(maps.Keys(byRow)) {
		effects = append(effects, byRow[row])
	}
	return effects, nil
}

// checkMissedMigrations refuses a pick or a replay that puts a data step beside a change which it has missed.
func (v *Review) checkMissedMigrations(ctx context.Context) error {
	seen, ok, err := v.findSeen(ctx)
	if err != nil {
		return plumbing.IgnoreLacking(err)
	}
	if !ok {
		return nil
	}
	site := migrating.Site{Repo: v.Repo, Ledger: v.Ledger}
	isIncoming, found, err := site.FindMoved(ctx, seen, v.Before, v.After, v.Made == nil)
	if err != nil {
		return plumbing.IgnoreLacking(err)
	}
	switch {
	case !found:
		return nil
	case isIncoming:
		return hint.With(fmt.Errorf("%w: %w: this branch has other rows than its author had", edit.ErrRefused, migrating.ErrMissed),
			"nothing was changed; run the migration on this branch, as with aergo sql --serve")
	}
	return hint.With(fmt.Errorf("%w: %w: the change was made for the rows before it, or after it", edit.ErrRefused, migrating.ErrMissed),
		"nothing was changed; make the change again on this branch, as with aergo sql")
}
