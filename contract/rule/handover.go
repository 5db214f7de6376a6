package rule

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/contract/aergosql"
	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// HandedOver is the kind and the ID of the rule that keeps out the rows that have moved to other ledgers.
// Only a built-in function can add the rule to a table, and it can never be removed.
const HandedOver lang.RuleKind = table.HandedOverRule

// HasGone is part of the error message that refuses a change to a row that has moved to another ledger.
const HasGone = "handed over to"

const gonePrefix = string(byte(key.KindSystem)) + "gone"

// Handover describes the rows of a table that have moved to another ledger.
type Handover struct {
	Ledger    string
	Condition *aergosql.Check // selects the moved rows; names columns by ID
}

// NewHandover returns the handover of the rows that meet a condition. It fails as New does.
func NewHandover(t *relation.Table, ledger, condition string) (Handover, error) {
	r, err := newAsWritten(t, lang.Rule{Kind: lang.RuleCheck, Check: condition})
	if err != nil {
		return Handover{}, err
	}
	return Handover{Ledger: ledger, Condition: r.Check}, nil
}

// Matches reports whether a row meets the condition. The error is a *lang.Refusal if the condition cannot be
// evaluated.
func (h Handover) Matches(row *relation.Row) (bool, error) {
	return h.Condition.IsTrue(columnReader(row))
}

// Describe returns the handover's condition on rows as text, using the names that the columns have in s.
func (h Handover) Describe(s *table.Schema) string {
	return h.Condition.Renamed(s.NameOf)
}

// isByKey reports whether a row's key alone shows that the row was handed over. If not, a separate entry must
// record each moved row.
func (h Handover) isByKey(t *relation.Table) bool {
	return !slices.ContainsFunc(h.Condition.Columns(), func(id string) bool { return t.IndexOfID(id) < 0 || !t.InKey(t.IndexOfID(id)) })
}

// HandoverRule returns the HandedOver rule for the given handovers.
func HandoverRule(all []Handover) *Rule {
	r := &Rule{ID: string(HandedOver), Kind: HandedOver, Handovers: all}
	for _, h := range all {
		r.Columns = append(r.Columns, h.Condition.Columns()...)
	}
	slices.Sort(r.Columns)
	r.Columns = slices.Compact(r.Columns)
	return r
}

// encodeHandovers returns the encoded ledger and condition of each handover.
func encodeHandovers(all []Handover) (elements [][]byte) {
	for _, h := range all {
		condition := h.Condition.Renamed(func(id string) string { return id })
		elements = append(elements, value.AppendText(nil, h.Ledger), value.AppendText(nil, condition))
	}
	return elements
}

// parseHandovers decodes the output of encodeHandovers, and skips handovers whose condition does not compile.
func parseHandovers(elements [][]byte) (all []Handover) {
	for ; len(elements) >= 2; elements = elements[2:] {
		ledger, _ := value.AsText(elements[0])
		text, _ := value.AsText(elements[1])
		if condition, err := aergosql.CompileCheck(string(text)); err == nil {
			all = append(all, Handover{Ledger: string(ledger), Condition: condition})
		}
	}
	return all
}

func formatHandovers(all []Handover, s *table.Schema) string {
	parts := lists.Map(all, func(h Handover) string { return fmt.Sprintf("%s (%s)", h.Ledger, h.Describe(s)) })
	return HasGone + " " + strings.Join(parts, ", ")
}

func goneKey(row []byte) []byte {
	id := object.Sum(row)
	return append([]byte(gonePrefix), id[:]...)
}

// FindRecipient returns the ledger to which the row with the given state key has been handed over. It finds
// the ledger from a stored record of the row's handover, or from a handover whose condition on the key
// matches. It returns "" if neither exists.
func (s *Set) FindRecipient(view execution.Reader, row []byte) (string, error) {
	entry, isGone, err := view.Row(goneKey(row))
	if err != nil || isGone {
		return object.NewReader(entry).Text(len(entry)), err
	}

	_, _, tuple, err := key.Split(row)
	for _, to := range s.Handovers {
		if err != nil || !to.isByKey(s.Table) {
			continue
		}
		if takes, _ := to.Matches(&relation.Row{Table: s.Table, Tuple: tuple}); takes {
			return to.Ledger, nil
		}
	}
	return "", err
}

// declareGone calls add for the reads of the entry that records whether a row has been handed over.
func (s *Set) declareGone(row []byte, add func(execution.Access)) {
	if len(s.Handovers) > 0 {
		add(execution.Access{Key: goneKey(row), Part: execution.PartExistence, Mode: execution.Read})
		add(execution.Access{Key: goneKey(row), Part: execution.PartRow, Mode: execution.Read})
	}
}

// checkHandovers rejects a row that belongs to another ledger, and records a row that is being handed over.
func (h *checker) checkHandovers(before, after *Set, c *rowChange) error {
	if c.after == nil {
		isLeaving := before == nil || len(before.Handovers) < len(after.Handovers)
		if last := after.Handovers[len(after.Handovers)-1]; isLeaving && !last.isByKey(after.Table) {
			h.handedOver = append(h.handedOver, execution.Effect{Key: goneKey(c.key), Row: object.AppendText(nil, last.Ledger)})
		}
		return nil
	}

	if c.before == nil {
		entry, isGone, err := h.view.Row(goneKey(c.key))
		if err != nil {
			return err
		}
		if isGone {
			h.reportViolation(c, nil, "this row has been %s %s", HasGone, object.NewReader(entry).Text(len(entry)))
			return nil
		}
	}

	for _, to := range after.Handovers {
		takes, err := to.Matches(rowOf(after, c, c.after))
		switch refused, isRefused := errors.AsType[*lang.Refusal](err); {
		case isRefused:
			h.reportViolation(c, nil, "it cannot be told whether the row has been %s %s: %s", HasGone, to.Ledger, refused.Words)
		case err != nil:
			return err
		case takes:
			h.reportViolation(c, nil, "rows with %s have been %s %s", to.Describe(after.Schema), HasGone, to.Ledger)
		}
	}
	return nil
}
