// Command goshim is the test chaincode of cmd/aergo-fabric/peer, on Fabric's shim for Go: goshim NAME ADDRESS
package main

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/hyperledger/fabric-chaincode-go/v2/pkg/cid"
	"github.com/hyperledger/fabric-chaincode-go/v2/shim"
	"github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc"
)

// maxMessageBytes is the limit that ChaincodeServer.Start sets.
const maxMessageBytes = 100 << 20

func main() {
	// ChaincodeServer.Start listens only on TCP, and the suite uses Unix sockets.
	listener, err := net.Listen("unix", strings.TrimPrefix(os.Args[2], "unix:"))
	if err != nil {
		log.Fatal(err)
	}
	server := grpc.NewServer(grpc.MaxRecvMsgSize(maxMessageBytes))
	peer.RegisterChaincodeServer(server, &shim.ChaincodeServer{CCID: os.Args[1], CC: chaincode{os.Args[1]}})
	fmt.Println("listening")
	log.Fatal(server.Serve(listener))
}

type chaincode struct{ service string }

func (chaincode) Init(shim.ChaincodeStubInterface) *peer.Response { return shim.Success(nil) }

func (c chaincode) Invoke(s shim.ChaincodeStubInterface) *peer.Response {
	var lines []string
	for _, command := range s.GetStringArgs()[1:] {
		words := strings.Split(command, " ")
		for i, word := range words {
			words[i] = strings.NewReplacer("_", "", "~", " ").Replace(word)
		}
		line, err := stub{s, c.service}.execute(words[0], words[1:])
		if err != nil {
			return shim.Error(err.Error())
		}
		lines = append(lines, line)
	}
	return shim.Success([]byte(strings.Join(lines, "\n")))
}

type stub struct {
	shim.ChaincodeStubInterface
	service string
}

func (s stub) execute(command string, args []string) (string, error) {
	switch command {
	case "get":
		return asText(s.GetState(args[0]))
	case "getMany":
		values, err := s.GetMultipleStates(args...)
		return string(bytes.Join(values, []byte(","))), err
	case "batch":
		s.StartWriteBatch()
		return "", nil
	case "put":
		err := s.PutState(args[0], []byte(args[1]))
		if err != nil && args[0] == "" { // this shim refuses an empty key itself, in other words than the peer
			err = fmt.Errorf("invalid key: %w", err)
		}
		return "", err
	case "putHex":
		data, _ := hex.DecodeString(args[1])
		return "", s.PutState(args[0], data)
	case "delete":
		return "", s.DelState(args[0])
	case "index":
		key, err := s.CreateCompositeKey(args[0], args[1:])
		if err != nil {
			return "", err
		}
		return "", s.PutState(key, []byte("x"))
	case "range":
		return listRows(s.GetStateByRange(args[0], args[1]))
	case "lookup":
		return listRows(s.GetStateByPartialCompositeKey(args[0], args[1:]))
	case "page":
		size, _ := strconv.Atoi(args[0])
		iterator, page, err := s.GetStateByRangeWithPagination("", "", int32(size), args[1])
		rows, err := listRows(iterator, err)
		return fmt.Sprintf("%s (%d, next %s)", rows, page.GetFetchedRecordsCount(), page.GetBookmark()), err
	case "query":
		return listRows(s.GetQueryResult(args[0]))
	case "queryPages":
		size, _ := strconv.Atoi(args[1])
		return s.queryPages(args[0], int32(size))
	case "history":
		return s.listChanges(args[0])
	case "event":
		return "", s.SetEvent(args[0], []byte(args[1]))
	case "call":
		var input [][]byte
		for _, arg := range args[1:] {
			input = append(input, []byte(arg))
		}
		response := s.InvokeChaincode(args[0], input, "")
		return fmt.Sprintf("%d %s%s", response.Status, response.Message, response.Payload), nil
	}
	return s.executeProbe(command, args)
}

// executeProbe runs the commands that look at the chaincode's surroundings, or at the peer's limits.
func (s stub) executeProbe(command string, args []string) (string, error) {
	switch command {
	case "creator":
		return cid.GetMSPID(s)
	case "service":
		return s.service, nil
	case "sign":
		return "", s.PutState(args[0], []byte(s.service))
	case "exit":
		os.Exit(1)
	case "queryPrivate":
		return listRows(s.GetPrivateDataQueryResult("secrets", args[0]))
	case "getPrivate":
		return asText(s.GetPrivateData("secrets", args[0]))
	case "putPrivate":
		return "", s.PutPrivateData("secrets", args[0], []byte("x"))
	case "restrict":
		return "", s.SetStateValidationParameter(args[0], []byte("x"))
	case "ignore":
		_, _ = s.execute(args[0], args[1:])
		return "", nil
	}
	return "", errors.New("no command " + command)
}

func asText(data []byte, err error) (string, error) { return string(data), err }

func listRows(iterator shim.StateQueryIteratorInterface, err error) (string, error) {
	if err != nil {
		return "", err
	}
	var rows []string
	for iterator.HasNext() {
		row, err := iterator.Next()
		if err != nil {
			return "", err
		}
		rows = append(rows, strings.ReplaceAll(row.Key, "\x00", "/")+"="+string(row.Value))
	}
	return strings.Join(rows, " "), iterator.Close()
}

func (s stub) listChanges(key string) (string, error) {
	iterator, err := s.GetHistoryForKey(key)
	if err != nil {
		return "", err
	}
	var changes []string
	for iterator.HasNext() {
		change, err := iterator.Next()
		if err != nil {
			return "", err
		}
		if change.IsDelete {
			change.Value = []byte("deleted")
		}
		changes = append(changes, string(change.Value))
	}
	return strings.Join(changes, " "), iterator.Close()
}

// queryPages returns the pages of a query, until one is not full.
func (s stub) queryPages(query string, size int32) (string, error) {
	var pages []string
	for bookmark := ""; ; {
		iterator, page, err := s.GetQueryResultWithPagination(query, size, bookmark)
		rows, err := listRows(iterator, err)
		if err != nil {
			return "", err
		}
		pages, bookmark = append(pages, rows), page.Bookmark
		if page.FetchedRecordsCount < size {
			return strings.Join(pages, " | "), nil
		}
	}
}
