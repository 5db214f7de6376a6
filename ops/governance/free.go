package governance

import (
	"bytes"
	"context"
	"slices"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/lists"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table/execution"
)

// Limits on the changes to the Directory that are free of charge.
const (
	maxFreeBytes      = 32 << 10 // size of a batch; enough for the largest amendment
	maxFreeAmendments = 8        // recent amendments per proposer
	// recentMillis is how long after its deadline an amendment that was not enacted still counts toward its
	// proposer's maxFreeAmendments.
	recentMillis = 24 * 60 * 60 * 1000
)

// Exemptions finds the batches in one block of the Directory that are free of charge.
//
// Proposing amendments and voting on them costs nothing, or a governor could make its own removal
// unaffordable. But that must not allow unlimited writes. So a free batch must be small, and must change each
// row that it writes. A voter can change a ballot twice, and a proposer can have only a few recent
// amendments, so the free batches of a day are bounded. Other batches are paid for as usual.
//
// A stolen key must not stay valid for lack of tokens either, so an administrator who is short of them
// revokes keys for free. Each key is revoked only once.
type Exemptions struct {
	Directory  *directory.Directory // the Directory before the block
	Tariff     *Tariff
	Runtime    branch.Runtime
	TimeMillis uint64
	// Before and After read the rows before and after the block.
	Before, After execution.Reader

	taken    map[string]bool // the state keys that free batches have written
	proposed map[string]int  // number of amendments in the free batches, by proposer
}

// Take reports whether the next batch of the block is exempt from fees, and counts the batch's writes against
// the limits on exempt writes. Chunks that next does not hold are read from objects.
func (e *Exemptions) Take(ctx context.Context, objects object.Getter, next UsageEntry) (bool, error) {
	b := next.Batch
	if !e.Directory.MayAmend(b.Author.Key) || b.NamesValues() {
		return false, nil
	}
	written, sizeBytes, err := e.listWrites(ctx, objects, next)
	if err != nil {
		return false, err
	}
	isRevocation, err := e.onlyRevokes(written)
	if err != nil {
		return false, err
	}
	if isRevocation {
		return e.isShort(ctx, b.Author.Key, sizeBytes)
	}
	if e.taken == nil {
		e.taken, e.proposed = map[string]bool{}, map[string]int{}
	}

	for _, k := range written {
		if isFree, err := e.takeRow(k); err != nil || !isFree {
			return false, err
		}
	}
	return len(written) > 0, nil
}

// onlyRevokes reports whether the given rows have changed, and now all are revoked keys or their identities.
func (e *Exemptions) onlyRevokes(written [][]byte) (bool, error) {
	for _, k := range written {
		was, _, err := e.Before.Row(k)
		if err != nil {
			return false, err
		}
		is, _, err := e.After.Row(k)
		if err != nil || was == nil || bytes.Equal(was, is) || !directory.IsRevokedRow(k, is) {
			return false, err
		}
	}
	return len(written) > 0, nil
}

// isShort reports whether an author may be unable to pay for a batch of the given size. Others pay, as they
// do in aergo 0.4, so that the nodes of both releases agree on their blocks.
func (e *Exemptions) isShort(ctx context.Context, author directory.Key, sizeBytes uint64) (bool, error) {
	price, err := e.Tariff.Price(ctx, Usage{Steps: sizeBytes, Stored: sizeBytes, Sent: sizeBytes})
	if err != nil {
		return false, err
	}
	funds, err := e.Tariff.Funds(ctx, e.Tariff.PayerOf(author))
	return err == nil && funds < price, err
}

// listWrites returns the state keys that a batch may write, ascending, and the batch's size. It returns no
// keys if the batch is too large, or has a transaction that may write anything.
func (e *Exemptions) listWrites(ctx context.Context, objects object.Getter, u UsageEntry) (keys [][]byte, total uint64, err error) {
	total, writesAnything := SignedBytes(u.Batch.Encode()), false
	for i := range u.Batch.Chunks {
		size, chunk, err := u.chunk(ctx, objects, i)
		total += size
		if err != nil || total > maxFreeBytes {
			return nil, total, err
		}

		dict := e.Runtime.Prepare(chunk.Names)
		for i := range chunk.Transactions {
			e.Runtime.Declare(&chunk.Transactions[i], dict, nil, func(a execution.Access) {
				writesAnything = writesAnything || a.Part == execution.PartAll
				if a.Mode != execution.Read {
					keys = append(keys, bytes.Clone(a.Key))
				}
			})
		}
	}
	if writesAnything {
		return nil, total, nil
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal), total, nil
}

// takeRow reports whether the row with the state key k may be written free of fees, and counts the write.
// Each row can be written for free only once per block.
func (e *Exemptions) takeRow(k []byte) (bool, error) {
	kind, table, tuple, _ := rowkey.Split(k) // the table is empty if the key is malformed
	if kind != rowkey.KindRow || table != directory.TableAmendments && table != directory.TableBallots || e.taken[string(k)] {
		return false, nil
	}
	was, _, err := e.Before.Row(k)
	if err != nil {
		return false, err
	}
	is, _, err := e.After.Row(k)
	if err != nil || bytes.Equal(was, is) {
		return false, err
	}

	e.taken[string(k)] = true
	if table == directory.TableBallots {
		return true, nil
	}
	parts, err := rowkey.Decode(tuple)
	if err != nil {
		return false, err
	}
	proposer, _ := parts[0].Text()
	e.proposed[proposer]++
	return e.countRecent(proposer)+e.proposed[proposer] <= maxFreeAmendments, nil
}

func (e *Exemptions) countRecent(proposer string) (count int) {
	return lists.Count(e.Directory.Amendments(), func(a directory.Amendment) bool {
		return a.By == proposer && a.Enacted == 0 && AddAmounts(a.Until, recentMillis) > e.TimeMillis
	})
}
