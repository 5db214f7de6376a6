package sqlquery

import (
	"slices"

	"github.com/ncruces/go-sqlite3"

	"aergo/ops/columnar"
)

// hashJoin is the state that all searches of one table under one query plan share. SQLite joins by searching
// one table for each row of another. Once these searches have cost as much as scanning the table, the table
// is read into a hash table, which serves the remaining searches.
type hashJoin struct {
	searches int
	work     uint64 // the cost so far, in rows read sequentially

	hash       *columnar.Hash
	by         []term // the terms of the hash key; nil for the table's whole key
	cannotHash bool   // building a hash has failed or would not help
}

// hashTerms returns the equality conditions on which to build a hash join, or nil if it would not help.
func (p *plan) hashTerms() (by []term) {
	if slices.ContainsFunc(p.keyed, func(k term) bool { return k.varies }) || p.table.ref.revisionVaries {
		return nil
	}
	for _, k := range p.filters {
		if k.operator == columnar.Equal {
			by = append(by, k)
		}
	}
	return by
}

// searchHash answers a search from the in-memory hash table of the plan's rows, which it builds once that is
// worthwhile. It reports whether the hash table could be used.
func (c *rowsCursor) searchHash(args []sqlite3.Value) (bool, error) {
	p := c.plan
	p.searches++
	if p.hash == nil && !p.cannotHash && p.searches > 1 && p.work >= c.table.count {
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
	if p.backwards {
		slices.Reverse(c.order)
	}
	c.batch, c.at = p.hash.Batch, -1
	return true, c.Next()
}

// hashKey returns the hash key that a search looks for, and false if it cannot be determined.
func (c *rowsCursor) hashKey(args []sqlite3.Value) (key []byte, ok bool) {
	if c.plan.isPoint() {
		key, _, ok = c.keyRange(args)
		return key, ok
	}
	c.prefix = c.prefix[:0]
	for _, k := range c.plan.by {
		if c.prefix, ok = c.table.columns[k.column].appendKey(c.prefix, args[k.argument]); !ok {
			return nil, false
		}
	}
	return c.prefix, true
}

// makeHash reads all rows that any search of the plan may find into a hash, unless they exceed the
// statement's remaining memory.
func (c *rowsCursor) makeHash() error {
	p, s := c.plan, c.table.session
	p.by, p.cannotHash = p.hashTerms(), true
	if p.by == nil && (!p.isPoint() || c.table.ref.revisionVaries) {
		return nil
	}

	c.reader.Range(nil, nil, false, nil)
	left := int(s.MemoryBytes) - s.hashBytes
	all, ok, err := c.reader.All(left / 2) // the other half is for the keys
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
	p.hash, p.cannotHash = columnar.NewHash(all, p.fields, positions), false
	s.hashBytes += size
	return nil
}
