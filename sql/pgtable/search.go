package pgtable

import (
	"bytes"
	"errors"
	"slices"

	"aergo/format"
	"aergo/internal/lists"
	"aergo/ops/columnar"
	"aergo/ops/index"
	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/sql/pgquery"
	"aergo/sql/pgtype"
	"aergo/table/value"
)

// search reads some columns of a table. It can be run repeatedly with different values for its terms.
type search struct {
	pgquery.Request
	access
	table *storedTable

	columns    []int // the column of each field; columns[:decoded] are returned, the rest only filter
	fields     []columnar.Field
	decoded    int
	exceptions []bool // for each decoded column, whether the text of an exception is wanted
	memos      []memo // a cache for each decoded column
	wantsID    bool
	row        []pgtype.Value

	reader   *columnar.Reader // nil if the revision has no such table
	revision *string          // the revision of reader
	lookup   *index.Lookup
}

// Open implements pgquery.Table.
func (t *storedTable) Open(r pgquery.Request) pgquery.Search { return t.newSearch(r).run }

func (t *storedTable) newSearch(r pgquery.Request) *search {
	n := len(t.columns)
	s := &search{Request: r, table: t, row: make([]pgtype.Value, 2*n+1), wantsID: slices.Contains(r.Values, 2*n)}
	if r.IsVarying { // columns may have had other types at other revisions
		s.Terms = slices.Clone(r.Terms)
		for i, term := range s.Terms {
			if !slices.Contains(t.Table.Key, term.Column) {
				s.Terms[i].Type = 0
			}
		}
	}
	s.access = t.chooseAccess(s.Terms)
	if r.IsVarying {
		s.index, s.words = nil, -1
	}

	for _, at := range r.Values {
		if at < n {
			s.fieldOf(at)
			s.exceptions = append(s.exceptions, slices.Contains(r.Values, n+at))
			t.read = append(t.read, t.columns[at].Name)
		}
	}
	s.decoded = len(s.columns)
	s.memos = make([]memo, s.decoded)
	for _, term := range s.Terms {
		s.fieldOf(term.Column)
	}
	return s
}

// fieldOf returns the index of the field that reads a column, and adds one if necessary.
func (s *search) fieldOf(column int) int {
	if at := slices.Index(s.columns, column); at >= 0 {
		return at
	}
	s.columns = append(s.columns, column)
	s.fields = append(s.fields, s.table.field(column, s.table.hasInferredColumns || s.IsVarying))
	return len(s.columns) - 1
}

func (s *search) openReader(revision string) error {
	if s.revision != nil && *s.revision == revision {
		return nil
	}
	t, rows := s.table, s.table.rows
	s.reader, s.revision = nil, &revision
	if s.IsVarying {
		var err error
		rows, err = t.db.reader.Table(t.db.ctx, t.Name, revision)
		if errors.Is(err, query.ErrNoTable) { // the table does not exist at this revision
			return nil
		}
		if err != nil {
			return err
		}
	}
	s.reader = columnar.NewTable(rows, t.hasInferredColumns || s.IsVarying).NewReader(t.db.ctx, s.fields)
	return nil
}

// keyRange is the range of encoded keys with from <= key < to. A nil to means no upper bound.
type keyRange struct{ from, to []byte }

