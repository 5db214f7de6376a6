package peer

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"aergo/cmd/aergo-fabric/wire"
)

// maxRunTime bounds one run of chaincode, as Fabric does by default.
const maxRunTime = 30 * time.Second

// chaincode is the service of one chaincode. All transactions share one session, which starts at the first
// use, and again after it has failed.
type chaincode struct {
	name string
	conn *grpc.ClientConn

	starting sync.Mutex
	session  *session
}

// session is a stream on which chaincode has registered.
type session struct {
	stream grpc.ClientStream
	ctx    context.Context // ends with the stream
	stop   context.CancelCauseFunc

	sending sync.Mutex
	// running has a *run for each transaction id, until chaincode has completed the transaction. An abandoned
	// run keeps its id, or else its late writes would count for a new proposal with the same id.
	running sync.Map
}

// run is a transaction that chaincode is working on.
type run struct {
	messages  chan wire.Message
	abandoned <-chan struct{}
}

// invoke runs a proposal, lets a simulation answer chaincode's requests, and returns the last message.
func (c *chaincode) invoke(ctx context.Context, prop *proposal, sim *simulation) (wire.Message, error) {
	ctx, cancel := context.WithTimeout(ctx, maxRunTime)
	defer cancel()
	s, err := c.start(ctx)
	if err != nil {
		return wire.Message{}, c.unavailable(err)
	}

	id := prop.header.Channel.TxID
	r := &run{messages: make(chan wire.Message), abandoned: ctx.Done()}
	if _, isRunning := s.running.LoadOrStore(id, r); isRunning {
		return wire.Message{}, status.Errorf(codes.AlreadyExists, "transaction %s is already running", id)
	}
	s.send(wire.Message{
		Type: wire.Invoke, TxID: id, Channel: prop.header.Channel.Channel, Payload: wire.Marshal(prop.input), Proposal: &prop.signed,
	})

	for {
		select {
		case <-ctx.Done():
			return wire.Message{}, status.Errorf(status.FromContextError(ctx.Err()).Code(), "chaincode %s has not answered in time", c.name)
		case <-s.ctx.Done():
			return wire.Message{}, c.unavailable(context.Cause(s.ctx))
		case m := <-r.messages:
			if isLast(m) {
				return m, nil
			}
			payload, err := sim.answer(ctx, m)
			s.reply(m, payload, err)
		}
	}
}

func (c *chaincode) unavailable(err error) error {
	return status.Errorf(codes.Unavailable, "chaincode %s at %s is unavailable: %s", c.name, c.conn.Target(), status.Convert(err).Message())
}

// start returns the open session, or else opens one. The session outlives ctx.
func (c *chaincode) start(ctx context.Context) (*session, error) {
	c.starting.Lock()
	defer c.starting.Unlock()
	if c.session != nil && c.session.ctx.Err() == nil {
		return c.session, nil
	}

	s := new(session)
	s.ctx, s.stop = context.WithCancelCause(context.Background())
	defer context.AfterFunc(ctx, func() { s.stop(ctx.Err()) })()
	if err := s.register(c.conn); err != nil {
		s.stop(err)
		return nil, err
	}
	c.session = s
	go s.receive()
	return s, nil
}

func (s *session) register(conn *grpc.ClientConn) (err error) {
	s.stream, err = conn.NewStream(s.ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, "/protos.Chaincode/Connect")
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
	s.send(wire.Message{Type: wire.Ready})
	return nil
}

// receive hands each message to its run, until the stream ends.
func (s *session) receive() {
	for {
		var m wire.Message
		if err := s.stream.RecvMsg(&m); err != nil {
			s.stop(err)
			return
		}
		if !s.deliver(m) && !isLast(m) && m.Type != wire.KeepAlive {
			s.reply(m, nil, errors.New("the transaction has ended"))
		}
	}
}

// deliver reports whether a run has taken a message.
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

// send ends the session if the stream fails.
func (s *session) send(m wire.Message) {
	s.sending.Lock()
	defer s.sending.Unlock()
	if err := s.stream.SendMsg(m); err != nil {
		s.stop(err)
	}
}

// isLast reports whether chaincode ends a transaction with a message.
func isLast(m wire.Message) bool { return m.Type == wire.Completed || m.Type == wire.Error }
