package links

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"

	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/vm"
	"aergo/repo"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
)

// quotedTable describes a repository's quotes of one table.
type quotedTable struct {
	quotes []link.Quote
	ranges []link.QuotedRange
}

// quotedTables returns a link's quotes and quoted ranges, keyed by table. Quoted calls are omitted, since
// they never change.
func (c *Client) quotedTables(ctx context.Context, name string) (map[string]quotedTable, error) {
	quotes, err := c.Quotes(ctx, name)
	if err != nil {
		return nil, err
	}
	ranges, err := c.Ranges(ctx, name)

	tables := map[string]quotedTable{}
	for _, q := range quotes {
		tables[q.Table] = quotedTable{quotes: append(tables[q.Table].quotes, q)}
	}
	for _, r := range ranges {
		tables[r.Table] = quotedTable{quotes: tables[r.Table].quotes, ranges: append(tables[r.Table].ranges, r)}
	}
	delete(tables, link.EventsTable)
	return tables, err
}

func isSameRow(here, there link.Record) bool {
	return maps.EqualFunc(here, there, func(a, b lang.Value) bool { return lang.Compare(a, link.QuotedValue(b)) == 0 })
}

// identityOf returns a map key that is the same for equal row keys.
func identityOf(key lang.Value) string { return string(key.Identity(nil)) }

