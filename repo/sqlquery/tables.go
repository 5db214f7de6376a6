package sqlquery

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/ncruces/go-sqlite3"

	"aergo/contract/exact"
	"aergo/repo/query"
	"aergo/repo/sqlquery/dialect"
	"aergo/repo/state/key"
)

// rowsTable is a table of the repository as a virtual table of SQLite's.
type rowsTable struct {
	session *session
	ref     tableRef
	module  string // by which SQLite knows it
	rows    *query.TableReader
	columns []column
	keys    []int // the column of each part of the key
	count   uint64
	part    bool // only columns that the script names are there: SQLite does not take them all

	points     map[string]point // rows that were found by their whole keys
	pointBytes int
}

func (s *session) newTable(ref tableRef) (*rowsTable, error) {
	rows, err := s.reader.Table(s.ctx, ref.name, ref.revision)
	if errors.Is(err, query.ErrNoTable) {
		if name, ok := s.inOtherCase(ref); ok {
			ref.name = name
			return s.newTable(ref)
		}
	}
	if err != nil {
		return nil, err
	}
	t := &rowsTable{session: s, ref: ref, rows: rows}
	if t.columns, err = s.columnsOf(ref.name, rows); err != nil {
		return nil, err
	}
	if len(t.columns) > maxColumns {
		t.part = true
		t.columns = slices.DeleteFunc(t.columns, func(c column) bool { return c.key < 0 && !s.isMentioned(c.name) })
	}
	for i, c := range t.columns {
		if c.key >= 0 {
			t.keys = append(t.keys, i)
		}
	}
	if !s.misfits[keyOf(ref.name)] && len(t.keys) > 0 {
		// A text that names a row is not where an integer is that does.
		from, to := []byte(nil), []byte{firstInteger}
		if first := &t.columns[t.keys[0]]; first.kind == dialect.Text || first.typ.IsDate() {
			from, to = to, nil
		}
		if n, err := rows.Count(s.ctx, from, to); err != nil {
			return nil, err
		} else if n > 0 && t.columns[t.keys[0]].isKeyed() && t.columns[t.keys[0]].kind != dialect.Bytes {
			s.misfits[keyOf(ref.name)] = true
			return s.newTable(ref)
		}
	}
	t.count, err = rows.Count(s.ctx, nil, nil)
	return t, err
}

// inOtherCase returns the name of the only table that a name means if capitals do not count, as they do not in SQL.
func (s *session) inOtherCase(ref tableRef) (name string, ok bool) {
	all, err := s.source.Tables(s.ctx, ref.revision)
	for _, t := range all {
		if strings.EqualFold(t.Name, ref.name) {
			if ok {
				return "", false
			}
			name, ok = t.Name, true
		}
	}
	return name, ok && err == nil
}

// firstInteger is above all encoded texts and below all encoded integers (see package key).
const firstInteger = 0x03

// isMentioned says whether a script has all parts of a column's name.
func (s *session) isMentioned(name string) bool {
	for part := range strings.SplitSeq(strings.ToLower(name), ".") {
		if !s.words[part] && !s.words[strings.ToLower(name)] {
			return false
		}
	}
	return true
}

func (t *rowsTable) described() *dialect.Table {
	out := &dialect.Table{Name: t.module, Takes: t.ref.each, Part: t.part}
	for _, c := range t.columns {
		out.Columns = append(out.Columns, dialect.Column{Name: c.name, Kind: c.kind, Odd: c.odd != nil})
	}
	return out
}

