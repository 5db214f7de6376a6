package table

import (
	"bytes"
	"slices"
	"strings"

	"aergo/repo/object"
	"aergo/table/duplicates"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// Settler implements execution.Settler. It finds the rows and fields that are settled, which means that a
// merge need not change them. For each row that several operations of the merge touch, it computes their net
// change and compares it with the target:
//
//   - The whole row is settled if it is absent before and after, returns to the version first seen, ends as
//     the target already has it, or ends deleted and the target does not have it.
//   - Otherwise each field is settled whose last value equals the value first seen, or the target's value.
//   - If the row existed before and all its changed fields are settled, so is the whole row.
//
// A row is never settled if one of its operations is a delta (an increment, append or removal), is a Define,
// or has the flag Exact or Force: deltas are meant to add up, and the others are meant literally.
type Settler struct {
	rt      *Runtime
	touched duplicates.Filter
	changes map[string]*rowChange
	keys    [][]byte
}

// rowChange is the net change of a sequence of operations on one row.
type rowChange struct {
	ops       int
	isLiteral bool // the row cannot be settled

	sawRow      bool   // the row existed before the first operation
	firstRow    []byte // the row's initial version, if the first operation records it
	exists      bool   // the row exists after the last operation
	whole       bool   // fields holds the entire row
	fields      map[string]*fieldChange
	wasReplaced bool // there was an insert, replace or del
}

// fieldChange is the net change of one field.
type fieldChange struct {
	seen []byte // hash of the value first seen; nil if absent
	last []byte // last value, encoded; absent or nil if unset
}

// Settle returns a new [Settler], which compares the net effect of one merge's operations on each row with
// the target.
func (rt *Runtime) Settle() execution.Settler {
	return &Settler{rt: rt, touched: duplicates.New(), changes: map[string]*rowChange{}}
}

// Count records the rows that tx touches. Call it for all transactions, in any order, before Observe.
func (s *Settler) Count(tx *object.Transaction, dict any) {
	buf := s.rt.scratch.Get().(*scratch)
	defer s.rt.scratch.Put(buf)
	for _, op := range buf.decode(tx, dict) {
		s.touched.Add(op.Key)
	}
}

// Repeats reports whether any row may have been touched twice.
func (s *Settler) Repeats() bool { return s.touched.MayHaveDuplicates() }

// Observe adds the operations of tx to the net change that s accumulates for each row. Call it for the
// transactions in the order in which the merge applies them.
func (s *Settler) Observe(tx *object.Transaction, dict any) {
	buf := s.rt.scratch.Get().(*scratch)
	defer s.rt.scratch.Put(buf)
	ops := buf.decode(tx, dict)
	for i := range ops {
		op := &ops[i]
		if !s.touched.MayBeDuplicate(op.Key) {
			continue
		}
		c := s.changes[string(op.Key)]
		if c == nil {
			c = &rowChange{fields: map[string]*fieldChange{}}
			key := bytes.Clone(op.Key)
			s.changes[string(key)] = c
			s.keys = append(s.keys, key)
		}
		c.observe(op)
	}
}

func (c *rowChange) observe(op *Op) {
	c.ops++
	if op.Code.IsDelta() || op.Code == Define || op.Flags&(Exact|Force) != 0 {
		c.isLiteral = true
	}
	if c.isLiteral {
		return
	}
	if c.ops == 1 {
		c.sawRow = op.SawRow || op.Code == Del || op.Code == Replace
		c.firstRow = bytes.Clone(op.RowSeen)
		c.whole = !c.sawRow
	}
	switch op.Code {
	case Del, Insert, Replace:
		c.wasReplaced = true
		c.whole = true
		for _, f := range c.fields {
			f.last = nil
		}
		c.exists = op.Code != Del
	case Put:
		c.exists = true
	}
	for i := range op.Fields {
		arg := &op.Fields[i]
		f := c.fields[arg.Name]
		if f == nil {
			f = &fieldChange{seen: bytes.Clone(arg.Seen)}
			c.fields[arg.Name] = f
		}
		f.last = bytes.Clone(arg.Value)
	}
}

// Keys returns the sorted state keys of the rows that Decide needs.
func (s *Settler) Keys() [][]byte {
	s.keys = slices.DeleteFunc(s.keys, func(k []byte) bool { c := s.changes[string(k)]; return c.isLiteral || c.ops < 2 })
	slices.SortFunc(s.keys, bytes.Compare)
	return s.keys
}

// Decide returns the rows and fields that the merge need not change. rows holds the target's row for each key
// that Keys has returned, or nil if that row is absent.
func (s *Settler) Decide(rows [][]byte) *execution.Settlement {
	settled := map[string]*execution.SettledRow{}
	for i, k := range s.keys {
		if row := s.changes[string(k)].settledCells(rows[i]); row != nil {
			settled[string(k)] = row
		}
	}
	return execution.NewSettlement(settled)
}

// settledCells returns the cells that the merge need not change, given the target's version of the row. It
// returns nil if there are none.
func (c *rowChange) settledCells(row []byte) *execution.SettledRow {
	all := &execution.SettledRow{All: true}
	switch {
	case !c.exists && (!c.sawRow || row == nil):
		return all
	case !c.exists:
		return nil
	case c.whole:
		last := c.finalRow()
		if row != nil && bytes.Equal(last, row) {
			return all
		}
		if c.firstRow != nil && bytes.Equal(c.firstRow, rowcodec.VersionOf(last)) {
			return all
		}
	}
	// A merge can skip single fields of a row only if all operations on the row were puts. An operation that
	// replaces or deletes the whole row would write these fields anyway. Such an operation also records only
	// a hash of the whole row that its author saw, not the individual fields.
	if c.wasReplaced {
		return nil
	}
	fields := map[string]bool{}
	for name, f := range c.fields {
		reverted := operation.SeenMatches(f.seen, f.last)
		onTarget := false // a deleted row matches nothing, not even an unset field
		if row != nil {
			v, _ := Lookup(row, name)
			onTarget = value.Same(v, f.last)
		}
		if reverted || onTarget {
			fields[name] = true
		}
	}
	if len(fields) == 0 {
		return nil
	}
	if c.sawRow && len(fields) == len(c.fields) {
		return all
	}
	return &execution.SettledRow{Fields: fields}
}

// finalRow returns the row after the last operation. c.whole must be set.
func (c *rowChange) finalRow() []byte {
	var fields []value.Field
	for name, f := range c.fields {
		if !value.Absent(f.last) {
			fields = append(fields, value.Field{Name: name, Enc: f.last})
		}
	}
	slices.SortFunc(fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	row, err := AppendRow(nil, fields)
	if err != nil {
		return nil
	}
	return row
}
