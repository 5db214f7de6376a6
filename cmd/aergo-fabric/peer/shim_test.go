package peer_test

import (
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"unicode/utf8"

	"google.golang.org/grpc"

	"aergo/cmd/aergo-fabric/wire"
)

// This file is the test chaincode in Go, with a minimal shim. testdata/node/chaincode.js is the same
// chaincode on Fabric's own shim. Each argument after the function is a command, in whose words _ is nothing
// and ~ is a space. The result has the output of each command on a line.

// serveStream runs a chaincode service until the test ends.
func serveStream(t *testing.T, listener net.Listener, connect func(grpc.ServerStream) error) {
	server := grpc.NewServer(grpc.ForceServerCodec(wire.Codec{}))
	server.RegisterService(&grpc.ServiceDesc{ServiceName: "protos.Chaincode", Streams: []grpc.StreamDesc{{
		StreamName: "Connect", ServerStreams: true, ClientStreams: true,
		Handler: func(_ any, stream grpc.ServerStream) error { return connect(stream) },
	}}}, nil)
	go server.Serve(listener)
	t.Cleanup(server.Stop)
}

// startChaincode starts the chaincode in Go, and returns its address.
func startChaincode(t *testing.T, name string) string {
	listener := listen(t)
	serveStream(t, listener, shim{name: name}.connect)
	return listener.Addr().String()
}

type shim struct {
	name  string
	trace func(wire.MessageType) // is told of each message from the peer, unless it is nil
}

func (s shim) connect(stream grpc.ServerStream) error {
	var sending sync.Mutex
	send := func(m wire.Message) {
		sending.Lock()
		defer sending.Unlock()
		stream.SendMsg(m)
	}
	send(wire.Message{Type: wire.Register})

	stubs := map[string]*stub{}
	for {
		var m wire.Message
		if err := stream.RecvMsg(&m); err != nil {
			return err
		}
		if s.trace != nil {
			s.trace(m.Type)
		}
		switch m.Type {
		case wire.Invoke:
			stubs[m.TxID] = &stub{service: s.name, invocation: m, send: send, replies: make(chan wire.Message, 1)}
			go stubs[m.TxID].run()
		case wire.Reply, wire.Error:
			stubs[m.TxID].replies <- m
		}
	}
}

// stub is a transaction in chaincode.
type stub struct {
	service    string
	invocation wire.Message
	send       func(wire.Message)
	replies    chan wire.Message
	event      *wire.Event
}

// parse decodes a message that the peer has made.
func parse[Message any](data []byte) (m Message) {
	if err := wire.Unmarshal(data, &m); err != nil {
		panic(err)
	}
	return m
}

func (s *stub) run() {
	response := wire.Response{Status: wire.StatusOK}
	var lines []string
	for _, command := range parse[wire.Input](s.invocation.Payload).Args[1:] {
		words := strings.Split(string(command), " ")
		for i, word := range words {
			words[i] = strings.NewReplacer("_", "", "~", " ").Replace(word)
		}
		line, err := s.execute(words[0], words[1:])
		if err != nil {
			response = wire.Response{Status: wire.StatusError, Message: err.Error()}
			break
		}
		lines = append(lines, line)
		response.Payload = []byte(strings.Join(lines, "\n"))
	}
	s.send(wire.Message{Type: wire.Completed, TxID: s.invocation.TxID, Payload: wire.Marshal(response), Event: s.event})
}

func (s *stub) ask(kind wire.MessageType, request any) (string, error) {
	s.send(wire.Message{Type: kind, TxID: s.invocation.TxID, Payload: wire.Marshal(request)})
	reply := <-s.replies
	if reply.Type == wire.Error {
		return "", errors.New(string(reply.Payload))
	}
	return string(reply.Payload), nil
}

