package templates_test

import (
	"errors"
	"fmt"
	"maps"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/contract/lang"
	"aergo/internal/test/memledger"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/table/execution"
)

// givenWork is a stub for the template puzzles. It ignores the term's seed, and returns the work that the
// test has stored by calling give.
const givenWork = `
CREATE TABLE work (id INTEGER PRIMARY KEY, done LIST) CLOSED;
CREATE FUNCTION give(all_done LIST) AS DELETE FROM work; INSERT INTO work (id, done) VALUES (1, all_done); END;
CREATE FUNCTION end_term(_term INTEGER, _seed BYTES, _staked INTEGER) RETURNS LIST AS RETURN (SELECT done FROM work WHERE id = 1); END;
CREATE FUNCTION credit(_candidate TEXT, _amount INTEGER) AS RETURN; END;`

// economy is a ledger, founded by ada, with the templates treasury, stake, governor and bridges.
type economy struct {
	*memledger.Ledger
	t *testing.T
}

func newEconomy(t *testing.T) economy {
	e := economy{memledger.New(), t}
	must.Do(t, e.Install("ada", "treasury", "stake", "governor", "bridges"))
	must.Do(t, e.Set("ada", "puzzles", givenWork))
	e.do("ada", "puzzles.give", []any{})
	e.do("ada", "treasury.configure", "puzzles", true)
	return e
}

// do makes a call that must succeed.
func (e economy) do(caller, function string, args ...any) memledger.Result {
	e.t.Helper()
	result, err := e.Call(caller, function, args...)
	must.Do(e.t, err)
	return result
}

// addBridge founds a bridge, whose witnesses get their stakes from the minter.
func (e economy) addBridge(name string, panel []bridgeSeat) {
	e.do("ada", "bridges.found", name, "treasury", 1, len(panel), 1)
	for _, seat := range panel {
		e.do("ada", "treasury.mint", seat.witness, seat.weight)
		e.do(seat.witness, "treasury.approve", "contract:bridges", seat.weight)
		e.do(seat.witness, "bridges.pledge", name, "treasury", seat.weight)
	}
	e.do("ada", "bridges.elect", name)
}

func (e economy) endTerm(term int64, report []reportLine) memledger.Result {
	e.t.Helper()
	return e.do("network:", "governor.end_term", term, listReport(report), []byte{1})
}

func listReport(report []reportLine) []any {
	lines := []any{}
	for _, line := range report {
		lines = append(lines, []any{line.name, line.made, line.missed, line.convicted, 0})
	}
	return lines
}

// lines returns the given columns of each row of table, joined by spaces.
func (e economy) lines(table string, columns ...string) (lines []string) {
	rows, err := e.Rows(table, columns...)
	must.Do(e.t, err)
	for _, row := range rows {
		var cells []string
		for _, cell := range row {
			cells = append(cells, cell.Plain())
		}
		lines = append(lines, strings.Join(cells, " "))
	}
	return lines
}

// settingRanges holds the minimum and maximum that random histories use for each setting. Amounts are in
// coins.
var settingRanges = map[string][2]int64{
	"seats": {2, 7}, "seat_growth": {0, 1}, "tiers": {1, 3}, "most_commission": {20, 100}, "half_life": {0, 2},
	"unbonding_terms": {0, 3}, "penalty_terms": {0, 4}, "absence_slots": {0, 4},
	"burn_share": {0, 100}, "witness_share": {0, 40}, "parent_share": {0, 100},
	"least_stake": {1, 40}, "block_reward": {0, 50}, "allowance": {0, 20},
}

var people = []string{"ada", "ben", "cy", "dan", "eve", "fay", "gus", "hal", "ivy", "jo"}

// history makes the same random calls in a ledger and in the model.
type history struct {
	economy
	model *economyModel
	rng   *rand.Rand
	coin  int64 // number of smallest units in a coin

	networkTerm int64
	sitting     []string        // the delegates with whom the term began
	convicted   map[string]bool // delegates convicted in this term
	log         []string
}

// TestEconomyFollowsModel plays random histories of payments, stakes, votes, absence and double signing.
// After every few calls, each balance, stake, reward, rank and tier must be that of the model, to the
// smallest unit.
func TestEconomyFollowsModel(t *testing.T) {
	t.Parallel()
	start := newEconomy(t)
	random.Each(t, tier.Rounds(t, 28), func(t *testing.T, seed uint64) {
		h := &history{economy: economy{start.Clone(), t}, rng: rand.New(rand.NewPCG(seed, 0)), convicted: map[string]bool{}}
		h.found([]int64{1, 1e16 + 7}[seed%2])
		for range 50 {
			for range 4 {
				h.act()
			}
			h.compare()
		}
		h.unwind()
	})
}

