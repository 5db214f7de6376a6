package edit

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/contract/lang"
	"aergo/contract/resolver"
	"aergo/contract/rule"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/state"
	"aergo/table"
	"aergo/table/equal"
	"aergo/table/hiddenkey"
	"aergo/table/keyguess"
	"aergo/table/value"
)

// ErrColumns means that columns or values do not fit a table.
var ErrColumns = problem.New("repo.columns", "schema error")

// ColumnsError is ErrColumns with a table and a reason.
type ColumnsError struct{ Table, Reason string }

func newColumnsError(tableName, format string, args ...any) error {
	return &ColumnsError{tableName, fmt.Sprintf(format, args...)}
}

func (e *ColumnsError) Error() string {
	return fmt.Sprintf("table %s: %v: %s", e.Table, ErrColumns, e.Reason)
}
func (e *ColumnsError) Unwrap() error { return ErrColumns }

// SchemaChange requests changes to a table's schema. They are applied roughly in the order of the fields.
type SchemaChange struct {
	Table  string
	Rename []ColumnRename
	Drop   []string
	// Undrop brings dropped columns back with their values: From is a stored field, and To its name.
	Undrop []ColumnRename `json:",omitempty"`
	// Columns are the names and types of columns to add, or to redeclare. If a date column has
	// [table.Column.Found] set, it also accepts values that are not dates.
	Columns []table.Column
	// DateOrder is "dmy" if the texts that become dates have the day first, and "mdy" if they have the month
	// first. If it is empty, the order must be evident from the texts.
	DateOrder  string   `json:",omitempty"`
	Counters   []string `json:",omitempty"` // columns that become counters
	NoCounters []string `json:",omitempty"` // columns that stop being counters
	// OnConflict says, by the names of columns, how their conflicts end. An empty rule removes one.
	OnConflict map[string]resolver.ColumnRule `json:",omitzero"`
	// Equal says, by the names of columns, how two equal changes count; the name "" stands for equal new
	// rows.
	// An empty answer makes merges ask again.
	Equal     map[string]equal.Answer `json:",omitzero"`
	Order     []string                // these columns come first, in this order
	Key       []string                // new key columns; empty for no change
	MergeKeys bool                    // combine rows whose keys are spellings of the same key
	DropRules []string                // rules to drop, by name or by text
	Rules     []Rule                  // rules to add
	// DropIndexes names the indexes to drop. Indexes lists the indexes to add, with column names.
	DropIndexes []string      `json:",omitempty"`
	Indexes     []table.Index `json:",omitempty"`
	// Notes sets the named texts that a schema holds, such as column comments. An empty text removes a note.
	Notes map[string]string
	// RenameTo is the table's new name, or empty.
	RenameTo string `json:",omitempty"`
	// ListsMoves asks for SchemaChangeResult.Moves.
	ListsMoves bool `json:",omitempty"`
}

// schemaStep is a SchemaChange together with the keys that it has generated. A draft applies a change more
// than once, and its later writes refer to the rows by these keys.
type schemaStep struct {
	SchemaChange
	generated *generatedKeys
	isByMerge bool   // see MoveRows
	puts      *spool // see Script.Convert
}

func newSchemaStep(req SchemaChange) schemaStep {
	return schemaStep{SchemaChange: req, generated: new(generatedKeys)}
}

// ColumnRename gives a column another name.
type ColumnRename struct{ From, To string }

// SchemaChangeResult is the outcome of a SchemaChange.
type SchemaChangeResult struct {
	PendingSummary
	// Lost describes the values that were discarded where rows with the same key disagreed.
	Lost []string
	// Read shows, for each column that was converted to dates, an example of how a text was parsed.
	Read []string `json:",omitempty"`
	// Moves lists all rows in the order of their old keys, if ListsMoves is set and the key changes.
	Moves []KeyMove `json:",omitempty"`
}

// KeyMove holds the encoded keys of a row before and after a change of its table's key.
type KeyMove struct{ From, To []byte }

