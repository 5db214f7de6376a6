package exchange

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// TxID names a transaction by its batch and its index in the batch.
type TxID struct {
	Batch object.Hash
	Index uint64
}

func (t TxID) String() string { return fmt.Sprintf("%s.%d", t.Batch.Short(), t.Index) }

// Compare orders transactions by batch, and within a batch by index.
func (t TxID) Compare(u TxID) int {
	return cmp.Or(bytes.Compare(t.Batch[:], u.Batch[:]), cmp.Compare(t.Index, u.Index))
}

// Operation is one operation of a transaction, decoded.
type Operation struct {
	Code   table.Code
	Flags  table.Flags
	Table  string
	Key    []rowkey.Component // empty if Code is table.Define
	Fields []value.Field      // sorted by name; an absent value removes the field
	// Call is set if the transaction is a contract call. The other fields are then empty.
	Call *table.Call `json:",omitempty"`
}

// maxShownBytes is the length of the longest byte string that CallText prints in full.
const maxShownBytes = 256

// CallText returns the call as a user would type it, with long byte strings replaced by their length.
func (o *Operation) CallText() string {
	text := []byte("call " + o.Call.Contract + "." + o.Call.Function)
	for _, a := range o.Call.Args {
		if data, ok := value.AsBytes(a); ok && len(data) > maxShownBytes { // for example, a proof
			text = fmt.Appendf(text, " (%d bytes)", len(data))
			continue
		}
		text = value.AppendPlain(append(text, ' '), a)
	}
	return string(text)
}

// MergeResult is the result of a merge.
type MergeResult struct {
	Target      ref.Name
	Source      object.Hash
	Bases       []object.Hash
	Block       object.Hash // the target's head after the merge
	StandsFor   object.Hash `json:",omitzero"` // the commit that a history shows in place of Block, or zero
	Height      uint64
	UpToDate    bool
	FastForward bool
	DryRun      bool
	Applied     uint64
	Noop        uint64
	Resolved    uint64
	Excluded    []Exclusion
	Inherited   uint64
	Dropped     uint64
	Already     uint64
	Forced      uint64 // conflicting transactions applied by mode theirs; the other conflicts are in Excluded
	// Rows counts the rows that the merge has changed in the target. It is nil if that would be costly.
	Rows *RowCounts `json:",omitempty"`
	// Again is how many of the transactions in the counts above had been excluded on the target by an earlier
	// merge. This merge applies them because their conflicts have been resolved on the source.
	Again uint64
	// Open counts the transactions with undecided conflicts on the target after the merge, as far as
	// that is cheap to find. It is 0 on a dry run, and if the merge excluded nothing.
	Open uint64
	// Overruled lists, oldest first, the transactions that the source has applied, that earlier merges
	// excluded on the target, and that are still undecided. They are not counted in Already. For a
	// cherry-pick it lists the requested transactions that are excluded on the target.
	Overruled []Exclusion
	// Needs is set if a cherry-pick conflicts. It lists the transactions that the picked transactions build
	// on, but that were not picked themselves.
	Needs []Need
	// Doubled lists the first few rows that the merge has added although the target already has them under a
	// different spelling of the key.
	Doubled []RowKey
	// Incoming lists the transactions that the merge brings, in the order in which it decides them, if the
	// request asks for that. The list is bounded, and Unlisted counts the transactions after its end.
	Incoming []IncomingRun `json:",omitempty"`
	Unlisted uint64        `json:",omitempty"`

	// Cells lists the first few cells with unresolved conflicts after the merge. It covers the conflicts that
	// the merge created or brought from the source, and the conflicts of the transactions in Overruled.
	// CellCount is their total number.
	Cells     []OpenCell
	CellCount uint64
	// Workbooks lists the conflicts in workbooks that the merge has created, or brought from the source.
	Workbooks []WorkbookConflict `json:",omitempty"`
	// ChangedAnswers lists the first few calls whose answer or events in the merge differ from the source's.
	ChangedAnswers []TxID     `json:",omitempty"`
	Backfills      []Backfill `json:",omitempty"`
	// Settled lists the columns in which a rule has ended conflicts.
	Settled []Settlement `json:",omitempty"`
	// Counts sums up the target's conflicts. It is for callers that print the result, and no merge sets it.
	Counts []ConflictCount `json:"-"`
	// GivenUp lists the cells whose conflicts were resolved by dropping a transaction, by replaying a
	// transaction or by choosing a side. Each cell has the values that lost.
	GivenUp []OpenCell
	// TakenBack lists the transactions that the target had and that the merge has undone, because a user has
	// rejected them in resolving a conflict. Staying lists the transactions that were rejected but cannot be
	// undone.
	TakenBack, Staying []Claim
	// Suspended lists the transactions that the target had applied, and that now wait for a decision.
	Suspended []Claim `json:",omitempty"`
}

