package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"aergo/internal/pieces"
	"aergo/internal/test/chains"
	"aergo/internal/test/repairs"
	"aergo/net/rpc"
	"aergo/repo/lock"
	"aergo/repo/object"
)

var update = flag.Bool("update", false, "rewrite what the stories compare with to what they got")

const storyFolder = "../../testdata/script" // slow stories are in its subfolder long

func TestStories(t *testing.T) {
	t.Parallel()
	params := storyParams(t, false)
	params.Setup = withInventoryCheck(params.Setup)
	if testing.Short() {
		params.Dir = ""
		for _, name := range shortStories {
			params.Files = append(params.Files, filepath.Join(storyFolder, name+".txtar"))
		}
	}
	testscript.Run(t, params)
}

// storyParams returns the parameters for running stories. served is the value of the condition [served],
// which says whether a server stands in front of each repository.
func storyParams(t *testing.T, served bool) testscript.Params {
	t.Helper()
	return testscript.Params{
		Dir:           storyFolder,
		UpdateScripts: *update,
		Setup: func(env *testscript.Env) error {
			env.Setenv("STORY_CLOCK", filepath.Join(env.WorkDir, ".clock"))
			env.Setenv("AERGO_HOME", filepath.Join(env.WorkDir, "home"))
			env.Setenv("AERGO_IDENTITY", "ada")
			env.Setenv("TZ", "UTC")
			env.Setenv("JOBS", "8")
			puppet, err := filepath.Abs("../../internal/test/modules/puppet.wasm")
			env.Setenv("PUPPET", puppet)
			env.Setenv("GORACE", "atexit_sleep_ms=0") // otherwise -race delays each exit by a second
			env.Values[storyKey{}] = &story{
				locks: map[string]func(){}, snapshots: map[string]string{}, services: map[string]*service{},
				chains: map[object.Hash]*chains.Chain{}, t: env.T().(testing.TB), ctx: env.T().(testing.TB).Context(),
			}
			env.Defer(func() {
				if err := repairs.CheckFolder(env.WorkDir); err != nil {
					env.T().(testing.TB).Error(err)
				}
				for _, release := range env.Values[storyKey{}].(*story).locks {
					release()
				}
				for _, s := range env.Values[storyKey{}].(*story).services {
					_ = s.end(os.Kill)
				}
			})
			return err
		},
		Condition: func(cond string) (bool, error) {
			if cond != "served" && cond != "protected" {
				return false, fmt.Errorf("no condition is called %q", cond)
			}
			return served && cond == "served", nil // TestStoriesProtected sets the other
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"small-pieces": cmdSmallPieces,
			"aergo":        cmdAergo, "exits": cmdExits, "keep": cmdKeep, "remember": cmdRemember,
			"unchanged": cmdUnchanged, "hold": cmdHold, "release": cmdRelease,
			"noise": cmdNoise, "serve": cmdServe, "local": cmdLocal, "port": cmdPort, "unserve": cmdUnserve, "throttle": cmdThrottle,
			"has-content": cmdHasContent, "sign-text": cmdSignText,
			"sheet": cmdSheet, "parts": cmdParts, "secret": cmdSecret, "holds": cmdHolds, "stores": cmdStores,
			"keep-line": cmdKeepLine, "keep-word": cmdKeepWord, "recipe": cmdRecipe, "jobs": cmdJobs, "accounted": cmdAccounted,
			"steps":    cmdSteps,
			"git-host": cmdGitHost,
			"certify":  cmdCertify, "found": cmdFound, "await": cmdAwait, "visit": cmdVisit, "unpack": cmdUnpack,
			"await-page": cmdAwaitPage, "work": cmdWork, "distant": cmdDistant, "forge-erasure": cmdForgeErasure,
			"sign-twice": cmdSignTwice, "protect": cmdProtect, "land": cmdLand, "keep-number": cmdKeepNumber,
		},
	}
}

type storyKey struct{}

// story is the state that the script commands keep while a story runs.
type story struct {
	t           testing.TB
	ctx         context.Context
	locks       map[string]func()
	snapshots   map[string]string
	services    map[string]*service
	chains      map[object.Hash]*chains.Chain // by the Directory's block
	isProtected bool                          // see cmdProtect
	browser     http.Client                   // the client of the command visit
}

func storyOf(ts *testscript.TestScript) *story { return ts.Value(storyKey{}).(*story) }

// cmdExits runs a program that must exit with a code: exits CODE PROGRAM ARGS...
func cmdExits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits CODE PROGRAM ARGS...")
	}
	if got := exitOf(ts, args[1:]); strconv.Itoa(got) != args[0] {
		ts.Fatalf("exit code %d, want %s", got, args[0])
	}
}

// exitOf runs a program, and returns the exit code.
func exitOf(ts *testscript.TestScript, args []string) int {
	if args[0] == "aergo" {
		return storyRun(ts, args[1:])
	}
	err := ts.Exec(args[0], args[1:]...)
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		return exit.ExitCode()
	}
	ts.Check(err)
	return 0
}

