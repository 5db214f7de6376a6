package worker

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"aergo/internal/codec"
	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/table/execution"
)

// method identifies the kind of read that a worker requests: a method of execution.View, or a read of a row
// from the source of a merge.
type method uint8

const (
	methodExists method = iota
	methodField
	methodRow
	methodRows
	methodSourceRow
	methodIdentity
	methodBearer
	methodMember
)

// question is a worker's request to read from the execution.View of a call in the daemon.
type question struct {
	method method
	key    []byte // the key of a row or a person, or the prefix of a scan
	name   string // the name of a field or a member

	seek  *execution.Seek // where a scan continues; nil at its start
	limit int             // the most rows to return for a scan
}

func (q *question) layout(c *codec.Codec) {
	codec.Int(c, &q.method)
	c.Bytes(&q.key)
	c.String(&q.name)
	codec.Pointer(c, &q.seek, func(s *execution.Seek) {
		c.Bytes(&s.Key)
		c.Bool(&s.Back)
	})
	codec.Int(c, &q.limit)
	c.Check(q.method <= methodMember)
	c.Check(q.method != methodIdentity && q.method != methodBearer || len(q.key) == object.PublicSize)
}

// answer holds the results of one method of the daemon's view of the state, which a worker has called. Fields
// that the method does not return are zero.
type answer struct {
	ok     bool // for a scan: more rows may follow
	data   []byte
	name   string
	until  uint64
	member *execution.Member
	rows   []row
}

type row struct{ key, data []byte }

func (a *answer) layout(c *codec.Codec) {
	c.Bool(&a.ok)
	c.Bytes(&a.data)
	c.String(&a.name)
	codec.Int(c, &a.until)
	codec.Pointer(c, &a.member, func(m *execution.Member) { layoutMember(c, m) })
	codec.Slice(c, &a.rows, func(r *row) {
		c.Bytes(&r.key)
		c.Bytes(&r.data)
	})
}

// A scan begins with a short page, since a call often wants only one row, or seeks to another key after the
// first row. Each further page is pageGrowth times as long.
const (
	firstPageRows = 4
	pageGrowth    = 8
	maxPageRows   = 2048
	maxPageBytes  = 1 << 20
)

// answerer serves a worker's read requests during a contract call, from the state that the call sees.
type answerer struct {
	view   execution.View
	source execution.RowReader // may be nil
}

// checkGuesses decodes a [callMessage], and returns its body. The message lists guesses: the results of reads
// that the worker has taken from its cache. If a guess is wrong, the error is errWrongGuess.
func (v *answerer) checkGuesses(message []byte) ([]byte, error) {
	var m callMessage
	if err := codec.Decode(message, m.layout); err != nil {
		return nil, err
	}
	for _, g := range m.guesses {
		right, err := v.answer(g.question)
		if err != nil {
			return nil, err
		}
		if object.Sum(right) != g.sum {
			return nil, errWrongGuess
		}
	}
	return m.body, nil
}

// answer returns the encoded answer to an encoded question.
func (v *answerer) answer(encoded []byte) (_ []byte, err error) {
	var q question
	if err := codec.Decode(encoded, q.layout); err != nil {
		return nil, err
	}

	var a answer
	switch q.method {
	case methodExists:
		a.ok, err = v.view.Exists(q.key)
	case methodField:
		a.data, a.ok, err = v.view.Field(q.key, q.name)
	case methodRow:
		a.data, a.ok, err = v.view.Row(q.key)
	case methodRows:
		a.rows, a.ok, err = v.readPage(&q)
	case methodSourceRow:
		if v.source == nil {
			return nil, codec.ErrMalformed
		}
		a.data, a.ok, err = v.source(q.key)
	case methodIdentity:
		a.name, a.ok, err = v.view.Identity([object.PublicSize]byte(q.key))
	case methodBearer:
		a.name, a.until = v.view.Bearer([object.PublicSize]byte(q.key))
	case methodMember:
		a.member = new(execution.Member)
		*a.member, a.ok = v.view.Member(q.name)
	}
	return codec.Encode(a.layout), err
}

// readPage returns the next rows of a scan, and whether more may follow. It may read rows that the contract
// call never asks for. That is harmless, because the view records only the key prefix of a scan, not the rows
// read.
func (v *answerer) readPage(q *question) (rows []row, more bool, err error) {
	seek, sizeBytes := q.seek, 0
	err = v.view.Rows(q.key, func(key, data []byte) (bool, error) {
		if to := seek; to != nil {
			seek = nil
			return false, to
		}
		rows = append(rows, row{bytes.Clone(key), data})
		sizeBytes += len(key) + len(data)
		more = len(rows) >= q.limit || sizeBytes >= maxPageBytes
		return !more, nil
	})
	return rows, more, err
}

// remoteView is the execution.View through which a contract call reads the ledger while it runs on a worker.
type remoteView struct {
	job     *job
	call    *callJob
	guesses []guess // guesses that have not been sent to the daemon yet
	err     error   // the first failure, which some methods cannot return

	reads     map[string]read // by their names in the cache; a call often repeats a read
	readBytes int
}

// read is a lookup or a scan that a contract call has requested, with the encoded answer.
type read struct {
	key    string
	isScan bool
	answer []byte
}

// maxReadBytes bounds the reads that a call remembers.
const maxReadBytes = 8 << 20

