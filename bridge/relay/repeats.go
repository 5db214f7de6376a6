package relay

import (
	"context"
	"errors"
	"slices"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/repo"
)

// A sender that drops a block by force, or is restored from a backup, can send a delivered message again. The
// copy has another deadline and therefore another ID, so the target's inbox does not recognize it.
//
// When the target resumes its link, it lists the orphaned deliveries in links.DroppedTable. Each of them is
// then paired with the first undelivered message that makes the same call, called its repeat. The target's
// relay does not deliver a repeat, and the sender's relay does not let it time out. For example, north burns
// 40 tokens, south mints them, and north drops the block and sends them again. Delivering the repeat would
// mint another 40, and a timeout would refund 40; holding it keeps the total. A repeat stays in the outbox,
// so every round finds the same pairs.

// ErrFollowsDropped means that a timeout is not safe to report, because the target may have run an earlier
// copy of the message.
var ErrFollowsDropped = hint.With(errors.New("the target's link points to a commit that is no longer in this ledger's history"),
	"ask the target's administrator to run aergo link resume NAME for the link to this ledger")

// rowReader returns the rows of a ledger's table: all of them, or the row with a key.
type rowReader func(ctx context.Context, table string, key ...lang.Value) ([]message.Row, error)

func remoteRows(from Reader) rowReader {
	return func(ctx context.Context, table string, key ...lang.Value) ([]message.Row, error) {
		return readRows(ctx, from, table, key...)
	}
}

func localRows(c *links.Client) rowReader {
	return func(ctx context.Context, table string, key ...lang.Value) ([]message.Row, error) {
		if len(key) > 0 {
			r, err := c.Record(ctx, table, key...)
			if r == nil {
				return nil, err
			}
			return []message.Row{message.Row(r)}, nil
		}
		records, err := c.Records(ctx, table)
		return lists.Map(records, func(r link.Record) message.Row { return message.Row(r) }), err
	}
}

// findRepeats finds the undelivered messages that repeat a call which the target has already received from a
// block that the sender has since dropped. It maps the ID of each such message to the ID of the earlier
// delivery. outbox holds the sender's messages for the target, in the order of sending.
func findRepeats(ctx context.Context, sender, target rowReader, outbox []message.Row) (map[string]string, error) {
	if len(outbox) == 0 {
		return nil, nil
	}
	orphans, err := readOrphans(ctx, sender, target, outbox[0])
	if err != nil {
		return nil, err
	}

	repeats := map[string]string{}
	for _, row := range outbox {
		i := slices.IndexFunc(orphans, func(orphan message.Row) bool { return isSameCall(orphan, row) })
		if i < 0 {
			continue
		}
		delivered, err := target(ctx, message.Inbox, row["id"])
		if err != nil {
			return nil, err
		}
		if len(delivered) == 0 {
			repeats[row.Text("id")] = orphans[i].Text("id")
			orphans = slices.Delete(orphans, i, i+1)
		}
	}
	return repeats, nil
}

// readOrphans returns the target's inbox rows for messages that it has delivered, but whose blocks the sender
// has since dropped. It returns only messages with the same source as the message sample, and omits messages
// whose blocks the sender has restored.
func readOrphans(ctx context.Context, sender, target rowReader, sample message.Row) ([]message.Row, error) {
	listed, err := target(ctx, links.DroppedTable)
	if err != nil {
		return nil, err
	}

	var orphans []message.Row
	for _, entry := range listed {
		rows, err := target(ctx, message.Inbox, entry["id"])
		if err != nil {
			return nil, err
		}
		if len(rows) == 0 || rows[0].Text("source") != sample.Text("source") {
			continue
		}

		restored := false
		for _, table := range [...]string{message.Outbox, message.Sent} {
			sent, err := sender(ctx, table, sample["link"], rows[0]["number"])
			if err != nil {
				return nil, err
			}
			restored = restored || len(sent) > 0 && sent[0].Text("id") == entry.Text("id")
		}
		if !restored {
			orphans = append(orphans, rows[0])
		}
	}
	return orphans, nil
}

// isSameCall reports whether two messages have the same sender, and call the same function with the same
// arguments.
func isSameCall(a, b message.Row) bool {
	differs := func(column string) bool { return a[column].Text() != b[column].Text() }
	return !slices.ContainsFunc([]string{"origin", "sender", "route", "contract", "function", "arguments"}, differs)
}

// followsDropped reports whether the other ledger's link to this ledger has followed a block that this
// ledger's branch does not contain.
func (p *plan) followsDropped(ctx context.Context, from Reader) (bool, error) {
	if _, ok := from.(*links.Ledger); !ok {
		return false, nil
	}
	targetLinks, err := readRows(ctx, from, link.Table)
	if err != nil {
		return false, err
	}
	i := slices.IndexFunc(targetLinks, func(r message.Row) bool { return r.Text("lineage") == p.lineage })
	if i < 0 {
		return false, nil
	}
	followed := link.Of(link.Record(targetLinks[i])).ID
	if followed.IsZero() {
		return false, nil
	}

	missing := false
	search := repo.LogRequest{Rev: followed.String(), Without: p.c.Revision(), Limit: 1}
	err = p.c.API.SearchLog(ctx, search, func(repo.Block) error {
		missing = true
		return nil
	})
	if errors.Is(err, repo.ErrNoRevision) {
		return true, nil
	}
	return missing, err
}
