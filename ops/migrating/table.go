// Package migrating does to the rows of one branch what a migration has done to those of another.
//
// The result is that of running the rows' changes first, and the migration afterwards:
//
//	base:      1: 150
//	old side:  1: 300, 2: 2000
//	migration: ALTER price TYPE numeric USING price / 100.0
//	merged:    1: 3.00, 2: 20.00
//
// Package migration has the notes that make this possible. The invariant is that no value of the old side is
// shown or listed under the new definition unless it has been converted. Where that cannot be done, the error
// is a *RowError.
package migrating

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/internal/lists"
	"aergo/ops/plumbing"
	"aergo/ops/spill"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/keytext"
	"aergo/table/migration"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// Site is where rows are migrated.
type Site struct {
	Repo   *plumbing.Repository
	Ledger *branch.Ledger // reads the new objects too
	Writer store.Writer
	Branch ref.Name
	Spill  *spill.File // takes the large states of Repeat, which are readable until it is closed
}

// RowError is a row that cannot be migrated.
type RowError struct {
	Row, Schema string // state keys
	Conversion  *migration.Conversion
	Problem     string
}

func (e *RowError) Error() string {
	return fmt.Sprintf("column %s is converted, but %s %s", e.Conversion.To.Name, keytext.NameRow(e.Row), e.Problem)
}

const (
	doesNotFit   = "has a value that cannot be converted"
	notRecorded  = "needs an expression that is not recorded"
	changedTwice = "was changed on both sides"
)

// plan is what the rows of a table have missed.
type plan struct {
	Site
	table       string
	key         string             // of the schema
	prefix      []byte             // of the rows
	schema      table.StoredSchema // the migrated one
	fills       []value.Field
	conversions []migration.Conversion
	converter   plumbing.Converter // nil outside of withConverter
}

func (s Site) newPlan(k []byte, migrated, old table.StoredSchema) (*plan, error) {
	_, name, _, err := key.Split(k)
	return &plan{
		Site: s, table: name, key: string(k), prefix: key.TablePrefix(name), schema: migrated,
		fills: migration.NewFills(migrated, old), conversions: migration.NewConversions(migrated, old),
	}, err
}

func (p *plan) span() state.Span { return state.Span{From: p.prefix, To: key.PrefixEnd(p.prefix)} }

// withConverter calls fn with p ready to convert. tree has the enum types and sequences.
func (p *plan) withConverter(ctx context.Context, tree state.Tree, fn func() error) error {
	if c := p.Repo.Opts.Constraints; c != nil {
		p.converter = c.NewConverter(ctx, p.Repo, p.Ledger, tree, p.Branch)
		defer p.converter.Close()
	}
	return fn()
}

func (p *plan) refuse(row string, c *migration.Conversion, problem string) error {
	return &RowError{Row: row, Schema: p.key, Conversion: c, Problem: problem}
}

// cells holds the values of a row by field, without nulls. An absent row is nil.
type cells map[string][]byte

func readCells(row []byte) cells {
	if row == nil {
		return nil
	}
	all := cells{}
	for name, enc := range table.Fields(row) {
		all.set(string(name), bytes.Clone(enc))
	}
	return all
}

func (c cells) set(field string, enc []byte) {
	c[field] = enc
	if enc == nil || value.KindOf(enc) == value.KindNull {
		delete(c, field)
	}
}

// fill returns a copy of a row with the defaults of the new columns.
func (p *plan) fill(old cells) cells {
	now := maps.Clone(old)
	for _, f := range p.fills {
		if now != nil && now[f.Name] == nil {
			now[f.Name] = f.Enc
		}
	}
	return now
}

// migrate returns what the migration makes of a row. known is the row as the migration has left it, or nil.
// It supplies the fills that would be drawn anew, such as random IDs.
func (p *plan) migrate(row string, old, known cells) (cells, error) {
	now := p.fill(old)
	for i := range p.conversions {
		c := &p.conversions[i]
		if known != nil && p.isDrawn(c.To.ID) {
			now.set(c.To.ID, known[c.To.ID])
			continue
		}
		enc, err := p.convert(c, row, now)
		if err != nil {
			return nil, err
		}
		now.set(c.To.ID, enc)
	}
	return now, nil
}

// convertRow returns the write that migrates a row of which the migration knows nothing, or none.
func (p *plan) convertRow(row string, old cells) ([]execution.Effect, error) {
	now, err := p.migrate(row, old, nil)
	return write(row, now, slices.DeleteFunc(p.listColumns(), func(f string) bool { return bytes.Equal(now[f], old[f]) })), err
}

// differ reports whether two rows differ in a column that one of the conversions writes.
func differ(conversions []migration.Conversion, a, b cells) bool {
	return slices.ContainsFunc(conversions, func(c migration.Conversion) bool { return !value.Equal(a[c.To.ID], b[c.To.ID]) })
}

func convertsKey(c migration.Conversion) bool { return c.To.KeyPart > 0 }

func (p *plan) isDrawn(field string) bool {
	return slices.ContainsFunc(p.conversions, func(c migration.Conversion) bool { return c.IsDrawn() && c.To.ID == field })
}

func (p *plan) convert(c *migration.Conversion, row string, now cells) ([]byte, error) {
	if c.Using == "" {
		return nil, p.refuse(row, c, notRecorded)
	}
	if p.converter == nil || slices.Contains(p.schema.Key(), c.To.ID) {
		return nil, p.refuse(row, c, doesNotFit)
	}
	fields := lists.Map(slices.Sorted(maps.Keys(now)), func(name string) value.Field { return value.Field{Name: name, Enc: now[name]} })
	stored, err := table.AppendRow(nil, fields)
	if err != nil {
		return nil, p.refuse(row, c, doesNotFit)
	}
	enc, fits, err := p.converter.Convert(c, []byte(row[len(p.prefix):]), stored)
	if err != nil {
		return nil, err
	}
	if !fits && c.IsFill && !c.IsDrawn() {
		return nil, nil // the check of constraints reports a generated column, with Postgres' code
	}
	if !fits {
		return nil, p.refuse(row, c, doesNotFit)
	}
	const minLongBytes = 1 << 10
	if !value.IsLong(now[c.To.ID]) || len(enc) < minLongBytes {
		return enc, nil
	}
	return value.AppendLong(nil, enc, func(h object.Hash, data []byte) error { return p.Writer.Put(object.KindBlob, h, data) })
}

// listColumns returns the fields that the conversions write, and that are still columns, ascending.
func (p *plan) listColumns() (fields []string) {
	for _, c := range p.conversions {
		if column, _ := p.schema.Column(c.To.ID); !column.Dropped {
			fields = append(fields, c.To.ID)
		}
	}
	slices.Sort(fields)
	return slices.Compact(fields)
}

// write returns the effect that gives some fields of a row their values in to, or none without fields.
func write(row string, to cells, fields []string) []execution.Effect {
	if len(fields) == 0 {
		return nil
	}
	e := execution.Effect{Key: []byte(row)}
	for _, field := range fields {
		roweffect.AddField(&e, field, to[field])
	}
	return []execution.Effect{e}
}

func readSchemaOfTable(ctx context.Context, tree state.Tree, id string) (table.StoredSchema, error) {
	k, err := key.Schema(id)
	if err != nil {
		return nil, err
	}
	return readSchema(ctx, tree, k)
}

func readSchema(ctx context.Context, tree state.Tree, k []byte) (table.StoredSchema, error) {
	row, _, err := tree.Get(ctx, k)
	return table.ReadStoredSchema(row), err
}
