package peer_test

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"google.golang.org/grpc"

	"aergo/cmd/aergo-fabric/wire"
)

// This file is a small shim for chaincode in Go, written from Fabric's protocol definitions. It is strict: it
// ends the stream at a message that is out of order, or that names no waiting channel and transaction. It
// uses the batches that the peer offers, which the shim for Node.js does not.

func newChaincodeServer(connect func(grpc.ServerStream) error, options ...grpc.ServerOption) *grpc.Server {
	server := grpc.NewServer(append(options, grpc.ForceServerCodec(wire.Codec{}))...)
	server.RegisterService(&grpc.ServiceDesc{ServiceName: "protos.Chaincode", Streams: []grpc.StreamDesc{{
		StreamName: "Connect", ServerStreams: true, ClientStreams: true,
		Handler: func(_ any, stream grpc.ServerStream) error { return connect(stream) },
	}}}, nil)
	return server
}

// serveStream runs a chaincode service in this process until the test ends, and returns its address.
func serveStream(t *testing.T, connect func(grpc.ServerStream) error, options ...grpc.ServerOption) string {
	listener := listen(t)
	server := newChaincodeServer(connect, options...)
	go server.Serve(listener)
	t.Cleanup(server.Stop)
	return listener.Addr().String()
}

// startChaincode starts the test chaincode in this process, and returns its address.
func startChaincode(t *testing.T, name string) string { return serveStream(t, shim{name}.connect) }

// serveChaincode is the main function of the test chaincode's process.
func serveChaincode(name, address string) error {
	listener, err := net.Listen("unix", strings.TrimPrefix(address, "unix:"))
	if err != nil {
		return err
	}
	fmt.Println("listening")
	return newChaincodeServer(shim{name}.connect).Serve(listener)
}

// register introduces chaincode to the peer, and returns the peer's capabilities.
func register(stream grpc.ServerStream, name string) (wire.Capabilities, error) {
	stream.SendMsg(wire.Message{Type: wire.Register, Payload: wire.Marshal(wire.ChaincodeID{Name: name})})
	var registered, ready wire.Message
	if err := cmp.Or(stream.RecvMsg(&registered), stream.RecvMsg(&ready)); err != nil {
		return wire.Capabilities{}, err
	}
	if registered.Type != wire.Registered || ready.Type != wire.Ready {
		return wire.Capabilities{}, fmt.Errorf("the peer begins with the types %d and %d", registered.Type, ready.Type)
	}
	return parse[wire.Capabilities](ready.Payload), nil
}

type shim struct{ name string }

func (s shim) connect(stream grpc.ServerStream) error {
	capabilities, err := register(stream, s.name)
	if err != nil {
		return err
	}
	var sending sync.Mutex
	send := func(m wire.Message) {
		sending.Lock()
		defer sending.Unlock()
		stream.SendMsg(m)
	}
	send(wire.Message{Type: wire.KeepAlive}) // which has no reply

	stubs := map[string]*stub{}
	for {
		var m wire.Message
		if err := stream.RecvMsg(&m); err != nil {
			return err
		}
		id := m.Channel + "/" + m.TxID
		switch {
		case m.Type == wire.Invoke:
			stubs[id] = &stub{service: s.name, peer: capabilities, invocation: m, send: send, replies: make(chan wire.Message, 1)}
			go stubs[id].run()
		case (m.Type == wire.Reply || m.Type == wire.Error) && stubs[id] != nil:
			stubs[id].replies <- m
		default:
			return fmt.Errorf("unexpected message of type %d for %s", m.Type, id)
		}
	}
}

// stub is the chaincode's side of one running transaction.
type stub struct {
	service    string
	peer       wire.Capabilities
	invocation wire.Message
	send       func(wire.Message)
	replies    chan wire.Message
	event      *wire.Event
	isBatching bool
	batch      []wire.Write
}

// parse decodes a message from the peer, and panics if it is malformed.
func parse[Message any](data []byte) (m Message) {
	if err := wire.Unmarshal(data, &m); err != nil {
		panic(err)
	}
	return m
}

func (s *stub) run() {
	result, err := s.invoke(parse[wire.Input](s.invocation.Payload).Args)
	if err == nil {
		err = s.flush()
	}
	response := wire.Response{Status: wire.StatusOK, Payload: []byte(result)}
	if err != nil {
		response = wire.Response{Status: wire.StatusError, Message: err.Error()}
	}
	s.send(s.message(wire.Completed, response, s.event))
}

func (s *stub) message(kind wire.MessageType, payload any, event *wire.Event) wire.Message {
	return wire.Message{Type: kind, Channel: s.invocation.Channel, TxID: s.invocation.TxID, Payload: wire.Marshal(payload), Event: event}
}

func (s *stub) request(kind wire.MessageType, request any) (string, error) {
	s.send(s.message(kind, request, nil))
	reply := <-s.replies
	if reply.Type == wire.Error {
		return "", errors.New(string(reply.Payload))
	}
	return string(reply.Payload), nil
}

func (s *stub) write(w wire.Write) (err error) {
	switch {
	case s.isBatching:
		s.batch = append(s.batch, w)
	case w.Type == wire.PutState:
		_, err = s.request(w.Type, wire.Write{Key: w.Key, Value: w.Value, Collection: w.Collection})
	default:
		_, err = s.request(w.Type, wire.KeyRequest{Key: w.Key, Collection: w.Collection})
	}
	return err
}

func (s *stub) flush() error {
	for writes := range slices.Chunk(s.batch, int(s.peer.MaxWriteBatch)) {
		if _, err := s.request(wire.WriteBatch, wire.BatchRequest{Writes: writes}); err != nil {
			return err
		}
	}
	return nil
}

func (s *stub) getMultiple(all []string) (values []string, err error) {
	if !s.peer.HasWriteBatch || !s.peer.HasGetMultiple {
		return nil, errors.New("the peer offers no batches")
	}
	for keys := range slices.Chunk(all, int(s.peer.MaxGetMultiple)) {
		reply, err := s.request(wire.GetMultiple, wire.KeysRequest{Keys: keys})
		if err != nil {
			return nil, err
		}
		for _, data := range parse[wire.KeysResponse]([]byte(reply)).Values {
			values = append(values, string(data))
		}
	}
	return values, nil
}

// list reads an iterator to its end, and closes it. The page is that of the first reply.
func (s *stub) list(kind wire.MessageType, request any, format func([]byte) string) (string, *wire.Page, error) {
	reply, err := s.request(kind, request)
	first := parse[wire.QueryResponse]([]byte(reply))

	var results []string
	for r := first; err == nil; r = parse[wire.QueryResponse]([]byte(reply)) {
		for _, result := range r.Results {
			results = append(results, format(result.Data))
		}
		if !r.HasMore {
			_, err = s.request(wire.QueryClose, wire.IteratorRequest{ID: r.ID})
			break
		}
		reply, err = s.request(wire.QueryNext, wire.IteratorRequest{ID: r.ID})
	}
	return strings.Join(results, " "), first.Page, err
}
