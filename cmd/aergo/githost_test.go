package main

import (
	"crypto/rand"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"aergo/internal/problem"
	"aergo/internal/test/gitserver"
	"aergo/internal/test/must"
	"aergo/internal/test/tier"
)

// gitHost is a git server with a shared repository, whose owner works in the runner's folder.
type gitHost struct {
	*runner
	*gitserver.Server
	address string
}

// withGitHost runs a test with a repository that has a counter t/x/n, and is shared at the address with a
// suffix. prepare, which may be nil, runs before that.
func withGitHost(t *testing.T, suffix string, prepare func(h gitHost), test func(h gitHost)) {
	if !gitserver.HasGit(t) {
		return
	}
	h := gitHost{runner: newRunner(t), Server: gitserver.New(t)}
	h.address = "git+" + h.URL + suffix
	h.mustAll("init; put t x n=0; commit -m first")
	if prepare != nil {
		prepare(h)
	}
	h.mustAll("share " + h.address)
	test(h)
}

func (h gitHost) git(line string) string {
	return strings.TrimSpace(gitserver.Git(h.t, h.Folder, strings.Fields(line)...))
}

// clone returns another machine of the owner, with a clone in its folder.
func (h gitHost) clone() *runner {
	other := h.otherMachine()
	other.mustAll("clone " + h.address + " .")
	return other
}

// commitWithGit adds a file to a branch as a person would, and returns the commit.
func (h gitHost) commitWithGit(branch, name, text string) string {
	work := h.t.TempDir()
	git := func(args ...string) string { return strings.TrimSpace(gitserver.Git(h.t, work, args...)) }
	git("init")
	_, _ = gitserver.Try(h.t, work, "pull", h.Folder, branch) // the branch may be new
	must.Do(h.t, os.MkdirAll(filepath.Dir(filepath.Join(work, name)), 0o777))
	must.Do(h.t, os.WriteFile(filepath.Join(work, name), []byte(text), 0o666))
	git("add", ".")
	git("commit", "-m", "Add "+name)
	git("push", h.Folder, "HEAD:refs/heads/"+branch)
	return git("rev-parse", "HEAD")
}

// wantTraffic runs commands, and checks how often they have run git fetch and git push.
func (h gitHost) wantTraffic(d *runner, lines string, fetches, pushes int64) {
	h.t.Helper()
	h.Fetches.Store(0)
	h.Offers.Store(0)
	d.mustAll(lines)
	if h.Fetches.Load() != fetches || h.Offers.Load() != pushes {
		h.t.Errorf("%s: %d fetches and %d pushes, want %d and %d", lines, h.Fetches.Load(), h.Offers.Load(), fetches, pushes)
	}
}

func TestGitRemoteTakesOneFetchAndOnePush(t *testing.T) {
	withGitHost(t, "", nil, func(h gitHost) {
		if h.Fetches.Load() != 1 || h.Offers.Load() != 1 {
			t.Errorf("share: %d fetches and %d pushes", h.Fetches.Load(), h.Offers.Load())
		}
		b := h.otherMachine()
		h.wantTraffic(b, "clone "+h.address+" .", 1, 0)
		for _, idle := range []string{"sync", "pull", "push", "fetch --prune", "proposals", "share", "push --dry-run"} {
			h.wantTraffic(b, idle, 1, 0)
		}
		h.wantTraffic(b, "status; log; gc", 0, 0)
		h.wantTraffic(h.runner, "incr t x n=1; sync", 1, 1)
		h.wantTraffic(b, "incr t x n=10; sync", 1, 1)
		h.wantTraffic(h.runner, "incr t x n=1; commit -m third; push", 1, 1)
		h.wantTraffic(b, "sync", 1, 0)
		h.wantTraffic(b, "tag v1; sync", 1, 1)
		h.wantTraffic(b, "put t y secret=one; sync; put t y secret=two; sync", 2, 2)
		h.wantTraffic(b, "erase t y secret --reason pasted", 1, 0)
		h.wantTraffic(b, "sync", 1, 1)
		h.wantTraffic(b, "push origin:spare", 1, 1)
		h.wantTraffic(b, "push --delete origin:spare", 1, 1)
		h.wantTraffic(b, "checkout -b more; incr t x n=1; commit -m more; propose", 1, 2) // the branch, then the proposal
		h.wantTraffic(b, "incr t x n=100; sync", 1, 2)                                    // the branch, then its copy for the proposal
		h.wantTraffic(h.runner, "proposals merge 1", 1, 1)
		h.wantTraffic(h.runner, "proposals rule master --approvals 1", 1, 1)
		h.wantTraffic(h.runner, "pull; verify", 1, 0)
		h.wantValues(map[string]string{"t x": "113"})
	})
}

