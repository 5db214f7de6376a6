package shape

import (
	"cmp"
	"encoding/json"
	"time"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/value"
)

// Exclusion is an excluded transaction.
type Exclusion struct {
	Transaction string          `json:"tx"`
	Reason      string          `json:"reason"`
	Table       string          `json:"table"`
	Key         json.RawMessage `json:"key"`
	Field       string          `json:"field"`
	Op          uint64          `json:"op"`
	Block       *object.Hash    `json:"block,omitempty"`
	Words       string          `json:"words,omitempty"`   // the message of the resolver that excluded the transaction
	Partial     bool            `json:"partial,omitempty"` // only the conflicting cell was excluded
	Decided     bool            `json:"decided,omitempty"` // none of the transaction's cells is still open
	// OtherFields are further fields of the row that have unresolved conflicts.
	OtherFields []string `json:"other_fields,omitempty"`
}

// OfExclusions returns the JSON form of exclusions.
func OfExclusions(list []repo.Exclusion) []Exclusion { return mapSlice(list, ofExclusion) }

func ofExclusion(x repo.Exclusion) Exclusion {
	return Exclusion{
		Transaction: TxID(x.Transaction), Reason: x.Reason.String(), Table: x.Table, Key: Key(x.Key), Field: x.Field, Op: x.Op,
		Block: Optional(x.Block), Words: x.Words, Partial: x.Partial, Decided: x.Decided, OtherFields: x.OtherFields,
	}
}

// Operation is one operation, as aergo apply reads it.
type Operation struct {
	Op     string            `json:"op"`
	Table  string            `json:"table"`
	Key    json.RawMessage   `json:"key"` // null if it is the table's schema
	Fields json.RawMessage   `json:"fields,omitempty"`
	Unset  []string          `json:"unset,omitempty"`
	Create bool              `json:"create,omitempty"`
	Exact  bool              `json:"exact,omitempty"`
	Force  bool              `json:"force,omitempty"`
	Call   string            `json:"call,omitempty"` // CONTRACT.FUNCTION, of a transaction that is a call
	Args   []json.RawMessage `json:"args,omitempty"`
}

// Side is the content of a cell on one side of a conflict. The field Is determines the content of Value: the
// field's value, the row's fields, or the amount that is added or removed. Value is null if Is is "absent" or
// "unknown".
type Side struct {
	Is          string          `json:"is"` // value, row, absent, unknown, incr, append or remove
	Value       json.RawMessage `json:"value"`
	Edited      json.RawMessage `json:"edited,omitempty"` // fields of a row that the other side has deleted; null if removed
	Author      string          `json:"author"`           // empty if no transaction wrote the cell
	AuthorKey   string          `json:"author_key"`
	Time        *time.Time      `json:"time"`
	Transaction string          `json:"tx"`
	Block       *object.Hash    `json:"block,omitempty"`
	Commit      object.Hash     `json:"commit,omitzero"` // by which aergo log lists the transaction
}

// Cell is a field, or a row as a whole, in which a transaction and a branch disagree.
type Cell struct {
	Op     int             `json:"op"`
	Table  string          `json:"table"`
	Key    json.RawMessage `json:"key"`
	Field  string          `json:"field"` // empty for the row as a whole
	Reason string          `json:"reason"`
	Rule   string          `json:"rule"` // the reason, as a sentence
	Base   Side            `json:"base"`
	Ours   Side            `json:"ours"`
	Theirs Side            `json:"theirs"`
}

// Dispute explains why a transaction is excluded.
type Dispute struct {
	Exclusion
	Rule   string    `json:"rule"` // the reason, as a sentence
	Height uint64    `json:"height"`
	Time   time.Time `json:"time"` // time of the block
	Cells  []Cell    `json:"cells"`
}

// DisputeDetails is an excluded transaction with its conflict, as "aergo excluded list -v" prints it.
type DisputeDetails struct {
	Dispute
	Author     string      `json:"author"`
	AuthorKey  string      `json:"author_key"`
	Written    time.Time   `json:"written"`
	Message    string      `json:"message"`
	Operations []Operation `json:"operations"`
}

