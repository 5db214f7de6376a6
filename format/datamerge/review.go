package datamerge

import (
	"slices"
	"strings"

	"aergo/format/linemerge"
)

// Verdict is the outcome of Review.
type Verdict uint8

// The verdicts.
const (
	Sound   Verdict = iota
	Repeats         // valid JSON, but an object now has a member twice
	Broken          // it does not parse, although both sides do, or one value hides another
	Refuted         // a stated key or counter gives another result, or a deleted item has survived
)

// Review judges a merge by line that had no conflict. It fails if it cannot apply a stated key or counter.
func Review(name string, v linemerge.Versions, byLine []byte, opts Options) (Verdict, error) {
	if opts.joinsEncodings(v, byLine) {
		return Broken, nil
	}
	isStated := len(opts.Key)+len(opts.Counters) > 0 || opts.IsSet
	m, err := newMerger(name, linemerge.Versions{Ours: byLine}, opts)
	if err != nil {
		return Sound, err
	}
	isValid := !isStated && (m.isCSV() || m.isJSON()) && m.parses(m.texts[ours], false)
	mayKeep := !isStated && shareChange(v, byLine)
	if isValid && !mayKeep {
		return Sound, nil
	}
	err = m.decodeAll(v)
	if err != nil && isValid { // only the result can be read
		return Sound, nil
	}
	if err != nil {
		return Sound, err
	}
	text, _, err := opts.decode(byLine)
	if err != nil {
		return Sound, err
	}
	whole := append(m.texts[:], text)
	for i, text := range whole {
		whole[i] = strings.ReplaceAll(text, "\r\n", "\n")
	}

	if short := m.excerpts(whole); short != nil && m.parses(short[3], false) {
		if !isStated && !mayKeep {
			return Sound, nil
		}
		if ok, _ := m.agrees(short); ok { // the whole files decide all else
			return Sound, nil
		}
	}
	verdict := m.reviewSyntax(whole)
	if verdict == Broken || !isStated && (!mayKeep || !m.mayKeepDeleted(whole)) {
		return verdict, nil
	}
	ok, err := m.agrees(whole)
	if err != nil && isStated {
		return verdict, err
	}
	if !ok {
		return Refuted, nil
	}
	return verdict, nil
}

// reviewSyntax judges the last of four texts, which follows the three versions.
func (m *merger) reviewSyntax(texts []string) Verdict {
	isNew := func(allowsRepeats bool) bool {
		return !m.parses(texts[3], allowsRepeats) && m.parses(texts[ours], allowsRepeats) && m.parses(texts[theirs], allowsRepeats)
	}
	switch {
	case m.parses(texts[3], false):
		return Sound
	case isNew(true):
		return Broken
	case !isNew(false):
		return Sound
	case m.isJSON():
		if root, err := m.read(texts[3]); err == nil && !hidesValue(root) {
			return Repeats
		}
	}
	return Broken
}

// hidesValue reports whether an object has two different values under one name. Readers see only one.
func hidesValue(n *node) bool {
	last := n.members()
	return slices.ContainsFunc(n.items, func(item *node) bool { return last != nil && last[item.name].sum != item.sum || hidesValue(item) })
}

func (m *merger) parses(text string, allowsRepeats bool) bool {
	switch {
	case m.isCSV():
		return !strings.Contains(text, `"`) || m.findDelimiter(text).split() == nil
	case m.isJSON():
		return isValidJSON(text, allowsRepeats)
	}
	root, err := m.read(text)
	return err == nil && (allowsRepeats || countRepeats(root) == 0)
}

// agrees reports whether the merge of three texts has the values of a fourth, in any order.
func (m *merger) agrees(texts []string) (bool, error) {
	trial := *m
	trial.texts = [3]string(texts)
	roots, err := trial.readAll()
	if err != nil {
		return false, err
	}
	merged := trial.run(roots, ours)
	if trial.sums > 0 || slices.ContainsFunc(trial.places, func(place string) bool { return !strings.HasSuffix(place, bothReordered) }) {
		return false, nil
	}
	var sums []uint64
	for _, text := range []string{merged.text, texts[3]} {
		root, err := trial.read(text)
		if err != nil {
			return false, err
		}
		sums = append(sums, trial.unordered(root).sum)
	}
	return sums[0] == sums[1], nil
}

// unordered returns a node whose sum ignores the order of lists.
func (m *merger) unordered(n *node) *node {
	if n.kind == scalar {
		return n
	}
	out := &node{name: n.name, kind: mapping, layout: &layout{}}
	for _, item := range n.items {
		out.items = append(out.items, m.unordered(item))
	}
	return m.seal(out)
}