// ChangeSchema adds pending transactions to the checked-out branch that change a table's schema and convert
// its rows. It is atomic. If rows do not fit, the error wraps ErrColumns and names them.
func (v Service) ChangeSchema(ctx context.Context, req SchemaChange) (SchemaChangeResult, error) {
	if len(req.Key) > 0 && !hiddenkey.Is(req.Key) { // the key is stated from now on
		notes := map[string]string{keyguess.Note: ""}
		maps.Copy(notes, req.Notes)
		req.Notes = notes
	}
	var out SchemaChangeResult
	err := v.repo.Update(ctx, "schema", func(c *plumbing.Change) error {
		return UpdatePending(ctx, v.repo, c, &out.PendingSummary, func(l *branch.Ledger, p *branch.PendingBatch, head branch.Block) error {
			tree, err := l.PendingState(ctx, p, head)
			if err != nil {
				return err
			}
			if len(req.Key) > 0 { // the request may be meant to create a table
				if _, err := (query.Snapshot{Ledger: l, Tree: tree}).Schemas(ctx).CurrentTableID(req.Table); err != nil {
					return err
				}
			}
			return changeSchema(ctx, c, Base{Ledger: l, Head: head, Pending: p}, tree, newSchemaStep(req), &out)
		})
	})
	return out, err
}

// AddSchemaChange is like ChangeSchema, but adds the transactions to on.Pending, whose state is tree.
func AddSchemaChange(ctx context.Context, c *plumbing.Change, on Base, tree state.Tree, req SchemaChange) error {
	return changeSchema(ctx, c, on, tree, newSchemaStep(req), new(SchemaChangeResult))
}

// changeSchema adds the transactions that carry out req to the pending transactions in on.Pending. tree is
// the state after these pending transactions.
func changeSchema(ctx context.Context, c *plumbing.Change, on Base, tree state.Tree, req schemaStep, out *SchemaChangeResult) error {
	tree = tree.Cached(state.NewCache(on.Ledger.Objects, authorCacheBytes))
	overlay := branch.NewOverlay(ctx, on.Ledger.Runtime, tree)
	writer, err := newSpecWriter(ctx, c, on, tree, overlay)
	if err != nil {
		return err
	}
	schemas := query.NewSchemas(ctx, overlay).SharedIn(c.Repo)
	req.Table, err = query.Snapshot{Ledger: on.Ledger, Tree: tree}.Schemas(ctx).SharedIn(c.Repo).TableID(req.Table)
	if err != nil {
		return err
	}
	before, err := schemas.Of(req.Table)
	if err != nil {
		return err
	}
	ch := &schemaChanger{
		ctx: ctx, req: req, tree: tree, schemas: schemas, before: before, next: before.Copy(), out: out,
		write: writer.writeOne,
	}
	if on.script != nil {
		ch.write = (&windowWriter{script: on.script, writer: writer}).write
	}
	if err := ch.matchReferencedKeys(); err != nil {
		return err
	}
	return ch.run()
}

// A windowWriter writes any number of transactions in bounded memory: after each window, it has its script
// bring the state up to date, and continues with an empty overlay.
type windowWriter struct {
	script       *Script
	writer       *specWriter
	writtenBytes int64
}

// windowBytes holds more rows than authorRows, since rows that get a new key may rewrite their whole table
// in each window.
const windowBytes = 12 << 20

func (w *windowWriter) write(specs []table.Spec) error {
	s := w.script
	if w.writtenBytes >= windowBytes || s.spill != nil && w.writtenBytes >= s.spill.AfterBytes {
		on, err := s.Base()
		if err != nil {
			return err
		}
		tree := on.state.tree().Cached(state.NewCache(s.ledger.Objects, authorCacheBytes))
		if w.writer, err = newSpecWriter(s.ctx, s.change, on, tree, branch.NewOverlay(s.ctx, s.ledger.Runtime, tree)); err != nil {
			return err
		}
		if err := w.writer.resumeRun(); err != nil {
			return err
		}
		w.writtenBytes = 0
	}
	w.writtenBytes += WriteBytes(specs)
	s.spill.note(WriteBytes(specs))
	return w.writer.writeOne(specs)
}

// schemaChanger holds the state of one SchemaChange.
type schemaChanger struct {
	ctx     context.Context
	req     schemaStep
	tree    state.Tree
	schemas *query.Schemas
	before  *table.Schema // nil if the table has no schema yet
	next    *table.Schema
	retyped []string               // columns whose values must be checked
	dates   map[string]*dateColumn // the retyped columns that become dates
	cleared []string               // the fields whose empty texts become null
	later   []string               // old key columns to drop once the rows have moved
	out     *SchemaChangeResult
	write   func([]table.Spec) error
}