// changedKeys returns the keys whose rows in s differ from their quotes, among the quoted keys and ranges of
// a table. The rows are read without proofs.
func (c *Client) changedKeys(
	ctx context.Context, name string, s *Ledger, table string, quoted quotedTable,
) (keys [][]lang.Value, err error) {
	t, err := s.Table(ctx, table)
	if err != nil {
		return nil, err
	}
	rows, err := c.Records(ctx, name+"."+table)
	if err != nil {
		return nil, err
	}
	local := make(map[string]link.Record, len(rows))
	for _, r := range rows {
		local[identityOf(link.KeyOf(r.Values(t.Key)))] = r
	}
	unseen := make(map[string]link.Quote, len(quoted.quotes))
	for _, q := range quoted.quotes {
		unseen[identityOf(q.Key)] = q
		if !q.Present { // an absent row may be kept because other rows refer to it
			delete(local, identityOf(q.Key))
		}
	}

	compare := func(key []lang.Value, there link.Record) {
		id := identityOf(link.KeyOf(key))
		if q, ok := unseen[id]; (!ok || q.Dropped || q.Height < s.block.Height) && !isSameRow(local[id], there) {
			keys = append(keys, key)
		}
		delete(unseen, id)
	}
	for _, r := range quoted.ranges {
		err := s.recordsIn(ctx, t, r.Range, func(there link.Record) error {
			compare(there.Values(t.Key), there)
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	for _, q := range slices.Collect(maps.Values(unseen)) {
		key, there, err := s.keyAndRow(ctx, table, q.Key.Plain())
		if err != nil {
			return nil, err
		}
		compare(key, there)
	}
	return keys, nil
}

// CountOutdated returns the number of rows among a link's quoted keys and ranges that have changed as of the
// newest block that the link may follow. The rows are read without proofs. It returns 0 unless the link leads
// to a repository.
func (c *Client) CountOutdated(ctx context.Context, l *link.Link) (count int, err error) {
	tables, err := c.quotedTables(ctx, l.Name)
	if err != nil || len(tables) == 0 || l.State.IsZero() {
		return 0, err
	}
	source, err := c.Open(ctx, l)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, source.Close()) }()
	s, ok := source.(*Ledger)
	if !ok {
		return 0, nil
	}

	for table, quoted := range tables {
		keys, err := c.changedKeys(ctx, l.Name, s, table, quoted)
		if err != nil {
			return 0, err
		}
		count += len(keys)
	}
	return count, nil
}

// ChooseForCall returns a [Choice] of the rows that a contract call needs from the named link. reads are the
// call's reads of the link's tables. A row is chosen if reading it was refused or its quote is outdated.
func (c *Client) ChooseForCall(ctx context.Context, name string, reads []vm.GuardedRead) Choice {
	return func(source Source) (map[string]Selection, error) {
		chosen := map[string]Selection{}
		for _, read := range reads {
			table := strings.TrimPrefix(read.Table, name+".")
			var more Selection
			var isSplit bool
			var err error
			if s, ok := source.(*Ledger); ok && table != link.EventsTable {
				if isSplit, err = c.hasNewSplit(ctx, name, s, table); err == nil {
					more, err = c.selectForRead(ctx, name, s, table, read)
				}
			} else if read.IsRefused {
				more.Keys, err = keysOfRead(ctx, source, table, read)
			}
			if err != nil {
				return nil, err
			}
			if isSplit || len(more.Keys)+len(more.Ranges) > 0 {
				chosen[table] = Selection{Keys: append(chosen[table].Keys, more.Keys...), Ranges: append(chosen[table].Ranges, more.Ranges...)}
			}
		}
		return chosen, nil
	}
}

// keysOfRead returns the table's keys that have the same first component as read.From, the key at which a
// contract's search starts. It is for linked sources that cannot prove a range of keys.
func keysOfRead(ctx context.Context, s Source, table string, read vm.GuardedRead) ([][]lang.Value, error) {
	comps, _ := rowkey.Decode(read.From) // if From is not a key, let the source report the error
	if len(comps) == 0 {
		return s.Keys(ctx, table)
	}
	return s.Keys(ctx, table, comps[0].String())
}

// selectForRead returns the rows of the other ledger that have to be quoted for read, one lookup or search
// that a contract call has made.
func (c *Client) selectForRead(ctx context.Context, name string, s *Ledger, table string, read vm.GuardedRead) (Selection, error) {
	if read.To != nil {
		return c.selectForSearch(ctx, name, s, table, read)
	}

	t, err := s.Table(ctx, table)
	if err != nil {
		return Selection{}, err
	}
	keys, err := keysOf(t, [][]byte{read.From})
	if err != nil || read.IsRefused {
		return Selection{Keys: keys}, err
	}
	_, there, err := s.keyAndRow(ctx, table, link.KeyOf(keys[0]).Plain())
	if err != nil {
		return Selection{}, err
	}
	here, err := c.Record(ctx, read.Table, keys[0]...)
	if err != nil || isSameRow(here, there) {
		return Selection{}, err
	}
	return Selection{Keys: keys}, nil
}

func (c *Client) selectForSearch(ctx context.Context, name string, s *Ledger, table string, read vm.GuardedRead) (Selection, error) {
	searched := link.Range{From: read.From, To: read.To}
	if read.IsRefused {
		return Selection{Ranges: []link.Range{searched}}, nil
	}

	t, err := s.Table(ctx, table)
	if err != nil {
		return Selection{}, err
	}
	if searched, err = s.widen(ctx, t, searched); err != nil {
		return Selection{}, err
	}
	tuples, err := c.tuplesIn(ctx, name, s.State, table, searched)
	if err != nil {
		return Selection{}, err
	}
	keys, err := keysOf(t, tuples)
	if err != nil {
		return Selection{}, err
	}

	// Nothing is assumed about the age of the quotes, so each row is compared.
	quoted := quotedTable{ranges: []link.QuotedRange{{Range: searched}}}
	for _, key := range keys {
		quoted.quotes = append(quoted.quotes, link.Quote{Key: link.KeyOf(key), Present: true})
	}
	changed, err := c.changedKeys(ctx, name, s, table, quoted)
	return Selection{Keys: changed}, err
}

// recheckMillis is how long a [renewer] assumes, without checking again, that the rows quoted from another
// ledger are current while that ledger does not change. The limit is needed because a user may meanwhile
// store a quote from an old proof, or undo a quote.
const recheckMillis = 60_000

// RenewTask returns the Task that keeps the quotes of a link up to date. It quotes the rows that have changed
// or are new in a quoted range, and renews the quotes that were dropped or have reached half of the link's
// maximum age.
func RenewTask() Task {
	var checks sync.Map // maps link names to *renewer
	return func(ctx context.Context, c *Client, l *link.Link) error {
		if l.State.IsZero() { // not a repository, or nothing is quoted
			return nil
		}
		stored, _ := checks.LoadOrStore(l.Name, &renewer{})
		r := stored.(*renewer)
		_, err := c.QuoteChosen(ctx, l.Name, func(s Source) (map[string]Selection, error) { return r.choose(ctx, c, l, s) })
		if errors.Is(err, ErrTooEarly) {
			return nil
		}
		return errors.Join(err, r.failure)
	}
}

// renewer remembers the last check that found no quote of a link in need of renewal, so that the check need
// not be repeated.
type renewer struct {
	block       object.Hash
	untilMillis uint64
	failure     error // why a table could not be renewed
}

func (r *renewer) choose(ctx context.Context, c *Client, l *link.Link, source Source) (map[string]Selection, error) {
	s, ok := source.(*Ledger)
	now := c.NowMillis()
	if !ok || s.block.Height < l.Height || s.block.id == r.block && now < r.untilMillis {
		return nil, nil
	}
	tables, err := c.quotedTables(ctx, l.Name)
	if err != nil {
		return nil, err
	}

	until := now + recheckMillis
	isDue := func(q link.Quote) bool {
		due := uint64(math.MaxUint64)
		if l.MaxAgeMillis > 0 {
			due = q.QuotedMillis + l.MaxAgeMillis/2
		}
		until = min(until, due)
		return q.Dropped || due <= now
	}
	chosen := map[string]Selection{}
	*r = renewer{}
	for table, quoted := range tables {
		var wanted Selection
		isSplit, err := c.hasNewSplit(ctx, l.Name, s, table)
		if err == nil {
			wanted, err = c.selectDue(ctx, l.Name, s, table, quoted, isDue)
		}
		switch {
		case errors.Is(err, repo.ErrNoTable), errors.Is(err, ErrNoKey): // continue with the other tables
			r.failure = fmt.Errorf("the quotes of %s.%s cannot be renewed: %w", l.Name, table, err)
		case err != nil:
			return nil, err
		case isSplit, len(wanted.Keys)+len(wanted.Ranges) > 0:
			chosen[table] = wanted
		}
	}
	if len(chosen) == 0 {
		r.block, r.untilMillis = s.block.id, until
	}
	return chosen, nil
}

// selectDue returns the rows of a table that have changed, together with the quoted rows and ranges that are
// due for renewal according to isDue.
func (c *Client) selectDue(
	ctx context.Context, name string, s *Ledger, table string, quoted quotedTable, isDue func(link.Quote) bool,
) (Selection, error) {
	changed, err := c.changedKeys(ctx, name, s, table, quoted)
	if err != nil {
		return Selection{}, err
	}
	due, err := quoted.selectIf(ctx, s, table, isDue)
	return Selection{Keys: append(changed, due.Keys...), Ranges: due.Ranges}, err
}
