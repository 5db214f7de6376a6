package historycheck

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// Subject is the merge implementation under test. Each method returns a new View, and leaves existing views
// unchanged.
type Subject interface {
	// Start returns a branch on which every row exists, and each field has its First value.
	Start() *View
	// Do commits the edits in acts as a transaction, which is atomic if it has several operations. Edits that
	// together put all fields of a row form one operation. That operation creates the row or, if the value of
	// the last field is Absent, replaces the row. Transactions are numbered from 1.
	Do(on *View, tx int, acts []Act) *View
	Merge(ours, theirs *View) *View
	// Decide applies the waiting transaction tx if the argument do is true, and otherwise drops it.
	Decide(on *View, tx int, do bool) *View
}

// View is a snapshot of one branch of a Subject.
type View struct {
	Head any // for the subject's own use
	// Cells holds, for each row, its existence followed by its fields. Each cell lists the shown value first,
	// and then any conflicting values. A row whose only existence value is Gone has no fields.
	Cells            [Rows][1 + Fields][]int
	Waiting, GivenUp []int // transaction numbers, in ascending order
	// Rivals lists the rows that compete with row 0 for its key: they were created independently under that
	// key, and the branch lists them as conflicting with the row that it shows.
	Rivals [][Fields]int
	// Chosen lists the transactions that Decide has added, which take the next transaction numbers. They
	// resolve the conflicts that blocked a waiting transaction, by choosing that transaction's values.
	Chosen [][]Act
	// Fault is an error that the [Subject], the merge implementation under test, has itself detected in a
	// merge. The history is then minimized as for any other fault.
	Fault   error
	Refusal Refusal
}

// Cell returns the values of a cell.
func (v *View) Cell(row, field int) []int { return v.Cells[row][1+field] }

func (v *View) hasOpen() bool {
	return slices.ContainsFunc(slices.Concat(v.Cells[0][:], v.Cells[1][:]), func(cell []int) bool { return len(cell) > 1 })
}

// String formats the cells of each row, with "|" before each conflicting value. It then lists the rows that
// compete for one key (rivals), and the waiting and dropped transactions.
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

// Options selects the actions that people take besides writing, adding, deleting, choosing and merging, and
// how strictly the results are checked.
type Options struct {
	Back     bool // half of the written values are values that occurred before
	Groups   bool // use atomic transactions, and decide about the waiting ones
	Mirrored bool // also merge in the opposite direction, and expect the same values
	Strict   bool // a superfluous value in an open cell is a fault
	// MayDiffer tolerates different values on two branches that contain the same edits ([Act] values), as
	// long as the log of edits allows the values of each branch. The difference then counts only as a
	// superfluous conflict.
	MayDiffer bool
	// NoRivals lets a person recreate a row only after they have seen every other recreation of a row with
	// the same key. From edition 3 on, independently created rows do not merge cell by cell; the function
	// PlayRivals tests such rows.
	NoRivals bool
}

// Result is the outcome of checking one generated history of edits and merges.
type Result struct {
	Merges int // the number of merges that were checked
	// AsksTooMuch is set if an open cell had a superfluous value. Such a value loses no data.
	AsksTooMuch bool
	Refusals    int // how often View.Refusal was set
}

// step is a planned action of one person. Its meaning depends on the state of that person's branch, so any
// list of steps is a valid history, and a failing history can be minimized by removing steps.
type step struct{ person, action, row, field, value int }

// steps is the length of a history.
const steps = 30

// Play plays the random history of seed, with three to five people. If the subject disagrees with the act
// log, the error contains a minimized history that shows the disagreement.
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
	var lines []string
	for _, step := range h.transcript {
		lines = append(lines, step())
	}
	return h.Result, fmt.Errorf("history %d, %+v: %s: %s\n%s", seed, opts, f.kind, f.message, strings.Join(lines, "\n"))
}

// branch is the test's model of a branch: its current [View], and the entries of the log of edits that the
// branch contains.
type branch struct {
	*View
	knows entrySet // all entries committed to the branch or merged into it
	has   entrySet // knows, without waiting and dropped transactions
}

