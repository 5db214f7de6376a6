package attestor

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/contract/link/witness"
	"aergo/table/value"
)

// The tables through which a database's applications receive and send messages. The inbox's primary key
// ensures that a message arrives only once, and the single transition out of the state 'received' ensures
// that it ends only once.
const (
	createInbox = `CREATE TABLE IF NOT EXISTS aergo_inbox (
		id TEXT PRIMARY KEY, source TEXT NOT NULL, number BIGINT NOT NULL, sender TEXT NOT NULL,
		contract TEXT NOT NULL, function TEXT NOT NULL, arguments TEXT NOT NULL, deadline BIGINT NOT NULL,
		state TEXT NOT NULL CHECK (state IN ('received', 'answered', 'refused', 'timed out')), answer TEXT)`
	createOutbox = `CREATE TABLE IF NOT EXISTS aergo_outbox (
		number BIGINT NOT NULL PRIMARY KEY CHECK (number > 0), target TEXT NOT NULL DEFAULT '%s', sender TEXT NOT NULL,
		contract TEXT NOT NULL, function TEXT NOT NULL, arguments TEXT NOT NULL DEFAULT '[]', deadline BIGINT,
		state TEXT, answer TEXT)`
)

// exchangeMessages delivers the ledger's messages to the database. It returns the bodies of the statements
// that the witness is to vote on: one for each outcome of these messages, and one for each of the database's
// own outgoing messages.
func (d database) exchangeMessages(ctx context.Context) (bodies [][]byte, err error) {
	for _, statement := range []string{createInbox, fmt.Sprintf(createOutbox, d.lineage)} {
		if err := d.execute(ctx, statement); err != nil {
			return nil, err
		}
	}
	sent, err := d.inFlight(ctx)
	if err != nil {
		return nil, err
	}
	for _, row := range sent {
		if err := d.deliver(ctx, row); err != nil {
			return nil, err
		}
		if body, err := d.observeMessage(ctx, message.Inbox, [][]lang.Value{{row["id"]}}); err != nil {
			return nil, err
		} else if body != nil {
			bodies = append(bodies, body)
		}
	}

	waiting, err := d.updateOutbox(ctx)
	for _, e := range waiting {
		body, err := outboxBody(e)
		if err != nil {
			return nil, err
		}
		bodies = append(bodies, body)
	}
	return bodies, err
}

// inFlight returns the messages that the ledger has sent over the link and that have no outcome yet.
func (r *round) inFlight(ctx context.Context) ([]link.Record, error) {
	all, err := r.client.Records(ctx, message.Outbox)
	return slices.DeleteFunc(all, func(row link.Record) bool { return row["link"].Text() != r.link.Name }), err
}

// deliver inserts a message into the inbox unless it is already there, and marks it timed out if its deadline
// has passed.
func (d database) deliver(ctx context.Context, row link.Record) error {
	e := message.EnvelopeOf(message.Row(row))
	state, words := message.Received, ""
	isLate := d.client.NowMillis() > uint64(e.LastTime)
	switch {
	case isLate:
		state = message.TimedOut
	case e.Route != "":
		state, words = message.Refused, "a database forwards no message"
	}

	list, _ := e.Arguments.Append(nil) // encoding a list cannot fail
	err := d.execute(ctx, `INSERT INTO aergo_inbox (id, source, number, sender, contract, function, arguments, deadline, state, answer)
		VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10) ON CONFLICT (id) DO NOTHING`,
		row["id"], link.Hex(d.lineage), row["number"], link.Text(message.Path(e.Origin, e.Sender)), row["contract"], row["function"],
		link.Text(string(value.AppendJSON(nil, list))), row["last_time"], link.Text(state), link.Text(words))
	if err != nil || !isLate {
		return err
	}
	return d.execute(ctx, `UPDATE aergo_inbox SET state = 'timed out' WHERE id = ?1 AND state = 'received'`, row["id"])
}

