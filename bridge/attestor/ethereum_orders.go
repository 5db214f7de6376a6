package attestor

import (
	"context"
	"errors"
	"math"
	"math/big"
	"slices"

	"aergo/bridge/ethereumnode"
	"aergo/bridge/links"
	"aergo/contract/evm/abi"
	"aergo/contract/evm/wire"
	"aergo/contract/link"
	"aergo/contract/link/ethereum"
	"aergo/contract/link/message"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/words"
)

// accountDomain is the domain of the signature from which a witness's Ethereum key is derived. The signature
// is deterministic and never published, so the witness needs no second secret.
const accountDomain key.Domain = "aergo/ethereum/account/v1"

// serveAsFormerWitness lets a former witness of a link vote at its gateway, until the gateway has rotated to
// the new witnesses. For any other identity it returns notWitness.
func (r *round) serveAsFormerWitness(ctx context.Context, req Request, notWitness error) error {
	e, err := openEthereum(ctx, r, req)
	if err != nil || e.gateway == nil || e.forkBlock != nil || e.gateway.Witnesses.Weights[e.account().Address] == nil {
		return notWitness
	}
	r.note("%s is no witness of %s any more, but votes until the gateway has the new witnesses", r.client.Options.Identity, req.Link)
	return e.serveGateway(ctx, req.Messages)
}

func (r *round) account() wire.Account {
	secret := r.key.Sign(accountDomain, r.lineage, object.Hash{})
	return wire.NewAccount(object.Sum(secret[:]))
}

func currentBranch(ctx context.Context, c *links.Client) (string, error) {
	if c.Branch != "" {
		return string(c.Branch), nil
	}
	status, err := c.API.Status(ctx)
	return string(status.Branch), err
}

// useOrigin returns the client that a witness should use for the named link. In a clone, the witness of a
// gateway must read from and submit to the origin. The reason is that a push can merge the clone's own
// commits, which changes the IDs of their messages, so the IDs would no longer match the IDs that the gateway
// has paid.
func useOrigin(ctx context.Context, c *links.Client, name string) (*links.Client, error) {
	l, err := c.Link(ctx, name)
	if err != nil || l.Kind != ethereum.Name || c.Remote != "" {
		return c, err
	}
	if _, chain, err := ethereum.ChainOf(l); err != nil || !chain.HasGateway() {
		return c, err
	}

	origin := *c
	if origin.Remote, err = c.FindOrigin(ctx); err != nil {
		return nil, err
	}
	return &origin, origin.Fetch(ctx)
}

// serveGateway publishes the witness's Ethereum address, and its votes for the instructions that the gateway
// has yet to carry out. If relays is set, it also sends the gateway the instructions that have a quorum of
// votes.
func (e *ethereumChain) serveGateway(ctx context.Context, relays bool) error {
	// A merge runs a message's call again, which gives the message a new ID, and the gateway would pay for
	// both IDs. So vote only on the commits of the link's branch.
	branch, err := currentBranch(ctx, e.client)
	if err != nil {
		return err
	}
	if e.client.Pending || branch != e.link.Branch {
		e.note("the gateway pays only for what is committed on branch %s, so nothing is signed here", e.link.Branch)
		return nil
	}

	account := e.account()
	sigs, err := e.loadSignatures(ctx)
	if err != nil {
		return err
	}
	isNew := e.trust.IsActive(e.key.Public()) && sigs.announce(account.Address)
	if isNew || e.gateway.Epoch == 0 {
		e.note("%s votes at the gateway as %s", e.client.Options.Identity, account.Address)
	}

	orders, err := e.openOrders(ctx, sigs)
	if err != nil {
		return err
	}
	digests := make([]wire.Hash, len(orders))
	for i, o := range orders {
		if digests[i], err = e.gateway.Digest(o); err != nil {
			return err
		}
	}
	var supported []wire.Hash
	if e.gateway.Witnesses.Weights[account.Address] != nil {
		supported = digests
	}
	if added := sigs.setVotes(account, supported); added > 0 {
		e.note("voted for %s of the gateway", words.Count(int64(added), "order", ""))
	}
	if err := sigs.save(ctx); err != nil || !relays {
		return err
	}
	return e.sendOrders(ctx, sigs, orders, digests)
}

