package vm

import (
	"errors"
	"strings"

	"aergo/contract/lang"
	"aergo/repo/state/key"
)

// StepKind says what happens in a Step.
type StepKind string

// The kinds of step.
const (
	StepCall   StepKind = "call"   // a function of a contract begins
	StepLine   StepKind = "line"   // it reaches a line of its source
	StepInsert StepKind = "insert" // a row
	StepUpdate StepKind = "update"
	StepDelete StepKind = "delete"
	StepEmit   StepKind = "emit"
	StepRead   StepKind = "read"   // it reads a table that may be quoted
	StepUndo   StepKind = "undo"   // it has caught a refusal, and what led to that is undone
	StepReturn StepKind = "return" // it ends, with an answer
	StepRefuse StepKind = "refuse" // it ends, refused
)

// Step is one thing that a call does.
type Step struct {
	Kind     StepKind
	Depth    int // how many contracts wait
	Contract string
	Line     int    // of StepLine
	Steps    int    // that the contract's function has taken so far; of StepLine, StepReturn and StepRefuse
	Text     string // for people: the function, row or event with its values, the answer, or the words

	Read *GuardedRead `json:",omitempty"` // of StepRead
}

// GuardedRead is a lookup or a search in a table that may be quoted.
type GuardedRead struct {
	Table string
	// From is the encoded key of a row. A search has To, and finds only keys from From on and below To.
	From, To  []byte
	IsRefused bool // its quote is missing or unusable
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
	components, _ := key.Decode(r.tuple) // which the call has encoded or read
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

	var refused *lang.Refusal
	switch {
	case err == nil:
		t.emit(s, Step{Kind: StepReturn, Steps: steps, Text: answer.String()})
	case errors.As(err, &refused):
		t.emit(s, Step{Kind: StepRefuse, Steps: steps, Text: refused.Words})
	}
}

// formatCall returns a function or an event with its values, as a program writes it.
func formatCall(name string, args []lang.Value) string {
	texts := make([]string, len(args))
	for i, v := range args {
		texts[i] = v.String()
	}
	return name + "(" + strings.Join(texts, ", ") + ")"
}
