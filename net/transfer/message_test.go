package transfer

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"reflect"
	"strings"
	"testing"
	"time"

	"aergo/branch"
	"aergo/consensus/lightclient"
	"aergo/internal/test/must"
	"aergo/ops/exchange"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
)

// samples returns at least one message of every type, with as many fields set as possible.
func samples() []message {
	h := func(s string) object.Hash { return object.Sum([]byte(s)) }
	b := ref.Branch{Name: "master", ID: h("id"), Root: h("root"), Head: h("head"), Nonce: 1 << 40, Parent: "other", Logic: h("logic")}
	tags := []ref.Tag{{Name: "v1", Object: h("tag"), Block: h("head")}, {Name: "v2", Block: h("root")}}
	account := repo.MergeResult{
		Target: "master", Source: h("source"), Bases: []object.Hash{h("base"), h("other base")}, Block: h("block"), Height: 9, FastForward: true,
		Applied: 1, Noop: 2, Resolved: 3, Inherited: 4, Dropped: 5, Already: 6, Forced: 7,
		Excluded: []repo.Exclusion{
			{Transaction: repo.TxID{Batch: h("batch"), Index: 17}, Reason: object.ReasonRowGone, Op: 2, Table: "t",
				Key: []rowkey.Component{rowkey.Text("k"), rowkey.Int(-5), rowkey.Bytes([]byte{0})}, Field: "n", Block: h("by")},
			{Transaction: repo.TxID{Batch: h("batch")}, Reason: object.ReasonMalformed},
		},
	}
	return []message{
		&hello{Min: 1, Max: 3, Repository: "team/ledger", Lineage: h("lineage")},
		&hello{},
		&linkNote{Branch: "master"},
		&linkReply{Role: exchange.RoleClone},
		&Warrant{Key: [32]byte{1}, Directory: h("directory"), UntilMillis: 7, Signature: [64]byte{2}},
		&welcome{Version: 1, Home: repo.Home{Lineage: h("lineage"), Directory: h("directory")}},
		&refusal{Code: CodeConflict, Text: "transactions conflict"},
		&refusal{Code: CodeInvalid, Fault: branch.FaultStateRoot, Text: "invalid block"},
		&list{},
		&history{Heads: []object.Hash{h("a"), h("b")}, Limit: maxHistory},
		&blocks{IDs: []object.Hash{h("a")}},
		&blocks{},
		&want{Hashes: []object.Hash{h("a"), h("a")}},
		&objects{Sizes: []uint64{3, 0, 0, 0, 2, 1}, PlainBytes: 6, Stored: []byte("abcdef")},
		&objects{Sizes: []uint64{3, 256}, Codec: codecZstd, PlainBytes: 259, Stored: []byte("x")},
		&objects{Sizes: []uint64{0, 0}, Stored: []byte{}},
		&merge{
			Nonce:       [nonceBytes]byte{1},
			RemoteMerge: repo.RemoteMerge{Branch: "x", Head: h("head"), Tags: tags, Mode: object.ModeTheirs, Strict: true, Message: "m"},
		},
		&merge{RemoteMerge: repo.RemoteMerge{Branch: "x", Head: h("head"), Tags: tags, HoldsFailed: true}},
		&keepAlive{},
		&mergeReply{RemoteMergeResult: repo.RemoteMergeResult{Merged: account, Branch: b, Created: true,
			Tags: tags, Refused: []repo.TagConflict{{Name: "v1", Ours: h("a"), Theirs: h("b")}},
			Transfer: repo.Transfer{Objects: 1, Bytes: 2, Blocks: 3}}},
		&mergeReply{Failed: refusal{Code: CodeConflict, Text: "no"}},
		&submit{repo.Submission{Branch: "x", Batch: []byte("batch"), Seal: make([]byte, 64), Chunks: [][]byte{[]byte("one"), []byte("two")}}},
		&submitGroup{[][]byte{[]byte("one"), []byte("two")}},
		&follow{Branch: "x", Batch: h("batch"), Wait: repo.UntilBlock},
		&submitReply{SubmitResult: repo.SubmitResult{Branch: "x", Batch: h("batch"), State: repo.SubmissionAccepted, Receipt: sampleReceipt()}},
		&submitReply{SubmitResult: repo.SubmitResult{Branch: "x", Batch: h("batch"),
			State: repo.SubmissionSealed, Block: h("block"), Height: 9, Changed: true,
			Runs: []object.Run{{Count: 2}, {First: 2, Count: 1, Verdict: object.VerdictExcluded}},
			Excluded: []object.Exclusion{
				{Index: 2, Reason: object.ReasonFieldChanged, Key: []byte("key"), Field: "n", Found: make([]byte, object.FoundSize)},
			}}},
		&submitReply{SubmitResult: repo.SubmitResult{Branch: "x", State: repo.SubmissionRefused, Refusal: "too late"}},
		&submitReply{Failed: refusal{Code: CodeFull, Text: "no"}},
		&submitReply{Failed: refusal{Code: CodeInvalid, Fault: branch.FaultBatchScope, Text: "no"}},
		&mergeReply{Failed: refusal{Code: CodeInvalid, Fault: branch.FaultHeight, Text: "no"}},
		&attest{repo.AttestRequest{Changes: 5, Size: 300}},
		&attestReply{
			Finality: []byte("record"),
			Then:     lightclient.Consistency{Then: lightclient.LogHead{Size: 300, Root: h("root")}, Path: []object.Hash{h("a"), h("b")}},
		},
		&attestReply{Finality: []byte{}},
		&download{Heads: []object.Hash{h("a"), h("b")}, FromBytes: 8 << 20, Skip: 7},
		&noFrames{},
		&bring{Branch: "x", Files: []object.FileRef{{SizeBytes: 1 << 40, Hash: h("file")}, {Hash: h("another")}}},
		&bring{},
		&bringReply{Failed: refusal{Code: CodeNoContent, Text: "no"}},
		&bringReply{},
		&create{Version: 7, Repository: "team/a"},
		&create{Version: 7, Repository: "a", Empty: true},
		&createReply{Failed: refusal{Code: CodeTaken, Text: "no"}},
		&watch{Changes: 1 << 40},
		&identify{},
		&identity{Key: [32]byte{1}, Signature: [64]byte{2}},
		&ancestor{Block: object.Hash{1}, Height: 1 << 40},
		&manage{Action: renameBranch, Branch: "old", NewName: "new"},
		&manage{Action: deleteRepository},
		&manageReply{Branch: ref.Branch{Name: "new", Head: object.Hash{1}}},
		&manageReply{Failed: refusal{Code: CodeInUse, Text: "proposal 1 is open"}},
		&invite{Token: joinToken{1}},
		&inviteReply{Streams: 3},
		&join{Token: joinToken{2}},
		&succeed{Version: 11, Repository: "team/a"},
		&succeed{Version: 12, Repository: "a", IsRestore: true, BackedUp: 7},
		&commit{mempool.WholeBatch{Submission: repo.Submission{Branch: "master", Batch: []byte{1}, Seal: []byte{2}}, LastHeight: 3}},
		&borrow{Branch: "a", Batches: []repo.Submission{{Batch: []byte{1}, Seal: []byte{2}, Chunks: [][]byte{{3}}}}},
		&reinstate{exchange.Reinstatement{Directory: object.Hash{1}, Heads: []object.Hash{{2}}}},
		&describe{},
		&description{repo.RemoteRefs{
			Head: ref.Head{Branch: "master"}, Boundary: []object.Hash{{1}}, Isolation: "serializable",
		}, "aergo"},
		newDescription(repo.RemoteRefs{
			Home: repo.Home{Directory: h("d"), Lineage: h("l")}, Head: ref.Head{Branch: "master"}, Branches: []ref.Branch{b}, Tags: tags,
		}),
		newDescription(repo.RemoteRefs{Head: ref.Head{Tag: "v1"}}),
		newDescription(repo.RemoteRefs{Head: ref.Head{Tag: "v1"}, IsEncrypted: true}),
		&Details{Subkinds: []string{"merge.needs-holds"}, RetryAfter: time.Second, BusyReason: "many wait"},
	}
}

