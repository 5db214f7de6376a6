// Package journal keeps the pool of a branch, its pending transactions, in files that are only appended to,
// so that a change costs what it adds and every earlier state can be returned to.
//
// It refuses to execute anything: what is pending, and what has come of it, is for package branch to say.
package journal

import (
	"bytes"
	"fmt"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/branch/wal"
	"aergo/dtt"
	"aergo/repo/object"
)

// Journal keeps the pool of one branch in files of its own folder. The highest number is
// the current file. A file is a run of frames: length (4 bytes, big-endian), CRC-32C of
// the payload (4 bytes), payload. A frame is one change of the pool, and a file begins in
// one piece, so that a change is there as a whole or not at all. The payload is a
// canonical array of records, each an array that begins with what it is:
//
//	[0, base hash]                            the file begins, on that head
//	[1, [name...], [transaction bytes...]]    names join the open chunk's dictionary, transactions follow
//	[2, chunk hash, count]                    a chunk in the store; the open chunk is empty again
//	[3, count, state, tree, runs, receipts]   the first count transactions, executed on base
//	[4, base hash]                            what is pending moves to another head
//	[5, batch, block]                         everything so far is in that block
//	[6]                                       chunks name long values; since version 2
//	[7, key, directory]                       who signs the calls among them; since version 2
//	[8, count, state, tree, runs, receipts]   as 3, if they make their block opaque; from edition 2 on
//	[9, time, timed]                          when they run, and whether a call has asked; from edition 2 on
//
// From edition 2 on, records 3 and 8 end with one more element if calls among the transactions have access
// lists.
//
// A frame with records that version 1 does not have begins with the record [23, version], in pools as in
// inboxes. One of a later version than is known is no damage, and is not read.
//
// A torn tail is a write that never succeeded and is ignored; it is cut off by the next.
// A frame that cannot be read is damage if another one is behind it, or if it is known to
// have been durable: see package wal.
type Journal struct{ wal.Log }

const (
	recordStart, recordAdd, recordChunk, recordDone, recordMove, recordSealed, recordValues, recordCalls = 0, 1, 2, 3, 4, 5, 6, 7
	recordDoneOpaque, recordTime                                                                         = 8, 9

	poolVersion = 2

	doneElements = 6 // of a record without access lists

	maxRecords = object.MaxChunks + 8 // of a frame
)

// New returns the journal in a folder, which need not exist.
func New(fs billy.Filesystem, folder string) *Journal {
	return &Journal{wal.NewLog(fs, folder)}
}

// Sealed is the block that a journal's transactions went into.
type Sealed struct{ Batch, Block object.Hash }

// Contents is what a journal holds.
type Contents struct {
	Pending *branch.Pending // nil if there is no file
	Sealed  *Sealed         // the last thing it says, if that is where its transactions went
	Place   wal.Place
}

// Load reads the current file.
func (j *Journal) Load() (Contents, error) {
	check := j.Wholeness()
	n, data, err := j.Newest()
	if err != nil {
		return Contents{}, err
	}
	var c Contents
	if n > 0 {
		if c, err = parse(n, data); err != nil {
			return Contents{}, fmt.Errorf("%s: %w", j.Name(n), err)
		}
	}
	if err := check(c.Place); err != nil {
		return Contents{}, err
	}
	return c, nil
}

// parse reads the content of a file up to its end or a torn tail.
func parse(file uint64, data []byte) (Contents, error) {
	c := Contents{}
	length, err := wal.Take(data, c.take)
	if err != nil {
		return Contents{}, err
	}
	c.Place = wal.Place{File: file, LengthBytes: length}
	return c, nil
}

// take applies one frame.
func (c *Contents) take(payload []byte) error {
	if err := wal.CheckVersion(payload, poolVersion); err != nil {
		return err
	}
	r := object.NewReader(payload)
	n := r.Array(maxRecords)
	if r.Err() == nil && n == 0 {
		r.Fail("frame without records")
	}
	if version := wal.VersionRecord(poolVersion); bytes.HasPrefix(r.Rest(), version) {
		r.Array(2)
		r.Uint()
		r.Uint()
		n--
	}
	for ; n > 0 && r.Err() == nil; n-- {
		c.record(r)
	}
	return r.End()
}

