package historycheck

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// PlayRivals is like Play for a history in which people keep creating different rows under one key, edit and
// delete them, and choose between them. With Options.Groups, some transactions also change a second row. With
// Options.Back, people also create a row after deleting one. The new row then continues the deleted row, so
// only mixtures of unrelated rows count as faults.
//
// Each act writes or adds a unique bit, so every value identifies the acts that produced it. The model is a
// set of independent rows: a row exists as long as it has an act that no deletion of the row has seen.
func PlayRivals(subject func() Subject, seed uint64, opts Options) (Result, error) {
	random := rand.New(rand.NewPCG(seed, 1))
	people, plan := 3+random.IntN(3), make([]step, steps)
	for i := range plan {
		plan[i] = step{person: random.IntN(people), action: random.IntN(100), value: random.IntN(1000)}
	}

	h, f := playRivals(subject(), people, plan, opts)
	if f == nil {
		return h.Result, nil
	}
	for i := len(plan) - 1; i >= 0; i-- {
		shorter := slices.Delete(slices.Clone(plan), i, i+1)
		if other, same := playRivals(subject(), people, shorter, opts); same != nil && same.kind == f.kind {
			plan, h, f, i = shorter, other, same, len(shorter)
		}
	}
	return h.Result, fmt.Errorf("history %d of rivals, %+v: %s: %s\n%s", seed, opts, f.kind, f.message, strings.Join(h.lines, "\n"))
}

// rivalTx is a transaction on the contested key. Transaction n writes or adds the value 1<<n.
type rivalTx struct {
	row     int   // the row that it keeps or changes, as the number of the creating transaction; 0 for a deletion
	removes []int // the rows that it deletes or rejects
	// earlier holds the rows, all deleted, that the creator of this row had seen. The new row may continue
	// any of them.
	earlier  entrySet
	writes   [Fields]int
	adds     bool
	isAtomic bool
	seen     entrySet
}

// rivalHistory is a history that PlayRivals plays.
type rivalHistory struct {
	Options
	Result
	subject Subject
	txs     []rivalTx // by number; the first two represent the initial state
	heads   []*branch
	lines   []string
}

func playRivals(subject Subject, people int, plan []step, opts Options) (*rivalHistory, *fault) {
	h := &rivalHistory{Options: opts, subject: subject, txs: make([]rivalTx, 2)}
	h.heads = slices.Repeat([]*branch{{View: subject.Do(subject.Start(), 1, []Act{{Delete, 0, Existence, 0}})}}, people)
	for _, s := range plan {
		if f := h.takeStep(s); f != nil {
			return h, f
		}
	}

	for from := 1; from < people; from++ {
		if f := h.merge(0, from); f != nil {
			return h, f
		}
	}
	for person := 1; person < people; person++ {
		if f := h.merge(person, 0); f != nil {
			return h, f
		}
	}
	return h, nil
}

// takeStep performs the action s, if that is possible on the branch of the person who acts, and checks the
// result.
func (h *rivalHistory) takeStep(s step) *fault {
	b, number := h.heads[s.person], len(h.txs)
	bit, shown := 1<<number, h.shownRow(b)
	tx := rivalTx{row: shown, seen: b.has}
	var acts []Act
	switch {
	case s.action < 40:
		return h.merge(s.person, (s.person+1+s.action%(len(h.heads)-1))%len(h.heads))
	case s.action < 48 && b.Waiting != nil:
		return h.decide(s.person, b.Waiting[0], s.value%2 == 0)
	case s.action < 60 && b.Rivals != nil:
		acts = h.choose(b, s.value, &tx)
	case b.Cell(0, 0) == nil && b.Rivals == nil:
		if !h.Back && b.knows != 0 {
			return nil
		}
		tx.row, tx.earlier = number, b.has
		acts = []Act{{Put, 0, s.value % 2 * 2, bit}, {Put, 0, Number, bit}}
	case shown == 0:
		return nil
	case s.action < 66:
		tx.row, tx.removes = 0, []int{shown}
		acts = []Act{{Delete, 0, Existence, 0}}
	case s.action < 80:
		tx.adds = true
		acts = []Act{{Add, 0, Number, bit}}
	default:
		acts = []Act{{Put, 0, s.value % 2 * 2, bit}}
	}

	for _, a := range acts {
		if a.Kind == Put {
			tx.writes[a.Field] = a.Value
		}
	}
	tx.isAtomic = h.Groups && s.value%3 == 0 && (tx.row == number || tx.adds)
	if tx.isAtomic {
		acts = append(acts, Act{Add, 1, Number, bit << 8})
	}
	h.txs = append(h.txs, tx)
	return h.check(h.move(s.person, h.subject.Do(b.View, number, acts), b.knows|entrySet(bit), fmt.Sprint("does ", number, acts)))
}