func sampleReceipt() *branch.PoolReceipt {
	r, err := branch.SignPoolReceipt(&object.PoolReceipt{Runs: []object.Run{{Count: 1}}},
		branch.Signer{Identity: object.Identity{Name: "ada"}, Private: key.FromSeed([key.SeedSize]byte{1})})
	if err != nil {
		return nil
	}
	return &r
}

func TestMessagesRoundTrip(t *testing.T) {
	seen := map[reflect.Type]bool{}
	for _, m := range samples() {
		seen[reflect.TypeOf(m)] = true
		b := appendMessage(nil, m)
		got, err := decode(b)
		if err != nil || !reflect.DeepEqual(got, m) {
			t.Errorf("%T: got %+v, want %+v, %v", m, got, m, err)
			continue
		}
		if again := appendMessage(nil, got); !bytes.Equal(again, b) {
			t.Errorf("%T encodes anew to %x, was %x", m, again, b)
		}
		for n := range b {
			if _, err := decode(b[:n]); !errors.Is(err, object.ErrMalformed) {
				t.Errorf("%T, cut to %d of %d bytes: %v", m, n, len(b), err)
			}
		}
	}
	for n := range uint64(len(kinds)) {
		if newMessage(n) != nil && !seen[reflect.TypeOf(newMessage(n))] {
			t.Errorf("no sample of %T", newMessage(n))
		}
	}
}

