package ipc

import (
	"errors"
	"time"

	"aergo/internal/problem"
)

// Errors that prevent a call from executing. They never become a transaction's verdict.
var (
	ErrMissing = problem.New("evm.no-program", "a call needs the Ethereum virtual machine, but the program "+Program+" is not installed")
	ErrVersion = problem.New("evm.other-version",
		"a call needs the Ethereum virtual machine, but the program "+Program+" has a different version than aergo")
	ErrEnded = problem.New("evm.ended", "the program "+Program+" (the Ethereum virtual machine) failed")
)

// Machine is a child process that runs Ethereum messages ([Job]) in an EVM. One goroutine uses it at a time.
type Machine struct {
	conn
	process
	jobs      int       // number of jobs in progress
	broken    error     // the error that has made the connection unusable
	idleSince time.Time // when the machine last became idle
}

// Run executes job, an Ethereum transaction or call. The method Call of h may execute another job while this
// one is running. The error comes from h, or wraps ErrEnded.
func (m *Machine) Run(job *Job, h Host) (*Result, error) {
	m.jobs++
	result, err := m.exchange(job, h)
	m.jobs-- // not deferred, so that after a panic the pool discards the machine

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
		f, m.broken = m.receive()
		if m.broken != nil {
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
		case m.broken != nil: // the connection broke during an inner job
		case errors.Is(err, errMalformed):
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

// answerRequest passes the machine's request to the host, and returns the fields of the answer.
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
	return nil, errMalformed
}

// reply calls ask, and returns its result as the only field of the answer to a request. err is the error from
// decoding the request; if it is not nil, reply returns it without calling ask.
func reply[T any](err error, ask func() (T, error)) ([]any, error) {
	if err != nil {
		return nil, err
	}
	v, err := ask()
	return []any{&v}, err
}
