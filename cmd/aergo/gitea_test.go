//go:build gitea

package main

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"aergo/internal/problem"
	"aergo/internal/test/gitserver"
	"aergo/internal/test/must"
)

const (
	giteaPassword = "only-for-this-test"
	giteaSettings = `I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = %d
ROOT_URL = http://127.0.0.1:%[1]d/
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
PASSWORD_HASH_ALGO = pbkdf2_v1
[cron.update_checker]
ENABLED = false
[log]
MODE = console
`
)

// gitea is a running Gitea with the users ada and ben. git signs in as ada.
type gitea struct {
	t           *testing.T
	url, folder string
}

func startGitea(t *testing.T) gitea {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must.Do(t, err)
	must.Do(t, listener.Close())
	g := gitea{t, "http://" + listener.Addr().String(), t.TempDir()}
	settings := filepath.Join(g.folder, "app.ini")
	must.Do(t, os.WriteFile(settings, fmt.Appendf(nil, giteaSettings, listener.Addr().(*net.TCPAddr).Port), 0o600))
	command := func(args ...string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), cmp.Or(os.Getenv("AERGO_GITEA"), "gitea"), append(args, "-c", settings, "-w", g.folder)...)
		cmd.Env = append(os.Environ(), "GITEA_I_AM_BEING_UNSAFE_RUNNING_AS_ROOT=true")
		return cmd
	}
	user := "admin user create --must-change-password=false --password " + giteaPassword + " --username "
	for _, line := range []string{"migrate", user + "ada --email ada@example.org", user + "ben --email ben@example.org"} {
		if said, err := command(strings.Fields(line)...).CombinedOutput(); err != nil {
			t.Fatalf("gitea %s: %v: %s", line, err, said)
		}
	}

	server := command("web")
	log, err := server.StdoutPipe()
	must.Do(t, err)
	must.Do(t, server.Start())
	t.Cleanup(func() { _ = server.Wait() }) // the test's context has ended it
	lines := bufio.NewScanner(log)
	for !strings.Contains(lines.Text(), "Starting new Web server") {
		if !lines.Scan() {
			t.Fatal("gitea has ended")
		}
	}
	go func() { _, _ = io.Copy(io.Discard, log) }()

	config := filepath.Join(t.TempDir(), "config")
	helper := fmt.Sprintf("[credential]\nhelper = \"!f() { echo username=ada; echo password=%s; }; f\"\n", giteaPassword)
	must.Do(t, os.WriteFile(config, []byte(helper+"[user]\nname = Ada\nemail = ada@example.org\n"), 0o600))
	t.Setenv("GIT_CONFIG_GLOBAL", config)
	t.Setenv("GIT_TERMINAL_PROMPT", "0")
	t.Chdir(t.TempDir())
	return g
}

// call makes a request to the API, which must succeed, and returns the answer.
func (g gitea) call(user, method, path, body string) string {
	g.t.Helper()
	req, err := http.NewRequestWithContext(g.t.Context(), method, g.url+"/api/v1"+path, strings.NewReader(body))
	must.Do(g.t, err)
	req.SetBasicAuth(user, giteaPassword)
	req.Header.Set("Content-Type", "application/json")
	answer, err := http.DefaultClient.Do(req)
	must.Do(g.t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode >= http.StatusMultipleChoices {
		g.t.Fatalf("%s %s: %s: %s", method, path, answer.Status, text)
	}
	return string(text)
}

func TestGiteaIsAHomeForARepository(t *testing.T) {
	g, d := startGitea(t), newRunner(t)
	d.mustAll("init; put t x n=0; commit -m first")
	g.call("ada", "POST", "/user/repos", `{"name": "prices"}`)
	url := g.url + "/ada/prices"
	address := "git+" + strings.Replace(url, "://", "://ada@", 1) + ".git"
	d.mustAll("share " + address)
	newRunner(t).wantFailure(problem.ExitNetwork, "git+"+url, "clone "+url)

	var syncing sync.WaitGroup
	for _, n := range []string{"1", "10", "100"} {
		other := d.otherMachine()
		other.mustAll("clone " + address + " .; incr t x n=" + n)
		syncing.Go(func() {
			if other.run(t.Context(), "sync") != 0 {
				t.Error(other.err.String())
			}
		})
	}
	syncing.Wait()
	d.mustAll("sync; verify")
	d.wantValues(map[string]string{"t x": "111"})

	wantShown(t, g.call("ada", "GET", "/repos/ada/prices", ""), `"empty":false`)
	wantShown(t, g.call("ada", "GET", "/repos/ada/prices/raw/README.md", ""), "aergo clone")
	wantShown(t, g.call("ada", "GET", "/repos/ada/prices/commits?limit=1", ""), `"login":"ada"`)
	g.call("ben", "POST", "/repos/ada/prices/forks", "{}")
	fork := d.otherMachine()
	fork.mustAll("clone git+" + g.url + "/ben/prices .; incr t x n=1; commit -m more")
	fork.wantValues(map[string]string{"t x": "112"})
	fork.wantFailure(problem.ExitNotPermitted, "the server says", "push")

	g.call("ada", "POST", "/repos/ada/prices/contents/LICENSE", `{"content": "Q0Mw"}`)
	g.call("ada", "POST", "/repos/ada/prices/branch_protections", `{"rule_name": "aergo", "enable_push": true}`)
	checkOwedPurgeInGitea(g, d, address)
	wantShown(t, g.call("ada", "GET", "/repos/ada/prices/raw/LICENSE", ""), "CC0")
}

func checkOwedPurgeInGitea(g gitea, d *runner, address string) {
	d.leak()
	d.mustAll("erase t y secret --reason pasted")
	d.wantFailure(problem.ExitNotPermitted, "protected from force push", "sync")
	g.call("ada", "DELETE", "/repos/ada/prices/branch_protections/aergo", "")
	d.mustAll("sync")

	copied := g.t.TempDir()
	gitserver.Git(g.t, copied, "clone", "--mirror", strings.TrimPrefix(address, "git+"), ".")
	if gitHolds(g.t, copied, "Zq8Kw3Vj5") {
		g.t.Error("Gitea still offers the erased value")
	}
}

func TestGiteaTakesARepositoryBesideProtectedCode(t *testing.T) {
	g, d := startGitea(t), newRunner(t)
	g.call("ada", "POST", "/user/repos", `{"name": "code", "private": true, "auto_init": true, "readme": "Default", "default_branch": "main"}`)
	g.call("ada", "POST", "/repos/ada/code/branch_protections", `{"rule_name": "main"}`)
	url := g.url + "/ada/code"
	d.mustAll("init; put t x n=0; commit -m first")
	d.wantFailure(problem.ExitNotPermitted, "protected branch main", "share git+"+url+"#main")
	d.mustAll("share git+" + url + "; incr t x n=1; sync")
	newRunner(t).wantFailure(problem.ExitNetwork, "git+"+url, "clone "+url)

	g.call("ada", "DELETE", "/repos/ada/code/branch_protections/main", "")
	work, signedIn := t.TempDir(), strings.Replace(url, "://", "://ada:"+giteaPassword+"@", 1)
	gitserver.Git(t, work, "clone", signedIn, ".")
	gitserver.Git(t, work, "push", "--mirror")
	other := d.otherMachine()
	other.mustAll("clone git+" + url + " .; incr t x n=1; sync")
	other.wantValues(map[string]string{"t x": "2"})
	g.call("ada", "GET", "/repos/ada/code/raw/root?ref=aergo", "")
}