// run implements pgquery.Search.
func (s *search) run(revision string, values []pgtype.Value, yield func([]pgtype.Value) bool) error {
	if err := s.openReader(revision); err != nil || s.reader == nil {
		return err
	}
	defer s.reader.Stop()

	operands := s.encodeOperands(values)
	ranges, arePoints := s.keyRanges(operands)
	if len(ranges) == 1 && len(s.key.equal) > 0 && s.index == nil && s.words < 0 && !s.IsBackwards {
		if b, first, end := s.reader.Cached(ranges[0].from, ranges[0].to); b != nil {
			_, err := s.yieldRows(b, first, end, yield)
			return err
		}
	}
	if arePoints {
		tuples := lists.Map(ranges, func(r keyRange) []byte { return r.from })
		return s.readKeys(tuples, nil, yield)
	}

	where, keys := s.conditions(operands)
	tuples, ok, err := s.searchIndex(keys)
	if s.words >= 0 {
		tuples, ok, err = s.searchWords(values[s.words])
	}
	if err != nil {
		return err
	}
	if ok {
		for _, r := range ranges { // an index covers only the quoted rows
			if err := s.table.rows.CheckQuotes(s.table.db.ctx, r.from, r.to); err != nil {
				return err
			}
		}
		return s.readKeys(tuples, where, yield)
	}

	if s.IsBackwards {
		slices.Reverse(ranges)
	}
	for _, r := range ranges {
		s.reader.Range(r.from, r.to, s.IsBackwards, where)
		if more, err := s.readRows(yield); !more {
			return err
		}
	}
	return nil
}

// encodeOperands returns, for each condition of the search ([pgquery.Term]), the values to compare with, in
// their stored encoding. A condition's list is nil if the condition cannot be used, as for a date that aergo
// cannot store.
func (s *search) encodeOperands(values []pgtype.Value) [][][]byte {
	all := make([][][]byte, len(s.Terms))
	for i, term := range s.Terms {
		if !s.table.Decides(term) {
			continue
		}
		list := values[i : i+1]
		if a, ok := values[i].(pgtype.Array); ok {
			list = a.Elements
		}
		all[i] = make([][]byte, 0, len(list))
		for _, v := range list {
			enc, err := pgtype.Encode(nil, term.Type, v)
			if err != nil {
				all[i] = nil
				break
			}
			if v != nil {
				all[i] = append(all[i], enc)
			}
		}
	}
	return all
}

// keyRanges returns the ranges of keys that may contain matches, in ascending order, and whether each range
// is a single complete key.
func (s *search) keyRanges(operands [][][]byte) (ranges []keyRange, arePoints bool) {
	// extend appends each value of a search condition (term) to each key prefix, and returns all the
	// combinations. It returns nil if the condition cannot be used to look up keys.
	extend := func(prefixes [][]byte, term int) [][]byte {
		if term < 0 || operands[term] == nil {
			return nil
		}
		longer := [][]byte{}
		for _, enc := range operands[term] {
			part, ok := format.KeyOf(s.table.Columns[s.Terms[term].Column].Storage, enc)
			if !ok {
				return nil
			}
			for _, p := range prefixes {
				longer = append(longer, key.Append(slices.Clip(p), part))
			}
		}
		return longer
	}

	prefixes, fixed := [][]byte{nil}, 0
	for _, term := range s.key.equal {
		longer := extend(prefixes, term)
		if longer == nil {
			break
		}
		prefixes = longer
		fixed++
	}
	slices.SortFunc(prefixes, bytes.Compare)
	prefixes = slices.CompactFunc(prefixes, bytes.Equal)

	var lows, highs [][]byte
	if fixed == len(s.key.equal) {
		lows, highs = extend(prefixes, s.key.low), extend(prefixes, s.key.high)
	}
	for i, p := range prefixes {
		r := keyRange{p, key.PrefixEnd(p)}
		if lows != nil {
			r.from = lows[i]
		}
		if highs != nil {
			r.to = key.PrefixEnd(highs[i])
		}
		if r.to == nil || bytes.Compare(r.from, r.to) < 0 {
			ranges = append(ranges, r)
		}
	}
	return ranges, fixed == len(s.table.Table.Key)
}

