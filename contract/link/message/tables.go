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

// The tables.
const (
	Outbox   = "aergo.outbox"   // messages under way, by link and number
	Sent     = "aergo.sent"     // those that have ended, likewise
	Inbox    = "aergo.inbox"    // messages that have arrived, by id
	Channels = "aergo.channels" // the links that have carried any, by name
)

// The states of a message in the inbox. One that has ended has one of the last four.
const (
	Received  = "received"  // a hub has yet to decide
	Forwarded = "forwarded" // a hub waits for its outcome
	Answered  = "answered"
	Refused   = "refused"
	TimedOut  = "timed out"
	GivenUp   = "given up" // by an administrator, without a proof
)

// HasEnded reports whether a state is an outcome.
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

// parseColumns reads names with their types.
func parseColumns(list string) []lang.Column { return link.Columns(strings.Split(list, ", ")...) }

// Row is a row by the names of its columns; nil for none.
type Row link.Record

// Text returns the text in a column, and the empty one for anything else.
func (r Row) Text(column string) string {
	if r[column].Kind() != lang.Text {
		return ""
	}
	return r[column].Text()
}

// Int returns the natural number in a column, and 0 for anything else.
func (r Row) Int(column string) int {
	if n, ok := r[column].Int(0, math.MaxInt); ok {
		return n
	}
	return 0
}

// with returns the row with other content in some columns.
func (r Row) with(changes Row) Row {
	out := maps.Clone(r)
	maps.Copy(out, changes)
	return out
}

// call is a call of one of the functions here.
type call struct {
	*builtin.Call
	kinds link.Kinds
}

func (c call) get(table string, key ...lang.Value) (Row, error) {
	r, err := link.Read(c, table, key...)
	return Row(r), err
}

// put stores a row, in place of the one with its key.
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

func integer(n int) lang.Value { return lang.OfInt(int64(n)) }
