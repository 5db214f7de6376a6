package migrating

import (
	"bytes"
	"cmp"
	"context"
	"iter"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/merge/cellwise"
	"aergo/merge/hold"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/migration"
	"aergo/table/operation"
)

// Work is what each of two sides has done without the other.
type Work struct {
	// Tables has the IDs of the tables that the data steps read or write.
	Tables map[string]bool
	// Name tells the parts of Split apart, and owners has the part of each table.
	Name   string
	owners map[string]*Work

	past  *cellwise.Outcome
	heads [2]branch.Block
	steps [2][]*step
	start object.Hash // the block before all steps, if that is known
	links links
}

// A step is a transaction, or several that belong together.
type step struct {
	changes   []*cellwise.Change         // without their followers
	followers map[cellmerge.Tx]followers // by change; the steps of a side share it

	record  *migration.Record // may be nil
	guess   *guess            // nil unless it is a migration without a record
	tables  map[string]bool   // those of its data step; nil if it has none
	version string            // the one that it lists, or that the next step lists for it
	twin    *step             // the same migration, run by the other side
	isMixed bool              // it may include other connections' transactions, which no twin replaces
	isPart  bool              // of a script
	// constants has the other tables to which its data step adds rows. These merge like anybody's.
	constants map[string]bool
	// hasStrays is set if an ordinary change between the parts of its script waits on the other side. That
	// may be a statement of the script, which a twin has run too.
	hasStrays bool

	proven outcome
}

func (x *step) first() *cellwise.Change { return x.changes[0] }

func (x *step) ops(yield func(*operation.Op) bool) {
	for _, c := range x.changes {
		for i := range c.Ops {
			if !yield(&c.Ops[i]) {
				return
			}
		}
	}
}

// findOp returns the first operation that is accepts, or nil.
func (x *step) findOp(is func(*operation.Op) bool) *operation.Op {
	for op := range x.ops {
		if is(op) {
			return op
		}
	}
	return nil
}

func (x *step) hasOp(is func(*operation.Op) bool) bool { return x.findOp(is) != nil }

func isDefinition(op *operation.Op) bool { return op.Code == operation.Define }
func changesKey(op *operation.Op) bool {
	return isDefinition(op) && op.Writes(table.KeyField) && op.SawRow
}
func isVersion(op *operation.Op) bool {
	return !isDefinition(op) && migration.RecordsVersions(op.Table)
}
func isData(op *operation.Op) bool { return !isDefinition(op) && !isVersion(op) }

// ReadWork returns the work of two heads. past must know both.
func (s Site) ReadWork(ctx context.Context, past *cellwise.Outcome, heads [2]branch.Block) (*Work, error) {
	return s.readWorkSince(ctx, past, heads, [...]object.Hash{heads[1].ID, heads[0].ID})
}

// ReadWorkAround concerns two heads that have each merged one migration, and run it on rows of their own. A
// count or a rank is then right for neither side's rows together. So it returns all their work since before
// that migration, in which the steps that both have are twins. It returns nil if there is no such migration.
// seen is the block on which the second head's first own change was made.
func (s Site) ReadWorkAround(ctx context.Context, past *cellwise.Outcome, heads [2]branch.Block, seen object.Hash) (*Work, error) {
	history := past.History()
	shared, err := readSteps(past, heads[1].ID, seen)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(shared, func(x *step) bool { return x.record.HasDataStep() && history.Has(heads[0].ID, x.first().Tx) })
	if at < 0 {
		return nil, past.Err()
	}
	before := history.Before(shared[at].first().Tx)
	w, err := s.readWorkSince(ctx, past, heads, [...]object.Hash{before, before})
	if err != nil {
		return nil, err
	}
	var hasMissed [2]bool
	for _, x := range w.FindMisses() {
		hasMissed[x.Side] = hasMissed[x.Side] || !x.IsTwin
	}
	if !hasMissed[0] || !hasMissed[1] {
		return nil, nil
	}
	return w, nil
}

