package message

import (
	"maps"
	"math"
	"slices"
	"strings"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
)

// The names of the tables that record messages between ledgers.
const (
	Outbox   = "aergo.outbox"   // pending messages, by link and number
	Sent     = "aergo.sent"     // completed messages, by link and number
	Inbox    = "aergo.inbox"    // received messages, by ID
	Channels = "aergo.channels" // links that have carried a message, by name
)

// The states of a message in the inbox. The last four are final.
const (
	Received  = "received"  // a hub has yet to decide
	Forwarded = "forwarded" // a hub is waiting for the outcome
	Answered  = "answered"
	Refused   = "refused"
	TimedOut  = "timed out"
	GivenUp   = "given up" // by an administrator, without a proof
)

// HasEnded reports whether state is final.
func HasEnded(state string) bool {
	return slices.Contains([]string{Answered, Refused, TimedOut, GivenUp}, state)
}

func tables() []*lang.Table {
	var envelope []lang.Column
	for _, f := range new(Envelope).fields() {
		_, typ := f.get()
		envelope = append(envelope, lang.Column{Name: f.name, Type: typ})
	}
	names := parseColumns("id text, link text")
	outcome := parseColumns("state text, answer any, words text, place text, decider text, carrier text, ended_at integer")
	sending := parseColumns("sent_at integer, forwards text, on_answer list, on_refusal list, on_timeout list")

	return []*lang.Table{
		{Name: Outbox, Key: []string{"link", "number"}, Columns: slices.Concat(names, envelope, sending)},
		{Name: Sent, Key: []string{"link", "number"}, Columns: slices.Concat(names, outcome, envelope, sending)},
		{Name: Inbox, Key: []string{"id"}, Columns: slices.Concat(names, outcome, envelope, parseColumns("received_at integer"))},
		{Name: Channels, Key: []string{"link"}, Columns: parseColumns("link text, lineage text, sent integer, under_way integer, relayed bool")},
	}
}

// parseColumns parses a list of the form "name type, ...".
func parseColumns(list string) []lang.Column { return link.Columns(strings.Split(list, ", ")...) }

// Row maps the column names of a row to their values. It is nil for a missing row.
type Row link.Record

// Text returns a column's value if it is a text, and otherwise "".
func (r Row) Text(column string) string {
	if r[column].Kind() != lang.Text {
		return ""
	}
	return r[column].Text()
}

// Int returns a column's value if it is a non-negative integer, and otherwise 0.
func (r Row) Int(column string) int64 {
	if n, ok := r[column].Int64(0, math.MaxInt64); ok {
		return n
	}
	return 0
}

// with returns a copy of r with the columns in changes replaced.
func (r Row) with(changes Row) Row {
	out := maps.Clone(r)
	maps.Copy(out, changes)
	return out
}

// call is a running call of one of this package's contract functions.
type call struct {
	*builtin.Call
	kinds link.Kinds
}

func (c call) get(table string, key ...lang.Value) (Row, error) {
	r, err := link.Read(c, table, key...)
	return Row(r), err
}

// put inserts or replaces a row, and charges for its size.
func (c call) put(table string, r Row) error {
	t, err := c.Open(table)
	if err != nil {
		return err
	}

	values, size := make([]lang.Value, len(t.Columns)), 0
	for i, column := range t.Columns {
		values[i] = r[column.Name]
		size += len(values[i].Text())
	}
	if err := c.Pay(size / bytesPerStep); err != nil {
		return err
	}
	return link.Write(c.Call, table, values...)
}

const bytesPerStep = 64

func text(s string) lang.Value { return lang.OfText(s) }

func integer(n int64) lang.Value { return lang.OfInt(n) }
