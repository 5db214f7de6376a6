package peer

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"strings"

	"github.com/hyperledger/fabric-protos-go-apiv2/common"
	"github.com/hyperledger/fabric-protos-go-apiv2/gateway"
	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/table"
)

// validationCodes maps the prefixes of the contract's refusals to Fabric's validation codes.
var validationCodes = map[string]pb.TxValidationCode{
	"DUPLICATE_TXID":             pb.TxValidationCode_DUPLICATE_TXID,
	"ENDORSEMENT_POLICY_FAILURE": pb.TxValidationCode_ENDORSEMENT_POLICY_FAILURE,
	"MVCC_READ_CONFLICT":         pb.TxValidationCode_MVCC_READ_CONFLICT,
	"PHANTOM_READ_CONFLICT":      pb.TxValidationCode_PHANTOM_READ_CONFLICT,
}

// submission is a transaction that this peer has submitted. It holds either the transaction's batch, or the
// reason why the contract refused it immediately.
type submission struct {
	batch   object.Hash
	refusal pb.TxValidationCode
}

// Submit submits an endorsed transaction to the branch. As in Fabric, it succeeds even for a transaction that
// turns out to be invalid, and CommitStatus reports why.
func (p *Peer) Submit(ctx context.Context, r *gateway.SubmitRequest) (*gateway.SubmitResponse, error) {
	signed := r.PreparedTransaction
	var payload common.Payload
	if err := decode(signed.GetPayload(), &payload); err != nil {
		return nil, err
	}
	h, err := p.readHeader(payload.Header, signed.GetPayload(), signed.GetSignature())
	if err != nil {
		return nil, err
	}
	c, err := p.openChannel(ctx, h.channel, h.chaincode)
	if err != nil {
		return nil, err
	}
	tx, endorsements, err := readTransaction(h.id, payload.Data)
	if err != nil {
		return nil, err
	}

	call := &table.Call{
		Contract: c.name, Function: "commit", Args: [][]byte{encodeTexts(tx.Header), encodeRecords(tx.Records), encodeRecords(endorsements)},
	}
	out, err := p.config.Repository.SubmitLines(ctx, strings.NewReader(""), repo.SubmitRequest{
		Branch: p.config.Branch, Message: c.name + "." + tx.Header[2] + " by " + tx.Header[1], Transactions: [][]table.Spec{{{Call: call}}},
		Wait: repo.UntilNow, // the client asks for the commit separately
	})
	if err == nil {
		p.submissions.Add(h.id, submission{batch: out.Batch})
		return &gateway.SubmitResponse{}, nil
	}
	if !errors.Is(err, repo.ErrRefused) {
		return nil, submitFailure(ctx, err)
	}

	switch code := codeOf(err.Error()); code {
	case pb.TxValidationCode_INVALID_OTHER_REASON:
		return nil, status.Error(codes.Aborted, err.Error())
	case pb.TxValidationCode_DUPLICATE_TXID: // the first submission decides, and may not be in a block yet
	default:
		p.submissions.Add(h.id, submission{refusal: code})
	}
	return &gateway.SubmitResponse{}, nil
}

// submitFailure returns the error for a submission that the branch has not accepted. Clients try again after
// Unavailable, which would not help with a protected branch or a lack of rights or funds.
func submitFailure(ctx context.Context, err error) error {
	code := codes.Unavailable
	switch problem.Of(ctx, err).Exit {
	case problem.ExitNotPermitted:
		code = codes.PermissionDenied
	case problem.ExitNo:
		code = codes.FailedPrecondition
	}
	return status.Error(code, err.Error())
}

