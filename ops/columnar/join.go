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

// PointWork is the cost of looking up one row by key when the tree nodes on its path are cached. The unit is
// the cost of reading one row sequentially.
const PointWork = 4

// Join extends each row that a [Reader] returns with the rows of other tables that the row refers to by key.
// It is not safe for concurrent use.
//
// It passes a batch of rows through one table after another. At first it reads only the rows that the batch
// refers to, so that the first results are cheap. Once these lookups have cost as much as a full scan of a
// table, it reads that table into a [Hash].
type Join struct {
	First    *Reader // its search must already have begun
	Lookups  []Lookup
	Columns  []JoinColumn // the columns of the result
	MaxBytes int          // memory limit for all hashes together

	null    []byte
	batches []*Batch  // the current batch of each table
	rows    [][]int32 // by table and result, the matching row, or noRow
	keys    Vector    // by result, the key to look up in the next table; empty for none
	cells   []byte    // the values of the gathered results
	ends    []int     // end of each value in cells, relative to the start of its result
}

// JoinColumn identifies a field of one of the tables in a join. Table is 0 for the first table, and counts
// from 1 for the tables whose rows are looked up.
type JoinColumn struct{ Table, Field int }

// Lookup is a table in which a join finds rows by their keys.
type Lookup struct {
	Reader *Reader
	Count  uint64 // number of rows in the table
	Where  []Condition
	// Key lists the columns of earlier tables that supply the key's components, which must be integers or
	// texts.
	Key []JoinColumn
	// IsOptional keeps a result row of the join even if this table has no matching row, as LEFT JOIN does.
	IsOptional bool

	work       uint64 // cost of the lookups so far; see PointWork
	hash       *Hash  // the whole table, once it has been read
	isTooLarge bool   // the table does not fit in a hash
}

const noRow = -1

// maxLookupBytes limits the size of the rows that a join looks up in a table at a time.
const maxLookupBytes = 32 << 20

// Each calls fn for each result row, in the order in which the first table's rows are read. cells holds the
// row's concatenated values, and ends holds their end offsets; both are valid only during the call. If a
// value has an unexpected type, Each fails with ErrNoJoin before passing fn any result that the value could
// affect.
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

// gather copies the values of consecutive results, starting at from, into j.cells, and returns the number of
// results. The values are scattered in memory, and a loop without calls lets the processor fetch several at a
// time.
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

// joinBatch reads the next group of rows ([Batch]) of the first table, and joins these rows with the other
// tables. It reports whether there was such a group.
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

// lookUp joins one more table to the partial results of the join, by finding the table's matching row for
// each result. Unless l.IsOptional is set, it drops the results that have no match.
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

// addKey appends to j.keys the encoded key to look up for one row of the join's result so far, given by its
// index. The key consists of that row's values in the columns parts. If a component is null, it appends an
// empty key, which matches no row.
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

// readRows returns a hash that contains at least the table's rows for the keys in j.keys.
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

// readHash reads all rows that l.Reader selects into a hash table. It returns nil if the rows take more than
// maxBytes.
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

// fits reports whether every value in a batch is null or has the type of its field. This is stricter than the
// test of [Batch.IsIrregular]: a number in a text column is not irregular, but does not fit.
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
