package ethereum

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"

	"aergo/branch"
	"aergo/contract/evm/wire"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/ethereum/receipts"
	"aergo/server/gateway"
)

// visit holds the state for handling one JSON-RPC message, including the open repository.
type visit struct {
	*Server
	endpoint
	ctx        context.Context
	repo       gateway.Repository
	ledger     *branch.Ledger
	socket     *socket // the socket on which the message arrived; nil for HTTP
	methodName string  // the method being handled
}

// visit runs fn with the repository of an endpoint open. It checks no rights.
func (s *Server) visit(ctx context.Context, at endpoint, fn func(*visit) error) error {
	s.serving.RLock()
	defer s.serving.RUnlock()
	if s.ctx.Err() != nil {
		return httpErrorf(http.StatusServiceUnavailable, "the daemon is stopping")
	}

	r, release, err := s.opts.Repositories.Open(ctx, at.who, at.repository)
	if err != nil {
		return err
	}
	defer release()

	v := &visit{Server: s, endpoint: at, ctx: ctx, repo: r}
	if v.ledger, err = r.Inside().Ledger(ctx); err != nil {
		return err
	}
	if at.branch == "" {
		b, err := r.Inside().CurrentBranch(ctx)
		if err != nil {
			return err
		}
		v.branch = b.Name
	}
	return fn(v)
}

// head returns the newest block of the branch, which is final.
func (v *visit) head() (branch.Block, error) {
	b, err := v.repo.Inside().Refs.Branch(v.ctx, v.branch)
	if errors.Is(err, ref.ErrNotFound) || v.branch.Check() != nil {
		return branch.Block{}, errRefused("%s has no branch %.80q: run aergo branch to list its branches", v.repository, v.branch)
	}
	if err != nil {
		return branch.Block{}, err
	}
	return v.ledger.Block(v.ctx, b.Head)
}

// withChain adds the blocks up to the branch's head to the index of receipts, and calls fn with the
// [receipts.Chain] of these blocks. fn may be called twice.
func withChain[T any](v *visit, fn func(c *receipts.Chain, head branch.Block) (T, error)) (out T, err error) {
	head, err := v.head()
	if err != nil {
		return out, err
	}

	err = v.index.Use(v.ctx, receiptSource{v}, head, func(c *receipts.Chain) (err error) {
		out, err = fn(c, head)
		return err
	})
	return out, err
}

// blockName names a block: by a tag, a height or a hash, or by an object with one of them (EIP-1898). The
// zero value names the head.
type blockName struct {
	height    *wire.Uint
	hash      *wire.Hash
	isPending bool // the head plus the accepted transactions
}

// UnmarshalJSON implements json.Unmarshaler.
func (n *blockName) UnmarshalJSON(text []byte) error {
	switch tag := string(text); {
	case tag == `"latest"`, tag == `"safe"`, tag == `"finalized"`, tag == "null":
	case tag == `"pending"`:
		n.isPending = true
	case tag == `"earliest"`:
		n.height = new(wire.Uint)
	case len(tag) == len(`"0x"`)+2*len(wire.Hash{}):
		return json.Unmarshal(text, &n.hash)
	case text[0] == '{':
		var either struct{ BlockNumber, BlockHash json.RawMessage }
		if err := json.Unmarshal(text, &either); err != nil || (either.BlockNumber == nil) == (either.BlockHash == nil) {
			return errors.New("a block must be given by either blockNumber or blockHash")
		}
		inner := append(either.BlockNumber, either.BlockHash...)
		if inner[0] == '{' { // nesting would make parsing quadratic
			return errors.New("blockNumber and blockHash must not be objects")
		}
		return n.UnmarshalJSON(inner)
	default:
		return json.Unmarshal(text, &n.height)
	}
	return nil
}

// findBlock returns the block of c that n names, or nil if there is none.
func (v *visit) findBlock(c *receipts.Chain, head branch.Block, n blockName) (*branch.Block, error) {
	id, has, err := head.ID, true, error(nil)
	switch {
	case n.hash != nil:
		id = object.Hash(*n.hash)
		has, err = c.Has(id)
	case n.height != nil:
		has = uint64(*n.height) <= head.Height
		id, err = c.At(uint64(*n.height))
	}
	if !has || err != nil {
		return nil, err
	}

	b, err := v.ledger.Block(v.ctx, id)
	return &b, err
}

// stateAt returns the accounts as they are after a block of the branch.
func (v *visit) stateAt(n blockName) (*state, error) {
	b, err := v.head()
	if err != nil {
		return nil, err
	}
	if n.hash == nil && (n.height == nil || uint64(*n.height) == b.Height) { // the head needs no index
		return v.stateOf(b)
	}

	found, err := withChain(v, func(c *receipts.Chain, head branch.Block) (*branch.Block, error) { return v.findBlock(c, head, n) })
	if err != nil {
		return nil, err
	}
	if found == nil {
		return nil, errRefused("header not found: branch %s has no such block", v.branch)
	}
	return v.stateOf(*found)
}
