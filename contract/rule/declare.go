package rule

import (
	"slices"

	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// Enforcing a table's rules reads and writes more than the operation itself does, and this file declares
// these additional accesses. A row of a table with rules is accessed as a whole. Unique keys and references
// also store index entries beside the rows. The entries of a new row follow from the operation. But the
// entries to remove for an existing row depend on its stored values, so a transaction that changes a column
// of such a rule, or deletes the row, cannot run in parallel with others.

// Declare calls add for each access that the table's rules need when op runs. It returns false if the
// accesses cannot be derived from op alone.
func (s *Set) Declare(op *table.Op, add func(execution.Access)) bool {
	if op.Code == table.Define {
		return true
	}
	declareRowWrite(op.Key, add)
	if op.Code == table.Del {
		s.DeclareDelete(op.Key, add)
	} else {
		s.declareGone(op.Key, add)
	}
	isNew := op.Code == table.Insert || op.Code == table.Put && !op.SawRow && op.Flags&table.Force == 0
	if !s.opAffectsEntries(op, isNew) {
		return true
	}
	if !isNew {
		return false
	}
	fields := slices.DeleteFunc(op.Values(), func(f value.Field) bool { return value.Absent(f.Enc) })
	data, err := table.AppendRow(nil, fields)
	if err != nil {
		return true // the transaction is excluded when it runs
	}
	return s.DeclareNew(op.Tuple, data, add)
}

// IsConfined reports whether op edits an existing row, and the rules need nothing but that row to judge it.
func (s *Set) IsConfined(op *table.Op) bool {
	isEdit := op.Flags == 0 && (op.Code == table.Put && op.SawRow || op.Code == table.Incr)
	return isEdit && s.By == "" && len(s.Handovers) == 0 && !s.opAffectsEntries(op, false)
}

// DeclareNew calls add for the accesses to the index entries that rules store beside a new row. It returns
// false if these accesses cannot be determined.
func (s *Set) DeclareNew(tuple, data []byte, add func(execution.Access)) bool {
	s.declareGone(key.RowFromEncoded(s.Name, tuple), add)
	list, err := s.entriesOf(&relation.Row{Table: s.Table, Tuple: tuple, Data: data}, nil)
	if err != nil {
		return true // the row is refused when the transaction runs
	}
	for _, e := range list.unique {
		declareRowWrite(e.key, add)
	}
	for _, e := range list.refers {
		declareRowWrite(e.key, add)
		add(execution.Access{Key: e.row, Part: execution.PartExistence, Mode: execution.Read})
	}
	return true
}

func declareRowWrite(k []byte, add func(execution.Access)) {
	add(execution.Access{Key: k, Part: execution.PartExistence, Mode: execution.Write})
	add(execution.Access{Key: k, Part: execution.PartRow, Mode: execution.Write})
}

// opAffectsEntries reports whether op may change the extra state entries that the table's rules keep for op's
// row, such as the entry for a unique value.
func (s *Set) opAffectsEntries(op *table.Op, isNew bool) bool {
	if isNew || op.Code.IsWholeRow() {
		return s.AffectsEntries(nil)
	}
	var names []string
	for i := range op.Fields {
		names = append(names, op.Fields[i].Name)
	}
	return len(names) > 0 && s.AffectsEntries(names)
}

// AffectsEntries reports whether changing the given columns of a row may change the entries that unique and
// references rules store beside it. Empty columns mean that the whole row is inserted or deleted.
func (s *Set) AffectsEntries(columns []string) bool {
	for _, r := range s.Rules {
		if r.Kind != lang.RuleUnique && r.Kind != lang.RuleReferences {
			continue
		}
		if len(columns) == 0 {
			return true
		}
		if slices.ContainsFunc(r.Columns, func(id string) bool { return slices.Contains(columns, id) }) {
			return true
		}
	}
	return false
}

// DeclareDelete calls add for the accesses that deleting the row with the given state key needs.
func (s *Set) DeclareDelete(row []byte, add func(execution.Access)) {
	if s.Referenced {
		add(execution.Access{Key: table.ReferenceCountKey(row), Part: execution.PartExistence, Mode: execution.Read})
		add(execution.Access{Key: table.ReferenceCountKey(row), Part: execution.PartRow, Mode: execution.Read})
	}
}
