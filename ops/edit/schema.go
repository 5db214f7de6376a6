package edit

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/contract/rule"
	"aergo/format/keyless"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/editions"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// ErrColumns says that columns or values do not fit a table.
var ErrColumns = problem.New("repo.columns", "columns do not fit the table")

// SchemaChange asks for changes of a table's columns. They are made in the order of its fields.
type SchemaChange struct {
	Table  string
	Rename []Renaming
	Drop   []string
	// Columns are the names and types of columns to add, or to redeclare. A date column with Found set
	// accepts exceptions, and becomes a text column in editions without dates.
	Columns []table.Column
	// DateOrder says whether texts that become dates have the day first, "dmy", or the month, "mdy". If it is
	// empty, the order must be evident from the texts.
	DateOrder  string   `json:",omitempty"`
	Counters   []string `json:",omitempty"` // columns whose edits are to add up
	NoCounters []string `json:",omitempty"` // and those whose edits are to set the number again
	Order      []string // these columns come first, in this order
	Key        []string // columns of the key; empty for those that it has
	MergeKeys  bool     // make one row of those whose keys are written differently
	DropRules  []string // by their names, or what they say
	Rules      []Rule   // to add
	// DropIndexes are the names of indexes to drop. Indexes are those to add, with the names of their
	// columns.
	DropIndexes []string      `json:",omitempty"`
	Indexes     []table.Index `json:",omitempty"`
}

// Renaming gives a column another name.
type Renaming struct{ From, To string }

// SchemaChanged is the outcome of a SchemaChange.
type SchemaChanged struct {
	Prepared
	// Lost describes the values that were discarded where rows with the same key disagreed.
	Lost []string
	// Read says, for each column whose texts have become dates, how one of them was read.
	Read []string `json:",omitempty"`
}

// ChangeSchema changes the columns of a table, and its rows as far as they need it: pending transactions on
// the checked out branch. Either all of it is done or nothing: then the error wraps ErrColumns and names the
// rows that do not fit.
func ChangeSchema(ctx context.Context, r *plumbing.Repository, req SchemaChange) (SchemaChanged, error) {
	var out SchemaChanged
	err := r.Update(ctx, "schema", func(c *plumbing.Change) error {
		return Prepare(ctx, r, c, &out.Prepared, func(l *branch.Ledger, p *branch.Pending, head branch.Block) error {
			tree, err := l.PendingState(ctx, p, head)
			if err != nil {
				return err
			}
			return changeSchema(ctx, c, Base{Ledger: l, Head: head, Pending: p}, tree, req, &out)
		})
	})
	return out, err
}

// changeSchema adds the transactions of a change to pending ones, whose state is the tree.
func changeSchema(ctx context.Context, c *plumbing.Change, on Base, tree state.Tree, req SchemaChange, out *SchemaChanged) error {
	overlay := branch.NewOverlay(ctx, on.Ledger.Runtime, tree)
	writer, err := newSpecWriter(ctx, c, on, tree, overlay)
	if err != nil {
		return err
	}
	schemas := query.NewSchemas(ctx, overlay)
	before, err := schemas.Of(req.Table)
	if err != nil {
		return err
	}
	ch := &schemaChanger{
		ctx: ctx, req: req, edition: on.Ledger.Edition, tree: tree, schemas: schemas, before: before, next: before.Copy(), out: out,
		write: writer.write,
	}
	return ch.all()
}

// schemaChanger makes the transactions of a change.
type schemaChanger struct {
	ctx     context.Context
	req     SchemaChange
	edition uint64
	tree    state.Tree
	schemas *query.Schemas
	before  *table.Schema // nil if there is none
	next    *table.Schema
	unset   []string               // fields of the schema row that go, in edition 0
	retyped []string               // columns whose values are looked at
	dates   map[string]*dateColumn // those of them that become dates
	moving  map[string]bool        // the encoded keys of rows that get another one
	out     *SchemaChanged
	write   func(i int, specs []table.Spec) (bool, error)
}

