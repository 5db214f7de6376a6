package transfer

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/klauspost/compress/zstd"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/exchange"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// shortTimeouts returns timeouts for tests in which a peer is deliberately silent.
func shortTimeouts() Timeouts {
	return Timeouts{Frame: 100 * time.Millisecond, Turn: 100 * time.Millisecond, Idle: 100 * time.Millisecond}
}

// writeRaw writes bytes to a stream without framing. It ignores a closed pipe.
func writeRaw(t *testing.T, s Stream, b []byte) {
	t.Helper()
	if _, err := s.Write(b); err != nil && !errors.Is(err, io.ErrClosedPipe) {
		t.Error(err)
	}
}

func framed(head uint32, b []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, head), b...)
}

// singleFrame returns the encoding of a message as one frame.
func singleFrame(m message) []byte {
	b := appendMessage(nil, m)
	return framed(uint32(len(b)), b)
}

// strayMessage is a message that encodes to arbitrary bytes.
type strayMessage []byte

func (m strayMessage) fields(c *coder) {
	c.Field(&m, func(b []byte, m strayMessage) []byte { return append(b, m...) }, nil)
}

// badFrames returns, by name, inputs that are either malformed or valid messages that are out of place.
func badFrames() map[string][]byte {
	hash := object.Sum(nil)
	array := func(items ...[]byte) []byte {
		b := object.AppendArray(nil, len(items))
		for _, item := range items {
			b = append(b, item...)
		}
		return b
	}
	number := func(n uint64) []byte { return object.AppendUint(nil, n) }
	bytes := func(n int) []byte { return object.AppendBytes(nil, make([]byte, n)) }
	return map[string][]byte{
		"text":                   []byte("GET / HTTP/1.1\r\n\r\n"),
		"empty frame":            framed(0, nil),
		"frame above the cap":    framed(MaxFrameBytes+1, nil),
		"longest head":           framed(0x7fffffff, nil),
		"short frame goes on":    framed(moreFlag|1, []byte{0x80}),
		"no message":             framed(1, []byte{0xff}),
		"empty message":          framed(1, []byte{0x80}),
		"unknown number":         singleFrame(strayMessage(array(number(15)))),
		"huge number":            singleFrame(strayMessage(array(number(1 << 60)))),
		"too few elements":       singleFrame(strayMessage(array(number(numberWant)))),
		"too many elements":      singleFrame(strayMessage(array(number(numberList), number(1)))),
		"left over":              singleFrame(strayMessage(append(array(number(numberList)), 0))),
		"head that is not short": singleFrame(strayMessage([]byte{0x98, 1, numberList})),
		"indefinite array":       singleFrame(strayMessage([]byte{0x9f, numberList, 0xff})),
		"nothing wanted":         singleFrame(strayMessage(array(number(numberWant), bytes(0)))),
		"half a hash wanted":     singleFrame(strayMessage(array(number(numberWant), bytes(48)))),
		"too much wanted":        singleFrame(strayMessage(array(number(numberWant), bytes(32*(maxWant+1))))),
		"history too long":       singleFrame(strayMessage(array(number(numberHistory), bytes(32), number(maxHistory+1)))),
		"history of too many":    singleFrame(strayMessage(array(number(numberHistory), bytes(32*(maxHeads+1)), number(1)))),
		"merge into a folder":    singleFrame(&merge{RemoteMerge: repo.RemoteMerge{Branch: "../x"}}),
		"merge into nothing":     singleFrame(&merge{}),
		"merge of an unsafe tag": singleFrame(&merge{RemoteMerge: repo.RemoteMerge{Branch: "x", Tags: []ref.Tag{{Name: "/etc/passwd"}}}}),
		"merge in no mode":       singleFrame(&merge{RemoteMerge: repo.RemoteMerge{Branch: "x", Mode: 9}}),
		"merge with a long text": singleFrame(&merge{
			RemoteMerge: repo.RemoteMerge{Branch: "x", Message: strings.Repeat("x", object.MaxMessageBytes+1)},
		}),
		"text that is not":         singleFrame(&merge{RemoteMerge: repo.RemoteMerge{Branch: "x", Message: "\xff"}}),
		"hello again":              singleFrame(&hello{Max: 1, Repository: "up"}),
		"welcome":                  singleFrame(&welcome{Version: Version}),
		"refs":                     singleFrame(&description{RemoteRefs: repo.RemoteRefs{Head: ref.Head{Branch: "x"}}}),
		"blocks":                   singleFrame(&blocks{IDs: []object.Hash{hash}}),
		"objects":                  singleFrame(&objects{Sizes: []uint64{1, 0}, PlainBytes: 1, Stored: []byte{1}}),
		"working":                  singleFrame(&keepAlive{}),
		"merged":                   singleFrame(&mergeReply{}),
		"sizes that do not add up": singleFrame(&objects{Sizes: []uint64{2, 0}, PlainBytes: 1, Stored: []byte{1}}),
		"seal of nothing":          singleFrame(&objects{Sizes: []uint64{0, 1}, PlainBytes: 1, Stored: []byte{1}}),
	}
}