func (h *history) found(coin int64) {
	h.coin = coin
	m := &economyModel{
		settings: map[string]int64{}, adopted: map[string]int64{}, ballots: map[string]map[string]int64{},
		balances: amounts{}, sponsored: amounts{}, voteCredit: amounts{}, ballotTerms: map[string]map[string]int64{},
		allowanceUsed: amounts{}, candidates: map[string]*modelCandidate{},
		minted: num(0), burned: num(0), fees: num(0), undivided: num(0), term: 1, seats: 100, tiers: 1,
		bridges: [][]bridgeSeat{{{"wen", 7}, {"xia", 4}}, {{"wen", 1}}},
	}
	h.model = m
	for _, name := range slices.Sorted(maps.Keys(settingRanges)) {
		m.settings[name] = h.choice(name)
		h.do("ada", "treasury.configure", name, m.settings[name])
	}

	h.addBridge("north", m.bridges[0])
	h.addBridge("south", m.bridges[1])
	m.mint("contract:bridges", num(12))
	h.do("ada", "treasury.configure", "bridges", []any{"north", "south"})
	h.do("ada", "treasury.trust", "acme", 0, 0)
	h.do("ada", "treasury.configure", "parent", "acme")

	for _, name := range people {
		h.Members[name] = execution.Member{Permission: "write"}
		h.do("ada", "treasury.mint", name, times(num(900), num(coin)))
		m.mint(name, times(num(900), num(coin)))
	}
	h.sitting = people[:4]
	for _, name := range h.sitting[:h.rng.IntN(5)] {
		amount := num(m.settings["least_stake"] + h.rng.Int64N(3))
		h.do("ada", "stake.seat", name, amount)
		m.seat("ada", name, amount)
	}
}

func (h *history) choice(setting string) int64 {
	bounds := settingRanges[setting]
	n := bounds[0] + h.rng.Int64N(bounds[1]-bounds[0]+1)
	if setting == "least_stake" || setting == "block_reward" || setting == "allowance" {
		return n * h.coin
	}
	return n
}

func (h *history) person() string { return people[h.rng.IntN(len(people))] }

// amount returns a random amount of tokens. It is often round, so that candidates tie and shares divide
// exactly, and it sometimes exceeds every initial balance.
func (h *history) amount() *big.Int {
	switch h.rng.IntN(8) {
	case 0:
		return times(num(2000), num(h.coin))
	case 1, 2, 3:
		return num(20 * (1 + h.rng.Int64N(3)) * h.coin)
	}
	return num(1 + h.rng.Int64N(100*h.coin))
}

// expect makes a call, and checks that it succeeds if the model has allowed it and is refused otherwise.
func (h *history) expect(allowed bool, caller, function string, args ...any) {
	_, err := h.Call(caller, function, args...)
	h.log = append(h.log, fmt.Sprintf("%s%v by %s: %v", function, args, caller, err))
	if _, refused := errors.AsType[*lang.Refusal](err); allowed && err != nil || !allowed && !refused {
		h.t.Fatalf("the model allows the last call: %t\n%s", allowed, strings.Join(h.log, "\n"))
	}
}

func (h *history) act() {
	m, who, other, amount, terms := h.model, h.person(), h.person(), h.amount(), 1+h.rng.Int64N(6)
	switch n := h.rng.IntN(100); {
	case n < 3:
		h.expect(m.spend(who, m.balances, other, amount), who, "treasury.transfer", other, amount)
	case n < 6:
		h.expect(m.spend(who, m.sponsored, other, amount), who, "treasury.sponsor", other, amount)
	case n < 8:
		h.expect(m.burn(who, amount), who, "treasury.burn", amount)
	case n < 18:
		h.payFee(who, amount)
	case n < 32:
		if n < 21 {
			amount = num(0)
		}
		percent := h.rng.Int64N(60)
		h.expect(m.nominate(who, amount, percent), who, "stake.nominate", amount, percent)
	case n < 35:
		h.expect(m.resign(who), who, "stake.resign")
	case n < 55:
		h.expect(m.back(who, other, amount, terms), who, "stake.back", other, amount, terms)
	case n < 65:
		who = h.backerOf(other)
		h.expect(m.back(who, other, num(0), terms), who, "stake.renew", other, terms)
	case n < 75:
		who = h.backerOf(other)
		h.expect(m.withdraw(who, other), who, "stake.withdraw", other)
	case n < 76:
		h.convicted[who] = true
		if terms > 2 { // otherwise only the term's report has the conviction
			m.convict(who)
			h.expect(true, "network:", "governor.convict", who)
		}
	case n < 81:
		h.campaign()
	default:
		h.finishTerm()
	}
}

// backerOf returns a random backer of candidate, or a random person if the candidate has no backers.
func (h *history) backerOf(candidate string) string {
	c := h.model.candidates[candidate]
	if c == nil || len(c.stakes) == 0 {
		return h.person()
	}
	return slices.Sorted(maps.Keys(c.stakes))[h.rng.IntN(len(c.stakes))]
}

func (h *history) payFee(author string, most *big.Int) {
	funds := h.model.funds(author)
	h.check("funds", h.do("ada", "governor.funds", author).Value.Plain(), lesser(funds, num(9e18)))
	covered := funds.Cmp(most) >= 0
	fee := most
	if h.rng.IntN(2) == 0 {
		fee = portion(most, h.rng.Int64N(8), 7)
		h.expect(covered, "network:", "governor.reserve", []any{[]any{author, most}})
		if !covered {
			return
		}
	}
	if covered {
		h.model.charge(author, fee)
	}
	h.expect(covered, "network:", "governor.charge", []any{[]any{author, fee}})
}

