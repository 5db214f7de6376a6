//go:build netns

package processes_test

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/benchrun"
	"aergo/internal/test/must"
)

// inNamespaces runs a test in its own namespaces, which no packet can leave.
func inNamespaces(t *testing.T, test func(w *virtualLAN)) {
	if folder := os.Getenv(faultsFolder); folder != "" {
		test(newVirtualLAN(&failureRecorder{T: t}, folder))
		return
	}
	runInNamespaces(t, t.Name(), "instant")
}

// behindNAT returns a machine behind its own NAT router, which lets in only replies. If portPerDestination is
// set, the router uses a different port for each destination, which defeats hole punching.
func (w *virtualLAN) behindNAT(name string, portPerDestination bool) *site {
	router := w.site("to" + name)
	lan := fmt.Sprint("192.168.", w.sites)
	m := &site{virtualLAN: w, name: name, at: "0.0.0.0", folder: filepath.Join(w.folder, name)}
	if err := os.Mkdir(m.folder, 0o755); err != nil {
		w.t.Fatal(err)
	}

	w.run("ip", "netns", "add", name)
	w.run("ip", "-n", router.name, "link", "add", "lan", "type", "veth", "peer", "name", "eth0", "netns", name)
	w.run("ip", "-n", router.name, "address", "add", lan+".1/24", "dev", "lan")
	w.run("ip", "-n", router.name, "link", "set", "lan", "up")
	w.run("ip", "-n", name, "address", "add", lan+".2/24", "dev", "eth0")
	w.run("ip", "-n", name, "link", "set", "lo", "up")
	w.run("ip", "-n", name, "link", "set", "eth0", "up")
	w.run("ip", "-n", name, "route", "add", "default", "via", lan+".1")
	w.run("ip", "netns", "exec", router.name, "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward")

	ports := ""
	if portPerDestination {
		ports = "fully-random"
	}
	router.nft(fmt.Sprintf(`table ip router {
	chain out {
		type nat hook postrouting priority 100
		oifname eth0 masquerade %s
	}
	chain in {
		type filter hook input priority 0
		iifname eth0 drop
	}
	chain through {
		type filter hook forward priority 0
		iifname eth0 ct state new drop
	}
}
`, ports))
	return m
}

// newDelegate returns a machine with a daemon that has not started yet, and the daemon's ID.
func newDelegate(m *site) (*delegate, string) {
	d := &delegate{site: m}
	m.t.Cleanup(func() {
		if m.t.Failed() {
			m.t.Logf("what the daemon of %s said last:\n%s", d.name, d.logTail())
		}
	})
	return d, d.jsonMember("peer", "daemon", "init", "--root", d.root())
}

// foundNetworkWith founds and starts a network. The options own and theirs say how the first daemon and the
// others are reached, and go to aergo network init and aergo network ticket respectively.
func foundNetworkWith(first *delegate, own []string, others []*delegate, theirs ...string) {
	first.must("init", first.repository())
	founding := append([]string{"-C", first.repository(), "network", "init", "--engine", *benchrun.OnlyEngine}, own...)
	for _, d := range others {
		ticket := d.jsonMember("ticket", append([]string{"network", "ticket", "--root", d.root()}, theirs...)...)
		founding = append(founding, "--delegate", ticket)
	}
	first.must("-C", first.repository(), "directory", "grant", "anyone", "read")
	first.must(founding...)
	first.start()

	for _, d := range others {
		d.must("network", "join", first.address, d.repository())
		d.start()
	}
	for _, d := range append(others, first) {
		d.awaitMetric("delegates_present", "", float64(1+len(others)))
	}
}

