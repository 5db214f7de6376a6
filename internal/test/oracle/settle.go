package oracle

import "maps"

// settlement records, by key, the fields or whole rows that a merge can skip, because the merged
// transactions' changes to them cancel out or end at the target's value.
type settlement map[string]settledRow

type settledRow struct {
	all    bool
	fields map[string]bool
}

// removeSettled returns ops without the rows and fields that the merge may skip according to s, and the
// original index of each remaining operation. Individual fields are removed only from Put operations. A Put
// that is left without fields is removed if the row existed for its author; otherwise the Put stays, since it
// creates the row.
func (s settlement) removeSettled(ops []Op) (left []Op, indexes []int) {
	for i, op := range ops {
		row, known := s[op.Key]
		if row.all {
			continue
		}
		if known && op.Kind == Put {
			had := len(op.Fields)
			op.Fields = maps.Clone(op.Fields)
			maps.DeleteFunc(op.Fields, func(name string, _ Value) bool { return row.fields[name] })
			if len(op.Fields) == 0 && had > 0 && op.SawRow {
				continue
			}
		}
		left, indexes = append(left, op), append(indexes, i)
	}
	return left, indexes
}

// settle returns the rows and fields whose changes in txs a merge can skip, given the target's state.
func settle(target State, txs []*Tx) settlement {
	byRow := map[string][]Op{}
	for _, tx := range txs {
		for _, op := range tx.Ops {
			byRow[op.Key] = append(byRow[op.Key], op)
		}
	}
	out := settlement{}
	for key, ops := range byRow {
		if row := settleRow(target[key], ops); row.all || len(row.fields) > 0 {
			out[key] = row
		}
	}
	return out
}

// settleRow returns the parts of one row whose changes in ops a merge can skip, given the target's version of
// the row.
func settleRow(target Row, ops []Op) settledRow {
	if len(ops) < 2 {
		return settledRow{}
	}
	for i := range ops {
		if ops[i].isDelta() || ops[i].Exact || ops[i].Force {
			return settledRow{} // deltas, exact and forced operations always run as written
		}
	}
	first, last := &ops[0], &ops[len(ops)-1]
	wasThere, isThere := first.Kind != Insert && first.SawRow, last.Kind != Delete
	if !isThere {
		return settledRow{all: !wasThere || target == nil}
	}
	// The source's final version of the row is known if the source created or recreated the row.
	version, known := Row(nil), !wasThere
	onlyPuts := true
	for i := range ops {
		switch op := &ops[i]; op.Kind {
		case Put:
			version = putFields(version, op.Fields)
		case Delete:
			version, known, onlyPuts = nil, true, false
		default:
			version, known, onlyPuts = maps.Clone(Row(op.Fields)), true, false
		}
	}
	if known && (version.equal(target) || first.SawAll != nil && version.equal(first.SawAll)) {
		return settledRow{all: true}
	}
	if !onlyPuts {
		return settledRow{}
	}
	return settleFields(target, ops, wasThere)
}

// settleFields returns the fields that a merge can skip. A field can be skipped if the last value that the
// operations in puts write to it equals either the value that its first writer saw or the target's value. If
// the row already existed and all its written fields can be skipped, the whole row is skipped.
func settleFields(target Row, puts []Op, wasThere bool) settledRow {
	seen, last := map[string]Value{}, map[string]Value{}
	for i := range puts {
		for name, v := range puts[i].Fields {
			if _, known := last[name]; !known {
				seen[name] = puts[i].Saw[name]
			}
			last[name] = v
		}
	}
	fields := map[string]bool{}
	for name, v := range last {
		if v == seen[name] || target != nil && v == target[name] {
			fields[name] = true
		}
	}
	return settledRow{all: wasThere && len(fields) == len(last), fields: fields}
}
