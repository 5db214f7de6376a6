package columnar

import (
	"bytes"
	"errors"
	"strconv"

	"aergo/table/decimal"
	"aergo/table/value"
)

// Function is an aggregate function. Every function except [Rows] ignores nulls. Every function except Rows
// and [Count] returns null if there is no value other than null.
type Function uint8

// The aggregate functions.
const (
	Rows  Function = iota // the number of rows
	Count                 // the number of non-null values
	Sum
	Min // applies to a column; the first of equal values wins
	Max
)

// Measure is an aggregate that is computed for each group.
type Measure struct {
	Function Function
	Of       *Formula // nil for Rows
}

// Formula is a column, a number, or exact arithmetic on two formulas. It is null if one of its columns is.
type Formula struct {
	Operator    byte // '+', '-' or '*'; 0 for none
	Left, Right *Formula
	Column      int // index into the fields that are read; -1 to use Number
	Number      decimal.Number
	// MaxInteger, unless it is 0, bounds the magnitude of the operator's result. A row that exceeds it makes
	// the summary fail with ErrNoSummary.
	MaxInteger int64
}

// Limits on the groups into which a table's rows are aggregated before the rest of a query sees them. Beyond
// these limits, aggregating early gains little.
const (
	maxGroups     = 1 << 18
	maxGroupBytes = 64 << 20
)

// ErrNoSummary says that rows cannot be aggregated: they have irregular values, or form too many groups.
var ErrNoSummary = errors.New("the rows cannot be added up")

// Summary reads the remaining rows of the search, and groups them by their values in the columns whose
// indexes the parameter by lists. It returns one row per group: the group's first row, followed by a column
// for each measure. Groups are in the order of their first rows. Summary uses at most about maxBytes of
// memory.
func (r *Reader) Summary(by []int, measures []Measure, maxBytes int) (*Batch, error) {
	s := newSummary(r.filter.fields, by, measures, maxBytes)
	if err := r.offloadSummary(s); err != nil {
		return nil, err
	}
	for {
		b, err := r.Next()
		if err != nil {
			return nil, err
		}
		if b == nil {
			return s.finish()
		}
		if err := s.add(b); err != nil {
			return nil, err
		}
	}
}

// summary holds the groups of the rows that have been added so far.
type summary struct {
	fields   []Field
	by       []int
	measures []Measure
	maxBytes int

	firsts       *Batch
	groupIndexes map[string]int // each group's row in firsts, by its values
	totals       []total        // for each group, one for each measure
	extremeBytes int
	key          []byte
	hasOverflow  bool // see Formula.MaxInteger
}

// total is the running value of one aggregate ([Measure]) for one group of rows.
type total struct {
	count   int64
	sum     decimal.Number
	extreme *extremum
}

type extremum struct{ key, enc []byte }

func newSummary(fields []Field, by []int, measures []Measure, maxBytes int) *summary {
	return &summary{
		fields: fields, by: by, measures: measures, maxBytes: min(maxBytes, maxGroupBytes),
		firsts: newBatch(len(fields) + len(measures)), groupIndexes: map[string]int{},
	}
}

func (s *summary) sizeBytes() int {
	const placeBytes, totalBytes = 48, 40
	return 2*s.firsts.SizeBytes() + placeBytes*len(s.groupIndexes) + totalBytes*len(s.totals) + s.extremeBytes
}

func (s *summary) add(b *Batch) error {
	for row := range b.Len() {
		for column := range s.fields {
			if b.IsIrregular(s.fields, column, row) {
				return ErrNoSummary
			}
		}

		totals := s.totals[s.groupIndex(b, row)*len(s.measures):]
		for i := range s.measures {
			s.accumulate(&s.measures[i], &totals[i], b, row)
		}
	}
	if s.hasOverflow {
		return ErrNoSummary
	}
	return s.checkSize()
}

// merge adds to s the groups of another summary, later, which covers subsequent rows. If later is nil, these
// rows could not be aggregated, and merge returns ErrNoSummary.
func (s *summary) merge(later *summary) error {
	if later == nil {
		return ErrNoSummary
	}
	firsts := &Batch{Keys: later.firsts.Keys, Columns: later.firsts.Columns[:len(s.fields)]}
	for group := range firsts.Len() {
		at := s.groupIndex(firsts, group) * len(s.measures)
		for i := range s.measures {
			t, more := &s.totals[at+i], later.totals[group*len(s.measures)+i]
			t.count += more.count
			t.sum = t.sum.Add(more.sum)
			if more.extreme != nil {
				s.updateExtremum(&s.measures[i], t, more.extreme.enc)
			}
		}
	}
	return s.checkSize()
}

func (s *summary) checkSize() error {
	if s.firsts.Len() > maxGroups || s.sizeBytes() > s.maxBytes {
		return ErrNoSummary
	}
	return nil
}