// choose resolves a conflict between different rows that were created under one key. It returns the edits
// that keep one of these rows, and records the effect of the edits in tx.
func (h *rivalHistory) choose(b *branch, which int, tx *rivalTx) (acts []Act) {
	versions := b.Rivals
	if b.Cell(0, 0) != nil {
		versions = append(slices.Clone(versions), [Fields]int{b.Cell(0, 0)[0], b.Cell(0, 1)[0], b.Cell(0, 2)[0]})
	}
	chosen := versions[which%len(versions)]
	tx.row = h.rowOf(chosen[:])
	for _, other := range versions {
		if row := h.rowOf(other[:]); row != tx.row {
			tx.removes = append(tx.removes, row)
			continue
		}
		for field := range Fields {
			if other[field] != chosen[field] {
				tx.writes[field] = -1
			}
		}
	}
	for field, v := range chosen {
		acts = append(acts, Act{Replace, 0, field, v})
	}
	return acts
}

// rowOf returns the row to which the given cell values belong, as the number of the transaction that created
// the row. Transaction n writes or adds 1<<n, so each set bit identifies a transaction. The result is 0 if no
// bit is set, and -1 if the values mix several rows.
func (h *rivalHistory) rowOf(values []int) (row int) {
	for _, v := range values {
		for n, tx := range h.txs {
			switch {
			case v>>n&1 == 0 || h.txs[row].earlier.has(tx.row):
			case row != 0 && row != tx.row && !h.txs[tx.row].earlier.has(row):
				return -1
			default:
				row = tx.row
			}
		}
	}
	return row
}

// shownRow returns the number of the row that b shows, among the rows that were created under the same key.
// It returns 0 if b shows no row.
func (h *rivalHistory) shownRow(b *branch) int {
	if b.Cell(0, Existence)[0] != There {
		return 0
	}
	return h.rowOf(slices.Concat(b.Cells[0][1:]...))
}

func (h *rivalHistory) move(person int, to *View, knows entrySet, what string) *branch {
	b := &branch{View: to, knows: knows, has: knows}
	for _, tx := range slices.Concat(to.Waiting, to.GivenUp) {
		b.has &^= 1 << tx
	}
	h.heads[person] = b
	h.lines = append(h.lines, fmt.Sprintf("%d %-44s %v", person, what, to))
	return b
}

func (h *rivalHistory) decide(person, tx int, do bool) *fault {
	b := h.heads[person]
	after, knows := h.subject.Decide(b.View, tx, do), b.knows
	if after.Refusal != Accepted && do {
		h.Refusals++
		return h.decide(person, tx, false)
	}
	for _, acts := range after.Chosen {
		choice := rivalTx{row: h.txs[tx].row, seen: b.has | 1<<tx}
		for _, a := range acts {
			if a.Field != Existence {
				choice.writes[a.Field] = -1
			}
		}
		knows |= 1 << len(h.txs)
		h.txs = append(h.txs, choice)
	}
	return h.check(h.move(person, after, knows, fmt.Sprintf("decides %d: %t", tx, do)))
}

func (h *rivalHistory) merge(person, from int) *fault {
	ours, theirs := h.heads[person], h.heads[from]
	if ours == theirs || theirs.knows == 0 {
		return nil
	}
	view := h.subject.Merge(ours.View, theirs.View)
	if view.Refusal != Accepted {
		h.Refusals++
		ours, theirs = h.deleteRows(person), h.deleteRows(from)
		view = h.subject.Merge(ours.View, theirs.View)
	}
	merged := h.move(person, view, ours.knows|theirs.knows, fmt.Sprint("merges ", from))
	h.Merges++
	if f := h.check(merged); f != nil {
		return f
	}

	was := h.shownRow(ours)
	isRemoval := func(n int) bool { return slices.Contains(h.txs[n].removes, was) }
	isKept := merged.has.has(was) && ours.has&^merged.has == 0 && !slices.ContainsFunc(h.numbers(merged.has), isRemoval)
	if !h.Back && was != 0 && isKept && h.shownRow(merged) != was {
		return &fault{"shown", fmt.Sprintf("the target has shown row %d, and now shows %d", was, h.shownRow(merged))}
	}
	if !h.Groups && merged.Waiting != nil {
		return &fault{"waits", "a transaction waits, and none belongs together"}
	}
	return nil
}

// deleteRows follows the hint of a refused merge on one side: it resolves the key's conflicts, and deletes
// the row that is left.
func (h *rivalHistory) deleteRows(person int) *branch {
	b := h.heads[person]
	do := func(tx rivalTx, acts []Act) {
		number := len(h.txs)
		tx.seen = b.has
		h.txs = append(h.txs, tx)
		b = h.move(person, h.subject.Do(b.View, number, acts), b.knows|1<<number, fmt.Sprint("does ", number, acts))
	}
	if b.Rivals != nil {
		var tx rivalTx
		acts := h.choose(b, len(b.Rivals), &tx)
		do(tx, acts)
	}
	if b.Cell(0, 0) != nil {
		do(rivalTx{removes: []int{h.rowOf(slices.Concat(b.Cells[0][1:]...))}}, []Act{{Delete, 0, Existence, 0}})
	}
	return b
}

