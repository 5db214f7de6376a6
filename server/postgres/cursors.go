package postgres

import (
	"context"
	"fmt"

	"aergo/server/postgres/command"
	"aergo/server/postgres/database"
	"aergo/sql/pgtype"
)

// cursor is the extra state of a portal that DECLARE has opened.
type cursor struct {
	isDeclared  bool
	withHold    bool
	isCommitted bool // the cursor's transaction has committed
	// heldTx is the committed transaction in which a cursor WITH HOLD was declared. The cursor keeps reading
	// that transaction's state, so its rows need not be buffered.
	heldTx *database.Transaction
}

// declare opens a cursor. The cursor's query takes its parameter values from p, the portal that runs the
// DECLARE.
func (s *session) declare(ctx context.Context, p *portal, c command.Declare) error {
	if !s.block.isExplicit && !c.WithHold {
		return errorf(codeNoTransaction, "run BEGIN first, or write WITH HOLD", "a cursor needs a transaction")
	}
	st, err := s.prepareQuery(ctx, c.Query, p.params)
	if err != nil {
		return err
	}
	if st.changes {
		return errorf(codeUnsupported, "run the statement without DECLARE", "a cursor's query cannot change rows")
	}
	if c.WithHold && st.lock != nil {
		return errorf(codeUnsupported, "", "a cursor WITH HOLD can only read")
	}
	return s.openPortal(c.Name, &portal{statement: st, values: p.values, cursor: cursor{isDeclared: true, withHold: c.WithHold}})
}

// startCursors starts the declared cursors that have not started yet, which pins them to the state that the
// transaction sees now. Cursors start lazily because only maxSuspended can be active together. A cursor that
// cannot start fails at its next FETCH.
func (s *session) startCursors() {
	for _, p := range s.portals {
		if p.isDeclared && p.next == nil && !p.isDone {
			s.readAheadOf(p)
		}
	}
}

// readAheadOf computes the first row of a cursor, and keeps it or its error for the first FETCH.
func (s *session) readAheadOf(p *portal) {
	if err := s.start(p); err != nil {
		p.next = func() ([]pgtype.Value, error, bool) { return nil, err, true }
		p.stop, p.cancel = func() {}, func(error) {}
		return
	}

	next := p.next
	_ = s.runCancelable(verbPrepare, func(ctx context.Context) error { // an error is saved for the next FETCH
		cancel := p.cancel
		defer context.AfterFunc(ctx, func() { cancel(context.Cause(ctx)) })()
		row, err, more := next()
		p.next = func() ([]pgtype.Value, error, bool) {
			p.next = next
			return row, err, more
		}
		return nil
	})
}

// endPortals closes the portals of the transaction. If commits is set, it starts the cursors declared WITH
// HOLD instead of closing them. It then also keeps the portal whose answer is still unsent, since the commit
// may have to rerun that portal after a conflict.
func (s *session) endPortals(commits bool) {
	for name, p := range s.portals {
		switch {
		case p.withHold && p.isCommitted:
		case commits && s.held != nil && s.held.portal == p:
		case commits && p.withHold:
			if p.next == nil && !p.isDone {
				s.readAheadOf(p)
			}
		default:
			s.closePortal(name)
		}
	}
}

// holdCursors lets the cursors WITH HOLD outlast a transaction that has committed.
func (s *session) holdCursors(tx *database.Transaction) {
	for _, p := range s.portals {
		if p.withHold && p.heldTx == nil && !p.isDone {
			p.heldTx = tx.Retain()
		}
		p.isCommitted = true
	}
}

// hasOpenTransaction reports whether the session keeps its repository open.
func (s *session) hasOpenTransaction() bool {
	for _, p := range s.portals {
		if p.heldTx != nil {
			return true
		}
	}
	return s.block.tx != nil
}

func (s *session) fetchFrom(ctx context.Context, p *portal, c command.Fetch) (tag string, err error) {
	cursor, err := s.portal(c.Name)
	if err != nil {
		return "", err
	}
	if cursor.verb != verbSelect {
		return "", errorf(codeNoCursor, "", "%.40q is not a query", c.Name)
	}
	if cursor.heldTx != nil {
		if err := cursor.heldTx.MayRead(ctx); err != nil {
			return "", err
		}
	}

	out := s.newRowEncoder(p)
	verb, take := "FETCH", out.send
	if c.Moves {
		verb, take = "MOVE", func([]pgtype.Value) error {
			out.count++
			return nil
		}
	}
	err = s.fetch(ctx, cursor, c.Count, take)
	return fmt.Sprintf("%s %d", verb, out.count), err
}

func (s *session) closeCursor(name string) (tag string, err error) {
	if name == "" {
		s.closePortals()
		return "CLOSE CURSOR ALL", nil
	}
	_, err = s.portal(name)
	s.closePortal(name)
	return "CLOSE CURSOR", err
}
