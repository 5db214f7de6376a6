package replica

import (
	"context"
	"errors"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo"
	"aergo/repo/object"
)

// blockingSource is a source that blocks until the end of the test, even if its context is cancelled.
type blockingSource struct {
	repo.Source
	end chan struct{}
}

var errOver = errors.New("the test is over")

func (s blockingSource) Get(context.Context, object.Hash) ([]byte, error) {
	<-s.end
	return nil, errOver
}

// Gather implements exchange.Gatherer.
func (s blockingSource) Gather(context.Context, repo.Walk) error {
	<-s.end
	return errOver
}

// TestProducerFallsSilent has a producer send the objects of its block to one other node only. The rest
// get them from that node without waiting for the producer.
func TestProducerFallsSilent(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.startAll()
		end := make(chan struct{})
		t.Cleanup(func() { close(end) })
		silent := w.member("d3")
		silent.lies.setLie(nil, func(to string, from repo.Source) repo.Source {
			if to == "d0" {
				return from
			}
			return blockingSource{from, end}
		})
		must.Do(t, silent.node.Do(t.Context(), silent.repo, func(r *repo.Repo) error {
			_, err := r.CreateTag(t.Context(), "v1", "master", "")
			return err
		}))
		for _, name := range w.names {
			must.Become(t, "the tag at "+name, func() bool {
				tags, err := w.member(name).repo.Tags(t.Context())
				must.Do(t, err)
				return len(tags) == 1
			})
		}
	})
}
