package wasm

import "aergo/contract/lang"

// iterator holds the range of keys that a scan has not visited yet: [bounds[0], bounds[1]).
type iterator struct {
	bounds       [2]string
	isDescending bool
}

// scan implements db_scan. It returns the number of a new iterator, counted from 1.
func (in *instance) scan(args []uint64) (uint64, error) {
	const ascending, descending = 1, 2
	order := args[2]
	if order != ascending && order != descending {
		return 0, lang.Refuse("%d is not a valid order for a scan", order)
	}

	it := iterator{[2]string{"", aboveAllKeys}, order == descending}
	for i, pointer := range args[:2] {
		if pointer == 0 {
			continue
		}
		key, err := in.readRegion(pointer, maxKeyBytes, "a key")
		if err == nil {
			it.bounds[i], err = in.keyOf(key)
		}
		if err != nil {
			return 0, err
		}
	}
	in.iterators = append(in.iterators, it)
	return uint64(len(in.iterators)), nil
}

// advance moves an iterator forward, and returns the next key of the storage table with its row. The row is
// nil if the iterator is exhausted.
func (in *instance) advance(number uint64) (at storageSlot, err error) {
	if number == 0 || number > uint64(len(in.iterators)) {
		return at, lang.Refuse("there is no iterator %d", number)
	}
	it := &in.iterators[number-1]
	if at.table, err = in.openStore(in.program.Tables[0].Name); err != nil {
		return at, err
	}
	var passed int
	if at.row, passed, err = in.First(at.table, it.bounds[0], it.bounds[1], it.isDescending); err == nil {
		err = in.charge(stepsSkipped*passed + (len(it.bounds[0])+len(it.bounds[1]))/bytesPerStep)
	}
	if at.row == nil || err != nil {
		return at, err
	}

	if at.key, err = at.row.Value(at.table.ColumnIndex(keyColumn)); it.isDescending {
		it.bounds[1] = at.key.Text()
	} else {
		it.bounds[0] = at.key.Text() + "\x00"
	}
	return at, err
}

// next implements db_next. It returns the next key and value, each followed by its length (see
// appendSection). Both are empty if the iterator is exhausted.
func (in *instance) next(args []uint64) (uint64, error) {
	at, err := in.advance(args[0])
	var value []byte
	if at.row != nil && err == nil {
		value, err = at.value()
	}
	if err != nil {
		return 0, err
	}
	return in.allocateRegion(appendSection(appendSection(nil, unescape(at.key.Text())), value))
}

func (in *instance) nextKey(args []uint64) (uint64, error) {
	at, err := in.advance(args[0])
	if at.row == nil || err != nil {
		return 0, err
	}
	return in.allocateRegion(unescape(at.key.Text()))
}

func (in *instance) nextValue(args []uint64) (uint64, error) {
	at, err := in.advance(args[0])
	if at.row == nil || err != nil {
		return 0, err
	}
	return in.allocateValue(at)
}
