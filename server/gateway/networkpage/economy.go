package networkpage

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"slices"

	"aergo/ops/query"
	"aergo/repo"
	rowkey "aergo/repo/state/key"
	"aergo/repo/words"
	"aergo/server/gateway"
	"aergo/table"
	"aergo/table/value"
)

// The page reads the tables of the contract templates "treasury", "stake" and "reputation". It does so only
// if the contract from the template "governor" governs the network: otherwise any writer could have made
// tables of these names.
const governorName = "governor"

const (
	// maxRows bounds the rows read from a table. The contract templates keep records for 100 election terms,
	// each with at most 100 delegate seats.
	maxRows = 20_000
	// chartTerms is the number of terms in a chart, and chartHeight its height in the units of its picture.
	chartTerms  = 100
	chartHeight = 100
)

// economy is the stakes, rewards and reputation of a network.
type economy struct {
	Term, Supply  string
	First, Last   int64 // first and last term in the charts
	Paid          chart // rewards paid to all delegates and their backers
	Fees          chart
	Candidates    []*candidate // best first
	HasReputation bool
}

type candidate struct {
	Name                                  string
	Rank, Tier                            int64
	Backing                               string
	Stakes, Rewards                       chart
	Uptime, Trust, Centrality, Originated string
	IsConvicted                           bool
}

// chart is a bar chart with one bar for each term that has a positive amount.
type chart struct {
	Width int64
	Bars  []bar
	Total string
}

type bar struct {
	X, Y, Height int64
	Term         int64
	Amount       string
}

// series maps the numbers of election terms to amounts.
type series map[int64]*big.Int

// record is a row of a table that belongs to one of the contract templates.
type record struct {
	key  []rowkey.Component
	data []byte
}

// tableReader reads whole tables at one revision, and keeps the first error.
type tableReader struct {
	visit *gateway.Visit
	at    string
	err   error
}

var errEnough = errors.New("enough rows")

// read returns up to maxRows rows of a table whose keys have keyLength components. A missing table has no
// rows.
func (t *tableReader) read(name string, keyLength int) (all []record) {
	err := t.visit.Repository().RowsFrom(t.visit.Context(), name, t.at, nil, func(row repo.Row) error {
		if key, err := rowkey.Decode(row.Tuple); err == nil && len(key) == keyLength {
			all = append(all, record{key, slices.Clone(row.Data)})
		}
		if len(all) == maxRows {
			return errEnough
		}
		return nil
	})
	if !errors.Is(err, errEnough) && !errors.Is(err, query.ErrNoTable) {
		t.err = cmp.Or(t.err, err)
	}
	return all
}

// integer returns the value of a field, or 0 if it is not an integer.
func (r record) integer(field string) *big.Int {
	enc, _ := table.Lookup(r.data, field)
	if n, ok := value.AsNumber(enc); ok && n.Scale == 0 {
		return n.Coefficient
	}
	return new(big.Int)
}

func (r record) isTrue(field string) bool {
	enc, _ := table.Lookup(r.data, field)
	yes, _ := value.AsBool(enc)
	return yes
}

// percent formats a field whose value is a number of millionths as a percentage. It returns "" for NULL.
func (r record) percent(field string) string {
	enc, _ := table.Lookup(r.data, field)
	if !value.IsNumber(enc) {
		return ""
	}
	tenths := r.integer(field).Int64() / 1000
	return fmt.Sprintf("%d.%d %%", tenths/10, tenths%10)
}

func (r record) term() int64 {
	term, _ := r.key[0].Int()
	return term
}

// readEconomy reads the network's token supply, payments to delegates, fees and candidates from the default
// branch. It returns nil if the network has no stakes, or the caller may not read them.
func readEconomy(v *gateway.Visit, n repo.NetworkInfo) (*economy, error) {
	home, may := v.Branch("")
	if n.Settings.Governor != governorName || !may {
		return nil, nil
	}
	tables := &tableReader{visit: v, at: home.Head.String()}
	about := tables.read("treasury_about", 1)
	if len(about) == 0 {
		return nil, tables.err
	}

	e := &economy{Term: formatAmount(about[0].integer("term")), Supply: formatAmount(about[0].integer("supply"))}
	paid, fees := series{}, series{}
	for _, r := range tables.read("treasury_terms", 1) {
		paid[r.term()] = r.integer("delegates")
		fees[r.term()] = r.integer("fees")
	}
	if len(paid) > 0 {
		terms := slices.Sorted(maps.Keys(paid))
		e.Last = terms[len(terms)-1]
		e.First = max(terms[0], e.Last-chartTerms+1)
	}
	e.Paid = e.newChart(paid, largest(paid))
	e.Fees = e.newChart(fees, largest(fees))

	e.readCandidates(tables)
	if slices.ContainsFunc(tables.read("treasury_settings", 1), func(r record) bool {
		return r.key[0].String() == "reputation" && r.isTrue("value")
	}) {
		e.readReputation(tables)
	}
	return e, tables.err
}