// TestDelegatesConnectBehindNAT runs a network of four delegates. Ada has a public address and is the relay
// for the others, who are behind NAT. Ben and Cyd connect directly by hole punching. Dan's router prevents
// that, so Dan stays on the relay.
func TestDelegatesConnectBehindNAT(t *testing.T) {
	inNamespaces(t, func(w *virtualLAN) {
		const relayed = "aergo_peers_relayed"
		ada, adaID := newDelegate(w.site("ada"))
		relay := fmt.Sprintf("aergo://%s@%s", adaID, ada.listen())
		ada.address = relay + "/" + faultRepository

		var hidden []*delegate
		for _, name := range []string{"ben", "cyd", "dan"} {
			d, id := newDelegate(w.behindNAT(name, name == "dan"))
			d.address = fmt.Sprintf("aergo://%s@%s@%s/%s", id, adaID, ada.listen(), faultRepository)
			d.options, ada.options = []string{"--relay", relay, "--hole-punching"}, append(ada.options, "--relay-for", id)
			hidden = append(hidden, d)
		}
		ben, cyd, dan := hidden[0], hidden[1], hidden[2]
		foundNetworkWith(ada, []string{"--address", ada.listen()}, hidden, "--relay", relay)
		ben.awaitMetric(relayed, "", 1)
		cyd.awaitMetric(relayed, "", 1)
		dan.awaitMetric(relayed, "", 2)

		// A client behind another NAT pushes 8 MB, which exceeds the default limit of libp2p's relays, and
		// clones the data again.
		eve := w.behindNAT("eve", false)
		eve.timeout = 3 * time.Minute // allows for a busy machine
		ada.must("-C", ada.repository(), "directory", "add", "eve", "--key", eve.jsonMember("key", "directory", "key"), "--grant", "write")
		large := make([]byte, 4<<20)
		rand.Read(large)
		if err := os.WriteFile(filepath.Join(eve.folder, "large"), fmt.Appendf(nil, "%x", large), 0o644); err != nil {
			t.Fatal(err)
		}
		eve.must("clone", dan.address, "work")
		eve.must("-C", "work", "put", "notes", "large", "text:=@"+filepath.Join(eve.folder, "large"))
		eve.must("-C", "work", "commit", "-m", "A large value")
		eve.must("-C", "work", "push")
		ben.must("-C", ben.repository(), "network", "status", "--until", "ready", "--wait", startTimeout.String())
		eve.must("clone", dan.address, "again")
		if got := eve.must("-C", "again", "get", "notes", "large", "text"); !bytes.Contains(got, fmt.Appendf(nil, "%x", large)) {
			t.Errorf("the clone has %d bytes of the value", len(got))
		}

		cyd.kill()
		ben.awaitAbsent(cyd)
		cyd.start()
		cyd.awaitMetric("delegates_present", "", 4)
		cyd.awaitMetric(relayed, "", 1)

		// Without the relay, only the hole-punched connection remains. All connections return when the relay
		// restarts.
		ada.kill()
		ben.awaitAbsent(dan)
		ben.awaitAbsent(ada)
		ben.awaitMetric("delegate_present", `delegate="cyd"`, 1)
		ada.start()
		for _, d := range hidden {
			d.awaitMetric("delegates_present", "", 4)
		}
		eve.must("-C", "work", "put", "notes", "small", "text=back")
		eve.must("-C", "work", "commit", "-m", "The relay is back")
		eve.must("-C", "work", "push")
	})
}

// TestDelegatesFindEachOtherOnLAN runs a network whose Directory has no hosts or ports, and in which a
// machine changes its address. It also checks that a daemon with the default settings sends no packets at
// all.
func TestDelegatesFindEachOtherOnLAN(t *testing.T) {
	inNamespaces(t, func(w *virtualLAN) {
		quiet, quietID := newDelegate(w.site("quiet"))
		quiet.nft("table ip count {\n chain out {\n type filter hook output priority 0\n oifname eth0 counter\n }\n}\n")
		quiet.must("init", quiet.repository())
		quiet.start()

		var all []*delegate
		for _, name := range []string{"ada", "ben", "cyd"} {
			d, id := newDelegate(w.site(name))
			d.at, d.options, d.address = "0.0.0.0", []string{"--mdns"}, "aergo://"+id+"/"+faultRepository
			d.env = []string{"AERGO_MDNS=1"}
			all = append(all, d)
		}
		ada, ben, cyd := all[0], all[1], all[2]
		foundNetworkWith(ada, []string{"--mdns"}, all[1:], "--mdns")
		ada.must("-C", ada.repository(), "put", "accounts", "ada", "balance=1")
		ada.must("-C", ada.repository(), "commit", "-m", "On the LAN")

		w.run("ip", "-n", cyd.name, "address", "flush", "dev", "eth0")
		ben.awaitAbsent(cyd)
		w.run("ip", "-n", cyd.name, "address", "add", "10.77.0.99/24", "dev", "eth0")

		// A daemon's mirror also searches the LAN. A command does so only if AERGO_MDNS is set.
		copier, _ := newDelegate(w.site("copier"))
		if _, err := copier.try(t.Context(), "", "clone", cyd.address, "work"); err == nil || !strings.Contains(err.Error(), "is unknown") {
			t.Errorf("a clone without AERGO_MDNS: %v", err)
		}
		copier.options = []string{"--mdns", "--mirror", faultRepository + " from " + cyd.address + " every 1m"}
		copier.start()
		for _, d := range all {
			d.awaitMetric("delegates_present", "", 3)
		}
		must.Become(t, "the mirror has the row", func() bool {
			_, err := copier.try(t.Context(), "", "-C", copier.repository(), "get", "accounts", "ada")
			return err == nil
		})

		_, err := ada.try(t.Context(), "", "clone", "aergo://"+quietID+"/"+faultRepository, "work")
		if err == nil || !strings.Contains(err.Error(), "does not answer on the LAN") {
			t.Errorf("a daemon without mdns: %v", err)
		}
		if counted := quiet.nft("list table ip count"); !strings.Contains(counted, "packets 0 ") {
			t.Errorf("a daemon with the default settings has sent something:\n%s", counted)
		}
	})
}