func (ch *schemaChanger) all() error {
	for _, step := range []func() error{ch.dropVoidIndexes, ch.rename, ch.drop, ch.state, ch.count, ch.order, ch.readDates} {
		if err := step(); err != nil {
			return err
		}
	}
	values, err := ch.convert()
	if err != nil {
		return err
	}
	rows, err := ch.rekey()
	if err != nil {
		return err
	}
	values = slices.DeleteFunc(values, func(specs []table.Spec) bool { // a row that moves takes its new values along
		return ch.moving[string(rowkey.Append(nil, specs[0].Key...))]
	})
	for _, step := range []func() error{ch.rules, ch.indexes, ch.define} {
		if err := step(); err != nil {
			return err
		}
	}
	if ch.req.MergeKeys {
		if rows, err = ch.mergeKeys(); err != nil {
			return err
		}
	}
	for _, specs := range append(values, rows...) {
		if err := ch.ctx.Err(); err != nil {
			return err
		}
		if _, err := ch.write(0, specs); err != nil {
			return err
		}
	}
	return nil
}

// define adds the transaction that changes the schema, if anything of it changes.
func (ch *schemaChanger) define() error {
	spec := table.Spec{Code: table.Define, Table: ch.req.Table, Unset: ch.unset}
	var had []value.Field
	if ch.before != nil {
		had = ch.before.Fields()
	}
	for _, f := range ch.next.Fields() {
		if !slices.ContainsFunc(had, func(o value.Field) bool { return o.Name == f.Name && value.Same(o.Enc, f.Enc) }) {
			spec.Fields = append(spec.Fields, f)
		}
	}
	for _, f := range had {
		_, isRule := table.RuleID(f.Name)
		if (isRule || table.IsIndexField(f.Name)) && !slices.ContainsFunc(ch.next.Fields(), func(n value.Field) bool { return n.Name == f.Name }) {
			spec.Unset = append(spec.Unset, f.Name)
		}
	}
	if len(spec.Fields)+len(spec.Unset) == 0 {
		return nil
	}
	_, err := ch.write(0, []table.Spec{spec})
	if broken := new(ApplyError); errors.As(err, &broken) && broken.Exclusion != nil {
		if where := placeOf(broken.Exclusion); where != "" { // a row that is there breaks a new rule
			return fmt.Errorf("%s: %w", where, broken.Err)
		}
	}
	return err
}

// unknown says that the table has no such column.
func (ch *schemaChanger) unknown(name string) error {
	return fmt.Errorf("column %q: %w", name, ErrColumns)
}

// column returns the column of a name. In a table that takes any fields it may be one that only rows have.
func (ch *schemaChanger) column(name string) (table.Column, error) {
	c, ok := ch.next.Column(name)
	switch {
	case ok:
		return c, nil
	case !ch.next.IsOpen():
		return c, ch.unknown(name)
	}

	found := false
	err := ch.eachRow(func(_ []byte, row []byte) error {
		if _, found = table.Lookup(row, name); found {
			return errStop
		}
		return nil
	})
	if err == nil && !found {
		err = ch.unknown(name)
	}
	return table.Column{Name: name, Position: ch.next.Next(), Open: true}, err
}

// needsEdition refuses what older delegates of a network would not understand.
func (ch *schemaChanger) needsEdition(what string) error {
	if editions.Of(ch.edition).ColumnMetadata {
		return nil
	}
	return fmt.Errorf("table %s: %w: a delegate of the network runs a version of aergo that does not know how %s", ch.req.Table, ErrColumns, what)
}

// needsTypes refuses dates and counters in a repository whose edition has none.
func (ch *schemaChanger) needsTypes(what string) error {
	if editions.Of(ch.edition).ExtendedTypes {
		return nil
	}
	return fmt.Errorf("this repository is of edition %d, which has no %s: %w", ch.edition, what, branch.ErrUpgrade)
}

// keepHiddenKey refuses to rename or drop the key that a table's files do not show: they could not be read
// any more.
func (ch *schemaChanger) keepHiddenKey(name string) error {
	if name != keyless.Column || !keyless.Is(ch.next.Key) || len(ch.req.Key) > 0 {
		return nil
	}
	return hint.With(
		fmt.Errorf("table %s: %w: the rows of its files are identified by %s", ch.req.Table, ErrColumns, name),
		"if a column has unique values, aergo schema TABLE --key COLUMN --drop "+name+" makes that the key",
	)
}

