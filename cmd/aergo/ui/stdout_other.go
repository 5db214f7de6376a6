//go:build !windows

package ui

import (
	"io"
	"os"
)

func standardOutput() io.Writer { return os.Stdout }
