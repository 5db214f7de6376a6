package exchange

import (
	"cmp"
	"encoding/json"
	"reflect"
	"slices"
	"time"

	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/rowname"
	"aergo/table/value"
)

// OpenCell is a cell with an unresolved conflict. It holds the value that a branch shows, and the competing
// alternatives ([Claim]).
type OpenCell struct {
	Table  string             // empty for a waiting transaction that no row blocks
	Key    []rowkey.Component // empty for the table's schema
	Name   string             // value of the row's field "name" or "title"
	Field  string             // empty if the cell is the row's existence
	Ours   Version
	Others []Claim
	// Summary puts a conflict of schemas into words: "ann renamed qty to count, ben to amount". It is empty
	// for other cells.
	Summary string `json:",omitempty"`
	// SharesRow is set for a conflict about a whole row, if fields of that row have conflicts too.
	SharesRow bool `json:",omitempty"`
	// RefusesBoth says that keeping both rows would fail now. It is set like Claim.Refusal.
	RefusesBoth bool `json:",omitempty"`
	// KeepingTakesBack is like Claim.TakesBack, for the side that the branch shows.
	KeepingTakesBack Size `json:",omitzero"`
	// Row is what people call the row.
	Row rowname.Name `json:",omitzero"`
}

// NamedRow is a row, with what people call it.
type NamedRow struct {
	RowKey
	Name rowname.Name
}

// MaySplit reports whether a claim is a transaction that conflicts in the cell's row, and edits other rows
// too. These could be applied without it.
func (c *OpenCell) MaySplit(x *Claim) bool {
	isEdit := func(o Operation) bool { return o.Call == nil && len(o.Key) > 0 }
	isElsewhere := func(o Operation) bool { return o.Table != c.Table || !slices.Equal(o.Key, c.Key) }
	return x.Waits && x.By != nil && x.Reason.Conflict() && len(c.Key) > 0 && !c.IsBetweenRows() &&
		(x.Parts > 0 || slices.ContainsFunc(x.Operations, isElsewhere)) &&
		!slices.ContainsFunc(x.Operations, func(o Operation) bool { return !isEdit(o) })
}

// IsBetweenRows reports whether different new rows compete for the cell's key, so that both could be kept.
func (c *OpenCell) IsBetweenRows() bool {
	creates := func(o Operation) bool {
		return o.Table == c.Table && slices.Equal(o.Key, c.Key) && (o.Code == table.Insert || o.Code == table.Put)
	}
	return c.Field == "" && len(c.Key) > 0 && c.Ours.Exists && slices.ContainsFunc(c.Others, func(x Claim) bool {
		return x.Exists && !reflect.DeepEqual(x.Fields, c.Ours.Fields) || !x.SawRow && slices.ContainsFunc(x.Operations, creates)
	})
}

// TakesValue reports whether a new value may resolve the cell. It would amend the waiting transactions, which
// must therefore be one person's, be no calls, keep the row and have their columns. Nor is it offered in
// place of an increment, if the other parts of its transaction would keep the old amount.
func (c *OpenCell) TakesValue() bool {
	isFixed := func(o Operation) bool {
		return o.Call != nil || o.Code == table.Del && o.Table == c.Table && slices.Equal(o.Key, c.Key)
	}
	addsHere := func(o Operation) bool {
		return o.Code == table.Incr && o.Table == c.Table && slices.Equal(o.Key, c.Key) &&
			slices.ContainsFunc(o.Fields, func(f value.Field) bool { return f.Name == c.Field })
	}
	authors := map[string]bool{}
	for _, x := range c.Others {
		if slices.ContainsFunc(x.Operations, isFixed) || x.Parts > 0 || x.Reason == object.ReasonNoColumn {
			return false
		}
		if x.Waits && len(x.Operations) > 1 && slices.ContainsFunc(x.Operations, addsHere) {
			return false
		}
		if x.Waits && x.By != nil {
			authors[x.By.Author.Name] = true
		}
	}
	return c.Field != "" && len(c.Key) > 0 && len(authors) < 2
}

// Fingerprint returns a text that changes whenever a value of the conflict does. It ignores who wrote the
// values.
func (c *OpenCell) Fingerprint() string {
	claims := append([]Claim{{Version: c.Ours}}, c.Others...)
	for i := range claims {
		claims[i] = claims[i].Content()
	}
	data, _ := json.Marshal(claims) // claims consist of strings, numbers and bytes
	return object.Sum(append(data, c.Field...)).String()
}

