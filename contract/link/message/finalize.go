package message

import (
	"errors"

	"aergo/contract/lang"
	"aergo/contract/link"
)

// finalize completes a message, given a proof of its target's inbox, and returns its state. It does nothing
// if the message is not in the outbox, as when another relay has completed it first.
func (c call) finalize(args Row) (string, error) {
	row, err := c.get(Outbox, args["link"], args["number"])
	if err != nil || row == nil || row.Text("id") != args.Text("id") {
		return "not under way", err
	}
	to, _, err := c.channel(row.Text("link"))
	if err != nil {
		return "", err
	}
	_, facts, err := c.kinds.Verify(c.Call, to.Name, []byte(args["proof"].Text()))
	if err != nil {
		return "", err
	}
	inboxRow, err := facts.Row(Inbox, row["id"])
	if err != nil {
		return "", err
	}
	if !facts.IsBuiltIn { // a hand-made inbox table can never receive a message
		inboxRow = nil
	}

	switch e := EnvelopeOf(row); {
	case inboxRow == nil && e.IsOver(facts.Block):
		return c.complete(row, timeoutOutcome().with(Row{"place": row["link"]}))
	case inboxRow == nil:
		return "", lang.Refuse("%s may still take the message", to.Name)
	case !HasEnded(Row(inboxRow).Text("state")):
		return "", lang.Refuse("%s has received the message but has no outcome yet", to.Name)
	}
	return c.complete(row, outcomeOf(Row(inboxRow), to.Name))
}

// outcomeOf returns the outcome in a row of another ledger's inbox, cut to this ledger's size limits.
func outcomeOf(inboxRow Row, name string) Row {
	outcome := Row{"state": inboxRow["state"], "place": text(truncateReason(Path(name, inboxRow.Text("place"))))}
	if inboxRow.Text("decider") != "" {
		outcome["decider"] = text(truncateReason(inboxRow.Text("decider")))
	}

	if inboxRow.Text("state") != Answered {
		outcome["words"] = text(truncateReason(inboxRow.Text("words")))
	} else if answer := inboxRow["answer"]; answer.Kind() != lang.File && len(answer.Text()) <= MaxBytes {
		outcome["answer"] = answer
	}
	return outcome
}

// abandon gives up a message whose outcome can no longer be proven, because its link is frozen or gone. The
// receiving ledger may have run the message, so only an administrator may give it up.
func (c call) abandon(args Row) (string, error) {
	if !c.Administers() {
		return "", lang.Refuse("only an administrator can give up a message")
	}
	row, err := c.get(Outbox, args["link"], args["number"])
	if err != nil {
		return "", err
	}
	if row == nil {
		return "", lang.Refuse("no message %s to %.80s is under way", args["number"], args.Text("link"))
	}

	_, _, err = c.channel(row.Text("link"))
	if err == nil {
		return "", lang.Refuse("link %s is neither frozen nor gone, so a proof can end the message", row.Text("link"))
	}
	if !errors.As(err, new(*lang.Refusal)) {
		return "", err
	}
	decider, err := c.Caller()
	if err != nil {
		return "", err
	}
	return c.complete(row, Row{"state": text(GivenUp), "words": text("an administrator gave it up"), "decider": decider})
}

// complete moves a message out of the outbox, and returns its final state. It passes the outcome to the
// handler function that the sender has named or, for a forwarded message, to the hub contract. If the handler
// refuses, so does the whole call: the message stays in the outbox, and the same proof can be used again once
// the contract is fixed.
func (c call) complete(row, outcome Row) (string, error) {
	carrier, err := c.Caller()
	if err != nil {
		return "", err
	}
	channel, err := c.get(Channels, row["link"])
	if err != nil {
		return "", err
	}

	_, now := c.now()
	if err := link.Delete(c.Call, Outbox, row["link"], row["number"]); err != nil {
		return "", err
	}
	if err := c.put(Sent, row.with(outcome).with(Row{"carrier": carrier, "ended_at": integer(now)})); err != nil {
		return "", err
	}
	if err := c.put(Channels, channel.with(Row{"under_way": integer(channel.Int("under_way") - 1)})); err != nil {
		return "", err
	}
	if err := c.Emit("ended", []lang.Value{row["id"], outcome["state"]}); err != nil {
		return "", err
	}

	if row.Text("forwards") == "" {
		return outcome.Text("state"), c.callHandler(row, outcome)
	}
	received, err := c.get(Inbox, row["forwards"])
	if err != nil {
		return "", err
	}
	return c.leaveHub(received, outcome)
}

// callHandler calls the handler that the sender has named for the outcome, if any.
func (c call) callHandler(row, outcome Row) error {
	handler, last := row["on_timeout"], outcome["words"]
	switch state := outcome.Text("state"); {
	case state == Answered:
		handler, last = row["on_answer"], outcome["answer"]
	case state == Refused && row["on_refusal"].Kind() != lang.Null:
		handler = row["on_refusal"]
	}
	parts, err := handler.AllElements()
	if err != nil || len(parts) == 0 {
		return err
	}

	sender, function := row.Text("sender"), parts[0].Text()
	err = c.callBack(sender, function, c.StepsLeft(), append(parts[1:], last)...)
	if refusal, ok := errors.AsType[*lang.Refusal](err); ok {
		refusal.Words = "the handler " + sender + "." + function + " refuses: " + refusal.Words
	}
	return err
}
