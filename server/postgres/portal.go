package postgres

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"

	"github.com/jackc/pgx/v5/pgproto3"

	"aergo/sql/pgtemp"
	"aergo/sql/pgtype"
)

// maxSuspended limits the partly read queries of a connection, each of which holds a query's memory.
const maxSuspended = 8

// valueBytes is the approximate memory overhead of a value, in addition to its content.
const valueBytes = 64

// portal is a statement with the values of its parameters. It lasts until its transaction ends.
type portal struct {
	*statement
	values  []pgtype.Value
	formats formats
	cursor

	temporary *pgtemp.Tables // as before its changes; nil until it runs

	number    uint64 // sequence number in the session, from 1
	heldBytes int    // memory of the statement and values
	isDone    bool
	// The row iterator of a query that has started and not finished; otherwise next is nil.
	next   func() ([]pgtype.Value, error, bool)
	stop   func()
	cancel context.CancelCauseFunc
}

func (s *session) portal(name string) (*portal, error) {
	if p := s.portals[name]; p != nil {
		return p, nil
	}
	return nil, errorf(codeNoCursor, "a cursor is closed when its transaction ends; run BEGIN first", "cursor %.40q does not exist", name)
}

func (s *session) openPortal(name string, p *portal) error {
	if name == "" {
		s.closePortal("")
	}
	if s.portals[name] != nil {
		return errorf(codeTwoCursors, "", "cursor %.40q already exists", name)
	}

	p.heldBytes = p.sizeBytes(name) + valuesBytes(p.values)
	size := p.heldBytes
	for _, other := range s.portals {
		size += other.heldBytes
	}
	if len(s.portals) >= maxPortals || size > maxStatementBytes {
		return errorf(codeLimit, "close some cursors", "a connection can have at most %d cursors, with %d MiB in total", maxPortals, maxStatementBytes>>20)
	}
	if err := s.reserveKept(p.heldBytes); err != nil {
		return err
	}
	s.portalsOpened++
	s.portals[name], p.number = p, s.portalsOpened
	return nil
}

// portalBytes estimates the memory of the session's portals, including the parse trees of started queries.
func (s *session) portalBytes() (n int) {
	for _, p := range s.portals {
		n += p.heldBytes
		if p.next != nil {
			n += p.treeBytes()
		}
	}
	return n
}

// treeBytes estimates the memory of a statement's parse tree while it runs. It returns 0 if that is too
// little to count.
func (st *statement) treeBytes() int {
	if st.tokens <= freeTokens {
		return 0
	}
	return min(tokenBytes*st.tokens, allKeptBytes/2)
}

func (s *session) closePortal(name string) {
	if p := s.portals[name]; p != nil {
		p.close()
		delete(s.portals, name)
	}
}

func (s *session) closePortals() {
	for name := range s.portals {
		s.closePortal(name)
	}
}

// close marks the portal as done, stops its query if it has started, and releases its held transaction.
func (p *portal) close() {
	p.isDone = true
	if p.next != nil {
		p.stop()
		p.cancel(nil)
		p.next = nil
	}
	if p.heldTx != nil {
		p.heldTx.Close()
		p.heldTx = nil
	}
}

func (p *portal) description() *pgproto3.RowDescription {
	fields := make([]pgproto3.FieldDescription, len(p.columns))
	for i, c := range p.columns {
		fields[i] = pgproto3.FieldDescription{
			Name: []byte(sanitize(c.Name)), DataTypeOID: uint32(c.Type), DataTypeSize: int16(c.Type.Info().Bytes),
			TypeModifier: int32(c.Mod), TableOID: uint32(c.Origin.OID), TableAttributeNumber: uint16(c.Origin.Number),
		}
		if p.formats.isBinary(i) {
			fields[i].Format = pgproto3.BinaryFormat
		}
	}
	return &pgproto3.RowDescription{Fields: fields}
}

// run runs a portal, and sends up to maxRows rows of a query; 0 means all. It returns the completion tag, or
// "" if there may be more rows.
func (s *session) run(p *portal, maxRows uint64) (tag string, err error) {
	if err := s.block.checkCommand(p.command); err != nil {
		return "", err
	}
	if p.isDone && p.verb != verbSelect {
		return "", errorf(codeNoCursor, "bind the statement again", "the portal has already run")
	}

	err = s.runCancelable(p.verb, func(ctx context.Context) (err error) {
		if p.command != nil {
			p.isDone = true
			tag, err = s.runCommand(ctx, p)
			return err
		}

		out := s.newRowEncoder(p)
		if p.verb != verbSelect {
			p.isDone = true
			tag, err = s.runChange(ctx, p, out.send)
		} else if err = s.fetch(ctx, p, maxRows, out.send); p.isDone {
			tag = verbSelect + " " + strconv.FormatUint(out.count, 10)
		}
		if err == nil && out.count == 0 {
			out.begin()
		}
		return err
	})
	return tag, err
}

