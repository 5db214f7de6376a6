package peer

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"aergo/cmd/aergo-fabric/wire"
	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/table"
)

// validationCodes maps the prefixes of the contract's refusals to Fabric's validation codes.
var validationCodes = map[string]wire.ValidationCode{
	"DUPLICATE_TXID":             wire.DuplicateTxID,
	"ENDORSEMENT_POLICY_FAILURE": wire.PolicyFailure,
	"MVCC_READ_CONFLICT":         wire.ReadConflict,
	"PHANTOM_READ_CONFLICT":      wire.PhantomRead,
}

// submission is a transaction that this peer has submitted. It holds either the transaction's batch, or the
// reason why the contract refused it immediately.
type submission struct {
	batch   object.Hash
	refusal wire.ValidationCode
}

// submit submits an endorsed transaction to the branch. As in Fabric, it succeeds even for a transaction that
// turns out to be invalid, and commitStatus reports why.
func (p *Peer) submit(ctx context.Context, r wire.Request) (wire.Empty, error) {
	var payload wire.Payload
	if err := decode(r.Signed.Message, &payload); err != nil {
		return wire.Empty{}, err
	}
	if _, err := p.checkHeader(payload.Header, r.Signed); err != nil {
		return wire.Empty{}, err
	}
	header := payload.Header.Channel
	c, err := p.openChannel(ctx, header.Channel, header.Extension.Chaincode.Name)
	if err != nil {
		return wire.Empty{}, err
	}
	tx, endorsements, err := readTransaction(payload)
	if err != nil {
		return wire.Empty{}, err
	}

	call := &table.Call{
		Contract: c.name, Function: "commit", Args: [][]byte{encodeTexts(tx.Header), encodeRecords(tx.Records), encodeRecords(endorsements)},
	}
	out, err := p.config.Repository.SubmitLines(ctx, strings.NewReader(""), repo.SubmitRequest{
		Branch: p.config.Branch, Message: c.name + "." + tx.Header[2] + " by " + tx.Header[1], Transactions: [][]table.Spec{{{Call: call}}},
		Wait: repo.UntilNow, // the client asks for the commit separately
	})
	if err == nil {
		p.submissions.Add(header.TxID, submission{batch: out.Batch})
		return wire.Empty{}, nil
	}
	if !errors.Is(err, repo.ErrRefused) {
		return wire.Empty{}, submitFailure(ctx, err)
	}

	switch code := codeOf(err.Error()); code {
	case wire.InvalidOtherwise:
		return wire.Empty{}, status.Error(codes.Aborted, err.Error())
	case wire.DuplicateTxID: // the first submission decides, and may not be in a block yet
	default:
		p.submissions.Add(header.TxID, submission{refusal: code})
	}
	return wire.Empty{}, nil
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
func readTransaction(payload wire.Payload) (tx transaction, endorsements [][]string, err error) {
	if len(payload.Transaction.Actions) != 1 {
		return tx, nil, status.Error(codes.InvalidArgument, "a transaction must have exactly one action")
	}
	action := payload.Transaction.Actions[0].Payload.Action
	err = json.Unmarshal(action.Payload.Action.Results, &tx)
	if err != nil || len(tx.Header) != 4 || tx.Header[0] != payload.Header.Channel.TxID {
		return tx, nil, status.Error(codes.InvalidArgument, "the results are not those that Endorse returns for this transaction")
	}
	for _, e := range action.Endorsements {
		endorsements = append(endorsements, []string{strings.ToValidUTF8(string(e.Endorser), "?"), hex.EncodeToString(e.Signature)})
	}
	return tx, endorsements, nil
}

// codeOf returns the validation code for the first known prefix in the text of a refusal. Later matches are
// ignored, because they could only come from a key that the text quotes.
func codeOf(refusal string) wire.ValidationCode {
	for part := range strings.SplitSeq(refusal, ": ") {
		if code, ok := validationCodes[part]; ok {
			return code
		}
	}
	return wire.InvalidOtherwise
}

// commitStatus waits until a transaction is final, or has failed.
func (p *Peer) commitStatus(ctx context.Context, signed wire.SignedMessage) (wire.CommitStatusResponse, error) {
	var r wire.CommitStatusRequest
	if err := decode(signed.Message, &r); err != nil {
		return wire.CommitStatusResponse{}, err
	}
	if _, err := p.authenticate(r.Identity, signed); err != nil {
		return wire.CommitStatusResponse{}, err
	}

	for {
		s, isOwn := p.submissions.Get(r.TxID)
		failure, err := p.awaitSubmission(ctx, s)
		if err != nil {
			return wire.CommitStatusResponse{}, err
		}
		// Check the ledger first, since another peer may have submitted the transaction too.
		height, isApplied, err := p.findTransaction(ctx, r)
		switch {
		case err != nil || isApplied:
			return wire.CommitStatusResponse{Code: wire.Valid, Height: height}, err
		case isOwn:
			return failure, nil
		}
		if err := pause(ctx); err != nil {
			return wire.CommitStatusResponse{}, err
		}
	}
}

// awaitSubmission waits until a submission is decided. It returns the status to report if the transaction is
// then missing from the ledger, because the contract refused it, or because it was lost or taken back.
func (p *Peer) awaitSubmission(ctx context.Context, s submission) (wire.CommitStatusResponse, error) {
	if s.batch.IsZero() {
		return wire.CommitStatusResponse{Code: s.refusal}, nil
	}
	out, err := p.config.Repository.Submission(ctx, p.config.Branch, s.batch, repo.UntilFinal)
	if err != nil && !errors.Is(err, repo.ErrNoSubmission) {
		return wire.CommitStatusResponse{}, err
	}

	failure := wire.CommitStatusResponse{Code: wire.InvalidOtherwise, Height: out.Height}
	if out.Held() && len(out.Excluded) > 0 {
		failure.Code = codeOf(string(out.Excluded[0].Found))
	}
	return failure, nil
}

// findTransaction returns the height at which a chaincode of the channel has applied a transaction.
func (p *Peer) findTransaction(ctx context.Context, r wire.CommitStatusRequest) (height uint64, isApplied bool, err error) {
	hasChannel := false
	for name := range p.chaincode {
		c, err := p.openContract(ctx, name)
		if err != nil {
			return 0, false, err
		}
		if c.channel != r.Channel {
			continue
		}

		hasChannel = true
		height, ok, err := c.heightOf(ctx, r.TxID)
		if ok || err != nil {
			return height, ok, err
		}
	}
	if !hasChannel {
		return 0, false, status.Errorf(codes.FailedPrecondition, "there is no channel %.80q", r.Channel)
	}
	return 0, false, nil
}
