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

	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
)

// This file is a small shim for chaincode in Go, written from Fabric's protocol definitions. It is strict: it
// ends the stream at a message that is out of order, or that names no waiting channel and transaction. It
// uses the batches that the peer offers, which the shim for Node.js does not.

func newChaincodeServer(connect func(grpc.ServerStream) error, options ...grpc.ServerOption) *grpc.Server {
	server := grpc.NewServer(options...)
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
func register(stream grpc.ServerStream, name string) (*pb.ChaincodeAdditionalParams, error) {
	stream.SendMsg(&pb.ChaincodeMessage{Type: pb.ChaincodeMessage_REGISTER, Payload: encode(&pb.ChaincodeID{Name: name})})
	var registered, ready pb.ChaincodeMessage
	if err := cmp.Or(stream.RecvMsg(&registered), stream.RecvMsg(&ready)); err != nil {
		return nil, err
	}
	if registered.Type != pb.ChaincodeMessage_REGISTERED || ready.Type != pb.ChaincodeMessage_READY {
		return nil, fmt.Errorf("the peer begins with the types %d and %d", registered.Type, ready.Type)
	}
	return parse[pb.ChaincodeAdditionalParams](ready.Payload), nil
}

type shim struct{ name string }

func (s shim) connect(stream grpc.ServerStream) error {
	capabilities, err := register(stream, s.name)
	if err != nil {
		return err
	}
	var sending sync.Mutex
	send := func(m *pb.ChaincodeMessage) {
		sending.Lock()
		defer sending.Unlock()
		stream.SendMsg(m)
	}
	send(&pb.ChaincodeMessage{Type: pb.ChaincodeMessage_KEEPALIVE}) // which has no reply

	stubs := map[string]*stub{}
	for {
		m := &pb.ChaincodeMessage{}
		if err := stream.RecvMsg(m); err != nil {
			return err
		}
		id := m.ChannelId + "/" + m.Txid
		switch {
		case m.Type == pb.ChaincodeMessage_TRANSACTION:
			stubs[id] = &stub{
				service: s.name, peer: capabilities, invocation: m, send: send, replies: make(chan *pb.ChaincodeMessage, 1),
			}
			go stubs[id].run()
		case (m.Type == pb.ChaincodeMessage_RESPONSE || m.Type == pb.ChaincodeMessage_ERROR) && stubs[id] != nil:
			stubs[id].replies <- m
		default:
			return fmt.Errorf("unexpected message of type %d for %s", m.Type, id)
		}
	}
}

// stub is the chaincode's side of one running transaction.
type stub struct {
	service    string
	peer       *pb.ChaincodeAdditionalParams
	invocation *pb.ChaincodeMessage
	send       func(*pb.ChaincodeMessage)
	replies    chan *pb.ChaincodeMessage
	event      *pb.ChaincodeEvent
	isBatching bool
	batch      []*pb.WriteRecord
}

func (s *stub) run() {
	result, err := s.invoke(parse[pb.ChaincodeInput](s.invocation.Payload).Args)
	if err == nil {
		err = s.flush()
	}
	response := &pb.Response{Status: 200, Payload: []byte(result)}
	if err != nil {
		response = &pb.Response{Status: 500, Message: err.Error()}
	}
	s.send(s.message(pb.ChaincodeMessage_COMPLETED, response, s.event))
}

func (s *stub) message(kind pb.ChaincodeMessage_Type, payload proto.Message, event *pb.ChaincodeEvent) *pb.ChaincodeMessage {
	return &pb.ChaincodeMessage{
		Type: kind, ChannelId: s.invocation.ChannelId, Txid: s.invocation.Txid, Payload: encode(payload), ChaincodeEvent: event,
	}
}

func (s *stub) request(kind pb.ChaincodeMessage_Type, request proto.Message) (string, error) {
	s.send(s.message(kind, request, nil))
	reply := <-s.replies
	if reply.Type == pb.ChaincodeMessage_ERROR {
		return "", errors.New(string(reply.Payload))
	}
	return string(reply.Payload), nil
}

func (s *stub) write(w *pb.WriteRecord) (err error) {
	switch {
	case s.isBatching:
		s.batch = append(s.batch, w)
	case w.Type == pb.WriteRecord_PUT_STATE:
		_, err = s.request(pb.ChaincodeMessage_PUT_STATE, &pb.PutState{Key: w.Key, Value: w.Value, Collection: w.Collection})
	default:
		_, err = s.request(pb.ChaincodeMessage_Type(w.Type), &pb.DelState{Key: w.Key, Collection: w.Collection})
	}
	return err
}

func (s *stub) flush() error {
	for writes := range slices.Chunk(s.batch, int(s.peer.MaxSizeWriteBatch)) {
		if _, err := s.request(pb.ChaincodeMessage_WRITE_BATCH_STATE, &pb.WriteBatchState{Rec: writes}); err != nil {
			return err
		}
	}
	return nil
}

func (s *stub) getMultiple(all []string) (values []string, err error) {
	if !s.peer.UseWriteBatch || !s.peer.UseGetMultipleKeys {
		return nil, errors.New("the peer offers no batches")
	}
	for keys := range slices.Chunk(all, int(s.peer.MaxSizeGetMultipleKeys)) {
		reply, err := s.request(pb.ChaincodeMessage_GET_STATE_MULTIPLE, &pb.GetStateMultiple{Keys: keys})
		if err != nil {
			return nil, err
		}
		for _, data := range parse[pb.GetStateMultipleResult]([]byte(reply)).Values {
			values = append(values, string(data))
		}
	}
	return values, nil
}

// list reads an iterator to its end, and closes it. The page is that of the first reply. As for the
// Node.js shim, it is missing if it has no bytes.
func (s *stub) list(
	kind pb.ChaincodeMessage_Type, request proto.Message, format func([]byte) string,
) (_ string, page *pb.QueryResponseMetadata, _ error) {
	reply, err := s.request(kind, request)
	first := parse[pb.QueryResponse]([]byte(reply))

	var results []string
	for r := first; err == nil; r = parse[pb.QueryResponse]([]byte(reply)) {
		for _, result := range r.Results {
			results = append(results, format(result.ResultBytes))
		}
		if !r.HasMore {
			_, err = s.request(pb.ChaincodeMessage_QUERY_STATE_CLOSE, &pb.QueryStateClose{Id: r.Id})
			break
		}
		reply, err = s.request(pb.ChaincodeMessage_QUERY_STATE_NEXT, &pb.QueryStateNext{Id: r.Id})
	}
	if len(first.Metadata) > 0 {
		page = parse[pb.QueryResponseMetadata](first.Metadata)
	}
	return strings.Join(results, " "), page, err
}
