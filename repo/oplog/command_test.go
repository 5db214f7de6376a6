package oplog

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"testing"

	"github.com/go-git/go-billy/v5/memfs"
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

		var released struct { // the members that 0.3 knows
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
