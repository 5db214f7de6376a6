package historycheck

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// Subject is what is judged. Each method returns a new View, and leaves those that there are as they are.
type Subject interface {
	// Start returns a branch on which every row is there, and each field has its First value.
	Start() *View
	// Do commits a transaction, which belongs together if it has several operations. To put all fields of
	// a row is one operation, which makes the row or, if the last is Absent, replaces it.
	// Transactions are numbered from 1.
	Do(on *View, tx int, acts []Act) *View
	Merge(ours, theirs *View) *View
	// Decide does a transaction that waits, or gives it up.
	Decide(on *View, tx int, do bool) *View
}

// View is a branch of a subject at one time.
type View struct {
	Head any // the subject's own
	// Cells has for each row whether it is there, and its fields: the value that is shown, and then those
	// that are open. A row that is Gone and nothing else has no fields.
	Cells            [Rows][1 + Fields][]int
	Waiting, GivenUp []int // transactions, ascending
	// Rivals are the whole rows that are listed under the key of the first row.
	Rivals [][Fields]int
	// Chosen are the transactions that Decide has added, the next ones by number: the choices of whoever has
	// done one that waited, against what was in its way.
	Chosen [][]Act
	// Fault is what the subject itself has found wrong with a merge. The history is shortened as for any
	// other.
	Fault error
}

// Cell returns the values of a cell.
func (v *View) Cell(row, field int) []int { return v.Cells[row][1+field] }

func (v *View) hasOpen() bool {
	return slices.ContainsFunc(slices.Concat(v.Cells[0][:], v.Cells[1][:]), func(cell []int) bool { return len(cell) > 1 })
}

// String has the cells of each row, with a bar before what is open, and the transactions that are not there.
func (v *View) String() string {
	var words []string
	for _, row := range v.Cells {
		for _, cell := range row {
			words = append(words, strings.ReplaceAll(strings.Trim(fmt.Sprint(cell), "[]"), " ", "|"))
		}
		words = append(words, "/")
	}
	if v.Rivals != nil {
		words = append(words, fmt.Sprint("rivals ", v.Rivals))
	}
	if v.Waiting != nil {
		words = append(words, fmt.Sprint("waiting ", v.Waiting))
	}
	if v.GivenUp != nil {
		words = append(words, fmt.Sprint("given up ", v.GivenUp))
	}
	return strings.Join(words, " ")
}

// Options say what people do besides writing, adding, deleting, choosing and merging.
type Options struct {
	Back     bool // every second value that they write has been there before
	Groups   bool // some transactions have several operations, and people decide about those that wait
	Mirrored bool // each merge is made the other way round, too, and has to come to the same
	Strict   bool // a question too many is a fault
	// MayDiffer counts it as a question too many if branches with the same acts have other values, each by
	// the act log.
	MayDiffer bool
	// NoRivals keeps people from making a row anew unless they have all that others have made under its key.
	// From edition 3 on such rows do not merge by cell, and PlayRivals judges them.
	NoRivals bool
}

// Result is what a history has come to.
type Result struct {
	Merges int // that were checked
	// AsksTooMuch says that an open cell has had a value that could have gone. Nothing is lost by that.
	AsksTooMuch bool
}

// step is what a person is going to do. What it means depends on what they find, so that any list of steps is
// a history, and one with a fault can be shortened.
type step struct{ person, what, row, field, value int }

// steps is the length of a history.
const steps = 30

// Play plays the history of a seed, of three to five people. The error tells a shortest part of it in
// which the subject differs from the act log.
func Play(subject func() Subject, seed uint64, opts Options) (Result, error) {
	random := rand.New(rand.NewPCG(seed, 0))
	people, plan := 3+random.IntN(3), make([]step, steps)
	for i := range plan {
		s := step{random.IntN(people), random.IntN(100), random.IntN(Rows), random.IntN(Fields), 100 + i}
		if opts.Back && random.IntN(2) == 0 {
			s.value = First(s.field + random.IntN(2))
		}
		plan[i] = s
	}

	h, f := play(subject(), people, plan, opts)
	if f == nil {
		return h.Result, nil
	}
	for i := len(plan) - 1; i >= 0; i-- {
		shorter := slices.Delete(slices.Clone(plan), i, i+1)
		if other, same := play(subject(), people, shorter, opts); same != nil && same.kind == f.kind {
			plan, h, f, i = shorter, other, same, len(shorter)
		}
	}
	var told []string
	for _, step := range h.transcript {
		told = append(told, step())
	}
	return h.Result, fmt.Errorf("history %d, %+v: %s: %s\n%s", seed, opts, f.kind, f.words, strings.Join(told, "\n"))
}

