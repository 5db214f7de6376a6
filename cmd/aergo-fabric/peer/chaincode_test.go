package peer_test

import (
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"unicode/utf8"

	"aergo/cmd/aergo-fabric/wire"
)

// This file is the test chaincode in Go, and testdata/node/chaincode.js is the same chaincode on Fabric's own
// shim. Each argument after the function is a command, in whose words _ is nothing and ~ is a space. The
// result has the output of each command on a line.

func (s *stub) invoke(args [][]byte) (string, error) {
	var lines []string
	for _, command := range args[1:] {
		words := strings.Split(string(command), " ")
		for i, word := range words {
			words[i] = strings.NewReplacer("_", "", "~", " ").Replace(word)
		}
		line, err := s.execute(words[0], words[1:])
		if err != nil {
			return "", err
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n"), nil
}

func (s *stub) execute(command string, args []string) (string, error) {
	switch command {
	case "get":
		return s.request(wire.GetState, wire.KeyRequest{Key: args[0]})
	case "getMany":
		values, err := s.getMultiple(args)
		return strings.Join(values, ","), err
	case "batch":
		s.isBatching = s.peer.HasWriteBatch
		return "", nil
	case "put":
		return "", s.write(wire.Write{Type: wire.PutState, Key: args[0], Value: []byte(args[1])})
	case "putHex":
		data, _ := hex.DecodeString(args[1])
		return s.execute("put", []string{args[0], string(data)})
	case "delete":
		return "", s.write(wire.Write{Type: wire.DeleteState, Key: args[0]})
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
	case "query":
		rows, _, err := s.list(wire.GetQueryResult, wire.QueryRequest{Query: args[0]}, formatRow)
		return rows, err
	case "queryPages":
		size, _ := strconv.Atoi(args[1])
		return s.queryPages(args[0], int32(size))
	case "history":
		changes, _, err := s.list(wire.GetHistory, wire.KeyRequest{Key: args[0]}, formatChange)
		return changes, err
	case "event":
		s.event = &wire.Event{Name: args[0], Payload: []byte(args[1])}
		return "", nil
	case "call":
		return s.call(args[0], args[1:])
	}
	return s.executeProbe(command, args)
}

// executeProbe runs the commands that look at the chaincode's surroundings, or at the peer's limits.
func (s *stub) executeProbe(command string, args []string) (string, error) {
	switch command {
	case "creator":
		proposal := parse[wire.Proposal](s.invocation.Proposal.Message)
		return parse[wire.Identity](proposal.Header.Signature.Creator).MSP, nil
	case "service":
		return s.service, nil
	case "sign":
		return s.execute("put", []string{args[0], s.service})
	case "interfaces":
		return listInterfaces()
	case "dial":
		conn, err := net.Dial("tcp", args[0])
		if err != nil {
			return "unreachable", nil
		}
		return "connected", conn.Close()
	case "exit":
		os.Exit(1)
	case "queryPrivate":
		rows, _, err := s.list(wire.GetQueryResult, wire.QueryRequest{Query: args[0], Collection: "secrets"}, formatRow)
		return rows, err
	case "getPrivate":
		return s.request(wire.GetState, wire.KeyRequest{Key: args[0], Collection: "secrets"})
	case "putPrivate":
		return "", s.write(wire.Write{Type: wire.PutState, Key: args[0], Value: []byte("x"), Collection: "secrets"})
	case "restrict":
		return "", s.write(wire.Write{Type: wire.PutMetadata, Key: args[0]})
	case "ignore":
		s.execute(args[0], args[1:])
		return "", nil
	case "getTooMany": // this and the next are only in Go, since Fabric's shim sends no bad messages
		return s.request(wire.GetMultiple, wire.KeysRequest{Keys: make([]string, s.peer.MaxGetMultiple+1)})
	case "send":
		kind, _ := strconv.Atoi(args[0])
		return s.request(wire.MessageType(kind), wire.IteratorRequest{ID: args[1]})
	}
	return "", errors.New("no command " + command)
}

func (s *stub) call(contract string, args []string) (string, error) {
	spec := wire.ChaincodeSpec{Chaincode: wire.ChaincodeID{Name: contract}}
	for _, arg := range args {
		spec.Input.Args = append(spec.Input.Args, []byte(arg))
	}
	reply, err := s.request(wire.InvokeChaincode, spec)
	response := parse[wire.Response](parse[wire.Message]([]byte(reply)).Payload)
	return fmt.Sprintf("%d %s%s", response.Status, response.Message, response.Payload), err
}

// queryPages returns the pages of a query, until one is not full.
func (s *stub) queryPages(query string, size int32) (string, error) {
	var pages []string
	request := wire.QueryRequest{Query: query, Page: wire.Page{Size: size}}
	for {
		rows, page, err := s.list(wire.GetQueryResult, request, formatRow)
		pages = append(pages, rows)
		if err != nil || page.Size < size {
			return strings.Join(pages, " | "), err
		}
		request.Page.Bookmark = page.Bookmark
	}
}

// listInterfaces returns the names of the network interfaces that have an address.
func listInterfaces() (string, error) {
	all, err := net.Interfaces()
	var names []string
	for _, i := range all {
		addresses, _ := i.Addrs()
		if len(addresses) > 0 {
			names = append(names, i.Name)
		}
	}
	return strings.Join(names, " "), err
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
