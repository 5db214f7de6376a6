package conflictsv1

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/execution"
)

// Book keeps the disputes of a state up to date while transactions run. It is used by one goroutine.
type Book struct {
	open    map[Cell]*Dispute
	rows    map[string]int // how many of them each row has
	changed map[Cell]bool
	said    map[Cell][]LeftOut // decisions to record
}

// NewBook returns the book of a state without disputes.
func NewBook() *Book {
	return &Book{open: map[Cell]*Dispute{}, rows: map[string]int{}, changed: map[Cell]bool{}, said: map[Cell][]LeftOut{}}
}

// Open returns the book of a state.
func Open(ctx context.Context, tree state.Tree) (*Book, error) {
	list, err := List(ctx, tree)
	k := NewBook()
	for i := range list {
		k.open[list[i].Cell()] = &list[i]
		k.rows[string(list[i].Key)]++
	}
	return k, err
}

// Count returns how many cells are in open dispute.
func (k *Book) Count() int { return len(k.open) }

// Add notes that a transaction was left out at a cell.
func (k *Book) Add(c Cell, left LeftOut) {
	d := k.open[c]
	if d == nil {
		d = &Dispute{Key: []byte(c.Key), Field: c.Field}
		k.open[c] = d
		k.rows[c.Key]++
	}
	if len(d.Left) < MaxLeftOut && !slices.Contains(d.Left, left) {
		d.Left = append(d.Left, left)
		k.changed[c] = true
	}
}

// Settle notes that a dispute is over, as far as it is about the transactions that over names, without a
// decision.
func (k *Book) Settle(c Cell, over func(LeftOut) bool) { k.remove(c, over) }

// remove says whether the cell was in open dispute and is so no more.
func (k *Book) remove(c Cell, over func(LeftOut) bool) bool {
	d := k.open[c]
	if d == nil {
		return false
	}
	before := len(d.Left)
	if d.Left = slices.DeleteFunc(d.Left, over); len(d.Left) == before {
		return false
	}
	k.changed[c] = true
	if len(d.Left) > 0 {
		return false
	}
	delete(k.open, c)
	k.rows[c.Key]--
	return true
}

// decide notes that somebody has decided a dispute, as far as it is about the transactions that over names.
func (k *Book) decide(c Cell, over func(LeftOut) bool) {
	d := k.open[c]
	if d == nil {
		return
	}
	said := d.Left[len(d.Left)-1]
	said.Head = object.Sum(d.encode())
	if k.remove(c, over) {
		k.said[c] = []LeftOut{said}
	}
}

func everything(LeftOut) bool { return true }

// Rule notes that a merge decides what it would otherwise leave out at a cell.
func (k *Book) Rule(c Cell, left LeftOut) {
	k.Add(c, left)
	k.decideAll(c)
}

// decideAll notes that somebody has decided what a cell is to be; a row with all its cells. A decision that a
// row exists has seen its cells, but does not decide their values.
func (k *Book) decideAll(c Cell) {
	end := k.decide
	if k.open[c] != nil {
		end = k.Settle
	}
	k.decide(c, everything)
	for other := range k.open {
		if c.Field == "" && other.Key == c.Key {
			end(other, everything)
		}
	}
}

// Said notes that disputes about a cell have been decided elsewhere.
func (k *Book) Said(c Cell, disputes []LeftOut) {
	k.said[c] = disputes[:min(len(disputes), maxSaid)]
}

// Replay notes an access to a row by a transaction that was left out before and is done now: that decides
// about its cells, also where its own side has taken it back since.
func (k *Book) Replay(row []byte, part execution.Part, field string, mode execution.Mode, tx LeftOut) {
	whole := part == execution.PartRow && mode == execution.Write
	if !whole && (part != execution.PartField || mode == execution.Read) {
		return
	}
	if unit := strings.IndexFunc(field, func(r rune) bool { return r < ' ' }); unit >= 0 {
		field = field[:unit] // an element of it
	}
	if c := (Cell{string(row), field}); k.said[c] == nil {
		k.said[c] = []LeftOut{tx}
	}
}

// Touch notes that a transaction which means what it says has an access to a row: an edit of a cell in
// dispute is a decision. Where it is in dispute whether there is the row, an edit decides about all of it.
func (k *Book) Touch(row []byte, part execution.Part, field string, mode execution.Mode) {
	if mode == execution.Read || k.rows[string(row)] == 0 {
		return
	}
	c := Cell{Key: string(row)}
	switch whole := part == execution.PartRow && mode == execution.Write; {
	case whole, k.open[c] != nil:
		k.decideAll(c) // that there is the row, as it is, or none
	case part == execution.PartField && mode == execution.Write: // to add does not say which value is right
		k.decide(Cell{c.Key, field}, everything)
	}
}

// Drop notes that a transaction has been given up.
func (k *Book) Drop(batch object.Hash, index uint64) {
	for c := range k.open {
		k.decide(c, func(l LeftOut) bool { return l.Batch == batch && l.Index == index })
	}
}

// Edits returns what has changed since the last call, in the order of keys.
func (k *Book) Edits() []state.Edit {
	var edits []state.Edit
	for c := range k.changed {
		if d := k.open[c]; d != nil {
			edits = append(edits, state.Edit{Key: c.stateKey(openPrefix), Value: d.encode()})
		} else {
			edits = append(edits, state.Edit{Key: c.stateKey(openPrefix), Delete: true})
		}
	}
	for c, disputes := range k.said {
		s := said{c, disputes}
		edits = append(edits, state.Edit{Key: c.stateKey(saidPrefix), Value: s.encode()})
	}
	clear(k.changed)
	clear(k.said)
	slices.SortFunc(edits, func(a, b state.Edit) int { return bytes.Compare(a.Key, b.Key) })
	return edits
}
