package partfolder

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"

	"aergo/internal/problem"
)

// A level is what the names directly in one folder say about the parts in it and below it.
type level struct {
	has map[string]bool // nil if the folder may not be listed
	log string          // the name of a log that alone says which files count
	// unfinished is the error for a job that has left its marker.
	unfinished error
	// isDiscarded has the files that a job on Databricks has replaced, or has written in a task that failed.
	isDiscarded map[string]bool
}

// newLevel reads the markers among the names in dir, which is "" or ends with a slash.
func newLevel(ctx context.Context, p place, dir string, names []string) (*level, error) {
	l := &level{has: map[string]bool{}, isDiscarded: map[string]bool{}}
	for _, name := range names {
		l.has[name] = true
		if isLog(name) {
			l.log = name
		}
		l.unfinished = cmp.Or(l.unfinished, checkFinished(name))
	}
	if l.log != "" || l.unfinished != nil {
		return l, nil
	}
	return l, l.readCommits(ctx, p, dir)
}

// check fails if the parts are not the whole table, or are more than the table. dir leads to the folder.
func (l *level) check(dir string) error {
	if l.log != "" {
		return logError(dir + l.log)
	}
	return l.unfinished
}

// isLog reports whether a name is that of the log of Delta, Hudi or a stream of Spark's. Hudi also marks each
// partition, whose folders can have any name.
func isLog(name string) bool {
	return name == "_delta_log" || name == "_spark_metadata" || name == ".hoodie" || strings.HasPrefix(name, ".hoodie_partition_metadata")
}

// An Iceberg table has these two folders.
const (
	icebergData = "data"
	icebergLog  = "metadata"
)

// isIcebergVersion reports whether a file in the folder icebergLog describes a version of a table.
func isIcebergVersion(name string) bool {
	return strings.HasSuffix(strings.TrimSuffix(name, ".gz"), ".metadata.json")
}

func logError(log string) error {
	return problem.Usagef("let Spark, DuckDB or pandas read the table and write it to a new folder as Parquet, and give that to aergo import",
		"only the log in %s says which of the files belong to the table, and which rows are deleted", log)
}

// isStaging reports whether a folder holds the parts of a job until it ends.
func isStaging(name string) bool {
	return name == "_temporary" || name == "__magic" || strings.HasPrefix(name, "__magic_job-") || strings.HasPrefix(name, ".spark-staging-")
}

// checkFinished fails if a name shows that a program is writing the folder, or has died while it did.
func checkFinished(name string) error {
	switch {
	case name == guardName:
		return problem.Usagef("wait until it has ended; if it has failed, remove the folder and run aergo export again",
			"the export into this folder is not finished")
	case isStaging(name), strings.HasSuffix(name, "._COPYING_"):
		return unfinishedError(name, name)
	}
	return nil
}

func unfinishedError(marker, remains string) error {
	return problem.Usagef("wait until it has ended; if it has failed, run it again, and remove "+remains+" before aergo import",
		"the job that writes this folder is not finished: it has left %s", marker)
}

// isOfSpark reports whether a part has the name that Spark gives it, with a UUID, except on Databricks.
func isOfSpark(name string) bool {
	matches, _ := path.Match("part-[0-9]*-????????-????-????-????-????????????*", name) // the pattern is valid
	return matches && jobOf(name) == ""
}

// noSuccessError is for a part of Spark's without the marker of success. With the second version of Hadoop's
// committer, a job that fails removes _temporary, and leaves the parts of the tasks that had ended.
func noSuccessError(part string) error {
	return problem.Usagef("run the job again; if you know that it has succeeded, put an empty file "+successName+" into its folder",
		"Spark has written %s but no %s, so its job may be unfinished, and --delete-missing would delete the other rows", part, successName)
}

// On Databricks a job writes its parts straight into their folder, after the marker _started_ID. It ends with
// _committed_ID, which lists the files that it has added and removed there. Removed files stay for days.
const (
	startedPrefix   = "_started_"
	committedPrefix = "_committed_"
)

// jobOf returns the ID in a name such as part-00000-tid-ID-..., or "".
func jobOf(name string) string {
	words := strings.SplitN(name, "-", 5)
	if len(words) < 5 || words[0] != "part" || words[2] != "tid" {
		return ""
	}
	return words[3]
}

// readCommits follows the markers of Databricks.
func (l *level) readCommits(ctx context.Context, p place, dir string) error {
	var markers, parts []string
	for _, name := range slices.Sorted(maps.Keys(l.has)) {
		if strings.HasPrefix(name, startedPrefix) || strings.HasPrefix(name, committedPrefix) {
			markers = append(markers, name)
		} else if jobOf(name) != "" {
			parts = append(parts, name)
		}
	}

	isAdded, hasList := map[string]bool{}, map[string]bool{}
	for _, name := range markers {
		job, ok := strings.CutPrefix(name, committedPrefix)
		if !ok {
			continue
		}
		data, err := p.load(ctx, dir+name)
		if err != nil {
			return err
		}
		if len(data) == 0 && !slices.ContainsFunc(parts, func(part string) bool { return jobOf(part) != job }) {
			continue // all tasks have ended, and there is nothing to remove
		}
		var commit struct{ Added, Removed []string }
		if err := json.Unmarshal(data, &commit); err != nil {
			l.unfinished = unfinishedError("half of "+name, name)
			return nil
		}
		hasList[job] = true
		for _, file := range commit.Added {
			isAdded[file] = true
		}
		for _, file := range commit.Removed {
			l.isDiscarded[file] = true
		}
	}

	for _, part := range parts {
		l.isDiscarded[part] = l.isDiscarded[part] || hasList[jobOf(part)] && !isAdded[part]
	}
	for _, name := range markers {
		job, ok := strings.CutPrefix(name, startedPrefix)
		if ok && !l.has[committedPrefix+job] && !l.isDiscarded[name] {
			l.unfinished = unfinishedError(name, "that and the parts with tid-"+job)
			return nil
		}
	}
	for _, part := range slices.Sorted(maps.Keys(isAdded)) {
		if !l.has[part] && !l.isDiscarded[part] {
			l.unfinished = problem.Usagef("copy the whole folder, or run its job again", "the job's output is not whole: %s is missing", part)
			return nil
		}
	}
	return nil
}
