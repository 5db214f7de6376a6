package postgres

import (
	"context"
	"slices"
	"time"

	"aergo/repo/shape"
	"aergo/server/postgres/command"
	"aergo/server/postgres/database"
	"aergo/server/postgres/locks"
	"aergo/sql/pgtemp"
	"aergo/sql/sqledit"
)

const (
	verbCommit    = "COMMIT"
	verbRollback  = "ROLLBACK"
	maxSavepoints = 1000

	maxSavepointNameBytes = 1 << 10
)

// txBlock is a session's transaction as its client sees it. An implicit transaction, which has no BEGIN, ends
// with its script or at Sync.
type txBlock struct {
	tx          *database.Transaction // nil until something is read
	began       time.Time             // for now(); zero until a statement needs it
	isExplicit  bool
	hasFailed   bool
	readChecked bool // the user's read access has been checked for the current message
	savepoints  []savepoint
	statements  int  // number of statements run so far
	isWarned    bool // see warnIfBehind

	locks       []locks.Request // in the order in which they were taken
	lockCalls   int             // number of lock results that the steps keep for a replay
	hasNewLock  bool            // the last statement took a lock; see noteLocks
	checksReads bool            // COMMIT validates the rows read, as SERIALIZABLE does

	// The state of READ COMMITTED; see readcommitted.go.
	writeLocks    []locks.Request
	isCurrent     bool // the transaction has read the newest state for the current statement
	hasLockedRows bool // by FOR UPDATE or its like
	isStranded    bool // the changes cannot move to the newest state
}

type savepoint struct {
	name     string
	at       sqledit.Savepoint
	tables   pgtemp.Tables
	settings settingValues
	portals  uint64 // number of portals opened before the savepoint

	locks, writeLocks int // numbers of locks taken before the savepoint
}

func (b *txBlock) hasChanges() bool { return b.tx != nil && b.tx.HasChanges() }

// checkCommand returns an error if the transaction has failed, unless c ends the transaction or rolls back to
// a savepoint.
func (b *txBlock) checkCommand(c command.Command) error {
	switch c.(type) {
	case command.End, command.Return:
		return nil
	}
	if b.hasFailed {
		return errorf(codeFailed, "run ROLLBACK", "current transaction is aborted, commands ignored until end of transaction block")
	}
	return nil
}

// transaction returns the transaction of the session's current SQL transaction block, and begins it if
// necessary. It fails if the user has lost the right to read. That check is needed because a client can keep
// a transaction open indefinitely, and read later revisions in it.
func (s *session) transaction() (*database.Transaction, error) {
	var err error
	switch b := &s.block; {
	case b.tx == nil:
		b.tx, err = s.db.Begin(s.ctx)
		b.isCurrent = true
	case !b.readChecked:
		err = b.tx.MayRead(s.ctx)
	}
	s.block.readChecked = err == nil
	return s.block.tx, err
}

// noteBegin records the transaction's start time for now(), unless it is already set.
func (b *txBlock) noteBegin() {
	if b.began.IsZero() {
		b.began = time.Now()
	}
}

func (s *session) begin(modes command.Modes) error {
	if s.block.isExplicit {
		s.notice(levelWarning, errorf(codeInTransaction, "", "there is already a transaction in progress"))
	}
	s.block.isExplicit = true
	s.block.noteBegin()
	return s.setModes(command.SetModes{Modes: modes})
}

// end runs COMMIT or ROLLBACK, and returns the tag of the action taken. COMMIT of a failed transaction rolls
// back.
func (s *session) end(ctx context.Context, c command.End) (tag string, err error) {
	if !s.block.isExplicit {
		s.notice(levelWarning, errorf(codeNoTransaction, "start one with BEGIN", "there is no transaction in progress"))
	}
	modes := s.settings.modes()

	tag = verbRollback
	if c.Commits && !s.block.hasFailed {
		tag, err = verbCommit, s.commit(ctx)
	} else {
		s.rollback()
	}
	if c.Chains && err == nil {
		err = s.begin(modes)
	}
	return tag, err
}

// endImplicit commits a transaction that has no BEGIN.
func (s *session) endImplicit() error {
	switch {
	case s.block.isExplicit:
		return nil
	case s.block.tx == nil || !s.block.tx.HasWork():
		return s.commit(s.ctx)
	}
	return s.runCancelable(verbCommit, s.commit)
}

// commit writes the transaction's changes. It ends the transaction even if that fails.
func (s *session) commit(ctx context.Context) error {
	defer s.rollback()
	s.endPortals(true)
	message, _ := s.settings.get(messageSetting)
	if _, err := s.writeChanges(ctx, message, s.releaseRowLocks); err != nil {
		if s.held != nil { // drop the buffered answer, so the client gets only the error
			s.out = slices.Delete(s.out, s.held.from, s.held.to)
		}
		return err
	}
	s.settings.commit()
	s.temporary.committed = s.temporary.now.Commit()
	return nil
}

// commitSoFar commits the changes of the session's [txBlock]. The block stays open, and continues with a new
// transaction.
func (s *session) commitSoFar(ctx context.Context, message string) (database.CommitResult, error) {
	b := &s.block
	s.startCursors()
	done, err := s.writeChanges(ctx, message, nil) // the block keeps the locks that it has asked for
	if err != nil || b.tx == nil {
		return done, err
	}
	for _, p := range s.portals {
		if p.next != nil && p.heldTx == nil {
			p.heldTx = b.tx.Retain()
		}
	}
	b.tx.Close()
	s.releaseLocks(&b.writeLocks, 0)
	b.tx, b.lockCalls, b.checksReads, b.isStranded = nil, 0, false, false
	return done, nil
}