// record applies one record of a frame.
func (c *Contents) record(r *object.Reader) {
	n := r.Array(8)
	kind := r.UintMax(recordTime)
	if r.Err() == nil && (kind == recordStart) != (c.Pending == nil) {
		r.Fail("record %d out of place", kind)
	}
	want := [...]int{2, 3, 3, doneElements, 2, 3, 1, 3, doneElements, 3}[kind]
	hasLists := want == doneElements && n == want+1
	if r.Err() == nil && n != want && !hasLists {
		r.Fail("record %d of %d elements", kind, n)
	}
	if r.Err() != nil {
		return
	}
	c.Sealed = nil
	switch p := c.Pending; kind {
	case recordStart:
		c.Pending = &branch.Pending{Base: r.Hash(), Open: object.NewChunkBuilder()}
	case recordAdd:
		takeAdd(r, p)
	case recordChunk:
		p.Closed = append(p.Closed, object.ChunkRef{Hash: r.Hash(), Count: r.UintMax(object.MaxSizeBytes)})
		p.Open.Reset()
	case recordDone, recordDoneOpaque:
		takeDone(r, p)
		p.Done.IsOpaque = kind == recordDoneOpaque
		if hasLists {
			takeLists(r, &p.Done)
		}
	case recordMove:
		p.Base, p.Done = r.Hash(), branch.Done{}
	case recordSealed:
		c.Sealed = &Sealed{Batch: r.Hash(), Block: r.Hash()}
	case recordTime:
		p.TimeMillis, p.IsTimed = r.Uint(), r.UintMax(1) == 1
	case recordValues:
		p.Values = true
	case recordCalls:
		p.Calls = &branch.Callers{Key: [object.PublicSize]byte(r.Hash()), Directory: r.Hash()}
	}
}

func takeAdd(r *object.Reader, p *branch.Pending) {
	for n := r.Array(object.MaxChunkNames); n > 0 && r.Err() == nil; n-- {
		names := len(p.Open.Names())
		if p.Open.Name(r.Text(object.MaxNameBytes)) != names {
			r.Fail("a name joins the dictionary twice")
		}
	}
	for n := r.Array(object.MaxSizeBytes); n > 0 && r.Err() == nil; n-- {
		if err := p.Open.AddEncoded(r.Bytes(object.MaxSizeBytes)); err != nil {
			r.Fail("%v", err)
		}
	}
}

func takeDone(r *object.Reader, p *branch.Pending) {
	d := branch.Done{Count: r.Uint(), State: r.Hash()}
	tree, err := dtt.Decode(r.Bytes(wal.MaxBytes))
	if r.Err() == nil && err != nil {
		r.Fail("%v", err)
	}
	d.Tree, d.Runs = tree, r.Runs()
	receipts, err := object.DecodeReceipts(r.Bytes(wal.MaxBytes))
	if r.Err() == nil && err != nil {
		r.Fail("%v", err)
	}
	if r.Err() != nil {
		return
	}
	d.Receipts = *receipts
	received := uint64(0)
	for i := range d.Receipts.Runs {
		received += d.Receipts.Runs[i].Count
	}
	if d.Count > p.Count() || d.Count != uint64(d.Tree.Len()) || d.Count != runset.Count(d.Runs) || d.Count != received {
		r.Fail("%d transactions are said to be executed, %d are pending", d.Count, p.Count())
		return
	}
	p.Done = d
}

func takeLists(r *object.Reader, d *branch.Done) {
	lists, err := object.DecodeAccess(r.Bytes(object.MaxAccessBytes))
	switch {
	case r.Err() != nil:
	case err != nil:
		r.Fail("%v", err)
	case len(lists.Lists) == 0 || lists.Lists[len(lists.Lists)-1].Place >= d.Count:
		r.Fail("the access lists are not those of the %d transactions that are executed", d.Count)
	default:
		d.Access = lists
	}
}