// TestFormatIsFixed fails if the encoding of a message changes, which would break compatibility with released
// versions.
func TestFormatIsFixed(t *testing.T) {
	var earlier, creating, watching, version9, version10, version11, succeeding, committing, holding, reinstating []byte
	for _, m := range samples() {
		request, isMerge := m.(*merge)
		if isMerge && request.HoldsFailed {
			holding = appendMessage(holding, m)
			continue
		}
		if d, ok := m.(*description); ok && d.IsEncrypted {
			plain := *d
			plain.IsEncrypted = false
			want := appendMessage(nil, &plain)
			want[2] = 43 // after the head of the array, and the first byte of the number
			if got := appendMessage(nil, d); string(got) != string(want) {
				t.Errorf("an encrypted description is %x, want %x", got, want)
			}
			continue
		}
		if s, ok := m.(*succeed); ok && s.IsRestore {
			if got := appendMessage(nil, s); string(got) != "\x84\x18\x2c\x07\x0c\x61a" {
				t.Errorf("a restore is %x", got)
			}
			continue
		}
		switch m.(type) {
		case *create, *createReply:
			creating = appendMessage(creating, m)
		case *submitGroup:
			if got := appendMessage(nil, m); string(got) != "\x82\x18\x2d\x82\x43one\x43two" {
				t.Errorf("a group is %x", got)
			}
		case *succeed:
			succeeding = appendMessage(succeeding, m)
		case *reinstate:
			reinstating = appendMessage(reinstating, m)
		case *borrow:
			if got := appendMessage(nil, m); string(got) != "\x83\x18\x2e\x61a\x81\x83\x41\x01\x41\x02\x81\x41\x03" {
				t.Errorf("a borrow is %x", got)
			}
		case *commit:
			committing = appendMessage(committing, m)
		case *watch, *ancestor:
			watching = appendMessage(watching, m)
		case *manage, *manageReply, *identify, *identity, *linkNote, *linkReply, *Warrant:
			version9 = appendMessage(version9, m)
		case *invite, *inviteReply, *join:
			version10 = appendMessage(version10, m)
		case *describe, *description, *Details:
			version11 = appendMessage(version11, m)
		default:
			earlier = appendMessage(earlier, m)
		}
	}
	for want, all := range map[string][]byte{
		"8e70b8d1": earlier, "b1810121": creating, "aa2c7e15": watching, "8b1621cb": version9, "d6eeee05": version10,
		"ffa34e45": version11, "5d24b9e6": succeeding, "bb5a526f": committing, "692a095b": holding, "125751f2": reinstating,
	} {
		if got := object.Sum(all).Short(); got != want {
			t.Errorf("the samples have the hash %s, want %s", got, want)
		}
	}
}

