package journal

import (
	"bytes"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/branch/wal"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/repo/object"
)

// Update durably appends to the journal the records that turn its loaded contents c into the pending batch p.
// It returns the journal's new position. The caller must hold the repository's lock.
func (j *Journal) Update(c Contents, p *branch.PendingBatch) (wal.Position, error) {
	var records [][]byte
	before := c.Pending
	p.Values = p.Values || object.NameStored(p.Open.Names())
	fresh := before == nil || c.Sealed != nil || !extends(p, before) || !keepsMarks(p, before) || c.isMostlyStale()
	if fresh {
		records = append(records, object.AppendHash(wal.Record(2, recordStart), p.Base))
		before = &branch.PendingBatch{Base: p.Base, Open: object.NewChunkBuilder()}
	}
	done := before.Done
	// A recordMove record, which sets the base block, also discards the stored result of executing the
	// transactions. So write such a record after a change of the block time too, unless p has kept that
	// result.
	if before.Base != p.Base || before.TimeMillis != p.TimeMillis && done.Count > 0 && (before.IsTimed || p.Done.Count != done.Count) {
		records = append(records, object.AppendHash(wal.Record(2, recordMove), p.Base))
		done = branch.PendingResult{}
	}
	if before.TimeMillis != p.TimeMillis || before.IsTimed != p.IsTimed {
		records = append(records, timeRecord(p))
	}
	if p.Values && !before.Values {
		records = append(records, wal.Record(1, recordValues))
	}
	if p.Calls != nil && (before.Calls == nil || *before.Calls != *p.Calls) {
		records = append(records, object.AppendHash(object.AppendHash(wal.Record(3, recordCalls), p.Calls.Key), p.Calls.Directory))
	}
	records = append(records, transactionRecords(before, p)...)
	if p.Done.Count > 0 && (p.Done.Count != done.Count || p.Done.State != done.State) {
		records = append(records, doneRecord(&p.Done))
	}
	return j.write(c.Position, fresh, records)
}

// After returns the contents that Load would return once Update has turned c into p, and has ended at the
// given position.
func (c Contents) After(p *branch.PendingBatch, end wal.Position) Contents {
	next := Contents{Pending: p, Position: end}
	if end.File != c.Position.File {
		return next
	}
	next.staleBytes = c.staleBytes
	if p.Done.Count != c.Pending.Done.Count { // the replaced result was about as large as the new one
		next.staleBytes += end.LengthBytes - c.Position.LengthBytes
	}
	return next
}

// minStaleBytes is how many bytes of superseded result records a file may hold, however small the file is,
// before it counts as mostly stale.
const minStaleBytes = 256 << 10

// isMostlyStale reports whether superseded result records fill most of the file. Starting a new file at that
// point keeps the cost of loading proportional to the pending transactions, and not to the number of updates.
func (c Contents) isMostlyStale() bool {
	return c.staleBytes > max(minStaleBytes, c.Position.LengthBytes*3/4)
}

// extends reports whether the pending batch p equals the pending batch in the argument before, or only
// appends to that batch.
func extends(p *branch.PendingBatch, before *branch.PendingBatch) bool {
	n := len(before.Closed)
	if n > len(p.Closed) || !slices.Equal(p.Closed[:n], before.Closed) || before.Values && !p.Values || before.Calls != nil && p.Calls == nil {
		return false
	}
	names := before.Open.Names()
	return len(p.Closed) > n || p.Open.Count() >= before.Open.Count() &&
		len(p.Open.Names()) >= len(names) && slices.Equal(p.Open.Names()[:len(names)], names)
}

// write appends records as one frame. A result record is only a cache, and is omitted if it would make the
// frame too large.
func (j *Journal) write(at wal.Position, fresh bool, records [][]byte) (wal.Position, error) {
	if len(records) == 0 {
		return j.Append(at, fresh, nil)
	}
	if versioned := wal.VersionRecord(poolVersion); slices.ContainsFunc(records, needsVersion2) && !bytes.Equal(records[0], versioned) {
		records = append([][]byte{versioned}, records...)
	}
	sizeBytes := lists.Sum(records, func(r []byte) int { return len(r) })
	last := records[len(records)-1]
	if sizeBytes+wal.HeadBytes > wal.MaxBytes && (last[1] == recordDone || last[1] == recordDoneOpaque) {
		return j.write(at, fresh, records[:len(records)-1])
	}
	if sizeBytes+wal.HeadBytes > wal.MaxBytes || len(records) > maxRecords {
		return wal.Position{}, hint.With(
			fmt.Errorf("the change is too large to save in one step: %d records, %d bytes in all", len(records), sizeBytes),
			"make the change in several smaller steps")
	}
	payload := object.AppendArray(make([]byte, 0, sizeBytes+9), len(records))
	for _, r := range records {
		payload = append(payload, r...)
	}
	return j.Append(at, fresh, wal.Append(nil, payload))
}

