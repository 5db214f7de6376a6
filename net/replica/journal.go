package replica

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/go-git/go-billy/v5"

	"aergo/branch/wal"
	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/consensus/epoch"
	"aergo/consensus/term"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// ErrDamaged is returned when a node's journal is corrupt.
var ErrDamaged = problem.Explain(errors.New("damaged journal"), "this node's record of the network's blocks is damaged",
	"stop the daemon, and run aergo network recover")

const (
	journalFile = plumbing.JournalFile
	// maxFrameBytes is large enough for a Tree of Life, or for a block with its content.
	maxFrameBytes = directorytree.MaxTreeBytes + 1<<20
	// fullFrameBytes is the size at which the journal ends a frame, and begins the next.
	fullFrameBytes = 16 << 20
	// compactBytes is the size at which a journal is compacted. A start replays all of it.
	compactBytes = 2 << 20
)

// journalBase is the starting point on which a journal's records build: a Tree of Life and the history of
// final blocks. If the journal begins with a RecordState, it is the state after that record's block, and
// otherwise the state at the genesis.
type journalBase struct {
	tree    *directorytree.Tree
	history directorytree.History // history including that block
	opening *epoch.OpeningBlock   // block that opened the epoch, and is its genesis; nil in the first epoch
	roll    *term.Roll            // nil if the chain has no terms
}

// epoch returns the height of the block that opened the journal's epoch, or 0 in the first epoch. An epoch is
// a stretch of the chain with one set of network parameters.
func (base journalBase) epoch() uint64 {
	if base.opening == nil {
		return 0
	}
	return base.opening.Height
}

// journalEntry is an engine record together with the content of its block, and the record of terms and seats
// ([term.Roll]) after that block.
type journalEntry struct {
	consensus.Record
	content []byte
	roll    *term.Roll
}

// journal is the append-only file that holds the records of a node's engine. It is a sequence of frames, of
// which the first is the journalBase. An interrupted write leaves a torn frame at the end, which is cut off
// when the journal is opened. Any other damage is an error, because a node that has lost the record of a vote
// could contradict it. A journal is not safe for concurrent use.
//
// The frames are those of package [wal]. A payload is [1, tree, history, opening, roll] for the base, and
// [1, [[kind, data, content, roll], ...]] for entries. An opening or roll that is absent is empty, and is
// left out at the end of its array. Entries by which final heads move are [2, heads, [...]]. The node does
// not read these heads, but others need them after a loss of power; see [plumbing.JournalHeads].
type journal struct {
	fs        billy.Filesystem
	file      billy.File
	sizeBytes int64
	baseBytes int64               // size after the last attempt to compact
	final     *directorytree.Tree // the file names its heads; nil if unknown
}

func (base journalBase) encode() []byte {
	parts := [][]byte{base.tree.Encode(), base.history.Encode()}
	var opening []byte
	if base.opening != nil {
		opening = base.opening.Encode()
	}
	if base.roll != nil {
		parts = append(parts, opening, base.roll.Encode())
	} else if opening != nil {
		parts = append(parts, opening)
	}

	b := object.AppendUint(object.AppendArray(nil, 1+len(parts)), wireVersion)
	for _, part := range parts {
		b = object.AppendBytes(b, part)
	}
	return b
}

func readBase(payload []byte) (base journalBase, err error) {
	r := object.NewReader(payload)
	items := r.Array(5)
	r.Version(wireVersion)
	tree, history := r.Bytes(directorytree.MaxTreeBytes), r.Bytes(4096)
	var opening []byte
	if items >= 4 {
		opening = r.Bytes(consensus.MaxBlockBytes)
	}
	if items == 5 {
		base.roll = readRoll(r)
	}
	if items < 3 || items == 4 && len(opening) == 0 {
		r.Fail("base of %d elements", items)
	}
	if err := r.End(); err != nil {
		return base, err
	}
	if base.tree, err = directorytree.DecodeTree(tree); err != nil {
		return base, err
	}
	base.history, err = directorytree.DecodeHistory(history)
	if err == nil && len(opening) > 0 {
		base.opening, err = epoch.DecodeOpening(opening)
	}
	return base, err
}

// readRoll decodes a record of terms and seats ([term.Roll]). The encoding must not be empty.
func readRoll(r *object.Reader) *term.Roll {
	roll, err := term.DecodeRoll(r.Bytes(term.MaxRollBytes))
	if roll == nil {
		r.Fail("no roll: %v", err)
	}
	return roll
}

// encodeEntries encodes entries into as many frames as they need. The last frame has the heads.
func encodeEntries(entries []journalEntry, heads []byte) [][]byte {
	var frames [][]byte
	for len(entries) > 0 || len(heads) > 0 {
		var encoded []byte
		n := 0
		for ; n < len(entries) && len(encoded) < fullFrameBytes; n++ {
			encoded = entries[n].append(encoded)
		}
		b := object.AppendUint(object.AppendArray(nil, 2), wireVersion)
		if n == len(entries) && len(heads) > 0 {
			b, heads = object.AppendBytes(object.AppendUint(object.AppendArray(nil, 3), plumbing.JournalHeads), heads), nil
		}
		frames, entries = append(frames, wal.Append(nil, object.AppendArray(b, n), encoded)), entries[n:]
	}
	return frames
}