// readWorkSince returns what each head has, and the block of the same index lacks.
func (s Site) readWorkSince(ctx context.Context, past *cellwise.Outcome, heads [2]branch.Block, since [2]object.Hash) (*Work, error) {
	w := &Work{Tables: map[string]bool{}, links: links{}, past: past, heads: heads}
	if since[0] == since[1] {
		w.start = since[0]
	}
	for i, head := range heads {
		schemas, err := migration.ReadSchemas(ctx, s.Ledger.State(head))
		if err != nil {
			return nil, err
		}
		if w.steps[i], err = readSteps(past, head.ID, since[i]); err != nil {
			return nil, err
		}
		w.links.add(schemas)
		if err := s.markDataSteps(ctx, past, w.steps[i], schemas); err != nil {
			return nil, err
		}
		w.markScripts(w.steps[i], heads[1-i].ID)
		w.sortSteps(w.steps[i])
		for _, x := range w.steps[i] {
			maps.Copy(w.Tables, x.tables)
		}
	}
	// A migration without a data step may wait too, and be run on the target for that reason: if it changes a
	// key or converts a column, or if it has no record and 0.7 has merged it.
	mayWait := func(x *step) bool {
		isDue := x.hasOp(changesKey) || len(x.listConversions()) > 0
		return writesRows(x) || isDue && past.StatusAt(heads[0].ID, x.first().Tx).Waits()
	}
	if len(w.Tables) > 0 || slices.ContainsFunc(w.steps[1], mayWait) || slices.ContainsFunc(w.steps[0], writesRows) {
		w.pairTwins()
	}
	for _, x := range slices.Concat(w.steps[:]...) {
		if x.twin != nil && x.tables != nil { // its rows of constants must count once too
			maps.Copy(x.tables, x.constants)
			maps.Copy(w.Tables, x.constants)
		}
	}
	return w, past.Err()
}

// splitSteps leaves out what merges have written: running the migrations makes that again.
func splitSteps(changes []*cellwise.Change, skipped map[cellmerge.Tx]followers) (steps []*step) {
	for unit := range hold.SplitMigrations(cellwise.InOrder(changes), func(c *cellwise.Change) uint64 { return skipped[c.Tx].count }) {
		if unit[0].ByMerge {
			continue
		}
		x := &step{changes: unit, followers: skipped, record: migration.ReadRecord(unit[0].Body.Extensions)}
		last := len(unit) - 1
		if r := migration.ReadRecord(unit[last].Body.Extensions); r.CoversEarlier() {
			x.record, x.isMixed = r, hold.Measure(unit[:last]) != r.Earlier
		}
		steps = append(steps, x)
	}
	return steps
}

// markDataSteps sets the tables and the versions of a side's steps. Some tools list a version in a later
// transaction, which is then that of the last definition, or else of a change of several rows just before it.
func (s Site) markDataSteps(ctx context.Context, past *cellwise.Outcome, steps []*step, schemas migration.Schemas) error {
	var unlisted *step
	for i, x := range steps {
		x.version = x.readVersion()
		switch {
		case x.record.HasDataStep():
			x.findTables(schemas)
		case x.record == nil && (len(x.changes) > 1 || x.version != ""):
			if err := s.guessTables(ctx, past, x, schemas); err != nil {
				return err
			}
		}

		isBare := x.version != "" && !x.hasOp(isData) && !x.hasOp(isDefinition)
		switch {
		case isBare && unlisted != nil:
			unlisted.version, unlisted = x.version, nil
		case isBare && i > 0 && steps[i-1].first().Batch == x.first().Batch && steps[i-1].isBulkEdit(schemas):
			steps[i-1].version = x.version
			if err := s.guessTables(ctx, past, steps[i-1], schemas); err != nil {
				return err
			}
		case x.version != "":
			unlisted = nil
		case x.hasOp(isDefinition) || x.record != nil:
			unlisted = x
		}
	}
	return nil
}

// guessTables sets the guess and the tables of a migration without a record.
func (s Site) guessTables(ctx context.Context, past *cellwise.Outcome, x *step, schemas migration.Schemas) error {
	x.guess = x.guessWrites(schemas)
	sources, err := s.findSources(ctx, past.History().Before(x.first().Tx), x.guess.added)
	if err != nil {
		return err
	}
	if len(x.guess.rewritten)+len(sources) > 0 {
		x.tables = maps.Clone(x.guess.rewritten)
		maps.Copy(x.tables, sources)
	}
	return nil
}

