package ipc

import (
	"errors"
	"io"
)

// errAborted ends the EVM's execution of a [Job] when the [Host], which answers the EVM's requests for state,
// has failed or has refused the execution.
var errAborted = errors.New("the host has ended the job")

// Serve implements the machine's end of the protocol: it passes each job from in to run, until in is closed.
// run must return the errors of its Host. If a contract that is called through Host.Call calls back, run is
// called reentrantly.
func Serve(in io.Reader, out io.Writer, run func(*Job, Host) (*Result, error)) error {
	if _, err := io.WriteString(out, greeting); err != nil {
		return err
	}

	h := &remoteHost{conn: newConn(in, out), run: run}
	_, err := h.await()
	switch {
	case err == nil:
		return errMalformed
	case errors.Is(err, io.EOF):
		return nil
	}
	return err
}

// remoteHost implements Host by sending requests over the connection.
type remoteHost struct {
	conn
	run func(*Job, Host) (*Result, error)
}

// await runs each EVM execution ([Job]) that the host requests, until a frame of another kind arrives. It
// returns that frame.
func (h *remoteHost) await() (frame, error) {
	for {
		f, err := h.receive()
		if err != nil || f.kind != kindJob {
			return f, err
		}

		var job Job
		if err := f.read(&job); err != nil {
			return f, err
		}
		result, err := h.run(&job, h)
		if err == nil {
			err = h.send(kindResult, result)
		}
		if err != nil && !errors.Is(err, errAborted) {
			return f, err
		}
	}
}

// ask sends a request, and decodes the reply into answer.
func (h *remoteHost) ask(k frameKind, question []any, answer ...any) error {
	if err := h.send(k, question...); err != nil {
		return err
	}

	f, err := h.await()
	switch {
	case err != nil:
		return err
	case f.kind == kindAbort:
		return errAborted
	}
	return f.read(answer...)
}

func (h *remoteHost) Admit(m *Admission) (both [2]Account, err error) {
	err = h.ask(kindAdmit, []any{m}, &both[0], &both[1])
	return both, err
}

func (h *remoteHost) Account(a Address) (account Account, err error) {
	err = h.ask(kindAccount, []any{&a}, &account)
	return account, err
}

func (h *remoteHost) Code(hash Word) (code []byte, err error) {
	err = h.ask(kindCode, []any{&hash}, &code)
	return code, err
}

func (h *remoteHost) Slot(a Address, key Word) (value Word, err error) {
	err = h.ask(kindSlot, []any{&a, &key}, &value)
	return value, err
}

func (h *remoteHost) Call(c *Outcall) (r CallResult, err error) {
	err = h.ask(kindCall, []any{c}, &r)
	return r, err
}

func (h *remoteHost) Undo() error { return h.ask(kindUndo, nil) }
