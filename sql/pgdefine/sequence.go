package pgdefine

import (
	"cmp"
	"math"

	"aergo/ops/sequence"
	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

// rangeOf returns the range of a sequence's type.
func rangeOf(typeName string) (low, high int64) {
	high = map[string]int64{"smallint": math.MaxInt16, "integer": math.MaxInt32, "bigint": math.MaxInt64}[typeName]
	if high == 0 {
		fail(pgparse.CodeInvalidArgument, "sequence type must be smallint, integer, or bigint")
	}
	return -high - 1, high
}

// changeSequence applies options to a sequence. It treats the sequence as new if s.Counter is empty.
func (r *runner) changeSequence(s *pgschema.Sequence, o pgparse.SequenceOptions) {
	set := func(field, stated *int64) {
		if stated != nil {
			*field = *stated
		}
	}
	isNew := s.Counter == ""
	wasLow, wasHigh := rangeOf(s.Type)
	if o.Type != nil {
		s.Type = r.columnOf(s.Name, o.Type).Type.String()
	}
	low, high := rangeOf(s.Type)
	set(&s.Increment, o.Increment)

	first, last := int64(1), high
	if s.Increment < 0 {
		first, last = low, -1
	}
	switch {
	case isNew || o.HasNoMin:
		s.Min = first
	case s.Min == wasLow:
		s.Min = low
	}
	switch {
	case isNew || o.HasNoMax:
		s.Max = last
	case s.Max == wasHigh:
		s.Max = high
	}
	set(&s.Min, o.Min)
	set(&s.Max, o.Max)
	if isNew {
		s.Start = s.Min
	}
	if isNew && s.Increment < 0 {
		s.Start = s.Max
	}
	set(&s.Start, o.Start)
	if o.Cycles != nil {
		s.Cycles = *o.Cycles
	}

	next := s.Start
	set(&next, o.RestartAt)
	if !s.IsValid() || s.Min < low || s.Max > high || next < s.Min || next > s.Max {
		fail(pgparse.CodeInvalidArgument, "sequence %q needs an increment, and a start between its bounds, within the type %s", s.Name, s.Type)
	}
	if isNew || o.Restarts {
		s.Counter = r.newCounter(s, next)
	}
}

func (r *runner) newCounter(s *pgschema.Sequence, start int64) string {
	if r.counters == nil {
		r.counters = map[string]string{}
	}
	d := r.definitions()
	switch counters := sequence.Of(d.Reader().Repository()); {
	case r.counters[s.Name] != "":
	case r.w.IsRepeated(): // it draws from no counter
		r.counters[s.Name] = s.Name
	case s.Counter == "":
		r.counters[s.Name] = must(counters.Create(r.ctx, s.Name, must(d.Branch()), start))
	default:
		r.counters[s.Name] = must(counters.Restart(r.ctx, s.Name, must(d.Branch()), start))
	}
	return r.counters[s.Name]
}

func (r *runner) newSequence(name string, t pgtype.Type, o pgparse.SequenceOptions) *pgschema.Sequence {
	s := &pgschema.Sequence{Name: name, Type: t.String(), Definition: sequence.Definition{Increment: 1}}
	r.changeSequence(s, o)
	return s
}

// addSequence gives a column a sequence of its own.
func (e *tableEdit) addSequence(c *pgschema.Column, o pgparse.SequenceOptions) *pgschema.Sequence {
	if c.Sequence != nil {
		e.writeObject(pgschema.SequenceObject, c.Sequence.Name, pgschema.Encode(c.Sequence))
	}
	name := e.splitName(e.t.Name)
	name.Name = cmp.Or(o.SequenceName.Name, pgschema.ChooseName(name.Name, []string{c.Name}, "seq", e.isNameTaken))
	e.checkNameIsFree(name, false)
	c.Sequence = e.newSequence(storedName(name), c.Type, o)
	e.columnNote(pgschema.SequenceNote, c, pgschema.Encode(c.Sequence))
	return c.Sequence
}

func (e *tableEdit) addIdentity(c *pgschema.Column, id *pgparse.Identity) {
	c.Default, c.Identity = pgschema.NextValueCall(e.addSequence(c, id.SequenceOptions).Name), pgschema.IdentityByDefault
	if id.IsAlways {
		c.Identity = pgschema.IdentityAlways
	}
	e.columnNote(pgschema.IdentityNote, c, string(c.Identity))
}

func (e *tableEdit) alterIdentity(c *pgschema.Column, a *pgparse.Action) {
	switch {
	case c.Identity == pgschema.NoIdentity:
		e.failOrSkip(a.IsTolerant, codeWrongState, "column %q of relation %q is not an identity column", c.Name, e.t.Name)
	case a.Kind == pgparse.DropIdentity:
		e.columnNote(pgschema.IdentityNote, c, "")
		e.columnNote(pgschema.SequenceNote, c, "")
	default:
		e.changeSequence(c.Sequence, a.Identity.SequenceOptions)
		e.columnNote(pgschema.IdentityNote, c, cmp.Or(a.To, string(c.Identity)))
		e.columnNote(pgschema.SequenceNote, c, pgschema.Encode(c.Sequence))
	}
}

// storeSequence stores the definition of an SQL sequence. If a column owns the sequence, the definition goes
// into the schema of that column's table. Otherwise it goes into the table of database objects that belong to
// no table. An empty definition removes the sequence.
func (r *runner) storeSequence(s pgschema.OwnedSequence, definition string) {
	if s.Table == nil {
		r.writeObject(pgschema.SequenceObject, s.Name, definition)
		return
	}
	e := r.edit(s.Table.Name)
	e.columnNote(pgschema.SequenceNote, &s.Table.Columns[s.Column], definition)
	e.save()
}

func (r *runner) defineSequence(c *pgparse.DefineSequence) {
	var s pgschema.OwnedSequence
	switch {
	case c.IsNew && r.checkNameIsFree(c.Name, c.IsTolerant):
		s.Sequence = r.newSequence(storedName(c.Name), pgtype.Int8, c.SequenceOptions)
	case !c.IsNew && r.find(sequenceKind, c.Name, c.IsTolerant) != "":
		s = must(r.definitions().Sequence(storedName(c.Name)))
		r.changeSequence(s.Sequence, c.SequenceOptions)
	default:
		return
	}

	if c.Owner != nil && !c.IsNew {
		if s.Table != nil && s.Table.Columns[s.Column].Identity != pgschema.NoIdentity {
			fail(pgparse.CodeUnsupported, "cannot change ownership of identity sequence")
		}
		r.storeSequence(s, "")
		s.Table = nil
	}
	if n := len(c.Owner); n > 1 {
		owner := pgparse.ObjectName{Name: c.Owner[n-2]}
		if n > 2 {
			owner.Schema = c.Owner[n-3]
		}
		s.Table = r.edit(r.find(tableKind, owner, false)).t
		s.Column = columnsOf(s.Table, c.Owner[n-1])[0]
		if s.Table.Columns[s.Column].Sequence != nil {
			check(pgparse.Unsupported("a column that owns two sequences"))
		}
	}
	r.storeSequence(s, pgschema.Encode(s.Sequence))
}

// eachColumnUsingSequence calls fn for each column whose default draws from the named sequence, and saves the
// column's table afterwards.
func (r *runner) eachColumnUsingSequence(name string, fn func(e *tableEdit, c *pgschema.Column)) {
	for _, t := range must(r.definitions().Tables()) {
		for i := range t.Columns {
			if c := &t.Columns[i]; pgschema.SequenceOf(c.Default) == name {
				e := r.edit(t.Name)
				fn(e, c)
				e.save()
			}
		}
	}
}

func (r *runner) renameSequence(from, to string) {
	r.eachColumnUsingSequence(from, func(e *tableEdit, c *pgschema.Column) {
		if c.Identity == pgschema.NoIdentity {
			e.columnNote(pgschema.DefaultNote, c, pgschema.NextValueCall(to))
		}
	})
	s := must(r.definitions().Sequence(from))
	if s.Table == nil {
		r.storeSequence(s, "")
	}
	s.Name = to
	r.storeSequence(s, pgschema.Encode(s.Sequence))
	r.moveComment(pgschema.SequenceObject, from, to)
}

func (r *runner) dropSequence(name string, cascades bool) {
	r.eachColumnUsingSequence(name, func(e *tableEdit, c *pgschema.Column) {
		refuseDependents(cascades && c.Identity == pgschema.NoIdentity, "sequence "+name, "column "+c.Name+" of table "+e.t.Name)
		e.columnNote(pgschema.DefaultNote, c, "")
	})
	r.storeSequence(must(r.definitions().Sequence(name)), "")
	r.setComment(pgschema.SequenceObject, name, "")
}
