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

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/anypb"

	"aergo/cmd/aergo-fabric/wire"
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
	response wire.Response
	event    *wire.Event
}

// execute runs a proposal at the branch's head.
func (p *Peer) execute(ctx context.Context, prop *proposal) (*execution, error) {
	c, err := p.openChannel(ctx, prop.header.Channel.Channel, prop.chaincode)
	if err != nil {
		return nil, err
	}
	e := &execution{simulation: newSimulation(c), proposal: prop}
	last, err := p.chaincode[c.name].invoke(ctx, prop, e.simulation)
	if err != nil {
		return nil, err
	}

	e.event = last.Event
	if last.Type == wire.Error {
		return nil, fmt.Errorf("chaincode has failed: %s", last.Payload)
	}
	if err := wire.Unmarshal(last.Payload, &e.response); err != nil {
		return nil, err
	}
	if e.response.Status >= wire.StatusRefused {
		return nil, fmt.Errorf("chaincode response %d, %s", e.response.Status, e.response.Message)
	}
	return e, e.failure
}

// sign returns this peer's endorsement of an execution, and the hash that it has signed.
func (p *Peer) sign(ctx context.Context, e *execution) (wire.ProposalResponse, object.Hash, error) {
	records, err := e.records(ctx, e.event)
	if err != nil {
		return wire.ProposalResponse{}, object.Hash{}, err
	}
	prop := e.proposal
	function := strings.ToValidUTF8(fmt.Sprintf("%.200s", prop.input.Args[0]), "?")
	header := []string{prop.header.Channel.TxID, prop.creator, function, prop.time.Format(time.RFC3339Nano)}
	tx := transaction{Header: header, Records: records}
	digest, err := e.contract.digest(ctx, tx)
	if err != nil {
		return wire.ProposalResponse{}, digest, err
	}

	results, _ := json.Marshal(tx) // cannot fail on strings
	public, signature := p.config.Key.Public(), p.config.Key.Sign(endorsementDomain, e.contract.scope, digest)
	return wire.ProposalResponse{
		Response:    e.response,
		Payload:     wire.ResponsePayload{Action: wire.ChaincodeAction{Results: results, Response: e.response}},
		Endorsement: wire.Endorsement{Endorser: public[:], Signature: signature[:]},
	}, digest, nil
}

// processProposal endorses a proposal for another peer's gateway.
func (p *Peer) processProposal(ctx context.Context, signed wire.SignedMessage) (wire.ProposalResponse, error) {
	prop, err := p.readProposal(signed)
	if err != nil {
		return wire.ProposalResponse{}, err
	}
	p.catchUp(ctx)
	e, err := p.execute(ctx, prop)
	if err != nil {
		return wire.ProposalResponse{}, err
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

// evaluate returns the result of a proposal, and changes nothing.
func (p *Peer) evaluate(ctx context.Context, r wire.Request) (wire.EvaluateResponse, error) {
	prop, err := p.readProposal(r.Signed)
	if err != nil {
		return wire.EvaluateResponse{}, err
	}
	e, err := p.execute(ctx, prop)
	if err != nil {
		return wire.EvaluateResponse{}, withStatusCode(codes.Unknown, err)
	}
	return wire.EvaluateResponse{Result: e.response}, nil
}

// endorse runs a proposal, collects enough endorsements, and returns a transaction for the client to sign.
func (p *Peer) endorse(ctx context.Context, r wire.Request) (wire.EndorseResponse, error) {
	prop, err := p.readProposal(r.Signed)
	if err != nil {
		return wire.EndorseResponse{}, err
	}
	// A client lists organizations so that no other organization sees the proposal's transient data. The list
	// therefore must not be ignored.
	if len(r.Organizations) > 0 && len(p.endorsers) > 0 {
		return wire.EndorseResponse{}, status.Error(codes.Unimplemented, "a proposal cannot choose its endorsing organizations")
	}

	e, err := p.execute(ctx, prop)
	if err != nil {
		return wire.EndorseResponse{}, withStatusCode(codes.Aborted, err)
	}
	own, digest, err := p.sign(ctx, e)
	if err != nil {
		return wire.EndorseResponse{}, withStatusCode(codes.Aborted, err)
	}
	endorsements, err := p.collect(ctx, e, own, digest)
	if err != nil {
		return wire.EndorseResponse{}, err
	}

	endorsed := wire.EndorsedAction{Payload: own.Payload, Endorsements: endorsements}
	action := wire.TransactionAction{Payload: wire.ActionPayload{Action: endorsed}}
	payload := wire.Payload{Header: prop.header, Transaction: wire.Transaction{Actions: []wire.TransactionAction{action}}}
	return wire.EndorseResponse{Prepared: wire.SignedMessage{Message: wire.Marshal(payload)}}, nil
}

// collect asks the other peers in turn, until enough endorsers agree with this peer's response. The returned
// endorsements identify their endorsers by name rather than by key.
func (p *Peer) collect(ctx context.Context, e *execution, own wire.ProposalResponse, digest object.Hash) ([]wire.Endorsement, error) {
	var endorsements []wire.Endorsement
	add := func(r wire.ProposalResponse) error {
		if !bytes.Equal(wire.Marshal(r.Payload), wire.Marshal(own.Payload)) {
			return errors.New("its result differs from the gateway's")
		}
		name, err := e.contract.verify(r.Endorsement, digest)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(endorsements, func(earlier wire.Endorsement) bool { return string(earlier.Endorser) == name }) {
			return fmt.Errorf("%s has already endorsed", name)
		}
		endorsements = append(endorsements, wire.Endorsement{Endorser: []byte(name), Signature: r.Endorsement.Signature})
		return nil
	}

	var failures []wire.ErrorDetail
	if err := add(own); err != nil {
		failures = append(failures, wire.ErrorDetail{Address: "gateway", Message: err.Error()})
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
			failures = append(failures, wire.ErrorDetail{Address: conn.Target(), Message: status.Convert(err).Message()})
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

func askEndorser(ctx context.Context, conn *grpc.ClientConn, e *execution) (response wire.ProposalResponse, err error) {
	ctx, cancel := context.WithTimeout(ctx, maxEndorserWait)
	defer cancel()
	ctx = metadata.AppendToOutgoingContext(ctx, heightHeader, strconv.FormatUint(e.contract.height, 10))
	err = conn.Invoke(ctx, "/protos.Endorser/ProcessProposal", e.proposal.signed, &response)
	return response, err
}

// verify checks an endorsement of digest against the policy, and returns the endorser's name.
func (p policy) verify(e wire.Endorsement, digest object.Hash) (string, error) {
	public, err := key.PublicFromBytes(e.Endorser)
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
	return detailedError(code, message, wire.ErrorDetail{Address: "gateway", Message: message})
}

// detailedError returns a gRPC error with ErrorDetails, where Fabric's applications look for the causes.
func detailedError(code codes.Code, message string, details ...wire.ErrorDetail) error {
	s := status.New(code, message).Proto()
	for _, d := range details {
		s.Details = append(s.Details, &anypb.Any{TypeUrl: "type.googleapis.com/gateway.ErrorDetail", Value: wire.Marshal(d)})
	}
	return status.ErrorProto(s)
}
