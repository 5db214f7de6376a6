package postgres

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"aergo/ops/index"
	"aergo/server/postgres/command"
	"aergo/server/postgres/database"
	"aergo/server/postgres/locks"
	"aergo/sql/pgcatalog"
	"aergo/sql/pgparse"
)

// session is the state of one connection. All its methods except interrupt run on the connection's goroutine.
type session struct {
	ctx    context.Context
	server *Server
	id     uint32
	secret [4]byte

	conn     net.Conn
	in       *pgproto3.Backend
	out      []byte // encoded messages that have not been sent
	readErr  error
	writeErr error

	received     pgproto3.FrontendMessage // the last message received
	messageBytes int                      // taken from memoryLimits.messages
	keptBytes    int                      // taken from memoryLimits.kept
	work         workReservation          // taken from memoryLimits.work

	dbName    string // as the client wrote it
	password  string
	loginName string // likewise
	db        *database.Database
	catalog   *pgcatalog.Catalog
	indexes   index.Finder
	settings  settings
	block     txBlock
	temporary temporaryTables
	activity  activity
	locks     []locks.Request // advisory locks that outlast transactions
	held      *heldAnswer     // nil if all of out may be sent

	isCommitting bool // other sessions may be waiting for this one
	owesAnswer   bool // see beginCommit

	statements     map[string]*statement
	statementBytes int
	portals        map[string]*portal
	portalsOpened  uint64 // number of portals opened so far
	skipping       bool   // an extended query has failed, and Sync has not come yet

	running atomic.Pointer[context.CancelCauseFunc] // cancels the current operation; nil if there is none
	workCtx context.Context                         // context of the current operation
}

func newSession(ctx context.Context, v *Server, conn net.Conn) *session {
	return &session{ctx: ctx, workCtx: ctx, server: v, conn: conn, statements: map[string]*statement{}, portals: map[string]*portal{}}
}

// newCatalog returns the session's pg_catalog and information_schema.
func (s *session) newCatalog() *pgcatalog.Catalog {
	return pgcatalog.New(pgcatalog.Session{
		User: s.db.User, Login: s.loginName, Database: s.dbName, PID: s.id, ReadOnly: s.settings.isReadOnly, Databases: s.db.Others,
		Setting: s.settings.get, Settings: s.settings.all, Activities: s.listActivities,
		SetSetting: func(name, value string, local bool) error {
			return s.set(command.Set{Name: strings.ToLower(name), Value: value, IsLocal: local})
		},
		Notice: func(message string) { s.notice(levelNotice, errorf(codeDone, "", "%s", message)) },
		MayWrite: func(ctx context.Context) error {
			tx, err := s.transaction()
			if err != nil {
				return err
			}
			if s.settings.wantsReadOnly() {
				return errReadOnlyTransaction()
			}
			return tx.MayWrite(ctx)
		},
	})
}

// serveMessages handles messages until the client disconnects, an I/O error occurs, or the session is
// canceled.
func (s *session) serveMessages(end context.CancelCauseFunc) error {
	s.in = pgproto3.NewBackend(s.newInboundReader(end), nil)
	s.in.SetMaxBodyLen(maxMessageBytes)
	_ = s.sendReady() // a failure is recorded in writeErr

	for s.readErr == nil && s.writeErr == nil {
		msg, err := s.receive()
		if _, leaves := msg.(*pgproto3.Terminate); leaves || err != nil {
			break
		}
		s.handle(msg)
		_ = s.reserveKept(0) // only releases memory, so it cannot fail
		if s.ctx.Err() != nil {
			return context.Cause(s.ctx)
		}
		_ = s.flushIfFull()
	}

	if errors.Is(s.readErr, io.ErrUnexpectedEOF) {
		return nil
	}
	return s.readErr
}

func (s *session) handle(msg pgproto3.FrontendMessage) {
	if _, isSync := msg.(*pgproto3.Sync); s.skipping && !isSync {
		return
	}

	s.block.readChecked = false // check the rights again for each message
	s.block.isCurrent = false

	var err error
	switch msg := msg.(type) {
	case *pgproto3.Query:
		s.fail(s.query(msg.String))
		_ = s.sendReady()
	case *pgproto3.Sync:
		s.skipping = false
		s.fail(s.endImplicit())
		_ = s.sendReady()
	case *pgproto3.Flush:
		_ = s.flush()
	case *pgproto3.Parse:
		err = s.parse(msg)
	case *pgproto3.Bind:
		err = s.bind(msg)
	case *pgproto3.Describe:
		err = s.describe(msg)
	case *pgproto3.Execute:
		err = s.execute(msg)
	case *pgproto3.Close:
		s.closeObject(msg)
	case *pgproto3.FunctionCall:
		s.fail(errorf(codeUnsupported, "store large objects in bytea columns", "aergo does not support function calls by OID"))
		_ = s.sendReady()
	case *pgproto3.CopyData, *pgproto3.CopyDone, *pgproto3.CopyFail: // ignore the rest of a failed COPY
	default:
		s.readErr = protocolViolation(fmt.Errorf("a %T is not expected here", msg))
	}

	if err != nil {
		s.fail(err)
		s.skipping = true
		_ = s.flush()
	}
}

