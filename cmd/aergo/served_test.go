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

// TestStoriesServed runs a few stories again with a server for every repository, which
// must make no visible difference. Stories that make no sense with a server say "[served] skip".
// TestLongStoriesServedPassAndCallEveryReachableAPIMethod runs all stories.
func TestStoriesServed(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob(filepath.Join(storyFolder, "merge_s*.txtar"))
	must.Do(t, err)
	for _, name := range []string{"show_file", "log_search", "diff_views", "upstream", "stash_apply", "proposals_checkout", "sql_changes",
		"erase_late_copy", "import_erased"} {
		files = append(files, filepath.Join(storyFolder, name+".txtar"))
	}
	runServed(t, files, new(sync.Map))
}

func runServed(t *testing.T, files []string, verbs *sync.Map) {
	params := storyParams(t, true)
	params.Dir, params.Files = "", files
	setup := params.Setup
	params.Setup = func(env *testscript.Env) error {
		if err := setup(env); err != nil {
			return err
		}
		v, err := newStoryServers(env.Getenv("STORY_CLOCK"), verbs)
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

// requestServer notifies a story's servers that a command is about to open a repository, and waits until the
// repository is served.
func requestServer(control, repository string) {
	conn, err := net.Dial("unix", control)
	if err != nil {
		panic(err)
	}
	defer conn.Close()
	fmt.Fprintln(conn, repository)
	_, _ = bufio.NewReader(conn).ReadString('\n')
}

// storyServers runs a server for each repository that a story's commands have opened.
type storyServers struct {
	folder  string
	control net.Listener
	clock   string    // path of the story's clock file
	methods *sync.Map // the API methods that were called
	ctx     context.Context
	cancel  context.CancelFunc
	serving sync.WaitGroup

	served, called atomic.Int64

	mu   sync.Mutex
	open []*repo.Repo
}

func newStoryServers(clock string, verbs *sync.Map) (*storyServers, error) {
	folder, err := os.MkdirTemp("", "story-*") // short enough for a socket's path
	if err != nil {
		return nil, err
	}
	control, err := net.Listen("unix", filepath.Join(folder, "control"))
	if err != nil {
		return nil, err
	}
	v := &storyServers{folder: folder, control: control, clock: clock, methods: verbs}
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

// stop stops all servers. It returns the number of commands that found their repository served, and the
// number of API calls.
func (v *storyServers) stop() (served, called int64) {
	v.control.Close()
	v.cancel()
	v.serving.Wait()
	for _, r := range v.open {
		r.Close()
	}
	os.RemoveAll(v.folder)
	return v.served.Load(), v.called.Load()
}

// serve starts a server for a repository unless it already has one. If the repository cannot be opened, it is
// not served, and commands open it themselves.
func (v *storyServers) serve(path string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	l, err := rpc.Listen(path)
	if err != nil {
		if _, err := os.Lstat(filepath.Join(path, rpc.SocketFile)); err == nil {
			v.served.Add(1) // an earlier server is running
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
			v.methods.Store(verb, true)
		},
	}
	v.serving.Go(func() { _ = s.Serve(v.ctx, l) })
}

// environment returns the clock and randomness of the story's latest command, as if that command ran in the
// server. The clock advances with later commands.
func (v *storyServers) environment() cli.Environment {
	last := func() int { return max(commandCount(v.clock)-1, 0) }
	n := last()
	return cli.Environment{Clock: func() time.Time { return storyTime(max(n, last())) }, Random: storyRandom(n)}
}
