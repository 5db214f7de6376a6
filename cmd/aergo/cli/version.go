package cli

import (
	"runtime/debug"
	"strings"
)

// nextVersion is the version that is being made. It rises with the first commit after its tag.
const nextVersion = "0.4.0"

// Version returns the number of this program, which packages have as well.
func Version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	return releaseTag(info)
}

// releaseTag returns the tag of a release. Other builds come before the next version, by the rules of
// semantic versioning, in the order of their commits: package managers then take a later one for an upgrade.
func releaseTag(info *debug.BuildInfo) string {
	if tag, ok := strings.CutPrefix(info.Main.Version, "v"); ok && !strings.ContainsAny(tag, "-+") {
		return tag
	}
	var when, commit, changed string
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.time":
			when = "." + strings.Map(keepDigit, s.Value)
		case s.Key == "vcs.revision":
			commit = "+" + s.Value[:min(len(s.Value), 8)]
		case s.Key == "vcs.modified" && s.Value == "true":
			changed = ".changed"
		}
	}
	return nextVersion + "-dev" + when + commit + changed
}

// keepDigit makes strings.Map keep only digits.
func keepDigit(r rune) rune {
	if r < '0' || r > '9' {
		return -1
	}
	return r
}
