package merging

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/format"
	"aergo/merge/cellwise"
	"aergo/merge/lineage"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/hiddenkey"
	"aergo/table/migration"
	"aergo/table/operation"
	"aergo/table/value"
)

// The old key of a table cannot match a row whose value for it has changed:
//
//	base:   12: Bo, Bern
//	ours:   hidden keys; Bo moves to Kiel
//	theirs: 12 is corrected to 21
//
// Both sides have taken the row from 12, so the rules would let one of them wait for good. Such rows, and
// deleted ones, are therefore taken out of both sides. They are merged by their values, in which the old key
// is a cell like any other, and return under the new key.
//
// That is right only if every transaction on these rows stays in effect. If one does not, or the rows cannot
// return, the merge is made again with only the deleted rows taken out, and then with none. It lists the
// conflicts of the rules instead.

// rowVersions is a row of the merge base, and what has become of it.
type rowVersions struct {
	key string // its state key at the merge base
	// at holds its state keys on the target and the source, or "" if it is deleted.
	at [2]string
	// isDisplaced is set if on a side it has another value for the old key, or another row has its value.
	isDisplaced bool
	otherKeys   []string // those that it has had meanwhile
}

func (r *rowVersions) keys() []string { return append([]string{r.key}, r.otherKeys...) }

// rowFollower finds the rows of one table that are merged by their values.
type rowFollower struct {
	*keySetter
	*keyChange
	past    *cellwise.Outcome
	heads   [2]branch.Block
	schemas [2]*table.Schema
	old     *table.Schema // at the merge base

	lastHiddenKey string // the highest that a side has
	newHiddenKey  func() string

	rows    map[string]*rowVersions // those that a side has changed, by key
	newRows [2]map[string][]string  // state keys, by the key that they would have at the merge base
	work    map[string]lineage.Work // of both sides, by key
	// The values at the merge base may not be what both sides started from. isLacked has the keys of the
	// transactions that a side leaves out, and isInOtherBase those of further merge bases.
	isLacked, isInOtherBase map[string]bool
}

// takeOutMovedRows returns the target and the source without the rows that are merged by their values. It
// adds these to k.aside.
func (k *keySetter) takeOutMovedRows() (heads [2]branch.Block, err error) {
	heads = [...]branch.Block{k.plan.Target, k.plan.Source}
	var deletions [2][]table.Spec
	for i := range k.tables {
		t := &k.tables[i]
		if t.isDoubleReturn() || k.failures[takenRowsName] >= maxFailures {
			continue
		}
		f, err := k.followRows(t)
		if err != nil {
			return heads, err
		}
		for side, keys := range f.takeRows() {
			for _, at := range keys {
				deletions[side] = append(deletions[side], t.newSpec(table.Del, t.tupleOf(at), nil))
			}
		}
		for _, key := range slices.Sorted(maps.Keys(f.rows)) {
			f.noteEqualChanges(f.rows[key])
		}
		if err := f.past.Err(); err != nil {
			return heads, err
		}
	}
	for side, on := range [...]object.Hash{k.target.ID, k.plan.Source.Branch} {
		if heads[side], err = k.write(on, heads[side], deletions[side], alignMessage); err != nil {
			return heads, k.blameMove(&k.tables[0], false, err)
		}
	}
	return heads, nil
}

// takenRowsName names this step among the corrections that have failed. No file has such a path.
const takenRowsName = "\x00keys"

func (t *keyChange) tupleOf(at string) []byte { return []byte(at[len(rowkey.TablePrefix(t.table)):]) }

func (t *keyChange) isRekeyed(side int) bool { return [...]bool{t.oursRekeyed, t.theirsRekeyed}[side] }

