package templates_test

import (
	"cmp"
	"maps"
	"math"
	"math/big"
	"slices"
)

// economyModel is a reference model of the contracts treasury, stake and governor, following
// docs/reference/templates.md. It deliberately uses other algorithms than the contracts: it visits every
// stake in every term, and keeps earnings as exact fractions. A method that returns a bool reports whether
// the call is allowed, and changes nothing if it is not.
type economyModel struct {
	settings, adopted map[string]int64
	ballots           map[string]map[string]int64 // by setting and voter
	ballotTerms       map[string]map[string]int64 // the term of each ballot
	voters            []string
	bridges           [][]bridgeSeat

	balances, sponsored amounts
	allowanceUsed       amounts
	voteCredit          amounts // pays for votes, until the voter is charged
	minted, burned      *big.Int
	fees, undivided     *big.Int

	term, years         int64
	seats, tiers, slots int64 // the settings with which the term began
	elects              bool
	candidates          map[string]*modelCandidate
}

type bridgeSeat struct {
	witness string
	weight  int64
}

type modelCandidate struct {
	name, standing             string
	commission, nextCommission int64
	since, bestTier            int64
	rank, tier                 int64
	missed                     int64 // turns missed in earlier terms, since the last term with a block
	sharesUntil                int64 // the last term in which a candidate who has left shares a reward
	penalty                    int64
	backing, work, unpaid      *big.Int
	stakes                     map[string]*modelStake
}

type modelStake struct {
	amount, earlier       *big.Int // earlier is the weight in terms before first
	first, last, halfLife int64
	lockedUntil           int64
	earned                *big.Rat
}

// reportLine is a delegate's line in the report of a term.
type reportLine struct {
	name         string
	made, missed int64
	convicted    bool
}

const endless = math.MaxInt32

// amounts maps names to numbers. A missing name has the amount zero.
type amounts map[string]*big.Int

func (a amounts) of(name string) *big.Int      { return cmp.Or(a[name], num(0)) }
func (a amounts) add(name string, n *big.Int)  { a[name] = plus(a.of(name), n) }
func (a amounts) take(name string, n *big.Int) { a[name] = minus(a.of(name), n) }

func num(n int64) *big.Int         { return big.NewInt(n) }
func plus(a, b *big.Int) *big.Int  { return new(big.Int).Add(a, b) }
func minus(a, b *big.Int) *big.Int { return new(big.Int).Sub(a, b) }
func times(a, b *big.Int) *big.Int { return new(big.Int).Mul(a, b) }
func lesser(a, b *big.Int) *big.Int {
	return slices.MinFunc([]*big.Int{a, b}, (*big.Int).Cmp)
}

// portion returns parts/whole of an amount, rounded down.
func portion(amount *big.Int, parts, whole int64) *big.Int {
	return new(big.Int).Div(times(amount, num(parts)), num(whole))
}

func (s *modelStake) weight(term int64) *big.Int {
	switch {
	case term < s.first:
		return s.earlier
	case term > s.last || s.halfLife > 0 && (term-s.first)/s.halfLife >= 20:
		return num(0)
	case s.halfLife > 0:
		return new(big.Int).Rsh(s.amount, uint((term-s.first)/s.halfLife))
	}
	return s.amount
}

func (s *modelStake) wholeEarnings() *big.Int {
	return new(big.Int).Div(s.earned.Num(), s.earned.Denom())
}

func (c *modelCandidate) weight(term int64) *big.Int {
	sum := num(0)
	for _, s := range c.stakes {
		sum = plus(sum, s.weight(term))
	}
	return sum
}

func (c *modelCandidate) runs() bool { return c != nil && c.standing == "running" }

func (m *economyModel) stakeOf(candidate, backer string) *modelStake {
	if c := m.candidates[candidate]; c != nil {
		return c.stakes[backer]
	}
	return nil
}

func (m *economyModel) has(name string, amount *big.Int) bool {
	return m.balances.of(name).Cmp(amount) >= 0
}

func (m *economyModel) mint(receiver string, amount *big.Int) {
	m.balances.add(receiver, amount)
	m.minted = plus(m.minted, amount)
}

// spend moves amount from payer's balance to receiver's entry in account. It reports whether the amount is
// positive and payer can afford it.
func (m *economyModel) spend(payer string, account amounts, receiver string, amount *big.Int) bool {
	if amount.Sign() <= 0 || !m.has(payer, amount) {
		return false
	}
	m.balances.take(payer, amount)
	account.add(receiver, amount)
	return true
}

func (m *economyModel) burn(owner string, amount *big.Int) bool {
	if !m.spend(owner, amounts{}, "", amount) {
		return false
	}
	m.burned = plus(m.burned, amount)
	return true
}

