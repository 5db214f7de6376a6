package replica

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/ref"
)

var (
	soak    = flag.Duration("soak", 3*time.Second, "how long things go wrong in TestNodesAgreeAfterRandomFaults, by the clock of its nodes")
	crashes = flag.Int("crashes", 4, "how often TestNodesSurviveCrashes cuts the power")
	engine  = flag.String("engine", directory.DPoS, "the engine of the networks in tests that name none")
)

// soakNetwork is a network with random faults, and the results that its callers got.
type soakNetwork struct {
	*world
	rng  *rand.Rand
	down map[string]bool

	mu       sync.Mutex
	accepted []string // keys of accepted rows
	done     []string // names of final tags
	asked    int
}

// TestNodesAgreeAfterRandomFaults runs a network with random faults.
func TestNodesAgreeAfterRandomFaults(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) { soakNodes(t, *soak) })
}

// soakNodes crashes, restarts and partitions five nodes at random. Callers submit rows and create tags at
// any of them, and some cancel their calls. In the end all nodes have the same heads, every accepted row
// exists once, and so does every tag whose caller was told that it is final.
func soakNodes(t *testing.T, duration time.Duration) {
	s := &soakNetwork{world: newWorld(t, 5), rng: random.New(t), down: map[string]bool{}}
	for _, name := range s.names {
		s.member(name).compactBytes = 64 << 10
	}
	s.startAll()
	ctx, cancel := context.WithTimeout(t.Context(), duration)
	defer cancel()
	var callers sync.WaitGroup
	for i := 0; ctx.Err() == nil; i++ {
		s.step(i, &callers)
		pause := time.NewTimer(time.Duration(s.rng.IntN(slotMillis)) * time.Millisecond)
		<-pause.C
		s.pause("a step")
	}
	s.split(nil)
	for name := range s.down {
		s.member(name).start()
	}
	callers.Wait()
	t.Logf("%d rows accepted; %d of %d tags final", len(s.accepted), len(s.done), s.asked)
	s.awaitAgreement(1 + len(s.accepted))
	s.checkResults()
	s.checkIntact()
}

// step makes one random fault or call.
func (s *soakNetwork) step(i int, callers *sync.WaitGroup) {
	name := s.names[s.rng.IntN(len(s.names))]
	m := s.member(name)
	switch what := s.rng.IntN(20); {
	case what == 0 && s.down[name]:
		s.t.Logf("%s comes back", name)
		m.start()
		delete(s.down, name)
	case what <= 1 && !s.down[name] && len(s.down) < 2:
		s.t.Logf("%s loses its power", name)
		m.kill(s.rng)
		s.down[name] = true
	case what == 2:
		side := map[string]bool{name: true, s.names[s.rng.IntN(len(s.names))]: true}
		s.t.Logf("cut off: %v", side)
		s.split(side)
	case what <= 5:
		s.split(nil)
	case s.down[name]:
	case what <= 8:
		s.asked++
		node, r := m.node, m.repo
		ctx, leave := context.WithCancel(s.t.Context())
		if s.rng.IntN(3) == 0 {
			time.AfterFunc(time.Duration(s.rng.IntN(5*slotMillis))*time.Millisecond, leave)
		}
		callers.Go(func() {
			defer leave()
			s.tag(ctx, node, r, fmt.Sprintf("tag-%d", i))
		})
	default:
		key := fmt.Sprintf("row-%d", i)
		out, err := m.repo.SubmitLines(s.t.Context(), strings.NewReader(repotest.PutLine(key, 1)),
			repo.SubmitRequest{As: "d0", Branch: "master", Message: key, Wait: repo.UntilNow})
		must.Do(s.t, err)
		if out.State == repo.SubmissionAccepted {
			s.mu.Lock()
			s.accepted = append(s.accepted, key)
			s.mu.Unlock()
		}
	}
}

// tag creates a tag and records it if it becomes final. The call may fail only if the node stops or has no
// seat, or if the caller cancels.
func (s *soakNetwork) tag(ctx context.Context, node *Node, r *repo.Repo, name string) {
	err := node.Do(ctx, r, func(r *repo.Repo) error {
		_, err := r.CreateTag(ctx, ref.Name(name), "master", "")
		return err
	})
	if err == nil {
		s.mu.Lock()
		s.done = append(s.done, name)
		s.mu.Unlock()
	} else if !errors.Is(err, ErrStopped) && !errors.Is(err, ErrNoSeat) && ctx.Err() == nil {
		s.t.Errorf("%s: %v", name, err)
	}
}

// checkResults checks that every node has all the accepted rows and all the tags that were reported as final.
func (s *soakNetwork) checkResults() {
	for _, name := range s.names {
		r := s.member(name).repo
		for _, key := range s.accepted {
			if _, err := r.Get(s.t.Context(), "t", key, "master"); err != nil {
				s.t.Errorf("%s: row %s: %v", name, key, err)
			}
		}
		must.Become(s.t, "all tags at "+name, func() bool {
			tags, err := r.Tags(s.t.Context())
			must.Do(s.t, err)
			have := map[string]bool{}
			for _, t := range tags {
				have[string(t.Name)] = true
			}
			return !slices.ContainsFunc(s.done, func(tag string) bool { return !have[tag] })
		})
	}
}
