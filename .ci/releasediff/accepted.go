package main

import (
	"fmt"
	"path"
	"strings"
)

// entry accepts the differences that match three patterns.
type entry struct {
	story, command, subject string

	line   int
	isUsed bool
}

type acceptedList []*entry

// parseAccepted returns the entries of one release. A paragraph of text is a reason, in lines that begin with
// #, followed by entries: VERSION STORY COMMAND SUBJECT.
func parseAccepted(text, version string) (all acceptedList, _ error) {
	hasReason := false
	for i, line := range strings.Split(text, "\n") {
		switch words := strings.Fields(line); {
		case len(words) == 0:
			hasReason = false
		case words[0] == "#":
			hasReason = hasReason || len(words) > 1
		case len(words) != 4:
			return nil, fmt.Errorf("line %d: want VERSION STORY COMMAND SUBJECT", i+1)
		case !hasReason:
			return nil, fmt.Errorf("line %d: its paragraph gives no reason", i+1)
		case words[0] == version:
			all = append(all, &entry{story: words[1], command: words[2], subject: words[3], line: i + 1})
		}
	}
	return all, nil
}

// excuse reports whether an entry accepts d, and marks the first such entry as used.
func (all acceptedList) excuse(d difference) bool {
	for _, e := range all {
		if matches(e.story, d.story) && matches(e.command, d.command) && matches(e.subject, d.subject) {
			e.isUsed = true
			return true
		}
	}
	return false
}

func matches(pattern, name string) bool {
	is, _ := path.Match(pattern, name) // a malformed pattern matches nothing, and so is reported as unused
	return is || pattern == "*"
}
