package linetable

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// A place is a fraction in base 26, written in letters. That of a new line has three parts: a short prefix
// between the places of the neighbours, a hash of its run, and its number in the run. So two people who make
// the same change write the same rows, and different runs are never interleaved.
const (
	top    = "a"
	bottom = "z"

	base            = 26
	maxStep         = 16 // a small step leaves room for appended lines
	hashLetters     = 5
	maxPrefixLength = 400
)

// placesBetween returns ascending places for texts that replace old, or false if there is no room.
func placesBetween(above, below string, old Lines, texts []string) ([]string, bool) {
	if len(texts) == 0 {
		return nil, true
	}
	sum := sha256.Sum256(fmt.Append(nil, below, texts))
	letters := sum[:hashLetters]
	for i, b := range letters {
		letters[i] = 'a' + b%base
	}
	prefix := prefixBetween(above, below) + string(letters)
	number := []byte{}
	for n := len(texts) - 1; n > 0; n /= base {
		number = append(number, 'a')
	}
	places := make([]string, len(texts))
	for i := range places {
		places[i] = prefix + string(number)
		add(number, 1)
	}
	isTaken := slices.ContainsFunc(old, func(l Line) bool { return strings.HasPrefix(l.Place, prefix) })
	return places, !isTaken && above < prefix && places[len(places)-1] < below
}

// prefixBetween returns a text that sorts between two places, however it is continued, or else below.
func prefixBetween(above, below string) string {
	letter := func(place string, i int) byte {
		if i < len(place) {
			return min(max(place[i], 'a'), 'z')
		}
		return 'a'
	}
	var prefix []byte
	for i, gap := 0, 0; i < maxPrefixLength && gap >= 0; i++ {
		prefix, gap = append(prefix, letter(above, i)), gap*base+int(letter(below, i))-int(letter(above, i))
		if gap > 1 && i%2 == 1 {
			add(prefix, min(gap/2, maxStep))
			return string(prefix)
		}
	}
	return below
}

func add(letters []byte, n int) {
	for i := len(letters) - 1; i >= 0; i-- {
		n += int(letters[i] - 'a')
		letters[i], n = byte('a'+n%base), n/base
	}
}
