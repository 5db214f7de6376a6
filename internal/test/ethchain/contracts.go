package ethchain

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/contract/evm/abi"
	"aergo/contract/evm/wire"
	"aergo/contract/lang"
)

// state holds the contracts of the mock Ethereum node: its one token contract, and the gateway contract that
// was deployed last. It models only the behavior that witnesses can observe. The token needs no approval, and
// the safety checks of Gateway.sol have their own tests against anvil, a local Ethereum node.
type state struct {
	nonces   map[wire.Address]wire.Uint
	token    wire.Address
	balances map[string]int

	gateway    wire.Address
	terms      []lang.Value // the token, the ledger and the coin
	createdAt  wire.Uint
	epoch      int
	witnesses  []lang.Value // the addresses, the weights and the quorum
	depositors []string
	releasedAt map[string]wire.Uint
}

func newState() *state {
	return &state{
		nonces: map[wire.Address]wire.Uint{}, balances: map[string]int{}, releasedAt: map[string]wire.Uint{},
		witnesses: []lang.Value{emptyList(), emptyList(), number(0)},
	}
}

func (s *state) clone() *state {
	c := *s
	c.nonces, c.balances, c.releasedAt = maps.Clone(s.nonces), maps.Clone(s.balances), maps.Clone(s.releasedAt)
	c.depositors = slices.Clone(s.depositors)
	return &c
}

func emptyList() lang.Value {
	list, _ := lang.OfList(nil)
	return list
}

func number[T int | wire.Uint](n T) lang.Value { return lang.OfInt(int64(n)) }

func asInt(v lang.Value) int {
	n, _ := v.Number().Int64()
	return int(n)
}

func elements(list lang.Value) []lang.Value {
	all, _ := abi.Elements(list)
	return all
}

func encode(types string, values ...lang.Value) []byte {
	s, _ := abi.Parse(types)
	encoded, _ := s.Takes.Encode(values)
	return encoded
}

var errReverted = errors.New("execution reverted")

// execution is the execution of one transaction in a block.
type execution struct {
	*state
	block *block
	tx    *transaction
	err   error // set once the transaction has failed
}

func (r *execution) require(ok bool) {
	if !ok {
		r.err = errReverted
	}
}

// execute applies tx to the state of b, and returns the call's output. After an error the state must be
// discarded.
func execute(b *block, tx *transaction) ([]byte, error) {
	r := &execution{state: b.state, block: b, tx: tx}
	if tx.To == nil {
		r.create()
		return nil, r.err
	}
	if *tx.To != r.token && *tx.To != r.gateway {
		return nil, nil
	}

	for signature, function := range r.functions() {
		if s, _ := abi.Parse(signature); bytes.HasPrefix(tx.Data, s.Selector()) {
			args, err := s.Takes.Decode(tx.Data[4:])
			if err != nil {
				return nil, errReverted
			}
			output, _ := s.Returns.Encode(function(args))
			return output, r.err
		}
	}
	return nil, errReverted
}

func (r *execution) create() {
	r.tx.ContractAddress = wire.Address(r.tx.Hash[:20])
	name, args, _ := bytes.Cut(r.tx.Data, []byte("\n"))
	if string(name) == "Token" {
		r.token, r.balances[r.tx.From.String()] = r.tx.ContractAddress, 1000
		r.emit(r.token, "Transfer(address,address,uint256)", encode("(uint256)", number(1000)), wire.Address{}.String(), r.tx.From.String())
		return
	}
	s, _ := abi.Parse("(address,bytes32,string)")
	r.terms, r.err = s.Takes.Decode(args)
	r.gateway, r.createdAt = r.tx.ContractAddress, r.block.Number
}

type values = []lang.Value

