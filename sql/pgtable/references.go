package pgtable

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"aergo/sql/lexer"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
	"aergo/table"
)

// Most foreign keys are enforced by rules, which refuse a write immediately. As long as no write is refused,
// every row has its parent and no referential action is due, so nothing needs to be recorded.
//
// Postgres checks later: at the end of the statement, or at COMMIT. So the first refusal makes the
// transaction defer references, and from then on foreign keys with a rule are treated like foreign keys
// without one. Each write records the key values that it affects. At the end of the statement, the actions
// run for the recorded values, and a query looks for rows that have the values but no parent. The rules are
// checked again when the transaction is written.

// keyChanges holds the values of one foreign key that writes have affected. Each row has the old values
// followed by the new values.
type keyChanges struct {
	pgschema.Reference
	parent *pgschema.Table

	deleted, updated [][]pgtype.Value // the keys of deleted and updated parent rows
	unverified       [][]pgtype.Value // values written to child rows, whose parent may be missing
}

// pendingWork is the work left for the end of a statement, including the work that its referential actions
// add.
type pendingWork struct {
	keys      []*keyChanges
	unique    []*indexRows
	aside     map[string]*asideRows // by table
	isRunning bool
}

// Write passes table operations to w.Write. If they violate a foreign key, Write makes w postpone its foreign
// key checks, and tries again.
func Write(w *sqledit.Workspace, specs ...table.Spec) error {
	err := w.Write(specs...)
	if pgschema.BreaksReference(err) && !w.DefersReferences() {
		w.DeferReferences()
		return w.Write(specs...)
	}
	return err
}

// findKeys returns the foreign keys from and to the table that the statement has to enforce itself.
func (t *target) findKeys() (outgoing, incoming []*keyChanges, err error) {
	db := t.db
	isOwn := func(c *pgschema.Constraint) bool {
		return c.Kind == pgschema.ForeignKey && (c.Rule == "" || db.workspace.DefersReferences())
	}
	mayHaveIncoming := t.rows.Schema.Note(pgschema.ReferencedNote) != "" || db.workspace.DefersReferences()
	if !mayHaveIncoming && !slices.ContainsFunc(t.Constraints, isOwn) {
		return nil, nil, nil
	}
	definitions := pgschema.Open(db.ctx, db.workspace.Source)
	own, err := definitions.Table(t.Name)
	if own == nil {
		return nil, nil, err
	}

	for _, c := range own.Constraints {
		if !isOwn(c) {
			continue
		}
		parent, err := definitions.TableByID(c.Table)
		if err != nil {
			return nil, nil, err
		}
		if parent == nil {
			continue
		}
		if to, ok := parent.ReferencedColumns(c); ok {
			outgoing = append(outgoing, &keyChanges{Reference: pgschema.Reference{From: own, Constraint: c, To: to}, parent: parent})
		}
	}
	all, err := definitions.ReferencesTo(own)
	for _, r := range all {
		if isOwn(r.Constraint) {
			incoming = append(incoming, &keyChanges{Reference: r, parent: own})
		}
	}
	return outgoing, incoming, err
}

// noteWrite records the foreign key checks that a changed row needs at the end of the statement.
func (t *target) noteWrite(old, next []pgtype.Value) (err error) {
	pending, defers := t.db.pending, t.db.workspace.DefersReferences()
	if !t.foundKeys || t.defers != defers {
		if t.outgoing, t.incoming, err = t.findKeys(); err != nil {
			return err
		}
		t.foundKeys, t.defers = true, defers
		pending.keys = slices.Concat(pending.keys, t.outgoing, t.incoming)
	}

	for _, k := range t.outgoing {
		if now := pickColumns(next, k.Columns); !slices.Contains(now, nil) && t.differ(old, next, k.Columns) {
			k.unverified = append(k.unverified, slices.Concat(now, now))
		}
	}
	for _, k := range t.incoming {
		switch was := pickColumns(old, k.To); {
		case slices.Contains(was, nil):
		case next == nil:
			k.deleted = append(k.deleted, slices.Concat(was, was))
		case t.differ(old, next, k.To):
			k.updated = append(k.updated, slices.Concat(was, pickColumns(next, k.To)))
		}
	}
	return nil
}

// pickColumns returns the values of the given columns of row, or NULLs if row is nil.
func pickColumns(row []pgtype.Value, columns []int) []pgtype.Value {
	values := make([]pgtype.Value, len(columns))
	for i, at := range columns {
		if row != nil {
			values[i] = row[at]
		}
	}
	return values
}

func (t *target) differ(old, next []pgtype.Value, columns []int) bool {
	return old == nil || slices.ContainsFunc(columns, func(at int) bool {
		typ := t.columns[at].Type
		return string(pgtype.AppendKey(nil, typ, old[at])) != string(pgtype.AppendKey(nil, typ, next[at]))
	})
}

