package document

import (
	"cmp"
	"regexp"
	"strings"

	"aergo/format/linemerge"
)

// RespellYAML gives the lines that aergo has written into text the quotes and tags that they have in one of
// the authors' versions. A line that an author has as it is stays. The caller must check the values.
// hasOwn reports whether a line has no place in any version.
func RespellYAML(text []byte, versions ...[]byte) (out []byte, hasOwn bool) {
	spelling, ending := regexp.MustCompile(`["']|![^\s"']* `), regexp.MustCompile(`( +#.*)?\r?\n?$`)
	split := func(data []byte) (lines, bare, ends []string) {
		for line := range strings.Lines(string(data)) {
			at := ending.FindStringIndex(line)[0]
			lines, bare, ends = append(lines, line[:at]), append(bare, spelling.ReplaceAllString(line[:at], "")), append(ends, line[at:])
		}
		return lines, bare, ends
	}
	lines, bare, ends := split(text)
	chosen := make([]string, len(lines))
	anywhere := map[string]string{} // for moved lines; empty if the versions have several spellings
	for _, version := range versions {
		theirs, theirBare, _ := split(version)
		for j, line := range theirs {
			if known, ok := anywhere[theirBare[j]]; ok && known != line {
				line = ""
			}
			anywhere[theirBare[j]] = line
		}
		for i, j := range linemerge.Align(bare, theirBare) {
			if j >= 0 && (chosen[i] == "" || theirs[j] == lines[i]) {
				chosen[i] = theirs[j]
			}
		}
	}
	for i, line := range lines {
		out = append(out, cmp.Or(chosen[i], anywhere[bare[i]], line)+ends[i]...)
		hasOwn = hasOwn || chosen[i] == "" && line != ""
	}
	return out, hasOwn
}
