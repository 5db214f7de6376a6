package edit

import (
	"math"
	"slices"

	"aergo/internal/lists"
	"aergo/ops/spill"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/migration"
	"aergo/table/value"
)

// A spool is a list of requested transactions, whose earlier parts may be in a file. It only grows at
// its end, so a copy of the struct remembers the list as it was.
type spool struct {
	parts     []spoolPart
	tail      [][]table.Spec // follows the parts
	tailBytes int64

	count, ops int
	sizeBytes  int64 // by WriteBytes
	valueBytes int   // a lower bound of the encoded size
	tables     []tableRun
	defined    []string // the tables whose columns are changed, and "" for a call
}

// A spoolPart is some transactions in a file, or else in memory.
type spoolPart struct {
	file     *spill.File
	at       spill.Extent
	measured migration.Extent // of the transactions in the file, for Draft.Measure
	held     [][]table.Spec
}

// A tableRun is the transactions from the index first on that begin with the same table.
type tableRun struct {
	table string
	first int
}

const (
	// rowBytes is the approximate overhead of an operation.
	rowBytes = 64
	// minOpBytes is the least that an operation takes in a payload, without its fields.
	minOpBytes = 6
	// partBytes is the size from which the tail of a spool becomes a part.
	partBytes = 256 << 10
)

// WriteBytes returns the size by which operations count towards the limits of a transaction.
func WriteBytes(specs []table.Spec) (n int64) {
	for i := range specs {
		n += rowBytes
		for _, f := range specs[i].Fields {
			n += int64(len(f.Name) + len(f.Enc))
		}
	}
	return n
}

// add appends a transaction, which it retains, and counts it in to. to may be nil.
func (s *spool) add(specs []table.Spec, to *overflow) error {
	if n := len(s.tables); n == 0 || s.tables[n-1].table != specs[0].Table {
		s.tables = append(s.tables, tableRun{specs[0].Table, s.count})
	}
	if isSchemaOrCall(specs) {
		s.defined = append(s.defined, specs[0].Table)
	}
	s.valueBytes += minOpBytes * len(specs)
	for _, f := range specs[0].Fields {
		s.valueBytes += 1 + len(f.Enc)
	}
	size := WriteBytes(specs)
	s.tail, s.tailBytes = append(s.tail, specs), s.tailBytes+size
	s.count, s.ops, s.sizeBytes = s.count+1, s.ops+len(specs), s.sizeBytes+size

	to.note(size)
	if !to.isActive() || s.tailBytes < min(partBytes, to.AfterBytes) {
		return nil
	}
	return s.moveTail(to)
}

// moveTail turns the tail into a part. Calls are rare, and keep their part in memory.
func (s *spool) moveTail(to *overflow) error {
	part := spoolPart{held: s.tail}
	if !slices.ContainsFunc(s.tail, isCall) {
		to.encoded = encodeTransactions(to.encoded[:0], s.tail)
		at, err := to.File.Write(to.encoded)
		if err != nil {
			return err
		}
		part = spoolPart{file: to.File, at: at}
		measure(s.tail, &part.measured)
	}
	s.parts, s.tail, s.tailBytes = append(s.parts, part), nil, 0
	return nil
}

// join appends the transactions of later.
func (s *spool) join(later *spool) {
	if later.parts != nil {
		s.parts = append(append(s.parts, spoolPart{held: s.tail}), later.parts...)
		s.tail, s.tailBytes = nil, 0
	}
	s.tail, s.tailBytes = append(s.tail, later.tail...), s.tailBytes+later.tailBytes
	for _, run := range later.tables {
		s.tables = append(s.tables, tableRun{run.table, s.count + run.first})
	}
	s.defined = append(s.defined, later.defined...)
	s.count, s.ops = s.count+later.count, s.ops+later.ops
	s.sizeBytes, s.valueBytes = s.sizeBytes+later.sizeBytes, s.valueBytes+later.valueBytes
}