// RowCounts says how the tables of two states differ.
type RowCounts struct {
	Added, Changed, Removed uint64
	HasColumns              bool // a schema differs
}

// IncomingRun is a run of consecutive transactions of one batch that a merge brings with the same verdict.
type IncomingRun struct {
	First   TxID
	Count   uint64
	Verdict object.Verdict
	Author  object.Identity
	Message string // of the batch
}

// RowKey names a row.
type RowKey struct {
	Table string
	Key   []rowkey.Component
}

// RowList names some rows.
type RowList struct{ Keys []RowKey }

// Exclusion is a transaction that a merge excluded, and the reason.
type Exclusion struct {
	Transaction TxID
	Reason      object.Reason
	Op          uint64
	Table       string
	Key         []rowkey.Component // empty if no row is in conflict
	Field       string
	Block       object.Hash // the block that first excluded the transaction, unless that is the queried block
	Words       string      // the message of the resolver, if it excluded the transaction
	// OtherFields lists the other fields of the row in which the same transaction has an unresolved conflict,
	// and for which no separate Exclusion is reported.
	OtherFields []string `json:",omitempty"`
	// Partial says that only the write to this cell was excluded, and the rest of the transaction applies.
	Partial bool
	// Decided is true if the conflict is resolved: a user has since edited the cell or confirmed its value.
	// Its JSON name differs because Conflict, which embeds this type, has a field named Decided.
	Decided bool `json:"Settled"`
}

// ExclusionOf decodes an exclusion as a block records it.
func ExclusionOf(batch object.Hash, x object.Exclusion) Exclusion {
	out := Exclusion{Transaction: TxID{batch, x.Index}, Reason: x.Reason, Op: x.Op, Field: x.Field, Block: x.Block}
	out.Table, out.Key, _ = rowkey.Parse(x.Key) // some exclusions have no row
	if x.Reason.HasWords() {
		out.Words = string(x.Found)
	}
	return out
}

// ByCell splits x into one exclusion for each element of open, which lists the transaction's cells with
// unresolved conflicts. It returns x alone if open is empty.
//
// There are two cases in which x is not split. One is a transaction that was excluded as a whole, while the
// cell that x names is still unresolved. The other is a conflict about a new rule, where x names a row that
// breaks the rule.
func (x Exclusion) ByCell(open []branch.Dispute) []Exclusion {
	isOfRow := func(d branch.Dispute) bool { return len(d.Key) > 0 && rowkey.Kind(d.Key[0]) == rowkey.KindRow }
	if len(open) == 0 || x.Reason == object.ReasonRule && !slices.ContainsFunc(open, isOfRow) {
		x.Decided = x.Decided && len(open) == 0
		return []Exclusion{x}
	}
	out := make([]Exclusion, len(open))
	for i := range open {
		out[i] = x
		out[i].Decided, out[i].Field = false, open[i].Field
		if _, name, tuple, err := rowkey.Split(open[i].Key); err == nil {
			out[i].Table = name
			out[i].Key, _ = rowkey.Decode(tuple)
		}
		same := x.Field == out[i].Field && RowLabel(x.Table, x.Key) == RowLabel(out[i].Table, out[i].Key)
		if !same && out[i].Field != "" && x.Reason != object.ReasonInherited {
			out[i].Reason = object.ReasonFieldChanged
		}
		if same && !x.Partial {
			out[i].OtherFields = otherFields(open, i)
			return out[i : i+1]
		}
	}
	return out
}

// otherFields returns the other fields that are in conflict in the same row as open[i].
func otherFields(open []branch.Dispute, i int) (fields []string) {
	for j := range open {
		if j != i && open[i].Field != "" && open[j].Field != "" && bytes.Equal(open[j].Key, open[i].Key) {
			fields = append(fields, open[j].Field)
		}
	}
	return fields
}

// Need records that Transaction depends on the transaction On, which created the row or wrote the field that
// Transaction's author saw.
type Need struct {
	Transaction TxID // the dependent transaction
	On          TxID
	Author      object.Identity // author of On
	Message     string          // message of On's batch
	Table       string
	Key         []rowkey.Component
	Field       string // empty if On created the row
}

// RowLabel returns a string that differs between any two rows. It is not for display.
func RowLabel(tableName string, comps []rowkey.Component) string {
	if len(comps) == 0 {
		return tableName
	}
	k, err := rowkey.Row(tableName, comps...)
	if err != nil {
		return tableName // the key is invalid, so no row has it
	}
	return string(k)
}

// TimeOf converts the time of a block or a batch, in milliseconds since 1970.
func TimeOf(millis uint64) time.Time { return time.UnixMilli(int64(min(millis, 1<<53))).UTC() }

// Commit returns the hash by which a history lists the target's head.
func (m *MergeResult) Commit() object.Hash { return cmp.Or(m.StandsFor, m.Block) }
