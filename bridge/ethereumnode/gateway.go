package ethereumnode

import (
	"context"
	"math"
	"math/big"
	"slices"

	"aergo/contract/evm/abi"
	"aergo/contract/evm/wire"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/internal/hint"
	"aergo/repo/object"
)

// Gateway is an instance of contract/link/ethereum/Gateway.sol, as of one height. Every eth_call names that
// height, so that a lagging node fails instead of denying that a release happened.
type Gateway struct {
	ChainID   uint64
	Address   wire.Address
	Ledger    object.Hash // lineage of the ledger that the gateway serves
	Coin      string      // name of the coin contract in that ledger
	CreatedAt uint64
	Epoch     uint64 // number of the current witness set; 0 until started
	Witnesses Signers

	node   *Node
	height uint64
}

// OpenGateway reads the gateway at an address as of a height.
func (n *Node) OpenGateway(ctx context.Context, chainID uint64, address wire.Address, height uint64) (*Gateway, error) {
	g := &Gateway{ChainID: chainID, Address: address, node: n, height: height}
	var all []lang.Value
	for _, signature := range []string{
		"ledger()(bytes32)", "coin()(string)", "createdAt()(uint256)", "witnesses()(uint256,address[],uint256[],uint256)",
	} {
		values, err := g.call(ctx, signature)
		if err != nil {
			return nil, hint.With(err, "check that "+address.String()+" is the address of a Gateway on this chain")
		}
		all = append(all, values...)
	}

	g.Ledger, g.Coin = object.Hash([]byte(all[0].Text())), all[1].Text()
	g.CreatedAt, g.Epoch = asCount(all[2]), asCount(all[3])
	g.Witnesses = Signers{Weights: map[wire.Address]*big.Int{}}
	g.Witnesses.Quorum, _ = abi.Integer(all[6])
	addresses, _ := abi.Elements(all[4]) // cannot fail for a list
	weights, _ := abi.Elements(all[5])
	for i := range min(len(addresses), len(weights)) {
		g.Witnesses.Weights[asAddress(addresses[i])], _ = abi.Integer(weights[i])
	}
	return g, nil
}

func (g *Gateway) call(ctx context.Context, signature string, args ...lang.Value) ([]lang.Value, error) {
	input, err := encodeCall(signature, args...)
	if err != nil {
		return nil, err
	}
	var output wire.Bytes
	request := map[string]any{"to": g.Address, "data": wire.Bytes(input)}
	if err := g.node.rpc.Call(ctx, &output, "eth_call", request, wire.Uint(g.height)); err != nil {
		return nil, err
	}

	values, err := mustParse(signature).Returns.Decode(output)
	if err != nil {
		return nil, g.node.rpc.Errorf("has no gateway at %s", g.Address)
	}
	return values, nil
}

// asCount converts a number returned by a contract to a uint64, capped at math.MaxInt64.
func asCount(v lang.Value) uint64 {
	if n, ok := v.Number().Int64(); ok {
		return uint64(n)
	}
	return math.MaxInt64
}

func asAddress(decoded lang.Value) wire.Address {
	b, _ := abi.Bytes(decoded)
	return wire.Address(b)
}

// ReleasedAt returns the height at which the tokens of a message were released, or 0.
func (g *Gateway) ReleasedAt(ctx context.Context, id object.Hash) (uint64, error) {
	values, err := g.call(ctx, "releasedAt(bytes32)(uint256)", lang.OfBytes(string(id[:])))
	if err != nil {
		return 0, err
	}
	return asCount(values[0]), nil
}

// Depositor returns the address that made the deposit with the given number.
func (g *Gateway) Depositor(ctx context.Context, number uint64) (wire.Address, error) {
	values, err := g.call(ctx, "depositor(uint256)(address)", link.Number(number))
	if err != nil {
		return wire.Address{}, err
	}
	return asAddress(values[0]), nil
}

// Deposit is an amount that the gateway has locked for a receiver in the ledger.
type Deposit struct {
	Number   uint64
	Receiver []byte // may be invalid UTF-8
	Amount   lang.Value
}

// Deposits returns the deposits in a block.
func (g *Gateway) Deposits(ctx context.Context, block object.Hash) (all []Deposit, err error) {
	var logs []Log
	topic := wire.Keccak([]byte("Deposited(uint256,string,uint256)"))
	filter := map[string]any{"blockHash": wire.Hash(block), "address": g.Address, "topics": []wire.Hash{topic}}
	if err := g.node.rpc.Call(ctx, &logs, "eth_getLogs", filter); err != nil {
		return nil, err
	}

	for _, l := range logs {
		values, err := mustParse("(uint256,bytes,uint256)").Takes.Decode(l.Data)
		if err != nil || l.Address != g.Address || !slices.Equal(l.Topics, []wire.Hash{topic}) {
			return nil, g.node.rpc.Errorf("returned a log that is no deposit")
		}
		all = append(all, Deposit{Number: asCount(values[0]), Receiver: []byte(values[1].Text()), Amount: values[2]})
	}
	return all, nil
}
