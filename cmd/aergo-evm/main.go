// Command aergo-evm runs the Ethereum Virtual Machine for aergo, which starts it as a child process when a
// contract call needs it. It is not meant to be run by hand.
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
		fmt.Fprintln(os.Stderr, "error: aergo-evm cannot be run directly; aergo starts it when a call needs the Ethereum virtual machine\nhint: see aergo help ethereum")
		os.Exit(2)
	}

	signal.Ignore(os.Interrupt) // aergo handles interrupts, and then ends this process
	runtime.GOMAXPROCS(1)       // aergo starts one process for each concurrent call
	debug.SetGCPercent(400)     // little memory outlives a job

	if err := machine.Serve(os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "aergo-evm:", err)
		os.Exit(1)
	}
}
