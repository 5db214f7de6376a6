package execution

import "aergo/repo/object"

// Reconciler compares the two sides of a merge of edition 1 cell by cell. Package table/reconcile
// implements it, and documents the methods and their order.
type Reconciler interface {
	Expect(transactions int)
	Add(tx *object.Transaction, dict any, basis Basis, byCell bool)
	Watch(key []byte)
	Keys() [][]byte
	Doubt(ours [][]byte, sole bool) []int
	Question(common []Compared) (rows []int, expected [][]byte)
	Contest(theirs [][]byte) []int
	Decide(rows []Compared, ask func(number int, c *Conflict) (Resolution, bool, error)) ([]*Ruling, []Disputed, error)
	Carried(disputed bool) []Effect
	MissingSums(key []byte, row Compared) []string
	Status(row int, field string) CellStatus
}

// Compared is a row as the sides of a merge have it; nil rows are none.
type Compared struct {
	// Base is the common state: what both sides' rows take into account.
	Base, Ours, Theirs []byte
	// Changes walks over the rows whose keys have a prefix and that the target has changed since the common
	// state; nil rows are none.
	Changes func(prefix []byte, fn func(before, now []byte) error) error
	// Joined says that Base is made of several common states.
	Joined bool
	// Apart are the cells that are compared with something else, by field. The empty name stands
	// for the row as a whole, and then for all its fields.
	Apart map[string]Apart
}

// Join sets the base to the row that several common states come to, which clash in some fields.
func (c *Compared) Join(row []byte, clashes []string) {
	c.Base = row
	for _, field := range clashes {
		if c.Apart == nil {
			c.Apart = map[string]Apart{}
		}
		c.Apart[field] = Apart{Clashed: true}
	}
	for field, at := range c.Apart {
		at.Base = row
		c.Apart[field] = at
	}
}

// Apart is what a cell is compared with that has a history of its own.
type Apart struct {
	Base []byte // the row that the cell is in
	// Clashed says that there are several common states, which differ in the cell: it counts as
	// changed by both sides.
	Clashed bool
	// Open says that the cell is in dispute on the source, so that its value is no decision.
	Open bool
	// Left says that the target has left out there what others have done.
	Left bool
	// Decided says that somebody on the source has decided a dispute about the cell since the common
	// state: that counts as a change, also where it comes to what was common.
	Decided bool
	// Known says that the target knows of all that was decided, and has left it out.
	Known bool
	// Kept says the same of the target, about a dispute that was open in the common state.
	Kept bool
}

// IsNews says whether the source has decided anything that the target has not left out already.
func (a Apart) IsNews() bool { return a.Decided && !a.Known }

// CellStatus is what becomes of a cell in a merge.
type CellStatus uint8

// The statuses of a cell.
const (
	CellKept     CellStatus = iota // the target's value stays: the source has an older one
	CellAgreed                     // both sides have the same
	CellTaken                      // the source's value arrives
	CellDisputed                   // both changed it: the target's value stays until somebody decides
)

// Disputed is a cell that a merge leaves in dispute, and the transaction of the source that
// the target leaves out there, by its number: -1 if the source has come to its value without one
// that the merge brings.
type Disputed struct {
	Key    []byte // of the row
	Field  string // empty for the row as a whole
	Number int
	// Beside is the last transaction on the row that the merge brings, -1 for none.
	Beside int
}

// Basis says on what the source of a merge did a transaction.
type Basis uint8

// The bases of transactions.
const (
	// BasisCommon: the author saw the common state, and the source did all that the transaction says.
	BasisCommon Basis = iota
	// BasisOlder: the source did all of it before it took in the common state, and the two did not
	// get in each other's way.
	BasisOlder
	// BasisOther: anything else.
	BasisOther
	// BasisLeft: the target has left the transaction out before.
	BasisLeft
)
