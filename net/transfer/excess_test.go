package transfer

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"aergo/consensus/lightclient"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/exchange"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// TestMessagesHaveLimits declares each variable-length field at its limit and just above it, without sending
// the data. Only the second must be rejected as above the limit, and both must fail as malformed.
func TestMessagesHaveLimits(t *testing.T) {
	const mark = "mark"
	hash := object.Hash([]byte(strings.Repeat(mark, object.HashSize/len(mark))))
	hashes := []object.Hash{hash}
	for name, c := range map[string]struct {
		m      message
		before int // distance in bytes from the field's length prefix to the mark
		most   int
	}{
		"name of a repository":    {&hello{Max: 1, Repository: mark}, 1, maxPathBytes},
		"code":                    {&refusal{Code: mark}, 1, maxCodeBytes},
		"text":                    {&refusal{Code: "x", Text: mark}, 1, maxTextBytes},
		"branches":                {&description{RemoteRefs: repo.RemoteRefs{Head: ref.Head{Tag: "x"}, Branches: []ref.Branch{{Name: mark}}}}, 3, maxRefs},
		"tags":                    {&merge{RemoteMerge: repo.RemoteMerge{Branch: "x", Tags: []ref.Tag{{Name: mark}}}}, 3, maxRefs},
		"heads":                   {&history{Heads: hashes}, 2, maxHeads * object.HashSize},
		"blocks":                  {&blocks{IDs: hashes}, 2, maxHistory * object.HashSize},
		"objects that are wanted": {&want{Hashes: hashes}, 2, maxWant * object.HashSize},
		"sizes":                   {&objects{Sizes: []uint64{4, 0}, PlainBytes: 4, Stored: []byte(mark)}, 6, 2 * maxWant},
		"plain bytes":             {&objects{Sizes: []uint64{4, 0}, PlainBytes: 4, Stored: []byte(mark)}, 2, maxPartBytes},
		"stored bytes":            {&objects{Sizes: []uint64{4, 0}, PlainBytes: 4, Stored: []byte(mark)}, 1, maxPartBytes},
		"message of a merge":      {&merge{RemoteMerge: repo.RemoteMerge{Branch: "x", Message: mark}}, 1, object.MaxMessageBytes},
		"merge bases": {
			&mergeReply{RemoteMergeResult: repo.RemoteMergeResult{Merged: repo.MergeResult{Bases: hashes}}}, 2, maxBases * object.HashSize,
		},
		"tags that are refused":  {&mergeReply{RemoteMergeResult: repo.RemoteMergeResult{Refused: []repo.TagConflict{{Name: mark}}}}, 3, maxRefs},
		"batch":                  {&submit{repo.Submission{Branch: "x", Batch: []byte(mark)}}, 1, object.MaxSizeBytes},
		"seal":                   {&submit{repo.Submission{Branch: "x", Seal: []byte(mark)}}, 1, object.SealSize},
		"chunks":                 {&submit{repo.Submission{Branch: "x", Chunks: [][]byte{[]byte(mark)}}}, 2, object.MaxChunks},
		"chunk":                  {&submit{repo.Submission{Branch: "x", Chunks: [][]byte{[]byte(mark)}}}, 1, object.MaxSizeBytes},
		"why a batch is refused": {&submitReply{SubmitResult: repo.SubmitResult{Branch: "x", Refusal: mark}}, 1, maxTextBytes},
		"finality":               {&attestReply{Finality: []byte(mark)}, 1, lightclient.MaxFinalityBytes},
	} {
		t.Run(name, func(t *testing.T) {
			b := appendMessage(nil, c.m)
			at := bytes.Index(b, []byte(mark)) - c.before
			for _, n := range []int{c.most, c.most + 1} {
				long := object.AppendArray(bytes.Clone(b[:at]), n)
				long[at] = long[at]&0x1f | b[at]&0xe0 // keep the original item's type bits
				_, err := decode(append(long, make([]byte, 16)...))
				if refused := strings.Contains(fmt.Sprint(err), "above the limit"); refused != (n > c.most) || !errors.Is(err, object.ErrMalformed) {
					t.Errorf("%d of at most %d: %v", n, c.most, err)
				}
			}
		})
	}
}