func TestFolderOfAGitRemotePushesOnlyItsChanges(t *testing.T) {
	withGitHost(t, "", nil, func(h gitHost) {
		d := h.otherMachine()
		d.mustAll("init --store " + h.address)
		wantPushes := func(lines string, want int64) {
			t.Helper()
			h.Offers.Store(0)
			d.mustAll(lines)
			if h.Offers.Load() != want {
				t.Errorf("%s: %d pushes, want %d", lines, h.Offers.Load(), want)
			}
		}
		wantPushes("status; log; fsck; backup saved", 0)
		wantPushes("put t y n=1; commit -m more", 2)
		wantPushes("undo; commit -m again", 2)
		h.git("config receive.denyNonFastForwards true")
		d.mustAll("gc")
		wantShown(t, d.err.String(), "force-push")
		h.git("config receive.denyNonFastForwards false")
		wantPushes("gc", 1)
		wantPushes("gc", 0)
		wantPushes("encryption on", 5)
		d.mustAll("verify; fsck")
	})
}

func TestFirstReaderOfAGitRemoteMarksTheCommitOfAFolder(t *testing.T) {
	withGitHost(t, "", nil, func(h gitHost) {
		d := h.otherMachine()
		d.mustAll("init --store " + h.address + "; incr t x n=1; commit -m one")
		h.wantTraffic(h.runner, "pull", 1, 1)
		h.wantTraffic(h.runner, "pull", 1, 0)
		d.wantFailure(problem.ExitNo, "published", "undo")

		// A reader whose mark loses against an undo takes the head that remains.
		d.mustAll("incr t x n=10; commit -m ten")
		h.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
			if r.URL.Query().Get("service") == "git-receive-pack" {
				h.Intercept(nil)
				if d.run(t.Context(), "reset", "--hard", "HEAD^") != 0 {
					t.Error(d.err.String())
				}
			}
			return false
		})
		h.mustAll("pull")
		h.wantValues(map[string]string{"t x": "1"})

		// A reader who may not push still reads.
		d.mustAll("incr t x n=100; commit -m hundred")
		h.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			isPush := r.URL.Query().Get("service") == "git-receive-pack"
			if isPush {
				w.WriteHeader(http.StatusForbidden)
			}
			return isPush
		})
		h.mustAll("pull")
		h.wantValues(map[string]string{"t x": "101"})
		h.clone().wantValues(map[string]string{"t x": "101"})
	})
}

func TestGitRemoteRepeatsASyncThatHasLostItsRace(t *testing.T) {
	withGitHost(t, "", nil, func(h gitHost) {
		b := h.clone()
		for name, isDue := range map[string]func(r *http.Request) bool{
			"before the offer": func(r *http.Request) bool { return r.URL.Query().Get("service") == "git-receive-pack" },
			"during the push":  func(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, "receive-pack") },
		} {
			b.mustAll("incr t x n=10")
			h.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
				if isDue(r) {
					h.Intercept(nil)
					if b.run(t.Context(), "sync") != 0 {
						t.Error(name, b.err.String())
					}
				}
				return false
			})
			h.wantTraffic(h.runner, "incr t x n=1; sync", 3, 3) // one of each is the winner's
		}
		b.mustAll("sync; verify")
		for _, d := range []*runner{h.runner, b, h.clone()} {
			d.wantValues(map[string]string{"t x": "22"})
		}
	})
}

func TestClonesThatShareACacheSyncTogether(t *testing.T) {
	withGitHost(t, "", nil, func(h gitHost) {
		const clones, rounds = 3, 3
		var syncing sync.WaitGroup
		for i := range clones {
			d := newRunner(t)
			d.env.Getenv = h.env.Getenv
			d.mustAll("clone " + h.address + " .")
			syncing.Go(func() {
				for n := range rounds {
					row := fmt.Sprintf("put noise %d-%d text=%s", i, n, noiseText(30_000)) // so that parts come and go
					for _, line := range []string{"incr t x n=1", row, "sync"} {
						if d.run(t.Context(), strings.Fields(line)...) != 0 {
							t.Error(d.err.String())
						}
					}
				}
			})
		}
		syncing.Wait()
		h.mustAll("sync; verify; fsck")
		h.wantValues(map[string]string{"t x": strconv.Itoa(clones * rounds)})
	})
}

func noiseText(length int) (text string) {
	for len(text) < length {
		text += rand.Text()
	}
	return text
}

