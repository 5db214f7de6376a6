package relayer

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"aergo/bridge/links"
	"aergo/bridge/relay"
	"aergo/internal/lists"
	"aergo/internal/wake"
	"aergo/net/monitor"
	"aergo/repo"
)

// healthCheckInterval is how often the links of a repository are diagnosed while no task reports a change.
const healthCheckInterval = 15 * time.Second

// linkHealth is the last diagnosis of a link.
type linkHealth struct {
	links.Status
	name   string
	height uint64 // height of the newest block followed
}

// healthCache caches the diagnoses for the metrics, so that a scrape never waits for another ledger.
type healthCache struct {
	mu           sync.Mutex
	byRepository map[string][]linkHealth
}

func (b *healthCache) set(repository string, all []linkHealth) {
	b.mu.Lock()
	defer b.mu.Unlock()
	lists.Put(&b.byRepository, repository, all)
}

// watchHealth diagnoses the links of a repository from time to time, and whenever a task of loop, which
// maintains these links, gets stuck or recovers.
func (s *Service) watchHealth(repository string, loop *links.Loop) {
	due, log := make(chan struct{}, 1), loop.OnResult
	loop.OnResult = func(name string, err error) {
		log(name, err)
		wake.Ring(due)
	}

	s.host.Go(func(ctx context.Context) {
		for ctx.Err() == nil {
			s.health.set(repository, s.diagnose(ctx, repository, loop))
			wake.Await(ctx, due, healthCheckInterval)
		}
	})
}

// diagnose returns the health of a repository's links. It returns nil if the repository cannot be read; the
// links.Loop logs that error.
func (s *Service) diagnose(ctx context.Context, repository string, loop *links.Loop) (found []linkHealth) {
	c := loop.Client()
	defer func() { _ = c.Close() }() // read-only, so errors do not matter

	_ = loop.Use(ctx, c, func() error {
		all, err := c.Links(ctx)
		why, fix := s.checkOwnAccess(ctx, repository, c)
		for _, l := range all {
			h := linkHealth{relay.Diagnose(ctx, c, l), l.Name, l.Height}
			if why != "" && (h.Condition == links.Current || h.Condition == links.Behind) {
				h.Why, h.Fix = why, fix
			}
			found = append(found, h)
		}
		return err
	})
	return found
}

// checkOwnAccess returns a description and a remedy if the daemon may not write to a repository, and empty
// strings otherwise.
func (s *Service) checkOwnAccess(ctx context.Context, repository string, c *links.Client) (why, fix string) {
	own, err := s.host.Owner(ctx)
	if err != nil {
		return "", ""
	}
	_ = s.host.Use(ctx, repository, func(r *repo.Repo) error {
		status, err := c.API.Status(ctx)
		if err != nil || r.MayPush(ctx, own.Key, string(status.Branch)) == nil {
			return err
		}
		why = fmt.Sprintf("the daemon signs as %s, who may not write to %s", own.Name, status.Branch)
		fix = fmt.Sprintf("run aergo directory add %s --key %x --grant write", own.Name, own.Key[:])

		d, err := r.Directory(ctx)
		for _, k := range d.Keys {
			if k.Key == own.Key {
				fix = fmt.Sprintf("run aergo directory grant %s write", k.Identity)
			}
		}
		return err
	})
	return why, fix
}

// Measure implements service.Measured.
func (s *Service) Measure(to monitor.Scrape) {
	s.health.mu.Lock()
	defer s.health.mu.Unlock()
	for repository, all := range s.health.byRepository {
		for _, h := range all {
			link, stuck := []string{"repository", repository, "link", h.name}, 0.0
			to.Gauge("aergo_link_height", "Height of the newest block that a link has followed.", float64(h.height), link...)
			if h.Why != "" {
				stuck = 1
				to.Gauge("aergo_link_trouble", "Why a link is stuck, and the command that fixes it.", 1, append(link,
					"standing", string(h.Condition), "why", strings.ToValidUTF8(h.Why, "?"), "fix", strings.ToValidUTF8(h.Fix, "?"))...)
			}
			to.Gauge("aergo_link_stuck", "1 if a link or one of its messages is stuck.", stuck, link...)
		}
	}
}
