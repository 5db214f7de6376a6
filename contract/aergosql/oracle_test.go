package aergosql

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
	"aergo/internal/test/interpreter"
	"aergo/internal/test/must"
	"aergo/internal/test/programs"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
)

var manyPrograms = tier.Flag("programs", 2_800, "how many random programs TestBytecodeAgreesWithInterpreter runs")

// TestBytecodeAgreesWithInterpreter predicts and runs the calls of random programs on both executors. They
// must make the same requests to the ledger in the same order, and end with the same answer, steps, message
// and line. Some calls run out of steps, and in some the ledger refuses a request or fails.
func TestBytecodeAgreesWithInterpreter(t *testing.T) {
	rng, calls, answered := random.New(t), 0, 0
	var opcodes [opExit + 1]bool
	for i := range manyPrograms.For(t) {
		w := &programs.Writer{Rand: rng, Edition: 1 + min(i%3, 1), IsWild: i%4 != 0}
		source := w.Program()
		p, err := compile(Edition(w.Edition), source)
		if err != nil {
			t.Fatalf("%v\n%s", err, source)
		}

		both := newExecutorPair(p)
		both.compare(t, plainCall(p.Function("fill"), nil))
		for n := range 2 * programs.Functions {
			c := randomCall(rng, p.Function("f"+strconv.Itoa(n%programs.Functions)), w.Arguments())
			calls++
			if both.compare(t, c) {
				answered++
			}
		}
		for _, f := range p.compiled {
			for _, in := range f.code().instructions {
				opcodes[in.op] = true
			}
		}
	}

	t.Logf("%d of %d calls were answered", answered, calls)
	if answered < calls/5 {
		t.Error("too many calls are refused to test the ends of functions")
	}
	for op, isUsed := range opcodes {
		if !isUsed && opcode(op) != opFormula {
			t.Errorf("no program has opcode %d", op)
		}
	}
}

// TestBytecodeAgreesOnCorpus makes the calls of each edition's corpus on both executors.
func TestBytecodeAgreesOnCorpus(t *testing.T) {
	for edition, file := range corpora {
		corpus, err := os.ReadFile(file)
		must.Do(t, err)
		calls := 0
		for part := range strings.SplitSeq(string(corpus), "\n=== ") {
			_, part, _ = strings.Cut(part, "\n")
			requests := strings.Split(part, "\n> ")
			p, err := compile(edition, requests[0])
			if err != nil {
				continue // the corpus also has sources that do not compile
			}

			both := newExecutorPair(p)
			for _, request := range requests[1:] {
				if name, args, _, err := syntax.ParseCall(request); err == nil && p.Function(name) != nil {
					both.compare(t, plainCall(p.Function(name), args))
					calls++
				}
			}
		}
		if calls < 50 {
			t.Errorf("%s has only %d calls", file, calls)
		}
	}
}

// executorPair holds one program on both executors, each with a ledger of its own.
type executorPair struct {
	source           string
	compiled, oracle *recorder
}

func newExecutorPair(p *Program) executorPair {
	return executorPair{p.tree.Source, newRecorder(p), newRecorder(interpreter.New(p.tree, p.Describe()))}
}

// compare makes a call on both executors, and reports whether it was answered.
func (p executorPair) compare(t *testing.T, c testCall) bool {
	t.Helper()
	isAnswered := p.compiled.record(c)
	p.oracle.record(c)
	if !bytes.Equal(p.compiled.log, p.oracle.log) {
		t.Fatalf("%s%v in %d steps comes to\n%s\nand in the interpreter to\n%s\n%s",
			c.Function.Name, c.Args, c.Steps, p.compiled.log, p.oracle.log, p.source)
	}
	return isAnswered
}

// testCall is an invocation, together with the number of the request at which the ledger returns an error.
type testCall struct {
	lang.Invocation
	failsAt int // counted from 1; 0 for none
	isFatal bool
}

func plainCall(f *lang.Function, args []lang.Value) testCall {
	return testCall{Invocation: lang.Invocation{Function: f, Args: args, Steps: lang.PredictionSteps}}
}

func randomCall(rng *rand.Rand, f *lang.Function, args []lang.Value) testCall {
	c := testCall{Invocation: lang.Invocation{Function: f, Args: args, Steps: 3000, Depth: rng.IntN(2), Edition: 1 + rng.Uint64N(2)}}
	switch rng.IntN(4) {
	case 0:
		c.Steps = rng.IntN(1 + rng.IntN(400))
	case 1:
		c.failsAt, c.isFatal = 1+rng.IntN(12), rng.IntN(4) == 0
	}
	return c
}

// predictor is a program that can predict its accesses.
type predictor interface {
	lang.Program
	lang.Predictor
}

// recorder is a ledger that logs all requests.
type recorder struct {
	*programs.Ledger
	program  predictor
	call     testCall
	requests int
	log      []byte
}

func newRecorder(p predictor) *recorder { return &recorder{Ledger: programs.NewLedger(p), program: p} }

// record predicts and runs a call, and reports whether it was answered. The changes of a refused call are not
// rolled back, so later calls see them too.
func (r *recorder) record(c testCall) bool {
	r.call, r.log, r.Touched, r.Events = c, r.log[:0], nil, nil

	r.IsPredicting, r.requests = true, 0
	known, steps, err := r.program.Predict(r, c.Invocation)
	r.logResult("predicted", lang.OfBool(known), steps, err)

	r.IsPredicting, r.requests = false, 0
	answer, steps, err := r.program.Run(r, c.Invocation)
	r.logResult("ran", answer, steps, err)
	return err == nil
}

