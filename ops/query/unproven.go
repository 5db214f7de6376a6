package query

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"aergo/contract/link"
	"aergo/contract/link/bitcoin"
	"aergo/contract/link/ethereum"
	"aergo/internal/hint"
)

// UnprovenRead is a read that a contract function would not be allowed to make, in a table that holds copies
// of a linked ledger's rows. An example is a search of a range of keys whose rows have not all been copied
// with a proof. Its result may differ from the result in the other ledger.
type UnprovenRead struct {
	Table  string `json:"table"`
	Reason string `json:"reason"`
	// Hint, if set, is returned by Advice in place of its usual text. It is set for a table whose rows can be
	// copied from the other ledger only one key at a time.
	Hint string `json:"hint,omitempty"`
}

// Advice returns a hint on how to obtain a proof for the read.
func (u UnprovenRead) Advice() string {
	if need, ok := link.NeedOf(u.Reason); ok {
		return cmp.Or(u.Hint, "run "+need.Command())
	}
	return cmp.Or(link.Hint(u.Reason), "aergo link shows the state of the link")
}

// adviseSearchByKey returns how to prove a read of a table of Bitcoin or Ethereum, which cannot be quoted as
// a whole. It returns "" for other tables.
func adviseSearchByKey(kind, linkName, tableName string) string {
	const advice = "search by %s, and run aergo %s %s %s %s"
	switch {
	case kind == bitcoin.Name && tableName == bitcoin.Outputs:
		return fmt.Sprintf(advice, "txid", "quote", linkName, tableName, "TXID")
	case kind == bitcoin.Name && tableName == bitcoin.Unspent:
		return fmt.Sprintf(advice, "script", "link witness", linkName, tableName, "SCRIPT")
	case kind == ethereum.Name && tableName == ethereum.Logs:
		return fmt.Sprintf(advice, "tx", "link witness", linkName, tableName, "TX")
	}
	return ""
}

// Warning returns the warning to show with a query result that depends on the unproven read u.
func (u UnprovenRead) Warning() string {
	return fmt.Sprintf("the answer is not proven: %s; %s", u.Reason, u.Advice())
}

// QuoteLog collects, for each table quoted from another ledger, the first read that no proof covers
// ([UnprovenRead]). It is passed in a context, so that it also sees the reads made by SQL views, whichever
// SQL engine runs them. It is safe for concurrent use.
type QuoteLog struct {
	mu    sync.Mutex
	reads []UnprovenRead
}

type quoteLogKey struct{}

// WithQuoteLog returns a context that carries a [QuoteLog], and that QuoteLog. If ctx carries a QuoteLog
// already, it is kept.
func WithQuoteLog(ctx context.Context) (context.Context, *QuoteLog) {
	if log := quoteLogOf(ctx); log != nil {
		return ctx, log
	}
	log := &QuoteLog{}
	return context.WithValue(ctx, quoteLogKey{}, log), log
}

func quoteLogOf(ctx context.Context) *QuoteLog {
	log, _ := ctx.Value(quoteLogKey{}).(*QuoteLog)
	return log
}

// Take returns the reads collected since the last call, and clears the log.
func (l *QuoteLog) Take() []UnprovenRead {
	l.mu.Lock()
	defer l.mu.Unlock()
	reads := l.reads
	l.reads = nil
	return reads
}

// Refuse clears the log, and returns an error wrapping ErrUnreliableQuote if the log held an [UnprovenRead].
// Statements that change rows call Refuse instead of Take.
func (l *QuoteLog) Refuse() error {
	reads := l.Take()
	if len(reads) == 0 {
		return nil
	}
	return hint.With(fmt.Errorf("%w: %s", ErrUnreliableQuote, reads[0].Reason), reads[0].Advice())
}

func (l *QuoteLog) add(u UnprovenRead) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !slices.ContainsFunc(l.reads, func(had UnprovenRead) bool { return had.Table == u.Table }) {
		l.reads = append(l.reads, u)
	}
}
