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

// What keeping to rules touches beside what an operation does anyway. A row of a table with rules is looked
// at as a whole. An entry that a new row gets follows from the operation; one that a row gives up follows
// from the row, so that who changes such a column of a row that is there, or deletes one, runs alone.

// Declare calls add for what a table's rules look at when an operation runs. It is false if that does not
// follow from the operation.
func (s *Set) Declare(op *table.Op, add func(execution.Access)) bool {
	if op.Code == table.Define {
		return true
	}
	add(execution.Access{Key: op.Key, Part: execution.PartExistence, Mode: execution.Write})
	add(execution.Access{Key: op.Key, Part: execution.PartRow, Mode: execution.Write})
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
	var fields []value.Field
	for i := range op.Fields {
		fields = append(fields, value.Field{Name: op.Fields[i].Name, Enc: op.Fields[i].Value})
	}
	data, err := table.AppendRow(nil, withoutAbsent(fields))
	if err != nil {
		return true // it is excluded for that
	}
	return s.DeclareNew(op.Tuple, data, add)
}

func withoutAbsent(fields []value.Field) []value.Field {
	out := fields[:0]
	for _, f := range fields {
		if !value.Absent(f.Enc) {
			out = append(out, f)
		}
	}
	return out
}

// DeclareNew calls add for the entries of a new row. It reports false if they cannot be determined.
func (s *Set) DeclareNew(tuple, data []byte, add func(execution.Access)) bool {
	s.declareGone(key.RowFromEncoded(s.Name, tuple), add)
	list, err := s.entriesOf(&relation.Row{Table: s.Table, Tuple: tuple, Data: data}, nil)
	if err != nil {
		return true // it is refused for that
	}
	for _, e := range list.unique {
		declareWrite(e.key, add)
	}
	for _, e := range list.refers {
		declareWrite(e.key, add)
		add(execution.Access{Key: e.row, Part: execution.PartExistence, Mode: execution.Read})
	}
	return true
}

func declareWrite(k []byte, add func(execution.Access)) {
	add(execution.Access{Key: k, Part: execution.PartExistence, Mode: execution.Write})
	add(execution.Access{Key: k, Part: execution.PartRow, Mode: execution.Write})
}

// opAffectsEntries reports whether an operation may change what lies beside its row.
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

// AffectsEntries reports whether a change of some columns of a row, or with none its end, may change what
// lies beside it.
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

// DeclareDelete calls add for what is looked at when a row goes.
func (s *Set) DeclareDelete(row []byte, add func(execution.Access)) {
	if s.Referenced {
		add(execution.Access{Key: refCountKey(row), Part: execution.PartExistence, Mode: execution.Read})
		add(execution.Access{Key: refCountKey(row), Part: execution.PartRow, Mode: execution.Read})
	}
}
