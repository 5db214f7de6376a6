package replica

import (
	"testing"

	"aergo/branch/wal"
	"aergo/consensus"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
)

func someEntries() []journalEntry { return []journalEntry{entryNamed("a"), entryNamed("b")} }

// FuzzMessage decodes messages of other nodes.
func FuzzMessage(f *testing.F) {
	header := &consensus.Header{Height: 1, Slot: 1}
	block, err := consensus.NewBlock(header.Encode(), [64]byte{}, nil)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(consensusMessage(consensus.Announce{Blocks: []*consensus.Block{block}}, [][]byte{[]byte("content")}))
	f.Add(consensusMessage(consensus.PeerStatus{Final: 7}, nil))
	f.Add(submissionsMessage([]repo.Submission{
		{Branch: "master", Batch: []byte("batch"), Seal: make([]byte, object.SealSize), Chunks: [][]byte{[]byte("chunk")}},
	}))
	f.Add(busyMessage(9))
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := readMessage(data)
		if err != nil {
			return
		}
		again := busyMessage(m.busy)
		switch {
		case m.consensus != nil:
			again = consensusMessage(m.consensus, m.contents)
		case m.busy == 0:
			again = submissionsMessage(m.submissions)
		}
		if string(again) != string(data) {
			t.Errorf("a message has two encodings")
		}
	})
}

// FuzzRequest decodes requests and answers of other nodes.
func FuzzRequest(f *testing.F) {
	f.Add((&request{kind: reqContents, hashes: []object.Hash{{1}, {2}}}).encode())
	f.Add((&request{kind: reqBlocks, height: 5}).encode())
	f.Add(contentsAnswer([][]byte{[]byte("content")}))
	f.Add(blocksAnswer([]object.Hash{{1}, {2}}))
	f.Fuzz(func(t *testing.T, data []byte) {
		if q, err := readRequest(data); err == nil && string(q.encode()) != string(data) {
			t.Errorf("a request has two encodings")
		}
		if r, err := readReport(data); err == nil && (r.voteAge < 0 || r.silence > Suspended) {
			t.Errorf("a report is out of range: %+v", r)
		}
		if all, err := readContentsAnswer(data); err == nil && string(contentsAnswer(all)) != string(data) {
			t.Errorf("contents have two encodings")
		}
		if all, err := readBlocksAnswer(data); err == nil && string(blocksAnswer(all)) != string(data) {
			t.Errorf("ids have two encodings")
		}
	})
}

// FuzzSnapshot decodes snapshots of other nodes.
func FuzzSnapshot(f *testing.F) {
	f.Add((&snapshot{journalBase: *someBase()}).encode())
	f.Add((&snapshot{journalBase: *someBase(), state: []byte("state")}).encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		if s, err := readSnapshot(data); err == nil && string(s.encode()) != string(data) {
			t.Errorf("a snapshot has two encodings")
		}
	})
}

// FuzzJournal reads a journal, frame by frame.
func FuzzJournal(f *testing.F) {
	b := wal.Append(nil, someBase().encode())
	for _, frame := range encodeEntries(someEntries(), encodeHeads(nil, someBase().tree)) {
		b = append(b, frame...)
	}
	f.Add(b)
	f.Add(append(b, 0, 0, 0, 0, 0, 0, 0, 0, 0))
	f.Fuzz(func(t *testing.T, data []byte) {
		if payload, _ := wal.Next(data); payload != nil {
			if g, err := readBase(payload); err == nil && string(g.encode()) != string(payload) {
				t.Errorf("a base has two encodings")
			}
		}
		// Decode payloads without a valid checksum, too.
		if entries, heads, err := readEntries(data); err == nil && len(entries) > 0 &&
			string(encodeEntries(entries, heads)[0][wal.HeadBytes:]) != string(data) {
			t.Errorf("entries have two encodings")
		}
		if _, _, size, err := decodeJournal(t, data); err == nil {
			if _, _, again, err := decodeJournal(t, data[:size]); err != nil || again != size {
				t.Errorf("without its torn tail the journal has %d bytes instead of %d: %v", again, size, err)
			}
		}
	})
}

func decodeJournal(t *testing.T, data []byte) (*journalBase, []journalEntry, int64, error) {
	folder := faultfs.New()
	repotest.WriteFile(t, folder, journalFile, data)
	return readJournal(folder)
}
