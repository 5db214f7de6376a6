package attestor

import (
	"context"
	"fmt"

	"aergo/bridge/links"
	"aergo/contract/evm/wire"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/ethereum"
	"aergo/internal/hint"
)

// maxLogBytes bounds the data of a quoted log. Longer data is NULL, so that it cannot block the other logs of
// its transaction.
const maxLogBytes = 64 << 10

// observeLogs returns the statement bodies for all logs of a transaction, and the number of logs. It returns
// no bodies unless the transaction is in a confirmed block.
func (e *ethereumChain) observeLogs(ctx context.Context, tx wire.Hash) (bodies [][]byte, count int, err error) {
	receipt, err := e.node.Receipt(ctx, tx)
	if err != nil || receipt == nil {
		return nil, 0, err
	}
	b, err := e.confirmedBlock(ctx, uint64(receipt.BlockNumber))
	if b == nil || wire.Hash(b.ID) != receipt.BlockHash {
		return nil, 0, err
	}

	t, rows := ethereum.LogsTable(), []link.Row{}
	for n, l := range receipt.Logs {
		row := link.Record{
			"tx": link.Text(tx.String()), "n": lang.OfInt(int64(n)), "address": link.Text(l.Address.String()), "height": link.Number(b.Height),
		}
		for i, topic := range l.Topics {
			row[fmt.Sprint("topic", i)] = link.Text(topic.String())
		}
		if len(l.Data) <= maxLogBytes {
			row["data"] = lang.OfBytes(string(l.Data))
		}
		rows = append(rows, link.Row{Key: row.Values(t.Key), Values: row})
	}
	bodies, err = e.observeRows(*b, t, rows, true)
	return bodies, len(rows), err
}

// newLogs returns the statement bodies for logs that are not quoted yet. Each target is a transaction hash or
// a contract address. An address selects the transactions in which that contract has emitted logs since the
// link's start.
func (e *ethereumChain) newLogs(ctx context.Context, targets []string) (bodies [][]byte, err error) {
	if len(targets) == 0 {
		return nil, nil
	}
	quoted, err := e.quotedLogs(ctx)
	if err != nil {
		return nil, err
	}
	transactions, named, err := e.findTransactions(ctx, targets, quoted)
	if err != nil {
		return nil, err
	}

	for i, tx := range transactions {
		some, count, err := e.observeLogs(ctx, tx)
		switch {
		case err != nil:
			return nil, err
		case some == nil && i < named:
			return nil, hint.With(fmt.Errorf("transaction %s is in no confirmed block: %w", tx, links.ErrTooEarly),
				fmt.Sprintf("check the hash, and try again once %d blocks follow the transaction's", e.link.Depth))
		case count == 0 && i < named:
			e.note("transaction %s has no logs", tx)
		case count > quoted.total(tx):
			bodies = append(bodies, some...)
		}
	}
	return bodies, nil
}

// findTransactions returns the Ethereum transactions that targets select, without duplicates. The
// transactions in all[:named] were given by their hashes. Each of the others has a log that a contract in
// targets has emitted and that the ledger has not quoted yet.
func (e *ethereumChain) findTransactions(ctx context.Context, targets []string, quoted logCounts) (all []wire.Hash, named int, err error) {
	seen := map[wire.Hash]bool{}
	add := func(tx wire.Hash) {
		if !seen[tx] {
			seen[tx], all = true, append(all, tx)
		}
	}

	var contracts []wire.Address
	for _, word := range targets {
		var tx wire.Hash
		var contract wire.Address
		switch {
		case tx.UnmarshalText([]byte(word)) == nil:
			add(tx)
		case contract.UnmarshalText([]byte(word)) == nil:
			contracts = append(contracts, contract)
		default:
			return nil, 0, fmt.Errorf("%.70q: %w", word, ErrOnlyLogs)
		}
	}
	named = len(all)
	if len(contracts) == 0 || !e.isDeep(e.chain.Start+1) {
		return all, named, nil
	}

	logs, err := e.node.Logs(ctx, contracts, e.chain.Start+1, e.head-e.link.Depth)
	found := logCounts{}
	for _, l := range logs {
		tx, contract := l.TransactionHash.String(), l.Address.String()
		if found.add(tx, contract) > quoted[tx][contract] {
			add(l.TransactionHash)
		}
	}
	return all, named, err
}

// logCounts counts logs by their transaction, and then by their contract.
type logCounts map[string]map[string]int

func (c logCounts) add(tx, contract string) int {
	if c[tx] == nil {
		c[tx] = map[string]int{}
	}
	c[tx][contract]++
	return c[tx][contract]
}

func (c logCounts) total(tx wire.Hash) (sum int) {
	for _, n := range c[tx.String()] {
		sum += n
	}
	return sum
}

// quotedLogs counts the Ethereum logs that the ledger has copied through the link, except for logs whose
// quotes are marked as dropped.
func (e *ethereumChain) quotedLogs(ctx context.Context) (logCounts, error) {
	quotes, err := e.client.Quotes(ctx, e.link.Name)
	if err != nil {
		return nil, err
	}
	isDropped := map[string]bool{}
	for _, q := range quotes {
		isDropped[q.Key.Text()] = q.Dropped
	}

	rows, err := e.client.Records(ctx, e.link.Name+"."+ethereum.Logs)
	counts := logCounts{}
	for _, row := range rows {
		if !isDropped[link.KeyOf([]lang.Value{row["tx"], row["n"]}).Text()] {
			counts.add(row["tx"].Text(), row["address"].Text())
		}
	}
	return counts, err
}
