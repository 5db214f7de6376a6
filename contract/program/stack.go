package program

import (
	"slices"

	"aergo/contract"
	"aergo/contract/engine"
)

// maxDepth bounds how many contracts wait for each other, whatever their languages allow.
const maxDepth = 16

// CallsOpen is part of the words about a closed contract that calls an open one.
const CallsOpen = "is closed, and calls only closed contracts"

// stack is the contracts of a call that run, the outermost first. It decides who may call whom, for a call
// that runs as for one that is foreseen.
type stack struct {
	rt       *Runtime
	reader   contract.Reader
	frames   []frame
	signedAt engine.Value
}

type frame struct {
	*Contract
	caller engine.Value
	guard  string // the closed contract for whose sake all that this one calls has to be closed; empty for none
}

func (s *stack) top() *frame { return &s.frames[len(s.frames)-1] }

// begin puts the contract that a transaction calls on the stack.
func (s *stack) begin(c *Contract, caller string, call *Call) {
	s.frames = append(s.frames, frame{Contract: c, caller: engine.OfText(caller)})
	s.signedAt = engine.OfInt(int64(call.TimeMillis))
}

// enter puts a contract on the stack that the topmost one calls, and returns the function, or refuses.
func (s *stack) enter(caller engine.Value, contractName, name string) (*engine.Function, error) {
	isOwn := s.top().builtin != nil && caller.Text() == "contract:"+contractName // a built-in one calls it back
	c, f, err := s.rt.functionFor(s.reader, contractName, name, isOwn)
	if err != nil {
		return nil, err
	}

	isRunning := slices.ContainsFunc(s.frames, func(f frame) bool { return f.Name == c.Name })
	switch {
	case len(s.frames) == maxDepth:
		return nil, engine.Refuse("contracts call each other more than %d deep", maxDepth)
	case f.Upgrade:
		return nil, engine.Refuse("%s.%s is an upgrade, which no contract calls", c.Name, f.Name)
	case c.builtin != nil && c.builtin.MayDefine(f):
		return nil, engine.Refuse("%s.%s makes tables, so that no contract calls it", c.Name, f.Name)
	case isRunning && !c.isFirst() && !f.Reentrant:
		return nil, engine.Refuse("contract %s is running already, and %s is not REENTRANT", c.Name, f.Name)
	}
	if err := c.isReady(f); err != nil {
		return nil, err
	}
	guard, err := s.guard(c)
	if err != nil {
		return nil, err
	}

	s.frames = append(s.frames, frame{Contract: c, caller: caller, guard: guard})
	return f, nil
}

// guard refuses a call from a closed contract to an open one: through it, any writer could change what
// arrives in closed tables. It returns the name of that closed one.
func (s *stack) guard(called *Contract) (string, error) {
	from := s.top()
	guard := from.guard
	if guard == "" && !from.isFirst() && from.builtin == nil { // which calls for others, as a transaction does
		closed, err := s.rt.IsClosed(s.reader, from.Contract)
		if err != nil || !closed {
			return "", err
		}
		guard = from.Name
	}
	if guard == "" {
		return "", nil
	}

	closed, err := s.rt.IsClosed(s.reader, called)
	if err == nil && !closed {
		err = engine.Refuse("contract %s %s: %s is open", guard, CallsOpen, called.Name)
	}
	return guard, err
}

// leave takes the topmost contract off.
func (s *stack) leave() { s.frames = s.frames[:len(s.frames)-1] }

// invocation returns how the topmost contract is to run a function.
func (s *stack) invocation(f *engine.Function, args []engine.Value, steps int) engine.Invocation {
	return engine.Invocation{Function: f, Args: args, Steps: steps, Depth: len(s.frames) - 1, Edition: s.rt.Edition()}
}

// Self implements engine.Ledger. No identity has such a name.
func (s *stack) Self() engine.Value { return engine.OfText("contract:" + s.top().Name) }

// Caller implements engine.Ledger.
func (s *stack) Caller() (engine.Value, error) { return s.top().caller, nil }

// SignedAt implements engine.Ledger.
func (s *stack) SignedAt() engine.Value { return s.signedAt }
