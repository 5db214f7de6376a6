package explain

import (
	"bytes"
	"slices"

	"aergo/ops/exchange"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/operation"
	"aergo/table/value"
)

// Location identifies a field, or a whole row, at which an operation conflicts with the state of a branch.
type Location struct {
	op     int    // number of the operation
	Field  string // empty for the row as a whole
	reason object.Reason
	// isWholeRow is set if the operation creates a row that conflicts with another new row, whatever their
	// fields are.
	isWholeRow bool
}

// findDisagreements returns every location in which the branch's rows contradict the operations of the
// transaction, by the rules of table.Runner.Run. If several operations touch the same row, only the first is
// checked, since the later operations work on its result.
func (b *conflictBuilder) findDisagreements() []Location {
	var out []Location
	lenient := len(b.ops) == 1 && b.ops[0].Flags&table.Exact == 0
	for i := range b.ops {
		op := &b.ops[i]
		if b.first[string(op.Key)] != i {
			continue
		}
		for _, p := range Disagreements(op, b.branchRows[string(op.Key)].row, lenient) {
			p.op = i
			out = append(out, p)
		}
	}
	return out
}

// Disagreements returns each [Location] at which row breaks a precondition of op. If lenient is set, it
// ignores a field in which another author has written the same value as op.
func Disagreements(op *table.Op, row []byte, lenient bool) []Location {
	exists := row != nil
	switch op.Code {
	case table.Incr, table.Append, table.Remove:
		if !exists && op.Flags&table.Create == 0 {
			return []Location{{reason: object.ReasonRowMissing}}
		}
		return exactDisagreements(op, row)
	case table.Insert, table.Replace, table.Del:
		switch {
		case op.Flags&table.Force != 0:
		case op.Code == table.Insert && exists:
			return []Location{{reason: object.ReasonRowExists}}
		case op.Code != table.Insert && !exists:
			return []Location{{reason: object.ReasonRowGone}}
		case op.Code != table.Insert && !isRowHash(op.RowSeen, row):
			return []Location{{reason: object.ReasonRowChanged}}
		}
		return nil
	}
	switch {
	case op.Flags&table.Force != 0:
		return nil
	case op.SawRow && !exists:
		return []Location{{reason: object.ReasonRowGone}}
	case !op.SawRow && exists && !lenient:
		return []Location{{reason: object.ReasonRowExists}}
	}
	var out []Location
	for i := range op.Fields {
		arg := &op.Fields[i]
		current, _ := table.Lookup(row, arg.Name)
		if !operation.SeenMatches(arg.Seen, current) && !(lenient && value.Same(current, arg.Value)) {
			out = append(out, Location{Field: arg.Name, reason: object.ReasonFieldChanged})
		}
	}
	return out
}

// exactDisagreements returns the fields in which a row breaks the precondition of an append or remove that
// has the flag [table.Exact]: the element to append is already present, or the element to remove is absent.
func exactDisagreements(op *table.Op, row []byte) []Location {
	if op.Code == table.Incr || op.Flags&table.Exact == 0 {
		return nil
	}
	var out []Location
	for i := range op.Fields {
		arg := &op.Fields[i]
		list, _ := table.Lookup(row, arg.Name)
		if value.Contains(list, arg.Value) == (op.Code == table.Append) {
			out = append(out, Location{Field: arg.Name, reason: object.ReasonFieldChanged})
		}
	}
	return out
}

// isRowHash reports whether hash is the hash of the whole row.
func isRowHash(hash, row []byte) bool {
	v := table.Version(row)
	return row != nil && bytes.Equal(hash, v[:])
}