// A server must answer each bad frame with a refusal or by closing the stream, and must keep serving other
// clients.
func TestServerRefusesBadFramesAndKeepsServing(t *testing.T) {
	w := newWorld(t)
	repotest.Put(t, w.init("up", "ada"), "a", "n", 1)
	for name, bad := range badFrames() {
		for _, greeted := range []bool{false, true} {
			if !greeted && name == "hello again" {
				continue
			}
			s, err := w.dial("mallory")(t.Context())
			must.Do(t, err)
			c := newWire(s, Timeouts{}, limits{})
			if greeted {
				must.Do(t, c.send(&hello{Min: Version, Max: Version, Repository: "up"}))
				if m, err := c.receive(1<<20, time.Minute); err != nil {
					t.Fatalf("%s: %T, %v", name, m, err)
				}
			}
			w.serving.Go(func() { _, _ = s.Write(bad) }) // the server may answer before reading everything
			m, err := c.receive(1<<20, time.Minute)
			r, refused := m.(*refusal)
			if err == nil && (!refused || r.Code == CodeInternal || r.Code == "") ||
				err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, ErrCut) {
				t.Errorf("%s, greeted %v: %+v, %v", name, greeted, m, err)
			}
			if m, err := c.receive(1<<20, time.Minute); err == nil {
				t.Errorf("%s, greeted %v: it goes on with %T", name, greeted, m)
			}
			s.Close()
		}
	}
	w.serving.Wait()
	for _, r := range w.reports {
		if r.Err == nil || errors.Is(r.Err, os.ErrDeadlineExceeded) {
			t.Errorf("reported as in order, or waited for: %+v", r)
		}
	}
	w.clone("test://up", "bob")
}

// scriptServer replaces the server with one that reads the hello and then calls play.
func (w *world) scriptServer(play func(c *wire, s Stream)) {
	w.dial = func(string) Dialer {
		return func(context.Context) (Stream, error) {
			here, there := net.Pipe()
			w.serving.Go(func() {
				defer there.Close()
				c := newWire(there, Timeouts{}, limits{})
				if _, err := c.receive(1<<20, time.Minute); err == nil {
					play(c, there)
				}
			})
			return here, nil
		}
	}
}

func TestClientRejectsBadFramesFromServer(t *testing.T) { synctest.Test(t, hostileServers) }

func hostileServers(t *testing.T) {
	home := welcome{Version: Version, Home: repo.Home{Lineage: object.Sum([]byte("lineage")), Directory: object.Sum([]byte("directory"))}}
	for name, bad := range badFrames() {
		w := newWorld(t)
		w.client.Timeouts = shortTimeouts()
		w.scriptServer(func(_ *wire, s Stream) { _, _ = s.Write(bad) })
		if _, err := w.open(t.Context(), "bob", "up"); !errors.Is(err, ErrProtocol) && !errors.Is(err, ErrCut) {
			t.Errorf("%s for a welcome: %v", name, err)
		}
		w.scriptServer(func(c *wire, s Stream) {
			_ = c.send(&home)
			for {
				if _, err := c.receive(1<<20, time.Minute); err != nil {
					return
				}
				if _, err := s.Write(bad); err != nil {
					return
				}
			}
		})
		c, err := w.open(t.Context(), "bob", "up")
		must.Do(t, err)
		if _, err := c.Refs(t.Context()); !errors.Is(err, ErrProtocol) && !errors.Is(err, ErrCut) {
			t.Errorf("%s for refs: %v", name, err)
		}
		if name != "objects" {
			if _, err := c.Objects().Get(t.Context(), home.Lineage); !errors.Is(err, ErrProtocol) && !errors.Is(err, ErrCut) {
				t.Errorf("%s for an object: %v", name, err)
			}
		}
		known := func(context.Context, object.Hash) (bool, error) { return false, nil }
		gather := c.Objects().(exchange.Gatherer)
		if err := gather.Gather(t.Context(), repo.Walk{Heads: []object.Hash{home.Lineage}, Known: known}); name != "blocks" &&
			!errors.Is(err, ErrProtocol) && !errors.Is(err, ErrCut) {
			t.Errorf("%s for history: %v", name, err)
		}
		if name != "working" && name != "merged" {
			_, err = c.Merge(t.Context(), c.Objects(), repo.RemoteMerge{Branch: "x"})
			if !errors.Is(err, ErrProtocol) && !errors.Is(err, ErrCut) {
				t.Errorf("%s for a merge: %v", name, err)
			}
		}
		must.Do(t, c.Close())
	}
}

