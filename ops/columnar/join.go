package columnar

import (
	"bytes"
	"errors"
	"slices"

	"aergo/repo/state/key"
	"aergo/table/value"
)

// ErrNoJoin means that the caller has to join the rows itself: a value does not have the type of its column,
// or the rows are too large.
var ErrNoJoin = errors.New("rows cannot be joined in batches")

// PointWork is the cost of finding a row by its key, in rows that are read sequentially, if the nodes on its
// way are at hand.
const PointWork = 4

// Join adds to each row of a search the rows of other tables that it names by their keys. It is for one
// goroutine.
//
// It takes a batch of rows through one table after the other. At first it reads only the rows that a batch
// names, so that the first results are cheap. Once that has cost as much as reading a whole table, it reads
// that table into a hash.
type Join struct {
	First    *Reader // its search has begun
	Lookups  []Lookup
	Columns  []JoinColumn // of the result
	MaxBytes int          // of all hashes

	null    []byte
	batches []*Batch  // of each table
	rows    [][]int32 // for each table, its row in each result; noRow if it has none
	keys    Vector    // for each result, the encoded key that it names in the next table; empty for none
	cells   []byte    // of some results
	ends    []int     // of each value in cells, from the start of its result
}

// JoinColumn is a field of the first table of a join, which has the number 0, or of one of its lookups.
type JoinColumn struct{ Table, Field int }

// Lookup is a table in which a join finds rows by their keys.
type Lookup struct {
	Reader *Reader
	Count  uint64 // rows of the table
	Where  []Condition
	// Key has the values of the key's parts, which are integers or texts in earlier tables.
	Key []JoinColumn
	// IsOptional keeps the results for which the table has no row, as LEFT JOIN does.
	IsOptional bool

	work       uint64 // so far, in rows that are read sequentially
	hash       *Hash  // of the whole table
	isTooLarge bool   // for a hash
}

const noRow = -1

// maxLookupBytes bounds the rows that one batch names in a table.
const maxLookupBytes = 32 << 20

// Each calls fn for each result, in the order of the first table's search. The values are concatenated in
// cells and end at ends; both are valid during the call. Each fails with ErrNoJoin before the first result
// that a value of another type could affect.
func (j *Join) Each(fn func(cells []byte, ends []int) error) error {
	defer j.First.Stop()
	j.batches, j.rows = make([]*Batch, 1+len(j.Lookups)), make([][]int32, 1+len(j.Lookups))
	j.null = value.AppendNull(nil)
	for {
		more, err := j.joinBatch()
		if !more || err != nil {
			return err
		}
		for from := 0; from < len(j.rows[0]); {
			results := j.gather(from)
			for i, start := 0, 0; i < results; i++ {
				ends := j.ends[i*len(j.Columns):][:len(j.Columns)]
				end := start + ends[len(ends)-1]
				if err := fn(j.cells[start:end], ends); err != nil {
					return err
				}
				start = end
			}
			from += results
		}
	}
}

// gatherBytes is how many bytes of results are copied together.
const gatherBytes = 16 << 10

// gather copies the values of some results into cells, from the given one on, and returns their number. The
// values lie at random places, and a loop without calls lets the processor fetch several at a time.
func (j *Join) gather(from int) (results int) {
	cells, ends := j.cells[:0], j.ends[:0]
	for ; from+results < len(j.rows[0]) && len(cells) < gatherBytes; results++ {
		start := len(cells)
		for _, c := range j.Columns {
			cells = append(cells, j.valueAt(c, from+results)...)
			ends = append(ends, len(cells)-start)
		}
	}
	j.cells, j.ends = cells, ends
	return results
}

func (j *Join) valueAt(c JoinColumn, result int) []byte {
	row := j.rows[c.Table][result]
	if row == noRow {
		return j.null
	}
	return j.batches[c.Table].Columns[c.Field].At(int(row))
}

