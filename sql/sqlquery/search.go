package sqlquery

import (
	"slices"

	"github.com/ncruces/go-sqlite3"

	"aergo/ops/columnar"
	"aergo/repo/state/key"
)

// Filter implements sqlite3.VTabCursor. SQLite checks every row again, so a search may find too many but
// never too few.
func (c *rowsCursor) Filter(number int, _ string, args ...sqlite3.Value) error {
	return c.table.session.fail(c.search(c.table.session.plans[number], args))
}

func (c *rowsCursor) search(p *plan, args []sqlite3.Value) error {
	c.stop()
	if p != c.plan {
		c.plan, c.reader, c.revision = p, nil, nil
	}
	isNull := func(k term) bool { return args[k.argument].Type() == sqlite3.NULL }
	if slices.ContainsFunc(p.keyed, isNull) || slices.ContainsFunc(p.filters, isNull) {
		return nil // no row matches a comparison with NULL
	}
	if ok, err := c.open(args); !ok {
		return err
	}

	if found, err := c.searchHash(args); found || err != nil {
		return err
	}

	var where []columnar.Condition
	for _, k := range p.filters {
		if by, ok := c.table.columns[k.column].appendKey(nil, args[k.argument]); ok {
			where = append(where, columnar.Condition{Column: p.positions[k.column], Operator: k.operator, Keys: [][]byte{by}})
		}
	}
	if from, to, isPoint := c.keyRange(args); isPoint {
		c.point[0] = from
		p.work += columnar.PointWork
		c.reader.Keys(c.point[:], where)
	} else {
		c.reader.Range(from, to, p.backwards, where)
	}
	c.isStreaming = true
	return c.fetch()
}

// keyRange returns the range of encoded keys, from <= key < to, that a search covers. If isPoint is true,
// from is the only key.
func (c *rowsCursor) keyRange(args []sqlite3.Value) (from, to []byte, isPoint bool) {
	t := c.table
	prefix, fixed := c.prefix[:0], 0
	for _, k := range c.plan.keyed {
		part, ok := t.columns[k.column].keyComponent(args[k.argument])
		if !ok {
			break
		}
		switch {
		case k.operator == columnar.Equal:
			prefix = key.Append(prefix, part)
			fixed++
		case k.operator.IsLowerBound():
			from = key.Append(slices.Clone(prefix), part)
		default:
			to = key.PrefixEnd(key.Append(slices.Clone(prefix), part))
		}
	}

	c.prefix = prefix
	if fixed == len(t.keys) {
		return prefix, nil, true
	}
	if from == nil {
		from = prefix
	}
	if to == nil {
		to = key.PrefixEnd(prefix)
	}
	return from, to, false
}
