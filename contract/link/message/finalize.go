package message

import (
	"errors"

	"aergo/contract/lang"
	"aergo/contract/link"
)

// finalize ends a message by what is proven of its target's inbox, and returns the state. For one that is not
// under way it does nothing: another relay was first.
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
	there, err := facts.Row(Inbox, row["id"])
	if err != nil {
		return "", err
	}
	if !facts.IsBuiltIn { // somebody has made it by hand, and it keeps every message out
		there = nil
	}

	switch e := EnvelopeOf(row); {
	case there == nil && e.IsOver(facts.Block):
		return c.complete(row, timeoutOutcome().with(Row{"place": row["link"]}))
	case there == nil:
		return "", lang.Refuse("%s may still take the message", to.Name)
	case !HasEnded(Row(there).Text("state")):
		return "", lang.Refuse("%s has received the message but has no outcome yet", to.Name)
	}
	return c.complete(row, outcomeOf(Row(there), to.Name))
}

// outcomeOf returns the outcome in a row of another ledger's inbox, within the bounds that hold here.
func outcomeOf(there Row, name string) Row {
	outcome := Row{"state": there["state"], "place": text(truncateReason(Path(name, there.Text("place"))))}
	if there.Text("decider") != "" {
		outcome["decider"] = text(truncateReason(there.Text("decider")))
	}

	if there.Text("state") != Answered {
		outcome["words"] = text(truncateReason(there.Text("words")))
	} else if answer := there["answer"]; answer.Kind() != lang.File && len(answer.Text()) <= MaxBytes {
		outcome["answer"] = answer
	}
	return outcome
}

// abandon ends a message that no proof can end. The target may have run it, so an administrator has to decide
// that.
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

// complete moves a message out of the outbox, passes the outcome to its sender, and returns the state. If the
// handler refuses, so does the whole call: the message stays under way, and its proof serves again once the
// contract is fixed.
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

// callHandler calls the function that the sender has named for an outcome, if it has.
func (c call) callHandler(row, outcome Row) error {
	handler, last := row["on_timeout"], outcome["words"]
	switch state := outcome.Text("state"); {
	case state == Answered:
		handler, last = row["on_answer"], outcome["answer"]
	case state == Refused && row["on_refusal"].Kind() != lang.Null:
		handler = row["on_refusal"]
	}
	parts, err := elements(handler)
	if err != nil || len(parts) == 0 {
		return err
	}

	sender, function := row.Text("sender"), parts[0].Text()
	err = c.callBack(sender, function, c.StepsLeft(), append(parts[1:], last)...)
	if refusal := new(lang.Refusal); errors.As(err, &refusal) {
		refusal.Words = "the handler " + sender + "." + function + " refuses: " + refusal.Words
	}
	return err
}
