package pgtable

import (
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/ops/edit"
	"aergo/repo/state/key"
	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

// A Claim says what a statement is about to do with the thing that it locks.
type Claim uint8

// The claims, each with the name that goes with it.
const (
	WritesTable   Claim = iota // the table's name
	WritesRow                  // the row's state key
	RemovesKey                 // likewise, for a row that is deleted or loses a unique value
	WritesUnique               // a value that a unique constraint or index gains or loses
	NeedsParent                // a value that a foreign key gains
	LeavesParent               // the same name, for a value that it loses
	RemovesParent              // the same name, for a value that the referenced columns lose
	MovesRow                   // no name; a row gets another key
)

// A SelectedRow is a row under FOR UPDATE or FOR SHARE.
type SelectedRow struct {
	StateKey string
	// Parents has the names under which a new child would lock the row, if none may be added.
	Parents []string
}

// A Locker makes a statement wait for the transactions whose changes it may depend on. If these commit, the
// statement has worked on old rows, and the caller has to run it again.
type Locker interface {
	// Lock takes a lock until the transaction ends.
	Lock(c Claim, name string) error
	// Strength returns that of the statement's FOR UPDATE or FOR SHARE.
	Strength() pgparse.Strength
	// Select locks a row for that clause.
	Select(row SelectedRow) error
	// Try calls fn, and releases the locks that it has taken unless it returns true.
	Try(fn func() (keep bool))
	// IsLate reports whether the statement is running again, and had not found this row before.
	IsLate(stateKey string) bool
}

// stateKey returns the state key of the row with the given ID.
func (t *storedTable) stateKey(id pgtype.Value) string {
	tuple, _ := id.(string)
	return string(key.TablePrefix(t.rows.ID())) + tuple
}

// lock calls the statement's Locker, if it has one.
func (db *Database) lock(c Claim, name string) error {
	if db.opts.Locks == nil {
		return nil
	}
	return db.opts.Locks.Lock(c, name)
}

// Claim implements pgquery.Writer. After a wait, Postgres looks again only at the rows that had matched
// before. That is possible here too, unless the match depends on other rows, which the statement now sees
// changed.
func (t *target) Claim(row []pgtype.Value, deletes bool) (bool, error) {
	locks := t.db.opts.Locks
	if locks == nil {
		return true, nil
	}
	name := t.stateKey(row[len(row)-1])
	if t.db.relations == 1 && !t.db.pending.isRunning && locks.IsLate(name) {
		return false, nil
	}
	if !deletes {
		return true, locks.Lock(WritesRow, name)
	}
	if err := t.awaitReferences(row); err != nil {
		return false, err
	}
	return true, locks.Lock(RemovesKey, name)
}

// awaitReferences waits for the transactions that refer to a row, and keeps no lock. They may yet write the
// row, which would be a deadlock if the waiter had locked it.
func (t *target) awaitReferences(row []pgtype.Value) (err error) {
	t.db.opts.Locks.Try(func() bool {
		for _, name := range t.listParentLocks(row) {
			if err == nil {
				err = t.db.lock(RemovesParent, name)
			}
		}
		return false
	})
	return err
}

// lockWrite takes the locks for a change from old to next, either of which may be nil. The old row is locked
// already.
func (t *target) lockWrite(old, next []pgtype.Value) error {
	if t.db.opts.Locks == nil {
		return nil
	}
	if err := t.lockNewKey(old, next); err != nil {
		return err
	}
	for _, c := range t.Constraints {
		if c.Kind == pgschema.Check || next != nil && !t.differ(old, next, c.Columns) {
			continue
		}
		if err := t.lockConstraint(c, old, next); err != nil {
			return err
		}
	}
	for _, x := range t.uniqueIndexes {
		if err := x.lock(old, next); err != nil {
			return err
		}
	}
	return nil
}

// lockNewKey locks the key that a row gains, unless it is generated.
func (t *target) lockNewKey(old, next []pgtype.Value) error {
	if next == nil || old == nil && t.hasGeneratedKey() || old != nil && old[len(old)-1] == next[len(next)-1] {
		return nil
	}
	if old != nil {
		if err := t.db.lock(MovesRow, ""); err != nil {
			return err
		}
	}
	return t.db.lock(WritesRow, t.stateKey(next[len(next)-1]))
}

func (t *target) lockConstraint(c *pgschema.Constraint, old, next []pgtype.Value) error {
	if c.Kind == pgschema.ForeignKey {
		if err := t.lockValues(LeavesParent, c.Table, c.Columns, old); err != nil {
			return err
		}
		return t.lockValues(NeedsParent, c.Table, c.Columns, next)
	}
	if old != nil {
		if err := t.db.lock(RemovesKey, t.stateKey(old[len(old)-1])); err != nil {
			return err
		}
	}
	if t.IsReferenced {
		if err := t.lockValues(RemovesParent, t.rows.ID(), c.Columns, old); err != nil {
			return err
		}
	}
	if slices.Equal(c.Columns, t.Table.Key) && t.keyRows == nil { // the locks of the rows are enough
		return nil
	}
	return t.lockUnique(c, old, next)
}

func (t *target) lockUnique(c *pgschema.Constraint, rows ...[]pgtype.Value) error {
	return t.lockValues(WritesUnique, t.rows.ID()+"\x00"+c.Name, c.Columns, rows...)
}

// lockValues locks the values that each row has in some columns.
func (t *target) lockValues(c Claim, scope string, columns []int, rows ...[]pgtype.Value) error {
	for _, row := range rows {
		if name := t.nameValues(c, scope, columns, row); name != "" {
			if err := t.db.lock(c, name); err != nil {
				return err
			}
		}
	}
	return nil
}

// nameValues returns the name of the lock on a row's values, or "" if one is NULL. The order of the columns
// does not count for a reference, which may list them in another order than its parent.
func (t *storedTable) nameValues(c Claim, scope string, columns []int, row []pgtype.Value) string {
	if row == nil || slices.ContainsFunc(columns, func(at int) bool { return row[at] == nil }) {
		return ""
	}
	values := lists.Map(columns, func(at int) string { return string(pgtype.AppendKey(nil, t.columns[at].Type, row[at])) })
	if c != WritesUnique {
		slices.Sort(values)
	}
	return scope + "\x00" + strings.Join(values, "")
}

// listParentLocks returns the names under which children lock a row.
func (t *storedTable) listParentLocks(row []pgtype.Value) (names []string) {
	for _, c := range t.Constraints {
		if !t.IsReferenced || !c.IsUnique() {
			continue
		}
		if name := t.nameValues(NeedsParent, t.rows.ID(), c.Columns, row); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// lock locks the entries that a change from old to next removes from the index and adds to it.
func (x *indexRows) lock(old, next []pgtype.Value) (err error) {
	var entries [2]string
	for i, row := range [...][]pgtype.Value{old, next} {
		if row == nil {
			continue
		}
		if entries[i], err = x.keyOf(row); err != nil {
			return err
		}
	}
	for _, entry := range entries {
		if entry == "" || entries[0] == entries[1] {
			continue
		}
		if err := x.target.db.lock(WritesUnique, x.target.rows.ID()+"\x00"+x.index.Name+"\x00"+entry); err != nil {
			return err
		}
	}
	return nil
}

// Lock implements pgquery.Table. A row of an earlier revision cannot change.
func (t *storedTable) Lock(id string) error {
	if t.revision != "" || t.db.workspace.Script == nil {
		return nil
	}
	tableID, parts, err := t.locate(id)
	if err != nil {
		return err
	}
	locks := t.db.opts.Locks
	t.db.workspace.NoteRewrite(edit.Rewrite{Table: tableID, Key: parts, IsOfKey: locks != nil && locks.Strength() == pgparse.ForKeyShare})
	if locks == nil {
		return nil
	}
	row, err := t.selectRow(id)
	if err != nil {
		return err
	}
	return locks.Select(row)
}

// IsLocked implements pgquery.Table.
func (t *storedTable) IsLocked(id string) (bool, error) {
	if t.revision != "" || t.db.workspace.Script == nil || t.db.opts.IsLocked == nil {
		return false, nil
	}
	row, err := t.selectRow(id)
	return err == nil && t.db.opts.IsLocked(row), err
}

func (t *storedTable) selectRow(id string) (SelectedRow, error) {
	out := SelectedRow{StateKey: t.stateKey(id)}
	if locks := t.db.opts.Locks; locks == nil || locks.Strength() != pgparse.ForUpdate || !t.IsReferenced {
		return out, nil
	}
	row := make([]pgtype.Value, 2*len(t.columns)+1)
	if _, err := t.load(row, id); err != nil {
		return out, err
	}
	out.Parents = t.listParentLocks(row)
	return out, nil
}