func (s *stub) execute(command string, args []string) (string, error) {
	switch command {
	case "get":
		return s.ask(wire.GetState, wire.KeyRequest{Key: args[0]})
	case "put":
		return s.ask(wire.PutState, wire.PutRequest{Key: args[0], Value: []byte(args[1])})
	case "putHex":
		data, _ := hex.DecodeString(args[1])
		return s.execute("put", []string{args[0], string(data)})
	case "delete":
		return s.ask(wire.DeleteState, wire.KeyRequest{Key: args[0]})
	case "index":
		return s.execute("put", []string{compositeKey(args), "x"})
	case "range":
		rows, _, err := s.list(wire.GetRange, wire.RangeRequest{Start: max(args[0], "\x01"), Stop: args[1]}, formatRow)
		return rows, err
	case "lookup":
		prefix := compositeKey(args)
		rows, _, err := s.list(wire.GetRange, wire.RangeRequest{Start: prefix, Stop: prefix + string(utf8.MaxRune)}, formatRow)
		return rows, err
	case "page":
		size, _ := strconv.Atoi(args[0])
		request := wire.RangeRequest{Start: "\x01", Page: wire.Page{Size: int32(size), Bookmark: args[1]}}
		rows, page, err := s.list(wire.GetRange, request, formatRow)
		if err != nil {
			return "", err
		}
		return fmt.Sprintf("%s (%d, next %s)", rows, page.Size, page.Bookmark), nil
	case "history":
		changes, _, err := s.list(wire.GetHistory, wire.KeyRequest{Key: args[0]}, formatChange)
		return changes, err
	case "event":
		s.event = &wire.Event{Name: args[0], Payload: []byte(args[1])}
		return "", nil
	case "call":
		return s.call(args[0], args[1:])
	case "creator":
		proposal := parse[wire.Proposal](s.invocation.Proposal.Message)
		return parse[wire.Identity](proposal.Header.Signature.Creator).MSP, nil
	case "service":
		return s.service, nil
	case "sign":
		return s.execute("put", []string{args[0], s.service})
	case "query":
		return s.ask(wire.GetQueryResult, wire.Empty{})
	case "getPrivate":
		return s.ask(wire.GetState, wire.KeyRequest{Key: args[0], Collection: "secrets"})
	case "putPrivate":
		return s.ask(wire.PutState, wire.PutRequest{Key: args[0], Value: []byte("x"), Collection: "secrets"})
	case "restrict":
		return s.ask(wire.PutMetadata, wire.KeyRequest{Key: args[0]})
	case "ignore":
		s.execute(args[0], args[1:])
		return "", nil
	case "send": // only in Go, since Fabric's shim sends no bad messages
		kind, _ := strconv.Atoi(args[0])
		return s.ask(wire.MessageType(kind), wire.IteratorRequest{ID: args[1]})
	}
	return "", errors.New("no command " + command)
}

func (s *stub) call(contract string, args []string) (string, error) {
	spec := wire.ChaincodeSpec{Chaincode: wire.ChaincodeID{Name: contract}}
	for _, arg := range args {
		spec.Input.Args = append(spec.Input.Args, []byte(arg))
	}
	reply, err := s.ask(wire.InvokeChaincode, spec)
	response := parse[wire.Response](parse[wire.Message]([]byte(reply)).Payload)
	return fmt.Sprintf("%d %s%s", response.Status, response.Message, response.Payload), err
}

// list reads an iterator to its end.
func (s *stub) list(kind wire.MessageType, request any, format func([]byte) string) (string, *wire.Page, error) {
	var results []string
	for {
		reply, err := s.ask(kind, request)
		r := parse[wire.QueryResponse]([]byte(reply))
		for _, result := range r.Results {
			results = append(results, format(result.Data))
		}
		if !r.HasMore {
			return strings.Join(results, " "), r.Page, err
		}
		kind, request = wire.QueryNext, wire.IteratorRequest{ID: r.ID}
	}
}

func compositeKey(parts []string) string { return "\x00" + strings.Join(parts, "\x00") + "\x00" }

func formatRow(data []byte) string {
	row := parse[wire.KeyValue](data)
	return strings.ReplaceAll(row.Key, "\x00", "/") + "=" + string(row.Value)
}

func formatChange(data []byte) string {
	change := parse[wire.KeyChange](data)
	if change.IsDelete {
		return "deleted"
	}
	return string(change.Value)
}
