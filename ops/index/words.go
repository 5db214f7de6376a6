package index

import (
	"bytes"
	"context"
	"encoding/binary"
	"slices"

	"aergo/ops/columnar"
	"aergo/ops/fulltext"
	"aergo/table/value"
)

// OfWords returns the full-text index on some fields of a table. It needs no declaration: the first search
// builds it, and Sweep removes it.
func OfWords(name string, fields []columnar.Field) *Definition {
	return &Definition{Table: name, fields: fields, isOfWords: true}
}

// wordEntries returns the sorted index entries for the words of a row. An entry begins with the word and a
// zero byte, where an entry of an ordinary index has the sort keys of its columns. A long value is stored
// outside the row and is not read here, so its row gets an entry that begins with irregularMark, which every
// search matches.
func (d *Definition) wordEntries(b *columnar.Batch, row int) (all [][]byte) {
	tuple := b.Keys.At(row)
	var data, text []byte // buffers for all entries, and for one value's text
	add := func(start int) {
		data = binary.BigEndian.AppendUint16(append(data[:min(len(data), start+maxKeyBytes)], tuple...), uint16(len(tuple)))
		all = append(all, slices.Clip(data[start:]))
	}

	data = make([]byte, 0, 512)
	for i := range d.fields {
		enc := b.Columns[i].At(row)
		start := len(data)
		switch {
		case value.IsLong(enc):
			data = append(data, irregularMark)
			add(start)
		case !columnar.IsNull(enc):
			text = value.AppendPlain(text[:0], enc)
			for word := range fulltext.Words(text) {
				start, data = len(data), append(append(data, word...), 0)
				add(start)
			}
		}
	}
	slices.SortFunc(all, bytes.Compare)
	return slices.CompactFunc(all, bytes.Equal)
}

// A full-text index is built for tables with at least MinWordRows rows. It is used unless it finds more than
// about 1/WordRowsShare of the rows.
const (
	MinWordRows   = 256
	WordRowsShare = 16
)

// FindWords is like Find, but returns the rows that may match a pattern, in a full-text index from OfWords.
// count is the table's number of rows. A word that occurs in too many of them does not narrow the search, as
// long as another word is rarer.
func (l *Lookup) FindWords(ctx context.Context, p *fulltext.Pattern, count uint64) (tuples [][]byte, ok bool, err error) {
	for _, phrases := range p.Alternatives {
		found, ok, err := l.findAll(ctx, phrases, int(fewFoundRows+count/WordRowsShare))
		if !ok {
			return nil, false, err
		}
		tuples = append(tuples, found...)
	}
	slices.SortFunc(tuples, bytes.Compare)
	return slices.CompactFunc(tuples, bytes.Equal), true, nil
}

// findAll returns the rows that may contain all words of the phrases. It returns false if every word occurs
// in more rows than the limit most.
func (l *Lookup) findAll(ctx context.Context, phrases []fulltext.Phrase, most int) (tuples [][]byte, ok bool, err error) {
	for _, phrase := range phrases {
		for i, word := range phrase.Words {
			search := Search{Equal: [][][]byte{{append([]byte(word), 0)}}}
			if phrase.IsOpen && i == len(phrase.Words)-1 {
				search = Search{From: []byte(word), To: []byte(word)}
			}

			found, isRare, err := l.Find(ctx, search, most)
			switch {
			case err != nil:
				return nil, false, err
			case isRare && ok:
				tuples = slices.DeleteFunc(tuples, func(t []byte) bool {
					_, has := slices.BinarySearchFunc(found, t, bytes.Compare)
					return !has
				})
			case isRare:
				tuples, ok = found, true
			}
		}
	}
	return tuples, ok, nil
}
