package peer

import (
	"context"
	"errors"
	"fmt"

	"github.com/hyperledger/fabric-protos-go-apiv2/gateway"
	"github.com/hyperledger/fabric-protos-go-apiv2/orderer"
	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"aergo/ops/contracts"
	"aergo/repo"
)

// ChaincodeEvents sends the events of chaincode from a block on, until the client leaves.
func (p *Peer) ChaincodeEvents(signed *gateway.SignedChaincodeEventsRequest, stream gateway.Gateway_ChaincodeEventsServer) error {
	ctx := stream.Context()
	var r gateway.ChaincodeEventsRequest
	if err := decode(signed.Request, &r); err != nil {
		return err
	}
	if _, err := p.authenticate(r.Identity, signed.Request, signed.Signature); err != nil {
		return err
	}
	c, err := p.openChannel(ctx, r.ChannelId, r.ChaincodeId)
	if err != nil {
		return err
	}

	start := startHeight(r.StartPosition, c.height)
	if err := c.checkCheckpoint(ctx, r.AfterTransactionId, start); err != nil {
		return err
	}
	before, err := p.config.Repository.Resolve(ctx, fmt.Sprintf("%s@%d", c.block, min(max(start, 1)-1, c.height)))
	if err != nil {
		return err
	}
	if err := stream.SendHeader(nil); err != nil { // the header shows the client that the start is fixed
		return err
	}

	isSkipping := r.AfterTransactionId != "" // skip the first block's events through that transaction
	return p.followEvents(ctx, c.name, before.ID.String(), func(e *pb.ChaincodeEvent, height uint64) error {
		// Filter by height only if the stream starts above the next block. Otherwise send every new event,
		// since a pull can bring events at lower heights.
		if start > c.height+1 && height < start {
			return nil
		}
		if height == start && isSkipping {
			isSkipping = e.TxId != r.AfterTransactionId
			return nil
		}
		return stream.Send(&gateway.ChaincodeEventsResponse{Events: []*pb.ChaincodeEvent{e}, BlockNumber: height})
	})
}

// checkCheckpoint checks that the last transaction which a client has seen is still in its block. If another
// block has replaced that block, resuming there would skip the new block's events.
func (c *contract) checkCheckpoint(ctx context.Context, id string, height uint64) error {
	if id == "" {
		return nil
	}
	found, isApplied, err := c.heightOf(ctx, id)
	if err == nil && (!isApplied || found != height) {
		err = status.Errorf(codes.FailedPrecondition, "the checkpoint's transaction is not in block %d; listen again without it", height)
	}
	return err
}

func startHeight(position *orderer.SeekPosition, head uint64) uint64 {
	switch {
	case position.GetSpecified() != nil:
		return position.GetSpecified().Number
	case position.GetOldest() != nil:
		return 0
	case position.GetNewest() != nil:
		return head
	}
	return head + 1
}

// followEvents calls send for each event of chaincode after a block, until there is an error.
func (p *Peer) followEvents(ctx context.Context, name, after string, send func(e *pb.ChaincodeEvent, height uint64) error) error {
	for {
		head, err := p.config.Repository.Resolve(ctx, string(p.config.Branch))
		if err != nil {
			return err
		}
		at := head.ID.String()
		if at != after {
			request := repo.EventsRequest{At: at, After: after, Contract: name, Event: "ChaincodeEvent"}
			err := p.config.Repository.Events(ctx, request, func(e repo.TracedEvent) error {
				if len(e.Values) != 3 {
					return fmt.Errorf("contract %s is not from the template chaincode", name)
				}
				return send(&pb.ChaincodeEvent{
					ChaincodeId: name, TxId: string(contentOf(e.Values[0])), EventName: string(contentOf(e.Values[1])),
					Payload: contentOf(e.Values[2]),
				}, e.Height)
			})
			if errors.Is(err, contracts.ErrPosition) {
				return status.Errorf(codes.Aborted, "branch %s no longer has block %.8s, so events may have been taken back", p.config.Branch, after)
			}
			if err != nil {
				return err
			}
			after = at
		}
		if err := pause(ctx); err != nil {
			return err
		}
	}
}
