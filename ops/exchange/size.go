package exchange

import (
	"strings"

	"aergo/repo/words"
)

// Size measures some transactions.
type Size struct {
	Changes uint64 `json:"changes,omitempty"`
	Rows    uint64 `json:"rows,omitempty"`  // that these changes write
	Later   uint64 `json:"later,omitempty"` // further changes that build on them
}

// SizeOf measures the transactions of some claims, with their dependents.
func SizeOf(claims ...Claim) (s Size) {
	rows := map[string]bool{}
	for i := range claims {
		s.Changes++
		s.Later += max(claims[i].DependentCount, claims[i].AllDependents) - claims[i].Parts
		s.Rows += claims[i].Parts
		for _, op := range claims[i].Operations {
			if len(op.Key) > 0 {
				rows[RowLabel(op.Table, op.Key)] = true
			}
		}
	}
	s.Rows += uint64(len(rows))
	return s
}

// IsZero reports whether s measures nothing.
func (s Size) IsZero() bool { return s == Size{} }

// String returns words such as "100 rows and 25 later changes".
func (s Size) String() string {
	var parts []string
	switch changes, rows := words.Count(int64(s.Changes), "change", ""), words.Count(int64(s.Rows), "row", ""); {
	case s.Rows > 1 && s.Changes == 1:
		parts = append(parts, rows)
	case s.Rows > 1:
		parts = append(parts, rows+" in "+changes)
	case s.Changes > 0:
		parts = append(parts, changes)
	}
	if s.Later > 0 {
		parts = append(parts, words.Count(int64(s.Later), "later change", ""))
	}
	return strings.Join(parts, " and ")
}

// Split describes waiting transactions that are applied without their rows in conflict.
type Split struct {
	Applied Size
	// Transactions counts those that have lost a part. Discarded counts the later changes of which nothing
	// is left, and Waiting those that conflict elsewhere, and so keep waiting.
	Transactions, Discarded, Waiting uint64
	// Left lists the first of the LeftCount rows that stay as they are.
	Left      []NamedRow
	LeftCount uint64
	// Totals has what the split adds to each amount that it applies in some rows and leaves in others, as in
	// "acc.bal by 10". A transfer that was whole would have added nothing.
	Totals []string `json:",omitempty"`
}