func (m *economyModel) allowanceLeft(author string) *big.Int {
	granted := num(m.settings["allowance"])
	left, credit := minus(granted, lesser(granted, m.allowanceUsed.of(author))), m.voteCredit.of(author)
	return minus(plus(left, credit), lesser(left, credit)) // the larger
}

func (m *economyModel) funds(author string) *big.Int {
	return plus(m.allowanceLeft(author), plus(m.sponsored.of(author), m.balances.of(author)))
}

func (m *economyModel) charge(author string, fee *big.Int) {
	waived := lesser(fee, m.allowanceLeft(author))
	paid := minus(fee, waived)
	gift := lesser(paid, m.sponsored.of(author))

	m.allowanceUsed.add(author, waived)
	delete(m.voteCredit, author)
	m.sponsored.take(author, gift)
	m.balances.take(author, minus(paid, gift))
	m.fees = plus(m.fees, paid)
}

func (m *economyModel) vote(voter, setting string, choice int64) bool {
	if !slices.Contains(m.voters, voter) {
		return false
	}
	if m.ballots[setting] == nil {
		m.ballots[setting], m.ballotTerms[setting] = map[string]int64{}, map[string]int64{}
	}
	if m.ballotTerms[setting][voter] != m.term {
		m.voteCredit.add(voter, num(9200)) // at the default prices
	}
	m.ballots[setting][voter], m.ballotTerms[setting][voter] = choice, m.term

	agreed := 0
	for _, name := range m.voters {
		if theirs, ok := m.ballots[setting][name]; ok && theirs == choice {
			agreed++
		}
	}
	if 3*agreed > 2*len(m.voters) {
		m.adopted[setting] = choice
		delete(m.ballots, setting)
	}
	return true
}

func (m *economyModel) candidate(name string) *modelCandidate {
	if m.candidates[name] == nil {
		m.candidates[name] = &modelCandidate{name: name, backing: num(0), work: num(0), unpaid: num(0), stakes: map[string]*modelStake{}}
	}
	return m.candidates[name]
}

// seat models the founder's call that seats a candidate. It validates nothing, because the test makes the
// call only if it is allowed.
func (m *economyModel) seat(founder, name string, amount *big.Int) {
	c := m.candidate(name)
	c.standing, c.since, c.bestTier, c.backing = "running", 1, 1, amount
	c.commission = min(10, m.settings["most_commission"])
	c.nextCommission = c.commission
	c.stakes[name] = &modelStake{amount: amount, first: 1, last: endless, halfLife: m.settings["half_life"], earned: new(big.Rat)}
	m.balances.take(founder, amount)
	m.elects = true
	m.beginTerm()
	m.rank()
}

func (m *economyModel) nominate(name string, added *big.Int, percent int64) bool {
	own := added
	if s := m.stakeOf(name, name); s != nil {
		own = plus(own, s.amount)
	}
	known := m.candidates[name]
	if known != nil && known.standing == "convicted" || own.Cmp(num(m.settings["least_stake"])) < 0 ||
		percent > m.settings["most_commission"] || !m.canLock(name, name, added) {
		return false
	}

	c := m.candidate(name)
	if known == nil {
		c.commission, c.bestTier = percent, 1
	} else if !c.runs() {
		c.bestTier = endless
	}
	if !c.runs() {
		c.standing, c.since, c.missed = "running", m.term+1, 0
	}
	c.nextCommission = percent
	m.lock(c, name, added, endless)
	return true
}

// canLock reports whether backer can afford amount, counting the earnings that are paid out when the stake
// changes.
func (m *economyModel) canLock(candidate, backer string, amount *big.Int) bool {
	if s := m.stakeOf(candidate, backer); s != nil {
		amount = minus(amount, s.wholeEarnings())
	}
	return m.has(backer, amount)
}

// back adds to backer's stake on candidate. If added is zero, it renews the existing stake.
func (m *economyModel) back(backer, candidate string, added *big.Int, terms int64) bool {
	s := m.stakeOf(candidate, backer)
	if !m.candidates[candidate].runs() || !m.canLock(candidate, backer, added) || added.Sign() == 0 && (s == nil || s.last < m.term) {
		return false
	}
	last := m.term + terms
	if s != nil {
		last = max(last, s.last)
	}
	m.lock(m.candidates[candidate], backer, added, last)
	return true
}

// lock adds to backer's stake on c. The stake has its full weight in the next term, and no weight in terms
// after last.
func (m *economyModel) lock(c *modelCandidate, backer string, added *big.Int, last int64) {
	if c.stakes[backer] == nil {
		c.stakes[backer] = &modelStake{amount: num(0), earned: new(big.Rat)}
	}
	s := c.stakes[backer]
	m.payEarnings(c, backer)
	m.balances.take(backer, added)

	s.earlier = s.weight(m.term)
	s.amount = plus(s.amount, added)
	s.first, s.last, s.halfLife = m.term+1, last, m.settings["half_life"]
	if last != endless {
		s.lockedUntil = max(s.lockedUntil, last+m.settings["unbonding_terms"])
	}
}