// A client rejects objects that it did not request, and blocks that are not ancestors of the requested heads.
func TestClientRejectsObjectsItDidNotRequest(t *testing.T) {
	home := welcome{Version: Version, Home: repo.Home{Lineage: object.Sum([]byte("lineage")), Directory: object.Sum([]byte("directory"))}}
	known := func(context.Context, object.Hash) (bool, error) { return false, nil }
	junk := (&object.Header{
		Lineage: home.Lineage, Branch: home.Lineage, Height: 1, Parent: home.Directory, TimeMillis: 1, Producer: object.Identity{Name: "ada"},
	}).Encode()
	for name, answer := range map[string]func(c *wire, m message) error{
		"two for one": func(c *wire, _ message) error {
			return c.send(&objects{Sizes: []uint64{1, 0, 1, 0}, PlainBytes: 2, Stored: []byte{1, 2}})
		},
		"stray block": func(c *wire, m message) error {
			if h, ok := m.(*history); ok {
				return c.send(&blocks{IDs: []object.Hash{h.Heads[0], object.Sum(junk)}})
			}
			out := &objects{}
			for _, h := range m.(*want).Hashes {
				if h == object.Sum(junk) {
					out.Sizes = append(out.Sizes, uint64(len(junk)), 0)
					out.Stored = append(out.Stored, junk...)
				} else {
					out.Sizes = append(out.Sizes, 0, 0)
				}
			}
			out.PlainBytes = uint64(len(out.Stored))
			return c.send(out)
		},
		"more blocks than asked for": func(c *wire, m message) error {
			if _, ok := m.(*history); ok {
				return c.send(&blocks{IDs: make([]object.Hash, firstHistory+1)})
			}
			return c.send(&objects{Sizes: make([]uint64, 2*len(m.(*want).Hashes))})
		},
	} {
		w := newWorld(t)
		w.scriptServer(func(c *wire, _ Stream) {
			_ = c.send(&home)
			for {
				m, err := c.receive(1<<20, time.Minute)
				if err != nil || answer(c, m) != nil {
					return
				}
			}
		})
		c, err := w.open(t.Context(), "bob", "up")
		must.Do(t, err)
		if err := c.Objects().(exchange.Gatherer).Gather(t.Context(),
			repo.Walk{Heads: []object.Hash{home.Lineage}, Known: known}); !errors.Is(err, ErrProtocol) {
			t.Errorf("%s: %v", name, err)
		}
		if c.spool.has(object.Sum(junk)) {
			t.Errorf("%s: it is in the spool", name)
		}
		must.Do(t, c.Close())
	}
}

