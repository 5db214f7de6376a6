package simulator

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"

	"aergo/contract/templates"
	"aergo/internal/test/memledger"
)

// flaw is a way in which a governor is broken.
type flaw struct {
	name    string
	failing []string                          // hooks that may refuse
	install func() (*memledger.Ledger, error) // returns a new ledger with all contracts
}

func (f flaw) fails(hook string) bool { return slices.Contains(f.failing, hook) }

const (
	delegatesHook = "CREATE FUNCTION delegates() RETURNS LIST AS "
	seatsHook     = "CREATE FUNCTION seats() RETURNS INTEGER AS "
	endTermHook   = "CREATE FUNCTION end_term(term INTEGER, report LIST, seed BYTES) AS "
	convictHook   = "CREATE FUNCTION convict(name TEXT) AS "
	chargeHook    = "CREATE FUNCTION charge(author TEXT, reserved INTEGER, usage LIST, fee INTEGER) AS "
	endlessLoop   = "LET n = 0; FOR i IN 1..1000000000 LOOP LET n = n + i; END LOOP; "
)

var soundGovernor = newFlaw("sound", "")

var flaws = []flaw{
	newFlaw("ranks only absentees", delegatesHook+"RETURN ['gone0', 'gone1', 'gone2', 'gone3']; END;"),
	newFlaw("ranks absentees first", delegatesHook+"RETURN ['gone0', 'gone1', 'node6', 'node0', 'gone2', 'node5', 'node4']; END;"),
	newFlaw("ranks strangers", delegatesHook+"RETURN ['', 'node1', 'node1', 'founder', 'network:']; END;"),
	newFlaw("seats one", delegatesHook+"RETURN ['node0']; END;"+seatsHook+"RETURN 1; END;"),
	newFlaw("has no number of seats", seatsHook+"RETURN -1; END;"),
	newFlaw("ranks anew each term", delegatesHook+`
		RETURN [SELECT holder FROM treasury_balances ORDER BY sha256(holder || (SELECT term FROM stake_about WHERE id = 1))];
	END;`+seatsHook+"RETURN 4 + (SELECT term FROM stake_about WHERE id = 1) % 3; END;"),
	newFlaw("never ranks", delegatesHook+endlessLoop+"RETURN []; END;"),
	newFlaw("never ends a term", endTermHook+endlessLoop+"END;", "end_term"),
	newFlaw("fails after paying", endTermHook+"CALL sound_end_term(term, report, seed); REQUIRE term % 2 = 0; END;", "end_term"),
	newFlaw("protects the convicted", delegatesHook+"RETURN ['node0', 'node1', 'node2', 'node3', 'node4', 'node5']; END;"+
		convictHook+"REQUIRE FALSE; END;", "convict"),
	newFlaw("never settles a bill", chargeHook+"REQUIRE FALSE; END;", "charge"),
}

func drawFlaw(rng *rand.Rand) flaw {
	if rng.IntN(2) == 0 {
		return soundGovernor
	}
	return flaws[rng.IntN(len(flaws))]
}

var functionName = regexp.MustCompile(`CREATE FUNCTION (\w+\()`)

// newFlaw returns the template governor with some functions replaced. The originals get the prefix sound_.
func newFlaw(name, functions string, failing ...string) flaw {
	original := sync.OnceValues(func() (*memledger.Ledger, error) {
		source, _ := templates.Source("governor", "governor")
		for _, match := range functionName.FindAllStringSubmatch(functions, -1) {
			source = strings.Replace(source, match[0], "CREATE PRIVATE FUNCTION sound_"+match[1], 1)
		}

		l := memledger.New()
		if strings.Contains(functions, endlessLoop) {
			l.Steps = 40_000 // enough for everything but reputation; the real budget would make the seed slow
		}
		if err := l.Install(founder, "treasury", "stake", "reputation", "puzzles"); err != nil {
			return l, err
		}
		return l, l.Set(founder, "governor", source+functions)
	})

	return flaw{name: name, failing: failing, install: func() (*memledger.Ledger, error) {
		l, err := original()
		return l.Clone(), err
	}}
}
