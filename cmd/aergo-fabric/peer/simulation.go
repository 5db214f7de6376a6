package peer

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/hyperledger/fabric-protos-go-apiv2/common"
	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/protobuf/proto"
)

// These limits keep a transaction within the limits of a contract call.
const (
	maxKeyBytes         = 400
	maxValueBytes       = 120 << 10
	maxTransactionBytes = 400 << 10
)

// lastRune serves as the end of a key range that has no upper bound. No key may begin with it.
const lastRune = string(utf8.MaxRune)

var errPrivateData = errors.New("private data is not supported: every clone of the repository has all of the state")

// transaction holds the arguments that endorsers sign. The contract template "chaincode" describes them.
type transaction struct {
	Header  []string
	Records [][]string
}

// simulation answers chaincode's requests from one block, and records them. As in Fabric, chaincode does not
// see its own writes.
type simulation struct {
	contract *contract
	reads    map[string]string // versions by key
	ranges   []*keyRange
	calls    [][]string
	writes   map[string][]byte

	iterators    map[string]*iterator // by id
	lastIterator int

	// failure is the error of the first refused request. Chaincode may ignore the error, or never wait for
	// it, and must not succeed with only a part of its writes.
	failure error
}

func newSimulation(c *contract) *simulation {
	return &simulation{contract: c, reads: map[string]string{}, writes: map[string][]byte{}, iterators: map[string]*iterator{}}
}

// answer returns the payload of the reply to a request.
func (s *simulation) answer(ctx context.Context, m *pb.ChaincodeMessage) (payload []byte, err error) {
	switch m.Type {
	case pb.ChaincodeMessage_GET_STATE:
		payload, err = handle(ctx, m, s.get)
	case pb.ChaincodeMessage_GET_STATE_MULTIPLE:
		payload, err = handle(ctx, m, s.getMultiple)
	case pb.ChaincodeMessage_PUT_STATE:
		payload, err = handle(ctx, m, s.put)
	case pb.ChaincodeMessage_DEL_STATE:
		payload, err = handle(ctx, m, s.delete)
	case pb.ChaincodeMessage_WRITE_BATCH_STATE:
		payload, err = handle(ctx, m, s.writeBatch)
	case pb.ChaincodeMessage_GET_STATE_BY_RANGE:
		payload, err = handle(ctx, m, s.openRange)
	case pb.ChaincodeMessage_GET_QUERY_RESULT:
		payload, err = handle(ctx, m, s.openQuery)
	case pb.ChaincodeMessage_GET_HISTORY_FOR_KEY:
		payload, err = handle(ctx, m, s.openHistory)
	case pb.ChaincodeMessage_QUERY_STATE_NEXT:
		payload, err = handle(ctx, m, s.nextBatch)
	case pb.ChaincodeMessage_QUERY_STATE_CLOSE:
		payload, err = handle(ctx, m, s.closeIterator)
	case pb.ChaincodeMessage_INVOKE_CHAINCODE:
		payload, err = handle(ctx, m, s.callContract)
	case pb.ChaincodeMessage_GET_STATE_METADATA, pb.ChaincodeMessage_GET_PRIVATE_DATA_HASH: // no key has metadata or private data
	default:
		err = unsupported(m.Type)
	}
	s.failure = cmp.Or(s.failure, err)
	return payload, err
}

// unsupported returns the error for a kind of request that the peer does not serve.
func unsupported(kind pb.ChaincodeMessage_Type) error {
	switch kind {
	case pb.ChaincodeMessage_PUT_STATE_METADATA:
		return errors.New("endorsement policies of single keys are not supported")
	case pb.ChaincodeMessage_PURGE_PRIVATE_DATA:
		return errPrivateData
	}
	return fmt.Errorf("messages of type %d are not supported", kind)
}

// handle decodes the payload of m as the kind of request that serve takes.
func handle[Request any, Pointer interface {
	*Request
	proto.Message
}](ctx context.Context, m *pb.ChaincodeMessage, serve func(context.Context, Pointer) ([]byte, error)) ([]byte, error) {
	request := Pointer(new(Request))
	if err := unmarshal(m.Payload, request); err != nil {
		return nil, err
	}
	return serve(ctx, request)
}

func (s *simulation) get(ctx context.Context, r *pb.GetState) ([]byte, error) {
	if r.Collection != "" || checkKey(r.Key) != nil {
		return nil, nil // such a key cannot be written
	}
	rows, err := s.contract.scan(ctx, r.Key, successor(r.Key), 1)
	if err != nil {
		return nil, err
	}
	var row stateRow
	if len(rows) > 0 {
		row = rows[0]
	}
	s.reads[r.Key] = row.version
	return row.value, nil
}

func (s *simulation) getMultiple(ctx context.Context, r *pb.GetStateMultiple) ([]byte, error) {
	if len(r.Keys) > maxBatchKeys {
		return nil, fmt.Errorf("a request has %d keys; the limit is %d", len(r.Keys), maxBatchKeys)
	}
	var response pb.GetStateMultipleResult
	for _, key := range r.Keys {
		data, err := s.get(ctx, &pb.GetState{Key: key, Collection: r.Collection})
		if err != nil {
			return nil, err
		}
		response.Values = append(response.Values, data)
	}
	return proto.Marshal(&response)
}

