package explain

import (
	"context"
	"slices"

	"aergo/ops/exchange"
	"aergo/ops/query"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/value"
)

// If one side deletes a row and the other edits it, the open cell is the row's existence. To decide such a
// conflict, users need to see the edit. The conflict records do not include it, so this file finds it in the
// history.

// setEdited handles a conflict in which one side has deleted a row. For each side that keeps the row, it sets
// Version.Edited to the fields that this side has edited.
func (d *describer) setEdited(ctx context.Context, o *OpenRecord, c *exchange.OpenCell) error {
	if o.Field != cellmerge.Existence || d.earlier.ID != d.at.ID { // a decision gives up the whole row
		return nil
	}
	versions := c.Versions()
	at := slices.IndexFunc(versions, func(v *Version) bool { return v.Known && !v.Exists })
	if at < 0 {
		return nil
	}
	var deleted []byte
	var err error
	if by := versions[at].By; by != nil {
		deleted, err = d.readSeenRow(ctx, by.Transaction, o.Row)
	}
	if ignoreMissing(err) != nil {
		return err
	}

	for _, v := range versions {
		if v.Exists && deleted != nil {
			v.Edited = changedFields(table.FieldList(deleted), v.Fields)
		}
		if v.Exists && v.Edited == nil {
			if v.Edited, err = d.fieldsWrittenBy(ctx, v, o.Row); ignoreMissing(err) != nil {
				return err
			}
		}
	}
	return nil
}

// changedFields returns the fields of now that differ from before. A removed field is returned with the
// absent value.
func changedFields(before, now []value.Field) (out []value.Field) {
	for _, f := range query.FieldDifferences(before, now) {
		if f.New == nil {
			f.New = value.AppendAbsent(nil)
		}
		out = append(out, value.Field{Name: f.Name, Enc: f.New})
	}
	return out
}

// fieldsWrittenBy returns the fields of the row version v that the transaction which wrote v mentions in its
// operations. This covers only the newest edit of the row, but it also works in a shallow clone that lacks
// the state in which the row was deleted.
func (d *describer) fieldsWrittenBy(ctx context.Context, v *Version, row string) ([]value.Field, error) {
	if v.By == nil {
		return nil, nil
	}
	ops, _, err := d.read.Read(ctx, v.By.Transaction)
	isUnnamed := func(f value.Field) bool {
		return !slices.ContainsFunc(ops, func(op table.Op) bool { return string(op.Key) == row && argOf(&op, f.Name) != nil })
	}
	return slices.DeleteFunc(slices.Clone(v.Fields), isUnnamed), err
}
