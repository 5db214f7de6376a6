package pgcatalog

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/ops/sequence"
	rowkey "aergo/repo/state/key"
	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

// SQLSTATEs of the functions of sequences.
const (
	codeReadOnly  = "25006"
	codeWrongKind = "42809"
	codeNotYet    = "55000"
)

func sequenceColumns() []column {
	return []column{
		{name: "last_value", typ: pgtype.Int8, mod: pgtype.NoMod, required: true},
		{name: "log_cnt", typ: pgtype.Int8, mod: pgtype.NoMod, required: true},
		{name: "is_called", typ: pgtype.Bool, mod: pgtype.NoMod, required: true},
	}
}

func (d *Database) sequenceFunctions() map[string]*pgtype.Function {
	withSequence := func(fn func(s pgschema.OwnedSequence, v []any) any, more ...pgtype.Type) *pgtype.Function {
		f := newFunction(pgtype.Int8, func(v []any) any {
			s, err := d.findSequence(v[0].(int64))
			if err != nil {
				return err
			}
			return fn(s, v)
		}, append([]pgtype.Type{pgtype.RegClass}, more...)...)
		f.IsVolatile = true
		return f
	}
	last := newFunction(pgtype.Int8, func([]any) any { return d.currentValue(d.lastCounter, "lastval") })
	last.IsVolatile = true

	return map[string]*pgtype.Function{
		"nextval": withSequence(d.nextValue),
		"setval":  optional(1, withSequence(d.setValue, pgtype.Int8, pgtype.Bool)),
		"lastval": last,
		"currval": withSequence(func(s pgschema.OwnedSequence, _ []any) any {
			return d.currentValue(s.Counter, `currval of sequence "`+s.Name+`"`)
		}),
		"pg_sequence_last_value": withSequence(func(s pgschema.OwnedSequence, _ []any) any { return d.lastValue(s) }),
		"pg_get_serial_sequence": newFunction(pgtype.Text, d.serialSequence, pgtype.Text, pgtype.Text),
	}
}

func (d *Database) findSequence(oid int64) (pgschema.OwnedSequence, error) {
	if s, ok := d.sequences[oid]; ok {
		return s, nil
	}
	r := object[relation](d, oid)
	if r == nil || r.kind != sequenceKind {
		return pgschema.OwnedSequence{}, pgparse.Errorf(codeWrongKind, "%q is not a sequence", d.Name(pgtype.RegClass, oid))
	}
	s, err := d.definitions.Sequence(r.sequence.Name)
	d.sequences[oid] = s
	return s, err
}

func (d *Database) counters() *sequence.Counters {
	return sequence.Of(d.definitions.Reader().Repository())
}

func (d *Database) checkMayAdvance() error {
	switch {
	case d.workspace.Script != nil:
		return nil
	case d.session.MayWrite != nil:
		return d.session.MayWrite(d.ctx)
	case d.session.ReadOnly:
		return pgparse.Errorf(codeReadOnly, "cannot change a sequence in a read-only transaction")
	}
	return nil
}

func (d *Database) nextValue(s pgschema.OwnedSequence, _ []any) any {
	if err := d.checkMayAdvance(); err != nil {
		return err
	}
	n, err := d.workspace.Draw(s.Name, func() (int64, error) { return d.draw(s) })
	if err != nil {
		return err
	}
	d.NoteDrawn(s.Counter, n)
	return n
}

// draw takes a value from the counter of a sequence. A migration that runs again counts on from its recorded
// values instead, so that every clone gets the same ones. The counter skips them: see migration.KeysNote.
func (d *Database) draw(s pgschema.OwnedSequence) (int64, error) {
	if !d.workspace.IsRepeated() {
		return d.definitions.NextValue(s, d.workspace.Script)
	}
	last, hasDrawn := d.current[s.Counter]
	if !hasDrawn || d.workspace.Script == nil || s.Table == nil || !slices.Equal(s.Table.Key, []int{s.Column}) {
		return 0, pgparse.Unsupported("drawing further values from " + s.Name)
	}
	for n := last + s.Increment; n >= s.Min && n <= s.Max; n += s.Increment {
		_, isTaken, err := d.workspace.Script.Find(s.Table.ID, []rowkey.Component{rowkey.Int(n)})
		if err != nil {
			return 0, err
		}
		if !isTaken {
			return n, nil
		}
	}
	return 0, pgparse.Unsupported("drawing further values from " + s.Name)
}

func (d *Database) setValue(s pgschema.OwnedSequence, v []any) any {
	if err := d.checkMayAdvance(); err != nil {
		return err
	}
	to := sequence.Position{Last: v[1].(int64), IsCalled: len(v) < 3 || v[2] == true}
	if d.workspace.IsReplay {
		return to.Last
	}
	err := d.moveSequence(s, to)
	if errors.Is(err, sequence.ErrRange) {
		return pgparse.Errorf(pgparse.CodeOutOfRange, "setval: value %d is out of bounds for sequence %q (%d..%d)", to.Last, s.Name, s.Min, s.Max)
	}
	if err != nil {
		return err
	}
	if to.IsCalled {
		d.current[s.Counter] = to.Last
	}
	return to.Last
}

