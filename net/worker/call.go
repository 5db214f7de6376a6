package worker

import (
	"context"
	"errors"
	"sync"

	"aergo/contract/vm"
	"aergo/internal/codec"
	"aergo/repo/object"
	"aergo/table/execution"
)

// A contract call runs in the middle of a block, on rows that are not yet part of any stored state. So the
// worker reads through the call's execution.View in the daemon, and sends each read as a question. To save
// the round trip, the worker guesses the answer if it has got the same answer twice in a row, as it does for
// contracts, schemas and settings. Its next message lists the guesses, and the daemon checks them in order.
// After a wrong guess the call starts again, without guesses.
//
// The invariant is that the view sees only reads that a local run would make, in the same order. It holds
// because a call is deterministic: if its first n answers were right, its next question is that of a local
// run, and the daemon stops at the first wrong answer. It matters because a view confines a call to its
// access list, or records the reads for the list that the block publishes. For example, a worker guesses that
// the row config/mode is "a", and goes on to ask for prices/a. If the mode is "b" by now, the daemon finds
// that out before it reads prices/a, which the call has not declared.

// callJob is the body of a message of kindCall.
type callJob struct {
	edition     uint64
	chunk       []byte // with the call as its only transaction
	block       execution.Block
	callSteps   uint64
	administers bool
	isMoved     bool
	hasSource   bool // the call may read the source of its merge
	mayGuess    bool
}

func (j *callJob) layout(c *codec.Codec) {
	codec.Int(c, &j.edition)
	c.Bytes(&j.chunk)
	layoutBlock(c, &j.block)
	codec.Int(c, &j.callSteps)
	c.Bool(&j.administers)
	c.Bool(&j.isMoved)
	c.Bool(&j.hasSource)
	c.Bool(&j.mayGuess)
}

// guess records a read of the ledger that the worker has answered from its cache instead of asking the
// daemon. It holds the encoded request and the hash of the cached answer.
type guess struct {
	question []byte
	sum      object.Hash
}

// callMessage is a message from the worker during a contract call. It lists the questions that the worker has
// answered from its own cache since its last message (see [guess]). After them comes either a new question or
// the call's outcome.
type callMessage struct {
	guesses []guess
	body    []byte
}

func (m *callMessage) layout(c *codec.Codec) {
	codec.Slice(c, &m.guesses, func(g *guess) {
		c.Bytes(&g.question)
		c.Array(g.sum[:])
	})
	c.Bytes(&m.body)
}

var errWrongGuess = errors.New("the worker has guessed a wrong answer")

// RunCall implements vm.CallRunner. Cheap calls run in this process. So does any call whose remote run fails,
// even with an error of the view, so that the caller sees the same error as without workers.
func (p *Pool) RunCall(
	rt *vm.Runtime, tx *object.Transaction, dict any, view execution.View, m *execution.MergeContext, out *execution.Outcome,
) error {
	call, err := vm.ReadCall(tx, dict)
	if err != nil {
		return rt.RunCall(tx, dict, view, m, out)
	}

	roundTrips, err := 0, errNoWorker
	if p.costs.isWorthSending(call.Digest, p.opts.MinSteps) {
		job := callJob{edition: rt.Edition(), chunk: call.Chunk(tx), isMoved: m != nil && m.IsMoved}
		roundTrips, err = p.sendCall(job, view, m, out)
	}
	if err != nil {
		err = rt.RunCall(tx, dict, view, m, out)
	}
	if err == nil {
		p.costs.record(call.Digest, out.CostUnits, roundTrips, p.opts.MinSteps)
	}
	return err
}

