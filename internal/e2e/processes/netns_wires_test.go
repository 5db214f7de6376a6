//go:build netns

package processes_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"aergo/internal/test/benchrun"
)

const (
	faultPort        = 7846
	faultRepository  = "stock"
	faultSeats       = "4"         // one seat per delegate: a round has a slot for each seat
	startTimeout     = time.Minute // for a daemon to become ready
	commandTimeout   = 20 * time.Second
	commandStopDelay = 5 * time.Second // between SIGTERM and SIGKILL
)

// virtualLAN is a bridge that connects the machines of a test, each of which is a network namespace.
type virtualLAN struct {
	t      *failureRecorder
	folder string
	sites  int
}

// newVirtualLAN creates the bridge. The process must be running in its own namespaces.
func newVirtualLAN(t *failureRecorder, folder string) *virtualLAN {
	for _, m := range []struct {
		kind, at string
		flags    uintptr
	}{{"", "/", syscall.MS_REC | syscall.MS_PRIVATE}, {"proc", "/proc", 0}, {"tmpfs", "/run", 0}} {
		if err := syscall.Mount("none", m.at, m.kind, m.flags, ""); err != nil {
			t.Fatalf("mount %s: %v", m.at, err)
		}
	}
	w := &virtualLAN{t: t, folder: folder}
	w.run("ip", "link", "add", "wires", "type", "bridge")
	w.run("ip", "link", "set", "wires", "up")
	return w
}

func (w *virtualLAN) run(program string, args ...string) {
	w.t.Helper()
	if out, err := exec.CommandContext(w.t.Context(), program, args...).CombinedOutput(); err != nil {
		w.t.Fatalf("%s %s: %v\n%s", program, strings.Join(args, " "), err, out)
	}
}

// site is a simulated machine: a network namespace with one address, and the folder of its user.
type site struct {
	*virtualLAN
	name   string // also the name of its user
	at     string // address, without a port
	folder string
	env    []string // extra variables for its commands

	timeout time.Duration // for each command; zero means commandTimeout
}

func (w *virtualLAN) site(name string) *site {
	w.sites++
	m := &site{virtualLAN: w, name: name, at: fmt.Sprint("10.77.0.", w.sites), folder: filepath.Join(w.folder, name)}
	if err := os.Mkdir(m.folder, 0o755); err != nil {
		w.t.Fatal(err)
	}
	w.run("ip", "netns", "add", name)
	w.run("ip", "link", "add", "to-"+name, "type", "veth", "peer", "name", "eth0", "netns", name)
	w.run("ip", "link", "set", "to-"+name, "master", "wires", "up")
	w.run("ip", "-n", name, "address", "add", m.at+"/24", "dev", "eth0")
	w.run("ip", "-n", name, "link", "set", "lo", "up")
	w.run("ip", "-n", name, "link", "set", "eth0", "up")
	return m
}

// dropPackets makes the machine drop the given percentage of its incoming and outgoing packets.
func (m *site) dropPackets(percent int) {
	m.t.Helper()
	rules := "table inet faults\ndelete table inet faults\n"
	which := fmt.Sprintf("numgen random mod 100 < %d", percent)
	if percent == allPackets {
		which = ""
	}
	if percent > 0 {
		rules += fmt.Sprintf(`table inet faults {
	chain in {
		type filter hook input priority 0
		iifname eth0 %[1]s drop
	}
	chain out {
		type filter hook output priority 0
		oifname eth0 %[1]s drop
	}
}
`, which)
	}
	m.nft(rules)
}

// nft runs nftables commands on the machine, and returns their output.
func (m *site) nft(rules string) string {
	m.t.Helper()
	cmd := exec.CommandContext(m.t.Context(), "ip", "netns", "exec", m.name, "nft", "-f", "-")
	cmd.Stdin = strings.NewReader(rules)
	out, err := cmd.CombinedOutput()
	if err != nil {
		m.t.Fatalf("%s: nft: %v\n%s", m.name, err, out)
	}
	return string(out)
}

// command returns a command of aergo, run on the machine by its user.
func (m *site) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "ip", append([]string{"netns", "exec", m.name, "aergo"}, args...)...)
	cmd.Dir = m.folder
	cmd.Env = append(os.Environ(), "AERGO_HOME="+m.home(), "AERGO_IDENTITY="+m.name, "TZ=UTC")
	cmd.Env = append(cmd.Env, m.env...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = commandStopDelay
	return cmd
}

func (m *site) home() string { return filepath.Join(m.folder, "home") }

// try runs a command with in as its input, and returns its output.
func (m *site) try(ctx context.Context, in string, args ...string) ([]byte, error) {
	ctx, stop := context.WithTimeout(ctx, cmp.Or(m.timeout, commandTimeout))
	defer stop()
	cmd := m.command(ctx, args...)
	var out, said bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(in), &out, &said
	if err := cmd.Run(); err != nil {
		return nil, fmt.Errorf("%s: aergo %s: %w: %s", m.name, strings.Join(args, " "), err, bytes.TrimSpace(said.Bytes()))
	}
	return out.Bytes(), nil
}

