package operation

import "slices"

// Writes says whether an operation changes a field, or may. The empty name is the row as one.
func (op *Op) Writes(field string) bool {
	return field == "" || op.Code.IsWholeRow() || slices.ContainsFunc(op.Fields, func(a Arg) bool { return a.Name == field })
}

// MakesRow says whether an operation makes a row where there is none.
func (op *Op) MakesRow() bool {
	return op.Code == Insert || op.Code == Put && !op.SawRow && op.Flags&Force == 0
}

// ValueOf returns what an operation sets a field to, nil for nothing.
func (op *Op) ValueOf(field string) []byte {
	if k := slices.IndexFunc(op.Fields, func(a Arg) bool { return a.Name == field }); k >= 0 {
		return op.Fields[k].Value
	}
	return nil
}

// Restates says whether an operation sets a field to what its author saw there.
func (op *Op) Restates(field string) bool {
	return op.Code == Put && slices.ContainsFunc(op.Fields, func(a Arg) bool { return a.Name == field && SeenMatches(a.Seen, a.Value) })
}

// Names returns the fields that an operation is about, the empty name for the row as one.
func (op *Op) Names() []string {
	if op.Code.IsWholeRow() {
		return []string{""}
	}
	names := make([]string, len(op.Fields))
	for i := range op.Fields {
		names[i] = op.Fields[i].Name
	}
	return names
}
