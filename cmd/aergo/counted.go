//go:build counted

package main

// With the tag counted the program reports to TestStart how much work it has done.

import (
	"fmt"
	"os"
	"runtime"

	"aergo/cmd/aergo/cli"
)

// watchMemory starts no watch: that looks as time passes, and so would work more on a busy machine.
func watchMemory() *cli.Memory { return nil }

// exit ends the process with a line on all that it has allocated, before main as well.
func exit(code int) {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	fmt.Fprintf(os.Stderr, "exit with %d bytes, %d allocs\n", m.TotalAlloc, m.Mallocs)
	os.Exit(code)
}