// readCandidates adds the current candidates, and the former candidates that still have a record of rewards.
func (e *economy) readCandidates(tables *tableReader) {
	byName := map[string]*candidate{}
	for _, r := range tables.read("stake_ranks", 1) {
		name := r.key[0].String()
		byName[name] = &candidate{
			Name: name, Rank: r.integer("rank").Int64(), Tier: r.integer("tier").Int64(), Backing: formatAmount(r.integer("backing")),
		}
	}

	stakes, rewards := map[string]series{}, map[string]series{}
	for _, r := range tables.read("stake_rewards", 2) {
		name := r.key[1].String()
		if stakes[name] == nil {
			stakes[name], rewards[name] = series{}, series{}
			byName[name] = cmp.Or(byName[name], &candidate{Name: name})
		}
		reward := new(big.Int).Add(r.integer("commission"), r.integer("backers"))
		rewards[name][r.term()] = reward.Add(reward, r.integer("solvers"))
		stakes[name][r.term()] = r.integer("backing")
	}

	// The charts of one column share a scale, so that candidates can be compared.
	topStake, topReward := largest(slices.Collect(maps.Values(stakes))...), largest(slices.Collect(maps.Values(rewards))...)
	for name, c := range byName {
		c.Stakes = e.newChart(stakes[name], topStake)
		c.Rewards = e.newChart(rewards[name], topReward)
	}
	e.Candidates = slices.SortedFunc(maps.Values(byName), func(a, b *candidate) int {
		return cmp.Or(cmp.Compare(uint64(a.Rank-1), uint64(b.Rank-1)), cmp.Compare(a.Name, b.Name)) // rank 0 (unranked) sorts last
	})
}

func (e *economy) readReputation(tables *tableReader) {
	e.HasReputation = true
	byName := map[string]*candidate{}
	for _, c := range e.Candidates {
		byName[c.Name] = c
	}

	for _, r := range tables.read("reputation_records", 1) {
		if c := byName[r.key[0].String()]; c != nil {
			c.Uptime = r.percent("uptime")
			c.Originated = formatAmount(r.integer("originated"))
			c.IsConvicted = r.isTrue("convicted")
		}
	}
	for _, r := range tables.read("reputation_nodes", 1) {
		if c := byName[r.key[0].String()]; c != nil {
			c.Trust = r.percent("trust")
			c.Centrality = r.percent("centrality")
		}
	}
}

// newChart makes a bar chart of s, the amounts by election term. It is scaled so that an amount equal to top
// has the full height.
func (e *economy) newChart(s series, top *big.Int) chart {
	const leastWidth = 20 // keeps the bars narrow while there are few terms
	c := chart{Width: max(e.Last-e.First+1, leastWidth)}
	total := new(big.Int)
	for _, term := range slices.Sorted(maps.Keys(s)) {
		amount := s[term]
		if term < e.First || term > e.Last || amount.Sign() <= 0 {
			continue
		}
		total.Add(total, amount)
		scaled := new(big.Int).Mul(amount, big.NewInt(chartHeight))
		height := max(scaled.Div(scaled, top).Int64(), 2) // keep small amounts visible
		c.Bars = append(c.Bars, bar{X: term - e.First, Y: chartHeight - height, Height: height, Term: term, Amount: formatAmount(amount)})
	}
	c.Total = formatAmount(total)
	return c
}

func largest(all ...series) *big.Int {
	top := new(big.Int)
	for _, s := range all {
		for _, amount := range s {
			if amount.Cmp(top) > 0 {
				top = amount
			}
		}
	}
	return top
}

func formatAmount(n *big.Int) string {
	if n.IsInt64() {
		return words.Number(n.Int64())
	}
	return n.String()
}