func (r *recorder) logResult(how string, answer lang.Value, steps int, err error) {
	if err != nil {
		how, answer = how+": "+err.Error(), lang.Value{}
	}
	r.logValues(how, answer, integer(steps))
	if refused := refusalOf(err); refused != nil {
		r.logValues("line and shown bytes", integer(refused.Line), integer(refused.ShownBytes))
	}
}

func integer(n int) lang.Value { return lang.OfInt(int64(n)) }

func (r *recorder) logValues(words string, values ...lang.Value) {
	r.log = append(r.log, words...)
	for _, v := range values {
		r.log = append(append(append(r.log, ", "...), v.Kind().String()...), ' ')
		if v.Kind() <= lang.Number {
			r.log = v.Number().Append(r.log)
		}
		r.log = append(r.log, v.Text()...)
	}
	r.log = append(r.log, '\n')
}

// request logs a request. It returns an error if this is the request at which the call is meant to fail.
func (r *recorder) request(words string, values ...lang.Value) error {
	r.logValues(words, values...)
	switch r.requests++; {
	case r.requests != r.call.failsAt:
		return nil
	case r.call.isFatal:
		return errors.New("the disk has failed")
	}
	return lang.Refuse("the ledger refuses")
}

// recordedRow is a row that logs which of its columns are read.
type recordedRow struct {
	lang.Row
	recorder *recorder
}

func (r recordedRow) Value(column int) (lang.Value, error) {
	if err := r.recorder.request("column", integer(column)); err != nil {
		return lang.Value{}, err
	}
	return r.Row.Value(column)
}

// unwrap logs the key of a row, and returns the inner ledger's row.
func (r *recorder) unwrap(row lang.Row) lang.Row {
	if recorded, ok := row.(recordedRow); ok {
		row = recorded.Row
	}
	first, _ := row.Value(0)
	second, _ := row.Value(1)
	r.logValues("at", first, second)
	return row
}

func (r *recorder) Table(name string) (*lang.Table, error) {
	if err := r.request("table " + name); err != nil {
		return nil, err
	}
	return r.Ledger.Table(name)
}

func (r *recorder) Row(t *lang.Table, key []lang.Value) (lang.Row, error) {
	if err := r.request("row of "+t.Name, key...); err != nil {
		return nil, err
	}
	row, err := r.Ledger.Row(t, key)
	if row == nil {
		return nil, err
	}
	return recordedRow{row, r}, err
}

func (r *recorder) Rows(t *lang.Table, s lang.Search, fn func(lang.Row) (bool, error)) error {
	for _, c := range s.Where {
		r.logValues("where", integer(c.Column), integer(int(c.Relation)), c.Value)
	}
	for _, o := range s.Order {
		r.logValues("order", integer(o.Column), lang.OfBool(o.Descending))
	}
	if err := r.request("rows of "+t.Name, s.Key...); err != nil {
		return err
	}
	return r.Ledger.Rows(t, s, func(row lang.Row) (bool, error) { return fn(recordedRow{row, r}) })
}

func (r *recorder) Insert(t *lang.Table, columns []string, values []lang.Value) error {
	if err := r.request("insert "+t.Name+" "+strings.Join(columns, " "), values...); err != nil {
		return err
	}
	return r.Ledger.Insert(t, columns, values)
}

func (r *recorder) Update(t *lang.Table, row lang.Row, columns []string, values []lang.Value) error {
	if err := r.request("update "+t.Name+" "+strings.Join(columns, " "), values...); err != nil {
		return err
	}
	return r.Ledger.Update(t, r.unwrap(row), columns, values)
}

func (r *recorder) Delete(t *lang.Table, row lang.Row) error {
	if err := r.request("delete " + t.Name); err != nil {
		return err
	}
	return r.Ledger.Delete(t, r.unwrap(row))
}

func (r *recorder) Emit(event string, args []lang.Value) error {
	return r.request("emit "+event, args...)
}

func (r *recorder) Call(contract, function string, args []lang.Value, limit int) (lang.Value, int, error) {
	r.logValues("limit", integer(limit))
	if err := r.request("call "+contract+"."+function, args...); err != nil {
		return lang.Value{}, 0, err
	}
	return r.Ledger.Call(contract, function, args, limit)
}

func (r *recorder) Block() (height, time lang.Value) {
	r.logValues("block")
	return r.Ledger.Block()
}

func (r *recorder) Member(name string) lang.Member {
	r.logValues("member " + name)
	return r.Ledger.Member(name)
}

func (r *recorder) Mark() lang.Mark {
	r.logValues("mark")
	return r.Ledger.Mark()
}

func (r *recorder) Keep(m lang.Mark) (int, error) {
	if err := r.request("keep", integer(int(m))); err != nil {
		return 0, err
	}
	return r.Ledger.Keep(m)
}

func (r *recorder) Revert(m lang.Mark) {
	r.logValues("revert", integer(int(m)))
	r.Ledger.Revert(m)
}

func (r *recorder) Reach(line, steps int) {
	r.logValues("line and steps", integer(line), integer(steps))
}
