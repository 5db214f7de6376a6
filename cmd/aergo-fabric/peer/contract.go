package peer

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/value"
)

// endorsementDomain separates endorsements from everything else that a key signs. It must match the text in
// the contract template.
const endorsementDomain key.Domain = "aergo/endorsement/v1"

// contract reads a contract that was made from the template "chaincode", at one block. It reads only through
// the contract's functions, so hashes and ranges are defined in one place, for endorsers and validators
// alike.
type contract struct {
	repository repo.API
	name       string
	block      object.Hash
	height     uint64
	policy
}

// policy says whose endorsements a transaction needs.
type policy struct {
	channel   string
	scope     object.Hash // replaces the lineage in an endorsement's signature
	needed    int
	endorsers map[key.Public]string
}

// openContract returns the contract of a chaincode at the branch's head.
func (p *Peer) openContract(ctx context.Context, name string) (*contract, error) {
	if p.chaincode[name] == nil {
		return nil, status.Errorf(codes.FailedPrecondition, "this peer does not run chaincode %.80q", name)
	}
	head, err := p.config.Repository.Resolve(ctx, string(p.config.Branch))
	if err != nil {
		return nil, err
	}

	c := &contract{repository: p.config.Repository, name: name, block: head.ID, height: head.Height}
	result, err := c.call(ctx, "policy")
	if err != nil {
		return nil, err
	}
	fields, err := c.splitList(result, 4)
	if err != nil {
		return nil, err
	}
	needed, _ := value.AsUint(fields[2])
	c.policy = policy{string(contentOf(fields[0])), sha256.Sum256(contentOf(fields[1])), int(needed), map[key.Public]string{}}

	for endorser := range value.Elements(fields[3]) {
		pair, err := c.splitList(endorser, 2)
		if err != nil {
			return nil, err
		}
		if public, err := key.PublicFromBytes(contentOf(pair[1])); err == nil { // a revoked member has no key
			c.endorsers[public] = string(contentOf(pair[0]))
		}
	}
	return c, nil
}

// openChannel is openContract for a request that names a channel.
func (p *Peer) openChannel(ctx context.Context, channel, name string) (*contract, error) {
	c, err := p.openContract(ctx, name)
	if err == nil && c.channel != channel {
		return nil, status.Errorf(codes.FailedPrecondition, "chaincode %s is not on channel %.80q", name, channel)
	}
	return c, err
}

// call runs a function of the contract, and discards its changes. The caller's public key is all zeros, as
// the contract's function "preview" requires.
func (c *contract) call(ctx context.Context, function string, args ...[]byte) ([]byte, error) {
	out, err := c.repository.Call(ctx, repo.CallRequest{
		Call:   table.Call{Contract: c.name, Function: function, Args: args},
		DryRun: true, At: c.block.String(), Caller: new([object.PublicSize]byte),
	})
	return out.Result, err
}

// list calls a contract function whose last parameter limits the number of rows that it returns, and returns
// the rows' encoded values. It may return fewer than limit rows even if more exist, but returns at least one
// row if any exists.
func (c *contract) list(ctx context.Context, function string, columns, limit int, args ...[]byte) ([][][]byte, error) {
	result, err := c.call(ctx, function, append(slices.Clip(args), value.AppendInt(nil, int64(limit)))...)
	if errors.Is(err, repo.ErrRefused) && limit > 1 { // the rows may be too large for one list
		return c.list(ctx, function, columns, (limit+3)/4, args...)
	}
	if err != nil {
		return nil, err
	}

	var rows [][][]byte
	for encoded := range value.Elements(result) {
		row, err := c.splitList(encoded, columns)
		if err != nil {
			return nil, err
		}
		rows = append(rows, row)
	}
	return rows, nil
}

func (c *contract) splitList(list []byte, length int) ([][]byte, error) {
	elements := slices.Collect(value.Elements(list))
	if len(elements) != length {
		return nil, fmt.Errorf("contract %s is not from the template chaincode", c.name)
	}
	return elements, nil
}

// stateRow is a key of chaincode's state.
type stateRow struct {
	key, version string
	value        []byte
}

// scan returns up to limit rows with keys in [start, stop). Like list, it may return fewer.
func (c *contract) scan(ctx context.Context, start, stop string, limit int) ([]stateRow, error) {
	found, err := c.list(ctx, "scan", 3, limit, encodeText(start), encodeText(stop))
	return lists.Map(found, func(r [][]byte) stateRow {
		return stateRow{key: string(contentOf(r[0])), value: contentOf(r[1]), version: string(contentOf(r[2]))}
	}), err
}

// heightOf returns the height of the block that has applied a transaction.
func (c *contract) heightOf(ctx context.Context, id string) (height uint64, isApplied bool, err error) {
	result, err := c.call(ctx, "heightOf", encodeText(id))
	height, isApplied = value.AsUint(result)
	return height, isApplied, err
}

// digest returns the hash of a transaction that endorsers sign.
func (c *contract) digest(ctx context.Context, tx transaction) (object.Hash, error) {
	result, err := c.call(ctx, "digest", encodeTexts(tx.Header), encodeRecords(tx.Records))
	if err != nil {
		return object.Hash{}, err
	}
	var hash object.Hash
	copy(hash[:], contentOf(result))
	return hash, nil
}

// contentOf returns the content of an encoded text or of encoded bytes, and nil for other values.
func contentOf(encoded []byte) []byte {
	if text, ok := value.AsText(encoded); ok {
		return text
	}
	data, _ := value.AsBytes(encoded)
	return data
}

func encodeText(text string) []byte { return value.AppendText(nil, text) }

func encodeTexts(texts []string) []byte { return encodeList(texts, encodeText) }

func encodeRecords(records [][]string) []byte { return encodeList(records, encodeTexts) }

func encodeList[E any](elements []E, encode func(E) []byte) []byte {
	return value.AppendList(nil, lists.Map(elements, encode)...)
}