// readTransaction extracts from a Fabric transaction's payload the arguments with which to call the
// contract's function named commit.
func readTransaction(id string, data []byte) (tx transaction, endorsements [][]string, err error) {
	var message pb.Transaction
	if err := decode(data, &message); err != nil {
		return tx, nil, err
	}
	if len(message.Actions) != 1 {
		return tx, nil, status.Error(codes.InvalidArgument, "a transaction must have exactly one action")
	}
	var endorsed pb.ChaincodeActionPayload
	if err := decode(message.Actions[0].Payload, &endorsed); err != nil {
		return tx, nil, err
	}
	var response pb.ProposalResponsePayload
	if err := decode(endorsed.Action.GetProposalResponsePayload(), &response); err != nil {
		return tx, nil, err
	}
	var action pb.ChaincodeAction
	if err := decode(response.Extension, &action); err != nil {
		return tx, nil, err
	}

	err = json.Unmarshal(action.Results, &tx)
	if err != nil || len(tx.Header) != 4 || tx.Header[0] != id {
		return tx, nil, status.Error(codes.InvalidArgument, "the results are not those that Endorse returns for this transaction")
	}
	for _, e := range endorsed.Action.GetEndorsements() {
		endorsements = append(endorsements, []string{strings.ToValidUTF8(string(e.Endorser), "?"), hex.EncodeToString(e.Signature)})
	}
	return tx, endorsements, nil
}

// codeOf returns the validation code for the first known prefix in the text of a refusal. Later matches are
// ignored, because they could only come from a key that the text quotes.
func codeOf(refusal string) pb.TxValidationCode {
	for part := range strings.SplitSeq(refusal, ": ") {
		if code, ok := validationCodes[part]; ok {
			return code
		}
	}
	return pb.TxValidationCode_INVALID_OTHER_REASON
}

// CommitStatus waits until a transaction is final, or has failed.
func (p *Peer) CommitStatus(ctx context.Context, signed *gateway.SignedCommitStatusRequest) (*gateway.CommitStatusResponse, error) {
	var r gateway.CommitStatusRequest
	if err := decode(signed.Request, &r); err != nil {
		return nil, err
	}
	if _, err := p.authenticate(r.Identity, signed.Request, signed.Signature); err != nil {
		return nil, err
	}

	for {
		s, isOwn := p.submissions.Get(r.TransactionId)
		failure, err := p.awaitSubmission(ctx, s)
		if err != nil {
			return nil, err
		}
		// Check the ledger first, since another peer may have submitted the transaction too.
		height, isApplied, err := p.findTransaction(ctx, &r)
		switch {
		case err != nil || isApplied:
			return &gateway.CommitStatusResponse{Result: pb.TxValidationCode_VALID, BlockNumber: height}, err
		case isOwn:
			return failure, nil
		}
		if err := pause(ctx); err != nil {
			return nil, err
		}
	}
}

// awaitSubmission waits until a submission is decided. It returns the status to report if the transaction is
// then missing from the ledger, because the contract refused it, or because it was lost or taken back.
func (p *Peer) awaitSubmission(ctx context.Context, s submission) (*gateway.CommitStatusResponse, error) {
	if s.batch.IsZero() {
		return &gateway.CommitStatusResponse{Result: s.refusal}, nil
	}
	out, err := p.config.Repository.Submission(ctx, p.config.Branch, s.batch, repo.UntilFinal)
	if err != nil && !errors.Is(err, repo.ErrNoSubmission) {
		return nil, err
	}

	failure := &gateway.CommitStatusResponse{Result: pb.TxValidationCode_INVALID_OTHER_REASON, BlockNumber: out.Height}
	if out.Held() && len(out.Excluded) > 0 {
		failure.Result = codeOf(string(out.Excluded[0].Found))
	}
	return failure, nil
}

// findTransaction returns the height at which a chaincode of the channel has applied a transaction.
func (p *Peer) findTransaction(ctx context.Context, r *gateway.CommitStatusRequest) (height uint64, isApplied bool, err error) {
	hasChannel := false
	for name := range p.chaincode {
		c, err := p.openContract(ctx, name)
		if err != nil {
			return 0, false, err
		}
		if c.channel != r.ChannelId {
			continue
		}

		hasChannel = true
		height, ok, err := c.heightOf(ctx, r.TransactionId)
		if ok || err != nil {
			return height, ok, err
		}
	}
	if !hasChannel {
		return 0, false, status.Errorf(codes.FailedPrecondition, "there is no channel %.80q", r.ChannelId)
	}
	return 0, false, nil
}
