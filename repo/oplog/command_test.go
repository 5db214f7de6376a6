package oplog

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5/memfs"

	"aergo/internal/test/must"
)

func TestCommandTagsNeedNoNewMember(t *testing.T) {
	for _, e := range []Entry{
		{N: 5, Verb: "commit", Args: []string{"sync"}, First: 3, Command: "link add"},
		{N: 5, Verb: "seal", Daemon: true},
		{N: 5, Verb: "seal", First: 4, Command: "sync", Daemon: true},
	} {
		line, err := encode(e)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := decode(line); err != nil || !reflect.DeepEqual(got, e) {
			t.Errorf("%+v is read as %+v: %v", e, got, err)
		}

		var released struct { // the JSON members that aergo 0.3 accepts
			N, Time, Who, Verb, Args, Refs, Pools json.RawMessage
		}
		strict := json.NewDecoder(bytes.NewReader(line[crcDigits+1:]))
		strict.DisallowUnknownFields()
		if err := strict.Decode(&released); err != nil {
			t.Errorf("%s: %v", line, err)
		}
	}
}

func TestArgumentsCannotForgeTags(t *testing.T) {
	stored, err := New(memfs.New(), "log").Append(t.Context(), Entry{Verb: "put", Args: []string{daemonTag}})
	if err != nil || stored.Daemon || len(stored.Args) != 1 {
		t.Errorf("stored as %+v: %v", stored, err)
	}
}

// TestRepairKeepsCommandsTogether repairs a log in which entries 2 to 4 belong to one sync, after losing each
// of its lines in turn.
func TestRepairKeepsCommandsTogether(t *testing.T) {
	for lost, want := range []string{"[4 1 1 1]", "[4 2 2 1]", "[4 2 2 1]", "[4 2 2 1]", "[2 2 2 1]"} {
		fs := memfs.New()
		log := New(fs, path)
		for _, e := range []Entry{{}, {}, {First: 2, Command: "sync"}, {First: 2, Command: "sync"}, {}} {
			_, err := log.Append(t.Context(), e)
			must.Do(t, err)
		}
		lines := strings.SplitAfter(content(t, fs), "\n")
		lines[lost] = "unreadable\n"

		log = New(withContent(t, strings.Join(lines, "")), path)
		_, err := log.Repair(t.Context())
		must.Do(t, err)
		var starts []uint64
		for e, err := range log.List(t.Context()) {
			must.Do(t, err)
			starts = append(starts, e.Start())
		}
		if got := fmt.Sprint(starts); got != want {
			t.Errorf("without line %d, the commands start at %s, want %s", lost+1, got, want)
		}
	}
}

func TestByCommandCombinesRuns(t *testing.T) {
	log := New(memfs.New(), "log")
	for i, first := range []uint64{0, 0, 2, 2, 0, 2} {
		move := Change{Name: "branches/master", Before: json.RawMessage(fmt.Sprint(i)), After: json.RawMessage(fmt.Sprint(i + 1))}
		if _, err := log.Append(t.Context(), Entry{First: first, Refs: []Change{move}}); err != nil {
			t.Fatal(err)
		}
	}

	got := ""
	for e, err := range ByCommand(log.List(t.Context())) {
		if err != nil {
			t.Fatal(err)
		}
		got += fmt.Sprintf("%d:%s-%s ", e.N, e.Refs[0].Before, e.Refs[0].After)
	}
	if want := "6:5-6 5:4-5 4:1-4 1:0-1 "; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
