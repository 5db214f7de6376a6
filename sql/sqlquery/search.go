package sqlquery

import (
	"errors"
	"slices"

	"github.com/ncruces/go-sqlite3"

	"aergo/ops/columnar"
	"aergo/ops/index"
	"aergo/repo/state/key"
)

// Filter implements sqlite3.VTabCursor. SQLite checks every row again, so a search may find too many but
// never too few.
func (c *rowsCursor) Filter(number int, _ string, args ...sqlite3.Value) error {
	s := c.table.session
	err := c.search(s.plans[number], args)
	if errors.Is(err, columnar.ErrNoSummary) {
		s.needsRetry, s.rowByRow[c.table.ref.name] = true, true
		return errRetry
	}
	if err != nil {
		return s.fail(err)
	}
	return nil
}

func (c *rowsCursor) search(p *plan, args []sqlite3.Value) error {
	c.stop()
	if p != c.plan {
		c.plan, c.reader, c.revision = p, nil, nil
	}
	if slices.ContainsFunc(p.keyed, isNullIn(args)) || slices.ContainsFunc(p.filters, isNullIn(args)) {
		return nil // no row matches a comparison with NULL
	}
	if ok, err := c.open(args); !ok {
		return err
	}

	if found, err := c.searchHash(args); found || err != nil {
		return err
	}
	if err := c.start(p.filters, args); err != nil {
		return err
	}
	if p.measures == nil && p.groupBy < 0 {
		c.isStreaming = true
		return c.fetch()
	}

	s := c.table.session
	all, ok, err := c.readRemaining(int(s.MemoryBytes))
	if err != nil {
		return err
	}
	if !ok {
		return s.errTooMuchToSort()
	}
	for row := range all.Len() {
		c.order = append(c.order, int32(row))
	}
	return c.startBatch(all)
}

// isNullIn returns a function that reports whether a condition ([term]) compares its column with NULL, given
// the arguments that SQLite has passed for a search.
func isNullIn(args []sqlite3.Value) func(term) bool {
	return func(k term) bool { return !k.isLiteral() && !k.isList && args[k.argument].Type() == sqlite3.NULL }
}

// readRemaining returns the reader's remaining rows, or their groups if the table returns groups, and false
// if they exceed maxBytes.
func (c *rowsCursor) readRemaining(maxBytes int) (*columnar.Batch, bool, error) {
	if p := c.plan; p.measures != nil {
		all, err := c.reader.Summary(p.groupFields, p.measures, maxBytes)
		return all, true, err
	}
	return c.reader.All(maxBytes)
}

// start makes c.reader read the rows that the search selects. It narrows them by the key, by an index, and by
// each of filters that the reader can evaluate itself.
func (c *rowsCursor) start(filters []term, args []sqlite3.Value) error {
	p := c.plan
	var where []columnar.Condition
	var known []term // the term of each condition; argument is its index in where
	for _, k := range filters {
		condition, ok, err := k.condition(&c.table.columns[k.column], args)
		if err != nil {
			return err
		}
		if ok {
			condition.Column, k.argument = p.positions[k.column], len(where)
			where, known = append(where, condition), append(known, k)
		}
	}

	from, to, isPoint := c.keyRange(args)
	if isPoint {
		c.point[0] = from
		p.work += columnar.PointWork
		c.reader.Keys(c.point[:], where)
		return nil
	}
	tuples, ok, err := c.searchIndex(known, where)
	if err != nil {
		return err
	}
	if !ok {
		c.reader.Range(from, to, p.backwards, where)
		return nil
	}
	if err := c.table.rows.CheckQuotes(c.table.session.ctx, from, to); err != nil { // an index covers only the quoted rows
		return err
	}

	tuples = slices.DeleteFunc(tuples, func(t []byte) bool { return string(t) < string(from) || to != nil && string(t) >= string(to) })
	if p.backwards {
		slices.Reverse(tuples)
	}
	c.reader.Keys(tuples, where)
	return nil
}

// keyRange returns the range of encoded keys, from <= key < to, that a search covers. If isPoint is true,
// from is the only key.
func (c *rowsCursor) keyRange(args []sqlite3.Value) (from, to []byte, isPoint bool) {
	t := c.table
	prefix, fixed := c.prefix[:0], 0
	for _, k := range c.plan.keyed {
		part, ok := t.columns[k.column].keyComponent(k.operand(args))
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

// searchIndex uses an index to return the keys of the rows that may satisfy the conditions. ok is false if
// the table must be scanned instead.
func (c *rowsCursor) searchIndex(terms []term, where []columnar.Condition) (tuples [][]byte, ok bool, err error) {
	p, t := c.plan, c.table
	if t.candidateKeys != nil {
		if tuples, ok, err = t.candidateKeys(); ok || err != nil {
			p.work += uint64(1+len(tuples)) * index.RowCost
			return slices.Clone(tuples), ok, err
		}
	}
	if p.index == nil {
		return nil, false, nil
	}
	terms, _ = prefixTerms(terms, t.columnIndexes(p.index.Columns))
	if terms == nil {
		return nil, false, nil
	}

	var search index.Search
	for _, k := range terms {
		switch keys := where[k.argument].Keys; {
		case k.operator == columnar.Equal:
			search.Equal = append(search.Equal, keys)
		case k.operator.IsLowerBound():
			search.From = keys[0]
		default:
			search.To = keys[0]
		}
	}

	if p.lookup == nil {
		p.lookup = t.session.indexes.In(t.rows, p.index)
	}
	tuples, ok, err = p.lookup.Find(t.session.ctx, search, index.MostRows(t.count))
	p.work += uint64(1+len(tuples)) * index.RowCost
	return tuples, ok, err
}
