package diagram

import (
	"slices"
	"strings"

	"aergo/repo"
	"aergo/repo/object"
)

// Lanes holds, for each vertical line of a history graph, the block that the line leads down to.
type Lanes []object.Hash

// Step draws block b in the history graph and advances the lanes. It returns lines of text: before shows the
// lanes that lead to b joining, own shows b itself, and after shows the lane of b's second parent branching
// off.
func (l *Lanes) Step(b repo.Block) (before []string, own string, after []string) {
	at := slices.Index(*l, b.ID)
	if at < 0 {
		at = len(*l)
		*l = append(*l, b.ID)
	}
	// If several lanes (vertical lines of the commit graph) lead to this block, join them into the leftmost
	// of them. The lanes to the right of a removed lane shift left.
	for other := len(*l) - 1; other > at; other-- {
		if (*l)[other] != b.ID {
			continue
		}
		line := strings.Repeat("| ", at) + "|" + strings.Repeat("_|", other-at-1) + "/"
		before = append(before, line+strings.Repeat(" /", len(*l)-other-1))
		*l = slices.Delete(*l, other, other+1)
	}
	own = strings.Repeat("| ", at) + "*" + strings.Repeat(" |", len(*l)-at-1)
	switch len(b.Parents) {
	case 0:
		*l = slices.Delete(*l, at, at+1)
	case 1:
		(*l)[at] = b.Parents[0]
	default:
		after = []string{strings.Repeat("| ", at) + "|\\" + strings.Repeat(" \\", len(*l)-at-1)}
		(*l)[at] = b.Parents[0]
		*l = slices.Insert(*l, at+1, b.Parents[1])
	}
	return before, own, after
}