func TestExclusionKeepsItsText(t *testing.T) {
	x := repo.Exclusion{Transaction: repo.TxID{Index: 3}, Reason: object.ReasonContract, Words: "bank.pay: not yours"}
	m := &mergeReply{RemoteMergeResult: repo.RemoteMergeResult{Merged: repo.MergeResult{Excluded: []repo.Exclusion{x}}}}
	if got, err := decode(appendMessage(nil, m)); err != nil || !reflect.DeepEqual(got, m) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func FuzzMessage(f *testing.F) {
	for _, m := range samples() {
		f.Add(appendMessage(nil, m))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := decode(b)
		if err != nil {
			return
		}
		if again := appendMessage(nil, m); !bytes.Equal(again, b) {
			t.Fatalf("%T encodes anew to %x, was %x", m, again, b)
		}
	})
}

// FuzzObjects decompresses arbitrary payloads of an objects message. The result must have the declared size.
func FuzzObjects(f *testing.F) {
	codec, err := newCodec()
	must.Do(f, err)
	m := &objects{Sizes: []uint64{1000, 0}}
	codec.pack(m, make([]byte, 1000), nil)
	f.Add(m.Stored, uint64(1000), uint64(codecZstd))
	f.Add([]byte("plain"), uint64(5), uint64(codecPlain))
	f.Fuzz(func(t *testing.T, stored []byte, size, how uint64) {
		m := &objects{Sizes: []uint64{size, 0}, Codec: how, PlainBytes: size, Stored: stored}
		decoded, err := decode(appendMessage(nil, m))
		if err != nil {
			return
		}
		plain, err := codec.unpack(decoded.(*objects), nil)
		if err == nil && uint64(len(plain)) != size || cap(plain) > maxPartBytes {
			t.Fatalf("%d bytes of %d, capacity %d", len(plain), size, cap(plain))
		}
	})
}

// FuzzFrames reads arbitrary bytes from a stream as messages.
func FuzzFrames(f *testing.F) {
	for _, m := range samples() {
		f.Add(singleFrame(m))
	}
	f.Add(append(framed(moreFlag|MaxFrameBytes, make([]byte, 100)), 1, 2, 3))
	f.Fuzz(func(t *testing.T, b []byte) {
		w := newWire(&recordedStream{r: bytes.NewReader(b)}, Timeouts{}, limits{})
		for {
			m, err := w.receive(1<<16, time.Minute)
			if err != nil {
				if err != io.EOF && !errors.Is(err, ErrCut) && !errors.Is(err, ErrProtocol) {
					t.Fatalf("%v", err)
				}
				return
			}
			if len(appendMessage(nil, m)) > 1<<16 {
				t.Fatalf("%T is too large", m)
			}
		}
	})
}

// recordedStream is a stream that reads from r and discards all writes.
type recordedStream struct{ r io.Reader }

func (p *recordedStream) Read(b []byte) (int, error)       { return p.r.Read(b) }
func (p *recordedStream) Write(b []byte) (int, error)      { return len(b), nil }
func (p *recordedStream) Close() error                     { return nil }
func (p *recordedStream) SetReadDeadline(time.Time) error  { return nil }
func (p *recordedStream) SetWriteDeadline(time.Time) error { return nil }

