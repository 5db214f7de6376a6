package peer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc"
	"google.golang.org/grpc/status"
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
	stream pb.Chaincode_ConnectClient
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
	messages  chan *pb.ChaincodeMessage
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
	s.stream, err = pb.NewChaincodeClient(s.conn).Connect(s.ctx)
	if err != nil {
		return err
	}
	m, err := s.stream.Recv()
	if err != nil {
		return err
	}
	if m.Type != pb.ChaincodeMessage_REGISTER {
		return fmt.Errorf("its first message has type %d, and not REGISTER", m.Type)
	}

	s.send(&pb.ChaincodeMessage{Type: pb.ChaincodeMessage_REGISTERED})
	s.send(&pb.ChaincodeMessage{Type: pb.ChaincodeMessage_READY, Payload: encode(&pb.ChaincodeAdditionalParams{
		UseWriteBatch: true, MaxSizeWriteBatch: maxBatchKeys, UseGetMultipleKeys: true, MaxSizeGetMultipleKeys: maxBatchKeys,
	})})
	return nil
}

// receive reads the chaincode's messages until the stream ends, and hands each message to the running
// transaction ([run]) that it belongs to.
func (s *session) receive() {
	for {
		m, err := s.stream.Recv()
		if err != nil {
			s.stop(err)
			return
		}
		if isLast(m) {
			s.trace("complete %.8s %s", m.Txid, outcomeOf(m))
		}
		if !s.deliver(m) && !isLast(m) && m.Type != pb.ChaincodeMessage_KEEPALIVE {
			s.reply(m, nil, errors.New("the transaction has ended"))
		}
	}
}

// deliver passes a message to the run of its transaction, and reports whether the run received it.
func (s *session) deliver(m *pb.ChaincodeMessage) bool {
	find := s.running.Load
	if isLast(m) {
		find = s.running.LoadAndDelete
	}
	found, _ := find(m.Txid)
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

func (s *session) reply(request *pb.ChaincodeMessage, payload []byte, err error) {
	m := &pb.ChaincodeMessage{Type: pb.ChaincodeMessage_RESPONSE, Txid: request.Txid, ChannelId: request.ChannelId, Payload: payload}
	if err != nil {
		m.Type = pb.ChaincodeMessage_ERROR
		m.Payload = []byte(err.Error())
	}
	s.send(m)
}

// send sends a message to chaincode. It blocks while chaincode does not read, so a client's request calls it
// in a goroutine. It stops the session if sending takes too long, or if the stream fails.
func (s *session) send(m *pb.ChaincodeMessage) {
	s.sendMu.Lock()
	defer s.sendMu.Unlock()
	defer time.AfterFunc(maxRunTime, func() { s.stop(errors.New("it does not read its messages")) }).Stop()

	// io.EOF says only that the stream has ended. The method receive gets the error that says why.
	if err := s.stream.Send(m); err != nil && !errors.Is(err, io.EOF) {
		s.stop(err)
	}
}

// isLast reports whether m is the message with which chaincode ends a transaction.
func isLast(m *pb.ChaincodeMessage) bool {
	return m.Type == pb.ChaincodeMessage_COMPLETED || m.Type == pb.ChaincodeMessage_ERROR
}

// outcomeOf describes the last message of a transaction, without its result, which may be confidential.
func outcomeOf(last *pb.ChaincodeMessage) string {
	var response pb.Response
	if last.Type == pb.ChaincodeMessage_ERROR || unmarshal(last.Payload, &response) != nil {
		return "error"
	}
	return fmt.Sprint(response.Status)
}
