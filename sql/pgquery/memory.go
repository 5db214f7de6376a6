package pgquery

import (
	"encoding/binary"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

const (
	defaultMemoryBytes = 256 << 20
	reserveStepBytes   = 1 << 20 // the unit of reservations from the server; the first is free
	sliceBytes         = 24
	valueBytes         = 16
	nodeBytes          = 256 // per node of a compiled statement
	operandBytes       = 256 // per operand of such a node, for its closures and conversions
	entryBytes         = 64  // per map entry, excluding the key
)

// memory is the budget of a statement.
type memory struct {
	usedBytes, maxBytes, reservedBytes int64
	reserve                            func(moreBytes int64) error // may be nil
}

func (m *memory) charge(n int64) {
	m.usedBytes += n
	if m.usedBytes > m.maxBytes {
		err := pgparse.Errorf(codeNoMemory, "the statement needs more than %d MiB of memory", m.maxBytes>>20)
		panic(err.WithHint("sort, group or join fewer rows: narrow the query with WHERE or LIMIT"))
	}
	if missing := m.usedBytes - m.reservedBytes - reserveStepBytes; missing > 0 && m.reserve != nil {
		check(m.reserve(missing + reserveStepBytes))
		m.reservedBytes += missing + reserveStepBytes
	}
}

// chargeResults makes x charge the memory budget for the largest value that x has computed. This is needed
// although each operation keeps at most its last result: a one-kilobyte statement can have a hundred
// operations that produce 16 MiB each.
func (c *compiler) chargeResults(x *expr) *expr {
	if x.typ.Info().Bytes > 0 {
		return x
	}
	eval, largest := x.eval, 0
	x.eval = func() value {
		v := eval()
		size := pgtype.Size(v)
		if size > largest {
			c.memory.charge(int64(size - largest))
			largest = size
		}
		return v
	}
	return x
}

// close returns all reserved memory to the server.
func (m *memory) close() {
	if m.reservedBytes > 0 {
		_ = m.reserve(-m.reservedBytes) // releasing memory cannot fail
		m.reservedBytes = 0
	}
}

// account tracks the memory charged for one set of buffered rows, so that it can be released together.
type account struct {
	memory *memory
	bytes  int64
	slab   []value // the free part of the block from which newRow cuts rows
}

// maxSlabValues limits the number of values in one block of memory from which newRow allocates rows.
const maxSlabValues = 1024

// newRow returns an empty row with capacity for n values. Successive rows share a slab, which makes them
// cheaper to allocate and to read again. Any one row keeps its whole slab alive, so the rows must be dropped
// together.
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
	a.memory.charge(int64(n))
}

// copyRow returns a copy of row, and charges its size to the account.
func (a *account) copyRow(row []value) []value {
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
	byValue map[int64]int // replaces numbers for rows that consist of one integer
	// dense replaces byValue for the integers that were small when they arrived, as most keys are. It has a
	// row's number plus 1 at the integer's position, so that neighbouring keys share a line of the cache.
	dense   []int32
	count   int
	account *account
	key     []byte
}

// denseSlots bounds the length of rowSet.dense for each row, so that it takes less memory than a map.
const denseSlots = 4

func newRowSet(types []pgtype.Type, a *account) *rowSet {
	s := &rowSet{types: types, numbers: map[string]int{}, account: a}
	if len(types) == 1 && isInteger(types[0]) {
		s.byValue = map[int64]int{}
	}
	return s
}

// integerOf returns the integer under which the map s.byValue indexes a row. It returns false if the set does
// not use that map, or if the row's first value is not an integer.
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
		if uint64(integer) < uint64(len(s.dense)) && s.dense[integer] != 0 {
			return int(s.dense[integer] - 1), true
		}
		n, ok := s.byValue[integer]
		return n, ok
	}
	for i, t := range s.types {
		s.key = pgtype.AppendKey(s.key, t, withoutException(row[i]))
	}
	for i := range s.types {
		if e, ok := row[i].(*Exception); ok {
			s.key = append(binary.AppendUvarint(s.key, uint64(i)), e.Stored...)
		}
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
	n = s.count
	s.count++
	switch integer, ok := s.integerOf(row); {
	case !ok:
		s.numbers[string(s.key)] = n
	case uint64(integer) < uint64(denseSlots*s.count):
		s.dense = append(s.dense, make([]int32, max(int(integer)+1-len(s.dense), 0))...)
		s.dense[integer] = int32(s.count)
	default:
		s.byValue[integer] = n
	}
	return n, true
}
