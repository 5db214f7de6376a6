package operation

import (
	"slices"

	"aergo/table/value"
)

// Writes reports whether op may change the named field. An empty field name stands for the whole row.
func (op *Op) Writes(field string) bool {
	return field == "" || op.Code.IsWholeRow() || slices.ContainsFunc(op.Fields, func(a Arg) bool { return a.Name == field })
}

// MakesRow reports whether op's author meant to create the row: op is an insert, or an unforced put that saw
// no row.
func (op *Op) MakesRow() bool {
	return op.Code == Insert || op.Code == Put && !op.SawRow && op.Flags&Force == 0
}

// ValueOf returns op's operand for a field, or nil if op does not name the field.
func (op *Op) ValueOf(field string) []byte {
	if k := slices.IndexFunc(op.Fields, func(a Arg) bool { return a.Name == field }); k >= 0 {
		return op.Fields[k].Value
	}
	return nil
}

// Restates reports whether op is a put that sets a field to the value that its author saw there.
func (op *Op) Restates(field string) bool {
	return op.Code == Put && slices.ContainsFunc(op.Fields, func(a Arg) bool { return a.Name == field && SeenMatches(a.Seen, a.Value) })
}

// Names returns the names of the fields that op changes. For an operation on the whole row, it returns a
// single empty name.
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

// Values returns op's operands, each under the name of its field.
func (op *Op) Values() (fields []value.Field) {
	for _, f := range op.Fields {
		fields = append(fields, value.Field{Name: f.Name, Enc: f.Value})
	}
	return fields
}
