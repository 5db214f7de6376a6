package transfer

import (
	"context"
	"errors"
	"net"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

type boundStream struct {
	Stream
	server string
}

func (s boundStream) Binding() (object.Hash, error) { return object.Sum([]byte(s.server)), nil }

type nodeOfAda struct{ Repository }

func (nodeOfAda) NodeSigner(context.Context) (key.Private, error) { return repotest.Key("ada"), nil }

// addressedSource is a source that records the recipient passed to its method For.
type addressedSource struct {
	noObjects
	recipient key.Public
}

func (*addressedSource) HasFiles() bool { return true }

func (s *addressedSource) For(recipient key.Public) repo.Source {
	s.recipient = recipient
	return s
}

// A server's proof of identity is bound to its stream. A server that relays the conversation to Ada's node
// can therefore not pass as that node.
func TestAServerProvesWhoseNodeItIs(t *testing.T) {
	w := newWorld(t)
	w.init("up", "ada")
	w.wrapRepository("up", func(r Repository) Repository { return nodeOfAda{r} })

	for dialed, want := range map[string]error{"ada's": nil, "mallory's": ErrProtocol} {
		c, err := Open(t.Context(), func(ctx context.Context) (Stream, error) {
			near, far := net.Pipe()
			w.serving.Go(func() { _ = w.server.Serve(ctx, boundStream{far, "ada's"}, "bob") })
			return boundStream{near, dialed}, nil
		}, "up", ClientOptions{Spool: faultfs.New(), Attempts: -1})
		must.Do(t, err)

		source := &addressedSource{}
		_, err = c.sourceFor(c.w, source)
		if isAda := source.recipient == repotest.Key("ada").Public(); !errors.Is(err, want) || isAda != (want == nil) {
			t.Errorf("at %s node the source serves %s: %v", dialed, source.recipient.Short(), err)
		}
		must.Do(t, c.Close())
	}
}
