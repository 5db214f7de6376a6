package ethereum

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"sync"
	"time"

	"aergo/branch"
	"aergo/contract/evm/wire"
	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/server/ethereum/jsonrpc"
	"aergo/server/ethereum/receipts"
)

// Limits for filters.
const (
	maxTopics     = 4
	maxChoices    = 1000 // addresses, or topics at one position, in a filter
	maxFilters    = 256  // per identity, with all anonymous clients as one; also subscriptions per socket
	maxNewBlocks  = 1000 // blocks per poll; the next poll returns the rest
	filterTimeout = 5 * time.Minute
)

// oneOrMany is a JSON list that may also be written as a single element.
type oneOrMany[T any] []T

// UnmarshalJSON implements json.Unmarshaler.
func (all *oneOrMany[T]) UnmarshalJSON(text []byte) error {
	if text[0] == '"' {
		text = fmt.Appendf(nil, "[%s]", text)
	}
	var read []*T
	if err := json.Unmarshal(text, &read); err != nil {
		return err
	}
	if len(read) > maxChoices {
		return fmt.Errorf("a list can have at most %d addresses or topics", maxChoices)
	}

	for _, each := range read {
		if each == nil { // null matches anything
			*all = nil
			break
		}
		*all = append(*all, *each)
	}
	return nil
}

// logQuery is the filter parameter of eth_getLogs and eth_newFilter.
type logQuery struct {
	FromBlock, ToBlock *blockName
	BlockHash          *wire.Hash
	Address            oneOrMany[wire.Address]
	Topics             []oneOrMany[wire.Hash]
}

func (q *logQuery) check() error {
	switch {
	case len(q.Topics) > maxTopics:
		return errInvalidParams("a filter can have at most %d topics", maxTopics)
	case q.BlockHash != nil && (q.FromBlock != nil || q.ToBlock != nil):
		return errInvalidParams("blockHash cannot be combined with fromBlock or toBlock")
	case q.FromBlock != nil && q.FromBlock.hash != nil, q.ToBlock != nil && q.ToBlock.hash != nil:
		return errInvalidParams("fromBlock and toBlock must be numbers or tags")
	}
	return nil
}

func (q *logQuery) filter() receipts.Filter {
	topics := lists.Map(q.Topics, func(choices oneOrMany[wire.Hash]) []wire.Hash { return choices })
	return receipts.Filter{Addresses: q.Address, Topics: topics}
}

// heightOr returns the height that n specifies, or other if it specifies none.
func (n *blockName) heightOr(other uint64) uint64 {
	if n == nil || n.height == nil {
		return other
	}
	return uint64(*n.height)
}

func (v *visit) getLogs(q logQuery) (any, error) {
	if err := q.check(); err != nil {
		return nil, err
	}
	return withChain(v, func(c *receipts.Chain, head branch.Block) ([]receipts.Log, error) {
		b, err := v.findBlock(c, head, blockName{hash: q.BlockHash})
		if b == nil || err != nil {
			return nil, cmp.Or(err, errRefused("unknown block"))
		}

		first, last := q.FromBlock.heightOr(b.Height), q.ToBlock.heightOr(b.Height)
		switch {
		case first > last:
			return nil, errInvalidParams("invalid block range: it begins at %d, and ends at %d", first, last)
		case last > head.Height:
			return nil, errInvalidParams("block range extends beyond current head block, which is %d", head.Height)
		}
		return c.Logs(q.filter(), first, last)
	})
}

// watchKind selects which data about new blocks is reported to a client that watches the chain.
type watchKind int

const (
	newLogs watchKind = iota
	newHashes
	newHeaders
	newTransactions // transaction hashes
)

// watch follows a branch, for a filter or a subscription.
type watch struct {
	kind  watchKind
	query logQuery

	mu   sync.Mutex
	seen object.Hash // the last block reported
}

// newWatch returns a [watch] that reports only changes after the current head.
func (v *visit) newWatch(kind watchKind, q logQuery) (*watch, error) {
	if err := q.check(); err != nil {
		return nil, err
	}
	return withChain(v, func(_ *receipts.Chain, head branch.Block) (*watch, error) {
		return &watch{kind: kind, query: q, seen: head.ID}, nil
	})
}

