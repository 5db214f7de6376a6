//go:build !linux

package ipc

import "io"

func bypassScheduler(in io.Reader, out io.Writer) (io.Reader, io.Writer) { return in, out }
