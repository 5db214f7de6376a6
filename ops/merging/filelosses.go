package merging

import (
	"context"
	"iter"
	"slices"
	"strings"
	"unicode"

	"aergo/branch/conflicts"
	"aergo/internal/lists"
	"aergo/repo/state"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/value"
)

// The file's merge rests on guesses: which rows and members are the same, and which column a name means. This
// last check uses none of them. It counts the words in the stored rows, wherever they stand.

// wordCounts says how often each word occurs in some rows.
type wordCounts map[string]int

// checkNothingLost fails with errUncorrectable if the corrected rows lack a word that a side has brought, or
// have a word less often than both sides' removals explain.
func (f *fileMerge) checkNothingLost(ctx context.Context, corrected state.Tree, txs [][]execution.Effect) error {
	if f.choosesSide() {
		return nil
	}
	rows := f.listJudgedRows(txs)
	after, err := f.countWords(ctx, rows, func(row string) (cellmerge.Row, error) { return conflicts.Row(ctx, corrected, row) })
	if err != nil {
		return err
	}
	var before [3]wordCounts
	for i, at := range [...]cellmerge.Block{f.plan.Bases[0].ID, f.sides.Target(), f.sides.Source()} {
		read := func(row string) (cellmerge.Row, error) {
			return cellmerge.Row{Fields: f.sides.History().Row(at, row).Fields}, nil
		}
		if before[i], err = f.countWords(ctx, rows, read); err != nil {
			return err
		}
	}
	if after.lacksWordsOf(before[0], before[1], before[2]) {
		return errUncorrectable
	}
	return nil
}

// listJudgedRows returns the corrected rows, and the others between which a value may have moved.
func (f *fileMerge) listJudgedRows(txs [][]execution.Effect) (rows []string) {
	rows = lists.Map(slices.Concat(txs...), func(e execution.Effect) string { return string(e.Key) })
	for row := range f.lines {
		if f.followsText || f.isApplied(row) {
			rows = append(rows, row)
		}
	}
	slices.Sort(rows)
	return slices.Compact(rows)
}

// countWords counts the words of some rows in one state. The values of a dropped column are gone, and those
// in conflict are not.
func (f *fileMerge) countWords(ctx context.Context, keys []string, read func(key string) (cellmerge.Row, error)) (wordCounts, error) {
	columns, err := read(schemaRow(f.file.Table))
	if err != nil {
		return nil, err
	}
	counts, schema := wordCounts{}, openSchema{table.ReadStoredSchema(columns.Fields), columns.Open}
	for _, key := range keys {
		row, err := read(key)
		if err != nil {
			return nil, err
		}
		for field, enc := range allValues(row) {
			if schema.hasLost(field) {
				continue
			}
			whole, err := value.Whole(ctx, f.writer, enc)
			if err != nil {
				return nil, asUncorrectable(err)
			}
			counts.add(whole)
		}
	}
	return counts, nil
}

// allValues yields the shown values of a row and their rivals, each with its field.
func allValues(row cellmerge.Row) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		for field, enc := range table.Fields(row.Fields) {
			if !yield(string(field), enc) {
				return
			}
		}
		for field, cell := range row.Open {
			for _, other := range cell.Listed() {
				if field != cellmerge.Existence && !yield(field, other.Value) {
					return
				}
			}
		}
	}
}

func (c wordCounts) add(enc []byte) {
	switch value.KindOf(enc) {
	case value.KindList:
		for element := range value.Elements(enc) {
			c.add(element)
		}
	case value.KindRecord:
		for _, member := range value.Members(enc) {
			c.add(member)
		}
	default:
		isGap := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
		for word := range strings.FieldsFuncSeq(string(value.AppendPlain(nil, enc)), isGap) {
			c[word]++
		}
	}
}

func (c wordCounts) lacksWordsOf(base, ours, theirs wordCounts) bool {
	for _, side := range []wordCounts{ours, theirs} {
		for word := range side {
			kept := min(ours[word], base[word]) + min(theirs[word], base[word]) - base[word]
			if c[word] < kept || c[word]+base[word] == 0 {
				return true
			}
		}
	}
	return false
}
