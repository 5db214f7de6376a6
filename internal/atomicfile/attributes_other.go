//go:build !linux && !darwin && !windows

package atomicfile

import (
	"io/fs"
	"os"
)

func copyAttributes(*os.File, string, fs.FileInfo) {}