// markScripts marks the parts of a side's scripts. other is the head of the other side.
func (w *Work) markScripts(steps []*step, other object.Hash) {
	units := func(yield func([]*cellwise.Change) bool) {
		for _, x := range steps {
			if !yield(x.changes) {
				return
			}
		}
	}
	waits := func(x *step) bool { return x.record == nil && w.past.StatusAt(other, x.first().Tx).Waits() }
	for _, parts := range hold.FindScripts(w.past.History(), units) {
		hasStrays := slices.ContainsFunc(steps[parts[0].Index:parts[len(parts)-1].Index], waits)
		for _, p := range parts {
			steps[p.Index].isPart, steps[p.Index].hasStrays = true, hasStrays
		}
	}
}

// listConversions returns the conversions that a step notes for each table.
func (x *step) listConversions() map[string][]migration.Conversion {
	all := map[string][]migration.Conversion{}
	for op := range x.ops {
		for i := 0; i < len(op.Fields) && isDefinition(op); i++ {
			if c, ok := migration.ReadConversion(op.Fields[i].Name, op.Fields[i].Value); ok {
				all[op.Table] = append(all[op.Table], c)
			}
		}
	}
	return all
}

func (x *step) isBulkEdit(schemas migration.Schemas) bool {
	edits := func(op *operation.Op) bool { return isData(op) && schemas[op.Table] != nil && !op.MakesRow() }
	return x.record == nil && x.version == "" && len(x.first().Ops) > 1 && x.hasOp(edits)
}

// readVersion returns a name for the version that a step lists, or "". Tools also store the time and a
// serial number, which differ between two runs.
func (x *step) readVersion() (version string) {
	op := x.findOp(func(op *operation.Op) bool { return isVersion(op) && op.Code != operation.Del })
	if op == nil {
		return ""
	}
	for _, field := range [...]string{"app", "name", "migration_name", "version", "version_id"} {
		version += string(op.ValueOf(field))
	}
	return cmp.Or(version, string(op.Key))
}

// findTables sets the tables of a recorded data step: those that it reads, defines or writes.
func (x *step) findTables(schemas migration.Schemas) {
	x.tables, x.constants = schemas.Find(x.record.Tables), map[string]bool{}
	for op := range x.ops {
		schema := schemas[op.Table]
		if schema == nil {
			continue
		}
		if op.MakesRow() && slices.Contains(x.record.Constants, cmp.Or(schema.Name(), op.Table)) {
			x.constants[op.Table] = true
		} else {
			x.tables[op.Table] = true
		}
	}
}

// sortSteps puts a transaction before the migrations that it has missed, even if it came later.
func (w *Work) sortSteps(steps []*step) {
	ranks := map[*step]int{}
	for _, m := range steps {
		for i := 0; i < len(steps) && (m.tables != nil || m.record != nil); i++ {
			if x := steps[i]; x == m {
				ranks[x]++
			} else if w.past.History().Saw(x.first().Tx, m.first().Tx) {
				ranks[x] += 2
			}
		}
	}
	slices.SortStableFunc(steps, func(a, b *step) int { return cmp.Compare(ranks[a], ranks[b]) })
}

// pairTwins finds the migrations that both sides have run, in the same order.
func (w *Work) pairTwins() {
	isShared := func(side int, x *step) bool {
		return !w.start.IsZero() && w.past.History().Has(w.heads[1-side].ID, x.first().Tx)
	}
	rest := slices.DeleteFunc(slices.Clone(w.steps[1]), func(x *step) bool { return !x.isMigration() && !isShared(1, x) })
	for _, x := range w.steps[0] {
		isTwin := func(y *step) bool { return !isShared(1, y) && w.areTwins(x, y) }
		if isShared(0, x) {
			isTwin = func(y *step) bool { return x.first().Tx == y.first().Tx }
		} else if !x.isMigration() {
			continue
		}
		if at := slices.IndexFunc(rest, isTwin); at >= 0 {
			x.twin, rest[at].twin, rest = rest[at], x, rest[at+1:]
		}
	}
}

func (x *step) isMigration() bool { return x.tables != nil || x.version != "" || x.hasOp(isDefinition) }

// isIdle reports whether a step is a statement of a script, and has matched no row.
func (x *step) isIdle() bool { return x.record != nil && x.record.Continues && !x.hasOp(isData) }

