package pgquery

import (
	"cmp"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

const (
	defaultMemoryBytes = 256 << 20
	reserveStepBytes   = 1 << 20 // taken from the server at a time; the first step is free
	sliceBytes         = 24
	valueBytes         = 16
	nodeBytes          = 128 // of a compiled statement
	entryBytes         = 64  // of a map, beside its key
)

// memory is the budget of a statement.
type memory struct {
	usedBytes, maxBytes, reservedBytes int64
	extraBytes                         int64                       // of usedBytes: see takeExtra
	reserve                            func(moreBytes int64) error // may be nil
}

func newMemory(maxBytes int64, reserve func(int64) error) memory {
	return memory{maxBytes: cmp.Or(maxBytes, defaultMemoryBytes), reserve: reserve}
}

func (m *memory) take(n int64) {
	m.usedBytes += n
	if m.usedBytes-m.extraBytes > m.maxBytes {
		err := pgparse.Errorf(codeNoMemory, "the statement needs more than %d MiB of memory", m.maxBytes>>20)
		panic(failure{err.WithHint("sort, group or join fewer rows: narrow the query with WHERE or LIMIT")})
	}
	if missing := m.usedBytes - m.reservedBytes - reserveStepBytes; missing > 0 && m.reserve != nil {
		check(m.reserve(missing + reserveStepBytes))
		m.reservedBytes += missing + reserveStepBytes
	}
}

// takeExtra takes memory that has a limit of its own, and so counts only towards the server's.
func (m *memory) takeExtra(n int64) {
	m.extraBytes += n
	m.take(n)
}

// chargeResults makes an expression charge the largest value that it has computed. Each operation keeps at
// most its last value, but a statement of a kilobyte can have a hundred that make 16 MiB each.
func (c *compiler) chargeResults(x *expr) *expr {
	if x.typ.Info().Bytes > 0 {
		return x
	}
	eval, largest := x.eval, 0
	x.eval = func() value {
		v := eval()
		size := pgtype.Size(v)
		if size > largest {
			c.memory.take(int64(size - largest))
			largest = size
		}
		return v
	}
	return x
}

// close returns all that was reserved.
func (m *memory) close() {
	if m.reservedBytes > 0 {
		_ = m.reserve(-m.reservedBytes) // returning cannot fail
		m.reservedBytes = 0
	}
}

// account is the share of a budget that one set of kept rows has taken.
type account struct {
	memory *memory
	bytes  int64
	slab   []value // the free part of the block from which newRow cuts rows
}

// maxSlabValues bounds a block of rows.
const maxSlabValues = 1024

// newRow returns an empty row with room for n values. Successive rows lie side by side, which makes
// them cheaper to allocate and to read again. One of them holds on to its neighbours, so all have to be
// dropped together.
func (a *account) newRow(n int) []value {
	if len(a.slab) < n || a.slab == nil {
		a.slab = make([]value, max(n, min(int(a.bytes)/valueBytes/8, maxSlabValues)))
	}
	row := a.slab[:0:n]
	a.slab = a.slab[n:]
	return row
}

func (c *compiler) newAccount() *account { return &account{memory: &c.memory} }

func (a *account) charge(n int) {
	a.bytes += int64(n)
	a.memory.take(int64(n))
}

// keep returns a copy of a row, and charges it.
func (a *account) keep(row []value) []value {
	a.charge(rowBytes(row))
	return append(a.newRow(len(row)), row...)
}

func (a *account) release() {
	a.memory.usedBytes -= a.bytes
	a.bytes, a.slab = 0, nil
}

func rowBytes(row []value) int {
	n := sliceBytes + valueBytes*len(row)
	for _, v := range row {
		if v != nil {
			n += pgtype.Size(v)
		}
	}
	return n
}

// rowSet is a set of rows, in which NULL equals NULL. It numbers the rows in the order of their arrival.
type rowSet struct {
	types   []pgtype.Type
	numbers map[string]int
	byValue map[int64]int // instead, for the rows that are one integer
	account *account
	key     []byte
}

func newRowSet(types []pgtype.Type, a *account) *rowSet {
	s := &rowSet{types: types, numbers: map[string]int{}, account: a}
	if len(types) == 1 && isInteger(types[0]) {
		s.byValue = map[int64]int{}
	}
	return s
}

// integerOf returns the key of a row in byValue, and reports whether the row belongs there.
func (s *rowSet) integerOf(row []value) (int64, bool) {
	if s.byValue == nil {
		return 0, false
	}
	n, ok := row[0].(int64)
	return n, ok
}

// find returns the number of a row, and whether the set has the row.
func (s *rowSet) find(row []value) (int, bool) {
	s.key = s.key[:0]
	if integer, ok := s.integerOf(row); ok {
		n, ok := s.byValue[integer]
		return n, ok
	}
	for i, t := range s.types {
		s.key = pgtype.AppendKey(s.key, t, row[i])
	}
	n, ok := s.numbers[string(s.key)]
	return n, ok
}

// add returns the number of a row, and whether the row is new.
func (s *rowSet) add(row []value) (n int, isNew bool) {
	if n, ok := s.find(row); ok {
		return n, false
	}
	s.account.charge(entryBytes + len(s.key))
	n = len(s.numbers) + len(s.byValue)
	if integer, ok := s.integerOf(row); ok {
		s.byValue[integer] = n
	} else {
		s.numbers[string(s.key)] = n
	}
	return n, true
}