func (k *keySetter) followRows(t *keyChange) (_ *rowFollower, err error) {
	f := &rowFollower{
		keySetter: k, keyChange: t, heads: [...]branch.Block{k.plan.Target, k.plan.Source}, schemas: [...]*table.Schema{t.ours, t.theirs},
		rows: map[string]*rowVersions{}, work: map[string]lineage.Work{},
		isLacked: map[string]bool{}, isInOtherBase: map[string]bool{},
	}
	if f.old, err = readSchema(k.ctx, k.ledger.State(t.shared), t.table); err != nil {
		return nil, err
	}
	if f.past, err = cellwise.TryForward(k.ctx, k.ledger, k.plan.Target, k.plan.Source); err != nil {
		return nil, err
	}

	for _, base := range k.plan.Bases {
		for _, c := range f.past.ReadOnlyIn(base.ID, t.shared.ID, nil) {
			addKeys(f.isInOtherBase, c)
		}
	}
	for side, head := range f.heads {
		for _, tx := range slices.Concat(f.past.LackedBy(head.ID, f.heads[1-side].ID), f.past.LackedBy(head.ID, t.shared.ID)) {
			addKeys(f.isLacked, f.past.Read(tx))
		}
		if err := f.followSide(side); err != nil {
			return nil, err
		}
	}
	f.newHiddenKey = hiddenkey.KeysAfter(f.lastHiddenKey)
	return f, f.past.Err()
}

// addKeys adds the keys of c, which may be nil, to a set.
func addKeys(keys map[string]bool, c *cellwise.Change) {
	for i := 0; c != nil && i < len(c.Ops); i++ {
		keys[string(c.Ops[i].Key)] = true
	}
}

// A claim is a side's row, which may be a version of the row at the key origin.
type claim struct {
	at, origin string
	former     string // the key that its values would give it at the merge base, or ""
	rank       int    // among the claims of one origin, the lowest wins
}

// followSide fills in what a side has done with the rows.
func (f *rowFollower) followSide(side int) error {
	head := f.heads[side]
	changes := cellwise.InOrder(f.past.ReadOnlyIn(head.ID, f.shared.ID, nil))
	origins := lineage.NewTracer(f.ctx, f.past).FindOrigins(f.table, changes, head.ID)
	for _, c := range changes {
		for i := range c.Ops {
			if op := &c.Ops[i]; op.Table == f.table && !isRelocation(c) {
				f.work[string(op.Key)] = append(f.work[string(op.Key)], lineage.Operation{Change: c, Op: op})
			}
		}
	}

	var claims []claim
	rows := migration.RowSpan(f.table)
	err := state.DiffWithin(f.ctx, f.ledger.State(f.shared), f.ledger.State(head), rows, func(k, was, is []byte) error {
		at := string(k)
		if was != nil {
			f.rows[at] = cmp.Or(f.rows[at], &rowVersions{key: at, at: [...]string{at, at}})
			f.rows[at].at[side] = ""
		}
		if is != nil {
			claims = append(claims, f.newClaim(side, at, is, origins[at]))
		}
		return nil
	})
	if err != nil {
		return err
	}

	f.newRows[side] = map[string][]string{}
	slices.SortStableFunc(claims, func(a, b claim) int { return a.rank - b.rank })
	for _, c := range claims {
		if r := f.rows[c.origin]; r != nil && r.at[side] == "" {
			r.at[side], r.isDisplaced = c.at, r.isDisplaced || c.former != r.key
		} else {
			f.newRows[side][c.former] = append(f.newRows[side][c.former], c.at)
		}
	}
	for _, c := range claims {
		if r := f.rows[c.former]; r != nil && r.at[side] == "" {
			r.isDisplaced = true
		}
	}
	for at, from := range origins {
		if r := f.rows[from.Key]; r != nil {
			r.otherKeys = append(r.otherKeys, at)
		}
	}
	return nil
}

func (f *rowFollower) newClaim(side int, at string, row []byte, from lineage.Origin) claim {
	c, schema := claim{at: at, origin: from.Key, former: at}, f.schemas[side]
	if f.isRekeyed(side) {
		columns := columnNames(schema, f.base)
		key, _ := rowkey.Decode(f.tupleOf(at)) // it is the key of a stored row
		if hiddenkey.Is(schema.Key) && len(key) == 1 {
			f.lastHiddenKey = max(f.lastHiddenKey, key[0].String())
		}
		former, ok := keyUnder(columns, schema, key, row)
		switch {
		case ok:
			c.former = string(rowkey.RowFromEncoded(f.table, rowkey.Append(nil, former...)))
		case slices.ContainsFunc(f.base, func(field string) bool { return isDropped(schema, field) }):
			c.former = c.origin
		default:
			c.former = ""
		}
	}

	switch {
	case from == lineage.Origin{}:
		c.origin, c.rank = c.former, 2
	case c.origin != c.former:
		c.rank = 1
	}
	return c
}

