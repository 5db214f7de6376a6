package lineage

import (
	"context"
	"slices"

	"aergo/merge/cellwise"
	"aergo/table/cellmerge"
	"aergo/table/operation"
)

// An Event is what an operation does to the row under its key.
type Event int

// The events.
const (
	Edits    Event = iota
	Creates        // it begins a row, where there was none or by typing over another
	Deletes        // it ends a row
	Restores       // it brings back a row that was deleted
	Reloads        // it deletes a row that returns when its table is loaded again
	Moves          // it takes a row to another key, or brings it from there
	Chooses        // it picks among values or rows that others have written
)

// An Operation is a part of a transaction.
type Operation struct {
	*cellwise.Change
	Op *operation.Op
}

func (o Operation) key() string { return string(o.Op.Key) }

// AddsRow reports whether the operation gives all the values of a row for a key that its author saw empty.
// The row may be a new one, or one that returns.
func (o Operation) AddsRow() bool { return o.Op.MakesRow() }

// AddsRowAt reports whether an operation of c adds a row under key.
func AddsRowAt(c *cellwise.Change, key string) bool {
	return slices.ContainsFunc(c.Ops, func(op operation.Op) bool { return string(op.Key) == key && op.MakesRow() })
}

// SetsWholeRow reports whether op leaves nothing of a row that stood under its key.
func SetsWholeRow(op *operation.Op) bool { return op.Code.IsWholeRow() || op.MakesRow() }

// Work lists, in order, the operations on one key that only one side has.
type Work []Operation

// GroupByKey returns the work that some ordered transactions do on the wanted keys.
func GroupByKey(changes []*cellwise.Change, wanted map[string]bool) map[string]Work {
	byKey := map[string]Work{}
	for _, c := range changes {
		for i := range c.Ops {
			if key := string(c.Ops[i].Key); wanted[key] {
				byKey[key] = append(byKey[key], Operation{c, &c.Ops[i]})
			}
		}
	}
	return byKey
}

// Changes returns the transaction of each operation.
func (w Work) Changes() (changes []*cellwise.Change) {
	for _, o := range w {
		changes = append(changes, o.Change)
	}
	return changes
}

// A Tracer answers questions about the history of two sides. Its methods leave their errors with the Outcome.
type Tracer struct {
	ctx   context.Context
	sides *cellwise.Outcome
	past  cellmerge.History

	reloads map[reload]bool
	keys    map[tableAt]*Key
	guessed map[tableAt]bool
	shifts  map[tableAt]map[string]*Shift
	added   map[cellmerge.Tx]map[tableRow]string // the keys of the rows that a transaction adds

	arrivals map[cellmerge.Block]map[cellmerge.Tx][]Arrival
}

// tableAt names a table at a block, or the block's changes to it.
type tableAt struct {
	block cellmerge.Block
	table string
}

// NewTracer returns a Tracer for the history of sides.
func NewTracer(ctx context.Context, sides *cellwise.Outcome) *Tracer {
	return NewBlankTracer(ctx).With(sides)
}

// NewBlankTracer returns a Tracer without sides. It is for calls of With, and keeps no attempt in memory.
func NewBlankTracer(ctx context.Context) Tracer {
	return Tracer{
		ctx: ctx, reloads: map[reload]bool{}, keys: map[tableAt]*Key{}, shifts: map[tableAt]map[string]*Shift{}, guessed: map[tableAt]bool{},
		added: map[cellmerge.Tx]map[tableRow]string{}, arrivals: map[cellmerge.Block]map[cellmerge.Tx][]Arrival{},
	}
}

// With returns a Tracer for another attempt to merge the same sides. It shares what t has found out.
func (t Tracer) With(sides *cellwise.Outcome) *Tracer {
	t.sides, t.past = sides, sides.History()
	return &t
}

// EventOf returns the event that an operation has by itself. It is never Reloads or Moves, and takes a row
// that returns for a new one: only Trace knows better.
func (t *Tracer) EventOf(o Operation) Event {
	switch isChoice, isNew := t.IsChoice(o.Change), t.findsNoRow(o); {
	case isChoice && isNew:
		return Restores
	case isChoice:
		return Chooses
	case isNew:
		return Creates
	case o.Op.Code == operation.Del:
		return Deletes
	}
	return Edits
}

// Gain returns by how much an event changes the number of rows. A choice has no part of its own in that: the
// transactions that it chooses between are counted.
func (e Event) Gain() int {
	switch e {
	case Creates:
		return 1
	case Deletes:
		return -1
	}
	return 0
}

func (t *Tracer) findsNoRow(o Operation) bool {
	if o.Op.Code != operation.Del && o.Op.Flags&(operation.Create|operation.Force) != 0 {
		return t.before(o).Fields == nil
	}
	return o.Op.Code == operation.Insert || o.Op.Code.IsFieldwise() && !o.Op.SawRow
}

// IsChoice reports whether c does nothing but choose among values that others have written.
func (t *Tracer) IsChoice(c *cellwise.Change) bool {
	if c.ByMerge || len(c.Ops) != 1 {
		return c.ByMerge
	}
	op := &c.Ops[0]
	open := t.past.Open(t.past.Before(c.Tx), string(op.Key))
	if op.Code == operation.Del || op.Code == operation.Replace || len(op.Fields) == 0 {
		return open[cellmerge.Existence] != nil
	}
	return op.Code == operation.Put && !slices.ContainsFunc(op.Fields, func(f operation.Arg) bool { return !open[f.Name].Has(f.Value) })
}

// EditsSeenRow reports whether op changes some fields of a row that its author saw.
func EditsSeenRow(op *operation.Op) bool {
	return op.Code.IsDelta() && op.Flags&operation.Create == 0 || op.Code == operation.Put && op.SawRow
}

// before returns the row under an operation's key at the start of its block.
func (t *Tracer) before(o Operation) cellmerge.Row { return t.past.Row(t.past.Before(o.Tx), o.key()) }

// after returns that row at the end of the block.
func (t *Tracer) after(o Operation) cellmerge.Row { return t.past.Row(o.Position.Block, o.key()) }

// follows reports whether o comes after an earlier operation for its author.
func (t *Tracer) follows(o, earlier Operation) bool {
	return o.Change == earlier.Change || t.past.Saw(o.Tx, earlier.Tx)
}