// message returns an encoded callMessage with body, and with the answers that have been guessed from the
// cache since the last message.
func (v *remoteView) message(body []byte) []byte {
	m := callMessage{v.guesses, body}
	v.guesses = nil
	return codec.Encode(m.layout)
}

// ask returns the answer to a question. After a failure, which it stores in v.err, that is the zero answer.
func (v *remoteView) ask(q question) (a answer) {
	if v.err != nil {
		return a
	}
	encoded := codec.Encode(q.layout)
	name := "call " + string(v.call.block.Lineage[:]) + string(encoded)
	r, ok := v.reads[name]
	if !ok {
		r = read{key: string(q.key), isScan: q.method == methodRows}
		if r.answer, v.err = v.guessOrAsk(name, encoded); v.err != nil {
			return a
		}
		v.readBytes += len(name) + len(r.answer)
		if v.readBytes <= maxReadBytes {
			v.reads[name] = r
		}
	}
	v.err = codec.Decode(r.answer, a.layout)
	return a
}

// guessOrAsk returns the encoded answer to an encoded question for the daemon. name is the question's key in
// the cache. If guessing is allowed and the cached answer has been stable, it returns that answer and records
// it as a guess. Otherwise it asks the daemon.
func (v *remoteView) guessOrAsk(name string, question []byte) ([]byte, error) {
	last, _ := v.job.cache.get(name)
	isGuessed := last.isStable && v.call.mayGuess
	v.job.count(isGuessed)
	if isGuessed {
		v.guesses = append(v.guesses, guess{question, last.sum})
		return last.data, nil
	}

	data, err := v.job.Ask(v.message(question))
	if err == nil {
		sum := object.Sum(data)
		v.job.cache.put(name, entry{data: data, sum: sum, isStable: sum == last.sum})
	}
	return data, err
}

// forgetChanged drops the cached results of reads that the call's writes make stale. A call runs twice on the
// same rows: once when it is accepted, and again in its block. If a read gives the same result twice, the
// worker guesses that result the next time instead of asking the daemon, and that guess would be wrong for
// the next call.
func (v *remoteView) forgetChanged(effects []execution.Effect) {
	changed := lists.Map(effects, func(e execution.Effect) string { return string(e.Key) })
	slices.Sort(changed)

	for name, r := range v.reads {
		at, found := slices.BinarySearch(changed, r.key)
		if found || r.isScan && at < len(changed) && strings.HasPrefix(changed[at], r.key) {
			v.job.cache.remove(name)
		}
	}
}

// Exists implements execution.View.
func (v *remoteView) Exists(key []byte) (bool, error) {
	a := v.ask(question{method: methodExists, key: key})
	return a.ok, v.err
}

// Field implements execution.View.
func (v *remoteView) Field(key []byte, name string) ([]byte, bool, error) {
	a := v.ask(question{method: methodField, key: key, name: name})
	return a.data, a.ok, v.err
}

// Row implements execution.View.
func (v *remoteView) Row(key []byte) ([]byte, bool, error) {
	a := v.ask(question{method: methodRow, key: key})
	return a.data, a.ok, v.err
}

func (v *remoteView) sourceRow(key []byte) ([]byte, bool, error) {
	a := v.ask(question{method: methodSourceRow, key: key})
	return a.data, a.ok, v.err
}

// Rows implements execution.View.
func (v *remoteView) Rows(prefix []byte, fn func(key, row []byte) (bool, error)) error {
	err := v.scan(prefix, nil, fn)
	if seek, ok := errors.AsType[*execution.Seek](err); ok {
		return v.scan(prefix, seek, fn)
	}
	return err
}

// scan reads rows page by page, from the start or from a seek.
func (v *remoteView) scan(prefix []byte, seek *execution.Seek, fn func(key, row []byte) (bool, error)) error {
	isBack := seek != nil && seek.Back
	for limit := firstPageRows; ; limit = min(pageGrowth*limit, maxPageRows) {
		page := v.ask(question{method: methodRows, key: prefix, seek: seek, limit: limit})
		for _, r := range page.rows {
			if more, err := fn(r.key, r.data); err != nil || !more {
				return err
			}
		}
		if !page.ok || len(page.rows) == 0 {
			return v.err
		}

		seek = &execution.Seek{Key: page.rows[len(page.rows)-1].key, Back: isBack}
		if !isBack {
			seek.Key = append(slices.Clip(seek.Key), 0)
		}
	}
}

// Identity implements execution.View.
func (v *remoteView) Identity(key [object.PublicSize]byte) (string, bool, error) {
	a := v.ask(question{method: methodIdentity, key: key[:]})
	return a.name, a.ok, v.err
}

// Bearer implements execution.View.
func (v *remoteView) Bearer(key [object.PublicSize]byte) (string, uint64) {
	a := v.ask(question{method: methodBearer, key: key[:]})
	return a.name, a.until
}

// Member implements execution.View.
func (v *remoteView) Member(name string) (execution.Member, bool) {
	a := v.ask(question{method: methodMember, name: name})
	if a.member == nil {
		return execution.Member{}, false
	}
	return *a.member, a.ok
}

// Administers implements execution.View.
func (v *remoteView) Administers() bool { return v.call.administers }

// Block implements execution.View.
func (v *remoteView) Block() execution.Block { return v.call.block }

// CallSteps implements execution.View.
func (v *remoteView) CallSteps() uint64 { return v.call.callSteps }
