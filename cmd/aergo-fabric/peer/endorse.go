package peer

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hyperledger/fabric-protos-go-apiv2/common"
	"github.com/hyperledger/fabric-protos-go-apiv2/gateway"
	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/anypb"

	"aergo/repo/key"
	"aergo/repo/object"
)

const (
	// heightHeader is the gRPC header with the height at which the gateway has run a proposal. Nodes of a
	// network learn of a block at different times, and an endorser that is behind would disagree.
	heightHeader = "aergo-height"
	maxLag       = 2 * time.Second
	// maxEndorserWait is the longest time that a working endorser can take to answer.
	maxEndorserWait = maxLag + maxRunTime
)

// execution is the result of successfully running the chaincode call that a Fabric client has proposed.
type execution struct {
	*simulation
	proposal *proposal
	response pb.Response
	event    *pb.ChaincodeEvent
}

// execute runs a proposal at the branch's head.
func (p *Peer) execute(ctx context.Context, prop *proposal) (*execution, error) {
	c, err := p.openChannel(ctx, prop.channel, prop.chaincode)
	if err != nil {
		return nil, err
	}
	e := &execution{simulation: newSimulation(c), proposal: prop}
	last, err := p.chaincode[c.name].invoke(ctx, prop, e.simulation)
	if err != nil {
		return nil, err
	}

	e.event = last.ChaincodeEvent
	if last.Type == pb.ChaincodeMessage_ERROR {
		return nil, fmt.Errorf("chaincode has failed: %s", last.Payload)
	}
	if err := unmarshal(last.Payload, &e.response); err != nil {
		return nil, err
	}
	if e.response.Status >= int32(common.Status_BAD_REQUEST) {
		return nil, fmt.Errorf("chaincode response %d, %s", e.response.Status, e.response.Message)
	}
	return e, e.failure
}

// sign returns this peer's endorsement of an execution, and the hash that it has signed.
func (p *Peer) sign(ctx context.Context, e *execution) (*pb.ProposalResponse, object.Hash, error) {
	records, err := e.records(ctx, e.event)
	if err != nil {
		return nil, object.Hash{}, err
	}
	prop := e.proposal
	function := strings.ToValidUTF8(fmt.Sprintf("%.200s", prop.args[0]), "?")
	header := []string{prop.id, prop.creator, function, prop.time.Format(time.RFC3339Nano)}
	tx := transaction{Header: header, Records: records}
	digest, err := e.contract.digest(ctx, tx)
	if err != nil {
		return nil, digest, err
	}

	results, _ := json.Marshal(tx) // cannot fail on strings
	public, signature := p.config.Key.Public(), p.config.Key.Sign(endorsementDomain, e.contract.scope, digest)
	action := &pb.ChaincodeAction{Results: results, Response: &e.response}
	return &pb.ProposalResponse{
		Response:    &e.response,
		Payload:     encode(&pb.ProposalResponsePayload{Extension: encode(action)}),
		Endorsement: &pb.Endorsement{Endorser: public[:], Signature: signature[:]},
	}, digest, nil
}

// ProcessProposal endorses a proposal for another peer's gateway.
func (p *Peer) ProcessProposal(ctx context.Context, signed *pb.SignedProposal) (*pb.ProposalResponse, error) {
	prop, err := p.readProposal(signed)
	if err != nil {
		return nil, err
	}
	p.catchUp(ctx)
	e, err := p.execute(ctx, prop)
	if err != nil {
		return nil, err
	}
	response, _, err := p.sign(ctx, e)
	return response, err
}

// catchUp waits a short time for the branch to reach the height that the gateway has seen.
func (p *Peer) catchUp(ctx context.Context) {
	height, _ := strconv.ParseUint(strings.Join(metadata.ValueFromIncomingContext(ctx, heightHeader), ""), 10, 64) // 0 if absent
	ctx, cancel := context.WithTimeout(ctx, maxLag)
	defer cancel()
	for {
		head, err := p.config.Repository.Resolve(ctx, string(p.config.Branch))
		if err != nil || head.Height >= height || pause(ctx) != nil {
			return
		}
	}
}

// Evaluate returns the result of a proposal, and changes nothing.
func (p *Peer) Evaluate(ctx context.Context, r *gateway.EvaluateRequest) (*gateway.EvaluateResponse, error) {
	prop, err := p.readProposal(r.ProposedTransaction)
	if err != nil {
		return nil, err
	}
	e, err := p.execute(ctx, prop)
	if err != nil {
		return nil, withStatusCode(codes.Unknown, err)
	}
	return &gateway.EvaluateResponse{Result: &e.response}, nil
}