// finish runs the referential actions and constraint checks at the end of a successful statement.
func (db *Database) finish() error {
	if err := db.writeAside(); err != nil {
		return err
	}
	pending := db.pending
	if pending.isRunning || len(pending.keys)+len(pending.unique) == 0 {
		return db.ctx.Err()
	}
	pending.isRunning = true
	defer func() { *pending = pendingWork{} }()

	for i := 0; i < len(pending.keys); i++ { //nolint:intrange // actions append to the list
		k := pending.keys[i]
		if err := db.runAction(k, k.OnDelete, k.deleted, true); err != nil {
			return err
		}
		if err := db.runAction(k, k.OnUpdate, k.updated, false); err != nil {
			return err
		}
	}
	for _, k := range pending.keys {
		if err := db.checkOrDefer(k); err != nil {
			return err
		}
	}
	for _, e := range pending.unique {
		if err := db.checkEntries(e); err != nil {
			return err
		}
	}
	return db.ctx.Err()
}

// changedKeys is a catalog with a single table, whose rows are the old and new foreign key values that a
// [keyChanges] has recorded.
type changedKeys struct{ relation *pgquery.Relation }

const changedKeysName = "aergo_changed_keys"

func (c changedKeys) Relation(_, name string) (*pgquery.Relation, error) {
	if name != changedKeysName {
		return nil, nil
	}
	return c.relation, nil
}

func (changedKeys) Functions(string) []*pgtype.Function { return nil }

// runLatest runs a statement that sees all writes so far, and returns the last row of its result. keys, if
// not nil, is an additional table of changed foreign key values that the statement can read.
func (db *Database) runLatest(sql string, keys *pgquery.Relation) (last []pgtype.Value, err error) {
	ctx, err := db.workspace.Latest(db.ctx)
	if err != nil {
		return nil, err
	}
	opts := db.opts
	opts.Values, opts.Catalogs = nil, append([]pgquery.Catalog{changedKeys{keys}}, opts.Catalogs...)
	inner := Open(ctx, db.workspace, opts)
	defer inner.Close()
	inner.pending = db.pending

	plan, err := inner.CompileSQL(sql)
	if err != nil {
		return nil, err
	}
	_, err = plan.Run(nil, func(row []pgtype.Value) error {
		last = slices.Clone(row)
		return nil
	})
	return last, err
}

// relationOf wraps rows, which hold old and new values of the given key columns, as a relation. Its columns
// are named old0, old1 and so on, followed by new0, new1 and so on.
func relationOf(t *pgschema.Table, columns []int, rows [][]pgtype.Value) *pgquery.Relation {
	r := &pgquery.Relation{Each: func(yield func([]pgtype.Value) bool) error {
		slices.Values(rows)(yield)
		return nil
	}}
	for _, age := range []string{"old", "new"} {
		for i, at := range columns {
			r.Columns = append(r.Columns, pgquery.Column{Name: age + strconv.Itoa(i), Type: t.Columns[at].Type, Mod: pgtype.NoMod})
		}
	}
	return r
}

// formatEach formats each of the given columns, and joins the results with separator. The operands of format
// are the quoted name of the column and its index in columns.
func formatEach(t *pgschema.Table, columns []int, format, separator string) string {
	parts := t.Names(columns)
	for i, name := range parts {
		parts[i] = fmt.Sprintf(format, lexer.Quote(name), i)
	}
	return strings.Join(parts, separator)
}

// runAction runs a referential action of a foreign key for deleted parent rows, or for updated ones if
// areDeleted is false.
func (db *Database) runAction(k *keyChanges, action pgschema.Action, rows [][]pgtype.Value, areDeleted bool) error {
	if rows == nil {
		return nil
	}
	db.workspace.DependOnReads()
	child, keys := lexer.Quote(k.From.Name)+" c", relationOf(k.parent, k.To, rows)
	matches := changedKeysName + " k WHERE " + formatEach(k.From, k.Columns, "c.%s = k.old%d", " AND ")
	update := func(format string) error {
		_, err := db.runLatest("UPDATE "+child+" SET "+formatEach(k.From, k.Columns, format, ", ")+" FROM "+matches, keys)
		return err
	}

	switch {
	case action == pgschema.NoAction:
		return nil
	case action == pgschema.Restrict:
		found, err := db.runLatest("SELECT k.* FROM "+child+", "+matches+" LIMIT 1", keys)
		if found == nil {
			return err
		}
		return k.parent.StillReferenced(db.opts.Env, k.Reference, found)
	case action == pgschema.SetNull:
		return update("%[1]s = NULL")
	case action == pgschema.SetDefault:
		return update("%[1]s = DEFAULT")
	case !areDeleted:
		return update("%s = k.new%d")
	}
	_, err := db.runLatest("DELETE FROM "+child+" USING "+matches, keys)
	return err
}

