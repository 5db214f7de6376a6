//go:build unix

package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

func readProjectFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("../../" + name)
	must.Do(t, err)
	return string(text)
}

// The dashboard and the alerts use only metrics that the manual lists. Other tests compare that list with the
// daemon, and net/monitor checks the metrics of networks.
func TestContribDashboardAndAlertsUseOnlyDocumentedMetrics(t *testing.T) {
	dashboard := readProjectFile(t, "contrib/grafana/aergo.json")
	if !json.Valid([]byte(dashboard)) {
		t.Error("the dashboard is no JSON")
	}

	ofDaemons := readProjectFile(t, "docs/operating/daemon.md")
	for _, name := range regexp.MustCompile(`aergo_\w+`).FindAllString(dashboard+readProjectFile(t, "contrib/prometheus/host.yml"), -1) {
		family := regexp.MustCompile(`_seconds_(count|bucket)$`).ReplaceAllString(name, "_seconds")
		if !strings.Contains(ofDaemons, "`"+family+"`") && !strings.HasPrefix(name, "aergo_network_") {
			t.Errorf("there is no metric %s", name)
		}
	}
}

// The package's install script restarts the daemon only on an upgrade. The test runs it with stubs for
// systemctl and aergo.
func TestContribUpgradeRestarts(t *testing.T) {
	dir := t.TempDir()
	script := strings.ReplaceAll(readProjectFile(t, "contrib/package/after-install"), "/run/systemd/system", dir)
	for name, does := range map[string]string{"systemctl": `echo "$1"; [ "$1" != "$FAILS" ]`, "aergo": `[ "$FAILS" != settings ]`} {
		must.Do(t, os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+does+"\n"), 0o700))
	}

	for _, c := range []struct {
		args, fails string
		restarts    bool
	}{
		{"configure", "", false}, {"1", "", false}, {"abort-upgrade 0.3", "", false}, {"configure 0.2", "", true}, {"2", "", true},
		{"2", "is-active", false}, {"2", "settings", false}, {"2", "try-restart", true},
	} {
		cmd := exec.Command("/bin/sh", append([]string{"-c", script, "after-install"}, strings.Fields(c.args)...)...)
		cmd.Env = []string{"PATH=" + dir, "FAILS=" + c.fails}
		if out, err := cmd.Output(); err != nil || strings.Contains(string(out), "try-restart") != c.restarts {
			t.Errorf("%+v: %v: %s", c, err, out)
		}
	}
}
