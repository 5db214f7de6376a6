package ui

import (
	"strings"

	"aergo/internal/lists"
	"aergo/internal/spelling"
)

// suggestMaxRunes is the maximum length of the words that are compared, since the cost is the product of
// their lengths.
const suggestMaxRunes = 64

// Suggest returns the candidate that word is most likely a misspelling of, or false if there is none. It
// picks the closest candidate within an edit distance of a third of the word's length, at least 1; failing
// that, a candidate that begins with word. The first candidate wins a tie.
func Suggest(word string, candidates []string) (string, bool) {
	w := []rune(strings.ToLower(word))
	if len(w) == 0 || len(w) > suggestMaxRunes {
		return "", false
	}
	best, bestDistance := "", max(1, len(w)/3)+1
	for _, c := range candidates {
		r := []rune(strings.ToLower(c))
		if len(r) == 0 || len(r) > suggestMaxRunes || c == word {
			continue
		}
		if d := spelling.Distance(w, r); d < bestDistance && d < len(r) {
			best, bestDistance = c, d
		}
	}
	if best != "" {
		return best, true
	}
	return lists.Find(candidates, func(c string) bool {
		return len(w) >= 2 && c != word && strings.HasPrefix(strings.ToLower(c), string(w))
	})
}
