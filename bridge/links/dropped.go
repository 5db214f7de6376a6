package links

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/contract/link"
	"aergo/contract/link/message"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// DroppedTable has a row for each message that this ledger has executed, although the sending ledger has
// since removed the message's block from its history. The key is the message's ID in the inbox. The relays of
// both ledgers read the table, so that they neither deliver the message again nor let the sender take it
// back.
const DroppedTable = "aergo-dropped-deliveries"

// DroppedMessages are the messages that this ledger and a linked ledger disagree about, because the linked
// ledger has dropped blocks. Both lists are in the order of sending.
type DroppedMessages struct {
	Deliveries []message.Row // rows of the inbox that the other ledger has no record of sending
	Answers    []message.Row // answered rows of aergo.sent that the other ledger has no record of receiving
}

// FindDropped returns the messages that this ledger has recorded, but that the linked ledger no longer has a
// record of at its head. It reads all messages between the two ledgers, so it is meant to be called only when
// a link is resumed.
func (c *Client) FindDropped(ctx context.Context, l *link.Link) (found DroppedMessages, err error) {
	if l.Kind != link.Aergo || c.Address(l) == "" {
		return found, nil
	}
	ran := []string{message.Answered, message.Received, message.Forwarded}
	deliveries, err := c.selectMessages(ctx, message.Inbox, "source", l, ran)
	if err != nil {
		return found, err
	}
	answers, err := c.selectMessages(ctx, message.Sent, "target", l, []string{message.Answered})
	if err != nil || len(deliveries)+len(answers) == 0 {
		return found, err
	}

	other, err := dialLedger(ctx, c, l, link.Trust{})
	if err != nil {
		return found, err
	}
	defer func() { err = errors.Join(err, other.Close()) }()

	head := StateOf(other.Remote.Objects(), other.head.Header.State)
	known := map[string]bool{}
	for _, name := range [...]string{message.Outbox, message.Sent, message.Inbox} {
		err := head.Records(ctx, name, nil, func(r link.Record) error {
			known[message.Row(r).Text("id")] = true
			return nil
		})
		if err != nil {
			return found, err
		}
	}
	isKnown := func(r message.Row) bool { return known[r.Text("id")] }
	return DroppedMessages{Deliveries: slices.DeleteFunc(deliveries, isKnown), Answers: slices.DeleteFunc(answers, isKnown)}, nil
}

// selectMessages returns the rows of a message table that are in one of the states and have the link's
// lineage in column, sorted by message number.
func (c *Client) selectMessages(ctx context.Context, name, column string, l *link.Link, states []string) ([]message.Row, error) {
	records, err := c.Records(ctx, name)
	var rows []message.Row
	for _, r := range records {
		row := message.Row(r)
		if row.Text(column) == l.Lineage.String() && slices.Contains(states, row.Text("state")) {
			rows = append(rows, row)
		}
	}
	slices.SortStableFunc(rows, func(a, b message.Row) int { return cmp.Compare(a.Int("number"), b.Int("number")) })
	return rows, err
}

// recordDropped finds the messages that were delivered over l from blocks that the other ledger has since
// dropped. It returns the transactions that add these messages to [DroppedTable].
func (c *Client) recordDropped(ctx context.Context, l *link.Link) ([][]table.Spec, error) {
	found, err := c.FindDropped(ctx, l)
	if err != nil || len(found.Deliveries) == 0 {
		return nil, err
	}
	transactions, err := c.DefineIfMissing(ctx, DroppedTable, []string{"id"}, "link")
	if err != nil {
		return nil, err
	}

	name, err := link.Text(l.Name).Append(nil)
	for _, row := range found.Deliveries {
		key := []rowkey.Component{rowkey.Text(row.Text("id"))}
		fields := []value.Field{{Name: "link", Enc: name}}
		transactions = append(transactions, []table.Spec{{Code: table.Put, Table: DroppedTable, Key: key, Fields: fields}})
	}
	return transactions, err
}
