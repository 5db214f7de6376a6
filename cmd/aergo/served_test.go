package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"aergo/cmd/aergo/cli"
	"aergo/internal/test/must"
	"aergo/net/rpc"
	"aergo/repo"
)

// TestStoriesServed runs a few stories again, with a server behind every repository: nobody can see a
// difference. Stories to which a server makes no sense say [served] skip. TestLongStoriesServed runs all.
func TestStoriesServed(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob(filepath.Join(storyFolder, "merge_s*.txtar"))
	must.Do(t, err)
	reportServed(t, files, new(sync.Map))
}

func reportServed(t *testing.T, files []string, verbs *sync.Map) {
	params := storyParams(t, true)
	params.Dir, params.Files = "", files
	setup := params.Setup
	params.Setup = func(env *testscript.Env) error {
		if err := setup(env); err != nil {
			return err
		}
		v, err := newServers(env.Getenv("STORY_CLOCK"), verbs)
		if err != nil {
			return err
		}
		env.Setenv("STORY_SERVER", v.control.Addr().String())
		env.Defer(func() {
			served, called := v.stop()
			if called < served {
				t.Errorf("%d commands on repositories that are served, but %d calls", served, called)
			}
		})
		return nil
	}
	testscript.Run(t, params)
}

// arrive tells the servers of a story that a command is about to open a repository, and waits until one of
// them serves it.
func arrive(control, repository string) {
	conn, err := net.Dial("unix", control)
	if err != nil {
		panic(err)
	}
	defer conn.Close()
	fmt.Fprintln(conn, repository)
	_, _ = bufio.NewReader(conn).ReadString('\n')
}

// servers are the servers of a story, one for each repository that commands have come to.
type servers struct {
	folder  string
	control net.Listener
	clock   string    // the story's
	verbs   *sync.Map // that were called
	ctx     context.Context
	cancel  context.CancelFunc
	serving sync.WaitGroup

	served, called atomic.Int64

	mu   sync.Mutex
	open []*repo.Repo
}

func newServers(clock string, verbs *sync.Map) (*servers, error) {
	folder, err := os.MkdirTemp("", "story-*") // whose path is short
	if err != nil {
		return nil, err
	}
	control, err := net.Listen("unix", filepath.Join(folder, "control"))
	if err != nil {
		return nil, err
	}
	v := &servers{folder: folder, control: control, clock: clock, verbs: verbs}
	v.ctx, v.cancel = context.WithCancel(context.Background())
	v.serving.Go(func() {
		for {
			conn, err := control.Accept()
			if err != nil {
				return
			}
			line, _ := bufio.NewReader(conn).ReadString('\n')
			v.serve(strings.TrimSuffix(line, "\n"))
			fmt.Fprintln(conn, "ok")
			conn.Close()
		}
	})
	return v, nil
}

// stop stops all servers. It returns how many commands have come to one, and how many calls
// there were.
func (v *servers) stop() (served, called int64) {
	v.control.Close()
	v.cancel()
	v.serving.Wait()
	for _, r := range v.open {
		r.Close()
	}
	os.RemoveAll(v.folder)
	return v.served.Load(), v.called.Load()
}

// serve serves a repository if nobody does. One that cannot be opened is left to those who
// come.
func (v *servers) serve(path string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	l, err := rpc.Listen(path)
	if err != nil {
		if _, err := os.Lstat(filepath.Join(path, rpc.SocketFile)); err == nil {
			v.served.Add(1) // by the one that was started before
		}
		return
	}
	r, err := repo.Open(rpc.Folder(path), repo.Options{})
	if err != nil {
		l.Close()
		return
	}
	v.open = append(v.open, r)
	v.served.Add(1)
	s := rpc.Server{
		Open: func(ctx context.Context, caller rpc.Caller, tell rpc.Notes) (repo.API, error) {
			env := v.environment()
			v.mu.Lock()
			opened := r
			v.mu.Unlock()
			api, err := opened.As(ctx, env.Options(caller, path, tell))
			if !errors.Is(err, repo.ErrReplaced) {
				return api, err
			}

			// Sharing replaces a repository. Open the new one, as a daemon does.
			if opened, err = repo.Open(rpc.Folder(path), repo.Options{}); err != nil {
				return nil, err
			}
			v.mu.Lock()
			r, v.open = opened, append(v.open, opened)
			v.mu.Unlock()
			return opened.As(ctx, env.Options(caller, path, tell))
		},
		Called: func(_ rpc.Caller, verb string, _ time.Duration, _ error) {
			v.called.Add(1)
			v.verbs.Store(verb, true)
		},
	}
	v.serving.Go(func() { _ = s.Serve(v.ctx, l) })
}

// environment has the time and randomness of the command that came last, as if that ran
// here. Its clock goes on with later commands.
func (v *servers) environment() cli.Environment {
	last := func() int { return max(ticks(v.clock)-1, 0) }
	n := last()
	return cli.Environment{Clock: func() time.Time { return storyTime(max(n, last())) }, Random: storyRandom(n)}
}
