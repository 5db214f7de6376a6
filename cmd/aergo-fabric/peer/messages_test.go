package peer_test

import (
	"fmt"

	"github.com/hyperledger/fabric-protos-go-apiv2/common"
	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/protobuf/proto"
)

// Fabric nests its messages as bytes. These types hold them decoded, so that tests can change them.

type header struct {
	channel   *common.ChannelHeader
	chaincode string
	sender    *common.SignatureHeader
}

func (h header) message() *common.Header {
	channel := proto.CloneOf(h.channel)
	channel.Extension = encode(&pb.ChaincodeHeaderExtension{ChaincodeId: &pb.ChaincodeID{Name: h.chaincode}})
	return &common.Header{ChannelHeader: encode(channel), SignatureHeader: encode(h.sender)}
}

// draft is a proposal that has not been signed yet.
type draft struct {
	header
	input *pb.ChaincodeInput
}

func (p draft) encode() []byte {
	invocation := &pb.ChaincodeInvocationSpec{ChaincodeSpec: &pb.ChaincodeSpec{Input: p.input}}
	return encode(&pb.Proposal{Header: encode(p.message()), Payload: encode(&pb.ChaincodeProposalPayload{Input: encode(invocation)})})
}

// transaction is an endorsed proposal.
type transaction struct {
	header
	actions []*action
}

type action struct {
	*pb.ChaincodeAction
	endorsements []*pb.Endorsement
}

func parseTransaction(data []byte) (tx transaction) {
	payload := parse[common.Payload](data)
	tx.channel = parse[common.ChannelHeader](payload.Header.ChannelHeader)
	tx.chaincode = parse[pb.ChaincodeHeaderExtension](tx.channel.Extension).ChaincodeId.Name
	tx.sender = parse[common.SignatureHeader](payload.Header.SignatureHeader)

	for _, a := range parse[pb.Transaction](payload.Data).Actions {
		endorsed := parse[pb.ChaincodeActionPayload](a.Payload).Action
		response := parse[pb.ProposalResponsePayload](endorsed.ProposalResponsePayload)
		tx.actions = append(tx.actions, &action{parse[pb.ChaincodeAction](response.Extension), endorsed.Endorsements})
	}
	return tx
}

func (tx transaction) encode() []byte {
	var message pb.Transaction
	for _, a := range tx.actions {
		response := &pb.ProposalResponsePayload{Extension: encode(a.ChaincodeAction)}
		endorsed := &pb.ChaincodeEndorsedAction{ProposalResponsePayload: encode(response), Endorsements: a.endorsements}
		message.Actions = append(message.Actions, &pb.TransactionAction{Payload: encode(&pb.ChaincodeActionPayload{Action: endorsed})})
	}
	return encode(&common.Payload{Header: tx.message(), Data: encode(&message)})
}

// encode encodes a message, and panics if it cannot.
func encode(message proto.Message) []byte {
	data, err := proto.Marshal(message)
	if err != nil {
		panic(err)
	}
	return data
}

// parse decodes a message from the peer, and panics if it is malformed.
func parse[Message any](data []byte) *Message {
	m := new(Message)
	if err := proto.Unmarshal(data, any(m).(proto.Message)); err != nil {
		panic(fmt.Errorf("%T: %w", m, err))
	}
	return m
}