// A message that exceeds the size limit for its place in the conversation is refused from its frame header
// alone.
func TestLongMessagesAreNotRead(t *testing.T) {
	head := func(n int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(n)) }
	t.Run("server", func(t *testing.T) {
		w := newWorld(t)
		repotest.Put(t, w.init("up", "ada"), "a", "n", 1)
		w.server.opts.limits.requestBytes = 5000
		for _, c := range []struct {
			greeted bool
			bytes   int
		}{{false, 2*maxTextBytes + 1}, {true, 5001}} {
			s, err := w.dial("mallory")(t.Context())
			must.Do(t, err)
			p := newWire(s, Timeouts{}, limits{})
			if c.greeted {
				must.Do(t, p.send(&hello{Min: Version, Max: Version, Repository: "up"}))
				_, err := p.receive(1<<20, time.Minute)
				must.Do(t, err)
			}
			writeRaw(t, s, head(c.bytes))
			if m, err := p.receive(1<<20, time.Minute); err != nil || m.(*refusal).Code != CodeProtocol {
				t.Errorf("%d bytes, greeted %v: %+v, %v", c.bytes, c.greeted, m, err)
			}
			s.Close()
		}
	})
	known := func(context.Context, object.Hash) (bool, error) { return false, nil }
	home := welcome{Version: Version, Home: repo.Home{Lineage: object.Sum([]byte("lineage")), Directory: object.Sum([]byte("directory"))}}
	for name, c := range map[string]struct {
		bytes int
		ask   func(c *Client) error
	}{
		"refs": {5001, func(c *Client) error { _, err := c.Refs(t.Context()); return err }},
		"merge": {5001, func(c *Client) error {
			_, err := c.Merge(t.Context(), c.Objects(), repo.RemoteMerge{Branch: "x"})
			return err
		}},
		"objects": {maxPartBytes + 16*maxWant + 1, func(c *Client) error { _, err := c.Objects().Get(t.Context(), home.Lineage); return err }},
		"history": {maxHistory*object.HashSize + 65, func(c *Client) error {
			return c.Objects().(exchange.Gatherer).Gather(t.Context(), repo.Walk{Heads: []object.Hash{home.Lineage}, Known: known})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.client.limits.answerBytes = 5000
			w.scriptServer(func(p *wire, s Stream) {
				_ = p.send(&home)
				_, _ = p.receive(1<<20, time.Minute)
				_, _ = s.Write(head(c.bytes))
				_, _ = p.receive(1<<20, time.Minute)
			})
			client, err := w.open(t.Context(), "bob", "up")
			must.Do(t, err)
			if err := c.ask(client); !errors.Is(err, ErrProtocol) {
				t.Errorf("%v", err)
			}
		})
	}
}

// A client does not send a request that exceeds the server's limit, and the connection stays usable.
func TestLongRequestsAreNotSent(t *testing.T) {
	w := newWorld(t)
	repotest.Put(t, w.init("up", "ada"), "a", "n", 1)
	w.client.limits.requestBytes = 5000
	c, err := w.open(t.Context(), "bob", "up")
	must.Do(t, err)
	if _, err := c.Merge(t.Context(), c.Objects(),
		repo.RemoteMerge{Branch: "master", Tags: make([]ref.Tag, 100)}); !errors.Is(err, ErrTooLarge) {
		t.Errorf("merge: %v", err)
	}
	if _, err := c.Submit(t.Context(), repo.Submission{Branch: "master", Batch: make([]byte, 5000)}); !errors.Is(err, ErrTooLarge) {
		t.Errorf("submission: %v", err)
	}
	_, err = c.Refs(t.Context())
	must.Do(t, err)
}

// A buffer grows with the bytes that arrive, not with the announced size, and a large buffer is not retained.
func TestBuffersAreSmall(t *testing.T) {
	w := newWire(&recordedStream{r: bytes.NewReader(framed(MaxFrameBytes, make([]byte, 100)))}, Timeouts{}, limits{})
	if _, err := w.receive(MaxFrameBytes, time.Minute); !errors.Is(err, ErrCut) || cap(w.in) > 2*growBytes {
		t.Errorf("%d bytes are held for 100 that came, %v", cap(w.in), err)
	}
	w = newWire(&recordedStream{r: bytes.NewReader(singleFrame(&describe{}))}, Timeouts{}, limits{})
	w.in, w.out = make([]byte, 0, 3*MaxFrameBytes), make([]byte, 0, 3*MaxFrameBytes)
	must.Do(t, w.send(&describe{}))
	if _, err := w.receive(MaxFrameBytes, time.Minute); err != nil || cap(w.in)+cap(w.out) > 2*growBytes {
		t.Errorf("%d and %d bytes are held for a short message, %v", cap(w.in), cap(w.out), err)
	}
}

