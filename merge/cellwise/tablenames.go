package cellwise

import (
	"cmp"
	"slices"
	"strconv"

	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/value"
)

// The two sides of a merge may give the same name to different tables. The names are in different schema
// rows, so cellmerge sees no conflict. Instead, the merge records a conflict in the name of each table,
// between the values that this name has on the two sides:
//
//	ours:   t1: define a name=x
//	theirs: t2: define b name=x
//	merged: the name of a shows x (t1) and lists absent (t2); that of b shows absent (t1) and lists x (t2)
//
// Choosing the same transaction in all these conflicts gives the names that its side had, which are distinct.
//
// If x is the ID of a table that the other side has created, no resolution could give the name x to table a,
// because an ID stays reserved. The value x is then replaced by a substitute, x~2.

// tableClash is a name that one side has given to a table, and by which the other side knows another table.
type tableClash struct {
	name    string
	side    int          // the side that has renamed a table
	renamed *tableReview // the renamed table
	holder  *tableReview // the other side's table, whose name or ID is the disputed name
	// firstRow is a row of the table in holder. It is set if that table has no schema, and so exists only
	// through its rows.
	firstRow string
	by       [2]cellmerge.Tx // transaction that claims the name, by side
}

func (c *tableClash) isReserved() bool { return c.holder.name == c.name }

// listNameClaims returns the possible clashes between table names, without the transactions that claim the
// names. It adds to wanted the rows that are needed to find these transactions.
func (p *planner) listNameClaims(reviews []*tableReview, wanted map[string]bool) (claims []*tableClash) {
	for _, r := range reviews {
		for side := range 2 {
			c := &tableClash{name: r.schemas[side].Name(), side: side, renamed: r}
			if c.name == "" || c.name == r.schemas[1-side].Name() {
				continue
			}
			c.holder = p.findHolder(1-side, c.name)
			if c.holder == nil && p.reviews[c.name] == nil {
				c.firstRow = p.findFirstRow(1-side, c.name)
			}
			if c.firstRow != "" {
				c.holder = &tableReview{name: c.name}
				wanted[c.firstRow] = true
			}
			if c.holder != nil && c.holder != r {
				claims = append(claims, c)
			}
		}
	}
	return claims
}

// findHolder returns the table that has the given ID or name on a side. It considers only tables whose
// schemas differ between the sides, and returns nil if none matches.
func (p *planner) findHolder(side int, name string) (holder *tableReview) {
	if r := p.reviews[name]; r != nil && len(r.schemas[side]) > 0 && !r.schemas[side].IsDropped() {
		return r
	}
	for _, r := range p.reviews {
		if r.schemas[side].Name() == name && (holder == nil || r.name < holder.name) {
			holder = r
		}
	}
	return holder
}

// findFirstRow returns the state key of a table's first row on a side, or "" if it has no rows.
func (p *planner) findFirstRow(side int, tableID string) string {
	prefix, c := key.TablePrefix(tableID), p.side(side).state.Cursor(p.ctx)
	if c.Seek(prefix) && string(c.Key()) < string(key.PrefixEnd(prefix)) {
		return string(c.Key())
	}
	p.fail(c.Err())
	return ""
}

// findTableClashes examines claims, the cases in which two tables may have the same name after the merge. It
// records each case that arose because the two sides gave that name to different tables, neither side having
// seen the other's change. It adds to p.contested the schema rows of the tables whose names may end up in
// conflict.
func (p *planner) findTableClashes(claims []*tableClash) {
	for _, c := range claims {
		c.by[c.side] = p.lastWriter(c.side, c.renamed.key, table.NameField)
		c.by[1-c.side] = p.findHolderWriter(c)
		if slices.Contains(c.by[:], cellmerge.Tx{}) {
			continue
		}

		tables := p.findEntangled(c)
		for _, r := range tables {
			r.tableClashes = append(r.tableClashes, c)
			p.contested[r.key] = true
			if r != c.renamed {
				c.renamed.dependents = append(c.renamed.dependents, r.key)
			}
			if r != c.holder {
				c.holder.dependents = append(c.holder.dependents, r.key)
			}
		}
		if c.holder.key != "" {
			p.contested[c.holder.key] = true
		}
	}
}

