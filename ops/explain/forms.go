package explain

import (
	"context"

	"aergo/format/form"
	"aergo/ops/exchange"
	"aergo/ops/query"
	"aergo/table/value"
)

// describeFormCell handles a conflict about the formatting or other non-table parts of a tracked file (see
// package form). It adds readable descriptions to the cell's versions, and the location of the conflict in
// the file. It ignores cells outside the table of tracked files.
func (d *describer) describeFormCell(ctx context.Context, o *OpenRecord, c *exchange.OpenCell) {
	if c.Table != query.TrackedFilesTable {
		return
	}
	whole := func(enc []byte) ([]byte, error) { return value.Whole(ctx, d.ledger.Objects, enc) }
	if f, err := form.FromRow(o.Fields, whole); err == nil {
		if at := f.Locate(c.Key[0].String(), o.Field); at != "" {
			c.Summary = "location in the file: " + at
		}
	}
	for _, v := range versionsOf(c) {
		enc, err := whole(v.Value)
		if words, ok := form.Describe(o.Field, enc); ok && err == nil { // a partial clone may lack the value
			v.Words = words
		}
	}
}
