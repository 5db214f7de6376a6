package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"log"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/commands"
	"aergo/cmd/aergo/ui"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/repo/local"
)

// TestMain lets the test binary double as the program: it is on the tests' PATH under the name aergo, and
// behaves as aergo when started by that name. Shells, daemons and the manual's tours run it as a process. The
// commands of stories run in this process; see cmdAergo.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "aergo" {
		if os.Getenv("STORY_CLOCK") == "" && os.Getenv("STORY_SKEW") == "" {
			main()
		}
		ctx, stop := interruptContext(context.Background())
		code := commands.Run(ctx, os.Args[1:], ui.System(os.Getenv), storyEnvironment(os.Getenv))
		stop()
		os.Exit(code)
	}
	if filepath.Base(os.Args[0]) == "sqlite3" {
		sqliteShell(os.Args[1], os.Args[2])
		return
	}
	time.Local = time.UTC // the time zone of stories
	tier.NotShort(slowTests...)
	code := runWithProgram(m)
	pruneTestLog()
	os.Exit(code)
}

// runWithProgram runs the tests with the program on their PATH.
func runWithProgram(m *testing.M) int {
	self, err := os.Executable()
	if err != nil {
		log.Fatal(err)
	}
	folder, err := os.MkdirTemp("", "aergo-program-")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(folder)
	if err := os.Symlink(self, filepath.Join(folder, "aergo")); err != nil {
		log.Fatal(err)
	}
	os.Setenv("PATH", folder+string(os.PathListSeparator)+os.Getenv("PATH"))
	return m.Run()
}

// storyEnvironment returns an environment with a deterministic clock and randomness: the n-th command of a
// story runs n minutes after the story's start, with seed n. Networks need the real time, and get it with
// STORY_TIME=real; their keys are still seeded. STORY_SKEW names a file with the real clock's error.
func storyEnvironment(getenv func(string) string) cli.Environment {
	env := systemEnvironment()
	env.Getenv = getenv
	if path := getenv("STORY_CLOCK"); path != "" {
		n := nextCommandNumber(path)
		env.Random = storyRandom(n)
		if getenv("STORY_TIME") != "real" {
			env.Clock = func() time.Time { return storyTime(max(n, commandCount(path)-1)) }
		}
	}
	if path := getenv("STORY_SKEW"); path != "" {
		env.Clock = func() time.Time {
			text, _ := os.ReadFile(path)                // without the file,
			skew, _ := time.ParseDuration(string(text)) // the clock is right
			return time.Now().Add(skew)
		}
		env.NodeClock = env.Clock
	}
	if control := getenv("STORY_SERVER"); control != "" {
		env.Open = func(ctx context.Context, path string, by local.User) (repo.API, error) {
			requestServer(control, path)
			return local.Open(ctx, path, by)
		}
	}
	return env
}

// storyTime returns the time at which the n-th command of a story runs.
func storyTime(n int) time.Time {
	return time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC).Add(time.Duration(n) * time.Minute)
}

// storyRandom returns the source of randomness for the n-th command of a story.
func storyRandom(n int) io.Reader {
	return &lockedReader{from: rand.NewChaCha8(sha256.Sum256([]byte(strconv.Itoa(n))))}
}

// lockedReader lets the goroutines of a daemon share a reader.
type lockedReader struct {
	mu   sync.Mutex
	from io.Reader
}

func (r *lockedReader) Read(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.from.Read(p)
}

// nextCommandNumber numbers the commands of a story by appending a byte to a file. Appending is atomic, so
// concurrent commands get different numbers.
func nextCommandNumber(path string) int {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		panic(err)
	}
	defer f.Close()
	if _, err := f.Write([]byte{'.'}); err != nil {
		panic(err)
	}
	at, err := f.Seek(0, io.SeekCurrent)
	if err != nil {
		panic(err)
	}
	return int(at) - 1
}

// commandCount returns how many commands of a story have begun. Long-running commands such as daemons advance
// their clocks by it. Otherwise they would refuse the blocks of later commands as dated in the future.
func commandCount(path string) int {
	info, err := os.Stat(path)
	if err != nil {
		return 0 // the story is over
	}
	return int(info.Size())
}

var errUnread = errors.New("exec aergo reads what the story's stdin has")

// cmdAergo runs an aergo command in this process, which is much faster than starting one: aergo ARGS... The
// command has no standard input. A story uses "exec aergo" for a command that needs input or signals, or runs
// in the background.
func cmdAergo(ts *testscript.TestScript, neg bool, args []string) {
	if code := storyRun(ts, args); (code == 0) == neg {
		ts.Fatalf("exit code %d", code)
	}
}

// storyRun runs an aergo command, and passes its output to the story's stdout and stderr.
func storyRun(ts *testscript.TestScript, args []string) (code int) {
	code, out, errs := runChecked(ts, args)
	_, _ = ts.Stdout().Write(out)
	_, _ = ts.Stderr().Write(errs)
	return code
}

// runChecked is like runInProcess, and makes the checks that every command of a story must pass.
func runChecked(ts *testscript.TestScript, args []string) (code int, out, errs []byte) {
	if n := len(args); n > 0 && strings.HasPrefix(args[n-1], "&") {
		ts.Fatalf("in the background: exec aergo")
	}
	checkFiles := watchFiles(ts, args)
	code, out, errs = runInProcess(ts, ts.Getenv, args)
	checkWords(ts, args, out, errs)
	checkOptions(ts, args, out, errs)
	checkFiles(errs)
	return code, out, errs
}

// runInProcess runs an aergo command in the story's folder, and returns its exit code and output.
func runInProcess(ts *testscript.TestScript, getenv func(string) string, args []string) (code int, out, errs []byte) {
	env := storyEnvironment(getenv)
	env.WorkFolder = func() (string, error) { return ts.MkAbs("."), nil }
	env.ConfigHome = func() (string, error) { return filepath.Join(getenv("HOME"), ".config"), nil }
	var stdout, stderr bytes.Buffer
	streams := &ui.Streams{In: iotest.ErrReader(errUnread), Out: &stdout, Err: &stderr}
	code = commands.Run(storyOf(ts).ctx, args, streams, env)
	return code, stdout.Bytes(), stderr.Bytes()
}
