package reception

import (
	"maps"
	"strings"
	"sync"
	"time"
)

// How many passwords may be tried for one name, and in what time.
const (
	maxGuesses    = 10
	guessesWithin = 5 * time.Minute
	maxGuessed    = 1 << 16 // names that are remembered
)

// guesses counts the passwords that were tried, so that the host is no way to find one out. The zero value is ready.
type guesses struct {
	mu    sync.Mutex
	names map[string]guessed
}

type guessed struct {
	first time.Time
	count int
}

// folded returns one form for the spellings of a name that LDAP takes for the same.
func folded(name string) string { return strings.ToLower(strings.Join(strings.Fields(name), "")) }

// try counts a password before it is checked, and says whether it may be.
func (g *guesses) try(name string, now time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.names == nil {
		g.names = map[string]guessed{}
	}
	isOver := func(_ string, n guessed) bool { return now.Sub(n.first) >= guessesWithin }
	if len(g.names) >= maxGuessed {
		maps.DeleteFunc(g.names, isOver)
	}

	name = folded(name)
	n, known := g.names[name]
	if !known && len(g.names) >= maxGuessed {
		return false
	}
	if isOver(name, n) {
		n = guessed{first: now}
	}
	n.count++
	g.names[name] = n
	return n.count <= maxGuesses
}

// forget is for a name whose password was right.
func (g *guesses) forget(name string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.names, folded(name))
}
