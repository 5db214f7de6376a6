package importer

import (
	"math"
	"slices"

	"aergo/contract/lang"
	"aergo/contract/rule"
	"aergo/format"
	"aergo/ops/importer/change"
	"aergo/repo/state/key"
	"aergo/table"
)

// A file says what its rows should be, but not in which order they came about. A reference needs an order:
//
//	members.csv:  delete ann, add bob
//	payments.csv: 7 was ann's, and is now bob's
//
// Only "add bob, change 7, delete ann" is valid at every step. So a transaction that needs later ones pulls
// them ahead of itself. All others keep their places, so an order that was valid stays as it is.
//
// If ann only gets a new key, her transaction and that of the payment need each other. Such a cycle becomes
// one transaction, since references are checked at a transaction's end.

// TableEdits is the transactions that make some changes to one table.
type TableEdits struct {
	Table        *Table // nil if no rows change
	Changes      change.List
	Transactions [][]table.Spec
}

// A step is a transaction that may have to wait for others.
type step struct {
	specs []table.Spec
	needs []*step

	depth   int // its place on the path of a sorter, from 1; 0 before it is visited
	isTaken bool
}

// A sorter finds cycles of steps by Tarjan's algorithm, which yields each after all that it needs.
type sorter struct {
	path []*step // the visited steps that are not taken
	out  [][]table.Spec
}

// visit returns the least depth of a step on the path that s needs, directly or not.
func (o *sorter) visit(s *step) (least int) {
	switch {
	case s.isTaken:
		return math.MaxInt
	case s.depth > 0:
		return s.depth
	}
	o.path = append(o.path, s)
	s.depth, least = len(o.path), len(o.path)
	for _, first := range s.needs {
		least = min(least, o.visit(first))
	}
	if least < s.depth {
		return least
	}

	var specs []table.Spec
	for _, member := range o.path[s.depth-1:] {
		specs, member.isTaken = append(specs, member.specs...), true
	}
	o.path, o.out = o.path[:s.depth-1], append(o.out, specs)
	return math.MaxInt
}

// A rowName identifies a row by its table and the plain text of its key, which is also the text of the values
// that refer to it.
type rowName struct{ table, key string }

// OrderByReferences joins the transactions of several tables. A row is added before any row refers to it, and
// deleted after the last one has stopped.
func OrderByReferences(tables []TableEdits) (all [][]table.Spec) {
	if !slices.ContainsFunc(tables, func(t TableEdits) bool { return len(t.references()) > 0 }) {
		for _, t := range tables {
			all = append(all, t.Transactions...)
		}
		return all
	}

	var steps []*step
	byRow := map[rowName]*step{}
	for _, t := range tables {
		steps = append(steps, t.makeSteps(byRow)...)
	}
	linkSteps(tables, byRow)

	var sorted sorter
	for _, s := range steps {
		sorted.visit(s)
	}
	return sorted.out
}

func (t *TableEdits) references() (rules []*rule.Rule) {
	if t.Table == nil {
		return nil
	}
	for _, f := range t.Table.Schema.Rules {
		if r, err := rule.Parse(f); err == nil && r.Kind == lang.RuleReferences { // executing reports a damaged rule
			rules = append(rules, r)
		}
	}
	return rules
}

// makeSteps also enters the steps in byRow. Each needs the changes of columns that precede it.
func (t *TableEdits) makeSteps(byRow map[rowName]*step) (steps []*step) {
	var columns []*step
	for _, specs := range t.Transactions {
		s := &step{specs: specs, needs: slices.Clip(columns)}
		for _, spec := range specs {
			if len(spec.Key) == 0 {
				columns = []*step{s}
			} else {
				byRow[nameRow(spec.Table, spec.Key)] = s
			}
		}
		steps = append(steps, s)
	}
	return steps
}

func linkSteps(tables []TableEdits, byRow map[rowName]*step) {
	changes := map[rowName]*format.Change{}
	for _, t := range tables {
		for i := range t.Changes {
			if k, err := key.Decode(t.Changes[i].Tuple); err == nil {
				changes[nameRow(t.Table.Name, k)] = &t.Changes[i]
			}
		}
	}

	for _, t := range tables {
		for _, r := range t.references() {
			for i := range t.Changes {
				own, was, is := t.Table.follow(r, &t.Changes[i])
				if byRow[own] == nil {
					continue
				}
				if s := byRow[is]; s != nil && changes[is] != nil && changes[is].Added {
					byRow[own].needs = append(byRow[own].needs, s)
				}
				if s := byRow[was]; s != nil && changes[was] != nil && changes[was].Removed {
					s.needs = append(s.needs, byRow[own])
				}
			}
		}
	}
}

// follow returns the changed row, and the rows to which it refers by r before and after the change. The last
// two are empty unless the change has all of the reference's values.
func (t *Table) follow(r *rule.Rule, c *format.Change) (own, was, is rowName) {
	k, err := key.Decode(c.Tuple)
	if err != nil {
		return own, was, is
	}
	own, was, is = nameRow(t.Name, k), rowName{table: r.Table}, rowName{table: r.Table}

	for _, id := range r.Columns {
		name := t.Schema.NameOf(id)
		at, f := slices.Index(t.Schema.Key, name), change.FieldIn(c, name)
		switch {
		case at >= 0 && at < len(k):
			was.key, is.key = was.key+k[at].String()+"\x00", is.key+k[at].String()+"\x00"
		case f != nil:
			was.key, is.key = was.key+change.PlainText(f.Before)+"\x00", is.key+change.PlainText(f.After)+"\x00"
		default:
			return own, rowName{}, rowName{}
		}
	}
	return own, was, is
}

func nameRow(tableName string, k []key.Component) rowName {
	name := rowName{table: tableName}
	for _, part := range k {
		name.key += part.String() + "\x00"
	}
	return name
}
