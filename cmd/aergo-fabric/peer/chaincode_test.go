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

	"github.com/hyperledger/fabric-protos-go-apiv2/common"
	"github.com/hyperledger/fabric-protos-go-apiv2/ledger/queryresult"
	"github.com/hyperledger/fabric-protos-go-apiv2/msp"
	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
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
		return s.request(pb.ChaincodeMessage_GET_STATE, &pb.GetState{Key: args[0]})
	case "getMany":
		values, err := s.getMultiple(args)
		return strings.Join(values, ","), err
	case "batch":
		s.isBatching = s.peer.UseWriteBatch
		return "", nil
	case "put":
		return "", s.write(&pb.WriteRecord{Type: pb.WriteRecord_PUT_STATE, Key: args[0], Value: []byte(args[1])})
	case "putHex":
		data, _ := hex.DecodeString(args[1])
		return s.execute("put", []string{args[0], string(data)})
	case "delete":
		return "", s.write(&pb.WriteRecord{Type: pb.WriteRecord_DEL_STATE, Key: args[0]})
	case "index":
		return s.execute("put", []string{compositeKey(args), "x"})
	case "range":
		request := &pb.GetStateByRange{StartKey: max(args[0], "\x01"), EndKey: args[1]}
		rows, _, err := s.list(pb.ChaincodeMessage_GET_STATE_BY_RANGE, request, formatRow)
		return rows, err
	case "lookup":
		prefix := compositeKey(args)
		request := &pb.GetStateByRange{StartKey: prefix, EndKey: prefix + string(utf8.MaxRune)}
		rows, _, err := s.list(pb.ChaincodeMessage_GET_STATE_BY_RANGE, request, formatRow)
		return rows, err
	case "page":
		size, _ := strconv.Atoi(args[0])
		request := &pb.GetStateByRange{StartKey: "\x01", Metadata: encode(&pb.QueryMetadata{PageSize: int32(size), Bookmark: args[1]})}
		rows, page, err := s.list(pb.ChaincodeMessage_GET_STATE_BY_RANGE, request, formatRow)
		if err != nil {
			return "", err
		}
		return fmt.Sprintf("%s (%d, next %s)", rows, page.FetchedRecordsCount, page.Bookmark), nil
	case "query":
		rows, _, err := s.list(pb.ChaincodeMessage_GET_QUERY_RESULT, &pb.GetQueryResult{Query: args[0]}, formatRow)
		return rows, err
	case "queryPages":
		size, _ := strconv.Atoi(args[1])
		return s.queryPages(args[0], int32(size))
	case "history":
		changes, _, err := s.list(pb.ChaincodeMessage_GET_HISTORY_FOR_KEY, &pb.GetHistoryForKey{Key: args[0]}, formatChange)
		return changes, err
	case "event":
		s.event = &pb.ChaincodeEvent{EventName: args[0], Payload: []byte(args[1])}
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
		h := parse[common.Header](parse[pb.Proposal](s.invocation.Proposal.ProposalBytes).Header)
		return parse[msp.SerializedIdentity](parse[common.SignatureHeader](h.SignatureHeader).Creator).Mspid, nil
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
		rows, _, err := s.list(pb.ChaincodeMessage_GET_QUERY_RESULT, &pb.GetQueryResult{Query: args[0], Collection: "secrets"}, formatRow)
		return rows, err
	case "getPrivate":
		return s.request(pb.ChaincodeMessage_GET_STATE, &pb.GetState{Key: args[0], Collection: "secrets"})
	case "putPrivate":
		return "", s.write(&pb.WriteRecord{Type: pb.WriteRecord_PUT_STATE, Key: args[0], Value: []byte("x"), Collection: "secrets"})
	case "restrict":
		return "", s.write(&pb.WriteRecord{Type: pb.WriteRecord_PUT_STATE_METADATA, Key: args[0]})
	case "ignore":
		s.execute(args[0], args[1:])
		return "", nil
	case "getTooMany": // this and the next are only in Go, since Fabric's shim sends no bad messages
		return s.request(pb.ChaincodeMessage_GET_STATE_MULTIPLE, &pb.GetStateMultiple{Keys: make([]string, s.peer.MaxSizeGetMultipleKeys+1)})
	case "send":
		kind, _ := strconv.Atoi(args[0])
		return s.request(pb.ChaincodeMessage_Type(kind), &pb.QueryStateNext{Id: args[1]})
	}
	return "", errors.New("no command " + command)
}

func (s *stub) call(contract string, args []string) (string, error) {
	spec := &pb.ChaincodeSpec{ChaincodeId: &pb.ChaincodeID{Name: contract}, Input: &pb.ChaincodeInput{}}
	for _, arg := range args {
		spec.Input.Args = append(spec.Input.Args, []byte(arg))
	}
	reply, err := s.request(pb.ChaincodeMessage_INVOKE_CHAINCODE, spec)
	response := parse[pb.Response](parse[pb.ChaincodeMessage]([]byte(reply)).Payload)
	return fmt.Sprintf("%d %s%s", response.Status, response.Message, response.Payload), err
}

// queryPages returns the pages of a query, until one is not full.
func (s *stub) queryPages(query string, size int32) (string, error) {
	var pages []string
	request := &pb.GetQueryResult{Query: query, Metadata: encode(&pb.QueryMetadata{PageSize: size})}
	for {
		rows, page, err := s.list(pb.ChaincodeMessage_GET_QUERY_RESULT, request, formatRow)
		pages = append(pages, rows)
		if err != nil || page.FetchedRecordsCount < size {
			return strings.Join(pages, " | "), err
		}
		request.Metadata = encode(&pb.QueryMetadata{PageSize: size, Bookmark: page.Bookmark})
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
	row := parse[queryresult.KV](data)
	return strings.ReplaceAll(row.Key, "\x00", "/") + "=" + string(row.Value)
}

func formatChange(data []byte) string {
	change := parse[queryresult.KeyModification](data)
	if change.IsDelete {
		return "deleted"
	}
	return string(change.Value)
}
