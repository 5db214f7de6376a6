package problem

import (
	"errors"
	"fmt"
	"io/fs"
	"testing"
)

func TestMessagePutsTheSummaryInPlaceOfTheSentinel(t *testing.T) {
	sentinel := errors.New("bad frame")
	kind := Kind{Sentinel: sentinel, Summary: "the data is damaged"}
	for format, want := range map[string]string{
		"%w":                "the data is damaged",
		"%w: too short":     "the data is damaged: too short",
		"pack 1: %w":        "the data is damaged: pack 1",
		"pack 1: %w: short": "the data is damaged: pack 1: short",
		"pack 1 has a %w":   "the data is damaged: pack 1 has a bad frame",
	} {
		if got := kind.Message(fmt.Errorf(format, sentinel)); got != want {
			t.Errorf("%q gives %q, want %q", format, got, want)
		}
	}
}

func TestSummaryAndHint(t *testing.T) {
	plain := errors.New("slot 3")
	explained := Explain(plain, "a node broke the rules", "check the node")
	for _, c := range []struct {
		name          string
		err           error
		message, hint string
		exit          Exit
	}{
		{"unforeseen", plain, Unexpected + ": slot 3", unexpectedKind().Hint, ExitBug},
		{"with a hint", WithHint("wait", plain), "slot 3", "wait", ExitBug},
		{"explained", fmt.Errorf("block: %w", explained), "a node broke the rules: block: slot 3", "check the node", ExitBug},
		{"explained, with a hint", WithHint("wait", explained), "a node broke the rules: slot 3", "wait", ExitBug},
		{"explained within its kind", Explain(fs.ErrNotExist, "no key", "make one"), "no key", "make one", ExitNotFound},
		{"of another kind", fmt.Errorf("%w: %w", fs.ErrNotExist, explained), "file does not exist: slot 3", "check the path", ExitNotFound},
	} {
		k := Of(t.Context(), c.err)
		if got := k.Message(c.err); got != c.message || k.Hint != c.hint || k.Exit != c.exit {
			t.Errorf("%s: %q, hint %q, exit %d; want %q, %q, %d", c.name, got, k.Hint, k.Exit, c.message, c.hint, c.exit)
		}
	}
}
