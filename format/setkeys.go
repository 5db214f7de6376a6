package format

import (
	"slices"

	"aergo/format/arena"
	"aergo/format/infer"
	"aergo/repo/state/key"
	"aergo/table/value"
)

// isHeader reports whether cells form the header line.
func (opt *Options) isHeader(separator byte, cells []string) bool {
	if len(opt.Key) == 0 {
		return opt.Heads(separator, opt.canonicalNames(cells))
	}
	cells = opt.canonicalNames(cells)
	if opt.keyIsIndex(cells) {
		cells = append([]string{indexName(cells)}, cells[1:]...)
	}
	return hasKeyColumns(cells, opt.Key)
}

// SetKeys adds a key column of texts to a table that was read without a key, and gives row i the key keys[i].
// The column is not in the file, so its Position is -1.
func (t *Table) SetKeys(name string, keys []string) {
	var rows arena.Rows
	for i, ref := range t.rows.Starts {
		line, all := arena.TakeLine(t.rows.At(ref))
		first, cells := []byte(keys[i]), len(t.columns)
		if t.encoded {
			_, _, all = arena.TakeCell(all)
			first, cells = key.Append(nil, key.Text(keys[i])), 1
		}
		rest := all
		for range cells {
			_, _, rest = arena.TakeCell(rest)
		}
		all = all[:len(all)-len(rest)]
		head := arena.AppendLine(rows.Reserve(len(first)+len(all)+2*arena.MaxHead), line)
		rows.Commit(append(arena.AppendCell(head, first, false), all...))
		t.rows.ReleaseBehind(i)
	}

	t.rows, t.keys = rows, 1
	t.columns = slices.Insert(t.columns, 0, Column{Name: name, Type: value.TypeText, Key: true, Position: -1})
	t.types = slices.Insert(t.types, 0, value.TypeText)
	if t.parsers != nil {
		t.parsers = slices.Insert(t.parsers, 0, infer.CellParser{})
	}
	for i := range t.recast {
		t.recast[i]++
	}
}