// areTwins reports whether a step of each side is the same migration. An equal version does not prove that,
// since two branches may each have a "2". It does if one was run while the other waited on its branch.
func (w *Work) areTwins(ours, theirs *step) bool {
	if ours.version != theirs.version {
		return false
	}
	if ours.record != nil && theirs.record != nil && ours.record.HasSameStatements(theirs.record, ours.version != "") {
		return true
	}
	if ours.isIdle() || theirs.isIdle() { // only its statements say what it does
		return false
	}
	past := w.past.History()
	hasWaited := func(x, during *step) bool {
		hasOthers := x.record.CoversEarlier() && x.record.Statements != nil // they may be no part of the migration
		doesLess := x.isPart && x.tables == nil && during.tables != nil     // the script's data steps would run twice
		return !hasOthers && !doesLess && past.Lacks(past.Before(during.first().Tx), x.first().Tx)
	}
	if hasWaited(theirs, ours) || hasWaited(ours, theirs) {
		return (ours.version != "" || ours.hasOp(isDefinition)) && haveSameOps(ours.ops, theirs.ops, isDefinition)
	}
	return haveSameOps(w.readOps(ours), w.readOps(theirs), func(op *operation.Op) bool { return !isVersion(op) })
}

func haveSameOps(a, b iter.Seq[*operation.Op], isWanted func(*operation.Op) bool) bool {
	pull, stop := iter.Pull(b)
	defer stop()
	next := func() *operation.Op {
		for {
			if op, ok := pull(); !ok || isWanted(op) {
				return op
			}
		}
	}
	isSameField := func(a, b operation.Arg) bool { return a.Name == b.Name && bytes.Equal(a.Value, b.Value) }
	for op := range a {
		if !isWanted(op) {
			continue
		}
		other := next()
		if other == nil || op.Code != other.Code || !bytes.Equal(op.Key, other.Key) || !slices.EqualFunc(op.Fields, other.Fields, isSameField) {
			return false
		}
	}
	return next() == nil
}

// A Miss is a change to the tables of a data step, by the side that does not have that step.
type Miss struct {
	Side      int // of the migration
	Migration cellmerge.Tx
	Change    cellmerge.Tx
	Row       string // "" for a call
	// IsTwin is set if the change is the other side's run of the same migration.
	IsTwin bool
}

// FindMisses returns, for each migration, all transactions that it has missed.
func (w *Work) FindMisses() (all []Miss) {
	for side, steps := range w.steps {
		for _, m := range steps {
			if m.tables == nil {
				continue
			}
			for _, x := range w.steps[1-side] {
				isShared := x.twin != nil && x.twin.first().Tx == x.first().Tx
				if row, touches := w.findTouched(x, m.tables); !isShared && (touches || x == m.twin) {
					all = append(all, Miss{side, m.first().Tx, x.first().Tx, row, x == m.twin})
				}
				if x == m.twin {
					break
				}
			}
		}
	}
	return all
}

// findTouched returns a row of some tables that a step changes.
func (w *Work) findTouched(x *step, tables map[string]bool) (row string, touches bool) {
	for id := range tables {
		if x.first().Ops == nil && w.past.MayBeCalled(string(key.TablePrefix(id))) {
			return "", true
		}
	}
	op := x.findOp(func(op *operation.Op) bool { return isData(op) && tables[op.Table] })
	if op == nil {
		return "", false
	}
	return string(op.Key), true
}

// ListDone returns the transactions of the second side's migrations that wait on the first, which has run
// these migrations itself.
func (w *Work) ListDone() (done []cellmerge.Tx) {
	for _, x := range w.steps[1] {
		if x.twin != nil && !x.isMixed && !x.hasStrays && w.past.StatusAt(w.heads[0].ID, x.first().Tx).Waits() {
			done = slices.AppendSeq(done, x.transactions)
		}
	}
	return done
}

// FindSubstitute returns the other side's run of the migration that begins with tx. There is none if later
// work may use values that tx has drawn.
func (w *Work) FindSubstitute(tx cellmerge.Tx) (twin cellmerge.Tx, ok bool) {
	for _, x := range slices.Concat(w.steps[:]...) {
		if x.first().Tx == tx && x.twin != nil && (x.record == nil || !x.record.Draws()) {
			return x.twin.first().Tx, true
		}
	}
	return twin, false
}
