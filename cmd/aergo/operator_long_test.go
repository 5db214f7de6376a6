//go:build long && unix

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
	"aergo/repo/shape"
)

// operator is a member of a network, with a machine of their own: no other has their keys.
type operator struct {
	t        *testing.T
	name     string
	identity string // the key that they use now
	home     string
	outside  string // a folder that outlasts the machine
	address  string
	postgres string // the address of the Postgres port
	peer     string // the ID of their daemon, once it has run
	daemon   *exec.Cmd
}

const (
	nodeFolder = "srv/books"
	// operatorPatience is longer than any step should take, even on the slowest machine.
	operatorPatience = 5 * time.Minute
)

func newOperator(t *testing.T, name string) *operator {
	o := &operator{t: t, name: name, identity: name, home: t.TempDir(), outside: t.TempDir()}
	o.address, o.postgres = loopback.FreePort(t), loopback.FreePort(t)
	t.Cleanup(func() {
		o.stop(syscall.SIGKILL)
		if log, _ := os.ReadFile(o.logFile()); t.Failed() {
			t.Logf("the log of %s ends:\n%s", name, log[max(0, len(log)-3000):])
		}
	})
	return o
}

func (o *operator) logFile() string { return filepath.Join(o.outside, "daemon.log") }

func (o *operator) url() string { return "aergo://" + o.address + "/books" }

func (o *operator) command(ctx context.Context, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, "aergo", args...)
	c.Dir = o.home
	c.Env = []string{"HOME=" + o.home, "XDG_CONFIG_HOME=" + filepath.Join(o.home, ".config"), "AERGO_IDENTITY=" + o.identity}
	return c
}

// try returns the output of a command or, if it fails, its error output.
func (o *operator) try(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(o.t.Context(), operatorPatience)
	defer cancel()
	var errs strings.Builder
	c := o.command(ctx, args...)
	c.Stderr = &errs
	out, err := c.Output()
	if err != nil {
		return errs.String(), err
	}
	return strings.TrimSpace(string(out)), nil
}

func (o *operator) run(args ...string) string {
	o.t.Helper()
	out, err := o.try(args...)
	if err != nil {
		o.fail("aergo %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

func (o *operator) atNode(args ...string) string {
	o.t.Helper()
	return o.run(append([]string{"-C", nodeFolder}, args...)...)
}

func (o *operator) fail(format string, args ...any) {
	o.t.Helper()
	status, _ := o.try("-C", nodeFolder, "network", "status")
	o.t.Fatalf("%s: %s\n%s", o.name, fmt.Sprintf(format, args...), status)
}

func (o *operator) await(what string, holds func() bool) {
	o.t.Helper()
	again, limit := time.Tick(100*time.Millisecond), time.After(operatorPatience)
	for !holds() {
		select {
		case <-again:
		case <-limit:
			o.fail("has waited in vain for %s", what)
		}
	}
}

func (o *operator) key() string { return o.run("directory", "key") }

func (o *operator) ticket() string {
	return o.run("network", "ticket", "--root", filepath.Dir(nodeFolder), "--address", o.address)
}

func (o *operator) start(args ...string) {
	log, err := os.OpenFile(o.logFile(), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	must.Do(o.t, err)
	defer log.Close()
	own := []string{"daemon", "--root", filepath.Dir(nodeFolder), "--listen", o.address, "--postgres", o.postgres}
	o.daemon = o.command(o.t.Context(), append(own, args...)...)
	o.daemon.Env = append(o.daemon.Env, "STORY_SKEW="+filepath.Join(o.outside, "skew"))
	o.daemon.Stdout, o.daemon.Stderr = log, log
	must.Do(o.t, o.daemon.Start())
}

var peerPattern = regexp.MustCompile(`aergo://(\w+)@`)

func (o *operator) awaitReady() {
	o.t.Helper()
	o.atNode("network", "status", "--until", "ready", "--wait", (operatorPatience - time.Second).String())
	if o.peer == "" {
		log, err := os.ReadFile(o.logFile())
		must.Do(o.t, err)
		o.peer = string(peerPattern.FindSubmatch(log)[1])
	}
}

func (o *operator) stop(how syscall.Signal) {
	if o.daemon != nil {
		o.daemon.Process.Signal(how)
		o.daemon.Wait()
		o.daemon = nil
	}
}

// seated returns the names and keys of the delegates, sorted, or nil while their seats change.
func (o *operator) seated() (delegates []string) {
	var status shape.NetworkStatus
	must.Do(o.t, json.Unmarshal([]byte(o.atNode("network", "status", "--json")), &status))
	for _, d := range status.Delegates {
		if d.Sits && !status.Handover {
			delegates = append(delegates, d.Name+" "+d.Key)
		}
	}
	slices.Sort(delegates)
	return delegates
}

// setClock makes the daemon's clock wrong by skew.
func (o *operator) setClock(skew time.Duration) {
	must.Do(o.t, os.WriteFile(filepath.Join(o.outside, "skew"), []byte(skew.String()), 0o600))
}

func (o *operator) backUp() {
	o.run("daemon", "backup", "--root", filepath.Dir(nodeFolder), filepath.Join(o.outside, "backups"))
}

// restore loses the machine with all its keys, and restores it from its last backup.
func (o *operator) restore() {
	for _, folder := range []string{filepath.Dir(nodeFolder), ".config"} {
		must.Do(o.t, os.RemoveAll(filepath.Join(o.home, folder)))
	}
	o.run("daemon", "restore", "--root", filepath.Dir(nodeFolder), filepath.Join(o.outside, "backups"))
}
