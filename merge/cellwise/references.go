package cellwise

import (
	"bytes"
	"maps"
	"math/big"
	"slices"

	"aergo/internal/lists"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/migration"
	"aergo/table/operation"
	"aergo/table/value"
)

// A reference means the row that its author saw under the key. If the other side has meanwhile replaced that
// row by a rival (a row created independently under the same key), the key stands for something else. The
// merge then records a conflict in the cell that holds the reference:
//
//	ours:   t1: replace customers 7 {name: Cy}   keeps Cy, and gives up Bo
//	        t2: insert customers 8 {name: Bo}    only with resolve --both
//	theirs: t3: put orders 1 customer=7          where 7 is still Bo
//	merged: the customer of order 1 shows 8 (t1) and lists 7 (t3)
//
// Without t2, the cell would be empty instead of showing 8. A reference that is part of its row's key has no
// cell of its own, so the conflict is then about whether that row exists.

// foreignKey is a rule by which the rows of a table refer to the rows of a parent table.
type foreignKey struct {
	parent  string
	columns []string // column IDs, in the order of the parent's key
	ownKey  []string // the IDs of the key columns of the referring table
}

func (f *foreignKey) isField(id string) bool { return !slices.Contains(f.ownKey, id) }

// parentRow returns the state key of the row that a row refers to. It returns "" unless all values of the
// reference are integers or texts.
func (f *foreignKey) parentRow(tuple, fields []byte) string {
	own, err := key.Decode(tuple)
	if err != nil || len(own) != len(f.ownKey) {
		return ""
	}
	var components []key.Component
	for _, id := range f.columns {
		v, _ := table.Lookup(fields, id)
		text, isText := value.AsText(v)
		n, scale, isNumber := value.AsSmall(v)
		switch {
		case !f.isField(id):
			components = append(components, own[slices.Index(f.ownKey, id)])
		case isText:
			components = append(components, key.Text(string(text)))
		case isNumber && scale == 0:
			components = append(components, key.BigInt(big.NewInt(n)))
		default:
			return ""
		}
	}
	return string(key.RowFromEncoded(f.parent, key.Append(nil, components...)))
}

// reference is one side's reference to a row that the other side may have replaced by a different row with
// the same key.
type reference struct {
	*foreignKey
	side         int // the side that wrote the reference: 0 for the target, 1 for the source
	from, to     string
	by, decision cellmerge.Tx
}

// referenceReview holds the foreign keys of a merge, and the references that may have become stale.
type referenceReview struct {
	rules      map[string][]*foreignKey // by referring table
	candidates []*reference
}

// listReferences finds the foreign key values that only one side of the merge has, and whose referenced row
// differs between the two sides. It adds the referring and the referenced rows to wanted.
func (p *planner) listReferences(wanted map[string]bool) *referenceReview {
	v := &referenceReview{rules: p.readForeignKeys()}
	if len(v.rules) == 0 {
		return v
	}
	for _, row := range p.sortedRows {
		p.addReferences(v, 1, row.key, p.showDifferentRows)
	}

	replaced := p.findReplacedRows()
	for _, name := range slices.Sorted(maps.Keys(v.rules)) {
		isAffected := func(f *foreignKey) bool { return replaced[f.parent] != nil }
		if !slices.ContainsFunc(v.rules[name], isAffected) {
			continue
		}
		for _, row := range p.changedRows(name, 0) {
			p.addReferences(v, 0, row, func(to string) bool {
				_, parent, _, _ := key.Split([]byte(to)) // parentRow has built the key, so it is well-formed
				return replaced[parent][to] && p.showDifferentRows(to)
			})
		}
	}

	for _, r := range v.candidates {
		wanted[r.from], wanted[r.to] = true, true
	}
	return v
}

// readForeignKeys returns the foreign keys of each table. For a table with foreign keys on both sides, the
// target's take precedence. It leaves out the tables whose parents have the same rows on both sides.
func (p *planner) readForeignKeys() map[string][]*foreignKey {
	rules := map[string][]*foreignKey{}
	prefix := []byte{byte(key.KindSchema)}
	for _, b := range [...]*blockView{p.theirs, p.ours} {
		p.fail(b.state.Range(p.ctx, prefix, key.PrefixEnd(prefix), func(k, row []byte) error {
			_, name, _, err := key.Split(k)
			if found := foreignKeysOf(row); found != nil {
				rules[name] = found
			}
			return err
		}))
	}
	mayBeStale := func(f *foreignKey) bool {
		differs, err := state.Differs(p.ctx, p.ours.state, p.theirs.state, migration.RowSpan(f.parent), nil)
		return p.fail(err) || differs || p.hasNoShortPath
	}
	maps.DeleteFunc(rules, func(_ string, all []*foreignKey) bool { return !slices.ContainsFunc(all, mayBeStale) })
	return rules
}

