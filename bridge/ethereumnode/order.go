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

// Signers are the witnesses as a gateway knows them.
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

// Arguments returns the set as the gateway's functions start and rotate take it.
func (s Signers) Arguments() []lang.Value {
	var addresses, weights []lang.Value
	for _, a := range s.addresses() {
		addresses, weights = append(addresses, lang.OfText(a.String())), append(weights, numberOf(s.Weights[a]))
	}
	return []lang.Value{listOf(addresses...), listOf(weights...), numberOf(s.Quorum)}
}

// Certify returns valid votes for a digest in the gateway's order, no more than a quorum needs. It returns
// nil if there are too few. voteOf returns the signature that an address is said to have made.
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

// numberOf returns a number of any size. The ABI refuses one that does not fit.
func numberOf(n *big.Int) lang.Value { return lang.OfExact(decimal.NewFromBig(n, 0)) }

func listOf(elements ...lang.Value) lang.Value {
	list, _ := lang.OfList(elements) // which refuses none of this package's short and shallow lists
	return list
}

// Release pays the tokens of one message.
type Release struct {
	ID              object.Hash
	Receiver        wire.Address
	Amount          *big.Int
	DeadlineSeconds uint64
}

// MaxReleases bounds the releases of an order.
const MaxReleases = 32

// Order is an instruction to a gateway on which witnesses vote: to release tokens, or to change witnesses.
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

// Digest returns the hash that a witness signs to vote for an order.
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

// Input returns the call that carries out an order. The bits of chosen select the releases to pay.
func (o Order) Input(chosen uint64, votes []byte) ([]byte, error) {
	if o.Releases == nil {
		return encodeCall("rotate(address[],uint256[],uint256,bytes)", append(o.Next.Arguments(), lang.OfBytes(string(votes)))...)
	}
	return encodeCall("release("+releasesType+",uint256,bytes)", o.releaseList(), link.Number(chosen), lang.OfBytes(string(votes)))
}

// Submit is Send for an order with its votes. If the gateway refuses some of the releases, it sends the
// others.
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
		more, _ := o.Input(chosen|1<<i, votes) // which has just encoded the same order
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
