package attestor

import (
	"bytes"
	"context"
	"slices"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/contract/link/witness"
)

// observeRows returns the bodies of statements about some rows as of a block: one, unless the rows are too
// many or too large for it. Every witness splits the same rows in the same way, and no part is complete.
func (r *round) observeRows(b link.Block, t *lang.Table, rows []link.Row, isComplete bool) ([][]byte, error) {
	if len(rows) <= witness.MaxRows {
		o := witness.Observation{Block: b, Depth: r.link.Depth, IsComplete: isComplete, Rows: &witness.Rows{Table: t, Rows: rows}}
		body, err := o.Encode()
		if err != nil || len(body) <= witness.MaxBodyBytes || len(rows) == 1 {
			return [][]byte{body}, err
		}
	}

	first, err := r.observeRows(b, t, rows[:len(rows)/2], false)
	if err != nil {
		return nil, err
	}
	second, err := r.observeRows(b, t, rows[len(rows)/2:], false)
	return append(first, second...), err
}

// voteFor returns yes if a body is among the bodies that the witness would state itself.
func voteFor(body []byte, seen [][]byte) witness.VoteKind {
	if slices.ContainsFunc(seen, func(own []byte) bool { return bytes.Equal(own, body) }) {
		return witness.Yes
	}
	return witness.No
}

// describeRows summarizes the rows of a statement in a few words.
func describeRows(rows *witness.Rows) string {
	switch rows.Table.Name {
	case message.Outbox:
		return "a message"
	case message.Inbox:
		return "the outcome of a message"
	}
	return plural(len(rows.Rows), "row") + " of " + rows.Table.Name
}

// callsForRows returns the calls that act on the rows of a statement which has passed.
func (r *round) callsForRows(ctx context.Context, rows *witness.Rows, s *witness.Statement) ([]links.Call, error) {
	switch rows.Table.Name {
	case message.Outbox:
		return []links.Call{links.CallOf(message.Deliver, s.Link, s.Encode())}, nil
	case message.Inbox:
		return r.finalizeCall(ctx, rows, s)
	}
	return []links.Call{links.CallOf("quote", s.Link, s.Encode())}, nil
}