// branch is a view with what the act log knows of it.
type branch struct {
	*View
	knows set // all that was committed to it or merged into it
	has   set // the same without what waits or is given up
}

// history is one that is being played.
type history struct {
	Options
	Result
	subject    Subject
	log        actLog
	heads      []*branch // by person
	txs        int
	givenUp    map[int]bool    // by anybody
	choices    map[int]bool    // that choose whether a row is there
	transcript []func() string // the steps, in words
	judged     map[cellHistory]verdict
}

func play(subject Subject, people int, plan []step, opts Options) (*history, *fault) {
	h := &history{Options: opts, subject: subject, givenUp: map[int]bool{}, choices: map[int]bool{}, judged: map[cellHistory]verdict{}}
	h.heads = slices.Repeat([]*branch{{View: subject.Start()}}, people)
	for _, s := range plan {
		if len(h.log) > capacity-4*Fields {
			break
		}
		if f := h.take(s); f != nil {
			return h, f
		}
	}
	return h, h.converge()
}

// take has a person take a step, if it makes sense on their branch.
func (h *history) take(s step) *fault {
	b := h.heads[s.person]
	there, cell := b.Cell(s.row, Existence), b.Cell(s.row, s.field)
	switch {
	case s.what < 40:
		return h.merge(s.person, (s.person+1+s.what%(len(h.heads)-1))%len(h.heads))
	case h.Groups && s.what >= 92:
		if b.Cell(0, Existence)[0] == There && b.Cell(1, Existence)[0] == There {
			h.do(s.person, true, group(s)...)
		}
	case h.Groups && s.what >= 85 && b.Waiting != nil:
		return h.decide(s.person, b.Waiting[0], s.value%2 == 0)
	case cell == nil:
		isUnseen := func(e *entry) bool { return e.Row == s.row && e.makes }
		if s.what < 46 && (!h.NoRivals || h.log.find((1<<len(h.log)-1)&^b.has, isUnseen) == nil) { // the row is made anew
			h.do(s.person, false, wholeRow(s, s.value)...)
		}
	case s.what < 46:
		h.do(s.person, false, Act{Delete, s.row, Existence, 0})
	case len(there) > 1 && (s.what < 50 || there[0] == Gone):
		h.do(s.person, false, Act{Keep, s.row, Existence, 0})
	case s.what < 65 && len(cell) > 1:
		h.do(s.person, false, Act{Choose, s.row, s.field, slices.Sorted(slices.Values(cell))[s.value%len(cell)]})
	case s.what == 80 || s.what == 81:
		if b.Cell(s.row, Fields-1)[0] != Absent {
			h.do(s.person, false, wholeRow(s, Absent)...)
		}
	case s.what < 80 && s.field == Number:
		h.do(s.person, false, Act{Add, s.row, Number, 1000 * s.value})
	case len(cell) > 1 || cell[0] != s.value:
		h.do(s.person, false, Act{Put, s.row, s.field, s.value})
	}
	return h.checkValues(h.heads[s.person])
}

// wholeRow returns the acts that write all fields of a row.
func wholeRow(s step, last int) []Act {
	return []Act{{Put, s.row, 0, s.value}, {Put, s.row, 1, s.value}, {Put, s.row, 2, last}}
}

// group returns the operations of a transaction on both rows: a move, a transfer, a payment with a note, or
// two notes.
func group(s step) []Act {
	here, other := s.row, 1-s.row
	switch {
	case s.value%4 == 0:
		return []Act{{Delete, here, Existence, 0}, {Put, other, 0, s.value}}
	case s.field == Number:
		return []Act{{Add, here, Number, 1000 * s.value}, {Add, other, Number, -1000 * s.value}}
	case s.field == 0:
		return []Act{{Put, here, 0, s.value}, {Add, other, Number, -1000 * s.value}}
	}
	return []Act{{Put, here, 2, s.value}, {Put, other, 0, s.value + 500}}
}

// note writes down an act of somebody who has a set, and returns the set with it.
func (h *history) note(has set, e entry) set {
	e.seen = has
	h.log = append(h.log, e)
	return has | 1<<(len(h.log)-1)
}