func (h *history) campaign() {
	setting := slices.Sorted(maps.Keys(settingRanges))[h.rng.IntN(len(settingRanges))]
	choice := h.choice(setting)
	for _, voter := range people {
		if h.rng.IntN(5) > 0 {
			h.expect(h.model.vote(voter, setting, choice), voter, "treasury.vote", setting, choice)
		}
	}
}

// finishTerm ends the term in both the ledger and the model, with a random report such as a consensus engine
// would send. Like a real engine, it is sometimes late to seat the delegates of the new ranking.
func (h *history) finishTerm() {
	m := h.model
	var report []reportLine
	for _, name := range people {
		if slices.Contains(h.sitting, name) || h.convicted[name] {
			report = append(report, reportLine{name, max(0, h.rng.Int64N(12)-3), h.rng.Int64N(5) * h.rng.Int64N(2), h.convicted[name]})
		}
	}
	work, given := amounts{}, []any{}
	if name := h.person(); h.rng.IntN(3) == 0 {
		work[name] = h.amount()
		given = append(given, []any{name, work[name]})
	}
	h.do("ada", "puzzles.give", given)

	h.Block.TimeMillis += h.rng.Uint64N(60) * 86_400_000
	m.years = int64(h.Block.TimeMillis / (365 * 86_400_000))
	h.networkTerm += 1 + h.rng.Int64N(2)
	h.log = append(h.log, fmt.Sprintf("end of term %d: %v, work %v", m.term, report, work))
	h.endTerm(h.networkTerm, report)
	m.endTerm(report, work)

	if ranked := m.ranked(); len(ranked) > 0 && h.rng.IntN(3) > 0 {
		h.sitting = nil
		for _, c := range ranked[:min(len(ranked), int(m.seats))] {
			h.sitting = append(h.sitting, c.name)
		}
	}
	h.sitting = slices.DeleteFunc(slices.Clone(h.sitting), func(name string) bool { return h.convicted[name] })
	clear(h.convicted)
}

// unwind makes all candidates resign and runs terms until all locks have ended. The contract stake must then
// hold only the undivided remainder.
func (h *history) unwind() {
	for _, name := range people {
		h.expect(h.model.resign(name), name, "stake.resign")
	}
	h.sitting = nil
	for range 15 {
		h.finishTerm()
	}
	h.compare()
	h.check("stakes", h.lines("stake_stakes", "backer"), []string{})
	h.check("the balance of stake", h.do("ada", "treasury.balanceOf", "contract:stake").Value.Plain(), h.model.undivided)
}

func (h *history) check(what string, got, want any) {
	if fmt.Sprint(got) != fmt.Sprint(want) {
		h.t.Fatalf("%s:\n got %v\nwant %v\nafter\n%s", what, got, want, strings.Join(h.log, "\n"))
	}
}

func (h *history) compare() {
	m := h.model
	held := m.undivided
	var ranks, stakes, wantedStakes []string
	for _, name := range slices.Sorted(maps.Keys(m.candidates)) {
		c := m.candidates[name]
		held = plus(held, c.unpaid)
		if c.runs() {
			ranks = append(ranks, fmt.Sprint(name, " ", c.rank, c.tier))
		}
		for _, backer := range slices.Sorted(maps.Keys(c.stakes)) {
			s := c.stakes[backer]
			held = plus(held, s.amount)
			wantedStakes = append(wantedStakes, fmt.Sprint(name, " ", backer, " ", s.amount, s.wholeEarnings()))
		}
	}
	for _, line := range h.lines("stake_stakes", "candidate", "backer", "amount") {
		row := strings.Fields(line)
		stakes = append(stakes, line+" "+h.do("ada", "stake.earned", row[0], row[1]).Value.Plain())
	}
	h.check("stakes and earnings", stakes, wantedStakes)
	h.check("ranks and tiers", h.lines("stake_ranks", "name", "rank", "tier"), ranks)
	h.check("seats", h.lines("stake_about", "seats", "undivided"), []any{m.seats, m.undivided})

	m.balances["contract:stake"] = held
	supply := m.fees
	var balances []string
	for _, name := range slices.Sorted(maps.Keys(m.balances)) {
		supply = plus(supply, plus(m.balances[name], m.sponsored.of(name)))
		if m.balances[name].Sign() != 0 {
			balances = append(balances, fmt.Sprint(name, " ", m.balances[name]))
		}
	}
	isEmpty := func(line string) bool { return strings.HasSuffix(line, " 0") }
	h.check("balances", slices.DeleteFunc(h.lines("treasury_balances", "holder", "balance"), isEmpty), balances)
	h.check("all tokens", supply, minus(m.minted, m.burned))
	h.check("supply", h.lines("treasury_about", "supply", "minted", "burned"), []any{supply, m.minted, m.burned})
	h.check("check_supply", h.do("ada", "treasury.check_supply").Value, true)
	h.check("check_funds", h.do("ada", "stake.check_funds").Value, true)
}