// manyExclusionsRepo answers every merge with a result that lists the given number of exclusions.
type manyExclusionsRepo struct {
	Repository
	exclusions int
}

func (r manyExclusionsRepo) Merge(context.Context, repo.Source, repo.RemoteMerge) (repo.RemoteMergeResult, error) {
	return repo.RemoteMergeResult{Merged: repo.MergeResult{Excluded: make([]repo.Exclusion, r.exclusions)}}, nil
}

// A server caches the results of merges for retries, but not large results.
func TestLongAccountsAreNotRemembered(t *testing.T) {
	w := newWorld(t)
	repotest.Put(t, w.init("up", "ada"), "a", "n", 1)
	w.server.opts.limits.mergeBytes = 5000
	c, err := w.open(t.Context(), "bob", "up")
	must.Do(t, err)
	for _, exclusions := range []int{1, 100} {
		w.wrapRepository("up", func(r Repository) Repository { return manyExclusionsRepo{r, exclusions} })
		c, err := w.open(t.Context(), "bob", "up")
		must.Do(t, err)
		out, err := c.Merge(t.Context(), c.Objects(), repo.RemoteMerge{Branch: "master"})
		if err != nil || len(out.Merged.Excluded) != exclusions || len(w.server.answers.attempts) != 1 {
			t.Errorf("%d exclusions: %d are told, and %d merges remembered, %v",
				exclusions, len(out.Merged.Excluded), len(w.server.answers.attempts), err)
		}
	}
	must.Do(t, c.Close())
}

// The server reads only a bounded number of pipelined requests from a client that reads no answers, and a
// client never has more than that number outstanding.
func TestRequestsAheadAreBounded(t *testing.T) {
	t.Run("server", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			here, there := net.Pipe()
			c, err := newCodec()
			must.Do(t, err)
			from := slowSource{newGeneratedRepo(0), make(chan struct{}, 1), make(chan struct{})}
			a := &objectServer{w: newWire(there, Timeouts{}, limits{}), codec: c, source: from}
			ended := make(chan struct{})
			go func() {
				defer close(ended)
				_, _ = a.serve(t.Context(), 1<<20, time.Minute)
			}()
			sent := 0
			go func() {
				for p := newWire(here, Timeouts{Frame: time.Hour}, limits{}); p.send(&want{make([]object.Hash, 1)}) == nil; sent++ {
				}
			}()
			synctest.Wait()
			if sent < maxAhead || sent > maxAhead+2 { // plus one being answered and one being read
				t.Errorf("%d requests are taken", sent)
			}
			here.Close()
			there.Close()
			close(from.release)
			<-ended
		})
	})
	t.Run("client", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			here, there := net.Pipe()
			c, err := newCodec()
			must.Do(t, err)
			w := repo.Walk{Known: func(context.Context, object.Hash) (bool, error) { return false, nil }}
			for i := range 4 * maxAhead * maxWant {
				w.Parts = append(w.Parts, object.Sum(binary.BigEndian.AppendUint32(nil, uint32(i))))
			}
			s, err := openSpool(faultfs.New(), gigabyte, 1, c)
			must.Do(t, err)
			g, err := newGatherer(t.Context(), s, w, func(int) {})
			must.Do(t, err)
			ended := make(chan error, 1)
			go func() {
				ended <- g.run(t.Context(), &objectRequester{w: newWire(here, Timeouts{}, limits{}), codec: c})
			}()
			asked := 0
			go func() {
				for p := newWire(there, Timeouts{}, limits{}); ; asked++ {
					if _, err := p.receive(1<<20, time.Hour); err != nil {
						return
					}
				}
			}()
			synctest.Wait()
			if asked != maxAhead {
				t.Errorf("%d requests wait for an answer", asked)
			}
			there.Close()
			if err := <-ended; !errors.Is(err, ErrCut) {
				t.Errorf("%v", err)
			}
		})
	})
}

