package postgres

import (
	"slices"

	"aergo/server/postgres/command"
	"aergo/sql/sqledit"
)

// This file runs a statement again when a concurrent commit has changed its rows. That is possible as long as
// the client has seen nothing of the answer, so the answer is held in the session's buffer meanwhile.
//
// For example, two connections run UPDATE hits SET n = n + 1 RETURNING n outside a transaction, and both
// compute 8. The second to commit finds the row changed. It runs its statement again while it holds the
// branch's write lock, where no other commit can interfere, and the 9 replaces the 8 in the buffer.

// heldAnswer is a statement's answer that is buffered and not yet sent, so that a rerun can replace it.
type heldAnswer struct {
	portal   *portal
	answer   func() error // runs the portal
	from, to int          // the answer's byte range in session.out
	isFinal  bool         // the statement is running again, and must not wait for the client
}

// runPortal calls answer, which runs a portal to its end and sends its results. It may call answer again,
// either immediately or at the end of the implicit transaction.
func (s *session) runPortal(p *portal, answer func() error) error {
	s.showState("active", p.sql)
	if c, ok := p.command.(command.Execute); ok {
		if err := s.bindExecute(p, c); err != nil {
			return err
		}
	}

	b := &s.block
	defer func() { b.isCurrent = false }()
	if p.command == nil {
		if err := s.follow(); err != nil {
			return err
		}
	}
	isSole := !b.isExplicit && b.statements == 0
	b.statements++
	s.held = nil
	if p.command != nil || !p.changes && p.lock == nil {
		if err := answer(); err != nil {
			return err
		}
		s.noteLocks()
		return nil
	}

	s.startCursors()
	s.held = &heldAnswer{portal: p, answer: answer, from: len(s.out)}
	var err error
	if p.lock != nil && !s.locksWrites() {
		err = s.runLocking(p, answer)
	} else {
		err = answer()
	}
	if s.held != nil {
		s.held.to = len(s.out)
	}
	if err != nil || !isSole {
		s.held = nil
	}
	if err != nil {
		return err
	}
	s.noteLocks()
	return nil
}

// forbidRerun prevents the current statement from running again. It is for statements with effects that
// outlast their transaction.
func (s *session) forbidRerun() { s.held = nil }

// dropHeldAnswer removes the running statement's response from the output buffer, if the response is still
// there.
func (s *session) dropHeldAnswer() {
	if h := s.held; h != nil {
		s.out = s.out[:h.from]
		h.to = h.from
	}
}

// rerun runs a statement again, when its commit conflicts with a concurrent one. It replaces that statement's
// buffered, unsent answer ([heldAnswer]) with the new answer.
func (s *session) rerun() error {
	h := s.held
	h.isFinal = true
	later := slices.Clone(s.out[h.to:])
	s.out = s.out[:h.from]
	h.portal.close() // drop the rows that were not fetched
	h.portal.isDone = false
	if err := h.answer(); err != nil {
		return err
	}
	h.to = len(s.out)
	s.out = append(s.out, later...)
	return nil
}

// keepHeld reports whether the [heldAnswer] may stay unsent in the output buffer although the buffer is full.
// It fails if the answer exceeds the memory limits during the statement's final rerun.
func (s *session) keepHeld() (bool, error) {
	if s.held == nil {
		return false, nil
	}
	fits := int64(len(s.out)) <= s.db.WriteBytes && s.reserveKept(0) == nil
	if !fits && s.held.isFinal {
		return false, sqledit.ErrOvertaken
	}
	return fits, nil
}
