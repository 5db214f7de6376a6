//go:build !counted

package main

import (
	"os"

	"aergo/cmd/aergo/cli"
)

func watchMemory() *cli.Memory { return cli.WatchMemory() }

func exit(code int) { os.Exit(code) }