func (h *rivalHistory) numbers(in entrySet) (out []int) {
	for n := 2; n < len(h.txs); n++ {
		if in.has(n) {
			out = append(out, n)
		}
	}
	return out
}

// check compares a branch with the model.
func (h *rivalHistory) check(b *branch) *fault {
	if b.Fault != nil {
		return &fault{"own", b.Fault.Error()}
	}
	if b.Refusal != Accepted {
		return &fault{"refused", "the hint of a refusal does not help"}
	}
	got := map[int]*[Fields][]int{} // by row and field, the values that are shown or listed
	versions := [][Fields][]int{[Fields][]int(b.Cells[0][1:])}
	for _, r := range b.Rivals {
		versions = append(versions, [Fields][]int{r[:1], r[1:2], r[2:]})
	}
	for _, version := range versions {
		row := h.rowOf(slices.Concat(version[:]...))
		if row < 0 {
			return &fault{"mixture", fmt.Sprint(version, " has values of several rows")}
		}
		got[row] = cmp.Or(got[row], new([Fields][]int))
		for field := range Fields {
			got[row][field] = append(got[row][field], version[field]...)
		}
	}

	for _, row := range h.numbers(b.knows) {
		if h.txs[row].row != row || h.Back {
			continue
		}
		if f := h.checkRow(b.has, row, got[row]); f != nil {
			return f
		}
	}
	sum := First(Number)
	for _, n := range h.numbers(b.has) {
		if h.txs[n].isAtomic {
			sum += 1 << (n + 8)
		}
	}
	if other := b.Cell(1, Number); !slices.Equal(other, []int{sum}) {
		return &fault{"half", fmt.Sprintf("the second row has %v, want %d", other, sum)}
	}
	return nil
}

// checkRow compares got, a branch's values for one row, with the model. got is nil if the branch does not
// have the row.
func (h *rivalHistory) checkRow(has entrySet, row int, got *[Fields][]int) *fault {
	all := h.numbers(has)
	own := slices.DeleteFunc(slices.Clone(all), func(n int) bool { return h.txs[n].row != row })
	isSeenBy := func(n int, is func(tx *rivalTx) bool) bool {
		return slices.ContainsFunc(all, func(by int) bool { return h.txs[by].seen.has(n) && is(&h.txs[by]) })
	}
	removes := func(tx *rivalTx) bool { return slices.Contains(tx.removes, row) }
	isThere := slices.ContainsFunc(own, func(n int) bool { return !isSeenBy(n, removes) })
	// Choosing a row in a conflict, or forcing a transaction, does not count as an edit of the row. So a
	// deletion whose author saw the same values may still remove the row.
	isEdited := slices.ContainsFunc(own, func(n int) bool {
		return !isSeenBy(n, removes) && (h.txs[n].adds || slices.Max(h.txs[n].writes[:]) > 0)
	})
	switch {
	case got == nil && isEdited && has.has(row):
		return &fault{"lost", fmt.Sprintf("row %d is lost", row)}
	case got == nil:
		return nil
	case !isThere && h.Strict:
		return &fault{"back", fmt.Sprintf("row %d is back", row)}
	case !isThere:
		h.AsksTooMuch = true
	}

	sum := 0
	for _, n := range own {
		if h.txs[n].adds || n == row {
			sum += 1 << n
		}
		for _, field := range []int{0, 2} {
			// Removing a row also counts as replacing each of its values that was in conflict.
			replaces := func(tx *rivalTx) bool {
				return tx.row == row && tx.writes[field] != 0 || removes(tx) && h.isDisputed(tx.seen, n, field)
			}
			if v := h.txs[n].writes[field]; v > 0 && !isSeenBy(n, replaces) && !slices.Contains(got[field], v) {
				return &fault{"lost", fmt.Sprintf("row %d has lost %d, and has %v", row, v, got[field])}
			}
		}
	}
	if slices.ContainsFunc(got[Number], func(v int) bool { return v != sum }) {
		return &fault{"sum", fmt.Sprintf("row %d has the number %v, want %d", row, got[Number], sum)}
	}
	return nil
}

// isDisputed reports whether the given set contains a write that is concurrent with write n, and affects the
// same row and field.
func (h *rivalHistory) isDisputed(in entrySet, n, field int) bool {
	return slices.ContainsFunc(h.numbers(in), func(x int) bool {
		tx := &h.txs[x]
		return x != n && tx.row == h.txs[n].row && tx.writes[field] != 0 && !tx.seen.has(n) && !h.txs[n].seen.has(x)
	})
}

// MixingSeeds returns histories of PlayRivals in which edition 3 overlooks a rival, or takes it for another.
func MixingSeeds() map[uint64]Options {
	groups, back := Options{Groups: true}, Options{Back: true}
	return map[uint64]Options{
		701170: groups, 6839805948818227727: groups, 5493399234843452476: groups, 5493399234843452954: groups,
		5493399234843453125: groups, 1094547664332865149: groups, 7884413997224155876: back,
	}
}
