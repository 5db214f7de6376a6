// Package inbox durably stores the batches that were submitted to a branch and accepted, until a block holds
// them. Package ops/mempool decides which batches are accepted, and when they are sealed.
package inbox

import (
	"errors"
	"fmt"
	"os"
	"path"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/branch/wal"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// Inbox stores the accepted batches of one branch that are in no block yet, with their receipts, and the
// outcomes of recent batches. It is a wal.Log whose frames hold these records:
//
//	[0, batch, signature, [chunk...], receipt, signature]                 accepted
//	[1, receipt, signature, block?, height, runs, exclusions, refusal]    outcome
//
// The branch's blocks are the authority on outcomes, so losing an outcome record is harmless. An accepted
// batch, however, must be durable here before its receipt is sent.
//
// Only the last frame may lack its sync, since a torn frame before an intact one counts as damage. So the
// next write replaces that frame with one that holds its records too.
type Inbox struct {
	fs     billy.Filesystem
	folder string
	files  wal.Log

	frame []byte // memory that write reuses
}

const (
	recordAccepted, recordOutcome = 0, 1

	inboxVersion = 1

	// maxOutcomes and maxOutcomeBytes bound the outcomes that are remembered.
	maxOutcomes     = 1 << 10
	maxOutcomeBytes = 4 << 20
	// compactBytes is the smallest size at which a file is compacted.
	compactBytes = 8 << 20
	// maxUnsyncedBytes bounds the records that are written again.
	maxUnsyncedBytes = 1 << 20
)

// New returns the inbox in a folder, which need not exist.
func New(fs billy.Filesystem, folder string) *Inbox {
	return &Inbox{fs: fs, folder: folder, files: wal.NewLog(fs, folder)}
}

// Outcome is the final result of an accepted batch.
type Outcome struct {
	Receipt branch.PoolReceipt
	Block   object.Hash // block that decided the batch; zero if it was refused
	Height  uint64
	// Runs and Excluded are the verdicts that Block gives the batch's transactions. They are set only if they
	// differ from the verdicts in Receipt.
	Runs     []object.Run
	Excluded []object.Exclusion
	Refusal  string // why no block will hold the batch
}

// Changed reports whether the outcome differs from the receipt.
func (s *Outcome) Changed() bool { return s.Block.IsZero() || len(s.Runs) > 0 }

// Contents is the decoded state of an inbox.
type Contents struct {
	Open    []*branch.AcceptedBatch // in order of acceptance
	Settled []Outcome               // recent outcomes, oldest first

	OpenBytes    int
	outcomeBytes int
	position     wal.Position
	known        map[object.Hash]receiptRef // by batch

	unsynced records // of the last frame, if this process has written it without a sync
	syncedAt int64   // the length that this process has made durable
}

// records is the encoded records of a frame.
type records struct {
	count int
	data  []byte
}

// receiptRef counts the occurrences of a batch in the inbox's lists Open and Settled. A batch can be in both
// lists, since it may be submitted again.
type receiptRef struct {
	count int
	last  *branch.PoolReceipt
}

// Receipt returns the last receipt for a batch, or nil if none is remembered.
func (c *Contents) Receipt(batch object.Hash) *branch.PoolReceipt { return c.known[batch].last }

// addRef adds delta, which may be negative, to the reference count of a batch in c.known, and forgets the
// batch when the count reaches zero. If last is not nil, it becomes the batch's latest receipt.
func (c *Contents) addRef(batch object.Hash, delta int, last *branch.PoolReceipt) {
	m := c.known[batch]
	m.count += delta
	if m.count == 0 {
		delete(c.known, batch)
		return
	}
	if last != nil {
		m.last = last
	}
	lists.Put(&c.known, batch, m)
}

// Load reads the inbox's newest file, and returns the accepted batches and the outcomes in it.
func (b *Inbox) Load() (*Contents, error) {
	check := b.files.TruncationCheck()
	n, data, err := b.files.Newest()
	if err != nil {
		return nil, err
	}
	c := &Contents{}
	if n > 0 {
		if c, err = parseInbox(n, data); err != nil {
			return nil, fmt.Errorf("%s: %w", b.files.Name(n), err)
		}
	}
	if err := check(c.position); err != nil {
		return nil, err
	}
	return c, nil
}

// Repair salvages the readable part of an inbox whose Load fails with wal.ErrDamaged. It returns nil if the
// inbox is not damaged.
func (b *Inbox) Repair() (*wal.RepairReport, error) {
	_, err := b.Load()
	return b.files.Repair(err, func(n uint64, data []byte) error { _, err := parseInbox(n, data); return err })
}

// TornBytes returns the length of the current file's torn tail, which an interrupted write leaves.
func (b *Inbox) TornBytes(c *Contents) (int64, error) {
	if c.position.File == 0 {
		return 0, nil
	}
	info, err := b.fs.Stat(b.files.Name(c.position.File))
	if err != nil {
		return 0, err
	}
	return max(info.Size()-c.position.LengthBytes, 0), nil
}

// parseInbox decodes a file up to its end or a torn tail.
func parseInbox(file uint64, data []byte) (*Contents, error) {
	c := &Contents{}
	length, err := wal.EachFrame(data, wal.ErrDamaged, c.applyFrame)
	if err != nil {
		return nil, err
	}
	c.position = wal.Position{File: file, LengthBytes: length}
	return c, nil
}

// IsCurrent reports whether c is still up to date. Another process may have written since it was loaded.
func (b *Inbox) IsCurrent(c *Contents) (bool, error) {
	if c.position.File == 0 {
		n, err := b.files.Current()
		return n == 0, err
	}
	info, err := b.fs.Stat(b.files.Name(c.position.File))
	if err != nil || info.Size() != c.position.LengthBytes {
		return false, ignoreMissing(err)
	}
	_, err = b.fs.Stat(b.files.Name(c.position.File + 1))
	return err != nil, ignoreMissing(err)
}

func ignoreMissing(err error) error {
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}

// Accept adds batches, durably and atomically. The caller must hold the intake lock, which belongs to the
// process that accepts submissions.
func (b *Inbox) Accept(c *Contents, batches []*branch.AcceptedBatch) error {
	data := c.unsynced.data
	for _, a := range batches {
		data = appendAccepted(data, a)
	}
	if err := b.write(c, records{c.unsynced.count + len(batches), data}, true); err != nil {
		return err
	}
	for _, a := range batches {
		c.accept(a)
	}
	return nil
}

// RecordOutcomes records the outcomes of batches, and compacts the file if it has grown large. Unless syncs
// is set, a loss of power may open the batches again.
func (b *Inbox) RecordOutcomes(c *Contents, outcomes []Outcome, syncs bool) error {
	data := c.unsynced.data
	for i := range outcomes {
		data = appendOutcome(data, &outcomes[i])
	}
	if err := b.write(c, records{c.unsynced.count + len(outcomes), data}, syncs || len(data) > maxUnsyncedBytes); err != nil {
		return err
	}
	c.applyOutcomes(outcomes)
	if c.position.LengthBytes < int64(max(compactBytes, 2*(c.OpenBytes+c.outcomeBytes))) {
		return nil
	}
	return b.Compact(c)
}

// Compact rewrites the inbox into a new file with only the contents c. A file must already exist.
func (b *Inbox) Compact(c *Contents) error {
	var data, record []byte
	for i := range c.Settled {
		record = appendOutcome(record[:0], &c.Settled[i])
		data = records{1, record}.appendFrame(data)
	}
	for _, a := range c.Open {
		record = appendAccepted(record[:0], a)
		data = records{1, record}.appendFrame(data)
	}
	pos, err := b.files.Begin(data)
	if err != nil {
		return err
	}
	c.position, c.unsynced, c.syncedAt = pos, records{}, pos.LengthBytes
	files, err := b.files.Files()
	if err != nil {
		return err
	}
	for _, n := range files {
		if n < pos.File {
			_ = b.files.Remove(n) // on failure, the next compaction tries again
		}
	}
	return nil
}

// write stores records, which begin with c.unsynced, as one frame.
func (b *Inbox) write(c *Contents, all records, syncs bool) error {
	b.frame = all.appendFrame(b.frame[:0])
	if len(b.frame) > wal.MaxBytes {
		return hint.With(fmt.Errorf("too much was submitted at once: %d records, %d bytes in all", all.count, len(b.frame)),
			"make the change in several smaller steps")
	}
	if c.position.File == 0 {
		return b.createFirstFile(c, b.frame)
	}

	at := c.position
	if c.unsynced.count > 0 {
		at.LengthBytes = c.syncedAt
	} else if at.LengthBytes != c.syncedAt && !b.files.IsDurable(at) { // another process has left such a frame
		if err := b.files.Sync(at); err != nil {
			return err
		}
	}

	end := at.LengthBytes + int64(len(b.frame))
	if !syncs {
		if err := b.files.AppendUnsynced(at, b.frame); err != nil {
			return err
		}
		c.unsynced, c.syncedAt, c.position.LengthBytes = all, at.LengthBytes, end
		return nil
	}
	if _, err := b.files.Append(at, false, b.frame); err != nil {
		return err
	}
	c.unsynced, c.syncedAt, c.position.LengthBytes = records{data: all.data[:0]}, end, end
	return nil
}

// createFirstFile creates the first file. If it fails, it leaves no file behind.
func (b *Inbox) createFirstFile(c *Contents, frame []byte) error {
	above := path.Dir(b.folder)
	if err := b.fs.MkdirAll(above, 0o755); err != nil {
		return err
	}
	if err := durable.Folder(b.fs, path.Dir(above)); err != nil {
		return err
	}
	pos, err := b.files.Begin(frame)
	if err != nil {
		if n, _ := b.files.Current(); n > 0 {
			_ = b.fs.Remove(b.files.Name(n))
		}
		return err
	}
	c.position = pos
	return nil
}

func (r records) appendFrame(data []byte) []byte {
	return wal.Append(data, object.AppendArray(nil, r.count), r.data)
}

func appendAccepted(f []byte, a *branch.AcceptedBatch) []byte {
	f = object.AppendUint(object.AppendArray(f, 6), recordAccepted)
	f = object.AppendBytes(f, a.Record)
	f = object.AppendBytes(f, a.Seal[:])
	f = object.AppendList(f, a.Data, object.AppendBytes)
	f = object.AppendBytes(f, a.Receipt.Record)
	return object.AppendBytes(f, a.Receipt.Seal[:])
}

func appendOutcome(f []byte, s *Outcome) []byte {
	f = object.AppendUint(object.AppendArray(f, 8), recordOutcome)
	f = object.AppendBytes(f, s.Receipt.Record)
	f = object.AppendBytes(f, s.Receipt.Seal[:])
	f = object.AppendOptionalHash(f, s.Block)
	f = object.AppendUint(f, s.Height)
	f = object.AppendRuns(f, s.Runs)
	f = object.AppendExclusions(f, s.Excluded)
	return object.AppendText(f, s.Refusal)
}

// applyFrame applies the records of one frame.
func (c *Contents) applyFrame(payload []byte) error {
	if err := wal.CheckVersion(payload, inboxVersion); err != nil {
		return err
	}
	r := object.NewReader(payload)
	n := r.Array(wal.MaxBytes)
	if r.Err() == nil && n == 0 {
		r.Fail("frame without records")
	}
	var outcomes []Outcome // consecutive outcomes, which are faster to apply together
	for ; n > 0 && r.Err() == nil; n-- {
		elements := r.Array(8)
		kind := r.UintMax(recordOutcome)
		switch {
		case r.Err() != nil:
		case kind == recordAccepted && elements == 6:
			c.applyOutcomes(outcomes)
			outcomes = nil
			c.applyAccepted(r)
		case kind == recordOutcome && elements == 8:
			outcomes = append(outcomes, readOutcome(r))
		default:
			r.Fail("record %d of %d elements", kind, elements)
		}
	}
	if err := r.End(); err != nil {
		return err
	}
	c.applyOutcomes(outcomes)
	return nil
}

func (c *Contents) applyAccepted(r *object.Reader) {
	record, seal := r.Bytes(object.MaxSizeBytes), r.Bytes(object.SealSize)
	var data [][]byte
	for n := r.Array(object.MaxChunks); n > 0 && r.Err() == nil; n-- {
		data = append(data, r.Bytes(object.MaxSizeBytes))
	}
	receipt := readReceipt(r)
	if r.Err() != nil {
		return
	}
	a, err := branch.ReadAcceptedBatch(record, seal, data)
	if err != nil {
		r.Fail("%v", err)
		return
	}
	a.Receipt = receipt
	if receipt.Batch != a.Batch.ID {
		r.Fail("the receipt is for a different batch")
		return
	}
	c.accept(a)
}

func readOutcome(r *object.Reader) Outcome {
	s := Outcome{Receipt: readReceipt(r), Block: r.OptionalHash(), Height: r.Uint(), Runs: r.Runs()}
	s.Excluded = r.Exclusions(s.Runs)
	s.Refusal = r.Text(object.MaxMessageBytes)
	return s
}

func readReceipt(r *object.Reader) branch.PoolReceipt {
	record, seal := r.Bytes(object.MaxSizeBytes), r.Bytes(object.SealSize)
	if r.Err() != nil {
		return branch.PoolReceipt{}
	}
	receipt, err := branch.ReadPoolReceipt(record, seal)
	if err != nil {
		r.Fail("%v", err)
	}
	return receipt
}

func (c *Contents) accept(a *branch.AcceptedBatch) {
	c.Open = append(c.Open, a)
	c.OpenBytes += a.SizeBytes()
	c.addRef(a.Batch.ID, 1, &a.Receipt)
}

// applyOutcomes removes the batches that have an outcome in all from c.Open, the list of waiting batches, and
// appends their outcomes to c.Settled.
func (c *Contents) applyOutcomes(all []Outcome) {
	if len(all) == 0 {
		return
	}
	settled := make(map[object.Hash]bool, len(all))
	for i := range all {
		settled[all[i].Receipt.Batch] = true
	}
	open := make([]*branch.AcceptedBatch, 0, len(c.Open)) // a new slice, since callers may still hold the old slice
	for _, a := range c.Open {
		if !settled[a.Batch.ID] {
			open = append(open, a)
			continue
		}
		c.OpenBytes -= a.SizeBytes()
		c.addRef(a.Batch.ID, -1, nil)
	}
	c.Open = open

	var record []byte
	size := func(s *Outcome) int {
		record = appendOutcome(record[:0], s)
		return len(record)
	}
	for _, s := range all {
		c.Settled = append(c.Settled, s)
		c.outcomeBytes += size(&s)
		c.addRef(s.Receipt.Batch, 1, &s.Receipt)
	}
	for len(c.Settled) > maxOutcomes || c.outcomeBytes > maxOutcomeBytes && len(c.Settled) > 1 {
		c.outcomeBytes -= size(&c.Settled[0])
		c.addRef(c.Settled[0].Receipt.Batch, -1, nil)
		c.Settled[0] = Outcome{} // release the outcome's memory; the backing array stays alive
		c.Settled = c.Settled[1:]
	}
}
