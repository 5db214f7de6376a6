package ipc

import (
	"errors"
	"time"

	"aergo/internal/problem"
)

// Failures to execute. None is ever a verdict.
var (
	ErrMissing = problem.New("evm.no-program", "a call needs the Ethereum virtual machine, but the program "+Program+" is not installed")
	ErrVersion = problem.New("evm.other-version",
		"a call needs the Ethereum virtual machine, but the program "+Program+" has a different version than aergo")
	ErrEnded = problem.New("evm.ended", "the program "+Program+" (the Ethereum virtual machine) failed")
)

// Machine is a process that runs jobs. One goroutine uses it at a time.
type Machine struct {
	conn
	process
	jobs   int       // that are under way
	broken error     // why the line cannot be used any more
	rests  time.Time // since when, while it is idle
}

// Run runs a job. The host's Call may run another one. The error is the host's, or wraps ErrEnded.
func (m *Machine) Run(job *Job, h Host) (*Result, error) {
	m.jobs++
	result, err := m.exchange(job, h)
	m.jobs-- // which a panic leaves out, so that the pool does not keep a machine that waits for an answer

	if m.broken != nil {
		return nil, m.failure()
	}
	return result, err
}

func (m *Machine) exchange(job *Job, h Host) (*Result, error) {
	m.watchdog.arm(job)
	defer m.watchdog.disarm()

	m.broken = m.send(kindJob, job)
	for m.broken == nil {
		var f frame
		if f, m.broken = m.receive(); m.broken != nil {
			break
		}
		if f.kind == kindResult {
			result := &Result{}
			m.broken = f.read(result)
			return result, nil
		}

		m.watchdog.disarm()
		fields, err := answerRequest(f, h)
		m.watchdog.arm(job)
		switch {
		case m.broken != nil: // in an inner job
		case errors.Is(err, errGarbled):
			m.broken = err
		case err != nil:
			m.broken = m.send(kindAbort)
			return nil, err
		default:
			m.broken = m.send(kindAnswer, fields...)
		}
	}
	return nil, m.broken
}

// answerRequest puts the machine's question to the host.
func answerRequest(f frame, h Host) ([]any, error) {
	var address Address
	var word Word
	switch f.kind {
	case kindAdmit:
		var m Admission
		var both [2]Account
		err := f.read(&m)
		if err == nil {
			both, err = h.Admit(&m)
		}
		return []any{&both[0], &both[1]}, err
	case kindAccount:
		return reply(f.read(&address), func() (Account, error) { return h.Account(address) })
	case kindCode:
		return reply(f.read(&word), func() ([]byte, error) { return h.Code(word) })
	case kindSlot:
		return reply(f.read(&address, &word), func() (Word, error) { return h.Slot(address, word) })
	case kindCall:
		var c Outcall
		return reply(f.read(&c), func() (CallResult, error) { return h.Call(&c) })
	case kindUndo:
		return nil, h.Undo()
	}
	return nil, errGarbled
}

// reply returns the answer to a question, unless reading that has failed.
func reply[T any](err error, ask func() (T, error)) ([]any, error) {
	if err != nil {
		return nil, err
	}
	v, err := ask()
	return []any{&v}, err
}
