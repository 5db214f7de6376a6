//go:build !linux

package pipe

import "io"

func direct(in io.Reader, out io.Writer) (io.Reader, io.Writer) { return in, out }
