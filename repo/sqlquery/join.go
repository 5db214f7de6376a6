package sqlquery

import (
	"slices"

	"github.com/ncruces/go-sqlite3"

	"aergo/repo/columnar"
	"aergo/repo/index"
)

// joining is what the searches of a plan have in common. SQLite joins by searching one table for each row of another.
// Once these searches have cost as much as reading the table, it is read into a hash, in which the further ones are made.
type joining struct {
	searches int
	work     uint64 // in rows that are read one after the other

	lookup      *index.Lookup
	isUnindexed bool // the index is not available

	hash       *columnar.Hash
	by         []term
	isTooLarge bool // for a hash
}

// hashed returns the equalities by which a hash would find rows, nil if the plan can have none.
func (p *plan) hashed() (by []term) {
	if p.hasVaryingKey() || p.table.ref.each {
		return nil
	}
	for _, k := range p.filters {
		if k.operator == columnar.Equal && !k.isGiven() && !k.isList {
			by = append(by, k)
		}
	}
	return by
}

// searchHash makes a search in the plan's hash, and says whether it could.
func (c *rowsCursor) searchHash(args []sqlite3.Value) (bool, error) {
	p := c.plan
	if p.searches++; p.hash == nil && !p.isTooLarge && p.searches > 1 && p.work >= c.table.count {
		if err := c.makeHash(); err != nil {
			return false, err
		}
	}
	if p.hash == nil {
		return false, nil
	}

	c.prefix = c.prefix[:0]
	for _, k := range p.by {
		var ok bool
		if c.prefix, ok = c.table.columns[k.column].appendKey(c.prefix, k.operand(args)); !ok {
			return false, nil
		}
	}
	c.order = p.hash.AppendRows(c.order, c.prefix)
	return true, c.show(p.hash.Batch)
}

// makeHash reads the rows that any search of the plan may find, unless the statement has no memory left for them.
func (c *rowsCursor) makeHash() error {
	p, s := c.plan, c.table.session
	p.by, p.isTooLarge = p.hashed(), true
	if p.by == nil {
		return nil
	}

	given := slices.DeleteFunc(slices.Clone(p.filters), func(k term) bool { return !k.isGiven() })
	if err := c.start(given, nil); err != nil {
		return err
	}
	left := int(s.memoryBytes) - s.hashBytes
	all, ok, err := c.rest(left / 2) // the other half is for the keys
	if !ok || err != nil {
		return err
	}
	size := 2*all.SizeBytes() + all.Len()*columnar.HashRowBytes
	if size > left {
		return nil
	}

	var places []int
	for _, k := range p.by {
		places = append(places, p.places[k.column])
	}
	p.hash, p.isTooLarge = columnar.NewHash(all, p.fields, places), false
	s.hashBytes += size
	return nil
}