// query runs a script of the simple protocol. Outside of BEGIN and COMMIT all of it is one transaction.
func (s *session) query(script string) error {
	s.closePortal("")
	s.deallocate("")
	if err := pgparse.CheckEncoding(script); err != nil {
		return err
	}
	sql, at := command.Cut(script, 0)
	if sql == "" {
		s.send(&pgproto3.EmptyQueryResponse{})
	}

	for isFirst := true; sql != ""; isFirst = false {
		next, nextAt := command.Cut(script, at+len(sql))
		if isFirst && (next != "" || s.block.hasFailed) {
			if err := s.checkScript(script); err != nil {
				return err
			}
		}
		var tag string
		err := s.runSimple(sql, &tag)
		if err == nil && next == "" {
			err = s.endImplicit()
		}
		s.held = nil
		if err != nil {
			return shiftPosition(err, script[:at])
		}
		s.send(&pgproto3.CommandComplete{CommandTag: []byte(tag)})
		if err := s.flushIfFull(); err != nil {
			return err
		}
		sql, at = next, nextAt
	}
	return nil
}

// runSimple runs a statement without parameters, and sends the row description followed by the rows as text.
// It stores the completion tag in *tag, which a commit overwrites if it runs the statement again.
func (s *session) runSimple(sql string, tag *string) error {
	st, err := s.prepare(&statement{sql: sql, isSimple: true}, nil)
	if err != nil {
		return err
	}
	if len(st.params) > 0 {
		return errorf(codeNoParameter, `send the values separately from the statement; psql has \bind`, "parameter $1 has no value")
	}

	p := &portal{statement: st}
	defer p.close()
	if st.columns != nil {
		s.send(p.description())
	}
	return s.runPortal(p, func() (err error) {
		*tag, err = s.run(p, 0)
		return err
	})
}

// runCancelable runs fn with a context that ends when the client cancels or the statement times out, and
// reports the outcome.
func (s *session) runCancelable(verb string, fn func(ctx context.Context) error) error {
	ctx, cancel := context.WithCancelCause(s.ctx)
	defer cancel(nil)
	defer s.running.Store(s.running.Swap(&cancel))
	outer := s.workCtx
	s.workCtx = ctx
	defer func() { s.workCtx = outer }()

	timeout := s.settings.duration("statement_timeout")
	if timeout == 0 || s.db.MaxTime > 0 && s.db.MaxTime < timeout {
		timeout = s.db.MaxTime
	}
	if timeout > 0 {
		errTimeout := errorf(codeCanceled, "query less data; SHOW statement_timeout shows your own limit", "the statement took more than %v", timeout)
		defer time.AfterFunc(timeout, func() { cancel(errTimeout) }).Stop()
	}

	began := time.Now()
	err := fn(ctx)
	if errors.Is(err, context.Canceled) && ctx.Err() != nil && !errors.Is(err, database.ErrUnknown) {
		err = context.Cause(ctx)
	}
	if verb != verbPrepare || err != nil {
		s.report(verb, began, err)
	}
	return err
}

// interrupt cancels the current operation, if there is one. It is safe for concurrent use.
func (s *session) interrupt() {
	if cancel := s.running.Load(); cancel != nil {
		(*cancel)(errorf(codeCanceled, "", "canceling statement due to user request")) // drivers look for these words
	}
}

func (s *session) report(verb string, began time.Time, err error) {
	r := Report{Client: s.conn.RemoteAddr().String(), Database: s.dbName, Password: s.password, Verb: verb, Err: err}
	r.Elapsed = time.Since(began)
	if s.db != nil {
		r.User = s.db.User
	}
	if err != nil {
		r.Code = codeOf(s.ctx, err)
	}
	s.server.opts.Report(r)
}

// sendReady sends the changed settings, and then ReadyForQuery.
func (s *session) sendReady() error {
	for name, value := range s.settings.unreported() {
		s.send(&pgproto3.ParameterStatus{Name: name, Value: value})
	}

	status, state := byte('I'), "idle"
	if s.block.hasFailed {
		status, state = 'E', "idle in transaction (aborted)"
	} else if s.block.isExplicit {
		status, state = 'T', "idle in transaction"
	}
	s.showState(state, "")
	s.send(&pgproto3.ReadyForQuery{TxStatus: status})
	defer s.endCommit()
	return s.flush()
}

// close rolls back the open transaction, and releases the session's portals, locks and memory.
func (s *session) close() {
	defer s.endCommit()
	defer s.releaseMemory()
	s.rollback()
	s.closePortals()
	s.releaseLocks(&s.locks, 0)
	s.indexes.Close()
	s.db.Close()
}
