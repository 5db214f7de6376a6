package lightclient

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"

	"aergo/repo/object"
)

// Request is a checkpoint with the proof that its log extends an earlier log. It is encoded as the
// add-checkpoint request of c2sp.org/tlog-witness.
type Request struct {
	Size       uint64        // size of the earlier log; 0 for none
	Path       []object.Hash // consistency proof of RFC 6962, section 2.1.2
	Checkpoint []byte        // signed note
}

const requestPrefix = "old "

// Encode returns the encoding of the request. If there is no earlier log for the checkpoint's log to extend,
// it returns only the checkpoint.
func (q *Request) Encode() []byte {
	if q.Size == 0 {
		return q.Checkpoint
	}
	return q.ForWitness()
}

// ForWitness encodes the request for a witness. Unlike Encode, it writes the "old" line even if there is no
// earlier log.
func (q *Request) ForWitness() []byte {
	b := fmt.Appendf(nil, "%s%d\n", requestPrefix, q.Size)
	for _, h := range q.Path {
		b = append(base64.StdEncoding.AppendEncode(b, h[:]), '\n')
	}
	return append(append(b, '\n'), q.Checkpoint...)
}

// DecodeRequest decodes a request or a bare checkpoint. It does not parse the checkpoint, and the result
// retains data. The error wraps object.ErrMalformed.
func DecodeRequest(data []byte) (*Request, error) {
	rest, proved := bytes.CutPrefix(data, []byte(requestPrefix))
	if !proved {
		return &Request{Checkpoint: data}, nil
	}
	malformed := func(what string) (*Request, error) {
		return nil, fmt.Errorf("checkpoint: %w: %s", object.ErrMalformed, what)
	}
	head, note, found := bytes.Cut(rest, []byte("\n\n"))
	lines := strings.Split(string(head), "\n")
	size, err := strconv.ParseUint(lines[0], 10, 63)
	if !found || err != nil || size == 0 && len(lines) > 1 || strconv.FormatUint(size, 10) != lines[0] || len(lines) > 1+maxPath {
		return malformed("the consistency proof before it is invalid")
	}
	q := &Request{Size: size, Checkpoint: note}
	for _, line := range lines[1:] {
		h, err := base64.StdEncoding.Strict().DecodeString(line)
		if err != nil || len(h) != object.HashSize {
			return malformed("a line of the consistency proof before it is not a hash")
		}
		q.Path = append(q.Path, object.Hash(h))
	}
	return q, nil
}

// After compares two heads of the log of final history, as [Compare] does: the argument now, which the
// request's checkpoint states, and the earlier head old.
func (q *Request) After(old, now LogHead) error {
	var c Consistency
	if q.Size == old.Size {
		c = Consistency{Then: old, Path: q.Path}
	}
	return Compare(old, now, c)
}