// writeChanges commits the transaction of the session's [txBlock], if that transaction has begun. For queued,
// see database.CommitOptions.
func (s *session) writeChanges(ctx context.Context, message string, queued func()) (done database.CommitResult, err error) {
	b := &s.block
	if b.tx == nil {
		return done, nil
	}
	if b.tx.HasWork() {
		if err := s.beginCommit(); err != nil {
			return done, err
		}
	}
	opts := database.CommitOptions{
		Message: message, Claims: s.claims(), HoldsLocks: len(b.locks) > 0 || b.hasLockedRows, Queued: queued,
	}
	if s.held != nil { // otherwise the transaction cannot run again
		opts.Redo = s.rerun
	}
	if s.settings.readsCommitted() {
		opts.ReadsCommitted = true
	} else if err := s.lockWrittenRows(ctx); err != nil {
		return done, err
	}
	opts.AsOne = s.writesAsOne()
	opts.Serializable = b.checksReads || s.settings.modes().Isolation == "serializable"
	s.isCommitting = true
	done, err = b.tx.Commit(ctx, opts)
	s.isCommitting = false
	if err != nil {
		return done, err
	}
	s.holdCursors(b.tx)
	s.reportCommit(done)
	return done, nil
}

func (s *session) reportCommit(done database.CommitResult) {
	for _, g := range done.Grown {
		s.notice(levelNotice, errorf(codeDone, "", "column %s of %s is now of type %s instead of %s", g.Column, g.Table, g.To, g.From))
	}
	for _, e := range done.Exceptions {
		s.notice(levelNotice, errorf(codeDone, "", "column %s of %s stays %s, with these exceptions: %s", e.Column, e.Table, e.Type,
			shape.ExceptionWords(e, namedExceptions)))
	}
}

// writesAsOne reports whether the rows that the current block changes must merge together.
func (s *session) writesAsOne() bool {
	byRow, _ := s.settings.get(rowByRowSetting)
	return s.block.isExplicit || byRow != "on"
}

// rollback ends the session's SQL transaction block, and discards its uncommitted changes and settings.
func (s *session) rollback() {
	s.endPortals(false)
	if s.block.tx != nil {
		s.block.tx.Close()
	}
	s.releaseLocksSince(savepoint{})
	s.held = nil
	s.block = txBlock{}
	s.temporary.now = s.temporary.committed
	s.settings.rollback()
}

func (s *session) releaseLocksSince(p savepoint) {
	s.releaseLocks(&s.block.locks, p.locks)
	s.releaseLocks(&s.block.writeLocks, p.writeLocks)
}

// failBlock marks an explicit transaction as failed. Nothing since its last savepoint can be committed any
// more, so nobody has to wait for that.
func (s *session) failBlock() {
	var last savepoint
	if n := len(s.block.savepoints); n > 0 {
		last = s.block.savepoints[n-1]
	}
	s.releaseLocksSince(last)
	s.block.hasFailed = true
}

func (s *session) savepoint(name string) error {
	b := &s.block
	if !b.isExplicit {
		return errorf(codeNoTransaction, "run BEGIN first", "a savepoint needs a transaction")
	}
	if len(b.savepoints) == maxSavepoints {
		return errorf(codeLimit, "free some with RELEASE", "a transaction can have at most %d savepoints", maxSavepoints)
	}
	if len(name) > maxSavepointNameBytes {
		return errorf(codeLimit, "", "a savepoint's name can have at most %d bytes", maxSavepointNameBytes)
	}

	p := savepoint{name: name, settings: s.settings.settingValues, portals: s.portalsOpened}
	p.locks, p.writeLocks = len(b.locks), len(b.writeLocks)
	if b.tx != nil {
		p.at = b.tx.Save()
	}
	p.tables = s.temporary.now
	b.savepoints = append(b.savepoints, p)
	return nil
}

// findSavepoint returns the index of the last savepoint of a name.
func (b *txBlock) findSavepoint(name string) (int, error) {
	if !b.isExplicit {
		return 0, errorf(codeNoTransaction, "run BEGIN first", "a savepoint needs a transaction")
	}
	for i, p := range slices.Backward(b.savepoints) {
		if p.name == name {
			return i, nil
		}
	}
	return 0, errorf(codeNoSavepoint, "", "savepoint %.40q does not exist", name)
}

func (b *txBlock) release(name string) error {
	i, err := b.findSavepoint(name)
	if err != nil {
		return err
	}

	var last sqledit.Savepoint
	b.savepoints = b.savepoints[:i]
	if i > 0 {
		last = b.savepoints[i-1].at
	}
	if b.tx != nil {
		b.tx.Release(last)
	}
	return nil
}

func (s *session) rollbackTo(name string) error {
	b := &s.block
	i, err := b.findSavepoint(name)
	if err != nil {
		return err
	}

	b.savepoints, b.hasFailed = b.savepoints[:i+1], false
	s.releaseLocksSince(b.savepoints[i])
	s.settings.settingValues = b.savepoints[i].settings
	s.temporary.now = b.savepoints[i].tables
	for name, p := range s.portals {
		if p.number > b.savepoints[i].portals {
			s.closePortal(name)
		}
	}
	if b.tx != nil {
		b.tx.RollbackTo(b.savepoints[i].at)
	}
	return nil
}
