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

// OfWords returns the index of the words in some fields of a table. Nobody declares it: the first search
// makes it, and Sweep removes it.
func OfWords(name string, fields []columnar.Field) *Definition {
	return &Definition{Table: name, fields: fields, isOfWords: true}
}

// wordEntries returns an entry for each word of a row, ascending: the word and a zero instead of keys. A row
// with a long value, of which it holds the name only, is irregular.
func (d *Definition) wordEntries(b *columnar.Batch, row int) (all [][]byte) {
	tuple := b.Keys.At(row)
	var data, text []byte // of all entries, and of a value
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

// FindWords is like Find, for the rows that may match a pattern in an index of OfWords. A word in more than
// most rows is ignored, as long as another is rarer.
func (l *Lookup) FindWords(ctx context.Context, p *fulltext.Pattern, most int) (tuples [][]byte, ok bool, err error) {
	for _, phrases := range p.Alternatives {
		found, ok, err := l.findAll(ctx, phrases, most)
		if !ok {
			return nil, false, err
		}
		tuples = append(tuples, found...)
	}
	slices.SortFunc(tuples, bytes.Compare)
	return slices.CompactFunc(tuples, bytes.Equal), true, nil
}

// findAll returns the rows that have all words of some phrases, and false if each of these is too common.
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