func (ch *schemaChanger) run() error {
	columnSteps := []func() error{
		ch.dropBrokenIndexes,
		ch.renameColumns,
		ch.dropColumns,
		ch.undropColumns,
		ch.declareColumns,
		ch.declareGeneratedKey,
		ch.setEqualAnswers,
		ch.setCounters,
		ch.setConflictRules,
		ch.reorder,
		ch.inferDateLayouts,
		ch.clearEmptyTexts,
	}
	for _, step := range columnSteps {
		if err := step(); err != nil {
			return err
		}
	}
	values, err := ch.convertValues()
	if err != nil {
		return err
	}
	moves, err := ch.rekey()
	if err != nil {
		return err
	}
	if values, err = moves.dropLeaving(values); err != nil { // a row that moves is converted as it is inserted
		return err
	}
	if err := ch.checkResolvesNoConflicts(values, moves != nil); err != nil {
		return err
	}
	var lateRules []Rule
	if moves != nil { // defaults stay, since the rows get them as they are inserted
		isDefault := func(r Rule) bool { return r.Kind == string(lang.RuleDefault) }
		lateRules = slices.DeleteFunc(slices.Clone(ch.req.Rules), isDefault)
		ch.req.Rules = slices.DeleteFunc(slices.Clone(ch.req.Rules), func(r Rule) bool { return !isDefault(r) })
	}
	for _, step := range []func() error{
		ch.changeRules, ch.changeIndexes, ch.changeNotes, ch.noteFills, ch.fillDefaults, ch.writeSchema, ch.renameTable,
	} {
		if err := step(); err != nil {
			return err
		}
	}
	if ch.req.MergeKeys {
		merged, err := ch.mergeKeys()
		if err != nil {
			return err
		}
		values, moves = append(values, merged...), nil
	}
	if err := ch.writeRows(values...); err != nil {
		return err
	}
	if err := moves.each(func(specs []table.Spec) error { return ch.writeRows(specs) }); err != nil {
		return err
	}
	return ch.finishRekey(lateRules)
}

// writeRows writes transactions until the change is canceled.
func (ch *schemaChanger) writeRows(all ...[]table.Spec) error {
	for _, specs := range all {
		if err := ch.ctx.Err(); err != nil {
			return err
		}
		if err := ch.write(specs); err != nil {
			return err
		}
	}
	return nil
}

// finishRekey makes the changes that had to wait for the rows to move. Rules would misread rows under their
// old keys. And the old key's columns are dropped with their values, by which a merge finds the moved rows.
func (ch *schemaChanger) finishRekey(rules []Rule) error {
	if len(ch.later)+len(rules) == 0 {
		return nil
	}
	ch.req = newSchemaStep(SchemaChange{Table: ch.req.Table, Drop: ch.later, Rules: rules})
	ch.before, ch.next = ch.next, ch.next.Copy()
	if err := ch.dropColumns(); err != nil {
		return err
	}
	if err := ch.changeRules(); err != nil {
		return err
	}
	return ch.writeSchema()
}

// writeSchema adds the transaction that turns ch.before into ch.next, if they differ.
func (ch *schemaChanger) writeSchema() error { return ch.writeDifference(ch.before, ch.next) }

// writeDifference adds the transaction that changes a table from one schema to another. The old schema, from,
// may be nil.
func (ch *schemaChanger) writeDifference(from, to *table.Schema) error {
	spec := table.Spec{Code: table.Define, Table: ch.req.Table}
	var had []value.Field
	if from != nil {
		had = from.Fields()
	}
	has := to.Fields()
	for _, f := range has {
		if !slices.ContainsFunc(had, func(o value.Field) bool { return o.Name == f.Name && value.Same(o.Enc, f.Enc) }) {
			spec.Fields = append(spec.Fields, f)
		}
	}
	for _, f := range had {
		_, isRule := table.RuleID(f.Name)
		sameName := func(n value.Field) bool { return n.Name == f.Name }
		if (isRule || table.IsIndexField(f.Name) || table.IsNoteField(f.Name)) && !slices.ContainsFunc(has, sameName) {
			spec.Unset = append(spec.Unset, f.Name)
		}
	}
	if len(spec.Fields)+len(spec.Unset) == 0 {
		return nil
	}
	err := ch.write([]table.Spec{spec})
	if broken, ok := errors.AsType[*ApplyError](err); ok && broken.Exclusion != nil {
		if where := describeRow(broken.Exclusion); where != "" { // an existing row breaks a new rule
			return fmt.Errorf("%s: %w", where, broken.Err)
		}
	}
	return err
}

