package oplog

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
)

// Version 0.3 treats an unknown member of an entry as damage, and must be able to share a folder with later
// versions. So the file stores Entry.First, Entry.Command and Entry.Daemon as extra elements at the end of
// "args". They begin with a NUL byte, which no command-line argument can contain.
const (
	tagPrefix  = "\x00"
	commandTag = tagPrefix + "part of " // followed by First, a space and Command
	daemonTag  = tagPrefix + "by a daemon"
)

// packTags returns the entry as the file stores it, with First, Command and Daemon moved to the end of its
// arguments.
func (e Entry) packTags() Entry {
	e.Args = slices.Clip(e.Args)
	if e.First != 0 {
		e.Args = append(e.Args, fmt.Sprintf("%s%d %s", commandTag, e.First, e.Command))
	}
	if e.Daemon {
		e.Args = append(e.Args, daemonTag)
	}
	e.First = 0
	e.Command = ""
	e.Daemon = false
	return e
}

// unpackTags is the inverse of packTags.
func (e Entry) unpackTags() Entry {
	if n := len(e.Args); n > 0 && e.Args[n-1] == daemonTag {
		e.Daemon = true
		e.Args = e.Args[:n-1]
	}
	if n := len(e.Args); n > 0 && strings.HasPrefix(e.Args[n-1], commandTag) {
		number, name, _ := strings.Cut(strings.TrimPrefix(e.Args[n-1], commandTag), " ")
		first, err := strconv.ParseUint(number, 10, 64)
		if err == nil && first > 0 && first < e.N {
			e.First = first
			e.Command = name
			e.Args = e.Args[:n-1]
		}
	}
	if len(e.Args) == 0 {
		e.Args = nil
	}
	return e
}

// Start returns the number of the first entry that the same command wrote. It identifies the command.
func (e Entry) Start() uint64 {
	return cmp.Or(e.First, e.N)
}

// Combine returns the net effect of entries, which are given newest first. The result has the number, time
// and Verb of the newest entry. There must be at least one.
func Combine(entries []Entry) Entry {
	out := entries[0]
	if len(entries) == 1 {
		return out
	}

	var refs, pools changeSet
	for _, e := range entries {
		refs.prepend(e.Refs)
		pools.prepend(e.Pools)
	}
	out.Refs = slices.DeleteFunc(refs.changes, func(c Change) bool { return bytes.Equal(c.Before, c.After) })
	out.Pools = pools.changes
	return out
}

// changeSet combines changes of refs or of pools into a single [Change] for each name.
type changeSet struct {
	changes []Change
	index   map[string]int
}

// prepend adds changes that happened before all changes in the set.
func (s *changeSet) prepend(earlier []Change) {
	if s.index == nil {
		s.index = map[string]int{}
	}
	for _, c := range earlier {
		if i, ok := s.index[c.Name]; ok {
			s.changes[i].Before = c.Before
			continue
		}
		s.index[c.Name] = len(s.changes)
		s.changes = append(s.changes, c)
	}
}

// ByCommand combines each run of entries that one command wrote into a single entry. Both sequences are
// newest first. A command appears in several parts if another command ran at the same time.
func ByCommand(entries iter.Seq2[Entry, error]) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		var run []Entry // at most one entry, which combines the run so far
		flush := func() bool {
			more := len(run) == 0 || yield(run[0], nil)
			run = nil
			return more
		}

		for e, err := range entries {
			if len(run) > 0 && (err != nil || e.Start() != run[0].Start()) && !flush() {
				return
			}
			if err != nil {
				yield(Entry{}, err)
				return
			}
			run = []Entry{Combine(append(run, e))}
			if e.First == 0 && !flush() {
				return
			}
		}
		flush()
	}
}