// runChange runs a statement that is not a query, and calls fn with any rows that it returns.
func (s *session) runChange(ctx context.Context, p *portal, fn rowFunc) (tag string, err error) {
	var count uint64
	err = s.withTokens(ctx, p.tokens, func() (err error) {
		count, err = s.runSQL(ctx, p, fn)
		return err
	})
	switch p.verb {
	case "INSERT":
		return fmt.Sprintf("INSERT 0 %d", count), err
	case verbCreateAs:
		return fmt.Sprintf("SELECT %d", count), err
	case "UPDATE", "DELETE":
		return fmt.Sprintf("%s %d", p.verb, count), err
	}
	return p.verb, err
}

// fetch calls fn with the next rows of a query, up to maxRows of them; 0 means all. It marks the portal as
// done at the end of the rows.
func (s *session) fetch(ctx context.Context, p *portal, maxRows uint64, fn rowFunc) error {
	if p.isDone {
		return nil
	}
	if p.next != nil && s.block.tx != nil { // the query has begun in an earlier message
		if err := s.block.tx.MayRead(ctx); err != nil {
			return err
		}
	}
	return s.withTokens(ctx, p.tokens, func() error { return s.fetchRows(ctx, p, maxRows, fn) })
}

func (s *session) fetchRows(ctx context.Context, p *portal, maxRows uint64, fn rowFunc) error {
	if p.next == nil && maxRows == 0 {
		p.isDone = true
		_, err := s.runSQL(ctx, p, fn)
		return err
	}
	if p.next == nil && p.changes {
		if err := s.runToBuffer(ctx, p); err != nil {
			return err
		}
	}
	if p.next == nil {
		if err := s.start(p); err != nil {
			return err
		}
	}

	cancel := p.cancel
	defer context.AfterFunc(ctx, func() { cancel(context.Cause(ctx)) })()
	for n := uint64(0); maxRows == 0 || n < maxRows; n++ {
		values, err, more := p.next()
		if more && err == nil {
			err = fn(values)
		}
		if !more || err != nil {
			p.close()
			return err
		}
	}
	return nil
}

// runToBuffer runs a portal's query to its end, and keeps the rows to be fetched. The changes inside a WITH
// must happen even if the client never asks for the last row.
func (s *session) runToBuffer(ctx context.Context, p *portal) error {
	var rows [][]pgtype.Value
	_, err := s.runSQL(ctx, p, func(values []pgtype.Value) error {
		rows = append(rows, slices.Clone(values))
		p.heldBytes += valueBytes + valuesBytes(values)
		return s.reserveKept(0)
	})
	if err != nil {
		p.close()
		return err
	}

	p.stop, p.cancel = func() {}, func(error) {}
	p.next = func() (row []pgtype.Value, _ error, ok bool) {
		if len(rows) == 0 {
			return nil, nil, false
		}
		row, rows = rows[0], rows[1:]
		return row, nil, true
	}
	return nil
}

// errEnough stops a query whose remaining rows are not wanted.
var errEnough = errors.New("enough rows")

// start starts a portal's query as an iterator, so that it can be suspended between rows.
func (s *session) start(p *portal) error {
	suspended := 0
	for _, other := range s.portals {
		if other.next != nil {
			suspended++
		}
	}
	if suspended >= maxSuspended {
		return errorf(codeLimit, "read one to its end, or close it", "a connection can read at most %d cursors at a time", maxSuspended)
	}
	if err := s.reserveKept(p.treeBytes()); err != nil {
		return err
	}

	ctx, cancel := context.WithCancelCause(s.ctx)
	p.cancel = cancel
	p.next, p.stop = iter.Pull2(func(yield func([]pgtype.Value, error) bool) {
		_, err := s.runSQL(ctx, p, func(values []pgtype.Value) error {
			if !yield(values, nil) {
				return errEnough
			}
			return nil
		})
		if err != nil && !errors.Is(err, errEnough) {
			yield(nil, err)
		}
	})
	return nil
}
