package vm

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/maphash"
	"sync"

	"aergo/repo/object"
	"aergo/table/execution"
)

// entry is a line of a call's transcript (see [Memory]): a question to the view with its answer, or an event
// of a scan.
type entry struct {
	kind   entryKind
	ok     bool
	key    []byte
	field  string // the name of a field or a member
	answer []byte
}

type entryKind uint8

const (
	askExists entryKind = iota
	askField
	askRow
	askSourceRow
	askIdentity
	askBearer
	askAdministers
	askBlock
	askMember
	askCallSteps
	askMove // whether a merge has brought the call, and lets it read its source

	// A scan is beginScan, then for each row visitRow, the questions of the callback and its reply, and
	// finally endScan.
	beginScan
	visitRow
	endScan
	replyMore // ok is the callback's result
	replySeek // ok is Seek.Back
)

// Limits of a transcript. A call that asks more spends its time on reading, which a check would repeat.
const (
	maxEntries         = 1024
	maxTranscriptBytes = 4 << 20
)

// asker puts questions to a view, and encodes the answers.
type asker struct {
	view    execution.View
	isMoved bool
	source  execution.RowReader // may be nil
	buffer  []byte
}

// ask returns the answer to the question in e. It is valid until the next call.
func (a *asker) ask(e *entry) (answer []byte, ok bool, err error) {
	b := a.buffer[:0]
	switch e.kind {
	case askExists:
		ok, err = a.view.Exists(e.key)
	case askField:
		return a.view.Field(e.key, e.field)
	case askRow:
		return a.view.Row(e.key)
	case askSourceRow: // an earlier askMove has shown that there is a source
		return a.source(e.key)
	case askIdentity:
		var name string
		name, ok, err = a.view.Identity([object.PublicSize]byte(e.key))
		b = append(b, name...)
	case askBearer:
		name, until := a.view.Bearer([object.PublicSize]byte(e.key))
		b = append(binary.AppendUvarint(b, until), name...)
	case askAdministers:
		ok = a.view.Administers()
	case askBlock:
		b = appendBlock(b, a.view.Block())
	case askMember:
		var member execution.Member
		member, ok = a.view.Member(e.field)
		b = appendMember(b, &member)
	case askCallSteps:
		b = binary.AppendUvarint(b, a.view.CallSteps())
	case askMove:
		b, ok = object.AppendBool(b, a.source != nil), a.isMoved
	default:
		err = errNoQuestion
	}
	a.buffer = b
	return b, ok, err
}

var errNoQuestion = errors.New("the entry of the transcript is no question")

// appendBlock appends the facts of b that appendCallKey lacks.
func appendBlock(dst []byte, b execution.Block) []byte {
	return append(binary.AppendUvarint(binary.AppendUvarint(dst, b.Height), b.TimeMillis), b.Parent[:]...)
}

func appendMember(dst []byte, m *execution.Member) []byte {
	dst = object.AppendText(object.AppendBool(append(dst, m.Key[:]...), m.IsTimed), m.Permission)
	for _, role := range m.Roles {
		dst = object.AppendText(dst, role)
	}
	return dst
}

// recorder is the view of a call that may be remembered. It passes each question on, and writes the
// transcript. It embeds no view, so that a new method of execution.View cannot go unrecorded.
type recorder struct {
	asker
	block      execution.Block
	merge      execution.MergeContext
	call       []byte
	transcript []entry   // its rows belong to the view
	copies     byteArena // backs its keys and other answers
	bytes      int
	isPartial  bool // the outcome depends on more than the transcript
}

var recorders = sync.Pool{New: func() any { return new(recorder) }}

// newRecorder returns a recorder, which the caller must release. m may be nil.
func newRecorder(view execution.View, m *execution.MergeContext) *recorder {
	r := recorders.Get().(*recorder)
	r.view, r.block = view, view.Block()
	if m != nil {
		r.isMoved, r.source = m.IsMoved, m.SourceRow
	}
	return r
}

func (r *recorder) release() {
	clear(r.transcript)
	*r = recorder{asker: asker{buffer: r.buffer}, call: r.call[:0], transcript: r.transcript[:0], copies: r.copies[:0]}
	recorders.Put(r)
}

// mergeContext returns the context for the call, whose reads of the source are recorded too.
func (r *recorder) mergeContext() *execution.MergeContext {
	r.merge = execution.MergeContext{IsMoved: r.isMoved}
	if r.source != nil {
		r.merge.SourceRow = r.sourceRow
	}
	return &r.merge
}

// note appends e to the transcript. Its answer must stay valid until the call ends.
func (r *recorder) note(e entry, err error) {
	r.bytes += len(e.key) + len(e.answer)
	r.isPartial = r.isPartial || err != nil
	r.isPartial = r.isPartial || len(r.transcript) == maxEntries || r.bytes > maxTranscriptBytes
	if !r.isPartial {
		e.key = r.copies.clone(e.key)
		r.transcript = append(r.transcript, e)
	}
}

// noteFact records the answer to a question about the Directory, the block or the merge. These answers are
// cheap and never change, so it simply asks again.
func (r *recorder) noteFact(e entry) {
	if r.isPartial {
		return
	}
	answer, ok, err := r.ask(&e)
	e.answer, e.ok = r.copies.clone(answer), ok
	r.note(e, err)
}

func (r *recorder) noteMove() { r.noteFact(entry{kind: askMove}) }

