package store

import (
	"bytes"
	"encoding/binary"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// FuzzFrameHead checks that a frame header and directory that decode also encode to the same bytes.
func FuzzFrameHead(f *testing.F) {
	entries := []packfile.DirEntry{
		{Hash: object.Sum([]byte("a")), Kind: object.KindBlob, Size: 1, SealBytes: 3},
		{Hash: object.Sum([]byte("b")), Kind: object.KindTag, Size: 7},
	}
	frame := packfile.AppendFrame(nil, packfile.CodecRaw, entries, 11, make([]byte, 11))
	f.Add(frame[:packfile.FrameHeaderBytes+2*packfile.DirEntryBytes])
	f.Add(frame)
	f.Add([]byte(packfile.FrameMagic))
	f.Fuzz(func(t *testing.T, b []byte) {
		head, err := packfile.DecodeFrameHeader(b)
		if err != nil || len(b) < head.HeadBytes() {
			return
		}
		b = b[:head.HeadBytes()]
		// Fix the checksum, so that the fields that it covers are tested.
		binary.BigEndian.PutUint32(b[16:], packfile.HeadChecksum(b))
		head.Sum = packfile.HeadChecksum(b)
		entries, err := packfile.DecodeDirectory(head, b)
		if err != nil {
			return
		}
		again := packfile.AppendFrame(nil, head.Codec, entries, head.PlainBytes, make([]byte, head.StoredBytes))
		if !bytes.Equal(again[:len(b)], b) {
			t.Fatalf("%x decodes, but encodes to %x", b, again[:len(b)])
		}
	})
}

// FuzzFrame checks that the objects and seals of a decoded frame add up to the size of its payload.
func FuzzFrame(f *testing.F) {
	c := newCodec(Options{})
	plain := bytes.Repeat([]byte("row "), 300)
	entries := []packfile.DirEntry{
		{Hash: object.Sum(plain[:1000]), Kind: object.KindStateNode, Size: 1000},
		{Hash: object.Sum(plain[1000:]), Kind: object.KindTag, Size: 150, SealBytes: 50},
	}
	for _, quick := range []bool{false, true} {
		how, stored, err := newCodec(Options{Quick: quick}).Compress(plain, nil)
		must.Do(f, err)
		f.Add(packfile.AppendFrame(nil, how, entries, len(plain), stored))
	}
	h, rows := similarRowsChunk(f, 0)
	how, stored, err := newCodec(Options{Columns: true}).Compress(rows, nil)
	must.Do(f, err)
	f.Add(packfile.AppendFrame(nil, how, []packfile.DirEntry{{Hash: h, Kind: object.KindChunk, Size: uint32(len(rows))}}, len(rows), stored))
	f.Fuzz(func(t *testing.T, b []byte) {
		if head, err := packfile.DecodeFrameHeader(b); err == nil && len(b) == head.FrameBytes() {
			binary.BigEndian.PutUint32(b[16:], packfile.HeadChecksum(b[:head.HeadBytes()]))
			binary.BigEndian.PutUint32(b[len(b)-4:], packfile.Checksum(b[:len(b)-4]))
		}
		frame, err := c.decodeFrame(b)
		if err != nil {
			return
		}
		total := 0
		for i := range frame.Objects {
			total += len(frame.Data(i)) + len(frame.Seal(i))
			frame.Verify(i)
		}
		if total != len(frame.Plain) {
			t.Fatalf("objects and seals have %d bytes, the payload %d", total, len(frame.Plain))
		}
	})
}

// FuzzIndex checks that rebuilding a decoded index from its entries gives the same bytes.
func FuzzIndex(f *testing.F) {
	objects := packfile.MapIndex{}
	for i := range 9 {
		objects[object.Sum([]byte{byte(i)})] = packfile.Entry{Frame: uint32(i % 2), Pos: uint16(i), Kind: object.KindBlob, Size: 5, SealBytes: 64}
	}
	f.Add(packfile.NewTable(3,
		packfile.Salt{1}, 5000, []packfile.Extent{{Offset: 24, Bytes: 300}, {Offset: 400, Bytes: 500}}, objects.All()).Raw)
	f.Add(packfile.NewTable(1, packfile.Salt{}, packfile.PackHeaderBytes, nil, nil).Raw)
	f.Fuzz(func(t *testing.T, b []byte) {
		if len(b) > 4 {
			binary.BigEndian.PutUint32(b[len(b)-4:], packfile.Checksum(b[:len(b)-4]))
		}
		table, err := packfile.DecodeTable(b)
		if err != nil {
			return
		}
		var extents []packfile.Extent
		for i := range table.Frames() {
			extents = append(extents, table.Extent(i))
		}
		objects := packfile.MapIndex{}
		low, high, _ := packfile.PrefixRange("")
		table.Scan(low, high, func(h object.Hash, e packfile.Entry) bool {
			objects[h] = e
			if found, ok := table.Find(h); !ok || found != e {
				t.Fatalf("find(%s) = %+v, %v", h, found, ok)
			}
			return true
		})
		if again := packfile.NewTable(table.Number, table.Salt, table.PackSize, extents, objects.All()); !bytes.Equal(again.Raw, b) {
			t.Fatalf("%x decodes, but encodes to %x", b, again.Raw)
		}
	})
}

// FuzzCommitRecord checks that a commit record that decodes also encodes to the same bytes.
func FuzzCommitRecord(f *testing.F) {
	f.Add(packfile.AppendCommit(nil, packfile.CommitRecord{Frames: 3, GroupStart: 24, Offset: 500, Sums: 77}, packfile.Salt{}), int64(500))
	f.Fuzz(func(t *testing.T, b []byte, offset int64) {
		if len(b) < packfile.CommitBytes {
			return
		}
		b = b[:packfile.CommitBytes]
		binary.BigEndian.PutUint32(b[28:], packfile.SaltedChecksum(b[:28], packfile.Salt{9}))
		c, err := packfile.DecodeCommit(b, offset, packfile.Salt{9})
		if err != nil {
			return
		}
		if again := packfile.AppendCommit(nil, c, packfile.Salt{9}); !bytes.Equal(again, b) {
			t.Fatalf("%x decodes, but encodes to %x", b, again)
		}
	})
}

// FuzzPack checks that a store over an arbitrary pack file does not panic, and returns only objects that
// match their hashes.
func FuzzPack(f *testing.F) {
	fs := faultfs.New()
	d := mustOpen(f, fs, Options{FrameBytes: 100})
	for i := range 3 {
		w := begin(f, d)
		for j := range 4 {
			o := sampleObject{object.KindBlob, bytes.Repeat([]byte{byte(i), byte(j)}, 30), []byte("seal")}
			put(f, w, o)
		}
		must.Do(f, w.Commit(bg))
	}
	must.Do(f, d.Close())
	pack := contents(f, fs)[packName(1)]
	f.Add(pack)
	f.Add(pack[:len(pack)-40])
	f.Add(append(bytes.Clone(pack), pack[packfile.PackHeaderBytes:]...))
	f.Fuzz(func(t *testing.T, b []byte) {
		fs := faultfs.New()
		writeFile(t, fs, packName(1), b)
		d := mustOpen(t, fs, Options{})
		_ = d.Each(bg, func(i Info) error {
			if data, err := d.Get(bg, i.Hash); err == nil && object.Sum(data) != i.Hash {
				t.Fatalf("Get(%s) serves other bytes", i.Hash)
			}
			return nil
		})
		runFsck(t, d)
		if w, err := d.Begin(bg); err == nil {
			put(t, w, sampleObject{object.KindTag, []byte("new"), nil})
			must.Do(t, w.Commit(bg))
		}
		must.Do(t, d.Close())
	})
}
