package datamerge

import (
	"cmp"
	"hash/maphash"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"aergo/format/findkey"
)

// rowSet is what the versions of a list show about the identity of its items.
type rowSet struct {
	key      []string
	isStated bool
	isSerial bool // the guessed key ends in digits, so it may be a mere position
	// telling holds the columns whose words tell rows apart, like names and addresses.
	telling    map[string]bool
	isLedByKey bool // no column is a key, but the first two are one together
	ignored    map[string]bool
	size       int // of the longest version
	seed       maphash.Seed

	versions    [3][]*node
	identifying map[string]bool // the answers of identify
}

// tally describes a column, over all versions.
type tally struct {
	path            string
	filled, repeats int
	words, serials  int
	hasCounter      bool
}

func (m *merger) survey(items [3][]*node, isStated bool) *rowSet {
	r := &rowSet{isStated: isStated, telling: map[string]bool{}, ignored: m.columns.partial, seed: m.seed}
	r.versions, r.identifying = items, map[string]bool{}
	r.size = max(len(items[base]), len(items[ours]), len(items[theirs]))
	if isStated {
		r.key = m.Key
		return r
	}
	tallies, rows := r.tally(items)
	var best []int
	for i, t := range tallies {
		r.telling[t.path] = 5*t.repeats <= t.filled && t.words > 0
		name := t.path[strings.LastIndexByte(t.path, '.')+1:]
		rank, isNamed, isAmount := findkey.Rank(name)
		isFit := t.path != "" && !strings.Contains(t.path, inList) && !isAmount && !t.hasCounter &&
			10*t.filled >= 9*rows && 50*t.repeats <= t.filled && (isNamed || i == 0 && t.repeats == 0 || 2*t.words > t.filled)
		order := []int{strings.Count(t.path, "."), rank, i}
		if strings.EqualFold(name, "name") {
			order[2] = -1
		}
		if isFit && (best == nil || slices.Compare(order, best) < 0) {
			r.key, r.isSerial, best = []string{t.path}, 10*t.serials >= 9*t.filled, order
		}
	}
	r.isLedByKey = r.key == nil && m.isCSV() && r.size > maxRivals && !slices.ContainsFunc(items[:], repeatsLeadingCells)
	return r
}

// leadingCells returns the first two values of a longer row, if both are words.
func leadingCells(row *node) (cells [2]string) {
	if len(row.items) > 2 && isWord(row.items[0].value) && isWord(row.items[1].value) {
		cells = [2]string{row.items[0].value, row.items[1].value}
	}
	return cells
}

func repeatsLeadingCells(rows []*node) bool {
	seen := map[[2]string]bool{{}: true}
	return slices.ContainsFunc(rows, func(row *node) bool {
		cells := leadingCells(row)
		isSeen := seen[cells]
		seen[cells] = true
		return isSeen
	})
}

func (r *rowSet) haveLeadingKey(a, b *node) bool {
	return r.isLedByKey && leadingCells(a) == leadingCells(b)
}

// tally describes the columns in their order, and returns the number of rows that it has looked at.
func (r *rowSet) tally(items [3][]*node) (all []*tally, rows int) {
	byPath := map[string]*tally{}
	for _, version := range items {
		seen := map[field]bool{}
		for _, row := range sample(version) {
			if !isBlank(row.text) {
				rows++
			}
			row.eachScalar("", func(path string, n *node) {
				if n.value == "" || r.ignored[path] {
					return
				}
				if byPath[path] == nil {
					byPath[path] = &tally{path: path}
					all = append(all, byPath[path])
				}
				t, end := byPath[path], strings.TrimRight(n.value, ".)")
				t.filled, t.hasCounter = t.filled+1, t.hasCounter || n.hasCounter
				t.repeats += oneIf(seen[field{path, n.value}])
				t.words += oneIf(isWord(n.value))
				t.serials += oneIf(strings.TrimRight(end, digits) != end)
				seen[field{path, n.value}] = true
			})
		}
	}
	return all, rows
}

// sample returns the first and the last rows of a long list.
func sample(rows []*node) []*node {
	if end := 2 * sampleSize; len(rows) > 2*end {
		return slices.Concat(rows[:end], rows[len(rows)-end:])
	}
	return rows
}

func oneIf(is bool) int {
	if is {
		return 1
	}
	return 0
}

const digits = "0123456789"

func isNumber(text string) bool {
	return strings.Trim(text, digits+"+-.,") == "" && strings.ContainsAny(text, digits)
}

// isWord reports whether a value could name something.
func isWord(text string) bool {
	isText := func(word string) bool { return strings.EqualFold(word, text) }
	return strings.ContainsFunc(text, unicode.IsLetter) && !slices.ContainsFunc([]string{"true", "false", "yes", "no", "null"}, isText)
}

// keyOf returns the key of a row, or "" if it has none or is nil.
func (r *rowSet) keyOf(n *node) string {
	if n == nil || len(r.key) == 0 {
		return ""
	}
	if len(r.key) == 1 {
		return n.valueAt(r.key[0])
	}
	parts := make([]string, len(r.key))
	for i, path := range r.key {
		parts[i] = n.valueAt(path)
		if strings.ContainsAny(parts[i], `,"`) {
			parts[i] = strconv.Quote(parts[i])
		}
	}
	if cmp.Or(parts...) == "" {
		return ""
	}
	return strings.Join(parts, ",")
}

// haveOneNewKey reports whether both sides have changed a row's key in the same way, other than by counting.
func (r *rowSet) haveOneNewKey(v trio) bool {
	return r != nil && !r.isSerial && r.keyOf(v[ours]) == r.keyOf(v[theirs]) && r.keyOf(v[ours]) != r.keyOf(v[base])
}

// eachField calls fn for the values of a row by which it can be compared.
func (r *rowSet) eachField(n *node, skipsKey bool, fn func(field)) {
	n.eachScalar("", func(path string, n *node) {
		if n.value != "" && !r.ignored[path] && (!skipsKey || !slices.Contains(r.key, path)) {
			fn(field{path, n.value})
		}
	})
}

// sumOf returns a hash of these values.
func (r *rowSet) sumOf(n *node, skipsKey bool) string {
	sum := n.sum
	if skipsKey || r.ignored != nil { // in CSV a missing cell equals an empty one
		sum = 0
		r.eachField(n, skipsKey, func(f field) { sum += maphash.Comparable(r.seed, f) })
	}
	return strconv.FormatUint(sum, 32)
}

// likeness compares two rows, apart from their keys.
type likeness struct {
	same, changed int // values; one that only the second row has is neither
	kept, lost    int // the telling ones among them
}

func (r *rowSet) compare(a, b *node) (l likeness) {
	inB := map[field]bool{}
	r.eachField(b, true, func(f field) { inB[f] = true })
	r.eachField(a, true, func(f field) {
		telling := oneIf(r.telling[f.path] && isWord(f.value))
		if inB[f] {
			l.same, l.kept = l.same+1, l.kept+telling
		} else {
			l.changed, l.lost = l.changed+1, l.lost+telling
		}
	})
	return l
}

func (l likeness) isAlike() bool { return l.kept > 0 || l.same > 0 && l.same >= l.changed }

func sharesHalf(a, b *node) bool { return new(rowSet).compare(a, b).isAlike() }