func (ch *schemaChanger) unknownColumnError(name string) error {
	return newColumnsError(ch.req.Table, "it has no column %q", name)
}

// findColumn returns the named column. If the table accepts any field, a field that occurs only in rows
// counts as a column.
func (ch *schemaChanger) findColumn(name string) (table.Column, error) {
	c, ok := ch.next.Column(name)
	switch {
	case ok:
		return c, nil
	case !ch.next.IsOpen():
		return c, ch.unknownColumnError(name)
	}

	found := false
	err := ch.eachRow(func(_ []byte, row []byte) error {
		_, found = table.Lookup(row, name)
		if found {
			return errStop
		}
		return nil
	})
	if err == nil && !found {
		err = ch.unknownColumnError(name)
	}
	return table.Column{Name: name, Position: ch.next.Next(), Open: true}, err
}

// protectHiddenKey refuses to rename or drop the generated key of a keyless table. Its files do not show that
// column, and could no longer be read.
func (ch *schemaChanger) protectHiddenKey(name string) error {
	if name != hiddenkey.Column || !hiddenkey.Is(ch.next.Key) || len(ch.req.Key) > 0 {
		return nil
	}
	return hint.With(
		newColumnsError(ch.req.Table, "cannot rename or drop %s, the generated key that identifies its rows", name),
		"if another column has unique values, run aergo schema TABLE --key COLUMN --drop "+name+" to make it the key",
	)
}

func (ch *schemaChanger) renameColumns() error {
	for _, to := range ch.req.Rename {
		if err := ch.protectHiddenKey(to.From); err != nil {
			return err
		}
		if err := value.CheckName(to.To); err != nil {
			return err
		}
		if _, taken := ch.next.Column(to.To); taken || slices.Contains(ch.next.Key, to.To) {
			return hint.With(newColumnsError(ch.req.Table, "it already has a column %q", to.To),
				"choose another name; aergo schema TABLE shows the columns")
		}
		at := slices.Index(ch.next.Key, to.From)
		if at >= 0 {
			ch.next.Key[at] = to.To
			if _, stated := ch.next.Column(to.From); !stated {
				continue // an undeclared key column appears only in the key
			}
		}
		c, err := ch.findColumn(to.From)
		if err != nil {
			return err
		}
		c.Rename(to.To)
		ch.next = ch.next.With(c)
	}
	return nil
}

// DropTransaction returns the transaction that drops some of the columns that a schema declares.
func DropTransaction(tableName string, schema *table.Schema, names []string) (tx []table.Spec, err error) {
	req := newSchemaStep(SchemaChange{Table: tableName, Drop: names})
	ch := &schemaChanger{req: req, before: schema, next: schema.Copy()}
	ch.write = func(specs []table.Spec) error {
		tx = specs
		return nil
	}
	if err := ch.dropColumns(); err != nil {
		return nil, err
	}
	err = ch.writeSchema()
	return tx, err
}

func (ch *schemaChanger) dropColumns() error {
	for _, name := range ch.req.Drop {
		if err := ch.protectHiddenKey(name); err != nil {
			return err
		}
		if slices.Contains(ch.next.Key, name) && len(ch.req.Key) == 0 {
			return hint.With(newColumnsError(ch.req.Table, "column %q is part of its key", name),
				"choose another key first: aergo schema TABLE --key COLUMN")
		}
		isRedeclared := slices.ContainsFunc(ch.req.Columns, func(c table.Column) bool { return c.Name == name })
		if slices.Contains(ch.next.Key, name) && !isRedeclared {
			ch.later = append(ch.later, name)
			continue
		}
		c, err := ch.findColumn(name)
		if err != nil {
			return err
		}
		c.Dropped = true
		ch.next = ch.next.With(c)

		// Dropping a column suspends its rules and indexes, which are restored with the column. The rule that
		// keeps out rows which have moved to other ledgers (rule.HandedOver) is never suspended. Execution
		// refuses its removal, so the drop fails.
		suspends := table.HasRoomForParts(c.Field())
		ch.next.Rules = slices.DeleteFunc(ch.next.Rules, func(f value.Field) bool { // rules on a dropped column are meaningless
			r, err := rule.Parse(f)
			return err == nil && slices.Contains(r.Columns, c.Field()) && (!suspends || r.Kind == rule.HandedOver)
		})
		if !suspends {
			ch.next.Indexes = slices.DeleteFunc(ch.next.Indexes, func(x table.Index) bool { return slices.Contains(x.Columns, c.Field()) })
		}
	}
	return nil
}