// Claim is an alternative in an open cell: a value that the branch does not show, or a transaction that it
// has not applied.
type Claim struct {
	Version // only By is set if Waits is true
	// Waits is true if this alternative is a waiting transaction, which must be applied as a whole or not at
	// all.
	Waits      bool
	Operations []Operation
	SawRow     bool `json:",omitempty"` // the transaction edits the cell's row, and does not create it
	// Applied lists the first few other rows that the same commit has changed, and whose changes the branch
	// has applied. HasMoreApplied is set if the list may be incomplete.
	Applied []RowKey `json:",omitempty"`
	// AppliedTitles has the title of each row in Applied whose key is hidden, and else "".
	AppliedTitles  []string `json:",omitempty"`
	HasMoreApplied bool     `json:",omitempty"`

	// Reason is why the transaction was left out, and Cause says so in whole sentences. Both are set only
	// while it waits.
	Reason object.Reason `json:",omitempty"`
	Cause  string        `json:",omitempty"`
	// Question is set if the transaction waits only because the branch has made a like change.
	Question *Question `json:",omitempty"`
	// Dependents lists the first of the DependentCount transactions that build on this one. They wait with
	// it, and are applied or discarded with it.
	Dependents     []Claim `json:",omitempty"`
	DependentCount uint64  `json:",omitempty"`
	// Parts is how many of these only hold its other rows, which were too many for one transaction.
	Parts uint64 `json:",omitempty"`

	// The remaining fields are set only by a listing that tries the choices.

	// Refusal is why choosing this alternative would fail now.
	Refusal string `json:",omitempty"`
	// IsOwn says that the user wrote it on this branch, which has since taken its origin's side.
	IsOwn bool `json:",omitempty"`
	// HasMoved says that its row has got another key, so that choosing it leaves the cell's row as it is.
	HasMoved bool `json:",omitempty"`
	// IsTried says that choosing it has been tried. The remaining fields are set only then.
	IsTried bool `json:",omitempty"`
	// TakesBack measures the transactions of the branch that would give way to it.
	TakesBack Size `json:",omitzero"`
	// AllDependents is like DependentCount, but also counts those that are listed with another transaction.
	AllDependents uint64 `json:",omitempty"`
	// Rest says what applying it without its rows in conflict would do, and RefusesRest that this would fail.
	Rest        *Split `json:",omitempty"`
	RefusesRest bool   `json:",omitempty"`
	// MayRunAgain says that it waits for a computed UPDATE, which can run on the rows that it has missed.
	MayRunAgain bool `json:",omitempty"`
}

// Content returns the claim without its origin, so that equal alternatives compare equal.
func (c Claim) Content() Claim {
	c.By = nil
	return Claim{Version: c.Version, Waits: c.Waits, Operations: c.Operations, DependentCount: c.DependentCount}
}

// Writer is the author of a cell's present value.
type Writer struct {
	Author      object.Identity
	Time        time.Time   // time that the author's batch states
	Transaction TxID        // zero if no transaction of the block declares a write to the cell
	Block       object.Hash // the block with the transaction; zero for the excluded transaction itself
	Commit      object.Hash `json:",omitzero"` // by which aergo log lists the transaction; zero if unknown
}

// ChangeName returns the name by which people know the writer's transaction, as in 3f2a9c1e.17.
func (w *Writer) ChangeName() string {
	return TxID{Batch: cmp.Or(w.Commit, w.Transaction.Batch), Index: w.Transaction.Index}.String()
}

// Version is the content of a cell on one side of a conflict.
type Version struct {
	// Known is false if only a hash of the content is available.
	Known  bool
	Exists bool          // whether the field or row exists
	Value  []byte        // value of the field, encoded
	Fields []value.Field // fields, if the cell is a whole row
	// Edited are the fields in which a row differs from the row that the other side has deleted. A field that
	// the edit has removed has the absent value.
	Edited []value.Field `json:",omitempty"`
	// Words is a description of Value in plain words. It is set if people cannot read the value itself, such
	// as a workbook or a chart.
	Words string `json:",omitempty"`
	// Delta says how Value is applied: added to a number (table.Incr), or appended to or removed from a list.
	// For a plain value it is table.Put.
	Delta table.Code
	By    *Writer // nil if the content was never written, or its writer was not searched for
}

// Versions returns the shown version of a cell, followed by the others.
func (c *OpenCell) Versions() []*Version {
	all := []*Version{&c.Ours}
	for i := range c.Others {
		all = append(all, &c.Others[i].Version)
	}
	return all
}

// FormDescriber puts a conflict about a tracked file's form into words, by editing c. The cell is a field of
// row, and load returns the content of a value that may be stored outside its row.
type FormDescriber func(c *OpenCell, row []byte, field string, load func(enc []byte) ([]byte, error))
