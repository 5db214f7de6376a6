package message

import "aergo/contract/lang"

// Hub is the name of the contract that decides whether to forward messages that are addressed to other
// ledgers. A ledger without this contract forwards no messages. The hub has two functions, which may be
// private:
//
//	arrived(id, sender, route, fee, carrier)   is called for each message, which it can refuse
//	ended(id, state, carrier)                  is called with the outcome, unless the hub rejected the message
//
// The hub calls forward or reject, in arrived or at any later time before the deadline.
const Hub = "hub"

// enterHub stores a message in the inbox, and tells this ledger's hub contract that the message has arrived.
func (c call) enterHub(e *Envelope, row Row) error {
	if err := c.put(Inbox, row.with(Row{"state": text(Received)})); err != nil {
		return err
	}
	return c.callBack(Hub, "arrived", Steps, row["id"], text(e.Caller(row.Text("link"))), text(e.Route), integer(e.Fee), row["carrier"])
}

// leaveHub records the outcome of a message that the hub has forwarded, or that has expired while it waited
// for the hub's decision. It calls the hub contract's function "ended", and returns the message's new state.
func (c call) leaveHub(row, outcome Row) (string, error) {
	state, err := c.storeOutcome(row, outcome)
	if err != nil {
		return "", err
	}
	carrier, err := c.Caller()
	if err != nil {
		return "", err
	}
	return state, c.callBack(Hub, "ended", c.StepsLeft(), row["id"], text(state), carrier)
}

// forward sends a received message to its next hop, and returns the ID of the new message.
func (c call) forward(args Row) (string, error) {
	row, err := c.heldByHub(args)
	if err != nil {
		return "", err
	}
	e := EnvelopeOf(row)
	if e.IsLate(c.now()) {
		return "", lang.Refuse("the deadline of the message has passed")
	}
	if err := c.put(Inbox, row.with(Row{"state": text(Forwarded)})); err != nil {
		return "", err
	}

	passed, err := e.Passed.AllElements()
	if err != nil {
		return "", err
	}
	if e.Passed, err = lang.OfList(append(passed, text(e.Source))); err != nil {
		return "", err
	}
	e.Origin = Path(row.Text("link"), e.Origin)
	return c.post(e, Row{"forwards": row["id"]})
}

// reject refuses a received message, and returns its state.
func (c call) reject(args Row) (string, error) {
	row, err := c.heldByHub(args)
	if err != nil {
		return "", err
	}
	return c.storeOutcome(row, Row{"state": text(Refused), "words": text(truncateReason(args.Text("words")))})
}

// heldByHub returns the inbox row of a message that waits for the hub contract to forward or reject it. If
// args has a value for "decider", that value is copied into the row. It refuses callers other than the hub
// contract.
func (c call) heldByHub(args Row) (Row, error) {
	caller, err := c.Caller()
	if err != nil {
		return nil, err
	}
	if caller.Text() != contractPrefix+Hub {
		return nil, lang.Refuse("only the contract %s can forward or reject messages", Hub)
	}

	row, err := c.get(Inbox, args["id"])
	if err != nil {
		return nil, err
	}
	if row.Text("state") != Received {
		return nil, lang.Refuse("message %.12s is not waiting for a decision", args.Text("id"))
	}
	if args.Text("decider") != "" {
		row["decider"] = text(truncateReason(args.Text("decider")))
	}
	return row, nil
}
