package ethereumnode

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"math/big"
	"slices"

	"aergo/contract/evm/wire"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/repo/object"
	"aergo/table/decimal"
)

// Signers is a gateway's set of witnesses: the weights of their addresses, and the quorum.
type Signers struct {
	Weights map[wire.Address]*big.Int
	Quorum  *big.Int
}

// Equal reports whether two sets have the same addresses, weights and quorum.
func (s Signers) Equal(other Signers) bool {
	isSame := func(a, b *big.Int) bool { return a.Cmp(b) == 0 }
	return isSame(s.Quorum, other.Quorum) && maps.EqualFunc(s.Weights, other.Weights, isSame)
}

func (s Signers) addresses() []wire.Address {
	return slices.SortedFunc(maps.Keys(s.Weights), func(a, b wire.Address) int { return bytes.Compare(a[:], b[:]) })
}

// Arguments returns the signers' addresses, weights and quorum, as the arguments of the gateway's functions
// "start" and "rotate".
func (s Signers) Arguments() []lang.Value {
	var addresses, weights []lang.Value
	for _, a := range s.addresses() {
		addresses, weights = append(addresses, lang.OfText(a.String())), append(weights, numberOf(s.Weights[a]))
	}
	return []lang.Value{listOf(addresses...), listOf(weights...), numberOf(s.Quorum)}
}

// Certify returns just enough valid votes for digest to reach the quorum, in the order that the gateway
// requires, or nil if there are too few. voteOf returns the unverified signature of an address.
func (s Signers) Certify(digest wire.Hash, voteOf func(wire.Address) []byte) (votes []byte) {
	weight := new(big.Int)
	for _, a := range s.addresses() {
		if vote := voteOf(a); a.HasSigned(digest, vote) {
			votes = append(votes, vote...)
			if weight.Add(weight, s.Weights[a]).Cmp(s.Quorum) >= 0 {
				return votes
			}
		}
	}
	return nil
}

// numberOf converts n to a lang.Value. ABI encoding later rejects a number that does not fit its type.
func numberOf(n *big.Int) lang.Value { return lang.OfExact(decimal.NewFromBig(n, 0)) }

func listOf(elements ...lang.Value) lang.Value {
	list, _ := lang.OfList(elements) // cannot fail: these lists are short and shallow
	return list
}

// Release is an instruction to the gateway to pay Amount tokens to Receiver, for the message with the given
// ID.
type Release struct {
	ID              object.Hash
	Receiver        wire.Address
	Amount          *big.Int
	DeadlineSeconds uint64
}

// MaxReleases is the maximum number of token releases in one [Order] to the gateway on Ethereum.
const MaxReleases = 32

// Order instructs a gateway to release tokens, or to change its witnesses. The witnesses vote on each order.
type Order struct {
	Releases []Release
	Next     Signers
}

func (o Order) releaseList() lang.Value {
	var all []lang.Value
	for _, r := range o.Releases {
		id, receiver := lang.OfBytes(string(r.ID[:])), lang.OfText(r.Receiver.String())
		all = append(all, listOf(id, receiver, numberOf(r.Amount), link.Number(r.DeadlineSeconds)))
	}
	return listOf(all...)
}

const releasesType = "(bytes32,address,uint256,uint256)[]"

// Digest returns the hash that a witness signs to vote for o, an instruction to the gateway to release tokens
// or change its witnesses.
func (g *Gateway) Digest(o Order) (wire.Hash, error) {
	types, mark, args := releasesType, "aergo/release/v1", []lang.Value{o.releaseList()}
	if o.Releases == nil {
		types, mark = "uint256,address[],uint256[],uint256", "aergo/rotate/v1"
		args = append([]lang.Value{link.Number(g.Epoch)}, o.Next.Arguments()...)
	}

	domain := []lang.Value{lang.OfText(mark), link.Number(g.ChainID), lang.OfText(g.Address.String())}
	encoded, err := encodeCall("(string,uint256,address,"+types+")", append(domain, args...)...)
	return wire.Keccak(encoded), err
}

// Input returns the call data that makes the gateway on Ethereum execute o. The argument chosen is a bit mask
// that selects which of o's token releases to pay.
func (o Order) Input(chosen uint64, votes []byte) ([]byte, error) {
	if o.Releases == nil {
		return encodeCall("rotate(address[],uint256[],uint256,bytes)", append(o.Next.Arguments(), lang.OfBytes(string(votes)))...)
	}
	return encodeCall("release("+releasesType+",uint256,bytes)", o.releaseList(), link.Number(chosen), lang.OfBytes(string(votes)))
}

// Submit sends an order to the gateway contract together with the witnesses' votes, as Send does. If some of
// the order's payments (releases) would revert, it makes only the other payments.
func (s *Sender) Submit(ctx context.Context, o Order, votes []byte) (wire.Hash, error) {
	input, err := o.Input(1<<len(o.Releases)-1, votes)
	if err != nil {
		return wire.Hash{}, err
	}
	hash, refused := s.Send(ctx, input)
	if !errors.Is(refused, ErrReverts) || len(o.Releases) < 2 {
		return hash, refused
	}

	var chosen uint64
	for i := range o.Releases {
		more, _ := o.Input(chosen|1<<i, votes) // cannot fail: the same order was encoded above
		if _, err := s.Estimate(ctx, more); err == nil {
			chosen, input = chosen|1<<i, more
		} else if !errors.Is(err, ErrReverts) {
			return hash, err
		}
	}
	if chosen == 0 {
		return hash, refused
	}
	return s.Send(ctx, input)
}
