package gateway

import (
	"context"
	"io"

	"aergo/repo"
	"aergo/repo/gather"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/shape"
)

// LineGatherer is a LineSubmitter that combines the operations of several requests, given as JSON lines, and
// signs them as one batch.
type LineGatherer interface {
	// GatherLines queues operations, given as JSON lines, that are independent of each other. The gateway has
	// already checked with [Access] that the caller may perform the action Propose.
	GatherLines(ctx context.Context, who object.Identity, repository string, branch ref.Name, in io.Reader) (*gather.Ticket, error)
}

// submitEach submits the request's operations, batched with the same caller's other requests, and responds
// with a result for each line.
func (v *visit) submitEach(name ref.Name, until repo.Until) (answer, error) {
	gatherer, ok := v.g.opts.Lines.(LineGatherer)
	if !ok {
		return answer{}, v.errNotAllowed("have this server sign changes")
	}
	ticket, err := gatherer.GatherLines(v.ctx, v.who, v.name, name, v.req.Body)
	if err != nil {
		return answer{}, err
	}

	out, err := ticket.Wait(v.ctx, until)
	if err != nil && len(out) > 0 {
		err = errOnlyAccepted()
	}
	return answer{contentType: jsonType, body: encode(shape.OfLines(out)), transient: true}, err
}
