package cellwise

import (
	"bytes"
	"slices"

	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/operation"
	"aergo/table/value"
)

// A refused transaction is retried by merging its rows again, which costs as much as all operations on them.
// If a thousand orders wait for one stock, that is a million. This file skips the retries that must fail.
//
// A sum row is a row that the source has only incremented. While one increment of a cell waits, cellmerge
// computes the cell as the target's value plus the included increments. So including another transaction
// changes the row just as running it does. If a check refuses that row, the retry would fail too, whatever
// happens to the transaction's other rows, since a check reads only its own row.

// An overdraft describes a row whose check has refused a full retry.
type overdraft struct {
	isSum  bool
	fields map[string]bool // the cells of which an increment waits for good
}

// noteOverdraft records that the retry of a transaction has failed, while its rows still include it.
func (t *trial) noteOverdraft(in *incomingTx) {
	row := checkedRow(t.refusals[in.Tx])
	if !t.contested[row] || !t.allowsOverdrafts() {
		return
	}
	if t.overdrafts[row] == nil {
		t.overdrafts[row] = &overdraft{isSum: t.isSumRow(row), fields: map[string]bool{}}
	}
	for _, f := range in.fieldsOn(row) {
		t.overdrafts[row].fields[f.Name] = true
	}
}

// isOverdraft reports whether a check of a sum row refuses the transaction.
func (t *trial) isOverdraft(in *incomingTx) bool {
	refusal := t.refusals[in.Tx]
	if t.overdrafts[checkedRow(refusal)] == nil || slices.ContainsFunc(in.rowKeys(), isSchemaKey) {
		return false
	}
	row := checkedRow(t.runAsWritten(in))
	o := t.overdrafts[row]
	return o != nil && o.isSum && !slices.ContainsFunc(in.fieldsOn(row), func(f operation.Arg) bool { return !o.fields[f.Name] })
}

// allowsOverdrafts reports whether nothing but the incoming operations changes the target's rows.
func (t *trial) allowsOverdrafts() bool {
	return !t.hasNoShortPath && !t.hasCalls && !t.isReplay() && t.Resolving == nil &&
		len(t.undone)+len(t.kept)+len(t.frozen)+len(t.merge.Forced) == 0
}

// maySum implements cellmerge.Merge.MaySum. It leaves out reverts, for which planner.Saw reads more history.
func (t *trial) maySum(row string) bool {
	_, name, _, _ := key.Split([]byte(row))
	schema, err := key.Schema(name)
	isRevert := func(in *incomingTx) bool {
		_, ok := in.tx.Revert()
		return ok
	}
	return err == nil && !t.contested[string(schema)] && t.allowsOverdrafts() &&
		!slices.ContainsFunc(t.byRow[row], isRevert) && t.isSumRow(row)
}

func (t *trial) isSumRow(row string) bool {
	merged := t.merge.Row(row)
	_, name, _, _ := key.Split([]byte(row))
	if t.reviews[name] != nil || len(merged.Open)+len(merged.Ours.Open)+len(merged.Theirs.Open) > 0 {
		return false
	}
	isOther := func(op operation.Op) bool { return string(op.Key) == row && op.Code != operation.Incr }
	mayMisfit := func(f operation.Arg) bool { return !isModest(f.Value) || !isModest(merged.Ours.Cell(f.Name).Shown()) }
	return !slices.ContainsFunc(t.byRow[row], func(in *incomingTx) bool {
		return t.Lacks(t.ours.ID, in.Tx) || merged.IsOnRival(in.Tx) ||
			slices.ContainsFunc(in.ops, isOther) || slices.ContainsFunc(in.fieldsOn(row), mayMisfit)
	})
}

// isModest reports whether a value is a number so short that no sum of such numbers is out of range.
func isModest(enc []byte) bool { return value.IsNumber(enc) && len(value.AppendPlain(nil, enc)) <= 24 }

// checkedRow returns the row whose check has caused an exclusion, or "". The texts are fixed by the editions;
// those of unique columns and references end with a column's name.
func checkedRow(x *object.Exclusion) string {
	if x == nil || x.Reason != object.ReasonRule || len(x.Key) == 0 || key.Kind(x.Key[0]) != key.KindRow {
		return ""
	}
	if !bytes.HasSuffix(x.Found, []byte(" does not hold")) || bytes.Contains(x.Found, []byte(" with this ")) {
		return ""
	}
	return string(x.Key)
}

func (t *incomingTx) fieldsOn(row string) (fields []operation.Arg) {
	for i := range t.ops {
		if string(t.ops[i].Key) == row {
			fields = append(fields, t.ops[i].Fields...)
		}
	}
	return fields
}