func (m *economyModel) payEarnings(c *modelCandidate, backer string) *big.Int {
	s := c.stakes[backer]
	due := s.wholeEarnings()
	s.earned.Sub(s.earned, new(big.Rat).SetInt(due))
	c.unpaid = minus(c.unpaid, due)
	m.balances.add(backer, due)
	return due
}

// release pays a stake and its earnings back to backer if the stake's lock has ended, and reports whether it
// did.
func (m *economyModel) release(c *modelCandidate, backer string) bool {
	s := c.stakes[backer]
	if s.last == endless || s.lockedUntil+c.penalty >= m.term {
		return false
	}
	m.payEarnings(c, backer)
	m.balances.add(backer, s.amount)
	delete(c.stakes, backer)
	if len(c.stakes) == 0 {
		m.balances.add(c.name, c.unpaid)
		c.unpaid = num(0)
	}
	return true
}

func (m *economyModel) withdraw(backer, candidate string) bool {
	c := m.candidates[candidate]
	return m.stakeOf(candidate, backer) != nil && (m.release(c, backer) || m.payEarnings(c, backer).Sign() > 0)
}

func (m *economyModel) dismiss(c *modelCandidate, why string) {
	c.standing, c.sharesUntil = why, m.term
	c.rank, c.tier, c.work = 0, 0, num(0)
	m.lock(c, c.name, num(0), m.term)
}

func (m *economyModel) resign(name string) bool {
	if !m.candidates[name].runs() {
		return false
	}
	m.dismiss(m.candidates[name], "resigned")
	m.rank()
	return true
}

func (m *economyModel) convict(name string) {
	m.voters = slices.DeleteFunc(m.voters, func(voter string) bool { return voter == name })
	m.punish(name)
	m.rank()
}

func (m *economyModel) punish(name string) {
	c := m.candidate(name)
	if c.runs() {
		m.dismiss(c, "")
	}
	if c.standing != "convicted" {
		c.standing, c.penalty = "convicted", m.settings["penalty_terms"]
	}
}

// ranked returns the candidates who have a rank, best first.
func (m *economyModel) ranked() []*modelCandidate {
	all := slices.DeleteFunc(slices.Collect(maps.Values(m.candidates)), func(c *modelCandidate) bool { return c.rank == 0 })
	slices.SortFunc(all, func(a, b *modelCandidate) int { return cmp.Compare(a.rank, b.rank) })
	return all
}

// rank assigns each rank, from the top, to the strongest remaining candidate who is not barred from that tier
// for absence.
func (m *economyModel) rank() {
	var waiting []*modelCandidate
	for _, c := range m.candidates {
		c.rank, c.tier = 0, 0
		if c.runs() && c.since <= m.term {
			waiting = append(waiting, c)
		}
	}
	slices.SortFunc(waiting, func(a, b *modelCandidate) int {
		return cmp.Or(b.backing.Cmp(a.backing), cmp.Compare(a.since, b.since), cmp.Compare(a.name, b.name))
	})
	m.elects = m.elects && len(waiting) > 0
	seated := min(m.seats, int64(len(waiting)))

	for rank, tier := int64(1), int64(1); m.elects && len(waiting) > 0; {
		at := slices.IndexFunc(waiting, func(c *modelCandidate) bool { return c.bestTier <= tier || tier == m.tiers })
		places := int64(0) // seats in this tier and the higher ones
		for level := range tier {
			places += seated * (level + 1) / (m.tiers * (m.tiers + 1) / 2)
		}
		if tier < m.tiers && (at < 0 || rank > places) {
			tier++
			continue
		}

		waiting[at].rank = rank
		if rank <= seated {
			waiting[at].tier = tier
		}
		waiting = slices.Delete(waiting, at, at+1)
		rank++
	}
}

func (m *economyModel) beginTerm() {
	m.seats = min(128, m.settings["seats"]+m.years*m.settings["seat_growth"])
	m.tiers, m.slots = m.settings["tiers"], m.settings["absence_slots"]
}

func (m *economyModel) isAbsent(line reportLine) bool {
	missed := line.missed
	if c := m.candidates[line.name]; c.runs() && line.made == 0 {
		missed += c.missed
	}
	return m.slots > 0 && missed >= m.slots && line.missed > line.made
}

// excuseOutage forgives all missed turns unless more than two thirds of the delegates have kept up.
func excuseOutage(report []reportLine) []reportLine {
	keptUp, excused := 0, slices.Clone(report)
	for i, line := range report {
		excused[i].missed = 0
		if line.made >= line.missed {
			keptUp++
		}
	}
	if 3*keptUp > 2*len(report) {
		return report
	}
	return excused
}

