package cellwise

import (
	"bytes"
	"slices"

	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/execution"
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
//
// An order may also put other cells of the row, such as the date of the last sale. Cells merge independently,
// so the same then holds for a check of a single cell that nobody has put.
//
// In a replay, the waiting transactions take the place of the source.

// An overdraft describes a row whose check has refused a full retry.
type overdraft struct {
	isSum  bool // apart from the cells in put
	put    map[string]bool
	fields map[string]bool // the cells of which a change waits for good
}

// noteOverdraft records that the retry of a transaction has failed, while its rows still include it.
func (t *trial) noteOverdraft(in *incomingTx) {
	row := checkedRow(t.refusals[in.Tx])
	if !t.contested[row] || !t.allowsOverdrafts() {
		return
	}
	if t.overdrafts[row] == nil {
		put := t.findPutCells(row)
		t.overdrafts[row] = &overdraft{isSum: t.isSumRow(row, put), put: put, fields: map[string]bool{}}
	}
	for _, f := range in.fieldsOn(row) {
		t.overdrafts[row].fields[f.Name] = true
	}
}

// isOverdraft reports whether a check of a sum row refuses the transaction.
func (t *trial) isOverdraft(in *incomingTx) bool {
	row := checkedRow(t.refusals[in.Tx])
	o := t.overdrafts[row]
	if o == nil || slices.ContainsFunc(in.rowKeys(), isSchemaKey) {
		return false
	}
	var ruling *execution.Ruling
	if len(o.put) > 0 { // a put would miss the value of the refused put before it
		ruling = &execution.Ruling{Wide: true, AllowsMisfits: t.allowsMisfits(), Effects: in.incrementsOn(row)}
	}
	x := t.tryWith(in, ruling)
	row = checkedRow(x)
	o = t.overdrafts[row]
	if o == nil || !o.isSum || len(o.put) > 0 && (x.Field == "" || o.put[x.Field]) {
		return false
	}
	return !slices.ContainsFunc(in.fieldsOn(row), func(f operation.Arg) bool { return !o.fields[f.Name] })
}

// findPutCells returns the cells of a row that the source puts. It returns none if the source has merged
// meanwhile: a retry of a put might then read further back, which the block records.
func (t *trial) findPutCells(row string) map[string]bool {
	if len(t.common) != 1 || t.hasSourceMerged() {
		return nil
	}
	put := map[string]bool{}
	for _, in := range t.byRow[row] {
		for _, op := range in.ops {
			if string(op.Key) != row || op.Code != operation.Put {
				continue
			}
			for _, f := range op.Fields {
				put[f.Name] = true
			}
		}
	}
	return put
}

// allowsOverdrafts reports whether nothing but the incoming operations changes the target's rows.
func (t *trial) allowsOverdrafts() bool {
	return !t.hasNoShortPath && !t.hasCalls && t.Resolving == nil && len(t.undone)+len(t.kept)+len(t.frozen) == 0 &&
		(t.IsReplay || len(t.merge.Forced) == 0)
}

// maySum implements cellmerge.Merge.MaySum.
func (t *trial) maySum(row string) bool { return t.maySkipMerges(row) && t.isSumRow(row, nil) }

// mayStandOff implements cellmerge.Merge.MayStandOff.
func (t *trial) mayStandOff(row string) bool {
	kind, name, _, _ := key.Split([]byte(row))
	if kind != key.KindRow || len(t.decided) > 0 || !t.maySkipMerges(row) {
		return false
	}
	put := t.findPutCells(row)
	return len(put) > 0 && t.hasPlainEdits(row, put) && t.findTableDispute(name) == nil
}

// maySkipMerges is false for a row with reverts, among others: for those planner.Saw reads more history.
func (t *trial) maySkipMerges(row string) bool {
	_, name, _, _ := key.Split([]byte(row))
	schema, err := key.Schema(name)
	isRevert := func(in *incomingTx) bool {
		_, ok := in.tx.Revert()
		return ok
	}
	return err == nil && !t.IsReplay && !t.contested[string(schema)] && t.allowsOverdrafts() &&
		!slices.ContainsFunc(t.byRow[row], isRevert)
}

func (t *trial) isSumRow(row string, put map[string]bool) bool {
	merged := t.merge.Row(row)
	return len(merged.Open) == 0 && t.hasPlainEdits(row, put) && (!t.IsReplay || merged.MissesOnlyIncrements())
}

// hasPlainEdits reports whether the source has only incremented a row, apart from puts of the cells in put.
func (t *trial) hasPlainEdits(row string, put map[string]bool) bool {
	merged := t.merge.Row(row)
	_, name, _, _ := key.Split([]byte(row))
	if t.reviews[name] != nil || len(merged.Ours.Open)+len(merged.Theirs.Open) > 0 {
		return false
	}
	isOther := func(op operation.Op) bool {
		return string(op.Key) == row && op.Code != operation.Incr && (put == nil || !isPlainPut(&op))
	}
	mayMisfit := func(f operation.Arg) bool {
		if put[f.Name] {
			return value.KindOf(f.Value) == value.KindList || value.IsLong(f.Value)
		}
		return !isModest(f.Value) || !isModest(merged.Ours.Cell(f.Name).Shown())
	}
	return !slices.ContainsFunc(t.byRow[row], func(in *incomingTx) bool {
		return !t.isMergedPlainly(in) || merged.IsOnRival(in.Tx) ||
			slices.ContainsFunc(in.ops, isOther) || slices.ContainsFunc(in.fieldsOn(row), mayMisfit)
	})
}

// isMergedPlainly is false for a transaction that a merge finds waiting on the target, and for one that a
// replay runs as it was written.
func (t *trial) isMergedPlainly(in *incomingTx) bool {
	if t.IsReplay {
		return t.merge.Forced[in.Tx] || t.held[in.Tx] != nil
	}
	return !t.Lacks(t.ours.ID, in.Tx)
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
	for _, i := range t.opsOn(row) {
		fields = append(fields, t.ops[i].Fields...)
	}
	return fields
}

// incrementsOn returns the effect of the transaction's increments on a row.
func (t *incomingTx) incrementsOn(row string) (effects []execution.Effect) {
	for _, i := range t.opsOn(row) {
		op := t.ops[i]
		if op.Code != operation.Incr {
			continue
		}
		if effects != nil { // a ruling has one effect for each row
			return nil
		}
		effects = []execution.Effect{{Key: op.Key, Op: uint64(i)}}
		for _, f := range op.Fields {
			effects[0].Fields = append(effects[0].Fields, fieldEffect(&op, &f))
		}
	}
	return effects
}
