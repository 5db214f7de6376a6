package attestor

import (
	"bytes"
	"context"
	"slices"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/bitcoin"
	"aergo/contract/link/message"
	"aergo/contract/link/witness"
	"aergo/repo/words"
)

// observeRows returns the bodies of the witness statements that report rows as of block b. It returns one
// body, unless the rows are too many or too large and must be split among several. Every witness splits the
// same rows in the same way. The bodies that result from a split never have IsComplete set.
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

// voteFor returns the witness's vote on a statement with the given body: Yes if body is in seen, and No
// otherwise. seen holds the statement bodies that match the witness's own observations.
func voteFor(body []byte, seen [][]byte) witness.VoteKind {
	if slices.ContainsFunc(seen, func(own []byte) bool { return bytes.Equal(own, body) }) {
		return witness.Yes
	}
	return witness.No
}

// describe summarizes the body of a statement in a few words.
func (r *round) describe(body []byte) string {
	rows, other := r.subject.rowsIn(body)
	switch {
	case rows == nil:
		return other
	case rows.Table.Name == message.Outbox:
		return "a message"
	case rows.Table.Name == message.Inbox:
		return "the outcome of a message"
	}
	return words.Count(int64(len(rows.Rows)), "row", "") + " of " + rows.Table.Name
}

// callsFor returns the contract calls that apply a statement that has received enough witnesses' votes.
func (r *round) callsFor(ctx context.Context, s *witness.Statement) ([]links.Call, error) {
	switch rows, _ := r.subject.rowsIn(s.Body); {
	case rows == nil && r.link.Kind == bitcoin.Name:
		return []links.Call{links.CallOf("follow", s.Link, (&bitcoin.Proof{Headers: s.Encode()}).Encode())}, nil
	case rows == nil:
		return []links.Call{links.CallOf("follow", s.Link, s.Encode())}, nil
	case rows.Table.Name == message.Outbox:
		return []links.Call{links.CallOf(message.Deliver, s.Link, s.Encode())}, nil
	case rows.Table.Name == message.Inbox:
		return r.finalizeCall(ctx, rows, s)
	}
	return []links.Call{links.CallOf("quote", s.Link, s.Encode())}, nil
}
