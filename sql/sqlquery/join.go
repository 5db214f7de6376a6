package sqlquery

import (
	"slices"

	"github.com/ncruces/go-sqlite3"

	"aergo/ops/columnar"
	"aergo/ops/index"
)

// hashJoin is what the searches of a plan have in common. SQLite joins by searching one table for each row of
// another. Once these searches have cost as much as reading the table, it is read into a hash, in which the
// further ones are made.
type hashJoin struct {
	searches int
	work     uint64 // in rows that are read sequentially

	lookup      *index.Lookup
	isUnindexed bool // the index is not available

	hash       *columnar.Hash
	by         []term // nil if the hash is by the whole key
	isUnhashed bool   // it can have none
}

// hashTerms returns the equality conditions on which to build a hash join, or nil if it would not help.
func (p *plan) hashTerms() (by []term) {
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
	if p.searches++; p.hash == nil && !p.isUnhashed && p.searches > 1 && p.work >= c.table.count {
		if err := c.makeHash(); err != nil {
			return false, err
		}
	}
	if p.hash == nil {
		return false, nil
	}

	key, ok := c.hashKey(args)
	if !ok {
		return false, nil
	}
	c.order = p.hash.AppendRows(c.order, key)
	return true, c.startBatch(p.hash.Batch)
}

// hashKey returns what a search looks for in the hash, and false if that cannot be determined.
func (c *rowsCursor) hashKey(args []sqlite3.Value) (key []byte, ok bool) {
	if c.plan.isPoint() {
		key, _, ok = c.keyRange(args)
		return key, ok
	}
	c.prefix = c.prefix[:0]
	for _, k := range c.plan.by {
		if c.prefix, ok = c.table.columns[k.column].appendKey(c.prefix, k.operand(args)); !ok {
			return nil, false
		}
	}
	return c.prefix, true
}

// makeHash reads the rows that any search of the plan may find, unless the statement has no memory left for
// them.
func (c *rowsCursor) makeHash() error {
	p, s := c.plan, c.table.session
	switch p.by, p.isUnhashed = p.hashTerms(), true; {
	case p.by != nil:
		given := slices.DeleteFunc(slices.Clone(p.filters), func(k term) bool { return !k.isGiven() })
		if err := c.start(given, nil); err != nil {
			return err
		}
	case p.isPoint() && p.hasVaryingKey() && p.measures == nil && !c.table.ref.each:
		c.reader.Range(nil, nil, false, nil)
	default:
		return nil
	}

	left := int(s.memoryBytes) - s.hashBytes
	all, ok, err := c.readRemaining(left / 2) // the other half is for the keys
	if !ok || err != nil {
		return err
	}
	size := 2*all.SizeBytes() + all.Len()*columnar.HashRowBytes
	if size > left {
		return nil
	}

	var positions []int
	for _, k := range p.by {
		positions = append(positions, p.positions[k.column])
	}
	p.hash, p.isUnhashed = columnar.NewHash(all, p.fields, positions), false
	s.hashBytes += size
	return nil
}