// must runs a command that must succeed.
func (m *site) must(args ...string) []byte { return m.mustRead("", args...) }

func (m *site) mustRead(in string, args ...string) []byte {
	m.t.Helper()
	out, err := m.try(m.t.Context(), in, args...)
	if err != nil {
		m.t.Fatal(err)
	}
	return out
}

// jsonMember runs a command that must succeed with --json, and returns a member of the object that it prints.
func (m *site) jsonMember(member string, args ...string) string {
	m.t.Helper()
	out := m.must(append(args, "--json")...)
	var said map[string]any
	if err := json.Unmarshal(out, &said); err != nil || said[member] == nil {
		m.t.Fatalf("%s: aergo %s says %s, want a member %s (%v)", m.name, strings.Join(args, " "), out, member, err)
	}
	return fmt.Sprint(said[member])
}

// delegate is a machine with a daemon.
type delegate struct {
	*site
	address string   // aergo://PEER@HOST:PORT/NAME of the repository
	options []string // extra options for the daemon
	daemon  *exec.Cmd
}

func (d *delegate) root() string       { return filepath.Join(d.folder, "root") }
func (d *delegate) repository() string { return filepath.Join(d.root(), faultRepository) }
func (d *delegate) listen() string     { return fmt.Sprint(d.at, ":", faultPort) }
func (d *delegate) log() string        { return filepath.Join(d.folder, "daemon.log") }

// foundNetwork creates a repository and a network that runs it, with the commands that users would type. The
// first name is the owner.
func (w *virtualLAN) foundNetwork(names ...string) []*delegate {
	var all []*delegate
	for _, name := range names {
		d := &delegate{site: w.site(name)}
		if err := os.Mkdir(d.root(), 0o755); err != nil {
			w.t.Fatal(err)
		}
		d.address = fmt.Sprintf("aergo://%s@%s/%s",
			d.jsonMember("peer", "daemon", "--root", d.root(), "--show-peer"), d.listen(), faultRepository)
		all = append(all, d)
	}
	first, others := all[0], all[1:]
	first.must("init", first.repository())
	first.must("-C", first.repository(), "put", "totals", "all", "moves=0")
	first.must("-C", first.repository(), "commit", "-m", "The table of totals")
	first.must("-C", first.repository(), "directory", "grant", "anyone", "read")
	first.start()

	founding := []string{
		"-C", first.repository(), "network", "init", "--engine", *benchrun.OnlyEngine, "--seats", faultSeats, "--address", first.address,
	}
	for _, d := range others {
		d.must("clone", first.address, "work")
		founding = append(founding, "--delegate", d.jsonMember("ticket", "-C", "work", "network", "ticket", "--address", d.address))
	}
	first.must(founding...)
	for _, d := range others {
		d.must("network", "join", first.address, d.repository())
		d.start()
	}
	for _, d := range all {
		d.must("-C", d.repository(), "network", "status", "--until", "ready", "--wait", startTimeout.String())
	}
	return all
}

// start starts the daemon, and returns when it is ready.
func (d *delegate) start() {
	d.t.Helper()
	log, err := os.OpenFile(d.log(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		d.t.Fatal(err)
	}
	defer log.Close()
	ready := filepath.Join(d.folder, "ready")
	if err := os.RemoveAll(ready); err != nil {
		d.t.Fatal(err)
	}
	token := filepath.Join(d.folder, "status.token")
	if err := os.WriteFile(token, []byte(faultStatusToken), 0o600); err != nil {
		d.t.Fatal(err)
	}
	d.daemon = d.command(d.t.Context(), "daemon", "--root", d.root(), "--listen",
		d.listen(), "--status", faultStatus, "--status-token", token, "--public", "--ready-file", ready)
	d.daemon.Args = append(d.daemon.Args, d.options...)
	d.daemon.Stdout, d.daemon.Stderr = log, log
	if err := d.daemon.Start(); err != nil {
		d.t.Fatal(err)
	}
	for deadline := time.Now().Add(startTimeout); ; sleepFor(d.t, watchEvery) {
		if _, err := os.Stat(ready); err == nil {
			return
		}
		if time.Now().After(deadline) {
			d.t.Fatalf("the daemon of %s is not there:\n%s", d.name, d.logTail())
		}
	}
}

// kill kills the daemon with SIGKILL.
func (d *delegate) kill() {
	if err := d.daemon.Process.Kill(); err != nil {
		d.t.Fatal(err)
	}
	_ = d.daemon.Wait()
}

// logTail returns the end of the daemon's log.
func (d *delegate) logTail() string {
	const most = 4000
	text, err := os.ReadFile(d.log())
	if err != nil {
		return err.Error()
	}
	return string(text[max(0, len(text)-most):])
}