// cmdNoise writes a file of BYTES incompressible bytes, which are the same in every run: noise FILE BYTES
func cmdNoise(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: noise FILE BYTES")
	}
	size, err := strconv.Atoi(args[1])
	ts.Check(err)
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte([]byte(fmt.Sprintf("%32s", args[1])))).Read(data) // never fails
	file := ts.MkAbs(args[0])
	ts.Check(os.MkdirAll(filepath.Dir(file), 0o755))
	ts.Check(os.WriteFile(file, data, 0o644))
}

// cmdKeep puts a member of the JSON object on the last line of stdout into a variable:
// keep VARIABLE MEMBER[.MEMBER...]
func cmdKeep(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: keep VARIABLE MEMBER[.MEMBER...]")
	}
	lines := strings.Split(strings.TrimSpace(ts.ReadFile("stdout")), "\n")
	var v any
	ts.Check(json.Unmarshal([]byte(lines[len(lines)-1]), &v))
	for name := range strings.SplitSeq(args[1], ".") {
		switch at := v.(type) {
		case map[string]any:
			v = at[name]
		case []any:
			i, err := strconv.Atoi(name)
			if err != nil || i < 0 || i >= len(at) {
				ts.Fatalf("no element %s", name)
			}
			v = at[i]
		}
	}
	if v == nil {
		ts.Fatalf("no member %s", args[1])
	}
	ts.Setenv(args[0], fmt.Sprint(v))
}

// cmdKeepWord puts the first word of stdout into a variable: keep-word VARIABLE
func cmdKeepWord(ts *testscript.TestScript, neg bool, args []string) {
	words := strings.Fields(ts.ReadFile("stdout"))
	if neg || len(args) != 1 || len(words) == 0 {
		ts.Fatalf("usage: keep-word VARIABLE, after a command that has printed something")
	}
	ts.Setenv(args[0], words[0])
}

// cmdRemember records the state of a repository, for the command unchanged: remember FOLDER
func cmdRemember(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: remember FOLDER")
	}
	storyOf(ts).snapshots[ts.MkAbs(args[0])] = describeRepository(ts, args[0])
}

// cmdUnchanged checks that a repository is in the state that the command remember recorded: unchanged FOLDER
func cmdUnchanged(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: unchanged FOLDER")
	}
	if got, want := describeRepository(ts, args[0]), storyOf(ts).snapshots[ts.MkAbs(args[0])]; got != want {
		ts.Fatalf("repository %s was:\n%s\nand is:\n%s", args[0], want, got)
	}
}

// describeRepository returns the output of several commands that read a repository, and a digest of each of
// its mutable files. It skips the packs, which only grow, the lock, the socket, and the record of published
// heads.
func describeRepository(ts *testscript.TestScript, folder string) string {
	var b strings.Builder
	for _, args := range [][]string{{"status"}, {"log"}, {"branch"}, {"tag"}, {"op", "log"}, {"diff"}} {
		_, out, errs := runInProcess(ts, withoutStoryClock(ts), append([]string{"-C", folder, "--json"}, args...))
		b.Write(out)
		b.Write(errs)
	}
	root := filepath.Join(ts.MkAbs(folder), rpc.RepositoryFolder)
	ts.Check(filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (d.Name() == "packs" || d.Name() == "published"):
			return filepath.SkipDir
		case d.IsDir() || d.Name() == rpc.LockFile || d.Name() == rpc.SocketFile:
			return nil
		}
		data, err := os.ReadFile(path)
		fmt.Fprintf(&b, "%s %x\n", strings.TrimPrefix(path, root), sha256.Sum256(data))
		return err
	}))
	return b.String()
}

// cmdHold takes a repository's lock, as another command would: hold FOLDER
func cmdHold(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: hold FOLDER")
	}
	l := lock.NewFile(filepath.Join(ts.MkAbs(args[0]), rpc.RepositoryFolder, rpc.LockFile), "aergo import")
	release, err := l.Acquire(context.Background(), nil)
	ts.Check(err)
	storyOf(ts).locks[ts.MkAbs(args[0])] = release
}

// cmdRelease releases a lock that the command hold has taken: release FOLDER
func cmdRelease(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: release FOLDER")
	}
	if release := storyOf(ts).locks[ts.MkAbs(args[0])]; release != nil {
		release()
	}
	delete(storyOf(ts).locks, ts.MkAbs(args[0]))
}

// cmdSmallPieces lets the later commands read small files in pieces, as they read large files: small-pieces
func cmdSmallPieces(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 0 {
		ts.Fatalf("usage: small-pieces")
	}
	storyOf(ts).ctx = pieces.WithScale(storyOf(ts).ctx, pieces.Scale{Size: 8, LeadRows: 1})
}
