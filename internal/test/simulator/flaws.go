package simulator

import (
	"math/rand/v2"
	"strings"
	"sync"

	"aergo/contract/templates"
	"aergo/internal/test/memledger"
)

// flaw is a way in which a governor is broken.
type flaw struct {
	name      string
	functions string // replacements for the template's functions, which get the prefix sound_
	failing   string // the hook that may refuse, if any
}

const (
	createFunction = "CREATE FUNCTION "
	delegatesHook  = createFunction + "delegates() RETURNS LIST AS "
	seatsHook      = createFunction + "seats() RETURNS INTEGER AS "
	unseatHook     = createFunction + "unseat(report LIST) RETURNS LIST AS "
	endTermHook    = createFunction + "end_term(term INTEGER, report LIST, seed BYTES) AS "
	convictHook    = createFunction + "convict(name TEXT) AS "
	priceHook      = createFunction + "price(steps INTEGER, stored INTEGER, sent INTEGER) RETURNS INTEGER AS "
	reserveHook    = createFunction + "reserve(bill LIST) AS "
	chargeHook     = createFunction + "charge(bill LIST) AS "
	endlessLoop    = "LET n = 0; FOR i IN 1..1000000000 LOOP LET n = n + i; END LOOP; "
)

var flaws = []flaw{
	{"ranks only absentees", delegatesHook + "RETURN ['gone0', 'gone1', 'gone2', 'gone3']; END;", ""},
	{"ranks absentees first", delegatesHook + "RETURN ['gone0', 'gone1', 'node6', 'node0', 'gone2', 'node5', 'node4']; END;", ""},
	{"ranks strangers", delegatesHook + "RETURN ['', 'node1', 'node1', 'founder', 'network:']; END;", ""},
	{"seats one", delegatesHook + "RETURN ['node0']; END;" + seatsHook + "RETURN 1; END;", ""},
	{"has no number of seats", seatsHook + "RETURN -1; END;", ""},
	{"ranks anew each term", delegatesHook + `
		RETURN [SELECT holder FROM treasury_balances ORDER BY sha256(holder || (SELECT term FROM stake_about WHERE id = 1))];
	END;` + seatsHook + "RETURN 4 + (SELECT term FROM stake_about WHERE id = 1) % 3; END;", ""},
	{"unseats the best", unseatHook + "RETURN [SELECT name FROM stake_ranks WHERE rank BETWEEN 1 AND 4]; END;", ""},
	{"never ranks", delegatesHook + endlessLoop + "RETURN []; END;", ""},
	{"never ends a term", endTermHook + endlessLoop + "END;", "end_term"},
	{"fails after paying", endTermHook + "CALL sound_end_term(term, report, seed); REQUIRE term % 2 = 0; END;", "end_term"},
	{"protects the convicted", delegatesHook + "RETURN ['node0', 'node1', 'node2', 'node3', 'node4', 'node5']; END;" +
		convictHook + "REQUIRE FALSE; END;", "convict"},
	{"prices all out of reach", priceHook + "RETURN 1000000; END;", ""},
	{"never reserves", reserveHook + "REQUIRE FALSE; END;", "reserve"},
	{"never settles a bill", chargeHook + "REQUIRE FALSE; END;", "charge"},
}

func drawFlaw(rng *rand.Rand) flaw {
	if rng.IntN(2) == 0 {
		return flaw{name: "sound"}
	}
	return flaws[rng.IntN(len(flaws))]
}

// Governors caches, for each flaw that a simulation can give the governor, a ledger in which that governor is
// installed. Compiling the contracts takes as long as a whole simulated run. The zero value is ready for use.
type Governors struct{ installed sync.Map }

// install returns a new ledger with all contracts.
func (gs *Governors) install(f flaw) (*memledger.Ledger, error) {
	if l, ok := gs.installed.Load(f); ok {
		return l.(*memledger.Ledger).Clone(), nil
	}

	source, _ := templates.Source("governor", "governor")
	for _, function := range strings.Split(f.functions, createFunction)[1:] {
		name, _, _ := strings.Cut(function, "(")
		source = strings.Replace(source, createFunction+name+"(", "CREATE PRIVATE FUNCTION sound_"+name+"(", 1)
	}

	l := memledger.New()
	if strings.Contains(f.functions, endlessLoop) {
		l.Steps = 40_000 // enough for everything but reputation; the real budget would make the seed slow
	}
	if err := l.Install(founder, "treasury", "stake", "reputation", "puzzles"); err != nil {
		return nil, err
	}
	if err := l.Set(founder, "governor", source+f.functions); err != nil {
		return nil, err
	}
	gs.installed.Store(f, l)
	return l.Clone(), nil
}
