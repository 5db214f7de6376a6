package document

import (
	"bytes"
	"slices"
	"strings"

	"aergo/format"
	"aergo/internal/lists"
)

// Reorder returns a file with its rows rearranged. order[i] is the index in rows of the row that is to be at
// position i in the file. The other arguments are as for Edit.
func Reorder(syntax Syntax, text []byte, rows *format.Table, order []int, opt format.Options) ([]byte, error) {
	f, err := open(syntax, text, opt)
	if err != nil {
		return nil, err
	}
	positions, sources := positionsOf(rows), make([]int, len(order))
	for at, row := range order {
		sources[at] = positions[row]
	}
	if len(f.key) > 0 {
		return f.reorder(sources)
	}
	if opt.MovesText {
		if moved, err := f.reorder(sources); err == nil { // its values can move in any case
			return moved, nil
		}
	}

	// The stored template of a document identifies rows without keys by their position. So leave the rows in
	// place, and move only their values.
	targets, err := f.targetsFromFields()
	if err != nil {
		return nil, err
	}
	moved := lists.Map(sources, func(source int) *target { return targets[source] })
	opt.Sheet = f.sheet()
	t, err := openTemplate(syntax, f.template(), opt)
	if err != nil {
		return nil, err
	}
	return t.fill(moved)
}

// positionsOf returns the position in the file of each sorted row.
func positionsOf(rows *format.Table) []int {
	positions := make([]int, rows.Len())
	for at, row := range rows.InputOrder() {
		positions[row] = at
	}
	return positions
}

// slot holds the spans that move with a row: the comment lines directly above it, the row itself, and the
// comment after its comma. Commas and blank lines do not move.
type slot [3]span

// reorder returns the file's text with the row at position sources[i] moved to position i.
func (f *file) reorder(sources []int) ([]byte, error) {
	if slices.IsSorted(sources) {
		return f.text, nil
	}
	refusal := format.NewError(format.ErrRefused, "its rows cannot be moved without changing their values")
	if f.rows.isOpaque || len(f.rows.ownEntries()) != len(sources) {
		return nil, refusal
	}

	slots := f.slots()
	var splices []splice
	for at, source := range sources {
		for part := 0; at != source && part < len(slot{}); part++ {
			splices = append(splices, splice{slots[at][part], strings.ReplaceAll(f.textAt(slots[source][part]), f.newline, "\n")})
		}
	}
	text := f.apply(splices)

	// Check the result: an alias may have moved before its anchor, or a TOML table away from one of its
	// sub-tables.
	moved, ok := f.reopen(text)
	if !ok || !slices.EqualFunc(moved.rows.entries, sources, func(e *entry, source int) bool {
		return e.name == f.rows.entries[source].name && equal(e.value, f.rows.entries[source].value)
	}) {
		return nil, refusal
	}
	return text, nil
}

// reopen parses another version of the file, and reports whether it has rows at the same path.
func (f *file) reopen(text []byte) (*file, bool) {
	s, err := parseWith(f.cache, f.Syntax, text)
	if err != nil {
		return nil, false
	}
	next := &file{source: s, path: f.path, key: f.key}
	return next, next.resolvePath()
}

func (f *file) slots() []slot {
	slots, end, commented := make([]slot, len(f.rows.entries)), f.start, 0
	isOnLines := !slices.ContainsFunc(f.rows.entries, func(e *entry) bool {
		rest := strings.TrimSpace(strings.TrimPrefix(f.restOfLine(e.to), ","))
		return f.rows.isInline && (f.Syntax == JSON || !f.beginsLine(e.from) || rest != "" && !isComment(rest))
	})
	for i, e := range f.rows.entries {
		from, to := e.from, e.to
		above, behind := span{from, from}, span{to, to}
		if isOnLines {
			above = span{f.commentsAbove(f.lineStart(from), end), f.lineStart(from)}
			behind.to = f.lineEnd(to)
		}
		switch {
		case !f.rows.isInline:
			from, to, behind.from = above.to, behind.to, behind.to
		case isOnLines && bytes.HasPrefix(f.text[to:], []byte(",")):
			behind.from++
		}
		slots[i], end = slot{above, {from, to}, behind}, behind.to
		commented += min(above.to-above.from, 1)
	}

	// A comment above the first row describes the whole file, not that row, unless most rows have a comment
	// above them.
	if first := &slots[0][0]; first.from == f.start && commented <= max(len(slots)/2, 1) {
		first.from = first.to
	}
	return slots
}

// commentsAbove returns the offset of the block of comment lines directly above the line at the given offset.
// It does not look before limit.
func (s *source) commentsAbove(line, limit int) int {
	for line > limit {
		above := s.lineStart(line - 1)
		if above < limit || !isComment(s.restOfLine(above)) {
			break
		}
		line = above
	}
	return line
}