// isRelocation reports whether c corrects the key of a row, or moves it to the table's new key.
func isRelocation(c *cellwise.Change) bool {
	return lineage.IsMove(c) && (c.Body.IsSaved() || isMove(c))
}

func isDropped(s *table.Schema, field string) bool {
	return slices.ContainsFunc(s.Dropped, func(c table.Column) bool { return c.Field() == field })
}

// takeRows merges the rows that are displaced or deleted, and returns the keys that each side has to empty.
func (f *rowFollower) takeRows() (emptied [2][]string) {
	for _, key := range slices.Sorted(maps.Keys(f.rows)) {
		r := f.rows[key]
		if !f.mayTake(r) || !f.mergeRow(r) {
			continue
		}
		for side, at := range r.at {
			if at != "" {
				emptied[side], f.takenKeys[at] = append(emptied[side], at), true
			}
		}
		for _, at := range r.keys() {
			f.takenKeys[at] = true
		}
		if r.at[1] != r.key || f.theirsRekeyed {
			f.renewals = append(f.renewals, []execution.Effect{replaceRow(key, nil)})
		}
	}

	// The keys stay empty, so a new row that has one of them is taken too.
	for _, former := range slices.Sorted(maps.Keys(f.takenKeys)) {
		rows := [...][]string{f.newRows[0][former], f.newRows[1][former]}
		if f.keepNewRows(rows) {
			emptied[0], emptied[1] = append(emptied[0], rows[0]...), append(emptied[1], rows[1]...)
		}
	}
	return emptied
}

func (f *rowFollower) mayTake(r *rowVersions) bool {
	isIn := func(keys map[string]bool) bool {
		return slices.ContainsFunc(r.keys(), func(key string) bool { return keys[key] })
	}
	if r.isDisplaced {
		return f.failures[takenRowsName] == 0 && !isIn(f.isLacked) && !isIn(f.isInOtherBase)
	}
	return (r.at[0] == "" || r.at[1] == "") && !isIn(f.isLacked)
}

var errTakenRows = errors.New("the moved rows cannot be merged by their values")

// checkTakenRows fails with errTakenRows unless the merge has left the keys of the taken rows empty, and
// has kept all their transactions.
func (k *keySetter) checkTakenRows(merged branch.Block) error {
	if len(k.takenKeys) == 0 {
		return nil
	}
	for _, side := range [...]branch.Block{k.plan.Target, k.plan.Source} {
		past, err := cellwise.TryForward(k.ctx, k.ledger, side, merged)
		if err != nil {
			return err
		}
		isTaken := func(op operation.Op) bool { return k.takenKeys[string(op.Key)] }
		for _, tx := range past.LackedBy(merged.ID, side.ID) {
			if c := past.Read(tx); c != nil && slices.ContainsFunc(c.Ops, isTaken) {
				return errTakenRows
			}
		}
		for key := range k.takenKeys {
			if row := past.History().Row(merged.ID, key); row.Open != nil || row.Fields != nil {
				return errTakenRows
			}
		}
		if err := past.Err(); err != nil {
			return err
		}
	}
	return nil
}

// readWholeRow returns a row in which the columns of the key are fields too.
func (f *rowFollower) readWholeRow(block branch.Block, schema *table.Schema, at string) cellmerge.Row {
	if at == "" {
		return cellmerge.Row{}
	}
	row := f.past.History().Row(block.ID, at)
	fields := table.FieldList(row.Fields)
	key, _ := rowkey.Decode(f.tupleOf(at)) // it is the key of a stored row
	for i, field := range keyFields(schema)[:min(len(key), len(schema.Key))] {
		enc, err := format.ValueOf(nil, key[i])
		f.past.Fail(err)
		fields = append(fields, value.Field{Name: field, Enc: enc})
	}
	row.Fields = f.encode(fields)
	return row
}
