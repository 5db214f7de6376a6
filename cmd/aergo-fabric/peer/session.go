package peer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"

	"aergo/cmd/aergo-fabric/wire"
)

// maxBatchKeys bounds the keys in a batch of writes or reads. With values of maxValueBytes, such a batch
// still fits into maxMessageBytes.
const maxBatchKeys = 500

// session is a connection to chaincode. It starts, takes transactions, and stops exactly once, whether the
// peer ends or the chaincode fails.
//
// The peer never sends KEEPALIVE, which is optional, because the shim for Node.js exits when it receives one.
type session struct {
	conn   *grpc.ClientConn
	stream grpc.ClientStream
	ctx    context.Context // ends when the session stops
	cancel context.CancelCauseFunc

	tracing sync.Mutex // held while an event is reported, and while ctx is cancelled
	report  func(event string)

	sendMu sync.Mutex
	// running maps the ID of each transaction that chaincode is executing to its *run, until chaincode has
	// completed the transaction. The entry stays even if the peer has abandoned the transaction. Otherwise
	// the transaction's late writes would count for a new proposal with the same ID.
	running sync.Map
}

// run is a transaction that chaincode is working on.
type run struct {
	messages  chan wire.Message
	abandoned <-chan struct{}
}

func newSession(conn *grpc.ClientConn, report func(event string)) *session {
	s := &session{conn: conn, report: report}
	s.ctx, s.cancel = context.WithCancelCause(context.Background())
	s.trace("start")
	return s
}

// trace reports an event, unless the session has stopped.
func (s *session) trace(format string, args ...any) {
	s.tracing.Lock()
	defer s.tracing.Unlock()
	if s.ctx.Err() == nil {
		s.report(fmt.Sprintf(format, args...))
	}
}

// stop closes the connection, and fails the running transactions. Calls after the first do nothing.
func (s *session) stop(cause error) {
	s.tracing.Lock()
	defer s.tracing.Unlock()
	if s.ctx.Err() == nil {
		s.report(fmt.Sprintf("stop %q", status.Convert(cause).Message()))
		s.cancel(cause)
		_ = s.conn.Close()
	}
}

// register opens the stream, and waits for chaincode to introduce itself.
func (s *session) register() (err error) {
	s.stream, err = s.conn.NewStream(s.ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, "/protos.Chaincode/Connect")
	if err != nil {
		return err
	}
	var m wire.Message
	if err := s.stream.RecvMsg(&m); err != nil {
		return err
	}
	if m.Type != wire.Register {
		return fmt.Errorf("its first message has type %d, and not REGISTER", m.Type)
	}

	s.send(wire.Message{Type: wire.Registered})
	s.send(wire.Message{Type: wire.Ready, Payload: wire.Marshal(wire.Capabilities{
		HasWriteBatch: true, MaxWriteBatch: maxBatchKeys, HasGetMultiple: true, MaxGetMultiple: maxBatchKeys,
	})})
	return nil
}

// receive reads the chaincode's messages until the stream ends, and hands each message to the running
// transaction ([run]) that it belongs to.
func (s *session) receive() {
	for {
		var m wire.Message
		if err := s.stream.RecvMsg(&m); err != nil {
			s.stop(err)
			return
		}
		if isLast(m) {
			s.trace("complete %.8s %s", m.TxID, outcomeOf(m))
		}
		if !s.deliver(m) && !isLast(m) && m.Type != wire.KeepAlive {
			s.reply(m, nil, errors.New("the transaction has ended"))
		}
	}
}

// deliver passes a message to the run of its transaction, and reports whether the run received it.
func (s *session) deliver(m wire.Message) bool {
	find := s.running.Load
	if isLast(m) {
		find = s.running.LoadAndDelete
	}
	found, _ := find(m.TxID)
	r, ok := found.(*run)
	if !ok {
		return false
	}

	select {
	case r.messages <- m:
		return true
	case <-r.abandoned:
		return false
	}
}

func (s *session) reply(request wire.Message, payload []byte, err error) {
	m := wire.Message{Type: wire.Reply, TxID: request.TxID, Channel: request.Channel, Payload: payload}
	if err != nil {
		m.Type = wire.Error
		m.Payload = []byte(err.Error())
	}
	s.send(m)
}

// send sends a message to chaincode. It blocks while chaincode does not read, so a client's request calls it
// in a goroutine. It stops the session if sending takes too long, or if the stream fails.
func (s *session) send(m wire.Message) {
	s.sendMu.Lock()
	defer s.sendMu.Unlock()
	defer time.AfterFunc(maxRunTime, func() { s.stop(errors.New("it does not read its messages")) }).Stop()

	// io.EOF says only that the stream has ended. The method receive gets the error that says why.
	if err := s.stream.SendMsg(m); err != nil && !errors.Is(err, io.EOF) {
		s.stop(err)
	}
}

// isLast reports whether m is the message with which chaincode ends a transaction.
func isLast(m wire.Message) bool { return m.Type == wire.Completed || m.Type == wire.Error }

// outcomeOf describes the last message of a transaction, without its result, which may be confidential.
func outcomeOf(last wire.Message) string {
	var response wire.Response
	if last.Type == wire.Error || wire.Unmarshal(last.Payload, &response) != nil {
		return "error"
	}
	return fmt.Sprint(response.Status)
}
