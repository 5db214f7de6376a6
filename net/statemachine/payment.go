package statemachine

import (
	"context"
	"fmt"

	"aergo/consensus/directorytree"
	"aergo/internal/hint"
	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
)

// payment is a caller's signed consent to pay for a block, branch or tag that a delegate has made for them.
// The signature also covers the head that the default branch had before the delegate's turn to make blocks,
// so the payment is valid in no other turn.
type payment struct {
	subject   object.Hash // the ID of a block or branch, or the hash of a tag's name
	payer     key.Public
	signature key.Signature
}

const (
	domainPayment key.Domain = "aergo/payment/v1"
	// maxPayments is the number of [payment] values that fit into the extension field of a batch with the
	// network's own contract calls.
	maxPayments = 400
)

// paymentID returns the hash that a caller signs to pay for subject, which identifies a block, branch or tag.
// The argument from is the Tree of Life before the delegate's current turn.
func paymentID(subject object.Hash, from *directorytree.Tree) object.Hash {
	governed, _ := from.Branch(from.Default)
	return object.Sum(append(subject[:], governed.Head[:]...))
}

// signPayments returns the caller's payments for the blocks, branches and tags in m.unsigned. It fails with
// governance.ErrUnsigned if the caller is a peer, whose key this node lacks: the node would otherwise sign,
// and pay, in the peer's place.
func (s *Sandbox) signPayments(ctx context.Context, caller *plumbing.Repository, m *meter) ([]payment, error) {
	if len(s.payments)+len(m.unsigned) > maxPayments {
		return nil, hint.With(fmt.Errorf("%w: one turn takes at most %d paid commits, branches and tags", plumbing.ErrTooLarge, maxPayments),
			"nothing was changed; try again with fewer at a time")
	}
	by, err := caller.Signer(ctx, caller.Opts.Identity)
	isPeer := by.Identity.Key == m.producer && caller.Opts.Who != "" && caller.Opts.Who != caller.Opts.Identity
	if err != nil || isPeer {
		return nil, governance.ErrUnsigned
	}

	var payments []payment
	for _, subject := range m.unsigned {
		signature := by.Private.Sign(domainPayment, m.ledger.Directory.Lineage, paymentID(subject, s.at))
		payments = append(payments, payment{subject, by.Identity.Key, signature})
	}
	return payments, nil
}

// encodePayments encodes payments for the first system batch of a block. The result is empty, or [[subject,
// key, signature]*].
func encodePayments(payments []payment) []byte {
	if len(payments) == 0 {
		return nil
	}
	data := object.AppendArray(nil, len(payments))
	for _, p := range payments {
		data = object.AppendHash(object.AppendArray(data, 3), p.subject)
		data = object.AppendBytes(object.AppendBytes(data, p.payer[:]), p.signature[:])
	}
	return data
}

// readPayments verifies and returns the payments in the first batch of b, the block with the network's own
// calls of the governor (the system block). b may be nil.
func (t *transition) readPayments(b *newBlock) ([]payment, error) {
	if b == nil {
		return nil, nil
	}
	data, _ := object.FindExtension(b.batches[0].Extensions, object.ExtensionSystem)
	if len(data) == 0 {
		return nil, nil
	}

	r := object.NewReader(data)
	payments := make([]payment, r.Array(maxPayments))
	for i := range payments {
		r.ArrayOf(3)
		p := payment{subject: r.Hash(), payer: key.Public(r.Hash())}
		copy(p.signature[:], r.Bytes(len(p.signature)))
		if t.ledger.Keys.Verify(p.payer, domainPayment, t.ledger.Directory.Lineage, paymentID(p.subject, t.from), p.signature) != nil {
			return nil, fmt.Errorf("%w: payment %d has a bad signature", directorytree.ErrInvalid, i)
		}
		payments[i] = p
	}
	return payments, r.End()
}
