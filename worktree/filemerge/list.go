package filemerge

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
)

// MergeList merges a file without a header, whose lines are the members of a set. That never conflicts.
func MergeList(ctx context.Context, v Versions) (Result, error) {
	tables := Versions{Base: listToTable(v.Base), Ours: listToTable(v.Ours), Theirs: listToTable(v.Theirs)}
	if v.ByLine != nil {
		tables.ByLine = listToTable(v.ByLine)
	}
	merged, err := Merge(ctx, File{Name: "list.csv", Key: []string{"line"}}, tables)
	if err != nil {
		return Result{}, err
	}

	if bytes.Equal(merged.Ours, tables.ByLine) {
		return Result{Ours: v.ByLine}, nil
	}

	end := "\n"
	if bytes.Contains(v.Ours, []byte("\r\n")) {
		end = "\r\n"
	}
	var list []byte
	for _, row := range bytes.Fields(merged.Ours)[1:] {
		digits, _, _ := bytes.Cut(row[1:], []byte("-"))
		if list, err = hex.AppendDecode(list, digits); err != nil {
			return Result{}, err
		}
		list = append(list, end...)
	}
	return Result{Ours: list}, nil
}

// listToTable returns a CSV file with a key for each line. The keys sort like the lines, count repetitions,
// and look like no number, date or formula.
func listToTable(list []byte) []byte {
	out, seen := []byte("line\n"), map[string]int{}
	for line := range bytes.Lines(list) {
		line = bytes.TrimRight(line, "\r\n")
		seen[string(line)]++
		out = fmt.Appendf(out, "x%x-%d\n", line, seen[string(line)])
	}
	return out
}
