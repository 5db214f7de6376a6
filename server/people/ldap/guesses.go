package ldap

import (
	"strings"
	"sync"
	"time"
)

// At most maxGuesses passwords may be tried for one name within guessWindow.
const (
	maxGuesses      = 10
	guessWindow     = 5 * time.Minute
	maxTrackedNames = 1 << 16
)

// GuessLimiter limits password attempts per name, so that a service that checks passwords cannot be used to
// guess them. The zero value is ready to use.
type GuessLimiter struct {
	mu    sync.Mutex
	names map[string]guessCount
}

type guessCount struct {
	first time.Time
	count int
}

// foldName maps the spellings of a name that LDAP treats as equal to one key. LDAP's rules outside ASCII are
// too complex to follow, so all non-ASCII names share one key.
func foldName(name string) string {
	if strings.ContainsFunc(name, func(r rune) bool { return r < ' ' || r > '~' }) {
		return ""
	}
	return strings.ToLower(strings.ReplaceAll(name, " ", ""))
}

// Try counts a password attempt before it is checked, and reports whether the attempt is allowed.
func (g *GuessLimiter) Try(name string, now time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.names == nil || len(g.names) >= maxTrackedNames { // refusing instead would let an attacker lock everyone out
		g.names = map[string]guessCount{}
	}

	name = foldName(name)
	n := g.names[name]
	if now.Sub(n.first) >= guessWindow {
		n = guessCount{first: now}
	}
	n.count++
	g.names[name] = n
	return n.count <= maxGuesses
}

// Forget resets the count of a name after a correct password. For the names that share one count, it
// subtracts only this attempt. Otherwise a user with an account could reset the count while guessing another
// user's password.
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
