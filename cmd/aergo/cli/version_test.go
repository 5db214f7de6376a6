package cli

import (
	"os"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"
)

func TestVersionsAreNumbers(t *testing.T) {
	const dev = nextVersion + "-dev"
	for _, c := range []struct{ module, modified, want string }{
		{"", "", dev},
		{"(devel)", "", dev},
		{"v0.0.0-20261225183000-1a2b3c4d5e6f", "false", dev + ".20261225183000+1a2b3c4d"},
		{"v0.2.1-0.20261225183000-1a2b3c4d5e6f+dirty", "true", dev + ".20261225183000+1a2b3c4d.changed"},
		{"v0.3.0+dirty", "true", dev + ".20261225183000+1a2b3c4d.changed"},
		{"v0.3.0", "false", "0.3.0"},
	} {
		info := &debug.BuildInfo{Main: debug.Module{Version: c.module}}
		if c.modified != "" {
			info.Settings = []debug.BuildSetting{
				{Key: "vcs.revision", Value: "1a2b3c4d5e6f7a8b"}, {Key: "vcs.time", Value: "2026-12-25T18:30:00Z"},
				{Key: "vcs.modified", Value: c.modified},
			}
		}
		if got := releaseTag(info); got != c.want {
			t.Errorf("%q is %s, want %s", c.module, got, c.want)
		}
	}
}

func TestTheNextVersionIsDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../CHANGELOG.md")
	heading := regexp.MustCompile(`\A# Changelog\n[^#]*## ` + regexp.QuoteMeta(strings.TrimSuffix(nextVersion, ".0")) + `\b`)
	if err != nil || !heading.Match(page) {
		t.Errorf("the first release in CHANGELOG.md is not %s: %v", nextVersion, err)
	}
}