func (r *recorder) sourceRow(k []byte) ([]byte, bool, error) {
	row, ok, err := r.source(k)
	r.note(entry{kind: askSourceRow, key: k, answer: row, ok: ok}, err)
	return row, ok, err
}

// Exists implements execution.View.
func (r *recorder) Exists(k []byte) (bool, error) {
	ok, err := r.view.Exists(k)
	r.note(entry{kind: askExists, key: k, ok: ok}, err)
	return ok, err
}

// Field implements execution.View.
func (r *recorder) Field(k []byte, name string) ([]byte, bool, error) {
	enc, ok, err := r.view.Field(k, name)
	r.note(entry{kind: askField, key: k, field: name, answer: enc, ok: ok}, err)
	return enc, ok, err
}

// Row implements execution.View.
func (r *recorder) Row(k []byte) ([]byte, bool, error) {
	row, ok, err := r.view.Row(k)
	r.note(entry{kind: askRow, key: k, answer: row, ok: ok}, err)
	return row, ok, err
}

// Rows implements execution.View.
func (r *recorder) Rows(prefix []byte, fn func(k, row []byte) (bool, error)) error {
	if r.isPartial {
		return r.view.Rows(prefix, fn)
	}

	r.note(entry{kind: beginScan, key: prefix}, nil)
	isStopped := false // by an error of fn, which the view only passes on
	err := r.view.Rows(prefix, func(k, row []byte) (bool, error) {
		r.note(entry{kind: visitRow, key: k, answer: row}, nil)
		more, err := fn(k, row)
		if seek, ok := errors.AsType[*execution.Seek](err); ok {
			// An index shows a different part of the rows to each view.
			r.isPartial = r.isPartial || seek.Narrow != nil || seek.Filter != nil
			r.note(entry{kind: replySeek, key: seek.Key, ok: seek.Back}, nil)
			return more, err
		}
		isStopped = err != nil
		r.note(entry{kind: replyMore, ok: more && !isStopped}, nil)
		return more, err
	})
	if isStopped {
		r.note(entry{kind: endScan}, nil)
	} else {
		r.note(entry{kind: endScan}, err)
	}
	return err
}

// Identity implements execution.View.
func (r *recorder) Identity(k [object.PublicSize]byte) (string, bool, error) {
	r.noteFact(entry{kind: askIdentity, key: r.copies.clone(k[:])})
	return r.view.Identity(k)
}

// Bearer implements execution.View.
func (r *recorder) Bearer(k [object.PublicSize]byte) (string, uint64) {
	r.noteFact(entry{kind: askBearer, key: r.copies.clone(k[:])})
	return r.view.Bearer(k)
}

// Administers implements execution.View.
func (r *recorder) Administers() bool {
	r.noteFact(entry{kind: askAdministers})
	return r.view.Administers()
}

// Block implements execution.View.
func (r *recorder) Block() execution.Block {
	r.noteFact(entry{kind: askBlock})
	return r.block
}

// Member implements execution.View.
func (r *recorder) Member(name string) (execution.Member, bool) {
	r.noteFact(entry{kind: askMember, field: name})
	return r.view.Member(name)
}

// CallSteps implements execution.View.
func (r *recorder) CallSteps() uint64 {
	r.noteFact(entry{kind: askCallSteps})
	return r.view.CallSteps()
}

// checker compares a transcript with the answers of a view. An error of the view counts as another answer:
// the call then runs, and meets the error itself.
type checker struct {
	*asker
	transcript []entry
	seed       maphash.Seed
	at         int    // the next entry, or the first that differs
	departure  uint64 // a hash of the first answer that differs
}

// askAll checks the entries up to the end of the transcript, or up to the reply of the scan's callback that
// they belong to. It reports whether all agree.
func (c *checker) askAll() bool {
	for c.at < len(c.transcript) {
		switch e := &c.transcript[c.at]; e.kind {
		case replyMore, replySeek:
			return true
		case beginScan:
			if !c.scan(e.key) {
				return false
			}
		default:
			answer, ok, err := c.ask(e)
			if err != nil {
				return false
			}
			if ok != e.ok || !bytes.Equal(answer, e.answer) {
				c.depart(nil, answer, ok)
				return false
			}
			c.at++
		}
	}
	return true
}

// scan checks the scan that begins at the next entry.
func (c *checker) scan(prefix []byte) bool {
	c.at++
	agrees := true
	err := c.view.Rows(prefix, func(k, row []byte) (bool, error) {
		if e := &c.transcript[c.at]; e.kind != visitRow || !bytes.Equal(k, e.key) || !bytes.Equal(row, e.answer) {
			c.depart(k, row, true)
			agrees = false
			return false, nil
		}
		c.at++
		agrees = c.askAll()
		if !agrees {
			return false, nil
		}

		reply := &c.transcript[c.at]
		c.at++
		if reply.kind == replySeek {
			return false, &execution.Seek{Key: reply.key, Back: reply.ok}
		}
		return reply.ok, nil
	})
	if err != nil {
		return false
	}
	if !agrees || c.transcript[c.at].kind != endScan {
		return false
	}
	c.at++
	return true
}

func (c *checker) depart(k, answer []byte, ok bool) {
	c.departure = maphash.Comparable(c.seed, struct {
		k, answer uint64
		ok        bool
	}{maphash.Bytes(c.seed, k), maphash.Bytes(c.seed, answer), ok})
}
