package datamerge

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// check reads a result again, since pieces may mean something else side by side, as when a side has changed
// the indentation.
func (m *merger) check(roots trio, result *node) error {
	if m.failure != nil || m.IsSet {
		return m.failure
	}
	read, err := m.read(result.text)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnsure, err)
	}
	if !hasShape(read, result) || countRepeats(read) > countRepeats(roots[ours])+countRepeats(roots[theirs]) {
		return fmt.Errorf("%w: joined, they would have other values", ErrUnsure)
	}
	if len(m.places) > 0 {
		return nil
	}
	if err := m.checkEncodings(result.text); err != nil {
		return err
	}
	return m.checkWords(result.text)
}

// hasShape reports whether a node has the names and values that the merge has meant it to have.
func hasShape(n, meant *node) bool {
	return n == meant || n.name == meant.name &&
		(meant.isByLine || n.kind == meant.kind && n.value == meant.value && slices.EqualFunc(n.items, meant.items, hasShape))
}

// countRepeats returns the number of members whose name an earlier one has.
func countRepeats(n *node) (count int) {
	seen := map[string]bool{}
	for _, item := range n.items {
		count += countRepeats(item) + oneIf(n.kind == mapping && seen[item.name])
		seen[item.name] = true
	}
	return count
}

// checkWords judges a result by its words, and so independently of how pieces were matched. It must have
// every word that a side has brought, and none more often than both sides together.
func (m *merger) checkWords(result string) error {
	const merged = 3
	isGap := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	counts := map[string]*[4]int32{}
	for s, text := range append(m.texts[:], result) {
		for word := range strings.FieldsFuncSeq(text, isGap) {
			n := counts[word]
			if n == nil {
				n = new([4]int32)
				counts[word] = n
			}
			n[s]++
		}
	}
	for _, text := range m.excused {
		for word := range strings.FieldsFuncSeq(text, isGap) {
			delete(counts, word)
		}
	}
	var odd []string
	for word, n := range counts {
		if n[merged] > n[ours]+n[theirs] || n[base]+n[merged] == 0 {
			odd = append(odd, word)
		}
	}
	if len(odd) > 0 {
		return fmt.Errorf("%w: %q would be lost or repeated", ErrUnsure, slices.Min(odd))
	}
	return nil
}
