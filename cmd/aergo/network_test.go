package main

import (
	"aergo/cmd/aergo/network"

	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"sync/atomic"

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
		own, err := reservePort()
		ts.Check(err)
		ts.Setenv(name, own)
	}
}

// portsGiven counts the ports that reservePort has tried.
var portsGiven atomic.Int64

// reservePort returns an unused loopback address. No other test is given the same port in the meantime. Its
// range is above the ports of local networks, which are below 30,000, and below the ports of outgoing
// connections.
func reservePort() (string, error) {
	const first, count = 30000, 2700
	for range count {
		at := fmt.Sprintf("127.0.0.1:%d", first+(int64(os.Getpid())+portsGiven.Add(1))%count)
		if l, err := net.Listen("tcp", at); err == nil {
			return at, l.Close()
		}
	}
	return "", errors.New("no ports are free")
}