// tablesFrom returns the tables with which the transactions from the index first on begin.
func (s *spool) tablesFrom(first int) (names []string) {
	end := s.count
	for _, run := range slices.Backward(s.tables) {
		if end <= first {
			break
		}
		names, end = append(names, run.table), run.first
	}
	return names
}

// eachPart calls fn with all transactions in order, some at a time.
func (s *spool) eachPart(fn func([][]table.Spec) error) error {
	for _, part := range s.parts {
		all, err := part.read()
		if err != nil {
			return err
		}
		if err := fn(all); err != nil {
			return err
		}
	}
	return fn(s.tail)
}

// each calls fn with each transaction in order.
func (s *spool) each(fn func([]table.Spec) error) error {
	return s.eachPart(func(all [][]table.Spec) error {
		return lists.Each(all, fn)
	})
}

func (p spoolPart) read() ([][]table.Spec, error) {
	if p.file == nil {
		return p.held, nil
	}
	data, err := p.file.Read(p.at)
	if err != nil {
		return nil, err
	}
	return decodeTransactions(data)
}

// switchesOf lists the truth values of an operation, in the order of their bits.
func switchesOf(s *table.Spec) [6]*bool {
	return [...]*bool{&s.Whole, &s.Literal, &s.KeepsUnits, &s.IsDerived, &s.IsSaved, &s.IsCopied}
}

// encodeTransactions appends transactions without calls to b. Only the same process reads the result.
func encodeTransactions(b []byte, all [][]table.Spec) []byte {
	b = object.AppendArray(b, len(all))
	var tuple []byte
	for _, specs := range all {
		b = object.AppendArray(b, len(specs))
		for i := range specs {
			s := &specs[i]
			bits := uint64(s.Code) | uint64(s.Flags)<<8
			for at, isOn := range switchesOf(s) {
				if *isOn {
					bits |= 1 << (16 + at)
				}
			}
			tuple = rowkey.Append(tuple[:0], s.Key...)
			b = object.AppendBytes(object.AppendText(object.AppendUint(b, bits), s.Table), tuple)
			b = object.AppendText(b, s.Update)
			b = object.AppendArray(appendFields(appendFields(b, s.Fields), s.Saw), len(s.Unset))
			for _, name := range s.Unset {
				b = object.AppendText(b, name)
			}
		}
	}
	return b
}

func appendFields(b []byte, fields []value.Field) []byte {
	b = object.AppendArray(b, len(fields))
	for _, f := range fields {
		b = object.AppendBytes(object.AppendText(b, f.Name), f.Enc)
	}
	return b
}

const unlimited = math.MaxInt32

func decodeTransactions(data []byte) (all [][]table.Spec, err error) {
	r := object.NewReader(data)
	all = make([][]table.Spec, r.Array(len(data)))
	for n := range all {
		all[n] = make([]table.Spec, r.Array(len(data)))
		for i := range all[n] {
			s, bits := &all[n][i], r.Uint()
			s.Code, s.Flags, s.Table = table.Code(bits), table.Flags(bits>>8), r.Text(unlimited)
			for at, isOn := range switchesOf(s) {
				*isOn = bits>>(16+at)&1 == 1
			}
			if s.Key, err = rowkey.Decode(r.Bytes(unlimited)); err != nil {
				return nil, err
			}
			s.Update = r.Text(unlimited)
			s.Fields = readFields(r)
			s.Saw = readFields(r)
			for range r.Array(len(data)) {
				s.Unset = append(s.Unset, r.Text(unlimited))
			}
		}
	}
	return all, r.End()
}

func readFields(r *object.Reader) (fields []value.Field) {
	n := r.Array(unlimited)
	fields = slices.Grow(fields, n)
	for range n {
		f := value.Field{Name: r.Text(unlimited)}
		if enc := r.Bytes(unlimited); len(enc) > 0 {
			f.Enc = slices.Clip(enc)
		}
		fields = append(fields, f)
	}
	return fields
}
