package links

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/contract/lang"
	"aergo/contract/link"
)

// QuoteResult describes the quotes from one table.
type QuoteResult struct {
	Link, Table string
	link.Block
	Keys [][]lang.Value // that were asked for
	// Neighbours counts the other rows that the proofs show, by their tables.
	Neighbours map[string]int
}

// Choice returns the keys of the rows that are to be quoted from a source, by their tables.
type Choice func(s Source) (map[string][][]lang.Value, error)

// Quote quotes the rows of a table that words name, as Source.Keys takes them; without words, every row that
// it has or that was quoted from it.
func (c *Client) Quote(ctx context.Context, name, table string, words ...string) error {
	_, err := c.QuoteChosen(ctx, name, c.ChooseNamed(ctx, name, table, words...))
	return err
}

// ChooseNamed returns the Choice that Quote uses.
func (c *Client) ChooseNamed(ctx context.Context, name, table string, words ...string) Choice {
	return func(s Source) (map[string][][]lang.Value, error) {
		keys, err := s.Keys(ctx, table, words...)
		if err != nil || len(words) > 0 {
			return map[string][][]lang.Value{table: keys}, err
		}
		again, err := c.ChooseQuoted(ctx, name, table)(s)
		return map[string][][]lang.Value{table: append(keys, again[table]...)}, err
	}
}

// ChooseQuoted returns the Choice of all rows already quoted from a link: from the named tables, or from all
// if none is named.
func (c *Client) ChooseQuoted(ctx context.Context, name string, tables ...string) Choice {
	return func(s Source) (map[string][][]lang.Value, error) {
		quotes, err := c.Quotes(ctx, name)
		if err != nil {
			return nil, err
		}
		words := map[string][]string{}
		for _, q := range quotes {
			if q.Table != link.EventsTable && (len(tables) == 0 || slices.Contains(tables, q.Table)) {
				words[q.Table] = append(words[q.Table], q.Key.Plain())
			}
		}

		keys := map[string][][]lang.Value{}
		for table, words := range words {
			if keys[table], err = s.Keys(ctx, table, words...); err != nil {
				return nil, err
			}
		}
		return keys, nil
	}
}

// Quotes returns the quotes from a link, by their tables and keys.
func (c *Client) Quotes(ctx context.Context, name string) (all []link.Quote, err error) {
	rows, err := c.Records(ctx, link.QuotesTable)
	for _, r := range rows {
		if q := link.QuoteOf(r); q.Link == name {
			all = append(all, q)
		}
	}
	return all, err
}

// QuoteChosen quotes some rows of a link's ledger, all at the newest block that it may follow. A table
// without keys gets its columns alone. If the ledger contradicts itself, the error is that of Convict.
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
	var calls []Call
	for _, table := range slices.Sorted(maps.Keys(chosen)) {
		keys := slices.SortedFunc(slices.Values(chosen[table]), lang.CompareAll)
		keys = slices.CompactFunc(keys, func(a, b []lang.Value) bool { return lang.CompareAll(a, b) == 0 })
		proofs, err := Proofs(ctx, s, table, keys)
		if err != nil {
			return nil, err
		}
		for _, proof := range proofs {
			calls = append(calls, CallOf("quote", name, proof))
		}

		q := QuoteResult{Link: name, Table: table, Block: s.Block(), Keys: keys}
		if ledger, ok := s.(*Ledger); ok {
			if q.Neighbours, err = ledger.Neighbours(ctx, table, keys); err != nil {
				return nil, err
			}
		}
		all = append(all, q)
	}
	return all, c.Submit(ctx, fmt.Sprintf("Quote %s at height %d", name, s.Block().Height), calls...)
}

// Proofs returns proofs of rows of a source, as few as possible. Without keys there is one, of the table's
// columns.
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

// Outdated returns the quotes from a link whose rows have changed, in the newest block that it may follow.
// This proves nothing, and only another repository is asked.
func (c *Client) Outdated(ctx context.Context, l *link.Link) (outdated []link.Quote, err error) {
	quotes, err := c.Quotes(ctx, l.Name)
	if err != nil || len(quotes) == 0 || l.State.IsZero() {
		return nil, err
	}
	source, err := c.Open(ctx, l)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, source.Close()) }()
	s, ok := source.(*Ledger)
	if !ok {
		return nil, nil
	}

	for _, q := range quotes {
		if q.Table == link.EventsTable {
			continue
		}
		there, err := s.Row(ctx, q.Table, q.Key.Plain())
		if err != nil {
			return nil, err
		}
		var here link.Record
		if q.Present {
			if here, err = c.Record(ctx, l.Name+"."+q.Table, q.Key); err != nil {
				return nil, err
			}
		}
		if !maps.EqualFunc(here, there, func(a, b lang.Value) bool { return lang.Compare(a, link.QuotedValue(b)) == 0 }) {
			outdated = append(outdated, q)
		}
	}
	return outdated, nil
}

// Forget removes quoted tables of a link with all their quotes; if none is named, all of them and the link
// itself.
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

// stepsFor returns the most steps that a call needs to change some quotes and their rows.
func stepsFor(quotes []link.Quote) uint64 {
	return uint64(min(lang.DefaultSteps+2*link.StepsRow*len(quotes), lang.MaxSteps))
}
