package vm

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"slices"
	"sync"
	"sync/atomic"

	"aergo/contract/lang"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/table/execution"
)

// Memory lets a call run once, although a command needs its outcome several times: a merge tries the call,
// puts it into the block, and traces it. The zero Memory is ready to use, and remembers only between Open and
// Close. It is safe for concurrent use.
//
// A call is a pure function of its transaction and of the answers that its view gives. So a Memory keeps
// each outcome with a transcript of the questions and answers. It puts the same questions to the next view,
// in the same order, and reuses the outcome if all answers are the same. It stops at the first other answer.
// Up to there the call itself would have asked the same, so the view sees the same accesses either way.
//
// One call may have several transcripts, such as one for each side of a merge. The first is filed under the
// hash of the call. Each further one is filed under the hash of the place where it departs from the last.
type Memory struct {
	users atomic.Int32
	once  sync.Once
	seed  maphash.Seed // set by the first Open

	mu    sync.RWMutex
	runs  map[uint64]*pastRun
	loops map[lang.Loop]lang.LoopResult
	long  map[string][]byte // the last long answer for each key, which transcripts share
	bytes int

	ran, reused atomic.Uint64
}

// pastRun is an execution of a call. It is immutable.
type pastRun struct {
	call       []byte // see appendCallKey
	transcript []entry
	outcome    execution.Outcome
}

const (
	// minRememberedSteps is the cost below which a call runs about as fast as its transcript is checked.
	minRememberedSteps = 512
	// maxMemoryBytes is the size at which a Memory starts afresh.
	maxMemoryBytes = 64 << 20
	// maxDepartures bounds the transcripts that are tried for a call.
	maxDepartures = 8
	// longAnswerBytes is the size above which transcripts share an answer, such as a contract's source.
	longAnswerBytes = 128
	// partBytes is about the size of an entry, an effect or a value, without the bytes that it refers to.
	partBytes = 96
)

// SetMemory makes the runtime reuse the outcomes in m. It must be called before the runtime is used.
func (rt *Runtime) SetMemory(m *Memory) { rt.memory = m }

// Open makes m remember calls, until Close has been called as often as Open.
func (m *Memory) Open() {
	m.once.Do(func() { m.seed = maphash.MakeSeed() })
	m.users.Add(1)
}

// Close ends one use of m. After the last, m forgets all calls.
func (m *Memory) Close() {
	if m.users.Add(-1) > 0 {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.forget()
}

// Counts returns how many costly calls have run while m was open, and how often an outcome was reused.
func (m *Memory) Counts() (ran, reused uint64) { return m.ran.Load(), m.reused.Load() }

func (m *Memory) isOpen() bool { return m != nil && m.users.Load() > 0 }

func (m *Memory) forget() { m.runs, m.loops, m.long, m.bytes = nil, nil, nil, 0 }

// makeRoom prepares m for an addition. The caller holds m.mu.
func (m *Memory) makeRoom() {
	if m.bytes > maxMemoryBytes {
		m.forget()
	}
	if m.runs == nil {
		m.runs, m.loops, m.long = map[uint64]*pastRun{}, map[lang.Loop]lang.LoopResult{}, map[string][]byte{}
	}
}

// FindLoop implements lang.Loops.
func (m *Memory) FindLoop(l lang.Loop) (lang.LoopResult, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	result, ok := m.loops[l]
	return result, ok
}

// AddLoop implements lang.Loops.
func (m *Memory) AddLoop(l lang.Loop, result lang.LoopResult) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.makeRoom()
	m.loops[l] = result
	m.bytes += partBytes + len(l.Inputs)
	for _, v := range result.Variables {
		m.bytes += partBytes + len(v.Text())
	}
}

// recall stores in out the outcome of an earlier run of r.call that r's view bears out. If there is none, it
// returns the place for a new run.
func (m *Memory) recall(r *recorder, out *execution.Outcome) (place uint64, isFound bool) {
	place = maphash.Bytes(m.seed, r.call)
	for range maxDepartures {
		m.mu.RLock()
		past := m.runs[place]
		m.mu.RUnlock()
		if past == nil || !bytes.Equal(past.call, r.call) {
			break
		}

		check := checker{asker: &r.asker, transcript: past.transcript, seed: m.seed}
		if check.askAll() {
			copyOutcome(out, &past.outcome)
			m.reused.Add(1)
			return place, true
		}
		place = maphash.Comparable(m.seed, [...]uint64{place, uint64(check.at), check.departure})
	}
	return place, false
}