// conflictLocations returns the locations in conflict. The first is the location that the block gives as the
// cause of the exclusion. The others are returned only if the parameter all is set.
func (b *conflictBuilder) conflictLocations(all bool) []Location {
	if b.Op >= uint64(len(b.ops)) {
		return nil
	}
	first := Location{op: int(b.Op), Field: b.Field, reason: b.Reason}
	if b.compared {
		return b.comparedLocations(first)
	}
	found := b.findDisagreements()
	if b.Reason == object.ReasonDependent { // the block names the leader's cell, which this transaction may not touch
		if !all {
			return nil
		}
		return found
	}
	at := slices.IndexFunc(found, func(p Location) bool { return p.op == first.op && p.Field == first.Field })
	if at >= 0 {
		switch {
		case b.waits && first.reason == object.ReasonRowGone:
		case b.waits && first.reason == object.ReasonRowChanged && found[at].reason == object.ReasonRowExists:
			first.isWholeRow = true
		default:
			first = found[at] // use the original reason; an order may have replaced it in the block
		}
		found = slices.Delete(found, at, at+1)
	}
	if !all {
		return []Location{first}
	}
	return append([]Location{first}, found...)
}

// isCompared reports whether r is a reason that a merge gives after comparing the cells of both sides.
func isCompared(r object.Reason) bool {
	switch r {
	case object.ReasonFieldChanged, object.ReasonRowChanged, object.ReasonRowGone, object.ReasonOurs, object.ReasonSuperseded:
		return true
	}
	return false
}

// comparedLocations is the variant of conflictLocations for a merge that compared the two sides cell by cell.
// It returns the cell that the block records as the reason for the exclusion, followed by the transaction's
// other cells that the merge left in conflict. It omits cells that still have the value that the author saw:
// they are in conflict only because the transaction is atomic.
func (b *conflictBuilder) comparedLocations(first Location) []Location {
	if first.reason == object.ReasonOurs || first.reason == object.ReasonSuperseded {
		first.reason = b.changeReason(first.op, first.Field)
	}
	out := []Location{first}
	for _, cell := range b.disputes {
		op, touched := b.first[cell.Row]
		if !touched || cell.Field == first.Field && cell.Row == string(b.ops[first.op].Key) {
			continue
		}
		if seen := b.authorRows[cell.Row]; seen != nil && sameCell(seen.row, b.branchRows[cell.Row].row, cell.Field) {
			continue
		}
		for j := range b.ops {
			if o := &b.ops[j]; string(o.Key) == cell.Row && argOf(o, cell.Field) != nil {
				op = j
				break
			}
		}
		out = append(out, Location{op: op, Field: cell.Field, reason: b.changeReason(op, cell.Field)})
	}
	return out
}

// changeReason returns the reason for a conflict about a cell that both sides have changed.
func (b *conflictBuilder) changeReason(op int, field string) object.Reason {
	switch {
	case field != "":
		return object.ReasonFieldChanged
	case b.branchRows[string(b.ops[op].Key)].row == nil:
		return object.ReasonRowGone
	}
	return object.ReasonRowChanged
}

// argOf returns an operation's argument for a field, nil if it does not name the field.
func argOf(op *table.Op, field string) *table.Arg {
	if at := slices.IndexFunc(op.Fields, func(arg table.Arg) bool { return arg.Name == field }); at >= 0 {
		return &op.Fields[at]
	}
	return nil
}

// addCells adds the cells at the given locations to the conflict. Each cell gets its base value and the
// values of both sides, but not who wrote these values.
func (b *conflictBuilder) addCells(locations []Location) error {
	for _, p := range locations {
		op := &b.ops[p.op]
		comps, err := keyOf(op)
		if err != nil {
			return err
		}
		for _, field := range b.shownFields(op, p) {
			b.Cells = append(b.Cells, Cell{
				Op: p.op, Table: op.Table, Key: comps, Field: field, Reason: p.reason,
				Base: b.baseVersion(op, field), Ours: versionIn(b.branchRows[string(op.Key)].row, field), Theirs: writtenVersion(op, field),
			})
		}
	}
	return nil
}

// shownFields returns the names of the fields to show for a conflict at p. If the conflict is that the row
// has changed, these are the fields that differ, if they are known. The empty name means the row as a whole.
func (b *conflictBuilder) shownFields(op *table.Op, p Location) []string {
	if p.Field != "" || p.isWholeRow {
		return []string{p.Field}
	}
	var fields []string
	ours := b.branchRows[string(op.Key)].row
	switch {
	case p.reason == object.ReasonRowChanged && b.baseVersion(op, "").Known:
		for _, f := range query.FieldDifferences(table.FieldList(b.authorRows[string(op.Key)].row), table.FieldList(ours)) {
			fields = append(fields, f.Name)
		}
	case p.reason == object.ReasonRowExists:
		for _, arg := range op.Fields {
			if current, _ := table.Lookup(ours, arg.Name); !value.Same(current, arg.Value) {
				fields = append(fields, arg.Name)
			}
		}
	}
	if len(fields) == 0 {
		return []string{""}
	}
	return fields
}

