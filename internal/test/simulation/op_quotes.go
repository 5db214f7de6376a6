package simulation

import (
	"errors"
	"fmt"
	"strings"

	"aergo/bridge/links"
)

// quoteFamily returns the operations that change each ledger's table of permits, and that make the other
// ledgers quote and search these rows.
func quoteFamily() family {
	return family{operations: []operation{
		{"change-permit", 8, (*actor).changePermit},
		{"quote", 6, (*actor).quotePermits},
		{"quote-statement", 4, (*actor).quoteStatement},
		{"search", 4, (*actor).searchQuotes},
		{"search-and-renew", 5, (*actor).searchAndRenew},
	}}
}

// auditSource returns the source of a contract that reads the table permits of each of the given linked
// ledgers: by key, by a range of keys, and by a condition that needs the whole table. The contract stores
// each answer, so that merges run the call again.
func auditSource(ledgers []string) []string {
	lines := []string{"CREATE TABLE findings (name TEXT PRIMARY KEY, total INTEGER) CLOSED;"}
	for _, name := range ledgers {
		for _, kind := range [][2]string{{"row", "id = low"}, {"range", "id BETWEEN low AND high"}, {"table", "worth > 0"}} {
			lines = append(lines,
				fmt.Sprintf("CREATE FUNCTION %s_of_%s(finding TEXT, low INTEGER, high INTEGER) RETURNS INTEGER AS", kind[0], name),
				fmt.Sprintf("  LET found = coalesce((SELECT sum(worth) FROM %s.permits WHERE %s), 0);", name, kind[1]),
				"  INSERT INTO findings (name, total) VALUES (finding, found); RETURN found; END;")
		}
	}
	return lines
}

// selection is a range of keys in the table named "permits" of another ledger.
type selection struct {
	source    string
	kind      string // row, range or table
	low, high int    // both inclusive
}

func (a *actor) selectPermits(source string) selection {
	s := selection{source: source, kind: a.oneOf("row", "range", "range", "table"), high: permitKeys - 1}
	switch s.kind {
	case "row":
		s.low = a.random.IntN(permitKeys)
		s.high = s.low
	case "range":
		s.low = a.random.IntN(permitKeys - 1)
		s.high = s.low + 1 + a.random.IntN(permitKeys-1-s.low)
	}
	return s
}

// arguments formats s as arguments for aergo quote or aergo prove. The two commands select a whole table
// differently, so wholeTable gives the option for that.
func (s selection) arguments(wholeTable string) string {
	switch s.kind {
	case "row":
		return fmt.Sprint("permits ", s.low)
	case "range":
		return fmt.Sprintf("permits --from %d --to %d", s.low, s.high)
	}
	return strings.TrimSpace("permits " + wholeTable)
}

// changePermit grants, changes or revokes a permit. Each permit's worth is a distinct power of two, so a sum
// of permits shows which rows it includes.
func (a *actor) changePermit() bool {
	key := a.random.IntN(permitKeys)
	if a.chance(3) {
		return a.try(fmt.Sprint("del permits ", key)) && a.usuallyCommit()
	}
	return a.grantPermit(key) && a.usuallyCommit()
}

func (a *actor) grantPermit(key int) bool {
	a.grants++
	return a.try(fmt.Sprintf("put permits %d worth=%d", key, 1<<(permitKeys+a.grants)))
}

// quotePermits quotes some rows of another ledger's table permits, or renews all quotes from that ledger. It
// then checks that the quotes match that ledger's current rows.
func (a *actor) quotePermits() bool {
	s := a.selectPermits(a.otherLedger())
	if !a.chance(4) {
		return a.try("quote --neighbours "+s.source+" "+s.arguments("")) && a.checkCurrent(s) && a.usuallyCommit()
	}

	before := a.quotesOf(s.source)
	if !a.try("quote --neighbours " + s.source) {
		return false
	}
	after := a.quotesOf(s.source)
	for key := range permitKeys {
		if before[key].isProven {
			a.report(a.compareWithSource(after, selection{s.source, "row", key, key}))
		}
	}
	return a.usuallyCommit()
}

// quoteStatement makes the owner of another ledger sign some rows, and quotes the resulting file. Sometimes
// it quotes the owner's previous file instead, which may be from an old block. A link to a shared folder
// accepts no such files.
func (a *actor) quoteStatement() bool {
	source := a.otherLedger()
	if source == sharedLedger {
		return false
	}
	quote := fmt.Sprintf("quote %s --proof ../%[1]s.proof", source)
	if a.hasStatement[source] && a.chance(2) {
		return a.try(quote) && a.checkQuotes(source) && a.usuallyCommit()
	}

	followed, err := a.readLink(source)
	if errors.Is(err, links.ErrNoLink) { // a clone has undone the pull that brought the link
		return false
	}
	a.check(err)
	if a.violation != nil {
		return false
	}

	s, owner := a.selectPermits(source), a.actor(a.world.site(source), 0)
	if !owner.try(fmt.Sprintf("prove master %s --statement --since %d -o ../%s.proof", s.arguments("--all"), followed.Height, source)) {
		return false
	}
	a.hasStatement[source] = true
	return a.try(quote) && a.checkCurrent(s) && a.usuallyCommit()
}

// searchQuotes calls a function on whichever quotes already exist. If the call succeeds, each key that it
// searched must be proven, and the result must be the sum of the proven rows.
func (a *actor) searchQuotes() bool {
	s := a.selectPermits(a.otherLedger())
	if a.chance(2) { // otherwise few searches would find any quotes
		a.try("quote --neighbours " + s.source + " " + a.selectPermits(s.source).arguments(""))
	}

	quotes := a.quotesOf(s.source)
	if !a.search("", s) {
		return false
	}
	var want int64
	for key := s.low; key <= s.high; key++ {
		if !quotes[key].isProven {
			a.report(violationf("incomplete", "", "%s has searched %s.permits, where key %d is not proven", a.name, s.source, key))
		}
		want += quotes[key].worth
	}
	return a.checkAnswer(want) && a.usuallyCommit()
}

// searchAndRenew calls, with --quote, a contract function that searches rows quoted from another ledger. It
// checks that the answer matches that ledger's current rows.
func (a *actor) searchAndRenew() bool {
	s := a.selectPermits(a.otherLedger())
	if !a.search("--quote --neighbours ", s) {
		if strings.Contains(a.last.problem.Message, "not quoted") {
			a.reportFailure("refusal", "call --quote")
		}
		return false
	}

	var want int64
	for key := s.low; key <= s.high; key++ {
		want += a.holdings[a.world.site(s.source)].permits[key]
	}
	return a.checkAnswer(want) && a.checkCurrent(s) && a.usuallyCommit()
}

func (a *actor) search(options string, s selection) bool {
	return a.try(fmt.Sprintf("call %saudit.%s_of_%s %s %d %d", options, s.kind, s.source, a.newWord("finding"), s.low, s.high))
}

func (a *actor) checkAnswer(want int64) bool {
	if got := a.last.field("result"); got != fmt.Sprint(want) {
		a.report(violationf("answer", "", "the search of %s has found %s, want %d", a.name, got, want))
	}
	return a.violation == nil
}
