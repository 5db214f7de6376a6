package table

import (
	"aergo/table/execution"
	"aergo/table/value"
)

// The access rules: which parts of the state each operation reads, writes, or changes by a commutative update
// (Delta). Each such part is called a unit. A unit is a row's existence, a whole row, or a field: see
// execution.Access. A field's type and each element of a list are units too.
//
//	all but define    Read of the existence and row of the table's schema
//	put, define       Write of each field and Delta of the row; Read of existence if the author saw
//	                  the row, else Write, since it may create the row
//	insert, replace,  Write of existence and of the row
//	del
//	incr, append,     Delta of each field and of the row; Read of existence, or with create a Delta,
//	remove            since creating a row that exists changes nothing
//	incr              also Read of each field's type unit
//	append, remove    also Delta of each field's type unit, and Write of the element's unit, so that
//	                  different elements commute and equal ones are ordered
//
// The rules do not depend on the state. That is why a schema constrains only a field's type, against which a
// delta can be checked without the field's value. A minimum or a not-null constraint would turn every delta
// into a read, and increments of one cell could no longer run in parallel.

// maxNumberBytes is an upper bound on the encoded size of a stored number, including its CBOR headers, scale,
// sign and magnitude.
const maxNumberBytes = 8 + value.StoredBits/8

// itemSlackBytes bounds by how much the length prefixes grow when a field or element is added.
const itemSlackBytes = 16

// elementMarker separates a field's name from the hash of a list element, in the name under which an access
// list refers to that element.
const elementMarker = "\x00"

// emptyRowBytes is the length of a row without fields.
const emptyRowBytes = 1

// Declare appends to dst the access list of a transaction of ops: the rows and parts of rows that it reads or
// changes. It may list an access twice. The keys and names alias ops.
func Declare(ops []Op, dst []execution.Access) []execution.Access {
	for i := range ops {
		op := &ops[i]
		if op.Code != Define && (i == 0 || ops[i-1].Table != op.Table || ops[i-1].Code == Define) {
			schema := op.SchemaKey()
			dst = append(dst,
				execution.Access{Key: schema, Part: execution.PartExistence, Mode: execution.Read},
				execution.Access{Key: schema, Part: execution.PartRow, Mode: execution.Read, Premise: execution.DependsOnRules})
		}
		dst = declareOp(op, dst)
	}
	return dst
}

func declareOp(op *Op, dst []execution.Access) []execution.Access {
	existence, row := execution.Write, execution.Delta
	switch {
	case op.Code.IsWholeRow():
		row = execution.Write
	case op.Code.IsDelta() && op.Flags&Create != 0:
		existence = execution.Delta
	case op.Code.IsDelta(), op.SawRow && op.Flags&Force == 0:
		existence = execution.Read
	}
	dst = append(dst, execution.Access{Key: op.Key, Part: execution.PartExistence, Mode: existence})
	at := len(dst)
	dst = append(dst, execution.Access{Key: op.Key, Part: execution.PartRow, Mode: row, Premise: changedSchemaParts(op)})
	if len(op.Fields) == 0 && existence != execution.Read {
		dst[at].GrowBytes = emptyRowBytes // with fields, their slack bytes cover the empty row
	}
	adds := op.Code != Put && op.Code != Incr && op.Code != Define
	for i := range op.Fields {
		arg := &op.Fields[i]
		grow := len(arg.Name) + len(arg.Value) + 2*itemSlackBytes
		if op.Code == Incr {
			grow += maxNumberBytes
		}
		if adds {
			dst[at].GrowBytes += grow
		}
		if op.Code.IsWholeRow() {
			continue
		}
		field := len(dst)
		dst = declareField(op, arg, dst)
		if !adds {
			dst[field].GrowBytes = grow // not summed: each value replaces the previous value
		}
	}
	return dst
}

// changedSchemaParts returns which aspects of a schema op may change: none, the columns, or everything
// including the rules. Other transactions' access lists may depend on these aspects.
func changedSchemaParts(op *Op) execution.Dependency {
	switch {
	case op.Code != Define:
		return 0
	case ChangesRules(op):
		return execution.DependsOnAll
	}
	return execution.DependsOnColumns
}

func declareField(op *Op, arg *Arg, dst []execution.Access) []execution.Access {
	field := execution.Access{Key: op.Key, Part: execution.PartField, Field: arg.Name, Mode: execution.Write}
	if !op.Code.IsDelta() {
		return append(dst, field)
	}
	field.Mode = execution.Delta
	unit := field
	unit.Field = arg.TypeUnit()
	if op.Code == Incr {
		unit.Mode = execution.Read
		return append(dst, field, unit)
	}
	element := field
	h := value.Seen(arg.Value)
	element.Field = arg.Name + elementMarker + string(h[:])
	element.Mode = execution.Write
	return append(dst, field, unit, element)
}

// Cost units: per operation (for its key and schema), per field, per 64 bytes of values, and per field of an
// exact append or remove, which searches the list.
const (
	costOp     = 8
	costField  = 2
	costValue  = 1
	costSearch = 256
)

// Cost returns the deterministic cost of running ops, in units of very roughly 50 ns.
func Cost(ops []Op) uint64 {
	var units uint64
	for i := range ops {
		op := &ops[i]
		bytes := 0
		for j := range op.Fields {
			bytes += len(op.Fields[j].Value)
		}
		units += costOp + uint64(len(op.Fields))*costField + uint64(bytes/64)*costValue
		if (op.Code == Append || op.Code == Remove) && op.Flags&Exact != 0 {
			units += costSearch * uint64(len(op.Fields))
		}
	}
	return units
}