// history is the state of a test while it plays a sequence of people's edits and merges.
type history struct {
	Options
	Result
	subject    Subject
	log        actLog
	heads      []*branch // by person
	txs        int
	givenUp    map[int]bool    // transactions that any person has dropped
	choices    map[int]bool    // transactions that resolve a conflict about a row's existence
	transcript []func() string // formats each step for a failure message
	judged     map[cellHistory]expectation
}

func play(subject Subject, people int, plan []step, opts Options) (*history, *fault) {
	h := &history{Options: opts, subject: subject, givenUp: map[int]bool{}, choices: map[int]bool{}, judged: map[cellHistory]expectation{}}
	h.heads = slices.Repeat([]*branch{{View: subject.Start()}}, people)
	for _, s := range plan {
		if len(h.log) > capacity-4*Fields {
			break
		}
		if f := h.takeStep(s); f != nil {
			return h, f
		}
	}
	return h, h.converge()
}

// takeStep performs s, if it makes sense on its person's branch, and checks the result.
func (h *history) takeStep(s step) *fault {
	b := h.heads[s.person]
	there, cell := b.Cell(s.row, Existence), b.Cell(s.row, s.field)
	switch {
	case s.action < 40:
		return h.merge(s.person, (s.person+1+s.action%(len(h.heads)-1))%len(h.heads))
	case h.Groups && s.action >= 92:
		if b.Cell(0, Existence)[0] == There && b.Cell(1, Existence)[0] == There {
			h.commit(s.person, true, atomicActs(s)...)
		}
	case h.Groups && s.action >= 85 && b.Waiting != nil:
		return h.decide(s.person, b.Waiting[0], s.value%2 == 0)
	case cell == nil:
		isUnseen := func(e *entry) bool { return e.Row == s.row && e.createsRow }
		if s.action < 46 && (!h.NoRivals || h.log.find((1<<len(h.log)-1)&^b.has, isUnseen) == nil) { // recreate the row
			h.commit(s.person, false, wholeRow(s, s.value)...)
		}
	case s.action < 46:
		h.commit(s.person, false, Act{Delete, s.row, Existence, 0})
	case len(there) > 1 && (s.action < 50 || there[0] == Gone):
		h.commit(s.person, false, Act{Keep, s.row, Existence, 0})
	case s.action < 65 && len(cell) > 1:
		h.commit(s.person, false, Act{Choose, s.row, s.field, slices.Sorted(slices.Values(cell))[s.value%len(cell)]})
	case s.action == 80 || s.action == 81:
		if b.Cell(s.row, Fields-1)[0] != Absent {
			h.commit(s.person, false, wholeRow(s, Absent)...)
		}
	case s.action < 80 && s.field == Number:
		h.commit(s.person, false, Act{Add, s.row, Number, 1000 * s.value})
	case len(cell) > 1 || cell[0] != s.value:
		h.commit(s.person, false, Act{Put, s.row, s.field, s.value})
	}
	return h.checkValues(h.heads[s.person])
}

// wholeRow returns the edits that write all fields of a row.
func wholeRow(s step, last int) []Act {
	return []Act{{Put, s.row, 0, s.value}, {Put, s.row, 1, s.value}, {Put, s.row, 2, last}}
}

