package display

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/aymanbagabas/go-udiff/lcs"

	"aergo/table/value"
)

// Passage is a part of a text that an edit has kept or replaced.
type Passage struct {
	Kept    string `json:"kept,omitempty"`
	Removed string `json:"removed,omitempty"`
	Added   string `json:"added,omitempty"`
}

// Limits of DiffWords, in characters unless they name another unit.
const (
	minLongText   = 30
	contextLength = 60 // of kept text on each side of a change
	changeLength  = 400
	maxPassages   = 60
	maxDiffBytes  = 256 << 10
)

// DiffWords compares two values word by word, and shortens the long passages between changes. It returns nil
// unless both are texts, one is long, and they have enough in common to be read as one text.
func DiffWords(before, after []byte) []Passage {
	was, wasText := value.AsText(before)
	now, isText := value.AsText(after)
	if !wasText || !isText || max(utf8.RuneCount(was), utf8.RuneCount(now)) < minLongText || len(was)+len(now) > maxDiffBytes {
		return nil
	}

	a, b := splitWords(string(was)), splitWords(string(now))
	var all []Passage
	next, keptBytes := 0, 0
	for _, d := range lcs.DiffLines(a, b) {
		kept := strings.Join(a[next:d.Start], "")
		change := Passage{Removed: strings.Join(a[d.Start:d.End], ""), Added: strings.Join(b[d.ReplStart:d.ReplEnd], "")}
		next = d.End
		if len(all) > 0 && strings.TrimSpace(kept) == "" { // neighbouring words read better as one change
			last := &all[len(all)-1]
			last.Removed, last.Added = last.Removed+kept+change.Removed, last.Added+kept+change.Added
			continue
		}
		all, keptBytes = append(all, Passage{Kept: kept}, change), keptBytes+len(kept)
	}
	rest := strings.Join(a[next:], "")
	if len(all) == 0 || 4*(keptBytes+len(rest)) <= min(len(was), len(now)) {
		return nil
	}
	return shortenPassages(append(all, Passage{Kept: rest}))
}

func shortenPassages(all []Passage) (out []Passage) {
	for i, p := range all {
		head, tail := contextLength, contextLength
		switch i {
		case maxPassages:
			return append(out, Passage{Kept: " … (more changes follow)"})
		case 0:
			head = 0
		case len(all) - 1:
			tail = 0
		}
		p = Passage{elide(p.Kept, head, tail), elide(p.Removed, changeLength, contextLength), elide(p.Added, changeLength, contextLength)}
		if p != (Passage{}) {
			out = append(out, p)
		}
	}
	return out
}

// elide replaces the middle of a long text by an ellipsis, and keeps head and tail characters around it.
func elide(text string, head, tail int) string {
	runes := []rune(text)
	if len(runes) <= head+tail+contextLength/2 {
		return text
	}
	return string(runes[:head]) + "…" + string(runes[len(runes)-tail:])
}

// splitWords splits a text into words and single other characters. In scripts without spaces, each character
// counts as a word.
func splitWords(text string) (words []string) {
	start, isInWord := 0, false
	for i, r := range text {
		isLetter := unicode.In(r, unicode.L, unicode.N, unicode.M) && !unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana)
		if i > 0 && (!isLetter || !isInWord) {
			words, start = append(words, text[start:i]), i
		}
		isInWord = isLetter
	}
	if text == "" {
		return nil
	}
	return append(words, text[start:])
}