// faultyGit stands in for git. At the call that FAULT_AT counts to, it fails or kills its caller, before or
// after it has done its work.
const faultyGit = `#!/bin/sh
echo >>"$CALLS"
[ "$(wc -l <"$CALLS")" -eq "$FAULT_AT" ] || exec "$REAL_GIT" "$@"
case $FAULT in *late) "$REAL_GIT" "$@" >/dev/null 2>&1;; esac
case $FAULT in kill*) kill -9 $PPID;; esac
echo 'fatal: planted' >&2
exit 128
`

func TestSyncSurvivesAFaultAtEveryGitCall(t *testing.T) {
	withGitHost(t, "", nil, func(h gitHost) {
		program, err := exec.LookPath("git")
		must.Do(t, err)
		bin, b, total := t.TempDir(), h.clone(), 0
		h.env.Clock, b.env.Clock = nil, nil // as in the processes
		calls := filepath.Join(bin, "calls")
		must.Do(t, os.WriteFile(filepath.Join(bin, "git"), []byte(faultyGit), 0o777))
		faults := []string{"kill late", "fail", "kill", "fail late"}

		for at, isReached := 1, true; isReached; at++ {
			for i := range min(len(faults), tier.Rounds(t, 7)) {
				fault := faults[(at+i)%len(faults)]
				h.mustAll("incr t x n=1")
				must.Do(t, os.WriteFile(calls, nil, 0o666))
				cmd := exec.CommandContext(t.Context(), "aergo", "-C", h.folder, "sync")
				cmd.Env = append(os.Environ(), "AERGO_HOME="+filepath.Join(h.folder, "home"), "AERGO_IDENTITY=ada", "REAL_GIT="+program,
					"PATH="+bin+string(os.PathListSeparator)+os.Getenv("PATH"), "CALLS="+calls, "FAULT="+fault, "FAULT_AT="+strconv.Itoa(at))
				said, err := cmd.CombinedOutput()
				if err != nil && strings.HasPrefix(fault, "fail") {
					t.Errorf("%s at call %d: %v: %s", fault, at, err, said)
				}
				made, err := os.ReadFile(calls)
				must.Do(t, err)
				isReached = len(made) >= at

				h.wantTraffic(b, "incr t x n=10; sync", 1, 1) // nothing is left to wait for
				h.mustAll("sync")
				total += 11
				h.wantValues(map[string]string{"t x": strconv.Itoa(total)})
			}
		}
		if total < 110 {
			t.Errorf("only %d faults", total/11)
		}
		b.mustAll("sync; verify; fsck; clone " + h.address + " new")
	})
}

// bytesBelow returns the total size of the files in a folder.
func bytesBelow(t *testing.T, folder string) (total int64) {
	must.Do(t, filepath.Walk(folder, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			total += info.Size()
		}
		return err
	}))
	return total
}

func TestGitCacheAndObjectsStaySmall(t *testing.T) {
	withGitHost(t, "", nil, func(h gitHost) {
		for n := range 20 {
			h.mustAll(fmt.Sprintf("put t y%d text=%s; sync", n, noiseText(8000)))
		}
		cache, data := bytesBelow(t, filepath.Join(h.folder, "home", "stores")), bytesBelow(t, filepath.Join(h.folder, ".aergo", "packs"))
		if cache > 2*data {
			t.Errorf("the cache has %d bytes for %d", cache, data)
		}

		noise := make([]byte, 5<<20)
		rand.Read(noise)
		must.Do(t, os.WriteFile(filepath.Join(h.folder, "noise"), noise, 0o666))
		h.mustAll("file put noise --to scan; commit -m scan; push")
		for size := range strings.FieldsSeq(h.git("cat-file --batch-all-objects --batch-check=%(objectsize)")) {
			if n, err := strconv.Atoi(size); err != nil || n > 1_000_000 {
				t.Errorf("an object has %s bytes", size)
			}
		}
		if h.clone().must("file", "get", "scan", "--to", "-") != string(noise) {
			t.Error("the file differs")
		}
	})
}

func TestGitCacheIsDiscardedWhenItFails(t *testing.T) {
	withGitHost(t, "", nil, func(h gitHost) {
		h.mustAll("put t y text=" + noiseText(60_000) + "; sync")
		for i, pattern := range []string{"objects/??/*", "HEAD", "config", "shallow", "refs/fetched/*"} {
			for _, content := range []string{"", "[damage"} {
				paths, _ := filepath.Glob(filepath.Join(h.folder, "home", "stores", "*", "mirror", "git", pattern))
				if len(paths) == 0 {
					t.Fatalf("the cache has no %s", pattern)
				}
				for _, path := range paths {
					must.Do(t, os.Remove(path))
					must.Do(t, os.WriteFile(path, []byte(content), 0o666))
				}
				h.mustAll("incr t x n=1; sync")
			}
			h.clone().wantValues(map[string]string{"t x": strconv.Itoa(2 * (i + 1))})
		}
	})
}