// needsVersion2 reports whether record is unknown to version 1 of the format.
func needsVersion2(record []byte) bool {
	return bytes.Equal(record, wal.Record(1, recordValues)) || bytes.HasPrefix(record, wal.Record(3, recordCalls))
}

// transactionRecords compares p with before, an earlier version of p. It returns the records that add p's new
// chunks, and the transactions and names that are new in its open chunk.
func transactionRecords(before, p *branch.PendingBatch) (records [][]byte) {
	m := newMarker(before)
	stored := before.Count() - uint64(before.Open.Count())
	names, next := p.Open.Names(), 0
	if len(p.Closed) == len(before.Closed) {
		names, next = names[len(before.Open.Names()):], before.Open.Count()
	}
	for _, chunk := range p.Closed[len(before.Closed):] {
		stored += chunk.Count
		records = m.add(records, object.AppendUint(object.AppendHash(wal.Record(3, recordChunk), chunk.Hash), chunk.Count), p, stored)
	}

	// Drafts and acknowledged transactions get separate records.
	isMarked := func(i int) bool { return runset.Has(p.Acknowledged, stored+uint64(i)) }
	for next < p.Open.Count() || len(names) > 0 {
		first := next
		for next < p.Open.Count() && isMarked(next) == isMarked(first) {
			next++
		}
		records = m.add(records, addRecord(names, p.Open.Encoded()[first:next]), p, stored+uint64(next))
		names = nil
	}
	return records
}

func addRecord(names []string, txs [][]byte) []byte {
	f := object.AppendList(wal.Record(3, recordAdd), names, object.AppendText)
	return object.AppendList(f, txs, object.AppendBytes)
}

func timeRecord(p *branch.PendingBatch) []byte {
	timed := uint64(0)
	if p.IsTimed {
		timed = 1
	}
	return object.AppendUint(object.AppendUint(wal.Record(3, recordTime), p.TimeMillis), timed)
}

func doneRecord(d *branch.PendingResult) []byte {
	kind := recordDone
	if d.IsOpaque {
		kind = recordDoneOpaque
	}
	elements := doneElements
	if d.Access != nil {
		elements++
	}
	f := object.AppendUint(wal.Record(elements, kind), d.Count)
	f = object.AppendHash(f, d.State)
	f = object.AppendBytes(f, d.Tree.Append(nil))
	f = object.AppendRuns(f, d.Runs)
	f = object.AppendBytes(f, d.Receipts.Encode())
	if d.Access != nil {
		f = object.AppendBytes(f, d.Access.Encode())
	}
	return f
}

// MarkSealed records that all transactions of c went into a block. It is called before the branch moves to
// the block, and the record has no effect until the branch has moved. It is for concurrent readers, and
// is not synced: after a crash, the commit is either rolled back or has begun a new file.
func (j *Journal) MarkSealed(c Contents, s Commit) error {
	if c.Pending == nil || c.Sealed != nil {
		return nil
	}
	record := object.AppendHash(object.AppendHash(wal.Record(3, recordSealed), s.Batch), s.Block)
	return j.AppendUnsynced(c.Position, wal.Append(nil, append(object.AppendArray(nil, 1), record...)))
}

// Restore starts a new file with the contents that the journal had at position to. Later updates stay in the
// old file, and can be restored in turn.
func (j *Journal) Restore(to wal.Position) (wal.Position, error) {
	now, err := j.Current()
	if err != nil || to.File == 0 && now == 0 {
		return wal.Position{}, err
	}
	var data []byte
	if to.File != 0 {
		if data, err = j.Read(to.File); err != nil {
			return wal.Position{}, err
		}
		if int64(len(data)) < to.LengthBytes {
			return wal.Position{}, fmt.Errorf("%s: %w: the file was truncated", j.Name(to.File), wal.ErrDamaged)
		}
		data = data[:to.LengthBytes]
	}
	return j.Append(wal.Position{File: now}, true, data)
}