func quote(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// declaration is the table as SQLite is told of it. Its key tells rows apart, as a rowid would.
func (t *rowsTable) declaration() string {
	var columns, keys []string
	for _, c := range t.columns {
		columns = append(columns, quote(c.name)+" "+declarations[c.kind])
		if c.key >= 0 {
			keys = append(keys, quote(c.name))
		}
	}
	revision := "revision"
	for slices.ContainsFunc(t.columns, func(c column) bool { return strings.EqualFold(c.name, revision) }) {
		revision += "~"
	}
	return "CREATE TABLE x (" + strings.Join(columns, ", ") + ", " + quote(revision) + " HIDDEN, " + quote(dialect.KeyColumn) + " HIDDEN, PRIMARY KEY (" + strings.Join(keys, ", ") + ")) WITHOUT ROWID"
}

// A plan is a letter for each value that Filter gets: the revision, what the next part of the key equals, or a bound of
// the part behind those.
const (
	planRevision = 'r'
	planEqual    = '='
	planFrom     = '>'
	planTo       = '<'
)

// planBackwards is the number of a plan that reads rows from the last to the first.
const planBackwards = 1

// BestIndex implements sqlite3.VTab.
func (t *rowsTable) BestIndex(info *sqlite3.IndexInfo) error {
	var plan []byte
	use := func(i int, letter byte) {
		plan = append(plan, letter)
		info.ConstraintUsage[i] = sqlite3.IndexConstraintUsage{ArgvIndex: len(plan), Omit: letter == planRevision}
	}
	for i, c := range info.Constraint {
		if c.Column != len(t.columns) || c.Op != sqlite3.INDEX_CONSTRAINT_EQ {
			continue
		}
		if !c.Usable {
			return sqlite3.CONSTRAINT // before the revision is known there is nothing to read
		}
		use(i, planRevision)
	}
	rows := float64(max(t.count, 1))
	fixed := 0
	for ; fixed < len(t.keys); fixed++ {
		i := t.constraint(info, fixed, sqlite3.INDEX_CONSTRAINT_EQ)
		if i < 0 {
			break
		}
		use(i, planEqual)
		rows = math.Sqrt(rows)
	}
	if fixed == len(t.keys) {
		rows = 1
		info.IdxFlags = sqlite3.INDEX_SCAN_UNIQUE
	} else {
		if i := t.constraint(info, fixed, sqlite3.INDEX_CONSTRAINT_GT, sqlite3.INDEX_CONSTRAINT_GE); i >= 0 {
			use(i, planFrom)
			rows /= 4
		}
		if i := t.constraint(info, fixed, sqlite3.INDEX_CONSTRAINT_LT, sqlite3.INDEX_CONSTRAINT_LE); i >= 0 {
			use(i, planTo)
			rows /= 4
		}
	}
	if info.OrderByConsumed = t.isSorted(info.OrderBy, fixed); info.OrderByConsumed && info.OrderBy[len(info.OrderBy)-1].Desc {
		info.IdxNum = planBackwards
	}
	info.IdxStr = string(plan)
	if !info.OrderByConsumed && t.canGroup(info, fixed) {
		info.IdxNum, info.OrderByConsumed = planGrouped, true
		info.IdxStr += grouped(info.OrderBy[0].Column, info.ColumnsUsed)
	}
	info.EstimatedCost = 10 + rows
	info.EstimatedRows = int64(rows) + 1
	return nil
}

// constraint returns a usable constraint on a part of the key, -1 if there is none. Another collation than the column's
// finds other rows.
func (t *rowsTable) constraint(info *sqlite3.IndexInfo, part int, ops ...sqlite3.IndexConstraintOp) int {
	c := &t.columns[t.keys[part]]
	for i, k := range info.Constraint {
		if k.Usable && k.Column == t.keys[part] && slices.Contains(ops, k.Op) && c.isKeyed() && c.findsBy(info.Collation(i), k.Op) {
			return i
		}
	}
	return -1
}

// findsBy says whether keys find the rows that a comparison by a collation does.
func (c *column) findsBy(collation string, op sqlite3.IndexConstraintOp) bool {
	if c.typ.IsDate() {
		return collation == dialect.DateCollation || collation == "BINARY" && op == sqlite3.INDEX_CONSTRAINT_EQ
	}
	return c.kind == dialect.Integer || collation == "BINARY"
}

// isKeyed says whether rows are sorted by this part of the key as SQLite sorts it.
func (c *column) isKeyed() bool {
	return c.kind == dialect.Integer || c.kind == dialect.Text || c.kind == dialect.Bytes || c.typ.IsDate() && c.kind != dialect.TimestampZ
}

// isSorted says whether rows come in an order that is asked for, read forwards or backwards, if the first parts of the
// key are fixed.
func (t *rowsTable) isSorted(by []sqlite3.IndexOrderBy, fixed int) bool {
	part := 0
	for _, o := range by {
		for part < fixed && t.keys[part] != o.Column {
			part++
		}
		if part == len(t.keys) || t.keys[part] != o.Column || o.Desc != by[len(by)-1].Desc || !t.columns[o.Column].isKeyed() {
			return false
		}
		part++
	}
	return len(by) > 0
}

// component returns the part of a key that equals a value of SQLite's, and false if there may be others.
func (c *column) component(v sqlite3.Value) (key.Component, bool) {
	switch v.Type() {
	case sqlite3.INTEGER:
		if c.kind == dialect.Integer {
			return key.Int(v.Int64()), true
		}
		return key.Text(strconv.FormatInt(v.Int64(), 10)), c.kind == dialect.Text
	case sqlite3.TEXT:
		if c.kind == dialect.Text {
			return key.Text(v.Text()), true
		}
		if c.typ.IsDate() {
			return c.dateComponent(v.RawText())
		}
		return c.literal(v.Text())
	case sqlite3.BLOB:
		return key.Bytes(v.Blob(nil)), c.kind == dialect.Bytes
	}
	return key.Component{}, false
}

// literal is component for a text or a number in digits.
func (c *column) literal(text string) (key.Component, bool) {
	switch c.kind {
	case dialect.Text:
		return key.Text(text), true
	case dialect.Date, dialect.Time, dialect.Timestamp:
		return key.Text(text), c.isCanonical(text)
	case dialect.Integer:
		n, ok := exact.Parse([]byte(text))
		if small, fits := n.Int64(); ok && fits {
			return key.Int(small), true
		}
	}
	return key.Component{}, false
}

// keysOf returns the range of encoded keys that fulfil all conditions, and false if there is none for exactly these.
func (t *rowsTable) keysOf(all []dialect.Condition) (from, to []byte, ok bool) {
	var prefix []byte
	part := 0
	next := func(operators ...string) (found []byte, operator string) {
		if part == len(t.keys) {
			return nil, ""
		}
		c := &t.columns[t.keys[part]]
		i := slices.IndexFunc(all, func(k dialect.Condition) bool { return k.Column == c.name && slices.Contains(operators, k.Operator) })
		if i < 0 {
			return nil, ""
		}
		k, fits := c.literal(all[i].Value)
		if !fits {
			return nil, ""
		}
		operator = all[i].Operator
		all = slices.Delete(slices.Clone(all), i, i+1)
		return key.Append(slices.Clone(prefix), k), operator
	}
	for {
		fixed, _ := next("=")
		if fixed == nil {
			break
		}
		prefix = fixed
		part++
	}
	from, to = prefix, key.PrefixEnd(prefix)
	if low, operator := next(">", ">="); low != nil {
		if from = low; operator == ">" {
			from = key.PrefixEnd(low)
		}
	}
	if high, operator := next("<", "<="); high != nil {
		if to = high; operator == "<=" {
			to = key.PrefixEnd(high)
		}
	}
	if to != nil && string(from) > string(to) {
		from = to
	}
	return from, to, len(all) == 0
}