// openOrders returns the instructions for the gateway, such as payments and refunds, that the ledger's state
// requires and the gateway has not executed. A change of the witnesses comes last, because it invalidates the
// votes for the other instructions.
//
// The instructions depend only on the ledger and the gateway, so all witnesses sign the same digests without
// agreeing on them first.
func (e *ethereumChain) openOrders(ctx context.Context, sigs *signatureSet) (orders []ethereumnode.Order, err error) {
	if e.gateway.Epoch == 0 {
		e.note("the gateway has not started; its creator must call start with the witnesses' addresses")
		return nil, nil
	}
	payments, err := e.payments(ctx)
	if err != nil {
		return nil, err
	}
	refunds, err := e.refunds(ctx)
	if err != nil {
		return nil, err
	}
	orders = append(payments, refunds...)

	next, reached := ethereumnode.Signers{Weights: map[wire.Address]*big.Int{}, Quorum: e.trust.Witnesses.Quorum()}, new(big.Int)
	for i, w := range e.trust.Witnesses {
		address, ok := sigs.addressOf(w.Key)
		if !ok || !e.trust.IsActive(w.Key) || e.trust.Witnesses[:i].Has(w.Key) {
			continue
		}
		weight := e.trust.Witnesses.Weight([]key.Public{w.Key})
		reached.Add(reached, weight)
		if had := next.Weights[address]; had != nil { // claiming another witness's address only gives one's own weight away
			weight.Add(weight, had)
		}
		next.Weights[address] = weight
	}
	if reached.Cmp(next.Quorum) >= 0 && !next.Equal(e.gateway.Witnesses) {
		orders = append(orders, ethereumnode.Order{Next: next})
	}
	return orders, nil
}

// payments returns the orders that tell the gateway on Ethereum to release the tokens which the ledger's
// messages send there. The messages of one block of the ledger share an order, so that the gateway checks the
// witnesses' votes only once for all of them.
func (e *ethereumChain) payments(ctx context.Context) (orders []ethereumnode.Order, err error) {
	sent, err := e.inFlight(ctx)
	if err != nil || len(sent) == 0 {
		return nil, err
	}
	head, err := e.node.Header(ctx, e.head)
	if err != nil {
		return nil, err
	}

	var groups [][]ethereumnode.Release
	var sentAt uint64
	for _, row := range sent {
		release, refusal := e.releaseOf(row)
		if refusal != "" {
			continue
		}
		if len(groups) == 0 || row.Number("sent_at") != sentAt || len(groups[len(groups)-1]) == ethereumnode.MaxReleases {
			groups, sentAt = append(groups, nil), row.Number("sent_at")
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], release)
	}

	for _, group := range groups {
		for _, release := range group {
			height, err := e.gateway.ReleasedAt(ctx, release.ID)
			if err != nil {
				return nil, err
			}
			if height == 0 && head.TimeMillis <= release.DeadlineSeconds*1000 {
				orders = append(orders, ethereumnode.Order{Releases: group})
				break
			}
		}
	}
	return orders, nil
}

// refunds returns an instruction to the gateway to pay back each deposit that the ledger has refused. Each
// instruction has the ID of the deposit's message, and no deadline.
func (e *ethereumChain) refunds(ctx context.Context) (orders []ethereumnode.Order, err error) {
	inbox, err := e.client.Records(ctx, message.Inbox)
	inbox = slices.DeleteFunc(inbox, func(r link.Record) bool {
		return r.Hash("source") != e.link.Lineage || r["sender"].Text() != e.gateway.Coin || r["state"].Text() != message.Refused
	})

	for _, row := range inbox {
		release := ethereumnode.Release{ID: row.Hash("id"), DeadlineSeconds: math.MaxInt64}
		if height, err := e.gateway.ReleasedAt(ctx, release.ID); err != nil {
			return nil, err
		} else if height > 0 {
			continue
		}
		if args, _ := abi.Elements(row["arguments"]); len(args) == 2 {
			release.Amount, _ = abi.Integer(args[1])
		}
		if release.Receiver, err = e.gateway.Depositor(ctx, row.Number("number")); err != nil {
			return nil, err
		}
		if release.Amount != nil && release.Receiver != (wire.Address{}) {
			orders = append(orders, ethereumnode.Order{Releases: []ethereumnode.Release{release}})
		}
	}
	return orders, err
}

// sendOrders sends the orders that have a quorum. An order that the gateway refuses does not stop the others.
func (e *ethereumChain) sendOrders(ctx context.Context, sigs *signatureSet, orders []ethereumnode.Order, digests []wire.Hash) (err error) {
	var sender *ethereumnode.Sender
	for i, o := range orders {
		about := words.Count(int64(len(o.Releases)), "release", "")
		if o.Releases == nil {
			about = "the new witnesses"
		}
		votes := e.gateway.Witnesses.Certify(digests[i], func(a wire.Address) []byte { return sigs.voteOf(a, digests[i]) })
		if votes == nil {
			e.note("the order for %s waits for votes", about)
			continue
		}
		if sender == nil {
			if sender, err = e.node.NewSender(ctx, e.chain.ID, e.account(), e.gateway.Address); err != nil {
				return err
			}
		}

		switch hash, err := sender.Submit(ctx, o, votes); {
		case errors.Is(err, ethereumnode.ErrReverts):
			e.note("the gateway refuses the order for %s: %v", about, err)
		case err != nil:
			return err
		case hash == wire.Hash{}:
			e.note("the order for %s waits for an earlier transaction", about)
		default:
			e.note("sent %s to the gateway in transaction %s", about, hash)
		}
	}
	return nil
}
