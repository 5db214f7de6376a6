package main

import (
	"aergo/cmd/aergo/network"
	"aergo/internal/test/loopback"

	"encoding/json"
	"fmt"

	"github.com/rogpeppe/go-internal/testscript"
)

// cmdLocal starts a local network, and waits until its nodes agree: local NAME ARGS... It sets NAME_1, NAME_2
// and so on to the nodes' addresses. The command unserve stops it.
func cmdLocal(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: local NAME ARGS...")
	}
	line := startService(ts, args[0], append([]string{"network", "local", "--json"}, args[1:]...))
	var said network.LocalJSON
	ts.Check(json.Unmarshal([]byte(line), &said))
	for i, n := range said.Nodes {
		ts.Setenv(fmt.Sprintf("%s_%d", args[0], i+1), n.Address)
	}
}

// cmdPort sets each named variable to an unused loopback address: port NAME...
func cmdPort(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 1 {
		ts.Fatalf("usage: port NAME...")
	}
	for _, name := range args {
		ts.Setenv(name, reservePort(ts))
	}
}

// reservePort returns a loopback address that is reserved until the story ends.
func reservePort(ts *testscript.TestScript) string {
	at, release, err := loopback.Reserve()
	ts.Check(err)
	ts.Defer(release)
	return at
}