// groupIndex returns the index of a row's group, creating the group if necessary.
func (s *summary) groupIndex(b *Batch, row int) int {
	s.key = s.key[:0]
	for _, column := range s.by {
		s.key = append(s.key, b.Columns[column].At(row)...)
	}
	index, ok := s.groupIndexes[string(s.key)]
	if !ok {
		index = s.firsts.Len()
		s.groupIndexes[string(s.key)] = index
		s.firsts.add(b, row)
		s.totals = append(s.totals, make([]total, len(s.measures))...)
	}
	return index
}

// accumulate adds a row of b to t, the running total of the aggregate m.
func (s *summary) accumulate(m *Measure, t *total, b *Batch, row int) {
	switch {
	case m.Function == Rows:
		t.count++
	case m.Function == Sum || m.Of.Operator != 0 || m.Of.Column < 0:
		if n, ok := s.eval(m.Of, b, row); ok {
			t.count++
			t.sum = t.sum.Add(n)
		}
	case IsNull(b.Columns[m.Of.Column].At(row)):
	case m.Function == Count:
		t.count++
	default:
		s.updateExtremum(m, t, b.Columns[m.Of.Column].At(row))
	}
}

// updateExtremum keeps a value if it is the least or the greatest so far.
func (s *summary) updateExtremum(m *Measure, t *total, enc []byte) {
	s.key = s.fields[m.Of.Column].AppendKey(s.key[:0], enc)
	if t.extreme == nil {
		t.extreme = &extremum{}
	} else if order := bytes.Compare(s.key, t.extreme.key); order == 0 || (order < 0) != (m.Function == Min) {
		return
	}

	e := t.extreme
	s.extremeBytes -= cap(e.key) + cap(e.enc)
	e.key, e.enc = append(e.key[:0], s.key...), append(e.enc[:0], enc...)
	s.extremeBytes += cap(e.key) + cap(e.enc)
}

// eval returns the value of a formula for a row, or false if it is null.
func (s *summary) eval(f *Formula, b *Batch, row int) (result decimal.Number, ok bool) {
	if f.Operator == 0 {
		if f.Column < 0 {
			return f.Number, true
		}
		return NumberOf(b.Columns[f.Column].At(row))
	}

	left, ok := s.eval(f.Left, b, row)
	right, too := s.eval(f.Right, b, row)
	switch {
	case !ok || !too:
		return decimal.Number{}, false
	case f.Operator == '+':
		result = left.Add(right)
	case f.Operator == '-':
		result = left.Sub(right)
	default:
		result = left.Mul(right)
	}
	if f.MaxInteger != 0 {
		n, isSmall := result.SmallInt()
		s.hasOverflow = s.hasOverflow || !isSmall || max(n, -n) > f.MaxInteger
	}
	return result, true
}

// NumberOf returns the number that a value adds to a sum, or false if it is not a number.
func NumberOf(enc []byte) (decimal.Number, bool) {
	if coefficient, scale, ok := value.AsSmall(enc); ok {
		return decimal.New(coefficient, scale), true
	}
	n, ok := value.AsNumber(enc)
	if !ok {
		return decimal.Number{}, false
	}
	return decimal.NewFromBig(n.Coefficient, n.Scale), true
}

// hasTies reports whether the minimum or maximum values of two groups are equal but written differently, like
// 1.1 and 1.10. If the caller combined such groups, it could not tell which value came first.
func (s *summary) hasTies() bool {
	written := map[string]string{}
	for i, t := range s.totals {
		if t.extreme == nil {
			continue
		}
		k := strconv.Itoa(i%len(s.measures)) + " " + string(t.extreme.key)
		if other, ok := written[k]; ok && other != string(t.extreme.enc) {
			return true
		}
		written[k] = string(t.extreme.enc)
	}
	return false
}

// finish returns the first row of each group, with the group's aggregate values (counts, sums and extremes)
// appended as columns.
func (s *summary) finish() (*Batch, error) {
	if s.hasTies() {
		return nil, ErrNoSummary
	}

	var enc []byte
	for i, t := range s.totals {
		at := i % len(s.measures)
		switch function := s.measures[at].Function; {
		case function == Rows || function == Count:
			enc = value.AppendInt(enc[:0], t.count)
		case t.extreme != nil:
			enc = append(enc[:0], t.extreme.enc...)
		case t.count == 0:
			enc = value.AppendNull(enc[:0])
		default:
			var err error
			if enc, err = value.AppendDecimal(enc[:0], t.sum.Coefficient(), t.sum.Scale()); err != nil {
				return nil, ErrNoSummary // too many digits for a value
			}
		}
		s.firsts.Columns[len(s.fields)+at].Append(enc)
	}
	return s.firsts, nil
}