// poll returns the changes that w, a client's filter or subscription, has not reported yet. If the branch has
// dropped blocks, the logs of these blocks come first, marked as removed.
func (v *visit) poll(w *watch) ([]any, error) {
	w.mu.Lock()
	defer w.mu.Unlock()

	return withChain(v, func(c *receipts.Chain, head branch.Block) ([]any, error) {
		removed, first, err := c.Since(w.query.filter(), w.seen)
		if err != nil {
			return nil, err
		}

		all := []any{}
		for _, l := range removed {
			if height := uint64(l.Height); w.kind == newLogs && w.covers(height) {
				all = append(all, l)
			}
		}

		// Stop at a limit instead of failing, since the client cannot ask for less.
		height := first
		for ; height <= head.Height && height < first+maxNewBlocks && len(all) < receipts.MaxLogs; height++ {
			more, err := v.changesAt(c, w, height)
			if err != nil {
				return nil, err
			}
			all = append(all, more...)
		}

		seen, err := c.At(height - 1)
		if err == nil {
			w.seen = seen
		}
		return all, err
	})
}

func (w *watch) covers(height uint64) bool {
	return w.query.FromBlock.heightOr(height) <= height && height <= w.query.ToBlock.heightOr(height)
}

// changesAt returns the notifications that w, a client's filter or subscription, reports for the block at
// height. Depending on the kind of w, they are the block's hash, its header, the hashes of its transactions,
// or its matching logs.
func (v *visit) changesAt(c *receipts.Chain, w *watch, height uint64) (news []any, err error) {
	id, err := c.At(height)
	if err != nil || !w.covers(height) {
		return nil, err
	}
	if w.kind == newHashes {
		return []any{wire.Hash(id)}, nil
	}
	all, err := c.Receipts(id)
	if err != nil {
		return nil, err
	}

	if w.kind == newHeaders {
		b, err := v.ledger.Block(v.ctx, id)
		if err != nil {
			return nil, err
		}
		header, err := v.headerOf(b, all)
		return []any{header}, err
	}

	wanted := w.query.filter()
	for _, r := range all {
		if w.kind == newTransactions {
			news = append(news, r.Hash)
		}
		for _, l := range r.Logs {
			if w.kind == newLogs && wanted.Matches(&l) {
				news = append(news, l)
			}
		}
	}
	return news, nil
}

// filters holds the Ethereum filters that clients have installed and poll for changes. The zero value is
// ready to use.
type filters struct {
	mu  sync.Mutex
	all map[string]*filter // keyed by filter ID
}

// filter is a [watch] that a client polls. Its ID is valid only for the endpoint (client and chain) that
// created it.
type filter struct {
	*watch
	at   endpoint
	used time.Time
}

// newID returns an unguessable ID, formatted as a hex quantity.
func newID() string {
	id := make(wire.Bytes, 16)
	_, _ = rand.Read(id) // Read never fails
	id[0] |= 0x10        // no leading zero, which clients would drop
	return id.String()
}

// newFilter returns the handler of the JSON-RPC method that installs a filter of the given kind.
func newFilter(kind watchKind) method {
	return func(v *visit, p jsonrpc.Params) (any, error) {
		var q logQuery
		if err := p.Read(0, &q); kind == newLogs && err != nil {
			return nil, err
		}
		w, err := v.newWatch(kind, q)
		if err != nil {
			return nil, err
		}
		return v.filters.add(&filter{w, v.endpoint, time.Now()})
	}
}

func (fs *filters) add(f *filter) (id string, err error) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	maps.DeleteFunc(fs.all, func(_ string, other *filter) bool { return f.used.Sub(other.used) > filterTimeout })

	own := 0
	for _, other := range fs.all {
		if other.at.who == f.at.who {
			own++
		}
	}
	if own >= maxFilters {
		return "", jsonrpc.Errorf(jsonrpc.CodeLimit, "the limit of %d filters is reached: remove one with eth_uninstallFilter", own)
	}

	id = newID()
	lists.Put(&fs.all, id, f)
	return id, nil
}

// withFilter returns a method whose one parameter is the id of a filter.
func withFilter(fn func(v *visit, w *watch) (any, error)) method {
	return takes1(func(v *visit, id string) (any, error) {
		if f := v.filters.lookup(id, v.endpoint, false); f != nil {
			return fn(v, f.watch)
		}
		return nil, errRefused("filter not found")
	})
}

func filterChanges(v *visit, w *watch) (any, error) { return v.poll(w) }

func filterLogs(v *visit, w *watch) (any, error) {
	if w.kind != newLogs {
		return nil, errRefused("filter not found: it is not a log filter")
	}
	return v.getLogs(w.query)
}

func (v *visit) uninstallFilter(id string) (any, error) {
	return v.filters.lookup(id, v.endpoint, true) != nil, nil
}

// lookup returns the filter with the given ID at an endpoint, or nil. It deletes the filter if remove is set,
// and otherwise resets its timeout.
func (fs *filters) lookup(id string, at endpoint, remove bool) *filter {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	f := fs.all[id]
	if f == nil || f.at != at {
		return nil
	}

	f.used = time.Now()
	if remove {
		delete(fs.all, id)
	}
	return f
}
