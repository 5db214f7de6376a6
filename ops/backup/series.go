package backup

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/go-git/go-billy/v5"

	"aergo/repo/durable"
)

// A series is a folder of numbered archives that share the packs stored next to them.

const seriesSuffix = ".tar"

// SeriesName returns the file name of archive number n in a series.
func SeriesName(n uint64) string { return fmt.Sprintf("%08d%s", n, seriesSuffix) }

// SeriesNumbers returns the numbers of the archives in a folder, ascending.
func SeriesNumbers(fs billy.Filesystem) ([]uint64, error) {
	infos, err := durable.List(fs, ".")
	if err != nil {
		return nil, err
	}
	var all []uint64
	for _, info := range infos { // sorted by name, and all numbers have 8 digits
		digits, ok := strings.CutSuffix(info.Name(), seriesSuffix)
		if n, err := strconv.ParseUint(digits, 10, 64); ok && err == nil && SeriesName(n) == info.Name() {
			all = append(all, n)
		}
	}
	return all, nil
}

// OpenNewest opens the newest archive of a series. The error wraps ErrIncomplete if there is none.
func OpenNewest(fs billy.Filesystem) (*ArchiveFolder, error) {
	all, err := SeriesNumbers(fs)
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%w: the folder contains no backups", ErrIncomplete)
	}
	return OpenArchive(fs, SeriesName(all[len(all)-1]))
}

// OpenPath opens the archive at a path of the operating system, or the newest one if the path is the folder
// of a series. It returns nil if the path is neither.
func OpenPath(path string) (*ArchiveFolder, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, nil // not an archive; the caller reports the bad path
	}
	if durable.IsFile(info) {
		return OpenArchive(durable.Disk(filepath.Dir(path)), filepath.Base(path))
	}
	all, err := SeriesNumbers(durable.Disk(path))
	if err != nil || len(all) == 0 {
		return nil, nil
	}
	return OpenNewest(durable.Disk(path))
}
