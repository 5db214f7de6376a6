package gateway

import (
	"context"
	"io"
	"net/http"

	"aergo/repo"
	"aergo/repo/gather"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/shape"
)

// LineGatherer is a LineSubmitter that signs the lines of several requests at once.
type LineGatherer interface {
	// GatherLines queues lines that stand for themselves. Access has allowed Propose.
	GatherLines(ctx context.Context, who object.Identity, repository string, branch ref.Name, in io.Reader) (*gather.Ticket, error)
}

// submitEach signs operations together with the caller's other ones, and answers for each line.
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
		err = &requestError{
			http.StatusServiceUnavailable, "timeout", "the changes were accepted, but are not committed yet",
			"do not send them again: the history will show them",
		}
	}
	return answer{contentType: jsonType, body: encode(shape.OfLines(out)), transient: true}, err
}
