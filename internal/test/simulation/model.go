package simulation

import (
	"fmt"
	"maps"
	"slices"
)

// This file and fate.go are the model. They import no product code, and know nothing of transactions, blocks
// or merge bases: a branch is a set of edits, a merge is the union of two sets, and each edit records the set
// that its author had seen.

// kind is the kind of an edit.
type kind int

const (
	write     kind = iota // sets a cell to a word
	insertion             // makes a row that contains a word
	element               // appends a word to a list
	addition              // adds an amount to a counter
	setting               // sets a counter to an amount
	transfer              // atomically moves an amount from one account to another
	removal               // deletes a row, a column or a table
	reversal              // cancels another edit: a revert, or the removal of an element
	decision              // keeps some edits of a conflict, and rejects others
	remark                // makes a change that the model does not check
)

// cell is the target of an edit. Without a column it is a whole row, and without a row it is a part of the
// schema. Tables and columns are identified by their original names, so renames do not affect a cell.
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

// edit is one change that a person made. Its word is unique in the history, so a table or a conflict that
// contains the word identifies the edit, regardless of renames. Amounts repeat.
type edit struct {
	number int
	kind   kind
	cell
	word   string
	amount int64
	payee  string // the row that a transfer credits; cell is the debited row
	isCall bool   // the edit is a call of a contract
	// moves has what a transaction of the shop adds to each till.
	moves [4]int64
	// customer is the word on the invoice that the edit settles.
	customer string
	// isForbidden marks an edit that its author may make in their clone, but not in the hub.
	isForbidden bool
	// dependent marks an edit that a rule may exclude because of other rows.
	dependent bool
	// isDoubtful marks an edit that may have no effect: either its value was erased, or it is a revert that
	// skips changed rows.
	isDoubtful bool

	seen    set     // the edits on the author's branch
	origin  *origin // where the edit was committed
	commit  set     // the edits that were committed with it
	decider int     // where a decision was made
	cancels set     // the edit that this one reverts
	givesUp set     // the edits that this decision rejected
	revives set     // older edits that this one may have made visible again
}

// origin is a branch of one clone.
type origin struct {
	clone  int
	branch string
}

func (e *edit) String() string {
	names := [...]string{"write", "insertion", "element", "addition", "setting", "transfer", "removal", "reversal", "decision", "remark"}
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
	logic              string // the branch's merge logic, if any
}

func (b *branch) all() set { return b.committed.union(b.pending) }

// repository is the model of a clone or of the hub.
type repository struct {
	clone    int // changes with each clone or restore into the same folder
	branches map[string]*branch
	current  string
	stashes  []set // newest last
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

// model records every edit made in a simulated history and, for each block that has been a branch's head, the
// set of edits that the block includes.
type model struct {
	edits    []*edit
	versions map[string]set     // by block ID, which is opaque to the model
	signedAt map[*origin]uint64 // when each unpushed edit was signed

	exemptions map[exemption]bool // whether each was used
}

// record numbers e, adds it to the model, and returns the stored edit.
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

// differOnlyInDecisions reports whether two sets have the same edits, apart from conflict resolutions. The
// model records a resolution for each merge that was allowed to resolve conflicts. If that merge found no
// conflict, no block holds the resolution. Nor does one hold a row that its own commit has deleted again,
// or a write, an element or a transfer that was reversed before it was committed.
func (m *model) differOnlyInDecisions(a, b set) bool {
	differences := branchEdits(m.list(a.minus(b).union(b.minus(a))))
	isValue := func(e *edit) bool { return e.kind == write || e.kind == element }
	var moved [4]int64
	for _, e := range differences {
		for till, amount := range e.moves {
			moved[till] += amount
		}
	}
	return !differences.any(func(e *edit) bool {
		ofRow := differences.filter(func(other *edit) bool { return other.wholeRow() == e.wholeRow() })
		isSquashed := e.row != "" && ofRow[0].kind == insertion && ofRow[len(ofRow)-1].kind == removal
		isUndone := ofRow.any(func(other *edit) bool {
			return e.commit.has(other) && (isValue(e) && other.cancels.has(e) || isValue(other) && e.cancels.has(other))
		})
		isOffset := e.moves != [4]int64{} && moved == [4]int64{}
		return e.kind != decision && !m.exempts("edits that no commit holds", 20, isSquashed || isUndone || isOffset)
	})
}

// stage makes edits pending on b. The author of each edit has seen the branch's earlier edits.
func (m *model) stage(b *branch, edits set) {
	for _, e := range m.list(edits) {
		e.seen = e.seen.union(b.all())
		b.pending = b.pending.union(setOf(e))
	}
}

// commit commits the pending edits of the checked out branch. Each edit counts as having seen all edits
// committed on the branch so far, including edits that arrived while it was pending.
func (m *model) commit(r *repository) {
	b := r.checkedOut()
	for _, e := range m.list(b.pending) {
		e.seen = e.seen.union(b.committed)
		e.origin = &origin{r.clone, r.current}
		e.commit = b.pending
	}
	b.committed = b.all()
	b.pending = set{}
}
