package vm

import (
	"errors"
	"strings"

	"aergo/contract/lang"
	"aergo/internal/lists"
	"aergo/repo/state/key"
)

// StepKind is the kind of an event ([Step]) in the trace of a call.
type StepKind string

// The kinds of [Step] in the trace of a contract call.
const (
	StepCall   StepKind = "call"   // a function of a contract begins
	StepLine   StepKind = "line"   // the function reaches a source line
	StepInsert StepKind = "insert" // the function inserts a row
	StepUpdate StepKind = "update"
	StepDelete StepKind = "delete"
	StepEmit   StepKind = "emit"
	StepRead   StepKind = "read"   // the function reads a table that may be quoted
	StepUndo   StepKind = "undo"   // the function rolls back to a savepoint
	StepReturn StepKind = "return" // the function returns
	StepRefuse StepKind = "refuse" // the function is refused
)

// Step is one event in the trace of a call.
type Step struct {
	Kind     StepKind
	Depth    int // number of calling contracts
	Contract string
	Line     int    // for StepLine
	Steps    int    // steps used by the function so far; for StepLine, StepReturn and StepRefuse
	Text     string // for display: the call, row, event, result or refusal

	Read *GuardedRead `json:",omitempty"` // for StepRead
}

// GuardedRead is a lookup or a search in a table that may hold quotes, the proven copies of another ledger's
// rows.
type GuardedRead struct {
	Table string
	// From is the encoded key of a row. For a search, To is set too, and [From, To) is the range of keys.
	From, To  []byte
	IsRefused bool // the quote is missing or unusable
}

// tracer passes the steps of a call to a callback. A nil tracer does nothing.
type tracer struct{ onStep func(Step) }

func (t *tracer) emit(s *callStack, step Step) {
	step.Depth, step.Contract = len(s.frames)-1, s.top().Name
	t.onStep(step)
}

func (t *tracer) traceCall(s *callStack, f *lang.Function, args []lang.Value) {
	if t != nil {
		t.emit(s, Step{Kind: StepCall, Text: formatCall(f.Name, args)})
	}
}

func (t *tracer) traceLine(s *callStack, line, steps int) {
	if t != nil {
		t.emit(s, Step{Kind: StepLine, Line: line, Steps: steps})
	}
}

func (t *tracer) traceChange(s *callStack, of *openTable, r *stagedRow, now []byte) {
	if t == nil {
		return
	}

	step := Step{Kind: StepUpdate, Text: of.Name}
	switch {
	case now == nil:
		step.Kind = StepDelete
	case !r.exists:
		step.Kind = StepInsert
	}
	components, _ := key.Decode(r.tuple) // the key is valid, since the call encoded or read it
	for _, c := range components {
		step.Text += "/" + c.String()
	}
	t.emit(s, step)
}

func (t *tracer) traceRead(s *callStack, r GuardedRead, err error) {
	if t != nil {
		r.IsRefused = err != nil
		t.emit(s, Step{Kind: StepRead, Read: &r})
	}
}

func (t *tracer) traceEvent(s *callStack, event string, args []lang.Value) {
	if t != nil {
		t.emit(s, Step{Kind: StepEmit, Text: formatCall(event, args)})
	}
}

func (t *tracer) traceRevert(s *callStack) {
	if t != nil {
		t.emit(s, Step{Kind: StepUndo})
	}
}

func (t *tracer) traceReturn(s *callStack, answer lang.Value, steps int, err error) {
	if t == nil {
		return
	}

	if err == nil {
		t.emit(s, Step{Kind: StepReturn, Steps: steps, Text: answer.String()})
	} else if refused, ok := errors.AsType[*lang.Refusal](err); ok {
		t.emit(s, Step{Kind: StepRefuse, Steps: steps, Text: refused.Words})
	}
}

// formatCall formats a function call or an event with its arguments, in the syntax of a program.
func formatCall(name string, args []lang.Value) string {
	return name + "(" + strings.Join(lists.Map(args, lang.Value.String), ", ") + ")"
}
