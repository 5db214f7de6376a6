package message

import (
	"cmp"
	"errors"
	"strings"

	"aergo/contract/lang"
)

// stepsAfterFunction is the number of steps reserved for the rest of a delivery, after the function that the
// message calls has returned.
const stepsAfterFunction = 50_000

// deliver accepts a message that is proven to be in the outbox of a linked ledger, and returns its state. A
// duplicate delivery has no effect.
func (c call) deliver(args Row) (string, error) {
	from, channel, err := c.channel(args.Text("link"))
	if err != nil {
		return "", err
	}
	_, facts, err := c.kinds.Verify(c.Call, from.Name, []byte(args["proof"].Text()))
	if err != nil {
		return "", err
	}
	if facts.Table == nil || facts.Table.Name != Outbox || !facts.IsBuiltIn || len(facts.Rows) != 1 || facts.Rows[0].Values == nil {
		return "", lang.Refuse("the proof does not show exactly one message in the outbox of %s", from.Name)
	}

	sent := Row(facts.Rows[0].Values)
	e := EnvelopeOf(sent)
	e.Source = from.Lineage.String()
	row, isNew, err := c.inboxRow(&e)
	switch stated := sent.Text("id"); {
	case err != nil:
		return "", err
	case stated != "" && stated != row.Text("id"): // the sender would look for the outcome under the stated ID
		return "", lang.Refuse("the message does not match its id")
	case !isNew:
		return row.Text("state"), nil
	}

	row["link"] = text(from.Name)
	if err := c.put(Channels, channel); err != nil {
		return "", err
	}
	if e.IsLate(c.now()) {
		return c.storeOutcome(row, timeoutOutcome())
	}
	return c.accept(&e, row)
}

// expire records that a message has missed its deadline, and returns the message's state. It needs no proof
// that the message was sent, and therefore no link to the sender, because no later block could run the
// message anyway.
func (c call) expire(args Row) (string, error) {
	e, err := decode(args["envelope"])
	if err != nil {
		return "", err
	}
	row, isNew, err := c.inboxRow(&e)
	switch state := row.Text("state"); {
	case err != nil:
		return "", err
	case !isNew && state != Received:
		return state, nil
	case !e.IsLate(c.now()):
		return "", lang.Refuse("the deadline of the message has not passed")
	case !isNew:
		return c.leaveHub(row, timeoutOutcome())
	}
	return c.storeOutcome(row, timeoutOutcome())
}

// inboxRow returns the message's row in the inbox, or a new row that is not stored yet. It refuses a message
// for another ledger, and an ordered message whose predecessor is still undecided.
func (c call) inboxRow(e *Envelope) (row Row, isNew bool, err error) {
	if e.Target != c.lineage() {
		return nil, false, lang.Refuse("the message is for another ledger")
	}
	if len(e.Arguments.Text()) > MaxBytes {
		return nil, false, lang.Refuse("the arguments of a message have at most %d bytes", MaxBytes)
	}
	id, err := e.ID()
	if err != nil {
		return nil, false, err
	}
	if row, err = c.get(Inbox, text(id)); row != nil || err != nil {
		return row, false, err
	}

	if e.After != "" {
		before, err := c.get(Inbox, text(e.After))
		if err != nil {
			return nil, false, err
		}
		if before == nil || before.Text("state") == Received {
			return nil, false, lang.Refuse("the message was sent IN ORDER and must wait for %.12s", e.After)
		}
	}

	carrier, err := c.Caller()
	_, now := c.now()
	return e.Row().with(Row{"id": text(id), "carrier": carrier, "received_at": integer(now)}), true, err
}

// accept runs the function of a message that has met its deadline, or passes the message to the hub, and
// returns its state.
func (c call) accept(e *Envelope, row Row) (string, error) {
	// Require enough remaining steps, or a relay could make the message's function fail by choosing a low
	// step limit.
	if c.StepsLeft() < Steps+stepsAfterFunction {
		return "", lang.Refuse("a message needs %d steps after its proof, and the call has %d left", Steps+stepsAfterFunction, c.StepsLeft())
	}
	caller := e.Caller(row.Text("link"))
	if err := c.Emit("received", []lang.Value{row["id"], text(caller)}); err != nil {
		return "", err
	}

	var answer lang.Value
	words, err := c.attempt(func() (err error) {
		if e.Route != "" {
			return c.enterHub(e, row)
		}
		answer, err = c.invoke(e, caller)
		return err
	})
	switch {
	case err != nil:
		return "", err
	case words != "":
		return c.storeOutcome(row, Row{"state": text(Refused), "words": text(words)})
	case e.Route == "":
		return c.storeOutcome(row, Row{"state": text(Answered), "answer": answer})
	}
	row, err = c.get(Inbox, row["id"])
	return row.Text("state"), err
}

// invoke calls the function of a message, and refuses a result that cannot be sent back.
func (c call) invoke(e *Envelope, caller string) (lang.Value, error) {
	args, err := e.Arguments.AllElements()
	if err != nil {
		return lang.Value{}, err
	}
	answer, err := c.run(caller, e.Contract, e.Function, args, Steps)
	if err != nil {
		return answer, err
	}

	if answer.Kind() == lang.File || len(answer.Text()) > MaxBytes {
		return answer, lang.Refuse("an answer cannot be a file or exceed %d bytes", MaxBytes)
	}
	_, err = answer.Append(nil) // Append refuses a number that a row cannot store
	return answer, err
}

// attempt runs do atomically. If do is refused, attempt reverts its changes and returns the refusal's message
// with a nil error.
func (c call) attempt(do func() error) (words string, err error) {
	mark := c.Mark()
	if err = do(); err == nil {
		var steps int
		if steps, err = c.Keep(mark); err == nil {
			return "", c.Pay(steps)
		}
	}

	c.Revert(mark)
	if refusal, ok := errors.AsType[*lang.Refusal](err); ok {
		return truncateReason(refusal.Words), nil
	}
	return "", err
}

// truncateReason returns a refusal's message in the form that a row stores: of bounded length, and never
// empty.
func truncateReason(words string) string {
	words = strings.ToValidUTF8(words[:min(len(words), maxReasonBytes)], "")
	return cmp.Or(words, "no reason was given")
}

// storeOutcome stores a message's row in the inbox together with the fields of outcome, and returns the
// outcome's field "state".
func (c call) storeOutcome(row, outcome Row) (string, error) {
	_, now := c.now()
	return outcome.Text("state"), c.put(Inbox, row.with(outcome).with(Row{"ended_at": integer(now)}))
}

func timeoutOutcome() Row {
	return Row{"state": text(TimedOut), "words": text("the deadline has passed")}
}
