// Package pipe reaches object stores through a program of its own, aergo-s3.
//
// What speaks the protocol of object stores is large, and costs each start of a program that has it some
// milliseconds. Most commands never need it. So it is apart, as git has programs of its own for what it fetches by HTTP, and
// starts with the first request. Client is bucket.Objects at this end of the pipe, Serve answers at the other.
//
// A message is a line of JSON, and behind it as many bytes as the line says. Requests are answered in any order. The
// program inherits the environment, where the keys are: no message has them. It ends when its input does.
//
// Large objects take another way: the program signs the request for one, and Client sends it to the store itself (direct.go).
package pipe

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"

	"aergo/repo/store/bucket"
)

// Program is the name of the program that answers.
const Program = "aergo-s3"

// maxBytes bounds what follows a line.
const maxBytes = 1 << 30

// What a request asks for.
const (
	verbOpen    = "open" // the first one: Name is the address
	verbLoad    = "load"
	verbRange   = "range"
	verbCreate  = "create"
	verbReplace = "replace"
	verbList    = "list"
	verbDelete  = "delete"
	verbSign    = "sign"
)

type request struct {
	ID    uint64 `json:"id"`
	Verb  string `json:"verb"`
	Name  string `json:"name,omitempty"`
	Tag   string `json:"tag,omitempty"`
	At    int64  `json:"at,omitempty"`
	Size  int64  `json:"size,omitempty"`
	Bytes int    `json:"bytes,omitempty"` // that follow

	Method  string      `json:"method,omitempty"` // of a request to sign
	Headers http.Header `json:"headers,omitempty"`
}

type answer struct {
	ID    uint64       `json:"id"`
	Tag   string       `json:"tag,omitempty"`
	Names []string     `json:"names,omitempty"`
	Error string       `json:"error,omitempty"`
	Kind  string       `json:"kind,omitempty"` // of the error
	Usage bucket.Usage `json:"usage"`
	Bytes int          `json:"bytes,omitempty"` // that follow

	URL     string      `json:"url,omitempty"` // of a signed request
	Headers http.Header `json:"headers,omitempty"`
}

// kinds are the errors that mean something to the other side.
func kinds() map[string]error {
	return map[string]error{
		"absent": bucket.ErrAbsent, "raced": bucket.ErrRaced, "unchanged": bucket.ErrUnchanged, "refused": bucket.ErrRefused, "silent": bucket.ErrSilent,
		"address": bucket.ErrAddress, "busy": bucket.ErrBusy,
	}
}

// failure is an error of the other side.
type failure struct {
	text string
	kind error // nil for none of kinds
}

func (f *failure) Error() string { return f.text }
func (f *failure) Unwrap() error { return f.kind }

// tell puts an error into an answer.
func (a *answer) tell(err error) {
	if err == nil {
		return
	}
	a.Error = err.Error()
	for kind, sentinel := range kinds() {
		if errors.Is(err, sentinel) {
			a.Kind = kind
		}
	}
}

// err returns what tell was given.
func (a *answer) err() error {
	if a.Error == "" {
		return nil
	}
	return &failure{a.Error, kinds()[a.Kind]}
}

// writer writes messages, each in one piece.
type writer struct {
	mu  sync.Mutex
	out *bufio.Writer
}

func (w *writer) write(head any, data []byte) error {
	line, err := json.Marshal(head)
	if err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, piece := range [][]byte{line, []byte("\n"), data} {
		if _, err := w.out.Write(piece); err != nil {
			return err
		}
	}
	return w.out.Flush()
}

// read reads the next message. bytes returns how many bytes follow the line.
func read(in *bufio.Reader, head any, bytes func() int) ([]byte, error) {
	line, err := in.ReadBytes('\n')
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(line, head); err != nil {
		return nil, err
	}
	n := bytes()
	if n < 0 || n > maxBytes {
		return nil, fmt.Errorf("message of %d bytes", n)
	}
	data := make([]byte, n)
	_, err = io.ReadFull(in, data)
	return data, err
}