// add files the run that r has recorded.
func (m *Memory) add(place uint64, r *recorder, out *execution.Outcome) {
	past := &pastRun{transcript: slices.Clone(r.transcript)}
	size := copyOutcome(&past.outcome, out) + partBytes*(len(past.transcript)+2)
	own := len(r.call)
	for _, e := range past.transcript {
		own += len(e.key) + len(e.field)
		if len(e.answer) <= longAnswerBytes {
			own += len(e.answer)
		}
	}
	copies := make(byteArena, 0, own)
	past.call = copies.clone(r.call)

	m.mu.Lock()
	defer m.mu.Unlock()
	m.makeRoom()
	for i := range past.transcript {
		e := &past.transcript[i]
		e.key = copies.clone(e.key)
		if len(e.answer) <= longAnswerBytes {
			e.answer = copies.clone(e.answer)
		} else {
			e.answer = m.share(e.key, e.answer)
		}
	}
	m.runs[place] = past
	m.bytes += size + own
}

// share returns a copy of a long answer, which other transcripts may hold too. The caller holds m.mu.
func (m *Memory) share(k, answer []byte) []byte {
	if last := m.long[string(k)]; bytes.Equal(last, answer) {
		return last
	}
	answer = bytes.Clone(answer)
	m.long[string(k)] = answer
	m.bytes += partBytes + len(k) + len(answer)
	return answer
}

// runOnce stores the outcome of a call in out. It calls run, unless the runtime remembers the outcome.
func (rt *Runtime) runOnce(
	tx *object.Transaction, dict any, view execution.View, m *execution.MergeContext, out *execution.Outcome,
) error {
	c, err := ReadCall(tx, dict)
	if err != nil {
		return rt.runAnywhere(tx, dict, view, m, out) // which gives it a verdict
	}
	r := newRecorder(view, m)
	defer r.release()
	r.call = rt.appendCallKey(r.call, tx, c, r.block)

	place, isFound := rt.memory.recall(r, out)
	if isFound {
		out.Reuse = execution.Reused
		return nil
	}

	if rt.runner == nil {
		err = newMovedCallState(rt, r, r.mergeContext()).decideRead(tx, c, out)
	} else {
		r.noteMove() // a worker does not tell whether the call has asked
		err = rt.runner.RunCall(rt, tx, dict, r, r.mergeContext(), out)
	}
	if err != nil {
		return err
	}
	if out.CostUnits < minRememberedSteps {
		return nil
	}

	rt.memory.ran.Add(1)
	if !r.isPartial {
		rt.memory.add(place, r, out)
		out.Reuse = execution.Remembered
	}
	return nil
}

// appendCallKey appends everything that an outcome depends on, except the entries of its transcript.
func (rt *Runtime) appendCallKey(dst []byte, tx *object.Transaction, c *Call, block execution.Block) []byte {
	dst = binary.AppendUvarint(binary.AppendUvarint(binary.AppendUvarint(dst, rt.Edition()), tx.CostLimit), c.TimeMillis)
	dst = append(append(append(dst, c.Digest[:]...), c.Caller[:]...), block.Lineage[:]...)
	dst = object.AppendBool(object.AppendBool(dst, c.hasStrayFile), rt.isSignedLater(c, block))
	dst = object.AppendText(object.AppendText(object.AppendText(dst, c.Contract), c.Function), block.Governor)
	for _, arg := range c.Args {
		dst = object.AppendBytes(dst, arg)
	}
	return dst
}

func (rt *Runtime) isSignedLater(c *Call, block execution.Block) bool {
	return editions.Of(rt.Edition()).BlockTime && block.TimeMillis != 0 && c.TimeMillis > block.TimeMillis
}

// peekBlock returns the view's block without tying the call's outcome to that block. The caller may use only
// the facts that appendCallKey covers.
func peekBlock(view execution.View) execution.Block {
	if r, ok := view.(*recorder); ok {
		return r.block
	}
	return view.Block()
}

// copyOutcome makes to a copy of from that shares no memory with it, and returns about its size. A call does
// not set HasDeltas, which therefore stays as it is.
func copyOutcome(to, from *execution.Outcome) (size int) {
	to.Reset()
	to.Verdict, to.CostUnits, to.Place, to.Ruled, to.Timed = from.Verdict, from.CostUnits, from.Place, from.Ruled, from.Timed
	clone := func(b []byte) []byte {
		size += partBytes + len(b)
		return bytes.Clone(b)
	}

	to.Result = clone(from.Result)
	if from.Exclusion != nil {
		why := *from.Exclusion
		why.Key, why.Found = clone(why.Key), clone(why.Found)
		to.Exclusion = &why
	}
	for i := range from.Effects {
		was := &from.Effects[i]
		e := to.Add(clone(was.Key), was.Kind)
		e.Ensure, e.Op, e.Row = was.Ensure, was.Op, clone(was.Row)
		for _, f := range was.Fields {
			f.Value = clone(f.Value)
			e.Fields = append(e.Fields, f)
		}
	}
	for _, event := range from.Events {
		event.Values = slices.Clone(event.Values)
		for i, v := range event.Values {
			event.Values[i] = clone(v)
		}
		to.Events = append(to.Events, event)
	}
	return size
}

// byteArena backs many short slices.
type byteArena []byte

func (a *byteArena) clone(b []byte) []byte {
	from := len(*a)
	*a = append(*a, b...)
	return slices.Clip((*a)[from:])
}
