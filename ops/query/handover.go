package query

import (
	"context"
	"fmt"
	"strings"

	"aergo/branch"
	"aergo/contract/link"
	"aergo/contract/rule"
	"aergo/internal/hint"
	"aergo/internal/lists"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// explainMissingRow extends missing, the error for a row that was not found, with a note on which other
// ledger may hold the row. It does so only if the table was split between ledgers. row is the row's state
// key.
func explainMissingRow(ctx context.Context, s Snapshot, tableID string, row []byte, missing error) error {
	schema, err := SchemaIn(ctx, s, tableID)
	if err != nil {
		return err
	}
	rules := rule.Of(tableID, schema)
	if rules == nil || len(rules.Handovers) == 0 {
		return missing
	}

	ledger, err := rules.FindRecipient(branch.NewOverlay(ctx, s.Ledger.Runtime, s.Tree), row)
	if err != nil {
		return err
	}
	if ledger == "" {
		parts := lists.Map(rules.Handovers, func(to rule.Handover) string { return to.Ledger + " has those with " + to.Describe(schema) })
		return hint.With(missing, "the table was split, so other ledgers may have more rows: "+strings.Join(parts, "; "))
	}

	where, err := describeLedger(ctx, s, ledger)
	if err != nil {
		return err
	}
	return hint.With(fmt.Errorf("%w: it has been %s %s", missing, rule.HasGone, where),
		fmt.Sprintf("run the same command in that ledger, or fetch a proven copy with aergo quote %s TABLE KEY", ledger))
}

// describeLedger returns the name of a link, with its address if it has one.
func describeLedger(ctx context.Context, s Snapshot, name string) (string, error) {
	row, _, err := s.Tree.Get(ctx, rowkey.RowFromEncoded(link.Table, rowkey.Append(nil, rowkey.Text(name))))
	enc, _ := table.Lookup(row, "address")
	if address, ok := value.AsText(enc); ok {
		return fmt.Sprintf("%s, at %s", name, address), err
	}
	return name, err
}
