package ldap

import (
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

// GuessLimiter counts the passwords that were tried, so that a service that checks them for others cannot be
// used to guess one. The zero value is ready.
type GuessLimiter struct {
	mu    sync.Mutex
	names map[string]guessCount
}

type guessCount struct {
	first time.Time
	count int
}

// foldName returns one form for the spellings of a name that LDAP takes for the same. Beyond ASCII it has too
// many of them to follow, so all such names count as one.
func foldName(name string) string {
	if strings.ContainsFunc(name, func(r rune) bool { return r < ' ' || r > '~' }) {
		return ""
	}
	return strings.ToLower(strings.ReplaceAll(name, " ", ""))
}

// Try counts a password before it is checked, and says whether it may be.
func (g *GuessLimiter) Try(name string, now time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.names == nil || len(g.names) >= maxGuessed { // refusing instead would let anybody keep all others out
		g.names = map[string]guessCount{}
	}

	name = foldName(name)
	n := g.names[name]
	if now.Sub(n.first) >= guessesWithin {
		n = guessCount{first: now}
	}
	n.count++
	g.names[name] = n
	return n.count <= maxGuesses
}

// Forget resets the count of a name whose password was right. For names that share one count it takes back
// only this try, or else a user with an account could make room for guesses at another's password.
func (g *GuessLimiter) Forget(name string) {
	g.mu.Lock()
	defer g.mu.Unlock()

	name = foldName(name)
	if n := g.names[name]; name == "" && n.count > 1 {
		g.names[name] = guessCount{n.first, n.count - 1}
		return
	}
	delete(g.names, name)
}