// updateOutbox writes the outcomes of the database's messages into its outbox, and returns the messages that
// have not reached the ledger yet.
func (d database) updateOutbox(ctx context.Context) (waiting []message.Envelope, err error) {
	rows, err := d.query(ctx, d.numberParameters(`SELECT * FROM aergo_outbox WHERE target = ?1 AND state IS NULL ORDER BY number`),
		link.Hex(d.lineage))
	if err != nil {
		return nil, err
	}

	for _, row := range rows {
		outcome := link.Record{"state": link.Text(message.Refused), "words": link.Text("the arguments are no JSON array, or too long")}
		e, id := d.envelope(row)
		if id != "" {
			if outcome, err = d.client.Record(ctx, message.Inbox, link.Text(id)); err != nil {
				return nil, err
			}
		}
		if outcome == nil {
			waiting = append(waiting, e)
			continue
		}

		answer := outcome["words"]
		if outcome["state"].Text() == message.Answered {
			answer = outcome["answer"]
		}
		if err := d.execute(ctx, `UPDATE aergo_outbox SET state = ?1, answer = ?2 WHERE number = ?3`,
			outcome["state"], answer, row["number"]); err != nil {
			return nil, err
		}
	}
	return waiting, nil
}

// envelope returns the message in a row of the database's outbox, and its ID. The ID is empty if the row is
// not a valid message.
func (d database) envelope(row link.Record) (e message.Envelope, id string) {
	r := message.Row(row)
	e = message.Envelope{
		Source: d.link.Lineage.String(), Target: r.Text("target"), Number: r.Int("number"), Sender: r.Text("sender"),
		Contract: r.Text("contract"), Function: r.Text("function"), LastTime: r.Int("deadline"),
	}
	if row["deadline"].Kind() == lang.Null {
		e.LastTime = math.MaxInt64
	}

	var err error
	e.Arguments, err = parseJSONValue(r.Text("arguments"))
	if err != nil || !e.Arguments.HasElements() || len(e.Arguments.Text()) > message.MaxBytes {
		return e, ""
	}
	if id, err = e.ID(); err != nil {
		return e, ""
	}
	return e, id
}

// observeMessage returns the body of a witness's statement about one message in the database's outbox, or
// about one outcome in its inbox. It returns nil if there is no such message or outcome.
func (d database) observeMessage(ctx context.Context, name string, keys [][]lang.Value) ([]byte, error) {
	table, key := "aergo_inbox", "id"
	if name == message.Outbox {
		table, key = "aergo_outbox", "number"
	}
	t, err := d.table(ctx, table)
	if err != nil || len(keys) != 1 || !slices.Equal(t.Key, []string{key}) {
		return nil, err
	}
	found, err := d.rows(ctx, t, keys)
	if err != nil || found[0].Values == nil {
		return nil, err
	}

	row := found[0].Values
	if name == message.Outbox {
		if e, id := d.envelope(row); id != "" && e.Target == d.lineage.String() {
			return outboxBody(e)
		}
		return nil, nil
	}
	switch row["state"].Text() {
	case message.Answered:
		return rowsOf(name, key, link.Record{"id": row["id"], "state": row["state"], "answer": row["answer"]}).Encode()
	case message.Refused:
		return rowsOf(name, key, link.Record{"id": row["id"], "state": row["state"], "words": row["answer"]}).Encode()
	case message.TimedOut:
		return rowsOf(name, key, link.Record{"id": row["id"], "state": row["state"], "words": link.Text("the deadline has passed")}).Encode()
	}
	return nil, nil
}

func outboxBody(e message.Envelope) ([]byte, error) {
	return rowsOf(message.Outbox, "number", link.Record(e.Row())).Encode()
}

// rowsOf returns the content of a statement about one row, whose key is one column.
func rowsOf(name, key string, row link.Record) *witness.Rows {
	t := &lang.Table{Name: name, Key: []string{key}}
	for _, column := range slices.Sorted(maps.Keys(row)) {
		t.Columns = append(t.Columns, lang.Column{Name: column, Type: "any"})
	}
	return &witness.Rows{Table: t, Rows: []link.Row{{Key: row.Values(t.Key), Values: row}}}
}

// finalizeCall returns the call that completes a message, given the witnesses' statement s about the
// message's outcome. It returns no call if the message is already completed.
func (r *round) finalizeCall(ctx context.Context, outcome *witness.Rows, s *witness.Statement) (calls []links.Call, err error) {
	sent, err := r.inFlight(ctx)
	for _, row := range sent {
		if slices.ContainsFunc(outcome.Rows, func(stated link.Row) bool { return stated.Key[0].Text() == row["id"].Text() }) {
			args := []lang.Value{row["link"], row["number"], row["id"], lang.OfBytes(string(s.Encode()))}
			calls = append(calls, links.Call{Function: message.Settle, Args: args})
		}
	}
	return calls, err
}
