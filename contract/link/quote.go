package link

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/repo/object"
	"aergo/table/value"
)

// Quote is a row of the table aergo.quotes. It records the block from which a row was quoted, or in which the
// other ledger had no row with that key.
type Quote struct {
	Link, Table  string     // Table is the name in the other ledger
	Key          lang.Value // see KeyOf
	Present      bool
	Block               // the quoted block, without its state root
	QuotedMillis uint64 // when the row was last known to be current
	Dropped      bool   // the link was resumed at a height below Block
	Columns      string // digest of the table's columns in that block
	Omitted      string // comma-separated fields that are not quoted
}

func quotesTable() *lang.Table {
	return &lang.Table{Name: QuotesTable, Key: []string{"link", "table_name", "row_key"}, Columns: Columns(
		"link text", "table_name text", "row_key any", "present bool", "height integer", "block text", "time integer",
		"quoted integer", "dropped bool", "columns text", "omitted text",
	)}
}

// QuoteOf converts a row of aergo.quotes to a Quote.
func QuoteOf(r Record) Quote {
	return Quote{
		Link: r["link"].Text(), Table: r["table_name"].Text(), Key: r["row_key"], Present: r["present"].IsTrue(),
		Block:        Block{Height: r.Number("height"), ID: r.Hash("block"), TimeMillis: r.Number("time")},
		QuotedMillis: r.Number("quoted"), Dropped: r["dropped"].IsTrue(), Columns: r["columns"].Text(), Omitted: r["omitted"].Text(),
	}
}

func (q *Quote) write(c *builtin.Call) error {
	return Write(c, QuotesTable, Text(q.Link), Text(q.Table), q.Key, lang.OfBool(q.Present), Number(q.Height), Hex(q.ID),
		Number(q.TimeMillis), Number(q.QuotedMillis), lang.OfBool(q.Dropped), Text(q.Columns), Text(q.Omitted))
}

// KeyOf returns a key as a single value: its only component, or else the text of a JSON array, as on the
// command line.
func KeyOf(key []lang.Value) lang.Value {
	if len(key) == 1 {
		return key[0]
	}

	parts := make([]string, len(key))
	for i, v := range key {
		parts[i] = v.Plain()
		if v.Kind() != lang.Number || v.Number().Scale() > 0 {
			parts[i] = string(value.AppendJSON(nil, value.AppendText(nil, v.Plain())))
		}
	}
	return lang.OfText("[" + strings.Join(parts, ",") + "]")
}

// columnsDigest returns a short hash of the names and types of a table's columns.
func columnsDigest(t *lang.Table) string {
	var all []byte
	for _, c := range t.Columns {
		all = object.AppendText(object.AppendText(all, c.Name), c.Type)
	}
	return object.Sum(all).String()[:16]
}

// quoteTable returns the table in which the contract function "quote", when called with args, stores the
// quoted rows.
func (k Kinds) quoteTable(args []lang.Value) []*lang.Table {
	remote := k.table([]byte(args[1].Text()))
	if remote == nil || CheckName(args[0].Text()) != nil {
		return nil
	}
	return []*lang.Table{{Name: args[0].Text() + "." + remote.Name, Key: remote.Key, Columns: remote.Columns}}
}

func (k Kinds) quote(c *builtin.Call) error {
	l, f, err := k.Verify(c, c.Args[0].Text(), []byte(c.Args[1].Text()))
	if err != nil {
		return err
	}
	if f.Table == nil || f.Table.Key == nil {
		return lang.Refuse("the proof does not show a table")
	}
	t, err := c.Open(l.Name + "." + f.Table.Name)
	if err != nil {
		return err
	}
	if !slices.Equal(t.Columns, f.Table.Columns) {
		return lang.Refuse("the proof does not show the columns of %s", t.Name)
	}
	if err := c.Pay(len(f.Rows) * len(t.Columns)); err != nil {
		return err
	}

	q := Quote{Link: l.Name, Table: f.Table.Name, Block: f.Block, QuotedMillis: asCount(c.SignedAt()), Columns: columnsDigest(t)}
	if f.Height < l.Height { // the rows of an earlier block may be out of date
		q.QuotedMillis = min(q.QuotedMillis, f.TimeMillis)
	}
	if err := recordColumns(c, q); err != nil {
		return err
	}
	if err := recordSplits(c, q, f.Splits); err != nil {
		return err
	}
	if err := quoteRows(c, l, t, q, f.Rows); err != nil || f.Range == nil || !c.Rules().CompleteQuotes {
		return err
	}
	return quoteRange(c, l, t, QuotedRange{Quote: q, Range: *f.Range})
}

// TablesTable has a row for each quoted table, with the digest of its columns and the height at which they
// were first seen.
const TablesTable = "aergo.quoted"

func tablesTable() *lang.Table {
	return &lang.Table{Name: TablesTable, Key: []string{"link", "table_name"}, Columns: Columns(
		"link text", "table_name text", "columns text", "height integer",
	)}
}

// recordColumns records the columns of q's table if they have changed. It refuses q if its columns differ
// from the recorded columns and its block is older than the block at which these were recorded.
func recordColumns(c *builtin.Call, q Quote) error {
	was, err := Read(c, TablesTable, Text(q.Link), Text(q.Table))
	switch {
	case err != nil || was["columns"].Text() == q.Columns:
		return err
	case was.Number("height") > q.Height:
		return lang.Refuse("the columns of %s.%s have changed since block %d", q.Link, q.Table, q.Height)
	}

	// The table's columns have changed, so invalidate the records of the key ranges that were quoted in full.
	// Even if the old columns come back, a range may by then contain rows that were quoted with other
	// columns.
	err = changeRanges(c, q.Link, func(r *QuotedRange) bool {
		r.Columns = ""
		return r.Table == q.Table
	})
	if err != nil {
		return err
	}
	return Write(c, TablesTable, Text(q.Link), Text(q.Table), Text(q.Columns), Number(q.Height))
}