func (s *simulation) put(_ context.Context, r *pb.PutState) ([]byte, error) {
	if r.Collection != "" {
		return nil, errPrivateData
	}
	if err := checkKey(r.Key); err != nil {
		return nil, err
	}
	if len(r.Value) > maxValueBytes {
		return nil, fmt.Errorf("the value of %q has %d bytes; the limit is %d", r.Key, len(r.Value), maxValueBytes)
	}
	s.writes[r.Key] = r.Value
	return nil, nil
}

func (s *simulation) delete(ctx context.Context, r *pb.DelState) ([]byte, error) {
	return s.put(ctx, &pb.PutState{Key: r.Key, Collection: r.Collection})
}

func (s *simulation) writeBatch(ctx context.Context, r *pb.WriteBatchState) (_ []byte, err error) {
	for _, w := range r.Rec {
		switch w.Type {
		case pb.WriteRecord_PUT_STATE:
			_, err = s.put(ctx, &pb.PutState{Key: w.Key, Value: w.Value, Collection: w.Collection})
		case pb.WriteRecord_DEL_STATE:
			_, err = s.delete(ctx, &pb.DelState{Key: w.Key, Collection: w.Collection})
		default:
			err = unsupported(pb.ChaincodeMessage_Type(w.Type)) // the two kinds of types have the same numbers
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, nil
}

func checkKey(key string) error {
	if key == "" || len(key) > maxKeyBytes || strings.HasPrefix(key, lastRune) {
		return fmt.Errorf("invalid key %.40q: a key has 1 to %d bytes, and does not begin with U+10FFFF", key, maxKeyBytes)
	}
	return nil
}

// successor returns the smallest key that is greater than key.
func successor(key string) string { return key + "\x00" }

// callContract calls a contract of the ledger. It reruns the transaction's earlier calls, so that the new
// call sees their effects.
func (s *simulation) callContract(ctx context.Context, r *pb.ChaincodeSpec) ([]byte, error) {
	name, channel, hasChannel := strings.Cut(r.ChaincodeId.GetName(), "/")
	if hasChannel && channel != s.contract.channel {
		return nil, errors.New("calls to other channels are not supported")
	}
	if len(r.Input.GetArgs()) == 0 || slices.ContainsFunc(r.Input.Args, func(arg []byte) bool { return !utf8.Valid(arg) }) {
		return nil, errors.New("a call needs a function's name, and arguments in UTF-8")
	}

	record := []string{"call", "", name}
	for _, arg := range r.Input.Args {
		record = append(record, string(arg))
	}
	s.calls = append(s.calls, record)
	outcome, err := s.contract.call(ctx, "preview", encodeRecords(s.calls))
	if err != nil {
		return nil, err
	}
	record[1] = string(contentOf(outcome))

	verdict, result, _ := strings.Cut(record[1], ":")
	response := &pb.Response{Status: int32(common.Status_SUCCESS), Payload: []byte(result)}
	if verdict != "ok" {
		response = &pb.Response{Status: int32(common.Status_INTERNAL_SERVER_ERROR), Message: result}
	}
	return proto.Marshal(&pb.ChaincodeMessage{Type: pb.ChaincodeMessage_COMPLETED, Payload: encode(response)})
}

// records returns the reads and effects in an order on which all endorsers agree. Writes come last, so that
// validators find the state that chaincode has seen. The event may be nil.
func (s *simulation) records(ctx context.Context, event *pb.ChaincodeEvent) ([][]string, error) {
	var records [][]string
	for key, version := range s.reads {
		records = append(records, []string{"read", key, version})
	}
	for _, r := range s.ranges {
		hash, err := s.contract.call(ctx, "rangeHash", encodeText(r.start), encodeText(r.stop))
		if err != nil {
			return nil, err
		}
		records = append(records, []string{"range", r.start, r.stop, string(contentOf(hash))})
	}
	slices.SortFunc(records, slices.Compare)

	records = append(records, s.calls...)
	for _, key := range slices.Sorted(maps.Keys(s.writes)) {
		records = append(records, dataRecord("write", key, s.writes[key]))
	}
	if event != nil {
		if len(event.Payload) > maxValueBytes {
			return nil, fmt.Errorf("the event has %d bytes; the limit is %d", len(event.Payload), maxValueBytes)
		}
		records = append(records, dataRecord("event", event.EventName, event.Payload))
	}

	if size := len(encodeRecords(records)); size > maxTransactionBytes {
		return nil, fmt.Errorf("the transaction has %d bytes; the limit is %d", size, maxTransactionBytes)
	}
	return records, nil
}

// dataRecord returns a record that stores data as text if it is valid UTF-8, so that people and queries can
// read it, and as hex otherwise.
func dataRecord(kind, name string, data []byte) []string {
	if utf8.Valid(data) {
		return []string{kind, name, "text", string(data)}
	}
	return []string{kind, name, "hex", hex.EncodeToString(data)}
}