func TestUnpackRejectsDecompressionBombs(t *testing.T) {
	codec, err := newCodec()
	must.Do(t, err)
	large, err := zstd.NewWriter(nil)
	must.Do(t, err)
	bomb := large.EncodeAll(make([]byte, 256<<20), nil)
	noSize, err := zstd.NewWriter(nil)
	must.Do(t, err)
	var streamed strings.Builder
	noSize.Reset(&streamed)
	_, err = noSize.Write(make([]byte, 64<<20))
	must.Do(t, err)
	must.Do(t, noSize.Close())
	small := large.EncodeAll(make([]byte, 1000), nil)
	for name, m := range map[string]*objects{
		"many times what is stated":  {Sizes: []uint64{1 << 20, 0}, Codec: codecZstd, PlainBytes: 1 << 20, Stored: bomb},
		"of unknown size":            {Sizes: []uint64{1 << 20, 0}, Codec: codecZstd, PlainBytes: 1 << 20, Stored: []byte(streamed.String())},
		"less than is stated":        {Sizes: []uint64{1001, 0}, Codec: codecZstd, PlainBytes: 1001, Stored: small},
		"a byte more than is stated": {Sizes: []uint64{999, 0}, Codec: codecZstd, PlainBytes: 999, Stored: small},
		"no zstd":                    {Sizes: []uint64{1000, 0}, Codec: codecZstd, PlainBytes: 1000, Stored: []byte("nonsense")},
		"two frames": {
			Sizes: []uint64{1000, 0}, Codec: codecZstd, PlainBytes: 1000, Stored: append(append([]byte(nil), small...), small...),
		},
		"as large when it is packed":   {Sizes: []uint64{4, 0}, Codec: codecZstd, PlainBytes: 4, Stored: make([]byte, 4)},
		"plain of another size":        {Sizes: []uint64{4, 0}, PlainBytes: 4, Stored: make([]byte, 3)},
		"larger than an object may be": {Sizes: []uint64{1<<20 + 1, 0}, PlainBytes: 1<<20 + 1, Stored: make([]byte, 1<<20+1)},
		"seal larger than it may be":   {Sizes: []uint64{1, 257}, PlainBytes: 258, Stored: make([]byte, 258)},
	} {
		decoded, err := decode(appendMessage(nil, m))
		if err == nil {
			var plain []byte
			plain, err = codec.unpack(decoded.(*objects), nil)
			if err == nil {
				t.Errorf("%s: %d bytes", name, len(plain))
			}
		}
	}
}

// A peer that is silent or too slow is cut off after a timeout. Time is simulated, so that well-behaved peers
// never miss the short timeouts.
func TestSilentAndSlowPeersAreCutOff(t *testing.T) { synctest.Test(t, slowPeers) }

func slowPeers(t *testing.T) {
	w := newWorld(t)
	repotest.Put(t, w.init("up", "ada"), "a", "n", 1)
	w.client.Timeouts = shortTimeouts()
	for name, play := range map[string]func(*wire, Stream){
		"silence":      func(_ *wire, s Stream) { _, _ = s.Read(make([]byte, 1)) },
		"half a head":  func(_ *wire, s Stream) { _, _ = s.Write([]byte{0, 0}); _, _ = s.Read(make([]byte, 1)) },
		"half a frame": func(_ *wire, s Stream) { _, _ = s.Write(framed(100, make([]byte, 50))); _, _ = s.Read(make([]byte, 1)) },
		"byte by byte": func(_ *wire, s Stream) {
			ticker := time.NewTicker(20 * time.Millisecond)
			defer ticker.Stop()
			for _, c := range singleFrame(&welcome{Version: Version}) {
				<-ticker.C
				if _, err := s.Write([]byte{c}); err != nil {
					return
				}
			}
			t.Error("all of it was taken")
		},
	} {
		w := newWorld(t)
		w.client.Timeouts = shortTimeouts()
		w.scriptServer(play)
		if _, err := w.open(t.Context(), "bob", "up"); !errors.Is(err, ErrCut) {
			t.Errorf("%s: %v", name, err)
		}
	}
	w.server.opts.Timeouts = shortTimeouts()
	for name, play := range map[string]func(Stream){
		"silence":     func(Stream) {},
		"half a head": func(s Stream) { writeRaw(t, s, []byte{0}) },
		"idle": func(s Stream) {
			writeRaw(t, s, singleFrame(&hello{Min: Version, Max: Version, Repository: "up"}))
			_, _ = io.ReadFull(s, make([]byte, 10))
		},
		"who does not read": func(s Stream) {
			writeRaw(t, s, singleFrame(&hello{Min: Version, Max: Version, Repository: "up"}))
			_, _ = io.ReadFull(s, make([]byte, 4))
		},
	} {
		s, err := w.dial("mallory")(t.Context())
		must.Do(t, err)
		play(s)
		w.serving.Wait()
		s.Close()
		if got := w.reports[len(w.reports)-1]; !errors.Is(got.Err, ErrCut) {
			t.Errorf("%s: %v", name, got.Err)
		}
	}
}