func (ch *schemaChanger) rename() error {
	for _, to := range ch.req.Rename {
		if err := ch.keepHiddenKey(to.From); err != nil {
			return err
		}
		if err := value.CheckName(to.To); err != nil {
			return err
		}
		if _, taken := ch.next.Column(to.To); taken || slices.Contains(ch.next.Key, to.To) {
			return fmt.Errorf("table %s: %w: it has a column %q already", ch.req.Table, ErrColumns, to.To)
		}
		if err := ch.needsEdition("columns are renamed"); err != nil {
			return err
		}
		at := slices.Index(ch.next.Key, to.From)
		if at >= 0 {
			ch.next.Key[at] = to.To
			if _, stated := ch.next.Column(to.From); !stated {
				continue // the key's list alone has its name
			}
		}
		c, err := ch.column(to.From)
		if err != nil {
			return err
		}
		c.Rename(to.To)
		ch.next = ch.next.With(c)
	}
	return nil
}

func (ch *schemaChanger) drop() error {
	for _, name := range ch.req.Drop {
		if err := ch.keepHiddenKey(name); err != nil {
			return err
		}
		if slices.Contains(ch.next.Key, name) && len(ch.req.Key) == 0 {
			return fmt.Errorf("table %s: %w: column %q is part of its key", ch.req.Table, ErrColumns, name)
		}
		c, err := ch.column(name)
		if err != nil {
			return err
		}
		if !editions.Of(ch.edition).ColumnMetadata {
			ch.unset = append(ch.unset, c.Cell().Name)
		}
		c.Dropped = true
		ch.next = ch.next.With(c)
		ch.next.Rules = slices.DeleteFunc(ch.next.Rules, func(f value.Field) bool { // nothing could ever break or keep them
			r, err := rule.Parse(f)
			return err == nil && slices.Contains(r.Columns, c.Field())
		})
		ch.next.Indexes = slices.DeleteFunc(ch.next.Indexes, func(x table.Index) bool { return slices.Contains(x.Columns, c.Field()) })
	}
	if !editions.Of(ch.edition).ColumnMetadata {
		ch.next.Dropped = nil
	}
	return nil
}

// state adds columns, and redeclares the types of others.
func (ch *schemaChanger) state() error {
	for _, want := range ch.req.Columns {
		found := want.Found && want.Type.IsDate()
		if err := ch.needsTypes("dates"); err != nil && found {
			want.Type, found = value.TypeText, false
		} else if err != nil && want.Type.IsDate() {
			return err
		}

		c, ok := ch.next.Column(want.Name)
		if !ok {
			if err := value.CheckName(want.Name); err != nil {
				return err
			}
			c = table.Column{Name: want.Name, ID: ch.next.NewID(want.Name), Position: ch.next.Next()}
		}
		if !ok || c.Type != want.Type || c.Found || c.Open {
			ch.retyped = append(ch.retyped, want.Name)
		}
		if c.Type != want.Type {
			c.Digits = 0
		}
		if want.Digits > 0 {
			c.Digits = want.Digits
		}
		c.Type, c.Found, c.Declared, c.Open = want.Type, found, found, false
		c.Counter = c.Counter && c.CanCount()
		ch.next = ch.next.With(c)
	}
	return nil
}

// count says which columns are counters.
func (ch *schemaChanger) count() error {
	for _, name := range slices.Concat(ch.req.Counters, ch.req.NoCounters) {
		counts := slices.Contains(ch.req.Counters, name)
		key := ch.next.Key
		if len(ch.req.Key) > 0 {
			key = ch.req.Key
		}
		if counts && slices.Contains(key, name) {
			return fmt.Errorf("table %s: %w: column %q is part of its key, and cannot count", ch.req.Table, ErrColumns, name)
		}
		c, err := ch.column(name)
		switch {
		case err != nil:
		case counts && slices.Contains(ch.req.NoCounters, name):
			err = fmt.Errorf("table %s: %w: column %q cannot both become a counter and stop being one", ch.req.Table, ErrColumns, name)
		case counts && !c.CanCount():
			err = fmt.Errorf("table %s: %w: column %q is of type %s, and a counter holds numbers", ch.req.Table, ErrColumns, name, c.Type)
		case counts:
			err = ch.needsTypes("counters")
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

// order gives columns their places.
func (ch *schemaChanger) order() error {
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
			return ch.unknown(name)
		}
		c.Position = uint64(i)
		ch.next = ch.next.With(c)
	}
	return nil
}
