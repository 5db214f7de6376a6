package exchange

import (
	"slices"

	"aergo/repo/words"
)

// WorkbookConflict lists what a merged workbook has that does not agree with all sides. No change waits for
// it: it ends when somebody corrects or accepts the workbook, and commits that.
type WorkbookConflict struct {
	Path     string   `json:"path"`
	Formulas []string `json:"formulas,omitempty"` // addresses, such as Totals!A1
	Parts    []string `json:"parts,omitempty"`    // anything else, in words
}

// Subject names what is in conflict. It is empty if nothing is.
func (c WorkbookConflict) Subject() string {
	const maxNames = 10
	text := words.Some(slices.Concat(c.Formulas, c.Parts), maxNames)
	if len(c.Formulas) > 0 {
		return "the formulas of " + text
	}
	return text
}

func (c WorkbookConflict) String() string { return c.Path + ": conflict in " + c.Subject() }
