// Package bitcoinnode fetches the proofs for a link to Bitcoin from a node, by the JSON-RPC of Bitcoin Core
// and btcd. It sends no transactions and follows no redirects, and its errors contain no password.
package bitcoinnode

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"aergo/bridge/links"
	"aergo/contract/link/bitcoin"
	"aergo/contract/link/bitcoin/block"
	"aergo/internal/hint"
	"aergo/internal/problem"
)

// ErrNode says that a node cannot be asked, or has no answer.
var ErrNode = problem.New("witness.node", "the Bitcoin node")

const (
	maxAnswerBytes = 16 << 20 // a block has 4 MB, in twice as many digits
	patience       = time.Minute
)

// Node is a node at an address. It is safe for concurrent use.
type Node struct {
	address *url.URL
	client  http.Client
}

// Prefix stands before the URL in the address of a node.
const Prefix = "bitcoin:"

// New returns the node at bitcoin:http://USER:PASSWORD@HOST:PORT, or at such an address with https. It does
// not connect yet.
func New(address string) (*Node, error) {
	rest, isNode := strings.CutPrefix(address, Prefix)
	u, err := url.Parse(rest) // whose error would repeat the password
	if err != nil || !isNode || u.Scheme != "http" && u.Scheme != "https" {
		return nil, hint.With(fmt.Errorf("%w needs an address like bitcoin:http://HOST:PORT", ErrNode),
			"correct the link's address, or AERGO_LINK_NAME if it is set (NAME is the link's name in capitals)")
	}

	stay := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &Node{address: u, client: http.Client{Timeout: patience, CheckRedirect: stay}}, nil
}

// Height returns the height of the node's best block.
func (n *Node) Height(ctx context.Context) (height uint64, err error) {
	err = n.call(ctx, &height, "getblockcount")
	return height, err
}

// Header returns the header at a height of the node's best chain.
func (n *Node) Header(ctx context.Context, height uint64) (block.Header, error) {
	var hash string
	if err := n.call(ctx, &hash, "getblockhash", height); err != nil {
		return block.Header{}, err
	}

	var b hexBytes
	if err := n.call(ctx, &b, "getblockheader", hash, false); err != nil {
		return block.Header{}, err
	}
	if len(b) != block.HeaderBytes {
		return block.Header{}, n.failure("returned an invalid header of %d bytes", len(b))
	}
	return block.Header(b), nil
}

// transaction is the block that has a transaction, with the proof of that.
type transaction struct {
	bitcoin.Entry
	inclusion block.Inclusion
	outputs   int
}

// find looks for a transaction in the node's index.
func (n *Node) find(ctx context.Context, id block.Hash) (*transaction, error) {
	var where struct {
		BlockHash string
		Height    uint64
	}
	if err := n.call(ctx, &where, "getrawtransaction", id.String(), 1); err != nil {
		return nil, err
	}
	if where.BlockHash == "" {
		return nil, hint.With(fmt.Errorf("transaction %s is not mined yet: %w", id, links.ErrTooEarly),
			"try again once Bitcoin has mined more blocks")
	}
	if err := n.call(ctx, &where, "getblockheader", where.BlockHash, true); err != nil {
		return nil, err
	}

	var b hexBytes
	if err := n.call(ctx, &b, "getblock", where.BlockHash, 0); err != nil {
		return nil, err
	}
	header, all, err := block.Parse(b)
	at := slices.IndexFunc(all, func(t block.Transaction) bool { return t.ID() == id })
	if err != nil || at < 0 {
		return nil, n.failure("returned no block with transaction %s", id)
	}
	return &transaction{bitcoin.Entry{Header: header, Height: where.Height}, block.Include(all, at), len(all[at].Outputs)}, nil
}

type hexBytes []byte

func (h *hexBytes) UnmarshalText(digits []byte) (err error) {
	*h, err = hex.AppendDecode(nil, digits)
	return err
}

func (n *Node) call(ctx context.Context, result any, method string, params ...any) error {
	body, err := json.Marshal(map[string]any{"jsonrpc": "1.0", "id": 1, "method": method, "params": append([]any{}, params...)})
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, n.address.String(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	response, err := n.client.Do(request)
	if err != nil {
		return n.failure("is not responding: %w", errors.Unwrap(err)) // without its URL
	}
	defer func() { _ = response.Body.Close() }()

	reply := struct {
		Result any
		Error  *struct{ Message string }
	}{Result: result}
	switch err := json.NewDecoder(io.LimitReader(response.Body, maxAnswerBytes)).Decode(&reply); {
	case response.StatusCode == http.StatusUnauthorized:
		return n.failure("rejected the user name or password")
	case reply.Error != nil:
		return n.failure("answered %s with the error %q", method, reply.Error.Message)
	case err != nil || response.StatusCode != http.StatusOK:
		return n.failure("returned an invalid response (%q)", response.Status)
	}
	return nil
}

func (n *Node) failure(format string, args ...any) error {
	return fmt.Errorf("%w at %s %w", ErrNode, n.address.Host, fmt.Errorf(format, args...))
}