// CheckReference fails if any row of r.From has no parent row for the foreign key r.
func (db *Database) CheckReference(r pgschema.Reference, parent *pgschema.Table) error {
	var same []string
	for i, name := range parent.Names(r.To) {
		same = append(same, "p."+lexer.Quote(name)+" = c."+lexer.Quote(r.From.Columns[r.Columns[i]].Name))
	}
	found, err := db.runLatest(fmt.Sprintf("SELECT %s FROM %s c WHERE %s AND NOT EXISTS (SELECT 1 FROM %s p WHERE %s) LIMIT 1",
		formatEach(r.From, r.Columns, "c.%[1]s", ", "), lexer.Quote(r.From.Name), formatEach(r.From, r.Columns, "c.%[1]s IS NOT NULL", " AND "),
		lexer.Quote(parent.Name), strings.Join(same, " AND ")), nil)
	if found == nil {
		return err
	}
	return parent.NotPresent(db.opts.Env, r, found)
}

// checkKeyChanges fails if a foreign key is violated for one of the key values recorded in k, that is, if a
// row refers to that value and the referenced table has no row with it.
func (db *Database) checkKeyChanges(k *keyChanges) error {
	sql := fmt.Sprintf("SELECT k.* FROM %s k, %s c WHERE %s AND NOT EXISTS (SELECT 1 FROM %s p WHERE %s) LIMIT 1",
		changedKeysName, lexer.Quote(k.From.Name), formatEach(k.From, k.Columns, "c.%s = k.old%d", " AND "),
		lexer.Quote(k.parent.Name), formatEach(k.parent, k.To, "p.%s = k.old%d", " AND "))
	keys, explain := relationOf(k.From, k.Columns, k.unverified), k.parent.NotPresent
	if k.unverified == nil {
		keys, explain = relationOf(k.parent, k.To, slices.Concat(k.deleted, k.updated)), k.parent.StillReferenced
	}
	found, err := db.runLatest(sql, keys)
	if found == nil {
		return err
	}
	return explain(db.opts.Env, k.Reference, found)
}

func (db *Database) checkOrDefer(k *keyChanges) error {
	if len(k.unverified)+len(k.deleted)+len(k.updated) == 0 {
		return nil
	}
	if k.Rule == "" {
		db.workspace.DependOnReads()
	}
	if k.IsDeferrable && deferredOf(db.workspace).isDeferred(k.Constraint) {
		d := deferredOf(db.workspace)
		d.waiting = append(d.waiting, k)
		return nil
	}
	return db.checkKeyChanges(k)
}

// deferredKeys holds the foreign key checks that are deferred until COMMIT. Checking values again is
// harmless, so a rollback to a savepoint need not remove them.
type deferredKeys struct {
	waiting []*keyChanges
	modes   map[string]bool // whether SET CONSTRAINTS has deferred each name; "" means ALL
}

func deferredOf(w *sqledit.Workspace) *deferredKeys {
	d, _ := w.Deferred(func() sqledit.Check { return &deferredKeys{modes: map[string]bool{}} }).(*deferredKeys)
	return d
}

func (d *deferredKeys) isDeferred(c *pgschema.Constraint) bool {
	for _, name := range []string{c.Name, ""} {
		if isDeferred, ok := d.modes[name]; ok {
			return isDeferred
		}
	}
	return c.IsDeferred
}

// Run implements sqledit.Check.
func (d *deferredKeys) Run(ctx context.Context, w *sqledit.Workspace) error {
	return d.checkSome(ctx, w, func(*pgschema.Constraint) bool { return true })
}

func (d *deferredKeys) checkSome(ctx context.Context, w *sqledit.Workspace, isDue func(*pgschema.Constraint) bool) error {
	db := Open(ctx, w, Options{Env: &pgtype.Env{}})
	defer db.Close()
	definitions := pgschema.Open(ctx, w.Source)
	for _, k := range d.waiting {
		child, err := definitions.Table(k.From.Name)
		if err != nil {
			return err
		}
		if child == nil || child.Constraint(k.Name) == nil || !isDue(k.Constraint) {
			continue
		}
		if err := db.checkKeyChanges(k); err != nil {
			return err
		}
	}
	return nil
}

// SetConstraints executes SET CONSTRAINTS for the named constraints, or for ALL if names is empty.
func SetConstraints(ctx context.Context, w *sqledit.Workspace, names []string, isDeferred bool) error {
	d := deferredOf(w)
	if len(names) == 0 {
		d.modes = map[string]bool{"": isDeferred}
	}
	for _, name := range names {
		d.modes[name] = isDeferred
	}
	if err := d.checkSome(ctx, w, func(c *pgschema.Constraint) bool { return !d.isDeferred(c) }); err != nil {
		return err
	}
	d.waiting = slices.DeleteFunc(d.waiting, func(k *keyChanges) bool { return !d.isDeferred(k.Constraint) })
	return nil
}