// foreignKeysOf returns the foreign keys that are in force in a schema row.
func foreignKeysOf(row []byte) (found []*foreignKey) {
	for _, f := range table.FieldList(row) {
		parent := table.ReferencedTable(f.Name, f.Enc)
		if parent == "" {
			continue
		}

		schema := table.ReadStoredSchema(row)
		rule := &foreignKey{parent: parent, ownKey: schema.Key()}
		isInForce := !schema.IsDropped()
		for e := range value.Elements(slices.Collect(value.Elements(f.Enc))[1]) { // the rule's elements are its kind, columns and table
			id, _ := value.AsText(e)
			column, _ := schema.Column(string(id))
			isInForce = isInForce && !column.Dropped
			rule.columns = append(rule.columns, string(id))
		}
		if isInForce && rule.columns != nil {
			found = append(found, rule)
		}
	}
	return found
}

// findReplacedRows returns the rows that incoming transactions replace as a whole, by table. Choosing among
// rows that were created independently under one key always counts as such a replacement.
func (p *planner) findReplacedRows() map[string]map[string]bool {
	rows := map[string]map[string]bool{}
	for i := range p.txs {
		p.withOperations(p.txs[i].tx, p.txs[i].dict, func(ops []operation.Op) {
			for j := range ops {
				if op := &ops[j]; op.Code == operation.Replace {
					if rows[op.Table] == nil {
						rows[op.Table] = map[string]bool{}
					}
					rows[op.Table][string(op.Key)] = true
				}
			}
		})
	}
	return rows
}

// addReferences adds the foreign-key references in one side's version of a row to v.candidates. It adds a
// reference only if keep returns true for the referenced row.
func (p *planner) addReferences(v *referenceReview, side int, row string, keep func(to string) bool) {
	kind, name, _, err := key.Split([]byte(row))
	if !p.fail(err) && kind == key.KindRow && v.rules[name] != nil {
		p.addReferencesIn(v, side, row, p.shownRow(p.side(side), row), keep)
	}
}

// addReferencesIn is addReferences for a row whose fields have been read.
func (p *planner) addReferencesIn(v *referenceReview, side int, row string, fields []byte, keep func(to string) bool) {
	_, name, tuple, err := key.Split([]byte(row))
	if p.fail(err) || fields == nil {
		return
	}
	for _, rule := range v.rules[name] {
		to := rule.parentRow(tuple, fields)
		if to != "" && to != row && keep(to) {
			v.candidates = append(v.candidates, &reference{foreignKey: rule, side: side, from: row, to: to})
		}
	}
}

// findStaleReferences examines the references in v.candidates. It records a reference as stale if its author
// did not know that the referenced row was replaced. It adds the referring and the referenced rows to
// p.contested.
func (p *planner) findStaleReferences(v *referenceReview) {
	decisions := [2]map[string]cellmerge.Tx{{}, {}} // first replacement of each row, by the side of the reference
	for _, r := range v.candidates {
		to := r.to
		if _, isKnown := decisions[r.side][to]; !isKnown {
			decisions[r.side][to] = p.firstReplacement(1-r.side, to)
		}
		r.decision = decisions[r.side][to]
		if r.decision == (cellmerge.Tx{}) {
			continue
		}

		r.by = p.lastWriter(r.side, r.from, r.columns...)
		if r.by == (cellmerge.Tx{}) && p.shownRow(p.side(1-r.side), r.from) == nil && p.differsFromBases(p.side(r.side), r.from, "") {
			r.by = p.lastWriter(r.side, r.from, cellmerge.Existence)
		}
		if r.by != (cellmerge.Tx{}) {
			p.addStaleReference(r)
			p.contested[r.from], p.contested[to] = true, true
		}
	}
}

