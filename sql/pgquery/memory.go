package pgquery

import (
	"cmp"
	"slices"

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
}

func (c *compiler) newAccount() *account { return &account{memory: &c.memory} }

func (a *account) charge(n int) {
	a.bytes += int64(n)
	a.memory.take(int64(n))
}

// keep returns a copy of a row, and charges it.
func (a *account) keep(row []value) []value {
	a.charge(rowBytes(row))
	return slices.Clone(row)
}

func (a *account) release() {
	a.memory.usedBytes -= a.bytes
	a.bytes = 0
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
	account *account
	key     []byte
}

func newRowSet(types []pgtype.Type, a *account) *rowSet {
	return &rowSet{types: types, numbers: map[string]int{}, account: a}
}

// find returns the number of a row, and whether the set has the row.
func (s *rowSet) find(row []value) (int, bool) {
	s.key = s.key[:0]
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
	n = len(s.numbers)
	s.numbers[string(s.key)] = n
	return n, true
}