// conditions converts the search's terms, each of which compares a column with values, to filters for package
// columnar. It also returns the sort keys of each term's values.
func (s *search) conditions(operands [][][]byte) (where []columnar.Condition, keys [][][]byte) {
	keys = make([][][]byte, len(s.Terms))
	for i, term := range s.Terms {
		if operands[i] == nil {
			continue
		}
		k := columnar.Condition{Column: s.fieldOf(term.Column), Operator: columnar.Equal, Keys: [][]byte{}}
		if term.Operator != "in" {
			k.Operator = columnar.OperatorOf(term.Operator)
		}
		for _, enc := range operands[i] {
			k.Keys = append(k.Keys, s.fields[k.Column].AppendKey(nil, enc))
		}
		slices.SortFunc(k.Keys, bytes.Compare)
		where, keys[i] = append(where, k), k.Keys
	}
	return where, keys
}

// searchIndex uses an index to return the keys of the rows that may match. ok is false if the table must be
// scanned instead.
func (s *search) searchIndex(keys [][][]byte) (tuples [][]byte, ok bool, err error) {
	if s.index == nil || slices.ContainsFunc(s.indexed.terms(), func(term int) bool { return keys[term] == nil }) {
		return nil, false, nil
	}
	var want index.Search
	for _, term := range s.indexed.equal {
		if len(keys[term]) == 0 {
			return nil, true, nil
		}
		want.Equal = append(want.Equal, keys[term])
	}
	if s.indexed.low >= 0 {
		want.From = keys[s.indexed.low][0]
	}
	if s.indexed.high >= 0 {
		want.To = keys[s.indexed.high][0]
	}

	t := s.table
	count, err := t.Count()
	if err != nil {
		return nil, false, err
	}
	if s.lookup == nil {
		s.lookup = t.db.finder().In(t.rows, &s.index.Definition)
	}
	return s.lookup.Find(t.db.ctx, want, index.MostRows(count))
}

func (s *search) readKeys(tuples [][]byte, where []columnar.Condition, yield func([]pgtype.Value) bool) error {
	if s.IsBackwards {
		slices.Reverse(tuples)
	}
	s.reader.Keys(tuples, where)
	_, err := s.readRows(yield)
	return err
}

// readRows passes the reader's remaining rows to yield, and reports whether yield wants more.
func (s *search) readRows(yield func([]pgtype.Value) bool) (more bool, err error) {
	for {
		b, err := s.reader.Next()
		if err != nil || b == nil {
			return err == nil, err
		}
		if more, err := s.yieldRows(b, 0, b.Len(), yield); !more {
			return false, err
		}
	}
}

// yieldRows is like readRows, for the rows from first to end in b.
func (s *search) yieldRows(b *columnar.Batch, first, end int, yield func([]pgtype.Value) bool) (more bool, err error) {
	for i := first; i < end; i++ {
		if s.Sieve != nil && !s.isAdmitted(b, i) {
			continue
		}
		if err := s.decodeRow(b, i); err != nil {
			return false, err
		}
		if !yield(s.row) {
			return false, nil
		}
	}
	return true, nil
}

// isAdmitted reports whether row i of b passes the search's [pgquery.Sieve]. Long values, which are stored
// outside the row, and values that cannot be decoded always pass.
func (s *search) isAdmitted(b *columnar.Batch, i int) bool {
	f := s.fieldOf(s.Sieve.Column)
	enc := b.Columns[f].At(i)
	if value.IsLong(enc) {
		return true
	}
	v, ok := s.memos[f].decode(s.table.columns[s.Sieve.Column].Type, enc)
	return !ok || s.Sieve.Admits(v)
}

func (s *search) decodeRow(b *columnar.Batch, i int) error {
	t := s.table
	for f, column := range s.columns[:s.decoded] {
		if s.exceptions[f] {
			s.row[len(t.columns)+column] = nil
		}
		enc := b.Columns[f].At(i)
		if !value.IsLong(enc) {
			var ok bool
			if s.row[column], ok = s.memos[f].decode(t.columns[column].Type, enc); ok {
				continue
			}
		}
		if err := t.decodeSlow(s.row, column, enc, b.Keys.At(i), s.exceptions[f]); err != nil {
			return err
		}
	}
	if s.wantsID {
		s.row[len(s.row)-1] = string(b.Keys.At(i))
	}
	return nil
}
