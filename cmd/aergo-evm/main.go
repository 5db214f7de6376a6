// Command aergo-evm is Ethereum's machine. aergo starts it when a call needs it; it is of no use by itself.
package main

import (
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"

	"aergo/cmd/aergo-evm/machine"
)

func main() {
	if len(os.Args) != 2 || os.Args[1] != "serve" {
		fmt.Fprintln(os.Stderr, "error: aergo-evm is started by aergo, when a call needs Ethereum's machine\nhint: aergo help ethereum")
		os.Exit(2)
	}

	signal.Ignore(os.Interrupt) // it is for aergo to end, and then for this
	runtime.GOMAXPROCS(1)       // aergo starts one for each call that runs at the same time
	debug.SetGCPercent(400)     // little outlives a job

	if err := machine.Serve(os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "aergo-evm:", err)
		os.Exit(1)
	}
}