func TestGitRemoteIsABranchThatCopiesKeep(t *testing.T) {
	withGitHost(t, "", func(h gitHost) { h.commitWithGit("main", "main.go", "code") }, func(h gitHost) {
		wantShown(t, h.git("show aergo:README.md"), "aergo clone")
		h.mustAll("put t y secret=Zq8Kw3Vj5; sync; put t y secret=none; sync")
		work := t.TempDir()
		gitserver.Git(t, work, "clone", "--bare", h.Folder, "fork.git")
		h.otherMachine().mustAll("clone git+" + filepath.Join(work, "fork.git") + " .; get t y")

		gitserver.Git(t, work, "clone", "--branch", "main", h.Folder, "code")
		for _, lines := range []string{"incr t x n=1; sync", "erase t y secret --reason pasted; sync"} {
			gitserver.Git(t, filepath.Join(work, "code"), "pull")
			gitserver.Git(t, filepath.Join(work, "code"), "push", "--mirror")
			if h.git("branch --list aergo") != "" {
				t.Fatal("the test has not deleted the branch")
			}
			h.clone().mustAll("get t y")
			h.mustAll(lines)
			h.git("show aergo:root")
		}
		h.git("gc --prune=now")
		if gitHolds(t, h.Folder, "Zq8Kw3Vj5") {
			t.Error("the copy of the branch keeps the erased value")
		}
		h.clone().wantValues(map[string]string{"t x": "1"})
	})
}

func TestGitRemoteKeepsOtherPeoplesFilesAndEarlierCommits(t *testing.T) {
	var first string
	withGitHost(t, "#gh-pages", func(h gitHost) { first = h.commitWithGit("gh-pages", "css/site.css", "body") }, func(h gitHost) {
		h.mustAll("put t y secret=Zq8Kw3Vj5; sync")
		h.commitWithGit("gh-pages", "CNAME", "data.example.org")
		h.commitWithGit("gh-pages", "parts/list.txt", "bolts")
		h.mustAll("put t y secret=none; sync")
		h.commitWithGit("gh-pages", "README.md", "Our prices")
		for range 2 {
			h.mustAll("put t z secret=Zq8Kw3Vj5z; sync; put t z secret=none; sync; erase t z secret --reason pasted; sync")
		}
		h.mustAll("erase t y secret --reason pasted; sync")

		for name, want := range map[string]string{"css/site.css": "body", "CNAME": "example", "parts/list.txt": "bolts", "README.md": "Our"} {
			wantShown(t, h.git("show gh-pages:"+name), want)
		}
		if parents := h.git("log --format=%P gh-pages"); parents != first {
			t.Errorf("the purge is not one commit on top of %s: %s", first, parents)
		}
		h.git("gc --prune=now")
		if gitHolds(t, h.Folder, "Zq8Kw3Vj5") {
			t.Error("the branch keeps the erased value")
		}
		h.clone().mustAll("verify")
	})
}

func TestGitCommitsHaveTheUsersIdentity(t *testing.T) {
	config := filepath.Join(t.TempDir(), "config")
	must.Do(t, os.WriteFile(config, []byte("[user]\nname = Ada King\nemail = ada@example.org\n"), 0o666))
	t.Setenv("GIT_CONFIG_GLOBAL", config)
	t.Chdir(t.TempDir())
	withGitHost(t, "", nil, func(h gitHost) {
		wantShown(t, h.git("log -1 --format=%an,%ae,%cn,%ce aergo"), "Ada King,ada@example.org,Ada King,ada@example.org")
		t.Setenv("GIT_AUTHOR_NAME", "Job")
		h.mustAll("incr t x n=1; sync")
		wantShown(t, h.git("log -1 --format=%an,%cn aergo"), "Job,Ada King")
	})
}

