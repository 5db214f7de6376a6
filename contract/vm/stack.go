package vm

import (
	"slices"

	"aergo/contract/lang"
	"aergo/table/execution"
)

// maxDepth bounds how many contracts wait for each other, whatever their languages allow.
const maxDepth = 16

// CallsOpen is part of the words about a closed contract that calls an open one.
const CallsOpen = "is closed, and calls only closed contracts"

// callStack is the contracts of a call that run, the outermost first. It decides who may call whom, both when
// a call runs and when it is predicted.
type callStack struct {
	rt       *Runtime
	reader   execution.Reader
	frames   []frame
	signedAt lang.Value
}

type frame struct {
	*Contract
	caller lang.Value
	guard  string // the closed contract for whose sake all that this one calls has to be closed; empty for none
}

func (s *callStack) top() *frame { return &s.frames[len(s.frames)-1] }

// begin puts the contract that a transaction calls on the stack.
func (s *callStack) begin(c *Contract, caller string, call *Call) {
	s.frames = append(s.frames, frame{Contract: c, caller: lang.OfText(caller)})
	s.signedAt = lang.OfInt(int64(call.TimeMillis))
}

// enter puts a contract on the stack that the topmost one calls, and returns the function, or refuses.
func (s *callStack) enter(caller lang.Value, contractName, name string) (*lang.Function, error) {
	isOwn := s.top().builtin != nil && caller.Text() == "contract:"+contractName // a built-in one calls it back
	c, f, err := s.rt.findFunctionFor(s.reader, contractName, name, isOwn)
	if err != nil {
		return nil, err
	}

	isRunning := slices.ContainsFunc(s.frames, func(f frame) bool { return f.Name == c.Name })
	switch {
	case len(s.frames) == maxDepth:
		return nil, lang.Refuse("contracts call each other more than %d deep", maxDepth)
	case f.Upgrade:
		return nil, lang.Refuse("%s.%s is an upgrade, which no contract calls", c.Name, f.Name)
	case c.builtin != nil && c.builtin.MayDefine(f):
		return nil, lang.Refuse("%s.%s makes tables, so that no contract calls it", c.Name, f.Name)
	case isRunning && !c.isFirstLanguage() && !f.Reentrant:
		return nil, lang.Refuse("contract %s is running already, and %s is not REENTRANT", c.Name, f.Name)
	}
	if err := c.checkUpgradeOrder(f); err != nil {
		return nil, err
	}
	guard, err := s.checkClosedCaller(c)
	if err != nil {
		return nil, err
	}

	s.frames = append(s.frames, frame{Contract: c, caller: caller, guard: guard})
	return f, nil
}

// checkClosedCaller refuses a call from a closed contract to an open one: through it, any writer could change
// what arrives in closed tables. It returns the name of that closed one.
func (s *callStack) checkClosedCaller(called *Contract) (string, error) {
	from := s.top()
	guard := from.guard
	if guard == "" && !from.isFirstLanguage() && from.builtin == nil { // which calls for others, as a transaction does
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
		err = lang.Refuse("contract %s %s: %s is open", guard, CallsOpen, called.Name)
	}
	return guard, err
}

// leave takes the topmost contract off.
func (s *callStack) leave() { s.frames = s.frames[:len(s.frames)-1] }

// invocation returns how the topmost contract is to run a function.
func (s *callStack) invocation(f *lang.Function, args []lang.Value, steps int) lang.Invocation {
	return lang.Invocation{Function: f, Args: args, Steps: steps, Depth: len(s.frames) - 1, Edition: s.rt.Edition()}
}

// Self implements lang.Ledger. No identity has such a name.
func (s *callStack) Self() lang.Value { return lang.OfText("contract:" + s.top().Name) }

// Caller implements lang.Ledger.
func (s *callStack) Caller() (lang.Value, error) { return s.top().caller, nil }

// SignedAt implements lang.Ledger.
func (s *callStack) SignedAt() lang.Value { return s.signedAt }