// Endorse runs a proposal, collects enough endorsements, and returns a transaction for the client to sign.
func (p *Peer) Endorse(ctx context.Context, r *gateway.EndorseRequest) (*gateway.EndorseResponse, error) {
	prop, err := p.readProposal(r.ProposedTransaction)
	if err != nil {
		return nil, err
	}
	// A client lists organizations so that no other organization sees the proposal's transient data. The list
	// therefore must not be ignored.
	if len(r.EndorsingOrganizations) > 0 && len(p.endorsers) > 0 {
		return nil, status.Error(codes.Unimplemented, "a proposal cannot choose its endorsing organizations")
	}

	e, err := p.execute(ctx, prop)
	if err != nil {
		return nil, withStatusCode(codes.Aborted, err)
	}
	own, digest, err := p.sign(ctx, e)
	if err != nil {
		return nil, withStatusCode(codes.Aborted, err)
	}
	endorsements, err := p.collect(ctx, e, own, digest)
	if err != nil {
		return nil, err
	}

	endorsed := &pb.ChaincodeEndorsedAction{ProposalResponsePayload: own.Payload, Endorsements: endorsements}
	tx := &pb.Transaction{Actions: []*pb.TransactionAction{{Payload: encode(&pb.ChaincodeActionPayload{Action: endorsed})}}}
	payload := &common.Payload{Header: prop.encodedHeader, Data: encode(tx)}
	return &gateway.EndorseResponse{PreparedTransaction: &common.Envelope{Payload: encode(payload)}}, nil
}

// collect asks the other peers in turn, until enough endorsers agree with this peer's response. The returned
// endorsements identify their endorsers by name rather than by key.
func (p *Peer) collect(ctx context.Context, e *execution, own *pb.ProposalResponse, digest object.Hash) ([]*pb.Endorsement, error) {
	var endorsements []*pb.Endorsement
	add := func(r *pb.ProposalResponse) error {
		if !bytes.Equal(r.Payload, own.Payload) {
			return errors.New("its result differs from the gateway's")
		}
		name, err := e.contract.verify(r.Endorsement, digest)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(endorsements, func(earlier *pb.Endorsement) bool { return string(earlier.Endorser) == name }) {
			return fmt.Errorf("%s has already endorsed", name)
		}
		endorsements = append(endorsements, &pb.Endorsement{Endorser: []byte(name), Signature: r.Endorsement.Signature})
		return nil
	}

	var failures []*gateway.ErrorDetail
	if err := add(own); err != nil {
		failures = append(failures, &gateway.ErrorDetail{Address: "gateway", Message: err.Error()})
	}
	for _, conn := range p.endorsers {
		if len(endorsements) >= e.contract.needed {
			break
		}
		response, err := askEndorser(ctx, conn, e)
		if err == nil {
			err = add(response)
		}
		if err != nil {
			message := strings.ToValidUTF8(status.Convert(err).Message(), "?")
			failures = append(failures, &gateway.ErrorDetail{Address: conn.Target(), Message: message})
		}
	}

	if len(endorsements) < e.contract.needed {
		parts := []string{fmt.Sprintf("only %d of %d required endorsers agree", len(endorsements), e.contract.needed)}
		for _, f := range failures {
			parts = append(parts, f.Address+": "+f.Message)
		}
		return nil, detailedError(codes.Aborted, strings.Join(parts, "; "), failures...)
	}
	return endorsements, nil
}

func askEndorser(ctx context.Context, conn *grpc.ClientConn, e *execution) (*pb.ProposalResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, maxEndorserWait)
	defer cancel()
	ctx = metadata.AppendToOutgoingContext(ctx, heightHeader, strconv.FormatUint(e.contract.height, 10))
	return pb.NewEndorserClient(conn).ProcessProposal(ctx, e.proposal.signed)
}

// verify checks an endorsement of digest against the policy, and returns the endorser's name.
func (p policy) verify(e *pb.Endorsement, digest object.Hash) (string, error) {
	public, err := key.PublicFromBytes(e.GetEndorser())
	if err != nil {
		return "", err
	}
	name, ok := p.endorsers[public]
	if !ok {
		return "", fmt.Errorf("key %s is not in the endorsement policy", public.Short())
	}
	signature, err := key.SignatureFromBytes(e.Signature)
	if err != nil {
		return "", err
	}
	return name, key.Verify(public, endorsementDomain, p.scope, digest, signature)
}

// withStatusCode gives an error of this peer's own execution a gRPC status code, unless it has one.
func withStatusCode(code codes.Code, err error) error {
	if _, hasCode := status.FromError(err); hasCode {
		return err
	}
	message := strings.ToValidUTF8(err.Error(), "?")
	return detailedError(code, message, &gateway.ErrorDetail{Address: "gateway", Message: message})
}

// detailedError returns a gRPC error with ErrorDetails, where Fabric's applications look for the causes.
func detailedError(code codes.Code, message string, details ...*gateway.ErrorDetail) error {
	s := status.New(code, message).Proto()
	for _, d := range details {
		s.Details = append(s.Details, &anypb.Any{TypeUrl: "type.googleapis.com/gateway.ErrorDetail", Value: encode(d)})
	}
	return status.ErrorProto(s)
}