func TestGitHostsRefusalsAreQuoted(t *testing.T) {
	withGitHost(t, "", nil, func(h gitHost) {
		h.mustAll("incr t x n=1; commit -m more")
		h.SetHook(t, "pre-receive", "echo 'GH006: Changes must be made through a pull request.'; exit 1")
		h.wantFailure(problem.ExitNotPermitted, "must be made through a pull request", "push")
		h.mustAll("commit --amend -m refused") // the commit has not left
		h.SetHook(t, "pre-receive", "echo 'write error: No space left on device'; exit 1")
		h.wantFailure(problem.ExitStorage, "disk of the git host is full", "push")
		h.SetHook(t, "pre-receive", "")

		var failures atomic.Int32
		h.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
			if failures.Add(1)%4 == 1 && failures.Load() < 14 {
				w.WriteHeader(http.StatusBadGateway)
				return true
			}
			return false
		})
		h.mustAll("sync")
		h.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
			http.Error(w, "Your account is suspended", http.StatusForbidden)
			return true
		})
		h.wantFailure(problem.ExitNotPermitted, "Your account is suspended", "pull")
		h.Intercept(nil)
		h.clone().wantValues(map[string]string{"t x": "1"})
	})
}

func TestGitsAddressesGetThePrefixSuggested(t *testing.T) {
	withGitHost(t, "", nil, func(h gitHost) {
		d := newRunner(t)
		d.mustAll("init a; -C a put t x n=0; -C a commit -m first")
		for _, address := range []string{"git@example.invalid:team/prices.git", "ssh://git@example.invalid/prices", h.Folder} {
			for _, command := range []string{"clone ", "-C a share ", "-C a remote add origin "} {
				d.wantFailure(problem.ExitUsage, "git+"+address, command+address)
			}
		}
		d.wantFailure(problem.ExitUsage, "git+git@example.invalid:a/b.git", "-C a push git@example.invalid:a/b.git")
		d.wantFailure(problem.ExitUsage, "git+"+h.Folder, "-C a pull "+h.Folder)
		h.mustAll("pull git+" + h.Folder + ":master")
		d.wantFailure(problem.ExitUsage, "git+"+h.URL, "-C a share "+h.URL)
		d.wantFailure(problem.ExitNetwork, "git+"+h.URL, "clone "+h.URL)
		d.wantFailure(problem.ExitNetwork, "git+"+strings.TrimSuffix(h.URL, ".git"), "clone "+strings.TrimSuffix(h.URL, ".git"))
		d.mustAll("clone git+" + strings.Replace(h.URL, "://", "://ada@", 1))
	})
}

func TestGitRemoteOfTheSixthReleaseTakesPushes(t *testing.T) {
	if !gitserver.HasGit(t) {
		return
	}
	d := newRunner(t)
	hub := unpackGitRemote(t, d.folder, "sixth")

	d.env.Clock = nil
	d.mustAll("clone git+" + hub + " b; -C b upgrade; -C b incr stock pen left=1; -C b sync; clone git+" + hub + " c; -C c verify --all")
	wantShown(t, d.must("-C", "c", "get", "stock", "pen", "left"), "21")
}

// unpackGitRemote unpacks an archive of testdata/releases into folder, and returns the path of its hub.git.
func unpackGitRemote(t *testing.T, folder, release string) string {
	archive, err := filepath.Abs("../../testdata/releases/" + release + ".tar.gz")
	must.Do(t, err)
	must.Do(t, exec.CommandContext(t.Context(), "tar", "-C", folder, "--no-same-owner", "-xzf", archive).Run())
	return filepath.Join(folder, "hub.git")
}

// The archive has a remote in the layout of 0.5, whose last sync was refused the purge of an erasure.
func TestGitRemoteOfAnEarlierReleaseKeepsItsLayout(t *testing.T) {
	if !gitserver.HasGit(t) {
		return
	}
	d := newRunner(t)
	hub := unpackGitRemote(t, d.folder, "gitremote")
	if !gitHolds(t, hub, "Zq8Kw3Vj5") {
		t.Fatal("the test cannot see values")
	}

	d.env.Clock = nil
	d.mustAll("clone git+" + hub + " b; -C b upgrade; -C b sync; -C b incr t x n=1; -C b sync; clone git+" + hub + " c; -C c verify")
	wantShown(t, d.must("-C", "c", "get", "t", "x", "n"), "2")
	gitserver.Git(t, hub, "gc", "--prune=now")
	if gitHolds(t, hub, "Zq8Kw3Vj5") {
		t.Error("the owed purge has not happened")
	}
	refs := gitserver.Git(t, hub, "for-each-ref", "--format=%(refname)")
	files := gitserver.Git(t, hub, "ls-tree", "--name-only", "refs/aergo/data")
	if refs != "refs/aergo/data\n" || files != "parts\nroot\n" {
		t.Errorf("0.5 cannot read the refs %q with the files %q", refs, files)
	}
}