// A message that spans several frames arrives intact, and a message above the limit is refused.
func TestLongMessagesArriveIntactUpToTheLimit(t *testing.T) {
	long := &mergeReply{Failed: refusal{Code: CodeConflict}}
	for i := range 60000 {
		long.Merged.Excluded = append(long.Merged.Excluded,
			repo.Exclusion{Transaction: repo.TxID{Index: uint64(i)}, Reason: object.ReasonRowGone, Table: "table"})
	}
	size := len(appendMessage(nil, long))
	if size < MaxFrameBytes {
		t.Fatalf("%d bytes only", size)
	}
	here, there := net.Pipe()
	defer here.Close()
	defer there.Close()
	sender, receiver := newWire(here, Timeouts{}, limits{}), newWire(there, Timeouts{}, limits{})
	for _, m := range []message{long, &list{}, long} {
		sent := make(chan error, 1)
		go func() { sent <- sender.send(m) }()
		got, err := receiver.receive(64<<20, time.Minute)
		must.Do(t, err)
		must.Do(t, <-sent)
		if !reflect.DeepEqual(got, m) {
			t.Errorf("%T arrived changed", m)
		}
	}
	go func() { _ = sender.send(long) }()
	if _, err := receiver.receive(size-1, time.Minute); !errors.Is(err, ErrProtocol) {
		t.Errorf("too large: %v", err)
	}
	if cap(receiver.in) > 2*size {
		t.Errorf("holds %d bytes", cap(receiver.in))
	}
}

// Known errors keep their identity and text across the wire. The text of an unexpected error is not revealed
// to the peer.
func TestOnlyKnownErrorsReachThePeer(t *testing.T) {
	for _, err := range []error{
		repo.ErrConflict, repo.ErrNotPermitted, repo.ErrNoRepository, branch.ErrForeign,
		branch.ErrInvalid, branch.ErrStale, key.ErrBadSignature, key.ErrNoKey,
		ref.ErrNotFound, ref.ErrExists, ref.ErrBadName, lock.ErrBusy, store.ErrCorrupt,
		object.ErrMalformed, ErrDenied, ErrBusy, ErrTooLarge, ErrVersion, ErrProtocol,
	} {
		m, decodeErr := decode(appendMessage(nil, refuse(err)))
		must.Do(t, decodeErr)
		if there := m.(*refusal).err(); !errors.Is(there, err) || there.Error() != err.Error() {
			t.Errorf("%v crosses as %v", err, there)
		}
	}
	fault := fmt.Errorf("block: %w: its height", branch.FaultHeight)
	m, err := decode(appendMessage(nil, refuse(fault)))
	must.Do(t, err)
	if there := m.(*refusal).err(); branch.FaultOf(there) != branch.FaultHeight ||
		!errors.Is(there, branch.ErrInvalid) || !bytes.Equal(appendMessage(nil, refuse(there)), appendMessage(nil, refuse(fault))) {
		t.Errorf("%v crosses as %v", fault, there)
	}
	for _, code := range []string{"/", "invalid/", "/height"} {
		half := object.AppendText(object.AppendText(object.AppendUint(object.AppendArray(nil, 3), numberRefusal), code), "")
		if m, err := decode(half); err == nil {
			t.Errorf("%q is taken for %+v", code, m)
		}
	}
	secret := errors.New("open /home/ada/keys: no such file")
	if r := refuse(secret); r.Code != CodeInternal || strings.Contains(r.Text, "ada") {
		t.Errorf("it tells %+v", r)
	}
	for in, want := range map[string]string{
		"a\xffb": "a?b", strings.Repeat("x", 5000): strings.Repeat("x", 4093) + "...",
		strings.Repeat("é", 3000): strings.Repeat("é", 2046) + "...",
	} {
		m, err := decode(appendMessage(nil, &refusal{Code: "x", Text: in}))
		if err != nil || m.(*refusal).Text != want {
			t.Errorf("%.10q arrives as %.10q, %v", in, m, err)
		}
	}
}