// OfOperations returns the JSON form of operations.
func OfOperations(ops []repo.Operation) []Operation { return mapSlice(ops, ofOperation) }

func ofOperation(o repo.Operation) Operation {
	if c := o.Call; c != nil {
		return Operation{
			Op: "call", Key: Key(nil), Fields: json.RawMessage("null"), Call: c.Contract + "." + c.Function, Args: mapSlice(c.Args, Value),
		}
	}

	out := Operation{
		Op: o.Code.String(), Table: o.Table, Key: Key(o.Key),
		Create: o.Flags&table.Create != 0, Exact: o.Flags&table.Exact != 0, Force: o.Flags&table.Force != 0,
	}
	var fields []value.Field
	for _, f := range o.Fields {
		if value.Absent(f.Enc) {
			out.Unset = append(out.Unset, f.Name)
			continue
		}
		fields = append(fields, f)
	}
	if o.Code != table.Del {
		out.Fields = value.AppendJSONObject(nil, fields)
	}
	return out
}

func ofSide(v repo.Version, field string) Side {
	out := Side{Is: "value", Value: json.RawMessage("null")}
	switch {
	case !v.Known:
		out.Is = "unknown"
	case !v.Exists:
		out.Is = "absent"
	case field == "":
		out.Is, out.Value = "row", value.AppendJSONObject(nil, v.Fields)
	default:
		out.Value = Value(v.Value)
	}
	if v.Known && v.Exists && v.Delta != table.Put {
		out.Is = v.Delta.String()
	}
	if len(v.Edited) > 0 {
		out.Edited = value.AppendJSONObject(nil, v.Edited)
	}
	if w := v.By; w != nil {
		out.Author, out.AuthorKey, out.Time, out.Block = w.Author.Name, PublicKey(w.Author), &w.Time, Optional(w.Block)
		if w.Transaction != (repo.TxID{}) {
			out.Transaction, out.Commit = TxID(w.Transaction), w.Commit
		}
	}
	return out
}

// OfConflict returns the JSON form of a conflict.
func OfConflict(c repo.Conflict) Dispute {
	out := Dispute{
		Exclusion: ofExclusion(c.Exclusion), Rule: Rule(c.Reason), Height: c.Height, Time: c.Decided, Cells: []Cell{},
	}
	for _, x := range c.Cells {
		out.Cells = append(out.Cells, Cell{
			Op: x.Op, Table: x.Table, Key: Key(x.Key), Field: x.Field, Reason: x.Reason.String(), Rule: Rule(x.Reason),
			Base: ofSide(x.Base, x.Field), Ours: ofSide(x.Ours, x.Field), Theirs: ofSide(x.Theirs, x.Field),
		})
	}
	return out
}

// Rule returns a readable explanation of the reason for an exclusion.
func Rule(r object.Reason) string { return cmp.Or(ruleByReason[r], r.String()) }

// ruleByReason has the sentence for each reason.
var ruleByReason = map[object.Reason]string{
	object.ReasonFieldChanged: "both sides changed this field",
	object.ReasonRowGone:      "the row was deleted on this branch",
	object.ReasonRowExists:    "both sides added a row with this key",
	object.ReasonRowChanged:   "the row was changed on this branch",
	object.ReasonRowMissing:   "the row to update does not exist",
	object.ReasonType:         "the value or the operation does not match the column's type",
	object.ReasonNoColumn:     "the table has no such column",
	object.ReasonLimit:        "the row would exceed the size limit",
	object.ReasonOurs:         "it conflicted, and the merge kept the target's value",
	object.ReasonSuperseded:   "it conflicted, and the merge applied its values as a new change",
	object.ReasonInherited:    "it was already in conflict on the source branch",
	object.ReasonMalformed:    "the change cannot be read",
	object.ReasonBadKey:       "the row's key does not match the table's key columns",
	object.ReasonResolver:     "the branch's merge logic rejected it",
	object.ReasonRevoked:      "its author's key is revoked",
	object.ReasonRule:         "it would break a rule of the table",
	object.ReasonContract:     "the contract refused the call",
	object.ReasonDependent:    "it builds on a change that was left out",
	object.ReasonHeld:         "the merge held it back",
}