// sendCall runs a call on a worker.
func (p *Pool) sendCall(job callJob, view execution.View, m *execution.MergeContext, out *execution.Outcome) (roundTrips int, err error) {
	if job.chunk == nil {
		return 0, errNoWorker
	}
	from := &answerer{view: view}
	if m != nil {
		from.source = m.SourceRow
	}
	job.block, job.callSteps, job.administers = view.Block(), view.CallSteps(), view.Administers()
	job.hasSource = from.source != nil

	err = p.send(context.Background(), "call", nil, func(s *session) error {
		defer func() { roundTrips = s.roundTrips }()
		job.mayGuess = true
		err := s.runCall(&job, from, out)
		if s.broken != nil || !errors.Is(err, errWrongGuess) && !errors.Is(err, errFailed) { // a wrong guess can make the call fail
			return err
		}
		job.mayGuess = false
		if err = s.runCall(&job, from, out); errors.Is(err, errWrongGuess) {
			s.broken = codec.ErrMalformed
		}
		return err
	})
	return roundTrips, err
}

// runCall runs a contract call once on the worker. The worker may guess the answers to its questions about
// the ledger instead of waiting for them, and out is filled in only if all these guesses were right.
func (s *session) runCall(job *callJob, from *answerer, out *execution.Outcome) error {
	r, err := s.run(kindCall, codec.Encode(job.layout), func(message []byte) ([]byte, error) {
		question, err := from.checkGuesses(message)
		if err != nil {
			return nil, err
		}
		return from.answer(question)
	})
	if err != nil {
		return err
	}

	var got execution.Outcome
	body, err := from.checkGuesses(r.result)
	if err == nil {
		err = codec.Decode(body, func(c *codec.Codec) { layoutOutcome(c, &got) })
	}
	if err != nil {
		return s.cancel(false, err)
	}
	s.count(r.hits, r.misses)
	got.HasDeltas = got.HasDeltas || out.HasDeltas
	got.Memory = out.Memory[:0]
	*out = got
	return nil
}

// runCall is the worker's side of a call.
func (s *Server) runCall(j *job, body []byte) ([]byte, error) {
	var call callJob
	if err := codec.Decode(body, call.layout); err != nil {
		return nil, err
	}
	chunk, err := object.DecodeChunk(call.chunk)
	if err != nil {
		return nil, err
	}
	if len(chunk.Transactions) != 1 || call.edition >= uint64(len(s.runtimes)) || s.runtimes[call.edition] == nil {
		return nil, codec.ErrMalformed
	}

	rt, view := s.runtimes[call.edition], &remoteView{job: j, call: &call, reads: map[string]read{}}
	m := &execution.MergeContext{IsMoved: call.isMoved}
	if call.hasSource {
		m.SourceRow = view.sourceRow
	}
	var out execution.Outcome
	if err := errors.Join(rt.RunCall(&chunk.Transactions[0], rt.Prepare(chunk.Names), view, m, &out), view.err); err != nil {
		return nil, err
	}
	view.forgetChanged(out.Effects)
	return view.message(codec.Encode(func(c *codec.Codec) { layoutOutcome(c, &out) })), nil
}

// callCosts uses the cost of a function's last call to predict whether the next call is worth sending to a
// worker. It affects only speed.
type callCosts struct {
	mu        sync.Mutex
	functions map[[32]byte]callCost // by digest
}

type callCost struct {
	steps uint64
	pause int // the number of further calls to run in the daemon
}

// maxFunctions bounds callCosts, which starts afresh when it is full.
const maxFunctions = 1 << 14

func (c *callCosts) isWorthSending(digest [32]byte, minSteps uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	last := c.functions[digest]
	return last.steps >= minSteps && last.pause == 0
}

// record notes the cost of a finished call. roundTrips is 0 if the call ran in the daemon. One round trip is
// considered worthwhile for every minSteps steps of the call. For each round trip beyond that, one later call
// of the function runs in the daemon. So a function that reads thousands of scattered rows is hardly ever
// sent to a worker, but is occasionally tried again in case its behaviour has changed.
func (c *callCosts) record(digest [32]byte, steps uint64, roundTrips int, minSteps uint64) {
	if minSteps == 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.functions == nil || len(c.functions) >= maxFunctions {
		c.functions = map[[32]byte]callCost{}
	}

	pause := c.functions[digest].pause - 1
	if roundTrips > 0 {
		pause = roundTrips - int(steps/minSteps)
	}
	c.functions[digest] = callCost{steps: steps, pause: max(pause, 0)}
}