// joinBatch finds the results for the next batch of the first table, and reports whether there was a batch.
func (j *Join) joinBatch() (bool, error) {
	b, err := j.First.Next()
	if b == nil || err != nil {
		return false, err
	}
	if !b.fits(j.First.filter.fields) {
		return false, ErrNoJoin
	}
	j.batches[0], j.rows[0] = b, j.rows[0][:0]
	for row := range b.Len() {
		j.rows[0] = append(j.rows[0], int32(row))
	}

	for i := range j.Lookups {
		if err := j.lookUp(&j.Lookups[i], 1+i); err != nil {
			return false, err
		}
	}
	return true, nil
}

// lookUp adds the rows of a table to the results, and drops the results that need a row and have none.
func (j *Join) lookUp(l *Lookup, table int) error {
	j.keys.Reset()
	for result := range j.rows[0] {
		j.addKey(l.Key, result)
	}
	hash, err := j.readRows(l)
	if err != nil {
		return err
	}

	all := hash.appendFirstRows(j.rows[table][:0], &j.keys)
	found := all[:0]
	for result, row := range all {
		if row == noRow && !l.IsOptional {
			continue
		}
		for _, rows := range j.rows[:table] {
			rows[len(found)] = rows[result]
		}
		found = append(found, row)
	}
	for i, rows := range j.rows[:table] {
		j.rows[i] = rows[:len(found)]
	}
	j.batches[table], j.rows[table] = hash.Batch, found
	return nil
}

// addKey appends to keys the encoded key that a result names. Null names no row, and neither does the empty
// key that stands for it.
func (j *Join) addKey(parts []JoinColumn, result int) {
	data := j.keys.data
	for _, c := range parts {
		enc := j.valueAt(c, result)
		if n, _, ok := value.AsSmall(enc); ok {
			data = key.Append(data, key.Int(n))
		} else if text, ok := value.AsText(enc); ok {
			data = key.AppendText(data, text)
		} else {
			data = data[:len(j.keys.data)]
			break
		}
	}
	j.keys.data, j.keys.ends = data, append(j.keys.ends, uint32(len(data)))
}

// readRows returns a hash of at least those rows of a table that keys names.
func (j *Join) readRows(l *Lookup) (_ *Hash, err error) {
	if l.hash == nil && !l.isTooLarge && l.work >= l.Count {
		l.Reader.Range(nil, nil, false, l.Where)
		if l.hash, err = l.readHash(j.MaxBytes - int(l.Count)*HashRowBytes); err != nil {
			return nil, err
		}
		l.isTooLarge = l.hash == nil
		if l.hash != nil {
			j.MaxBytes -= l.hash.Batch.SizeBytes() + l.hash.Batch.Len()*HashRowBytes
		}
	}
	if l.hash != nil {
		return l.hash, nil
	}

	var tuples [][]byte
	for result := range j.keys.Len() {
		if tuple := j.keys.At(result); len(tuple) > 0 {
			tuples = append(tuples, tuple)
		}
	}
	slices.SortFunc(tuples, bytes.Compare)
	tuples = slices.CompactFunc(tuples, bytes.Equal)
	l.work += PointWork * uint64(len(tuples))
	l.Reader.Keys(tuples, l.Where)
	hash, err := l.readHash(maxLookupBytes)
	if hash == nil && err == nil {
		err = ErrNoJoin
	}
	return hash, err
}

// readHash returns a hash of the rows of the reader's search, or nil if they take more than maxBytes.
func (l *Lookup) readHash(maxBytes int) (*Hash, error) {
	defer l.Reader.Stop()
	all, ok, err := l.Reader.All(maxBytes)
	if !ok || err != nil {
		return nil, err
	}
	if !all.fits(l.Reader.filter.fields) {
		return nil, ErrNoJoin
	}
	return NewHash(all, nil, nil), nil
}

// fits reports whether all values of a batch are null or have the types of their fields. That is stricter
// than being regular, which a number in a column of texts is.
func (b *Batch) fits(fields []Field) bool {
	for column, f := range fields {
		v := &b.Columns[column]
		if !v.irregular && f.Type != value.TypeText {
			continue
		}
		for row := range v.Len() {
			if enc := v.At(row); b.IsIrregular(fields, column, row) || !f.Type.Fits(enc) {
				return false
			}
		}
	}
	return true
}
