package simulation

import (
	"fmt"
	"maps"
	"slices"
)

// This file and fate.go are the model. They import nothing of the product, and know nothing of transactions,
// blocks or merge bases: a branch is a set of edits, a merge is the union of two sets, and each edit records
// the set that its author had.

// kind is what an edit does.
type kind int

const (
	write     kind = iota // sets a cell to a word
	insertion             // makes a row that contains a word
	element               // appends a word to a list
	addition              // adds an amount to a counter
	transfer              // moves an amount from one account to another, as a whole or not at all
	removal               // deletes a row, a column or a table
	reversal              // cancels another edit: a revert, or the removal of an element
	decision              // keeps some edits of a conflict, and gives up others
	remark                // changes something that the model makes no claim about
)

// cell is the target of an edit. Without a column it is a whole row, and without a row a part of the schema.
// Tables and columns go by their first names, which renames do not change.
type cell struct{ table, row, column string }

// contains reports whether other is c or a part of it.
func (c cell) contains(other cell) bool {
	return c.table == other.table && (c.row == "" || c.row == other.row) && (c.column == "" || c.column == other.column)
}

// overlaps reports whether edits of two cells can conflict: they are in one row, or one is in the schema.
func (c cell) overlaps(other cell) bool {
	return c.table == other.table && (c.row == other.row || c.row == "" || other.row == "")
}

func (c cell) wholeRow() cell { return cell{table: c.table, row: c.row} }

// edit is one thing that a person did. Its word or amount occurs nowhere else in the history, so a table or a
// conflict that contains it identifies the edit, whatever has been renamed since.
type edit struct {
	number int
	kind   kind
	cell
	word   string
	amount int64
	payee  string // the row that a transfer pays; its cell is the payer's
	isCall bool   // a contract has made the transfer
	// dependent marks an edit that a rule may hold back because of other rows.
	dependent bool
	// isDoubtful marks an edit that may have no effect: its value was erased, or its revert was to skip rows
	// that have changed.
	isDoubtful bool

	seen    set     // the edits on the author's branch
	origin  *origin // where it was committed
	cancels set     // the edit that it takes back
	givesUp set     // the edits that a decision turned down
	revives set     // older edits that it may have put on show again
}

// origin is a branch of one clone.
type origin struct {
	clone  int
	branch string
}

func (e *edit) String() string {
	names := [...]string{"write", "insertion", "element", "addition", "transfer", "removal", "reversal", "decision", "remark"}
	text := fmt.Sprintf("the %s at %s/%s/%s", names[e.kind], e.table, e.row, e.column)
	switch {
	case e.word != "":
		return text + " of " + e.word
	case e.amount != 0:
		return fmt.Sprintf("%s of %d", text, e.amount)
	}
	return text
}

// branch is the model of a branch.
type branch struct {
	committed, pending set
	logic              string // its merge logic, if it has any
}

func (b *branch) all() set { return b.committed.union(b.pending) }

// repository is the model of a clone or of the hub.
type repository struct {
	clone    int // differs after each clone or restore into the same folder
	branches map[string]*branch
	current  string
	stashes  []set // the newest last
}

func (r *repository) copy() *repository {
	c := *r
	c.stashes = slices.Clone(r.stashes)
	c.branches = maps.Clone(r.branches)
	for name, b := range r.branches {
		c.branches[name] = new(*b)
	}
	return &c
}

func (r *repository) checkedOut() *branch { return r.branches[r.current] }

func (r *repository) popStash() set {
	last := len(r.stashes) - 1
	edits := r.stashes[last]
	r.stashes = r.stashes[:last]
	return edits
}

// committed returns the edits on all branches.
func (r *repository) committed() set {
	var all set
	for _, b := range r.branches {
		all = all.union(b.committed)
	}
	return all
}

// model records every edit of a history, and the edits that each head has had.
type model struct {
	edits    []*edit
	versions map[string]set // by the name of a block, which means nothing else to the model
}

// record gives an edit its number.
func (m *model) record(e edit) *edit {
	e.number = len(m.edits)
	m.edits = append(m.edits, &e)
	return &e
}

// list returns the edits of a set, oldest first.
func (m *model) list(s set) []*edit {
	var edits []*edit
	for n := range s.numbers() {
		edits = append(edits, m.edits[n])
	}
	return edits
}

// differOnlyInDecisions reports whether two sets have the same edits apart from decisions. A merge that was
// free to decide may have had no need to, and then its decision is in no block.
func (m *model) differOnlyInDecisions(a, b set) bool {
	differences := m.list(a.minus(b).union(b.minus(a)))
	return !slices.ContainsFunc(differences, func(e *edit) bool { return e.kind != decision })
}

// stage makes edits pending on a branch. Their author sees everything there that is not newer than they are.
func (m *model) stage(b *branch, edits set) {
	for _, e := range m.list(edits) {
		e.seen = e.seen.union(b.all())
		b.pending = b.pending.union(setOf(e))
	}
}

// commit commits the pending edits of the checked out branch. An author has seen all that was committed
// before, even if it arrived while the edit was pending.
func (m *model) commit(r *repository) {
	b := r.checkedOut()
	for _, e := range m.list(b.pending) {
		e.seen = e.seen.union(b.committed)
		e.origin = &origin{r.clone, r.current}
	}
	b.committed = b.all()
	b.pending = set{}
}
