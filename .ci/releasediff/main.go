// Command releasediff compares what two programs have answered to the stories of a release. .ci/release
// records the answers, and runs it:
//
//	releasediff VERSION STORIES OLD NEW ACCEPTED
//
// OLD and NEW are folders with a record of each story that matches the pattern STORIES. It fails for each
// difference that the file ACCEPTED does not list, and for each listed difference that no longer occurs.
package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

func main() {
	if len(os.Args) != 6 {
		fmt.Fprintln(os.Stderr, "usage: releasediff VERSION STORIES OLD NEW ACCEPTED")
		os.Exit(2)
	}
	faults, summary, err := check(os.Args[1], os.Args[2], os.Args[3], os.Args[4], os.Args[5])
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}

	for _, fault := range faults {
		fmt.Println(fault)
	}
	fmt.Println(summary)
	if len(faults) > 0 {
		fmt.Printf("Mend each break. If a difference is a corrected result or deliberate, add it to %s with its reason.\n", os.Args[5])
		os.Exit(1)
	}
}

// check compares the records in two folders, and returns a line for each fault.
func check(version, stories, oldFolder, newFolder, acceptedFile string) (faults []string, summary string, _ error) {
	text, err := os.ReadFile(acceptedFile)
	if err != nil {
		return nil, "", err
	}
	accepted, err := parseAccepted(string(text), version)
	if err != nil {
		return nil, "", fmt.Errorf("%s: %w", acceptedFile, err)
	}
	files, err := os.ReadDir(oldFolder)
	if err != nil {
		return nil, "", err
	}
	if len(files) == 0 {
		return nil, "", fmt.Errorf("%s has no records", oldFolder)
	}

	var commands, withJSON, excused int
	for _, file := range files {
		before, err := readAnswers(filepath.Join(oldFolder, file.Name()))
		if err != nil {
			return nil, "", err
		}
		after, err := readAnswers(filepath.Join(newFolder, file.Name()))
		if err != nil {
			return nil, "", err
		}

		story := strings.TrimSuffix(file.Name(), ".jsonl")
		for _, d := range compareStory(story, before, after) {
			if accepted.excuse(d) {
				excused++
			} else {
				faults = append(faults, d.String())
			}
		}
		commands, withJSON = commands+len(before), withJSON+countJSON(before)
	}

	for _, e := range accepted {
		if !e.isUsed && matches(stories, e.story) {
			faults = append(faults, fmt.Sprintf("%s:%d: this difference no longer occurs", acceptedFile, e.line))
		}
	}
	return faults, fmt.Sprintf("release %s: %d stories, %d commands, %d with JSON; %d accepted differences, %d faults",
		version, len(files), commands, withJSON, excused, len(faults)), nil
}
