package edit

import (
	"cmp"
	"fmt"
	"slices"

	"aergo/branch/conflicts"
	"aergo/internal/hint"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/migration"
	"aergo/table/value"
)

// A SQL transaction that changes a definition becomes several transactions, since each must meet the rules
// that hold at its time. They are tied together, so that a merge applies all of them or none.

// tie is the state of a script's run of tied transactions.
type tie struct {
	isOpen    bool
	hasBegun  bool              // the first transaction is written
	record    *migration.Record // for the first transaction; may be nil
	keepsIdle bool              // a transaction is written even if it changes nothing
	group     object.Extension  // for a run that is not tied; see beginGroup
}

// SetRecord makes WriteTo sign the statements of a migration with its first transaction. record may be nil.
// written names the tables to which the statements write.
func (d *Draft) SetRecord(record *migration.Record, written []string) {
	d.record, d.recordedTables = record, written
}

// idleNote is a note that no schema has.
const idleNote = "step-without-rows"

// keepRecord gives a data step that has changed nothing a transaction to carry its record, since a merge must
// run its statements on the other side's rows. That transaction removes idleNote from one of the tables.
func (s *Script) keepRecord(tables []string) error {
	if s.tie.hasBegun || !s.tie.record.HasDataStep() || len(tables) == 0 {
		return nil
	}
	schemas, err := s.Schemas()
	if err != nil {
		return err
	}
	schema, err := schemas.Named(tables[0])
	if err != nil {
		return err
	}
	if schema == nil { // it is a view or a temporary table
		return nil
	}
	id, err := schemas.TableID(tables[0])
	if err != nil {
		return err
	}
	s.tie.keepsIdle = true
	return s.Write([]table.Spec{{Code: table.Define, Table: id, Unset: []string{table.NoteField(idleNote)}}})
}

// Measure adds the draft's operations on rows to e.
func (d *Draft) Measure(e *migration.Extent) {
	for _, t := range d.levels {
		for _, part := range t.rows.parts {
			e.Ops, e.Keys = e.Ops+part.measured.Ops, e.Keys+part.measured.Keys
			measure(part.held, e)
		}
		measure(t.rows.tail, e)
	}
}

func measure(all [][]table.Spec, e *migration.Extent) {
	var key []byte
	for _, specs := range all {
		for i := range specs {
			key = rowkey.Append(append(key[:0], rowkey.TablePrefix(specs[i].Table)...), specs[i].Key...)
			e.AddOp(key)
		}
	}
}

// markTransaction returns the extensions of the next transaction.
func (w *specWriter) markTransaction(specs []table.Spec) (marks []object.Extension) {
	if slices.ContainsFunc(specs, func(s table.Spec) bool { return s.IsDerived && s.Code == table.Put }) {
		marks = append(marks, object.Extension{ID: object.ExtensionDerived})
	}
	if slices.ContainsFunc(specs, func(s table.Spec) bool { return s.IsSaved }) {
		marks = append(marks, object.Extension{ID: object.ExtensionSaved})
	}
	if updates := listUpdates(specs); updates != nil {
		marks = append(marks, migration.UpdatesExtension(updates))
	}
	if slices.ContainsFunc(specs, func(s table.Spec) bool { return s.IsCopied }) {
		marks = append(marks, object.Extension{ID: object.ExtensionCopied})
	}
	return w.tie.mark(marks)
}

// mark adds the marks of the run to the extensions of its next transaction. t may be nil.
func (t *tie) mark(marks []object.Extension) []object.Extension {
	switch {
	case t == nil, !t.isOpen && t.group.Data == nil:
		return marks
	case !t.isOpen:
		return append(marks, t.group)
	}

	if t.record != nil { // it has the statements already
		marks = slices.DeleteFunc(marks, func(e object.Extension) bool { return e.ID == object.ExtensionUpdates })
	}
	if t.hasBegun {
		return object.WithExtension(marks, object.Extension{ID: object.ExtensionTied})
	}
	t.hasBegun = true
	if t.record == nil {
		return marks
	}
	return object.WithExtension(marks, t.record.Extension())
}

// listUpdates returns the computed UPDATE statements that begin among some operations.
func listUpdates(specs []table.Spec) (all []migration.Update) {
	for i := range specs {
		if specs[i].Update == "" {
			continue
		}
		if u, ok := migration.DecodeUpdate(specs[i].Update); ok {
			all = append(all, u)
		}
	}
	return all
}

// A Conversion collects the values that a definition gives to existing rows.
type Conversion struct {
	puts  spool
	spill *overflow
}

// NewConversion returns an empty Conversion for Convert.
func (s *Script) NewConversion() *Conversion { return &Conversion{spill: s.spill} }

// Add adds the put for one row.
func (c *Conversion) Add(put table.Spec) error { return c.puts.add([]table.Spec{put}, c.spill) }

// IsEmpty reports whether no row is converted.
func (c *Conversion) IsEmpty() bool { return c.puts.count == 0 }

// Convert writes the values of a Conversion. Unlike the writes of a statement, they stay separate
// transactions, so that a merge can convert a row again.
func (s *Script) Convert(tableName string, c *Conversion) error {
	if err := s.checkUncontested(&c.puts); err != nil {
		return err
	}
	_, err := s.applySchemaStep(schemaStep{SchemaChange: SchemaChange{Table: tableName}, puts: &c.puts})
	return err
}

// checkUncontested refuses to convert a cell that is in conflict, since its other values would be lost.
func (s *Script) checkUncontested(puts *spool) error {
	now, err := s.State()
	if err != nil {
		return err
	}
	records, err := conflicts.Open(s.ctx, now.Tree)
	if err != nil {
		return err
	}
	return puts.each(func(tx []table.Spec) error {
		open := records.Row(rowOf(tx[0])).Open
		if slices.ContainsFunc(tx[0].Fields, func(f value.Field) bool { return open[f.Name] != nil }) {
			return hint.With(fmt.Errorf("%w: a value of %s that would be converted is in conflict", ErrRefused, tx[0].Table),
				"resolve it first; aergo conflicts lists it")
		}
		return records.Err()
	})
}

func (s *Script) writeConverted(puts *spool) error {
	return puts.each(func(tx []table.Spec) error {
		err := s.add(tx)
		s.spill.note(WriteBytes(tx))
		return cmp.Or(err, s.ctx.Err())
	})
}