// findHolderWriter is for two tables that compete for one name, and returns the transaction because of which
// the table c.holder has that name. Only one side of the merge has that transaction. The transaction has
// renamed or created the table, or conflicts with the other side's drop of the table.
func (p *planner) findHolderWriter(c *tableClash) cellmerge.Tx {
	side, r := 1-c.side, c.holder
	if c.firstRow != "" {
		return cmp.Or(p.lastWriter(side, c.firstRow, cellmerge.Existence), p.Call(p.side(side).ID, p.side(c.side).ID, c.firstRow))
	}
	for _, o := range r.objections {
		if o.side == side && o.part == "" {
			return o.by
		}
	}
	if c.isReserved() {
		return p.lastWriter(side, r.key, cellmerge.Existence)
	}
	return p.lastWriter(side, r.key, table.NameField, table.DroppedField)
}

// findEntangled returns the tables whose names must be decided together with c, a conflict in which two
// tables claim one name. It starts with the renamed table. For each table found, it takes the table's name on
// one side, and adds the table that has this name on the other side.
func (p *planner) findEntangled(c *tableClash) []*tableReview {
	tables := []*tableReview{c.renamed}
	for i := 0; i < len(tables); i++ {
		for side := range 2 {
			name := tables[i].schemas[side].Name()
			if name == "" {
				continue
			}
			r := p.findHolder(1-side, name)
			if r != nil && r.name != name && !slices.Contains(tables, r) {
				tables = append(tables, r)
			}
		}
	}
	return tables
}

// raiseTableClash records a conflict about the name of r's table in merged, the table's merged schema row. It
// does so only if both of the tables that compete for the name in c may end up with that name.
func (p *planner) raiseTableClash(c *tableClash, merged *cellmerge.RowResult, r *tableReview) {
	name := value.AppendText(nil, c.name)
	mayExist := func(t *tableReview) bool {
		return t.key == "" || p.merge.Row(t.key).MergedCell(table.DroppedField).Has(nil)
	}
	mayHaveName := func(t *tableReview) bool { return p.merge.Row(t.key).MergedCell(table.NameField).Has(name) }
	if !mayExist(c.renamed) || !mayExist(c.holder) || !mayHaveName(c.renamed) || !c.isReserved() && !mayHaveName(c.holder) {
		return
	}

	var sides [2]cellmerge.Alternative
	for side := range sides {
		sides[side] = cellmerge.Alternative{Value: r.schemas[side][table.NameField], By: c.by[side]}
	}
	if r == c.renamed && c.isReserved() && p.findTableDispute(c.name) == nil {
		sides[c.side].Value = value.AppendText(nil, p.findSubstitute(c.name))
		cell := slices.Clone(merged.MergedCell(table.NameField))
		for i := range cell {
			if value.Equal(cell[i].Value, name) {
				cell[i].Value = sides[c.side].Value
			}
		}
		merged.SetCell(table.NameField, cell)
	}
	merged.Dispute(table.NameField, sides)
}

// findSubstitute returns name with the first suffix ~2, ~3, ... that is not the name or ID of a table.
func (p *planner) findSubstitute(name string) string {
	for n := 2; ; n++ {
		suffix := "~" + strconv.Itoa(n)
		stem := []rune(name)
		for len(string(stem))+len(suffix) > key.MaxTableBytes {
			stem = stem[:len(stem)-1]
		}
		substitute := string(stem) + suffix
		isTaken := func(side int) bool {
			return p.schemaRow(p.side(side), substitute) != nil || p.findHolder(side, substitute) != nil
		}
		if p.err != nil || !isTaken(0) && !isTaken(1) {
			return substitute
		}
	}
}