// encodeHeads returns the heads of the branches of a tree that differ from those of before, which may be nil.
func encodeHeads(before, now *directorytree.Tree) (heads []byte) {
	for _, b := range directorytree.Diff(cmp.Or(before, &directorytree.Tree{}), now).Branches {
		heads = append(append(heads, b.ID[:]...), b.Head[:]...)
	}
	return heads
}

func (e *journalEntry) append(b []byte) []byte {
	parts := [][]byte{e.Data, e.content}
	if e.roll != nil {
		parts = append(parts, e.roll.Encode())
	}

	b = object.AppendUint(object.AppendArray(b, 1+len(parts)), uint64(e.Kind))
	for _, part := range parts {
		b = object.AppendBytes(b, part)
	}
	return b
}

// readEntries decodes the journal entries in payload, the content of one checksummed frame of the journal
// file. The error wraps object.ErrMalformed.
func readEntries(payload []byte) (entries []journalEntry, heads []byte, _ error) {
	r := object.NewReader(payload)
	switch items := r.Array(3); items {
	case 2:
		r.Version(wireVersion)
	case 3:
		r.Version(plumbing.JournalHeads)
		heads = r.Bytes(maxFrameBytes)
		if len(heads) == 0 {
			r.Fail("no heads")
		}
	default:
		r.Fail("frame of %d elements", items)
	}
	for range r.Array(fullFrameBytes) {
		items := r.Array(4)
		e := journalEntry{
			Record:  consensus.Record{Kind: consensus.RecordKind(r.UintMax(255)), Data: r.Bytes(maxFrameBytes)},
			content: r.Bytes(directorytree.MaxContentBytes),
		}
		if items == 4 {
			e.roll = readRoll(r)
		} else if items != 3 {
			r.Fail("entry of %d elements", items)
		}
		if r.Err() != nil {
			break
		}
		entries = append(entries, e)
	}
	return entries, heads, r.End()
}

// openJournal reads a journal and opens it for appending. It also returns the state on which the journal's
// entries build, which is nil if there is no journal.
func openJournal(fs billy.Filesystem) (*journal, *journalBase, []journalEntry, error) {
	j := &journal{fs: fs}
	base, entries, sizeBytes, err := readJournal(fs)
	if err == nil && base != nil {
		err = j.open(sizeBytes)
	}
	if err != nil {
		return nil, nil, nil, errors.Join(fmt.Errorf("%s: %w", fs.Join(fs.Root(), journalFile), err), j.close())
	}
	return j, base, entries, nil
}

// open opens the file for appending at sizeBytes, and cuts off a torn frame that follows.
func (j *journal) open(sizeBytes int64) error {
	f, err := j.fs.OpenFile(journalFile, os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	j.file, j.sizeBytes = f, sizeBytes
	if err := f.Truncate(sizeBytes); err != nil {
		return err
	}
	_, err = f.Seek(sizeBytes, io.SeekStart)
	return err
}

// readJournal returns the contents of the journal in a folder, and its size without a torn frame at the end.
// base is nil if there is no journal.
func readJournal(fs billy.Filesystem) (base *journalBase, entries []journalEntry, sizeBytes int64, err error) {
	data, err := crypt.SalvageFile(fs, journalFile)
	if err != nil {
		return nil, nil, 0, plumbing.Ignore(err, os.ErrNotExist)
	}
	sizeBytes, err = wal.EachFrame(data, ErrDamaged, func(payload []byte) (err error) {
		if base == nil {
			base = new(journalBase)
			*base, err = readBase(payload)
			return err
		}
		more, _, err := readEntries(payload)
		entries = append(entries, more...)
		return err
	})
	if err != nil {
		return nil, nil, 0, err
	}
	if base == nil {
		return nil, nil, 0, fmt.Errorf("%w: its first record is missing", ErrDamaged) // replace writes the base atomically
	}
	return base, entries, sizeBytes, nil
}

// append appends and syncs entries, and the heads that have moved on the way to the final tree.
func (j *journal) append(entries []journalEntry, final *directorytree.Tree) error {
	heads := encodeHeads(j.final, final)
	j.final = final
	for _, frame := range encodeEntries(entries, heads) {
		if _, err := j.file.Write(frame); err != nil {
			return err
		}
		j.sizeBytes += int64(len(frame))
		if err := durable.File(j.file); err != nil {
			return err
		}
	}
	return nil
}

// needsCompaction reports whether the journal is larger than a limit, and has doubled since the last attempt.
func (j *journal) needsCompaction(bytes int64) bool { return j.sizeBytes > max(bytes, 2*j.baseBytes) }

// replace atomically replaces the journal's starting state (base) and all its entries.
func (j *journal) replace(base *journalBase, entries []journalEntry, final *directorytree.Tree) error {
	b := wal.Append(nil, base.encode())
	j.final = final
	for _, frame := range encodeEntries(entries, encodeHeads(nil, final)) {
		b = append(b, frame...)
	}
	if err := durable.Replace(j.fs, journalFile, b, 0o600); err != nil {
		return err
	}
	_ = j.close() // the file has been replaced
	j.baseBytes = int64(len(b))
	return j.open(j.baseBytes)
}

func (j *journal) close() error {
	if j.file == nil {
		return nil
	}
	return j.file.Close()
}
