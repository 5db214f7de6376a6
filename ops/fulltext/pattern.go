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

// Pattern matches if any of its alternatives does, and an alternative if all its phrases do. A pattern
// without words matches nothing.
type Pattern struct {
	Alternatives [][]Phrase
}

// Phrase is one word, or several that follow each other in one text.
type Phrase struct {
	Words  []string // folded
	IsOpen bool     // the last one may go on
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
			if count++; count > MaxWords {
				return nil, fmt.Errorf("the pattern has more than %d words", MaxWords)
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

// cutPiece cuts a text after the quotes that it begins with and their star, or else before the next space or
// quote.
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

	// Other programs give these a meaning, and taking them for words would find the wrong rows.
	if piece = text[:len(text)-len(rest)]; piece == "AND" || piece == "NOT" || len(piece) > 1 && piece[0] == '-' {
		return "", "", fmt.Errorf("%.40s is not supported in a pattern: all words must match", piece)
	}
	return piece, rest, nil
}

// How a rank grows with the hits of a phrase and falls with the length of the texts, as in BM25.
const (
	saturation  = 1.2
	lengthShare = 0.75
	usualWords  = 32
)

// Rank returns how well the texts of a row match the pattern, or 0 if they do not. More hits in fewer words
// rank higher.
func (p *Pattern) Rank(texts ...[]byte) float64 {
	var searches []phraseMatcher
	for _, phrases := range p.Alternatives {
		for _, phrase := range phrases {
			searches = append(searches, phraseMatcher{Phrase: phrase})
		}
	}

	length := 0
	for _, text := range texts {
		for i := range searches {
			searches[i].begun = 0
		}
		for word := range Words(text) {
			length++
			for i := range searches {
				searches[i].addWord(word)
			}
		}
	}

	rank, damping := 0.0, saturation*(1-lengthShare+lengthShare*float64(length)/usualWords)
	for _, phrases := range p.Alternatives {
		own := searches[:len(phrases)]
		if searches = searches[len(phrases):]; slices.ContainsFunc(own, func(s phraseMatcher) bool { return s.hits == 0 }) {
			continue
		}
		for _, s := range own {
			rank += s.hits * (saturation + 1) / (s.hits + damping)
		}
	}
	return rank
}

// phraseMatcher counts where a phrase stands, while the words of a text go by.
type phraseMatcher struct {
	Phrase
	begun uint64 // bit n says that the text so far ends in its first n + 1 words
	hits  float64
}

func (m *phraseMatcher) addWord(word []byte) {
	due, last := m.begun<<1|1, len(m.Words)-1
	m.begun = 0
	for n, want := range m.Words {
		if due&(1<<n) != 0 && (string(word) == want || m.IsOpen && n == last && bytes.HasPrefix(word, []byte(want))) {
			m.begun |= 1 << n
		}
	}
	if m.begun&(1<<last) != 0 {
		m.hits++
	}
}