// addStaleReference adds r to the [tableReview] of the referring table. It creates the review if necessary: a
// table whose schema is the same on both sides has none yet.
func (p *planner) addStaleReference(r *reference) {
	_, name, _, _ := key.Split([]byte(r.from)) // addReferences has checked the key
	if p.reviews[name] == nil {
		schemaKey, err := key.Schema(name)
		p.fail(err)
		p.reviews[name] = &tableReview{name: name, key: string(schemaKey)}
	}
	review := p.reviews[name]
	lists.Put(&review.references, r.from, append(review.references[r.from], r))
}

// firstReplacement returns the first transaction that replaces row, among the transactions that the given
// side of the merge has and the other side lacks. It returns the zero Tx if there is none.
func (p *planner) firstReplacement(side int, row string) cellmerge.Tx {
	var first *cellmerge.CellOp
	for _, op := range p.Only(p.side(side).ID, p.side(1-side).ID, row) {
		if op.Replaces && (first == nil || op.Place.Compare(first.Place) < 0) {
			first = op
		}
	}
	if first == nil {
		return cellmerge.Tx{}
	}
	return first.Tx
}

// openStaleReferences records a conflict for each reference in a merged row whose author meant a row that has
// been discarded in favour of another row with the same key.
func (p *planner) openStaleReferences(references []*reference, merged *cellmerge.RowResult) {
	for _, r := range references {
		own := [2]cellmerge.Row{merged.Ours, merged.Theirs}[r.side]
		if merged.Fields == nil || p.merge.Left[r.by] || !p.merge.Row(r.to).IsGivenUp(r.side) {
			continue
		}

		for field, v := range p.findRedirection(r) {
			var sides [2]cellmerge.Alternative
			sides[r.side] = cellmerge.Alternative{Value: own.Cell(field).Shown(), By: r.by}
			sides[1-r.side] = cellmerge.Alternative{Value: v, By: r.decision}
			if !value.Equal(v, sides[r.side].Value) && merged.MergedCell(field).Has(sides[r.side].Value) {
				merged.Dispute(field, sides)
			}
		}
	}
}

// findRedirection returns the field values that make the reference r point to the new key of the row that it
// refers to. If no such values exist, the result instead unsets one of the reference's columns. If all these
// columns belong to the referring row's key, the result deletes that row.
func (p *planner) findRedirection(r *reference) map[string][]byte {
	at := slices.IndexFunc(r.columns, r.isField)
	if at < 0 {
		return map[string][]byte{cellmerge.Existence: nil}
	}
	unset := map[string][]byte{r.columns[at]: nil}

	was, now := p.findNewKey(r)
	if len(now) != len(r.columns) || len(was) != len(now) {
		return unset
	}
	fields := map[string][]byte{}
	for i, id := range r.columns {
		text, isText := now[i].Text()
		n, isNumber := now[i].BigInt()
		switch {
		case bytes.Equal(key.Append(nil, was[i]), key.Append(nil, now[i])):
		case r.isField(id) && isText:
			fields[id] = value.AppendText(nil, text)
		case r.isField(id) && isNumber && n.IsInt64():
			fields[id] = value.AppendInt(nil, n.Int64())
		default:
			return unset
		}
	}
	return fields
}

// findNewKey returns the old and the new key of the row that the author of the reference r meant. Both are
// nil unless two rows were created under the old key, and a user resolved that conflict by keeping both rows.
// In that case the transaction after the resolution inserts the displaced row under the new key.
func (p *planner) findNewKey(r *reference) (was, now []key.Component) {
	rivals := p.Open(p.Before(r.decision), r.to)[cellmerge.Existence]
	next := cellmerge.Tx{Batch: r.decision.Batch, Index: r.decision.Index + 1}
	if !rivals.HasRivals() || rivals[1].By != rivals[len(rivals)-1].By || next.Index >= p.batch(next.Batch).Count {
		return nil, nil
	}
	ops, _ := p.operations(next)
	if len(ops) != 1 || ops[0].Code != operation.Insert || ops[0].Table != r.parent {
		return nil, nil
	}

	_, _, oldTuple, _ := key.Split([]byte(r.to))
	_, _, newTuple, _ := key.Split(ops[0].Key)
	was, _ = key.Decode(oldTuple) // both keys come from operations, which the decoder has checked
	now, _ = key.Decode(newTuple)
	return was, now
}
