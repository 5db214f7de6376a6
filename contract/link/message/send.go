package message

import (
	"math"
	"slices"
	"strings"

	"aergo/contract/lang"
)

const dayMillis = 24 * 60 * 60 * 1000

// send puts a message of the calling contract into the outbox, and returns its id.
func (c call) send(args Row) (string, error) {
	caller, err := c.Caller()
	if err != nil {
		return "", err
	}
	sender, isContract := strings.CutPrefix(caller.Text(), contractPrefix)
	if !isContract {
		return "", lang.Refuse("only a contract can send messages")
	}
	if err := checkSendArguments(args); err != nil {
		return "", err
	}

	e := Envelope{
		Sender: sender, Route: args.Text("route"), Contract: args.Text("contract"), Function: args.Text("function"),
		Arguments: args["arguments"], Fee: args.Int("fee"), InOrder: args["in_order"].IsTrue(),
	}
	_, now := c.now()
	if e.Blocks, e.LastTime, err = parseDeadline(now, args["within"], args.Text("unit")); err != nil {
		return "", err
	}
	return c.post(e, Row{"on_answer": args["on_answer"], "on_refusal": args["on_refusal"], "on_timeout": args["on_timeout"]})
}

// checkSendArguments validates the arguments of send.
func checkSendArguments(args Row) error {
	for _, what := range [...]string{"route", "contract", "function"} {
		if n := len(args.Text(what)); n == 0 || n > maxNameBytes {
			return lang.Refuse("the %s of a message has 1 to %d bytes", what, maxNameBytes)
		}
	}
	if links := strings.Split(args.Text("route"), "/"); len(links) > MaxHops || slices.Contains(links, "") {
		return lang.Refuse("a route must be 1 to %d link names separated by slashes, not %s", MaxHops, args["route"])
	}
	if _, ok := args["fee"].Int64(0, math.MaxInt64); !ok {
		return lang.Refuse("a fee must be a whole number of 0 or more, not %.40s", args["fee"])
	}

	for _, what := range [...]string{"arguments", "on_answer", "on_refusal", "on_timeout"} {
		values, err := args[what].AllElements()
		switch {
		case err != nil:
			return err
		case len(args[what].Text()) > MaxBytes:
			return lang.Refuse("the arguments of a message, and those of each handler, have at most %d bytes", MaxBytes)
		case what != "arguments" && args[what].Kind() != lang.Null && (len(values) == 0 || values[0].Kind() != lang.Text):
			return lang.Refuse("%s must be NULL, or a list of a function's name and its arguments", what)
		}
	}
	return nil
}

// parseDeadline converts a WITHIN clause to a message's two limits: the number of blocks within which it must
// arrive (0 for no limit), and the latest time of its arrival.
func parseDeadline(now int64, within lang.Value, unit string) (blocks, lastTime int64, err error) {
	if unit == "blocks" {
		blocks, ok := within.Int64(1, math.MaxInt32)
		if !ok {
			return 0, 0, lang.Refuse("a deadline must be 1 to %d blocks, not %.40s", math.MaxInt32, within)
		}
		// A target ledger that makes no blocks never reaches the deadline's height, so there is a time limit
		// as well. That limit is rounded to the end of a day, so that a merge that runs the call again
		// usually produces the same message.
		return blocks, (now/dayMillis+MaxDays+1)*dayMillis - 1, nil
	}

	millis := map[string]int64{"seconds": 1000, "minutes": 60_000, "hours": 3_600_000, "days": dayMillis}[unit]
	if millis == 0 {
		return 0, 0, lang.Refuse("a deadline must be in blocks, seconds, minutes, hours or days")
	}
	n, ok := within.Int64(1, MaxDays*dayMillis/millis)
	if !ok {
		return 0, 0, lang.Refuse("a deadline must be 1 to %d %s, not %.40s", MaxDays*dayMillis/millis, unit, within)
	}
	return 0, now + n*millis, nil
}

// post addresses e to the first link of its route, stores it in the outbox with the extra columns in more,
// and returns its ID.
func (c call) post(e Envelope, more Row) (string, error) {
	name, rest, _ := strings.Cut(e.Route, "/")
	to, channel, err := c.channel(name)
	if err != nil {
		return "", err
	}
	target := to.Lineage.String()
	passed, err := e.Passed.AllElements()
	switch {
	case err != nil:
		return "", err
	case target == c.lineage() || slices.ContainsFunc(passed, func(v lang.Value) bool { return v.Text() == target }):
		return "", lang.Refuse("link %s leads to a ledger that the message has already passed through", name)
	case len(passed) >= MaxHops:
		return "", lang.Refuse("a message makes at most %d hops", MaxHops)
	case channel.Int("under_way") >= MaxUnderWay:
		return "", lang.Refuse("%d messages to %s are under way, which is the limit for a link", MaxUnderWay, name)
	}

	e.Source, e.Target, e.Route, e.Number = c.lineage(), target, rest, channel.Int("sent")+1
	e.LastHeight = 0
	if e.Blocks > 0 {
		e.LastHeight = int64(min(to.Height, math.MaxInt64/2)) + e.Blocks
	}
	if e.After, err = c.predecessor(name, &e); err != nil {
		return "", err
	}
	id, err := e.ID()
	if err != nil {
		return "", err
	}

	_, now := c.now()
	if err := c.put(Outbox, e.Row().with(more).with(Row{"id": text(id), "link": text(name), "sent_at": integer(now)})); err != nil {
		return "", err
	}
	if err := c.put(Channels, channel.with(Row{"sent": integer(e.Number), "under_way": integer(channel.Int("under_way") + 1)})); err != nil {
		return "", err
	}
	return id, c.Emit("sent", []lang.Value{text(id), text(name), integer(e.Number)})
}

// predecessor returns the ID of the message that e must wait for, or "". That is the last ordered message of
// the same sender that is still in the outbox of the named link. A completed message can no longer run, so it
// need not be waited for.
func (c call) predecessor(name string, e *Envelope) (string, error) {
	if !e.InOrder {
		return "", nil
	}

	t, err := c.Open(Outbox)
	if err != nil {
		return "", err
	}
	search := lang.Search{Key: []lang.Value{text(name)}, Order: []lang.SortKey{{Column: t.ColumnIndex("number"), Descending: true}}}
	for _, column := range [...]string{"in_order", "origin", "sender"} {
		search.Where = append(search.Where, lang.Condition{Column: t.ColumnIndex(column), Value: e.Row()[column]})
	}

	var id lang.Value
	err = c.Rows(t, search, func(row lang.Row) (more bool, err error) {
		id, err = row.Value(t.ColumnIndex("id"))
		return false, err
	})
	return id.Text(), err
}