func (ch *schemaChanger) undropColumns() error {
	for _, want := range ch.req.Undrop {
		at := slices.IndexFunc(ch.next.Dropped, func(c table.Column) bool { return c.Field() == want.From })
		if at < 0 {
			return newColumnsError(ch.req.Table, "it has no dropped column %q", want.From)
		}
		if _, isTaken := ch.next.Column(want.To); isTaken {
			return newColumnsError(ch.req.Table, "it already has a column %q", want.To)
		}
		if err := value.CheckName(want.To); err != nil {
			return err
		}
		c := ch.next.Dropped[at]
		c.Dropped = false
		if c.Name != want.To {
			c.Rename(want.To)
		}
		ch.next = ch.next.With(c)
	}
	return nil
}

// declareColumns adds columns, and redeclares the types of existing columns.
func (ch *schemaChanger) declareColumns() error {
	for _, want := range ch.req.Columns {
		found := want.Found && want.Type.IsDate()
		c, ok := ch.next.Column(want.Name)
		if !ok {
			if err := value.CheckName(want.Name); err != nil {
				return err
			}
			c = table.Column{Name: want.Name, ID: ch.next.NewID(want.Name), Position: ch.next.Next()}
		}
		if !ok && ch.mayHaveUndeclared() || ok && (c.Type != want.Type || c.Found || c.Open) {
			ch.retyped = append(ch.retyped, want.Name)
		}
		if c.Type != want.Type {
			c.Digits = 0
		}
		if want.Digits > 0 {
			c.Digits = want.Digits
		}
		c.Type = want.Type
		c.Found = found
		c.Declared = found
		c.Open = false
		c.Counter = c.Counter && c.CanCount()
		ch.next = ch.next.With(c)
	}
	return nil
}

// setCounters sets and clears the counter flag of the requested columns.
func (ch *schemaChanger) setCounters() error {
	for _, name := range slices.Concat(ch.req.Counters, ch.req.NoCounters) {
		counts := slices.Contains(ch.req.Counters, name)
		key := ch.next.Key
		if len(ch.req.Key) > 0 {
			key = ch.req.Key
		}
		if counts && slices.Contains(key, name) {
			return hint.With(
				newColumnsError(ch.req.Table, "column %q is part of the key, so it cannot be a counter", name),
				"leave that column out of --counter; aergo schema TABLE shows the key")
		}
		c, err := ch.findColumn(name)
		switch {
		case err != nil:
		case counts && slices.Contains(ch.req.NoCounters, name):
			err = hint.With(
				newColumnsError(ch.req.Table, "column %q cannot both become a counter and stop being one", name),
				"give that column to either --counter or --no-counter, not to both")
		case counts && !c.CanCount():
			err = hint.With(
				newColumnsError(ch.req.Table, "column %q has type %s, but a counter must be numeric", name, c.Type),
				"change its type first: aergo schema TABLE COLUMN=decimal")
		}
		if err != nil {
			return err
		}
		if c.Counter != counts {
			c.Counter = counts
			ch.next = ch.next.With(c)
		}
	}
	return nil
}

// reorder moves the requested columns to the front.
func (ch *schemaChanger) reorder() error {
	if len(ch.req.Order) == 0 {
		return nil
	}
	var names []string
	for _, c := range ch.next.Columns {
		if !slices.Contains(ch.req.Order, c.Name) {
			names = append(names, c.Name)
		}
	}
	for i, name := range append(slices.Clone(ch.req.Order), names...) {
		c, ok := ch.next.Column(name)
		if !ok {
			return ch.unknownColumnError(name)
		}
		c.Position = uint64(i)
		ch.next = ch.next.With(c)
	}
	return nil
}

// mayHaveUndeclared reports whether rows or keys may already have values for a new column.
func (ch *schemaChanger) mayHaveUndeclared() bool {
	isUndeclared := func(name string) bool {
		_, ok := ch.before.Column(name)
		return !ok
	}
	return ch.before.IsOpen() || len(ch.req.Key) > 0 ||
		slices.ContainsFunc(ch.before.Key, isUndeclared)
}
