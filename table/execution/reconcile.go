package execution

import "aergo/internal/lists"

// RowVersions holds the versions of a row that a merge of edition 1 compares. A nil row is absent.
type RowVersions struct {
	// Base is the row in the common state: the merge base from which both sides derive.
	Base, Ours, Theirs []byte
	// Changes calls fn for each row with the key prefix that the target has changed since the common state.
	Changes func(prefix []byte, fn func(before, now []byte) error) error
	// Joined is set if Base was combined from several merge bases.
	Joined bool
	// Apart holds, by field, the cells that are compared with a different base than the rest of the row. The
	// empty name means the whole row, and so all its fields.
	Apart map[string]CellBase
}

// Join sets the base to row, which was combined from several merge bases. clashes lists the fields in which
// the merge bases disagree.
func (c *RowVersions) Join(row []byte, clashes []string) {
	c.Base = row
	for _, field := range clashes {
		lists.Put(&c.Apart, field, CellBase{Clashed: true})
	}
	for field, at := range c.Apart {
		at.Base = row
		c.Apart[field] = at
	}
}

// CellBase holds the base value against which a merge compares one cell. It is needed if earlier conflicts
// have given the cell a different history from the rest of its row.
type CellBase struct {
	Base []byte // the encoded row that holds the base value
	// Clashed is set if several merge bases disagree on the cell. It then counts as changed by both sides.
	Clashed bool
	// Open is set if the cell has an unresolved conflict on the source, so that its value there is only
	// provisional.
	Open bool
	// Left is set if the target has excluded other branches' changes to the cell.
	Left bool
	// Decided is set if the source has resolved a conflict in the cell since the common state. That counts as
	// a change even if the resolution equals the base value.
	Decided bool
	// Known is set if the target has already seen all the source's resolutions of the cell (see Decided), and
	// has excluded them.
	Known bool
	// Kept is set if the target has resolved a conflict in the cell that was open in the common state.
	Kept bool
}

// IsNews reports whether the merge's source has resolved the cell's conflict, and the target has not already
// received and excluded that resolution.
func (a CellBase) IsNews() bool { return a.Decided && !a.Known }

// CellStatus is the outcome for a cell in a merge of edition 1.
type CellStatus uint8

// The possible outcomes for a cell in a merge of edition 1.
const (
	CellKept     CellStatus = iota // the target's value stays, because the source's is older
	CellAgreed                     // both sides have the same value
	CellTaken                      // the merge takes the source's value
	CellDisputed                   // both sides changed the cell; the target's value stays until a user decides
)

// DisputedCell is a cell that a merge of edition 1 leaves in conflict. Number is the index of the source's
// transaction that the target excludes there, or -1 if no transaction in the merge produced the source's
// value.
type DisputedCell struct {
	Key    []byte // state key of the row
	Field  string // empty for the row as a whole
	Number int
	// Beside is the index of the last of the merged transactions that touch this cell's row, or -1 if there
	// is none.
	Beside int
}

// Basis classifies the state on which the source of a merge applied a transaction.
type Basis uint8

// The values of [Basis], which classify the state on which the source of a merge applied a transaction.
const (
	// BasisCommon means that the transaction's author saw the common state (the merge base), and that the
	// source branch applied the whole transaction.
	BasisCommon Basis = iota
	// BasisOlder means that the source branch applied the whole transaction before that branch merged in the
	// common state (the merge base), and that the transaction did not conflict with the common state.
	BasisOlder
	// BasisOther is for a transaction to which none of the other values of [Basis] applies.
	BasisOther
	// BasisLeft means that the target has excluded the transaction in an earlier merge.
	BasisLeft
)
