package shape

import (
	"aergo/repo"
	"aergo/repo/gather"
	"aergo/repo/object"
)

// Line is what became of a line that was submitted for itself.
type Line struct {
	Line         int          `json:"line"`  // from 1
	State        string       `json:"state"` // as of a batch, or unchanged
	Batch        *object.Hash `json:"batch"` // null if it is in none
	First        uint64       `json:"first"` // of its transactions there
	Transactions uint64       `json:"transactions"`
	Applied      uint64       `json:"applied"`
	Excluded     []Exclusion  `json:"excluded"`
	Block        *object.Hash `json:"block"`
	Height       uint64       `json:"height"`
	Changed      bool         `json:"changed"`
	Refusal      string       `json:"refusal"`
	IsLarge      bool         `json:"large,omitempty"` // it exceeds a threshold
}

// OfLine is the shape of what became of the line with a number.
func OfLine(number int, o gather.Outcome) Line {
	out := Line{
		Line: number, State: string(o.State), First: o.First, Transactions: o.Count, Applied: o.Applied, Excluded: OfExclusions(o.Excluded),
		Changed: o.Changed, Refusal: o.Refusal, IsLarge: o.IsLarge,
	}
	if b := o.Batch; b != nil {
		out.Batch, out.Block, out.Height = &b.Batch, Optional(b.Block), b.Height
	}
	return out
}

// BatchSummary is what the lines of one batch have in common.
type BatchSummary struct {
	Receipt    *PoolReceipt    `json:"receipt,omitempty"`
	Grown      []WidenedColumn `json:"grown,omitempty"`
	Exceptions []Exceptions    `json:"exceptions,omitempty"`
	Counters   []Counter       `json:"counters,omitempty"`
}

// OfBatchSummary is the shape of what the lines of a batch have in common.
func OfBatchSummary(s *repo.SubmittedLines) BatchSummary {
	whole := OfSubmittedLines(*s)
	return BatchSummary{whole.Receipt, whole.Grown, whole.Exceptions, whole.Counters}
}

// Lines is what became of lines that were submitted together, each for itself.
type Lines struct {
	Items []Line `json:"items"`
	Shared
}

// OfLines is the shape of the outcomes of one ticket.
func OfLines(all []gather.Outcome) Lines {
	var out Lines
	var batch *repo.SubmittedLines
	for i, o := range all {
		out.Items = append(out.Items, OfLine(i+1, o))
		if o.Batch != nil {
			batch = o.Batch
		}
	}

	if batch != nil {
		out.Shared = OfBatchSummary(batch)
	}
	return out
}
