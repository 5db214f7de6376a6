package links

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/internal/hint"
	"aergo/internal/problem"
)

// QuoteResult describes the quotes from one table.
type QuoteResult struct {
	Link, Table string
	link.Block
	Keys [][]lang.Value // the requested keys, and the keys in requested ranges
	// IsComplete is set if a whole range of keys was quoted, rather than only individual rows.
	IsComplete bool
	// Neighbours counts, per table, the unrequested rows that the proofs reveal.
	Neighbours map[string]int
	// Splits describes the parts of the table that were moved to other ledgers.
	Splits []link.Split

	table *lang.Table
}

// Selection identifies rows of a table by keys and by key ranges. Only a Ledger supports ranges.
type Selection struct {
	Keys   [][]lang.Value
	Ranges []link.Range
}

// Choice is a function that selects the rows to quote from another ledger. Its result is keyed by table name.
type Choice func(s Source) (map[string]Selection, error)

// ChooseNamed returns a [Choice] that selects the rows of table with the keys in keyArgs, or the whole table
// if there are no keys. Source.Keys parses keyArgs.
func (c *Client) ChooseNamed(ctx context.Context, name, table string, keyArgs ...string) Choice {
	return func(s Source) (map[string]Selection, error) {
		if _, hasRanges := s.(*Ledger); len(keyArgs) > 0 || !hasRanges {
			keys, err := s.Keys(ctx, table, keyArgs...)
			return map[string]Selection{table: {Keys: keys}}, err
		}
		again, err := c.ChooseQuoted(ctx, name, table)(s)
		return map[string]Selection{table: {Keys: again[table].Keys, Ranges: []link.Range{*link.RangeBelow(nil)}}}, err
	}
}

// ChooseRange returns the Choice of all rows of a table from one key to another; see link.ParseRange.
func ChooseRange(ctx context.Context, table, first, last string) Choice {
	return func(source Source) (map[string]Selection, error) {
		s, ok := source.(*Ledger)
		if !ok {
			return nil, hint.With(fmt.Errorf("%w: only a link to a repository has ranges of keys", ErrSelect),
				"name the rows by their keys instead: aergo quote LINK TABLE KEY...")
		}
		r, err := s.ParseRange(ctx, table, first, last)
		return map[string]Selection{table: {Ranges: []link.Range{r}}}, err
	}
}

// ChooseQuoted returns the Choice of all rows and ranges already quoted from a link: from the named tables,
// or from all if none is named.
func (c *Client) ChooseQuoted(ctx context.Context, name string, tables ...string) Choice {
	return func(s Source) (map[string]Selection, error) {
		all, err := c.quotedTables(ctx, name)
		if err != nil {
			return nil, err
		}

		chosen := map[string]Selection{}
		for table, quoted := range all {
			if len(tables) > 0 && !slices.Contains(tables, table) {
				continue
			}
			rows, err := quoted.selectIf(ctx, s, table, func(link.Quote) bool { return true })
			if len(tables) == 0 && errors.Is(err, errors.ErrUnsupported) { // only witnesses can renew this table
				continue
			} else if err != nil {
				return nil, err
			}
			chosen[table] = rows
		}
		return chosen, nil
	}
}

// selectIf returns the quoted rows and ranges of a table that are due for renewal according to isDue.
func (t quotedTable) selectIf(ctx context.Context, s Source, table string, isDue func(link.Quote) bool) (rows Selection, err error) {
	_, hasRanges := s.(*Ledger)
	for _, r := range t.ranges {
		if hasRanges && (isDue(r.Quote) || r.Columns == "") {
			rows.Ranges = append(rows.Ranges, r.Range)
		}
	}

	var words []string
	for _, q := range t.quotes {
		if isDue(q) {
			words = append(words, q.Key.Plain())
		}
	}
	if len(words) > 0 {
		rows.Keys, err = s.Keys(ctx, table, words...)
	}
	return rows, err
}

// Quotes returns the quotes from the named link, sorted by table and key.
func (c *Client) Quotes(ctx context.Context, name string) (all []link.Quote, err error) {
	rows, err := c.Records(ctx, link.QuotesTable)
	for _, r := range rows {
		if q := link.QuoteOf(r); q.Link == name {
			all = append(all, q)
		}
	}
	return all, err
}

// ErrNeighbours is the refusal of [Client.RefusesNeighbours].
var ErrNeighbours = problem.New("links.neighbours", "the proof would show all readers of this repository other rows")

// QuoteChosen quotes the rows that choose selects from a link's ledger, all at the newest block that the link
// may follow. For a table with no selected keys, only the columns are quoted. If the ledger contradicts
// itself, QuoteChosen returns the error from Convict.
func (c *Client) QuoteChosen(ctx context.Context, name string, choose Choice) (all []QuoteResult, err error) {
	l, err := c.Link(ctx, name)
	if err != nil {
		return nil, err
	}
	s, err := c.Open(ctx, l)
	if err != nil {
		return nil, c.Convict(ctx, err)
	}
	defer func() { err = errors.Join(err, s.Close()) }()

	chosen, err := choose(s)
	if err != nil {
		return nil, err
	}
	if ledger, ok := s.(*Ledger); ok {
		ledger.isOrdered = true
	}
	var calls []Call
	for _, table := range slices.Sorted(maps.Keys(chosen)) {
		q := QuoteResult{Link: name, Table: table}
		proofs, err := c.proveSelection(ctx, s, chosen[table], &q)
		if err != nil {
			return nil, c.Convict(ctx, err)
		}
		if c.RefusesNeighbours && len(q.Neighbours) > 0 {
			return nil, fmt.Errorf("%s.%s: %w of %s", name, table, ErrNeighbours, strings.Join(slices.Sorted(maps.Keys(q.Neighbours)), ", "))
		}
		for _, proof := range proofs {
			calls = append(calls, CallOf("quote", name, proof))
		}
		q.Block = s.Block()
		all = append(all, q)
	}
	return all, c.Submit(ctx, fmt.Sprintf("Quote %s at height %d", name, s.Block().Height), calls...)
}

