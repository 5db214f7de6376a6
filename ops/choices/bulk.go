package choices

import (
	"strings"

	"aergo/internal/lists"
	"aergo/ops/exchange"
	"aergo/ops/resolve"
)

// LongList is the number of conflicts from which a list begins with their counts by table and column.
const LongList = 11

// Total returns the sum of some counts.
func Total(counts []exchange.ConflictCount) (n uint64) {
	return lists.Sum(counts, func(c exchange.ConflictCount) uint64 { return c.Count })
}

// DescribeBulk says the size of a choice for many conflicts, as in "discards 300 values".
func DescribeBulk(d *resolve.BulkDecision) string {
	if d.Split != nil {
		return DescribeSplit("the waiting", d.Split)
	}
	var lost []string
	if d.Values > 0 {
		lost = append(lost, count(d.Values, "value"))
	}
	if !d.Discarded.IsZero() {
		lost = append(lost, d.Discarded.String())
	}
	if lost == nil && d.Applied.IsZero() {
		lost = []string{"nothing"}
	}
	moved := ""
	if d.Moved > 0 {
		moved = "new keys to " + count(d.Moved, "row")
	}
	return sentence([2]string{"applies", d.Applied.String()}, [2]string{"gives", moved},
		[2]string{"discards", strings.Join(lost, " and ")}, [2]string{"takes back", d.TakenBack.String()})
}

// BulkCommand returns the command line that makes one choice for the conflicts that c counts.
func BulkCommand(c exchange.ConflictCount, option string) string {
	switch {
	case c.Table == "":
		return "aergo resolve --all " + option
	case c.IsSchema:
		option = "--schema " + option
	case strings.HasPrefix(c.Column, "-"):
		option = quote("--column="+c.Column) + " " + option
	case c.Column != "":
		option = "--column " + quote(c.Column) + " " + option
	}
	if strings.HasPrefix(c.Table, "-") {
		return "aergo resolve " + option + " -- " + quote(c.Table)
	}
	return "aergo resolve " + quote(c.Table) + " " + option
}

// minPile is the number of conflicts in one column of times from which a rule is offered.
const minPile = 3

// LacksRule reports whether conflicts pile up in a column of times that has no rule.
func LacksRule(c exchange.ConflictCount) bool {
	return c.HoldsTimes && c.Rule == "" && c.Count >= minPile
}

// RuleCommand returns the command line that lets the later time win in a column.
func RuleCommand(c exchange.ConflictCount) string {
	return "aergo schema " + quote(c.Table) + " --on-conflict " + quote(c.Column+"=max")
}
