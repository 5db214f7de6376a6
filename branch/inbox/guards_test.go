package inbox

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5/memfs"

	"aergo/branch"
	"aergo/branch/wal"
	"aergo/repo/object"
)

func TestMalformedRecordsAreRefused(t *testing.T) {
	all := sampleSubmissions(t, 2)
	accepted := func(change func(*branch.AcceptedBatch)) []byte {
		a := *all[0]
		change(&a)
		return frameOf(appendAccepted(nil, &a))
	}
	decidedBy := func(block []byte) []byte {
		receipt := all[0].Receipt
		record := object.AppendBytes(object.AppendBytes(wal.Record(8, recordOutcome), receipt.Record), receipt.Seal[:])
		record = object.AppendUint(object.AppendBytes(record, block), 1)
		record = object.AppendExclusions(object.AppendRuns(record, receipt.Runs), nil)
		return frameOf(object.AppendText(record, ""))
	}
	for _, test := range []struct {
		name, says string // says is empty if the frame is valid
		frame      []byte
	}{
		{"accepted", "", accepted(func(*branch.AcceptedBatch) {})},
		{"decided", "", decidedBy(slices.Repeat([]byte{1}, object.HashSize))},
		{"no records", "frame without records", records{}.appendFrame(nil)},
		{"too few elements", "of 1 elements", frameOf(wal.Record(1, recordAccepted))},
		{"another batch's chunk", "received a different chunk", accepted(func(a *branch.AcceptedBatch) { a.Data = all[1].Data })},
		{"another batch's receipt", "for a different batch", accepted(func(a *branch.AcceptedBatch) { a.Receipt = all[1].Receipt })},
		{"short block ID", "neither empty nor a hash", decidedBy([]byte{1})},
		{"zero block ID", "neither empty nor a hash", decidedBy(make([]byte, object.HashSize))},
	} {
		_, err := parseInbox(1, test.frame)
		switch {
		case test.says == "" && err != nil:
			t.Errorf("%s: %v", test.name, err)
		case test.says != "" && (!errors.Is(err, wal.ErrDamaged) || !strings.Contains(err.Error(), test.says)):
			t.Errorf("%s: error is %v, want %q", test.name, err, test.says)
		}
	}
}

// A reader would treat a frame above the size limit as damage, so such a frame is never written.
func TestOversizedFramesAreNotWritten(t *testing.T) {
	b := New(memfs.New(), "inboxes/master")
	err := b.write(inboxOf(t, b), records{1, make([]byte, wal.MaxBytes)}, true)
	if err == nil || !strings.Contains(err.Error(), "too much was submitted at once") {
		t.Errorf("error is %v", err)
	}
}

func frameOf(record []byte) []byte { return records{1, record}.appendFrame(nil) }