// atomicActs returns the operations of a transaction that changes both rows of the test's table. Depending on
// s, it deletes one row and writes the other, transfers an amount between the rows, writes one row and
// subtracts from the other, or writes a field in each row.
func atomicActs(s step) []Act {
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

// logAct appends e to the log, as the act of an author who has seen the entries in has. It returns has with
// the new entry added.
func (h *history) logAct(has entrySet, e entry) entrySet {
	e.seen = has
	h.log = append(h.log, e)
	return has | 1<<(len(h.log)-1)
}

// commit commits the edits listed in acts, as one transaction, on the branch of the given person.
func (h *history) commit(person int, isAtomic bool, acts ...Act) {
	b := h.heads[person]
	h.txs++
	h.move(person, h.subject.Do(b.View, h.txs, acts), b.knows|h.logTransaction(b, isAtomic, acts), "does %d: %v", h.txs, acts)
}

// logTransaction appends the edits ([Act]) of the newest transaction to the log. It returns the set of log
// entries that the branch b has, including these edits. Some edits also resolve conflicts: deleting a row
// chooses the values that its open cells show, and writing one of a cell's conflicting values chooses that
// value.
func (h *history) logTransaction(b *branch, isAtomic bool, acts []Act) entrySet {
	has := b.has
	for _, a := range acts {
		if a.Kind == Delete && len(b.Cell(a.Row, Existence)) > 1 {
			h.choices[h.txs] = true
		}
		for field := range Fields {
			if cell := b.Cell(a.Row, field); a.Kind == Delete && len(cell) > 1 {
				has = h.logAct(has, entry{Act: Act{Choose, a.Row, field, cell[0]}, tx: h.txs})
			}
		}
		if cell := b.Cell(a.Row, a.Field); a.Kind == Put && len(cell) > 1 && slices.Contains(cell, a.Value) {
			a.Kind = Choose
		}
		has = h.logAct(has, entry{Act: a, tx: h.txs, createsRow: a.Kind == Put && b.Cell(a.Row, 0) == nil, isAtomic: isAtomic})
	}
	return has
}

// branchOf returns the model of a branch whose visible state is v, and which has received the entries of the
// history's log that are in knows.
func (h *history) branchOf(v *View, knows entrySet) *branch {
	b := &branch{View: v, knows: knows, has: knows}
	for _, n := range h.log.find(knows, func(e *entry) bool { return slices.Contains(v.Waiting, e.tx) || slices.Contains(v.GivenUp, e.tx) }) {
		b.has &^= 1 << n
	}
	return b
}

func (h *history) move(person int, to *View, knows entrySet, format string, args ...any) *branch {
	h.heads[person] = h.branchOf(to, knows)
	h.transcript = append(h.transcript, func() string { return fmt.Sprintf("%d %-44s %v", person, fmt.Sprintf(format, args...), to) })
	return h.heads[person]
}

// merge merges the branch of from into the branch of person, and checks the result.
func (h *history) merge(person, from int) *fault {
	ours, theirs := h.heads[person], h.heads[from]
	if ours == theirs || theirs.knows == 0 {
		return nil
	}
	view := h.subject.Merge(ours.View, theirs.View)
	if view.Refusal != Accepted {
		h.Refusals++
		ours = h.followHint(view.Refusal, person, theirs)
		view = h.subject.Merge(ours.View, theirs.View)
		if view.Refusal != Accepted {
			return &fault{"refused", "the hint of a refusal does not help"}
		}
	}
	merged := h.move(person, view, ours.knows|theirs.knows, "merges %d", from)
	h.Merges++
	for _, f := range []*fault{
		h.checkWaiting(merged, ours, theirs), h.checkValues(merged), h.checkSides(merged, ours, theirs), h.checkAtomicity(merged),
		h.checkUndone(merged, ours, theirs),
	} {
		if f != nil {
			return f
		}
	}
	if !h.Mirrored {
		return nil
	}
	mirror := h.branchOf(h.subject.Merge(theirs.View, ours.View), merged.knows)
	if mirror.Refusal == KeptAddition {
		return nil
	}
	return cmp.Or(h.checkValues(mirror), h.checkSame("direction", merged, mirror))
}

// decide applies or drops the waiting transaction tx on the branch of person. Applying it counts as choosing
// every value that it wrote.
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
		has, h.choices[h.txs] = h.logTransaction(&branch{View: b.View, has: has}, false, acts), true
	}
	done = h.move(person, after, b.knows|has, "does %d after all, and %v", tx, after.Chosen)
	if slices.Contains(after.Waiting, tx) {
		return &fault{"waits", fmt.Sprintf("transaction %d still waits", tx)}
	}
	return cmp.Or(h.checkValues(done), h.checkAtomicity(done))
}

// converge lets the first person merge all branches and decide all waiting transactions, and then lets
// everyone else merge that branch. It checks that all branches end with the same values.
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
		refusals := h.Refusals
		if f := h.merge(person, 0); f != nil {
			return f
		}
		if h.Refusals > refusals { // the others lack this person's new choice
			return h.converge()
		}
		if f := h.checkSame("apart", h.heads[0], h.heads[person]); f != nil {
			return f
		}
	}
	return nil
}