func (r *execution) functions() map[string]func(values) values {
	from, gateway := r.tx.From.String(), r.gateway.String()
	does := func(action func(values)) func(values) values {
		return func(args values) values { action(args); return nil }
	}
	all := map[string]func(values) values{
		"balanceOf(address)(uint256)": func(a values) values { return values{number(r.balances[a[0].Text()])} },
		"approve(address,uint256)":    does(func(values) {}),
		"transfer(address,uint256)":   does(func(a values) { r.transfer(from, a[0].Text(), a[1]) }),
	}
	if *r.tx.To == r.token {
		return all
	}

	return map[string]func(values) values{
		"ledger()(bytes32)":            func(values) values { return r.terms[1:2] },
		"coin()(string)":               func(values) values { return r.terms[2:3] },
		"createdAt()(uint256)":         func(values) values { return values{number(r.createdAt)} },
		"releasedAt(bytes32)(uint256)": func(a values) values { return values{number(r.releasedAt[a[0].Text()])} },
		"depositor(uint256)(address)":  func(a values) values { return values{lang.OfText(r.depositors[asInt(a[0])-1])} },

		"witnesses()(uint256,address[],uint256[],uint256)": func(values) values { return append(values{number(r.epoch)}, r.witnesses...) },

		"start(address[],uint256[],uint256)": does(func(a values) { r.epoch, r.witnesses = 1, a }),
		"rotate(address[],uint256[],uint256,bytes)": does(func(a values) {
			r.checkVotes("rotate", "uint256,address[],uint256[],uint256", a[3], number(r.epoch), a[0], a[1], a[2])
			r.epoch, r.witnesses = r.epoch+1, a[:3]
		}),
		"release((bytes32,address,uint256,uint256)[],uint256,bytes)": does(r.release),
		"deposit(string,uint256)": does(func(a values) {
			r.transfer(from, gateway, a[1])
			r.depositors = append(r.depositors, from)
			r.emit(r.gateway, "Deposited(uint256,string,uint256)", encode("(uint256,string,uint256)", number(len(r.depositors)), a[0], a[1]))
		}),
	}
}

func (r *execution) emit(contract wire.Address, event string, data []byte, addresses ...string) {
	l := log{Address: contract, Topics: []wire.Hash{wire.Keccak([]byte(event))}, Data: data, TransactionHash: r.tx.Hash}
	for _, a := range addresses {
		l.Topics = append(l.Topics, wire.Hash(encode("(address)", lang.OfText(a))))
	}
	r.tx.Logs = append(r.tx.Logs, l)
}

func (r *execution) transfer(from, to string, amount lang.Value) {
	r.balances[from] -= asInt(amount)
	r.balances[to] += asInt(amount)
	r.require(r.balances[from] >= 0 && to != Barred)
	r.emit(r.token, "Transfer(address,address,uint256)", encode("(uint256)", amount), from, to)
}

func (r *execution) release(args values) {
	r.checkVotes("release", "(bytes32,address,uint256,uint256)[]", args[2], args[0])
	for i, release := range elements(args[0]) {
		if fields := elements(release); asInt(args[1])>>i&1 == 1 {
			r.require(r.releasedAt[fields[0].Text()] == 0 && int(r.block.Timestamp) <= asInt(fields[3]))
			r.releasedAt[fields[0].Text()] = r.block.Number
			r.transfer(r.gateway.String(), fields[1].Text(), fields[2])
		}
	}
}

func (r *execution) checkVotes(kind, types string, votes lang.Value, content ...lang.Value) {
	domain := values{lang.OfText(fmt.Sprintf("aergo/%s/v1", kind)), number(ID), lang.OfText(r.gateway.String())}
	digest := wire.Keccak(encode("(string,uint256,address,"+types+")", append(domain, content...)...))

	weight, rest := 0, []byte(votes.Text())
	for i, witness := range elements(r.witnesses[0]) {
		address, _ := abi.Bytes(witness)
		if len(rest) >= 65 && wire.Address(address).HasSigned(digest, rest[:65]) {
			weight, rest = weight+asInt(elements(r.witnesses[1])[i]), rest[65:]
		}
	}
	r.require(r.epoch > 0 && len(rest) == 0 && weight >= asInt(r.witnesses[2]))
}
