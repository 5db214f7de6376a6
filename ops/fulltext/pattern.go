package fulltext

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// MaxWords bounds the words of a pattern.
const MaxWords = 64

// Pattern is a parsed search query. It matches if any of its alternatives matches, and an alternative matches
// if all its phrases do. A pattern without words matches nothing.
type Pattern struct {
	Alternatives [][]Phrase
}

// Phrase is one word, or several that follow each other in one text.
type Phrase struct {
	Words  []string // in lower case and without accents
	IsOpen bool     // the last word matches as a prefix
}

// Parse parses a pattern: words, "phrases in quotes", a * after either for a prefix, and OR between them.
// Words that are joined, as in e-mail, are a phrase.
func Parse(text string) (*Pattern, error) {
	p := &Pattern{}
	var all []Phrase
	end := func() {
		if all != nil {
			p.Alternatives, all = append(p.Alternatives, all), nil
		}
	}

	count := 0
	for text = strings.TrimSpace(text); text != ""; text = strings.TrimSpace(text) {
		var piece string
		var err error
		if piece, text, err = cutPiece(text); err != nil {
			return nil, err
		}
		if piece == "OR" {
			end()
			continue
		}

		phrase := Phrase{IsOpen: strings.HasSuffix(strings.TrimSuffix(piece, `"`), "*")}
		for word := range Words([]byte(piece)) {
			count++
			if count > MaxWords {
				return nil, ErrLongPattern
			}
			phrase.Words = append(phrase.Words, string(word))
		}
		if phrase.Words != nil {
			all = append(all, phrase)
		}
	}
	end()
	return p, nil
}

// cutPiece splits off the first token of text: a quoted phrase with an optional trailing star, or everything
// up to the next space or quote.
func cutPiece(text string) (piece, rest string, err error) {
	if inner, ok := strings.CutPrefix(text, `"`); ok {
		_, rest, ok = strings.Cut(inner, `"`)
		if !ok {
			return "", "", errors.New("a phrase in the pattern has no closing quote")
		}
		rest = strings.TrimPrefix(rest, "*")
	} else if at := strings.IndexFunc(text, func(r rune) bool { return r == '"' || unicode.IsSpace(r) }); at >= 0 {
		rest = text[at:]
	}

	// Other search engines treat AND, NOT and a leading minus as operators, so matching them as words would
	// find the wrong rows.
	piece = text[:len(text)-len(rest)]
	if piece == "AND" || piece == "NOT" || len(piece) > 1 && piece[0] == '-' {
		return "", "", fmt.Errorf("%.40s is not supported in a pattern: all words must match", piece)
	}
	return piece, rest, nil
}

// The BM25 parameters, which control how a rank grows with the hits of a phrase and falls with the length of
// the texts.
const (
	saturation  = 1.2
	lengthShare = 0.75
	usualWords  = 32
)

// Rank returns how well the texts of a row match the pattern, or 0 if they do not. More hits in fewer words
// rank higher.
func (p *Pattern) Rank(texts ...[]byte) float64 {
	var matchers []phraseMatcher
	for _, phrases := range p.Alternatives {
		for _, phrase := range phrases {
			matchers = append(matchers, phraseMatcher{Phrase: phrase})
		}
	}

	length := 0
	for _, text := range texts {
		for i := range matchers {
			matchers[i].matched = 0
		}
		for word := range Words(text) {
			length++
			for i := range matchers {
				matchers[i].addWord(word)
			}
		}
	}

	rank, damping := 0.0, saturation*(1-lengthShare+lengthShare*float64(length)/usualWords)
	for _, phrases := range p.Alternatives {
		own := matchers[:len(phrases)]
		matchers = matchers[len(phrases):]
		if slices.ContainsFunc(own, func(s phraseMatcher) bool { return s.hits == 0 }) {
			continue
		}
		for _, s := range own {
			rank += s.hits * (saturation + 1) / (s.hits + damping)
		}
	}
	return rank
}

// phraseMatcher counts the occurrences of a phrase in a stream of words.
type phraseMatcher struct {
	Phrase
	matched uint64 // bit n is set if the text so far ends with the phrase's first n+1 words
	hits    float64
}

func (m *phraseMatcher) addWord(word []byte) {
	due, last := m.matched<<1|1, len(m.Words)-1
	m.matched = 0
	for n, want := range m.Words {
		if due&(1<<n) != 0 && (string(word) == want || m.IsOpen && n == last && bytes.HasPrefix(word, []byte(want))) {
			m.matched |= 1 << n
		}
	}
	if m.matched&(1<<last) != 0 {
		m.hits++
	}
}

// ErrLongPattern is returned for a pattern with more than MaxWords words.
var ErrLongPattern = fmt.Errorf("the pattern has more than %d words", MaxWords)