// proveSelection returns the proofs of the selected rows of q.Table, and describes them in q.
func (c *Client) proveSelection(ctx context.Context, source Source, rows Selection, q *QuoteResult) (proofs [][]byte, err error) {
	s, isLedger := source.(*Ledger)
	if isLedger && len(rows.Ranges) > 0 {
		if proofs, err = c.proveRanges(ctx, s, &rows, q); err != nil {
			return nil, err
		}
	}

	inRanges := sortKeys(q.Keys)
	rows.Keys = slices.DeleteFunc(sortKeys(rows.Keys), func(key []lang.Value) bool {
		_, isProven := slices.BinarySearchFunc(inRanges, key, lang.CompareAll)
		return isProven
	})
	q.Keys = append(inRanges, rows.Keys...)
	if len(rows.Keys) > 0 || len(proofs) == 0 {
		more, err := Proofs(ctx, source, q.Table, rows.Keys)
		if err != nil {
			return nil, err
		}
		proofs = append(proofs, more...)
	}

	if !isLedger {
		return proofs, nil
	}
	t, err := s.Table(ctx, q.Table)
	if err != nil {
		return nil, err
	}
	q.Splits, q.table = link.SplitsOf(t), t.Table
	q.Neighbours, err = s.neighbours(ctx, t, rows)
	return proofs, err
}

// proveRanges returns the proofs of the key ranges in rows, and adds the keys found in these ranges to q.
func (c *Client) proveRanges(ctx context.Context, s *Ledger, rows *Selection, q *QuoteResult) (proofs [][]byte, err error) {
	t, err := s.Table(ctx, q.Table)
	if err != nil {
		return nil, err
	}
	for i := 0; i < len(rows.Ranges) && !s.isPartial; i++ {
		if rows.Ranges[i], err = s.widen(ctx, t, rows.Ranges[i]); err != nil {
			return nil, err
		}
	}

	rows.Ranges = joinRanges(rows.Ranges)
	for _, r := range rows.Ranges {
		tuples, err := c.tuplesIn(ctx, q.Link, s.State, q.Table, r)
		if err != nil {
			return nil, err
		}
		keys, err := keysOf(t, tuples)
		if err != nil {
			return nil, err
		}

		more, err := s.proveRange(ctx, t, r, tuples)
		if err != nil {
			return nil, err
		}
		proofs, q.Keys = append(proofs, more...), append(q.Keys, keys...)
	}
	q.IsComplete = true
	return proofs, nil
}

// sortKeys returns keys sorted and without duplicates.
func sortKeys(keys [][]lang.Value) [][]lang.Value {
	keys = slices.SortedFunc(slices.Values(keys), lang.CompareAll)
	return slices.CompactFunc(keys, func(a, b []lang.Value) bool { return lang.CompareAll(a, b) == 0 })
}

// Proofs returns proofs of the rows with the given keys, halving the keys until each proof fits in a call.
// Without keys it returns one proof, of the table's columns.
func Proofs(ctx context.Context, s Source, table string, keys [][]lang.Value) ([][]byte, error) {
	proof, err := s.Prove(ctx, table, keys...)
	if !errors.Is(err, ErrTooLarge) || len(keys) < 2 {
		return [][]byte{proof}, err
	}

	first, err := Proofs(ctx, s, table, keys[:len(keys)/2])
	if err != nil {
		return nil, err
	}
	second, err := Proofs(ctx, s, table, keys[len(keys)/2:])
	return append(first, second...), err
}

// Forget removes the named quoted tables of a link, with all their quotes. If no table is named, it removes
// all quoted tables and the link itself.
func (c *Client) Forget(ctx context.Context, name string, tables ...string) error {
	quotes, err := c.Quotes(ctx, name)
	if err != nil {
		return err
	}
	quoted, err := c.Records(ctx, link.TablesTable)
	if err != nil {
		return err
	}

	var calls []Call
	message, last := "Forget quotes from "+name, []Call(nil)
	if len(tables) == 0 {
		message, last = "Remove link "+name, []Call{{Function: "remove", Args: []lang.Value{link.Text(name)}}}
		for _, r := range quoted {
			if r["link"].Text() == name {
				tables = append(tables, r["table_name"].Text())
			}
		}
	}
	for _, table := range tables {
		calls = append(calls, Call{Function: "forget", Args: []lang.Value{link.Text(name), link.Text(table)}, Steps: stepsFor(quotes)})
	}
	return c.Submit(ctx, message, append(calls, last...)...)
}

// stepsFor returns a limit on execution steps that is high enough for a contract call that changes the given
// quotes and their rows.
func stepsFor(quotes []link.Quote) uint64 {
	return uint64(min(lang.DefaultSteps+2*link.StepsRow*len(quotes), lang.MaxSteps))
}
