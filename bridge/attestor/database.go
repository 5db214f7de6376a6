package attestor

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/bridge/links"
	"aergo/bridge/sqlsource"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/contract/link/witness"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/repo"
)

// database implements [subject] for an SQL database. The statements that witnesses vote on give a table's
// rows for a set of keys.
type database struct {
	*round
	db *sqlsource.Database
	// isSQLite is true for SQLite and false for Postgres.
	isSQLite bool
}

func openDatabase(r *round) (subject, error) {
	address := r.client.Address(r.link)
	db, err := open(address)
	return database{round: r, db: db, isSQLite: strings.HasPrefix(address, SQLite)}, err
}

// verify reads the statement's rows from the database, and votes yes if they encode to the same body.
func (d database) verify(ctx context.Context, body []byte) (witness.VoteKind, error) {
	stated, err := witness.DecodeRows(body)
	if err != nil {
		return witness.No, nil
	}
	keys := lists.Map(stated.Rows, func(row link.Row) []lang.Value { return row.Key })

	var seen []byte
	if stated.Range == nil {
		seen, err = d.observe(ctx, stated.Table.Name, keys)
	} else {
		seen, err = d.observeRange(ctx, stated.Table.Name, *stated.Range)
	}
	switch {
	case err == nil && bytes.Equal(seen, body):
		return witness.Yes, nil
	case err == nil, errors.Is(err, repo.ErrNoTable), errors.Is(err, links.ErrNoKey), errors.Is(err, ErrValue), sqlsource.IsDataError(err):
		return witness.No, nil
	}
	return "", err
}

// observe returns the body of a statement about some keys of a table.
func (d database) observe(ctx context.Context, name string, keys [][]lang.Value) ([]byte, error) {
	if name == message.Inbox || name == message.Outbox {
		return d.observeMessage(ctx, name, keys)
	}
	t, err := d.table(ctx, name)
	if err != nil {
		return nil, err
	}
	rows, err := d.rows(ctx, t, keys)
	if err != nil {
		return nil, err
	}
	return (&witness.Rows{Table: t, Rows: rows}).Encode()
}

func (d database) newStatements(ctx context.Context, req Request) (bodies [][]byte, err error) {
	if req.Messages {
		if bodies, err = d.exchangeMessages(ctx); err != nil {
			return nil, err
		}
	}
	if req.Table == "" {
		return bodies, nil
	}

	t, err := d.table(ctx, req.Table)
	if err != nil {
		return nil, err
	}
	if req.IsComplete {
		return d.appendTableRanges(ctx, bodies, t)
	}
	keys := parseKeys(t, req.Keys)
	if len(req.Keys) == 0 {
		keys, err = d.changedKeys(ctx, t)
	}
	if err != nil {
		return nil, err
	}
	for some := range slices.Chunk(keys, witness.MaxRows) {
		if bodies, err = d.appendBodies(ctx, bodies, t.Name, some); err != nil {
			return nil, err
		}
	}
	return bodies, nil
}

// appendBodies appends the bodies of statements about the rows with the given keys. It splits the list of
// keys in half, repeatedly, until each body fits in witness.MaxBodyBytes.
func (d database) appendBodies(ctx context.Context, bodies [][]byte, name string, keys [][]lang.Value) ([][]byte, error) {
	body, err := d.observe(ctx, name, keys)
	switch {
	case err != nil || len(body) <= witness.MaxBodyBytes:
		return append(bodies, body), err
	case len(keys) == 1:
		return nil, hint.With(
			fmt.Errorf("row %s of %s: %w: it has more than %d bytes", link.KeyOf(keys[0]), name, ErrValue, witness.MaxBodyBytes),
			"choose a smaller row, or create a view with fewer columns in the database")
	}

	if bodies, err = d.appendBodies(ctx, bodies, name, keys[:len(keys)/2]); err != nil {
		return nil, err
	}
	return d.appendBodies(ctx, bodies, name, keys[len(keys)/2:])
}

// changedKeys returns, in ascending order, the keys of the database rows that differ from their quotes (the
// ledger's copies of these rows). If the link's quotes have a maximum age, or a quote of an existing row of
// the table is marked as dropped, every row counts as changed.
func (d database) changedKeys(ctx context.Context, t *lang.Table) (keys [][]lang.Value, err error) {
	quoted, err := d.client.Records(ctx, d.link.Name+"."+t.Name)
	if err != nil {
		return nil, err
	}
	current, err := d.query(ctx, "SELECT * FROM "+quoteIdentifier(t.Name))
	if err != nil {
		return nil, err
	}
	quotes, err := d.client.Records(ctx, link.QuotesTable)
	if err != nil {
		return nil, err
	}

	unmatched := byKey(t, quoted)
	isStale := d.link.MaxAgeMillis > 0 || slices.ContainsFunc(quotes, func(r link.Record) bool {
		q := link.QuoteOf(r)
		return q.Link == d.link.Name && q.Table == t.Name && q.Dropped && q.Present
	})
	for _, row := range current {
		key := row.Values(t.Key)
		had := unmatched[keyIdentity(key)]
		delete(unmatched, keyIdentity(key))
		if isStale || len(had) != len(row) || slices.ContainsFunc(t.Columns, func(c lang.Column) bool {
			return lang.Compare(had[c.Name], row[c.Name]) != 0
		}) {
			keys = append(keys, key)
		}
	}
	for _, gone := range unmatched {
		keys = append(keys, gone.Values(t.Key))
	}
	slices.SortFunc(keys, lang.CompareAll)
	return keys, nil
}

func (database) rowsIn(body []byte) (*witness.Rows, string) {
	rows, err := witness.DecodeRows(body)
	if err != nil {
		return nil, "no rows"
	}
	return rows, ""
}

func (d database) finish(ctx context.Context, req Request) (err error) {
	if req.Messages {
		_, err = d.updateOutbox(ctx)
	}
	return err
}

func (d database) Close() error { return d.db.Close() }
