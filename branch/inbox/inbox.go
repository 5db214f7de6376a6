// Package inbox keeps the batches that were submitted to a branch and accepted, durably, until a block holds
// them.
//
// It refuses to decide what is accepted and when it is sealed (package mempool), or what a batch does
// (package branch).
package inbox

import (
	"errors"
	"fmt"
	"os"
	"path"
	"slices"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/branch/wal"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// Inbox keeps the signed batches that were accepted for one branch and that no block holds
// yet, whole, with the receipts that were given for them, and for a while what became of each.
// It is kept in frames as a journal's files are, in a folder of its own; the highest number is
// the current file. The records of a frame are
//
//	[0, batch, its seal, [chunk...], receipt, its seal]                 accepted
//	[1, receipt, its seal, block?, height, runs, exclusions, refusal]   settled
//
// A batch is decided by the blocks of its branch, not by what the inbox says of it: that a
// settled record is lost loses nothing. The other way round, what is accepted is in the inbox,
// durably, before anybody is told.
type Inbox struct {
	fs     billy.Filesystem
	folder string
	files  wal.Log
}

const (
	recordAccepted, recordSettled = 0, 1

	inboxVersion = 1

	// keptSettled is how many batches are remembered after they are settled, and
	// keptSettledBytes how much of them.
	keptSettled      = 1 << 10
	keptSettledBytes = 4 << 20
	// inboxTurnBytes is the size at which a file is rewritten, without what is settled
	// and forgotten.
	inboxTurnBytes = 8 << 20
)

// New returns the inbox in a folder, which need not exist.
func New(fs billy.Filesystem, folder string) *Inbox {
	return &Inbox{fs: fs, folder: folder, files: wal.NewLog(fs, folder)}
}

// Settled is what became of a batch that was accepted.
type Settled struct {
	Receipt branch.PoolReceipt
	Block   object.Hash // that decided; zero if none ever will
	Height  uint64
	// Runs and Excluded are the verdicts in that block, if they are not those of the receipt.
	Runs     []object.Run
	Excluded []object.Exclusion
	Refusal  string // why no block will hold it
}

// Changed says whether the receipt's promise was not kept.
func (s *Settled) Changed() bool { return s.Block.IsZero() || len(s.Runs) > 0 }

// Contents is what an inbox holds.
type Contents struct {
	Open    []*branch.Accepted // in the order in which they were accepted
	Settled []Settled          // the last ones, oldest first

	OpenBytes    int
	settledBytes int
	place        wal.Place
	known        map[object.Hash]mentioned // by batch
}

// mentioned is a batch that is open or settled, or both: what was taken back may come again.
type mentioned struct {
	times int
	last  *branch.PoolReceipt
}

// Receipt returns the last receipt that was given for a batch, nil if none is remembered.
func (c *Contents) Receipt(batch object.Hash) *branch.PoolReceipt { return c.known[batch].last }

// mention counts a batch once more, or fewer times.
func (c *Contents) mention(batch object.Hash, times int, last *branch.PoolReceipt) {
	m := c.known[batch]
	if m.times += times; m.times == 0 {
		delete(c.known, batch)
		return
	}
	if last != nil {
		m.last = last
	}
	if c.known == nil {
		c.known = map[object.Hash]mentioned{}
	}
	c.known[batch] = m
}

// Load reads the current file.
func (b *Inbox) Load() (*Contents, error) {
	check := b.files.Wholeness()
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
	if err := check(c.place); err != nil {
		return nil, err
	}
	return c, nil
}

// Mend repairs an inbox whose Load fails with wal.ErrDamaged, as far as it can be read. It returns nil if
// the inbox is not damaged.
func (b *Inbox) Mend() (*wal.Mended, error) {
	_, err := b.Load()
	return b.files.Mend(err, func(n uint64, data []byte) error { _, err := parseInbox(n, data); return err })
}

// TornBytes returns how many bytes at the end of the current file are no frames: something that
// was being accepted when it was interrupted, if anything.
func (b *Inbox) TornBytes(c *Contents) (int64, error) {
	if c.place.File == 0 {
		return 0, nil
	}
	info, err := b.fs.Stat(b.files.Name(c.place.File))
	if err != nil {
		return 0, err
	}
	return max(info.Size()-c.place.LengthBytes, 0), nil
}

// parseInbox reads the content of a file up to its end or a torn tail.
func parseInbox(file uint64, data []byte) (*Contents, error) {
	c := &Contents{}
	length, err := wal.Take(data, c.take)
	if err != nil {
		return nil, err
	}
	c.place = wal.Place{File: file, LengthBytes: length}
	return c, nil
}

// Current says whether contents are still what the files say: another process may have
// written since they were loaded.
func (b *Inbox) Current(c *Contents) (bool, error) {
	if c.place.File == 0 {
		n, err := b.files.Current()
		return n == 0, err
	}
	info, err := b.fs.Stat(b.files.Name(c.place.File))
	if err != nil || info.Size() != c.place.LengthBytes {
		return false, ignoreMissing(err)
	}
	_, err = b.fs.Stat(b.files.Name(c.place.File + 1))
	return err != nil, ignoreMissing(err)
}

func ignoreMissing(err error) error {
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}

// Accept adds batches, durably: all of them or, after an error, none. Nothing but the caller,
// who holds the intake's lock, writes here.
func (b *Inbox) Accept(c *Contents, batches []*branch.Accepted) error {
	records := make([][]byte, len(batches))
	for i, a := range batches {
		records[i] = acceptedRecord(a)
	}
	if err := b.write(c, records); err != nil {
		return err
	}
	for _, a := range batches {
		c.accept(a)
	}
	return nil
}

// Settle notes what became of batches.
func (b *Inbox) Settle(c *Contents, settled []Settled) error {
	records := make([][]byte, len(settled))
	for i := range settled {
		records[i] = settledRecord(&settled[i])
	}
	if err := b.write(c, records); err != nil {
		return err
	}
	c.settle(settled)
	if c.place.LengthBytes < int64(max(inboxTurnBytes, 2*(c.OpenBytes+c.settledBytes))) {
		return nil
	}
	return b.Condense(c)
}

// Condense begins a new file with what still counts. There has to be one.
func (b *Inbox) Condense(c *Contents) error {
	var data []byte
	for i := range c.Settled {
		data = appendRecords(data, settledRecord(&c.Settled[i]))
	}
	for _, a := range c.Open {
		data = appendRecords(data, acceptedRecord(a))
	}
	place, err := b.files.Append(c.place, true, data)
	if err != nil {
		return err
	}
	c.place = place
	files, err := b.files.Files()
	if err != nil {
		return err
	}
	for _, n := range files {
		if n < place.File {
			_ = b.files.Remove(n) // the next turn tries again
		}
	}
	return nil
}

// write appends records as one frame, durably.
func (b *Inbox) write(c *Contents, records [][]byte) error {
	frame := appendRecords(nil, records...)
	if len(frame) > wal.MaxBytes {
		return fmt.Errorf("inbox: %d records of %d bytes at once are more than it takes", len(records), len(frame))
	}
	if c.place.File == 0 {
		return b.begin(c, frame)
	}
	place, err := b.files.Append(c.place, false, frame)
	if err == nil {
		c.place = place
	}
	return err
}

// begin makes the first file. If that fails nothing of it stays.
func (b *Inbox) begin(c *Contents, frame []byte) error {
	above := path.Dir(b.folder)
	if err := b.fs.MkdirAll(above, 0o755); err != nil {
		return err
	}
	if err := durable.Folder(b.fs, path.Dir(above)); err != nil {
		return err
	}
	place, err := b.files.Begin(frame)
	if err != nil {
		if n, _ := b.files.Current(); n > 0 {
			_ = b.fs.Remove(b.files.Name(n))
		}
		return err
	}
	c.place = place
	return nil
}

// appendRecords appends a frame of records.
func appendRecords(data []byte, records ...[]byte) []byte {
	payload := slices.Concat(append([][]byte{object.AppendArray(nil, len(records))}, records...)...)
	return wal.Append(data, payload)
}

func acceptedRecord(a *branch.Accepted) []byte {
	f := make([]byte, 0, a.SizeBytes()+len(a.Receipt.Record)+256)
	f = object.AppendUint(object.AppendArray(f, 6), recordAccepted)
	f = object.AppendBytes(f, a.Record)
	f = object.AppendBytes(f, a.Seal[:])
	f = object.AppendArray(f, len(a.Data))
	for _, d := range a.Data {
		f = object.AppendBytes(f, d)
	}
	f = object.AppendBytes(f, a.Receipt.Record)
	return object.AppendBytes(f, a.Receipt.Seal[:])
}

func settledRecord(s *Settled) []byte {
	f := wal.Record(8, recordSettled)
	f = object.AppendBytes(f, s.Receipt.Record)
	f = object.AppendBytes(f, s.Receipt.Seal[:])
	f = object.AppendBytes(f, nonZero(s.Block))
	f = object.AppendUint(f, s.Height)
	f = object.AppendRuns(f, s.Runs)
	f = object.AppendExclusions(f, s.Excluded)
	return object.AppendText(f, s.Refusal)
}

func nonZero(h object.Hash) []byte {
	if h.IsZero() {
		return nil
	}
	return h[:]
}

// take applies one frame.
func (c *Contents) take(payload []byte) error {
	if err := wal.CheckVersion(payload, inboxVersion); err != nil {
		return err
	}
	r := object.NewReader(payload)
	n := r.Array(wal.MaxBytes)
	if r.Err() == nil && n == 0 {
		r.Fail("frame without records")
	}
	var settled []Settled // the last ones; all at once is faster
	for ; n > 0 && r.Err() == nil; n-- {
		elements := r.Array(8)
		kind := r.UintMax(recordSettled)
		switch {
		case r.Err() != nil:
		case kind == recordAccepted && elements == 6:
			c.settle(settled)
			settled = nil
			c.takeAccepted(r)
		case kind == recordSettled && elements == 8:
			settled = append(settled, readSettled(r))
		default:
			r.Fail("record %d of %d elements", kind, elements)
		}
	}
	if err := r.End(); err != nil {
		return err
	}
	c.settle(settled)
	return nil
}

func (c *Contents) takeAccepted(r *object.Reader) {
	record, seal := r.Bytes(object.MaxSizeBytes), r.Bytes(object.SealSize)
	var data [][]byte
	for n := r.Array(object.MaxChunks); n > 0 && r.Err() == nil; n-- {
		data = append(data, r.Bytes(object.MaxSizeBytes))
	}
	receipt := readReceipt(r)
	if r.Err() != nil {
		return
	}
	a, err := branch.ReadAccepted(record, seal, data)
	if err != nil {
		r.Fail("%v", err)
		return
	}
	if a.Receipt = receipt; receipt.Batch != a.Batch.ID {
		r.Fail("the receipt is of another batch")
		return
	}
	c.accept(a)
}

func readSettled(r *object.Reader) Settled {
	s := Settled{Receipt: readReceipt(r)}
	if block := r.Bytes(object.HashSize); len(block) > 0 && r.Err() == nil {
		h, err := object.HashFromBytes(block)
		if err != nil || h.IsZero() {
			r.Fail("deciding block of %d bytes, or of zeros", len(block))
		}
		s.Block = h
	}
	s.Height, s.Runs = r.Uint(), r.Runs()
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

func (c *Contents) accept(a *branch.Accepted) {
	c.Open = append(c.Open, a)
	c.OpenBytes += a.SizeBytes()
	c.mention(a.Batch.ID, 1, &a.Receipt)
}

// settle moves batches from those that are open to those that are settled.
func (c *Contents) settle(all []Settled) {
	if len(all) == 0 {
		return
	}
	gone := make(map[object.Hash]bool, len(all))
	for i := range all {
		gone[all[i].Receipt.Batch] = true
	}
	var open []*branch.Accepted // a new list: callers may still hold the old one
	for _, a := range c.Open {
		if !gone[a.Batch.ID] {
			open = append(open, a)
			continue
		}
		c.OpenBytes -= a.SizeBytes()
		c.mention(a.Batch.ID, -1, nil)
	}
	c.Open = open
	for _, s := range all {
		c.Settled = append(c.Settled, s)
		c.settledBytes += len(settledRecord(&s))
		c.mention(s.Receipt.Batch, 1, &s.Receipt)
	}
	for len(c.Settled) > keptSettled || c.settledBytes > keptSettledBytes && len(c.Settled) > 1 {
		c.settledBytes -= len(settledRecord(&c.Settled[0]))
		c.mention(c.Settled[0].Receipt.Batch, -1, nil)
		c.Settled[0] = Settled{} // its place stays in memory for as long as that of others
		c.Settled = c.Settled[1:]
	}
}