// endTerm ends the current term. work holds the puzzle work that solvers have done for each candidate, which
// counts in the next term.
func (m *economyModel) endTerm(report []reportLine, work amounts) {
	pot := plus(m.undivided, m.shareIncome(report))
	maps.Copy(m.settings, m.adopted)
	clear(m.adopted)

	m.voters = nil
	for _, line := range report {
		if line.convicted {
			m.punish(line.name)
		} else {
			m.voters = append(m.voters, line.name)
		}
	}
	report = excuseOutage(report)
	m.divide(pot, report)
	m.judge(report)

	m.term++
	m.beginTerm()
	for name, c := range m.candidates {
		if c.runs() {
			c.commission = min(c.nextCommission, m.settings["most_commission"])
			c.work = work.of(name)
			c.backing = plus(c.weight(m.term), c.work)
		} else if c.sharesUntil == m.term-1 && slices.ContainsFunc(report, func(l reportLine) bool { return l.name == name }) {
			c.sharesUntil = m.term
		}
		for backer := range c.stakes {
			m.release(c, backer)
		}
	}
	m.rank()
}

// shareIncome mints the block rewards and distributes the term's income, except for the delegates' share,
// which it returns.
func (m *economyModel) shareIncome(report []reportLine) *big.Int {
	rewards := num(0)
	for _, line := range report {
		if !line.convicted {
			rewards = plus(rewards, times(num(line.made), num(m.settings["block_reward"])))
		}
	}
	forParent := portion(m.fees, m.settings["parent_share"], 100)
	toBurn := portion(minus(m.fees, forParent), m.settings["burn_share"], 100)
	rest := minus(plus(m.fees, rewards), plus(forParent, toBurn))
	m.minted, m.burned, m.fees = plus(m.minted, rewards), plus(m.burned, toBurn), num(0)
	m.balances.add("contract:treasury", forParent) // the test has no link, so the share waits

	forWitnesses := portion(rest, m.settings["witness_share"], 100)
	for _, panel := range m.bridges {
		total := int64(0)
		for _, seat := range panel {
			total += seat.weight
		}
		for _, seat := range panel {
			due := portion(forWitnesses, seat.weight, total*int64(len(m.bridges)))
			m.balances.add(seat.witness, due)
			rest = minus(rest, due)
		}
	}
	return rest
}

func (m *economyModel) divide(pot *big.Int, report []reportLine) {
	tierOf := map[string]int64{}
	for _, line := range report {
		if !line.convicted {
			tierOf[line.name] = m.tiers
		}
	}
	for name, c := range m.candidates {
		if c.tier > 0 {
			tierOf[name] = c.tier
		}
	}
	sizes := map[int64]int64{}
	for _, tier := range tierOf {
		sizes[tier]++
	}

	m.undivided = pot
	for _, line := range report {
		if !line.convicted && !m.isAbsent(line) && (line.made > 0 || line.missed == 0) {
			share := portion(pot, 1, int64(len(sizes))*sizes[tierOf[line.name]])
			m.undivided = minus(m.undivided, share)
			m.balances.add(line.name, minus(share, m.shareReward(m.candidates[line.name], share)))
		}
	}
}

// shareReward gives solvers and stakes their parts of a delegate's reward, and returns their sum.
func (m *economyModel) shareReward(c *modelCandidate, reward *big.Int) *big.Int {
	if c == nil || !c.runs() && c.sharesUntil < m.term {
		return num(0)
	}
	staked := c.weight(m.term)
	backing := plus(staked, c.work)
	if backing.Sign() == 0 {
		return num(0)
	}

	shared := portion(reward, 100-c.commission, 100)
	forSolvers := new(big.Int).Div(times(shared, c.work), backing)
	forStakes := minus(shared, forSolvers)
	m.balances.add("contract:puzzles", forSolvers)
	c.unpaid = plus(c.unpaid, forStakes)
	for _, s := range c.stakes {
		if weight := s.weight(m.term); weight.Sign() > 0 {
			s.earned.Add(s.earned, new(big.Rat).SetFrac(times(forStakes, weight), staked))
		}
	}
	return shared
}

func (m *economyModel) judge(report []reportLine) {
	running := 0
	for _, line := range report {
		c := m.candidates[line.name]
		switch {
		case !c.runs():
		case !m.isAbsent(line):
			running++
			if line.made > 0 {
				c.bestTier = 1
			}
		case c.tier == 0 || c.tier == m.tiers:
			if line.made == 0 && c.missed > 0 {
				m.dismiss(c, "absent")
			}
		default:
			c.bestTier = c.tier + 1
		}

		if c.runs() && line.made == 0 {
			c.missed += line.missed
		} else if c.runs() {
			c.missed = 0
		}
	}
	m.elects = m.elects || 3*running > 2*len(report)
}