// do has a person commit a transaction.
func (h *history) do(person int, whole bool, acts ...Act) {
	b := h.heads[person]
	h.txs++
	h.move(person, h.subject.Do(b.View, h.txs, acts), b.knows|h.noteAll(b, whole, acts), "does %d: %v", h.txs, acts)
}

// noteAll writes down the acts of the newest transaction, and returns what its branch has with them. Whoever
// deletes a row has chosen what its open cells show, and whoever writes a value that is open has chosen it.
func (h *history) noteAll(b *branch, whole bool, acts []Act) set {
	has := b.has
	for _, a := range acts {
		if a.Kind == Delete && len(b.Cell(a.Row, Existence)) > 1 {
			h.choices[h.txs] = true
		}
		for field := range Fields {
			if cell := b.Cell(a.Row, field); a.Kind == Delete && len(cell) > 1 {
				has = h.note(has, entry{Act: Act{Choose, a.Row, field, cell[0]}, tx: h.txs})
			}
		}
		if cell := b.Cell(a.Row, a.Field); a.Kind == Put && len(cell) > 1 && slices.Contains(cell, a.Value) {
			a.Kind = Choose
		}
		has = h.note(has, entry{Act: a, tx: h.txs, makes: a.Kind == Put && b.Cell(a.Row, 0) == nil, whole: whole})
	}
	return has
}

// branchOf returns a view with what it knows of.
func (h *history) branchOf(v *View, knows set) *branch {
	b := &branch{View: v, knows: knows, has: knows}
	for _, n := range h.log.find(knows, func(e *entry) bool { return slices.Contains(v.Waiting, e.tx) || slices.Contains(v.GivenUp, e.tx) }) {
		b.has &^= 1 << n
	}
	return b
}

func (h *history) move(person int, to *View, knows set, format string, args ...any) *branch {
	h.heads[person] = h.branchOf(to, knows)
	h.transcript = append(h.transcript, func() string { return fmt.Sprintf("%d %-44s %v", person, fmt.Sprintf(format, args...), to) })
	return h.heads[person]
}

// merge has a person merge the branch of another one.
func (h *history) merge(person, from int) *fault {
	ours, theirs := h.heads[person], h.heads[from]
	if ours == theirs || theirs.knows == 0 {
		return nil
	}
	merged := h.move(person, h.subject.Merge(ours.View, theirs.View), ours.knows|theirs.knows, "merges %d", from)
	h.Merges++
	for _, f := range []*fault{
		h.checkWaiting(merged, ours, theirs), h.checkValues(merged), h.checkSides(merged, ours, theirs), h.checkWhole(merged),
	} {
		if f != nil {
			return f
		}
	}
	if !h.Mirrored {
		return nil
	}
	mirror := h.branchOf(h.subject.Merge(theirs.View, ours.View), merged.knows)
	return cmp.Or(h.checkValues(mirror), h.checkSame("direction", merged, mirror))
}

// decide has a person do a transaction that waits, which is to choose all that it wrote, or give it up.
func (h *history) decide(person, tx int, do bool) *fault {
	b := h.heads[person]
	after := h.subject.Decide(b.View, tx, do)
	if !do {
		h.givenUp[tx] = true
		return h.checkValues(h.move(person, after, b.knows, "gives up %d", tx))
	}

	done := h.branchOf(after, b.knows)
	has := done.has
	for _, acts := range after.Chosen {
		h.txs++
		has, h.choices[h.txs] = h.noteAll(&branch{View: b.View, has: has}, false, acts), true
	}
	done = h.move(person, after, b.knows|has, "does %d after all, and %v", tx, after.Chosen)
	if slices.Contains(after.Waiting, tx) {
		return &fault{"waits", fmt.Sprintf("transaction %d still waits", tx)}
	}
	return cmp.Or(h.checkValues(done), h.checkWhole(done))
}

// converge has the first person merge everything and decide what waits, and all others merge that. Then all
// have the same.
func (h *history) converge() *fault {
	for from := 1; from < len(h.heads); from++ {
		if f := h.merge(0, from); f != nil {
			return f
		}
	}
	for h.heads[0].Waiting != nil && len(h.log) < capacity-4*Fields {
		if f := h.decide(0, h.heads[0].Waiting[0], len(h.log)%2 == 0); f != nil {
			return f
		}
	}
	for person := 1; person < len(h.heads); person++ {
		if f := h.merge(person, 0); f != nil {
			return f
		}
		if f := h.checkSame("apart", h.heads[0], h.heads[person]); f != nil {
			return f
		}
	}
	return nil
}