// versionIn returns the [Version] of a field in row, or of the whole row if field is empty. The result is
// marked as known. A nil row means that the row does not exist.
func versionIn(row []byte, field string) Version {
	v := Version{Known: true, Exists: row != nil}
	if field == "" {
		v.Fields = table.FieldList(row)
		return v
	}
	v.Value, v.Exists = table.Lookup(row, field)
	return v
}

// writtenVersion describes the value that an operation writes to a field or, if field is empty, to the row as
// a whole.
func writtenVersion(op *table.Op, field string) Version {
	v := Version{Known: true, Exists: op.Code != table.Del}
	if op.Code.IsDelta() {
		v.Delta = op.Code
	}
	if field == "" {
		v.Fields = append(v.Fields, slices.DeleteFunc(op.Values(), func(f value.Field) bool { return value.Absent(f.Enc) })...)
		return v
	}
	if arg := argOf(op, field); arg != nil {
		v.Value, v.Exists = arg.Value, !value.Absent(arg.Value)
		return v
	}
	v.Exists = false // the operation deletes the row, or writes one without the field
	return v
}

// baseVersion returns the version of a field, or of the row as a whole, that the author of an operation saw
// before the transaction. The version is known only if the reconstructed row in b.authorRows matches the hash
// in the operation's precondition.
func (b *conflictBuilder) baseVersion(op *table.Op, field string) Version {
	held := b.authorRows[string(op.Key)]
	if held == nil {
		return Version{}
	}
	v := versionIn(held.row, field)
	fieldwise := op.Code == table.Put || op.Code == table.Define
	switch first := &b.ops[b.first[string(op.Key)]]; {
	case first != op:
		// The preconditions of op describe the result of an earlier operation of the same transaction. So
		// check the row against the preconditions of the transaction's first operation on that row.
		v.Known = matchesPreconditions(first, held.row)
	case op.Flags&table.Force != 0, !fieldwise && op.Code != table.Insert && op.Code != table.Replace && op.Code != table.Del:
		// The operation has no precondition, so assume that the author saw the row found here.
	case op.Code == table.Insert, fieldwise && !op.SawRow:
		return versionIn(nil, field)
	case !fieldwise:
		v.Known = held.row != nil && isRowHash(op.RowSeen, held.row)
	case field == "":
		v.Known = held.row != nil
	case argOf(op, field) == nil:
		v.Known = matchesPreconditions(op, held.row) // the operation names other fields of the row
	default:
		v.Known = operation.SeenMatches(argOf(op, field).Seen, v.Value)
	}
	if !v.Known {
		return Version{}
	}
	return v
}

// LimitTo returns ops with their effects restricted to the given cells, which must be in one row.
func LimitTo(ops []exchange.Operation, cells []*OpenRecord) []exchange.Operation {
	if len(ops) != 1 || slices.ContainsFunc(cells, func(o *OpenRecord) bool { return o.Field == "" }) {
		return ops
	}
	o := ops[0]
	isWhole := o.Code == table.Insert || o.Code == table.Replace || o.Code == table.Del
	if isWhole {
		o.Code = table.Put
	}
	o.Fields = nil
	for _, cell := range cells {
		at := slices.IndexFunc(ops[0].Fields, func(f value.Field) bool { return f.Name == cell.Field })
		switch {
		case at >= 0:
			o.Fields = append(o.Fields, ops[0].Fields[at])
		case isWhole: // a whole-row write removes the fields that it does not name
			o.Fields = append(o.Fields, value.Field{Name: cell.Field, Enc: value.AppendAbsent(nil)})
		}
	}
	return []exchange.Operation{o}
}