// Fate says whether one branch has applied, excluded or dropped a transaction.
type Fate struct {
	Branch  string      `json:"branch"`
	Verdict string      `json:"verdict"`
	Block   object.Hash `json:"block"`
	Height  uint64      `json:"height"`
	Reason  *Exclusion  `json:"reason,omitempty"`
	Time    time.Time   `json:"time"`
	Order   *Order      `json:"order,omitempty"`
	// Promised is set if the transaction was submitted to the branch. It is the verdict that the receipt for
	// that submission stated.
	Promised *ReceiptVerdict `json:"promised,omitempty"`
	// Conflict is set if the transaction is excluded, or was excluded before it was dropped or replayed.
	Conflict *Dispute `json:"conflict,omitempty"`
	// Settled is set if the transaction's conflicts have since been resolved.
	Settled *Settlement `json:"settled,omitempty"`
	// Call is set if the transaction is an applied call.
	Call *CallOutcome `json:"call,omitempty"`
	// Cause says in words why the transaction waits, if it does.
	Cause string `json:"cause,omitempty"`
}

// Settlement is the block that resolved a transaction's last conflict.
type Settlement struct {
	Block  object.Hash `json:"block"`
	Height uint64      `json:"height"`
	Time   time.Time   `json:"time"`
	By     string      `json:"by"`
}

// ReceiptVerdict is the verdict on a transaction in the receipt of its submission, before it was in a block.
type ReceiptVerdict struct {
	Verdict string      `json:"verdict"`
	Reason  string      `json:"reason,omitempty"`
	Receipt object.Hash `json:"receipt"`
	Time    time.Time   `json:"time"`
}

// Story describes a transaction and its verdict on every branch.
type Story struct {
	Transaction string      `json:"tx"`
	Author      string      `json:"author"`
	Batch       object.Hash `json:"batch"`
	Message     string      `json:"message"`
	Branches    []Fate      `json:"branches"`
	AuthorKey   string      `json:"author_key"`
	Written     time.Time   `json:"written"`
	Operations  []Operation `json:"operations"`
}

// OfStory returns the JSON form of s, which describes a transaction and its verdict on every branch.
func OfStory(s repo.Story) Story {
	out := Story{
		Transaction: TxID(s.Transaction), Author: s.Author.Name, Batch: s.Transaction.Batch, Message: s.Message, Branches: []Fate{},
		AuthorKey: PublicKey(s.Author), Written: s.Batch.Time, Operations: OfOperations(s.Operations),
	}
	for _, f := range s.Fates {
		j := Fate{Branch: string(f.Branch), Verdict: f.Verdict.String(), Block: f.Block, Height: f.Height, Time: f.Time, Call: ofCallOutcome(f)}
		j.Cause = f.Cause
		if f.Reason != nil {
			j.Reason = new(ofExclusion(*f.Reason))
		}
		if f.Order != nil {
			j.Order = new(OfOrder(*f.Order))
		}
		if p := f.Promised; p != nil {
			j.Promised = &ReceiptVerdict{Verdict: p.Verdict.String(), Receipt: p.Receipt, Time: p.Time}
			if p.Reason != nil {
				j.Promised.Reason = p.Reason.Reason.String()
			}
		}
		if f.Conflict != nil {
			j.Conflict = new(OfConflict(*f.Conflict))
		}
		if x := f.Settled; x != nil {
			j.Settled = &Settlement{x.Block, x.Height, x.Time, x.By.Name}
		}
		out.Branches = append(out.Branches, j)
	}
	return out
}

// OfDisputeDetails returns the JSON form of a conflict, with the transaction's author, message and
// operations.
func OfDisputeDetails(c repo.Conflict) DisputeDetails {
	return DisputeDetails{
		Dispute: OfConflict(c), Author: c.Author.Name, AuthorKey: PublicKey(c.Author), Written: c.Written, Message: c.Message,
		Operations: OfOperations(c.Operations),
	}
}
