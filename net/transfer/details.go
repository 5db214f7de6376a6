package transfer

import (
	"errors"
	"slices"
	"time"

	"aergo/internal/problem"
	"aergo/ops/mempool"
	"aergo/repo/object"
)

const (
	maxSubkinds   = 16
	maxRetryAfter = time.Hour // the longest wait that another machine can ask for
)

// Details is the message that tells a program what a refusal's text tells people.
type Details struct {
	Subkinds   []string      // the IDs of the error's subkinds; see problem.NewSubkind
	RetryAfter time.Duration // the wait that a busy network asks for, or 0
	BusyReason string        // why the network is busy
}

// detailsOf returns the details of a local error.
func detailsOf(err error) *Details {
	d := &Details{Subkinds: problem.SubkindsOf(err)}
	if busy, ok := errors.AsType[*mempool.BusyError](err); ok {
		d.RetryAfter, d.BusyReason = min(max(busy.RetryAfter, 0), maxRetryAfter), busy.Reason
	}
	return d
}

// hasSubkind reports whether d names the subkind target.
func (d *Details) hasSubkind(target error) bool {
	return slices.ContainsFunc(d.Subkinds, func(id string) bool { return errors.Is(problem.Subkind(id), target) })
}

func (d *Details) size() int { return 4 }
func (d *Details) append(b []byte) []byte {
	b = object.AppendList(appendHead(b, d, numberDetails), d.Subkinds, object.AppendText)
	b = object.AppendUint(b, uint64(d.RetryAfter.Milliseconds()))
	return object.AppendText(b, clip(d.BusyReason))
}

func (d *Details) read(r *object.Reader) {
	for range r.Array(maxSubkinds) {
		d.Subkinds = append(d.Subkinds, r.Text(maxCodeBytes))
	}
	d.RetryAfter = time.Duration(r.UintMax(uint64(maxRetryAfter.Milliseconds()))) * time.Millisecond
	d.BusyReason = r.Text(maxTextBytes)
}

// refusalIn returns the refusal that m is or carries, or nil if m reports no failure.
func refusalIn(m message) *refusal {
	var found *refusal
	switch m := m.(type) {
	case *refusal:
		found = m
	case *mergeReply:
		found = &m.Failed
	case *submitReply:
		found = &m.Failed
	case *bringReply:
		found = &m.Failed
	case *createReply:
		found = &m.Failed
	case *manageReply:
		found = &m.Failed
	}
	if found == nil || found.Code == "" {
		return nil
	}
	return found
}
