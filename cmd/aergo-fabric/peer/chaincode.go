package peer

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"
)

// maxRunTime bounds one run of chaincode, as Fabric does by default.
const maxRunTime = 30 * time.Second

// chaincode is the client of one chaincode service. All transactions share one session, which is opened on
// first use and reopened after a failure.
type chaincode struct {
	name, address string
	security      credentials.TransportCredentials
	trace         func(line string) // may be nil

	startMu sync.Mutex
	session *session
}

// invoke runs the chaincode for prop, a Fabric transaction proposal. sim answers the requests that the
// chaincode makes meanwhile. It returns the chaincode's final message.
func (c *chaincode) invoke(ctx context.Context, prop *proposal, sim *simulation) (*pb.ChaincodeMessage, error) {
	ctx, cancel := context.WithTimeout(ctx, maxRunTime)
	defer cancel()
	s, err := c.start(ctx)
	if err != nil {
		return nil, c.unavailable(err)
	}

	id := prop.id
	r := &run{messages: make(chan *pb.ChaincodeMessage), abandoned: ctx.Done()}
	if _, isRunning := s.running.LoadOrStore(id, r); isRunning {
		return nil, status.Errorf(codes.AlreadyExists, "transaction %s is already running", id)
	}
	s.trace("invoke %.8s %.80q", id, prop.args[0])
	go s.send(&pb.ChaincodeMessage{
		Type: pb.ChaincodeMessage_TRANSACTION, Txid: id, ChannelId: prop.channel, Proposal: prop.signed,
		Payload: encode(&pb.ChaincodeInput{Args: prop.args}),
	})

	for {
		select {
		case <-ctx.Done():
			return nil, status.Errorf(status.FromContextError(ctx.Err()).Code(), "chaincode %s has not answered in time", c.name)
		case <-s.ctx.Done():
			return nil, c.unavailable(context.Cause(s.ctx))
		case m := <-r.messages:
			if isLast(m) {
				return m, nil
			}
			payload, err := sim.answer(ctx, m)
			go s.reply(m, payload, err)
		}
	}
}

func (c *chaincode) unavailable(err error) error {
	return status.Errorf(codes.Unavailable, "chaincode %s at %s is unavailable: %s", c.name, c.address, status.Convert(err).Message())
}

// start returns the open session, or else opens one. The session outlives ctx.
func (c *chaincode) start(ctx context.Context) (*session, error) {
	c.startMu.Lock()
	defer c.startMu.Unlock()
	if c.session != nil && c.session.ctx.Err() == nil {
		return c.session, nil
	}

	// Use a new connection. A failed one would back off before its next attempt, and so miss that the service
	// is back.
	conn, err := dial(c.address, c.security)
	if err != nil {
		return nil, err
	}
	s := newSession(conn, func(event string) {
		if c.trace != nil {
			c.trace(fmt.Sprintf("%s: %s", c.name, event))
		}
	})
	defer context.AfterFunc(ctx, func() { s.stop(ctx.Err()) })()
	if err := s.register(); err != nil {
		s.stop(err)
		return nil, err
	}

	c.session = s
	go s.receive()
	return s, nil
}

// stop ends the open session, if there is one.
func (c *chaincode) stop() {
	c.startMu.Lock()
	defer c.startMu.Unlock()
	if c.session != nil {
		c.session.stop(errors.New("the peer is stopping"))
	}
}
