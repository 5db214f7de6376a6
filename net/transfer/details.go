package transfer

import (
	"errors"
	"slices"
	"time"

	"aergo/internal/problem"
	"aergo/ops/mempool"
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

func (d *Details) fields(c *coder) {
	c.begin(numberDetails, 4)
	c.List(&d.Subkinds, maxSubkinds, func(id *string) { c.Text(id, maxCodeBytes) })
	millis := uint64(d.RetryAfter.Milliseconds())
	c.UintMax(&millis, uint64(maxRetryAfter.Milliseconds()))
	if c.IsDecoding() {
		d.RetryAfter = time.Duration(millis) * time.Millisecond
	}
	c.sentence(&d.BusyReason)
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