// A spool reads only a limited number of the files left by earlier transfers, and writes new objects to a
// file of its own.
func TestSpoolsReadFewFiles(t *testing.T) {
	fs := faultfs.New()
	for i := range 4 {
		s := openTestSpool(t, fs, gigabyte)
		h, data, seal := item(i)
		must.Do(t, s.put(h, reply{data: data, seal: seal}))
		must.Do(t, s.close(true))
	}
	c, err := newCodec()
	must.Do(t, err)
	s, err := openSpool(fs, gigabyte, 2, c)
	must.Do(t, err)
	there := 0
	for i := range 4 {
		if h, _, _ := item(i); s.has(h) {
			there++
		}
	}
	if there != 2 {
		t.Errorf("%d of 4 files are read", there)
	}
	h, data, seal := item(9)
	must.Do(t, s.put(h, reply{data: data, seal: seal}))
	wantItems(t, s, 9, 10)
	must.Do(t, s.close(false))
}

// A damaged spool record that claims more than the maximum size of an object is rejected without allocating
// that size.
func TestSpoolsStateNoHugeObjects(t *testing.T) {
	long := binary.BigEndian.AppendUint32(make([]byte, object.HashSize), store.MaxObjectBytes+1)
	if _, err := readRecord(bytes.NewReader(append(long, 0, 0)), 0); !errors.Is(err, errRecord) {
		t.Errorf("a record of more than an object: %v", err)
	}
	s := openTestSpool(t, faultfs.New(), gigabyte)
	defer func() { _ = s.close(false) }()
	body := binary.BigEndian.AppendUint32(nil, store.MaxObjectBytes+1)
	if _, err := s.plain(record{body: append(body, 1), packed: true}); !errors.Is(err, errRecord) {
		t.Errorf("a frame of more than an object: %v", err)
	}
}

// A block body above the size limit is not decoded while gathering, so that it need not be held in memory.
// The objects that it refers to are requested later.
func TestLargeBodiesAreNotOpened(t *testing.T) {
	body := &object.Body{}
	for i := range 30000 {
		body.Entries = append(body.Entries,
			object.Entry{Batch: object.Sum(binary.BigEndian.AppendUint32(nil, uint32(i))), Runs: []object.Run{{Count: 1}}})
	}
	pieces, err := object.Split(object.KindBody, body.Encode())
	must.Do(t, err)
	s := openTestSpool(t, faultfs.New(), gigabyte)
	defer func() { _ = s.close(false) }()
	for _, p := range pieces {
		must.Do(t, s.put(p.Hash, reply{data: p.Data}))
	}
	for most, opened := range map[int]bool{0: true, object.MaxSizeBytes: false} {
		g, err := newGatherer(t.Context(), s, repo.Walk{Known: func(context.Context, object.Hash) (bool, error) { return false, nil }},
			func(int) {})
		must.Do(t, err)
		g.ask = &objectRequester{w: newWire(&recordedStream{r: io.MultiReader()}, Timeouts{}, limits{bodyBytes: most})}
		g.bodies = []object.Hash{pieces[len(pieces)-1].Hash}
		must.Do(t, g.expandBodies(t.Context()))
		if len(g.stack) > 0 != opened {
			t.Errorf("with a limit of %d bytes %d links lead on from %d pieces", most, len(g.stack), len(pieces))
		}
	}
}

// A client must send its hello soon after it connects, regardless of the longer timeout for idle clients.
func TestSilentClientsAreDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := NewServer(ServerOptions{Host: &world{}, Spool: (&world{}).spool})
		must.Do(t, err)
		here, there := net.Pipe()
		go func() { _, _ = io.Copy(io.Discard, here) }()
		began := time.Now()
		if err := s.Serve(t.Context(), there, "mallory"); !errors.Is(err, ErrCut) || time.Since(began) > 15*time.Second {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
	})
}

// oversizedSource returns objects above the maximum size, both uncompressed and compressed.
type oversizedSource struct{ repo.Source }

func (oversizedSource) Get(context.Context, object.Hash) ([]byte, error) {
	return make([]byte, store.MaxObjectBytes+1), nil
}
func (oversizedSource) Seal(context.Context, object.Hash) ([]byte, error) { return nil, nil }
func (oversizedSource) Stored(context.Context, object.Hash) (zstd []byte, sizeBytes int) {
	return []byte("frame"), store.MaxObjectBytes + 1
}

// The server reports an oversized object as local corruption instead of sending it, which the client would
// treat as a protocol error.
func TestHugeObjectsAreNotSent(t *testing.T) {
	c, err := newCodec()
	must.Do(t, err)
	a := &objectServer{w: newWire(&recordedStream{}, Timeouts{}, limits{}), codec: c, source: oversizedSource{}}
	if err := a.want(t.Context(), make([]object.Hash, 1)); !errors.Is(err, store.ErrCorrupt) {
		t.Errorf("%v", err)
	}
}