// moveSequence sets a sequence's position. One case is special: the position is the key of an existing row
// that another clone has probably generated, as after setval(max(id)). The sequence may then continue from a
// different number, since both clones would otherwise generate the same values.
func (d *Database) moveSequence(s pgschema.OwnedSequence, to sequence.Position) error {
	if to.Last < s.Min || to.Last > s.Max {
		return sequence.ErrRange
	}
	branch, err := d.definitions.Branch()
	if err != nil {
		return err
	}
	own, err := d.counters().Fork(d.ctx, s.Definition, branch)
	if err != nil {
		return err
	}

	last := to.Last
	if !to.IsCalled {
		last -= s.Increment
	}
	if s.Table == nil || !slices.Equal(s.Table.Key, []int{s.Column}) || !s.IsFar(last) {
		return d.counters().Set(d.ctx, own, to)
	}

	stored, err := d.definitions.Reader().Table(d.ctx, s.Table.Name, "")
	if err != nil {
		return err
	}
	key := rowkey.Append(nil, rowkey.Int(last))
	rows := stored.Rows(d.ctx)
	hasRow := rows.Seek(key, nil) && bytes.Equal(rows.Tuple(), key)
	if err := rows.Err(); err != nil {
		return err
	}
	if !hasRow {
		return d.counters().Set(d.ctx, own, to)
	}

	isSet, err := d.counters().SetAfterRow(d.ctx, own, to)
	if err == nil && !isSet && d.session.Notice != nil {
		d.session.Notice(fmt.Sprintf("sequence %s goes on elsewhere, since a clone may draw the values after %d", s.Name, last))
	}
	return err
}

func (d *Database) currentValue(counter, what string) any {
	if n, ok := d.current[counter]; ok {
		return n
	}
	return pgparse.Errorf(codeNotYet, "%s is not yet defined in this session", what)
}

// position returns a sequence's current position. If the sequence has no position in this clone, and supplies
// the keys of a table, it returns the table's highest key. The reason is that other clones generate keys in
// other ranges, and a database restored from a dump must not collide with their rows.
func (d *Database) position(s pgschema.OwnedSequence) sequence.Position {
	branch, err := d.definitions.Branch()
	d.fail(err)
	at, isCounted, err := d.counters().Position(d.ctx, s.Definition, branch)
	d.fail(err)
	if isCounted {
		return at
	}
	at = sequence.Position{Last: s.Start}
	if s.Table == nil || len(s.Table.Key) == 0 || s.Table.Key[0] != s.Column || s.Increment < 0 {
		return at
	}

	stored, err := d.definitions.Reader().Table(d.ctx, s.Table.Name, "")
	if err != nil {
		d.fail(err)
		return at
	}
	rows := stored.Rows(d.ctx)
	if rows.SeekBack(nil, nil) {
		key, err := rowkey.Decode(rows.Tuple())
		if err != nil {
			d.fail(err)
			return at
		}
		if n, ok := key[0].Int(); ok && s.Start <= n && n <= s.Max {
			at = sequence.Position{Last: n, IsCalled: true}
		}
	}
	d.fail(rows.Err())
	return at
}

func (d *Database) lastValue(s pgschema.OwnedSequence) any {
	if at := d.position(s); at.IsCalled {
		return at.Last
	}
	return nil
}

// serialSequence implements pg_get_serial_sequence.
func (d *Database) serialSequence(v []any) any {
	oid, err := d.Find(pgtype.RegClass, v[0].(string))
	if err != nil {
		return err
	}
	r := object[relation](d, oid)
	for _, c := range r.columns {
		if c.name == v[1] && c.sequence != nil {
			return c.sequence.schema.qualify(c.sequence.name)
		} else if c.name == v[1] {
			return nil
		}
	}
	return pgparse.Errorf(pgparse.CodeUndefinedColumn, "column %q of relation %q does not exist", v[1], r.name)
}

// sequenceRow returns a row for pg_sequence, and for pg_sequences except for its last_value.
func (d *Database) sequenceRow(r *relation) row {
	s := r.sequence
	typ, _, _ := pgtype.ParseType(s.Type)
	return row{
		"seqrelid": r.oid, "seqtypid": typ, "seqstart": s.Start, "seqincrement": s.Increment, "seqmax": s.Max, "seqmin": s.Min,
		"seqcache": 1, "seqcycle": s.Cycles,

		"schemaname": r.schema.name, "sequencename": r.name, "sequenceowner": d.session.User, "data_type": typ, "start_value": s.Start,
		"min_value": s.Min, "max_value": s.Max, "increment_by": s.Increment, "cycle": s.Cycles, "cache_size": 1,
	}
}

// countedSequenceRow returns a row for pg_sequences.
func (d *Database) countedSequenceRow(r *relation) row {
	out := d.sequenceRow(r)
	owned, err := d.findSequence(r.oid)
	d.fail(err)
	if err == nil {
		out["last_value"] = d.lastValue(owned)
	}
	return out
}

// mayBeSequence reports whether a name in FROM is worth looking for among the sequences.
func (d *Database) mayBeSequence(stored string) bool {
	if strings.HasPrefix(stored, "aergo_") || d.workspace.IsKnownTable(d.ctx, stored) {
		return false
	}
	t, err := d.definitions.Table(stored)
	return t == nil && err == nil
}
