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
	Key    []rowkey.Component // none with define
	Fields []value.Field      // by name; an absent value removes the field
	// Call is the call of a contract that the transaction is; then there is nothing else.
	Call *table.Call `json:",omitempty"`
}

// maxShownBytes bounds the arguments of type bytes that CallText writes out.
const maxShownBytes = 256

// CallText returns the call as somebody would type it, with long byte strings replaced by their length.
func (o *Operation) CallText() string {
	text := []byte("call " + o.Call.Contract + "." + o.Call.Function)
	for _, a := range o.Call.Args {
		if data, ok := value.AsBytes(a); ok && len(data) > maxShownBytes { // such as a proof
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
	Block       object.Hash // the target's head afterwards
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
	Forced      uint64 // transactions that a merge in mode theirs applied in spite of a conflict; Excluded has the others
	// Again counts, of all these, the transactions that an earlier merge excluded here, and that apply
	// now, since the source has decided their conflicts.
	Again uint64
	// Open counts the transactions with undecided conflicts on the target after the merge, as far as
	// that is cheap to find. It is 0 on a dry run, and if the merge excluded nothing.
	Open uint64
	// Overruled are the transactions that the source has applied and that earlier merges excluded on the
	// target, the oldest first, unless somebody has decided them since. They are not counted in Already.
	// Of a cherry-pick they are the requested transactions that are excluded here.
	Overruled []Exclusion
	// Needs are the transactions that a conflicting cherry-pick builds on and does not include.
	Needs []Need
	// Doubled are rows that the merge has brought, though the target has them under keys that are written
	// differently: the first few.
	Doubled []RowKey
	// Incoming lists the transactions that the merge brings, in the order in which it decides them, if the
	// request asks for that. The list is bounded, and Unlisted counts the transactions after its end.
	Incoming []IncomingRun `json:",omitempty"`
	Unlisted uint64        `json:",omitempty"`

	// The rest is set from edition 2 on.

	// Cells are the first of the cells that are open afterwards, of those that the merge opens or brings, and
	// those of Overruled. CellCount counts them all.
	Cells     []OpenCell
	CellCount uint64
	// GivenUp are the cells that a drop, a replay or a chosen side has decided, each with what was given up.
	GivenUp []OpenCell
	// TakenBack are the transactions that the target had, and that somebody has given up. Staying are such
	// ones that cannot be taken back.
	TakenBack, Staying []Claim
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

// Exclusion is a transaction that a merge excluded, and the reason.
type Exclusion struct {
	Transaction TxID
	Reason      object.Reason
	Op          uint64
	Table       string
	Key         []rowkey.Component // empty if no row is in conflict
	Field       string
	Block       object.Hash // the block that excluded it first, if it is not the one asked about
	Words       string      // the message of the resolver, if it excluded the transaction
	// OtherFields are the further fields of the row that are open for the transaction, if they have no
	// Exclusion of their own.
	OtherFields []string `json:",omitempty"`
	// Partial says that only the write to this cell was excluded, and the rest of the transaction applies.
	Partial bool
	// Decided says that the conflict is over: somebody has edited the cell since, or confirmed its
	// value. Its JSON name differs because a Conflict, which embeds this type, uses the name Decided.
	Decided bool `json:"Settled"`
}

// ExclusionOf decodes an exclusion as a block records it.
func ExclusionOf(batch object.Hash, x object.Exclusion) Exclusion {
	out := Exclusion{Transaction: TxID{batch, x.Index}, Reason: x.Reason, Op: x.Op, Field: x.Field, Block: x.Block}
	if _, name, tuple, err := rowkey.Split(x.Key); err == nil {
		out.Table = name
		out.Key, _ = rowkey.Decode(tuple)
	}
	if x.Reason.HasWords() {
		out.Words = string(x.Found)
	}
	return out
}

// ByCell returns an exclusion for each cell in open, the undecided cells of the transaction, and x itself if
// there are none. A transaction that was excluded as a whole has one exclusion, for the cell of x, until that
// cell is decided. A new rule is in dispute itself, and x names a row that breaks it.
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

// otherFields returns the fields that are open beside the field of open[i], in the same row.
func otherFields(open []branch.Dispute, i int) (fields []string) {
	for j := range open {
		if j != i && open[i].Field != "" && open[j].Field != "" && bytes.Equal(open[j].Key, open[i].Key) {
			fields = append(fields, open[j].Field)
		}
	}
	return fields
}

// Need is a transaction on which another one builds: it created the row, or wrote the field,
// that the author of the other one had seen.
type Need struct {
	Transaction TxID // the one that builds on On
	On          TxID
	Author      object.Identity // of On
	Message     string          // of On's batch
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
		return tableName // no row has such a key
	}
	return string(k)
}

// TimeOf converts the time of a block or a batch, in milliseconds since 1970.
func TimeOf(millis uint64) time.Time { return time.UnixMilli(int64(min(millis, 1<<53))).UTC() }