// quoteRows stores quoted rows in t, and deletes the rows that are proven absent. It skips rows that were
// already quoted from a later block.
func quoteRows(c *builtin.Call, l *Link, t *lang.Table, from Quote, rows []Row) error {
	var gone [][]lang.Value
	for _, row := range rows {
		q := from
		q.Key, q.Present, q.Omitted = KeyOf(row.Key), row.Values != nil, strings.Join(row.Omitted, ",")
		had, err := Read(c, QuotesTable, Text(q.Link), Text(q.Table), q.Key)
		if err != nil {
			return err
		}
		if was := QuoteOf(had); had != nil && !was.Dropped {
			if was.Height > q.Height {
				continue
			}
			q.QuotedMillis = max(q.QuotedMillis, was.QuotedMillis)
		}
		isLater, err := isInLaterRange(c, l, t, &q, row.Key)
		if err != nil {
			return err
		}
		if isLater {
			continue
		}

		if err := q.write(c); err != nil {
			return err
		}
		if !q.Present {
			gone = append(gone, row.Key)
		} else if err := Write(c, t.Name, row.Values.Values(t.ColumnNames())...); err != nil {
			return err
		}
	}
	return deleteUnreferenced(c, t.Name, gone)
}

// deleteUnreferenced deletes the rows with the given keys, except rows that other rows refer to. To find the
// referenced rows, it splits the keys in half whenever a deletion is refused, and tries each half.
func deleteUnreferenced(c *builtin.Call, table string, keys [][]lang.Value) error {
	if len(keys) == 0 {
		return nil
	}

	mark := c.Mark()
	for _, key := range keys {
		if err := Delete(c, table, key...); err != nil {
			return err
		}
	}
	steps, err := c.Keep(mark)
	if !errors.As(err, new(*lang.Refusal)) {
		return cmp.Or(err, c.Pay(steps))
	}

	c.Revert(mark)
	if err := c.Pay(steps); err != nil || len(keys) == 1 {
		return err
	}
	if err := deleteUnreferenced(c, table, keys[:len(keys)/2]); err != nil {
		return err
	}
	return deleteUnreferenced(c, table, keys[len(keys)/2:])
}

// dropQuotesAbove marks as dropped the named link's quotes that come from blocks above the given height. It
// also marks the quoted key ranges of the affected tables.
func dropQuotesAbove(c *builtin.Call, name string, height uint64) error {
	quotes, err := readLinkRows(c, QuotesTable, name)
	if err != nil {
		return err
	}
	hasDropped := map[string]bool{}
	for _, r := range quotes {
		if q := QuoteOf(r); q.Height > height && !q.Dropped {
			q.Dropped, hasDropped[q.Table] = true, true
			if err := q.write(c); err != nil {
				return err
			}
		}
	}
	err = changeRanges(c, name, func(r *QuotedRange) bool {
		r.Dropped = r.Height > height || hasDropped[r.Table]
		return r.Dropped
	})
	if err != nil {
		return err
	}

	if err := forgetSplits(c, name, func(r Record) bool { return r.Number("height") > height }); err != nil {
		return err
	}

	tables, err := readLinkRows(c, TablesTable, name)
	if err != nil {
		return err
	}
	for _, r := range tables {
		if err := Write(c, TablesTable, r["link"], r["table_name"], r["columns"], Number(min(r.Number("height"), height))); err != nil {
			return err
		}
	}
	return nil
}

// readLinkRows returns the rows of table that belong to the named link, and charges for them.
func readLinkRows(c *builtin.Call, table, name string) ([]Record, error) {
	rows, err := ReadAll(c, table, Text(name))
	if err != nil {
		return nil, err
	}
	return rows, c.Pay(len(rows))
}

// forget deletes all quotes of a table. The runtime drops the table itself: see tableToForget.
func forget(c *builtin.Call) error {
	l, err := GetManaged(c, c.Args[0].Text())
	if err != nil {
		return err
	}
	if quoted, err := Read(c, TablesTable, c.Args...); err != nil || quoted == nil {
		return cmp.Or(err, lang.Refuse("nothing is quoted of %s.%s", l.Name, c.Args[1].Text()))
	}

	if err := DeleteAll(c, l.Name+"."+c.Args[1].Text()); err != nil {
		return err
	}
	if err := DeleteAll(c, QuotesTable, c.Args...); err != nil {
		return err
	}
	if c.Rules().CompleteQuotes {
		if err := DeleteAll(c, RangesTable, c.Args...); err != nil {
			return err
		}
	}
	if err := forgetSplits(c, l.Name, func(r Record) bool { return r["table_name"].Text() == c.Args[1].Text() }); err != nil {
		return err
	}
	return Delete(c, TablesTable, c.Args...)
}

// tableToForget returns the table that the contract function forget drops when it is called with args. The
// table is returned as a definition without a key.
func tableToForget(args []lang.Value) []*lang.Table {
	if CheckName(args[0].Text()) != nil {
		return nil
	}
	return []*lang.Table{{Name: args[0].Text() + "." + args[1].Text()}}
}
