package durable

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/hint"
	"aergo/internal/lists"
)

// listTries limits the attempts of List to read a folder whose files keep vanishing.
const listTries = 1000

// List returns the entries of a folder, sorted by name, while other processes may change it. For a missing
// folder the error wraps os.ErrNotExist. osfs also returns that error if a file disappears during the read,
// and callers would mistake the folder for missing, so List retries in that case.
func List(from billy.Filesystem, folder string) ([]os.FileInfo, error) {
	for tries := 1; ; tries++ {
		infos, err := from.ReadDir(folder)
		if !errors.Is(err, os.ErrNotExist) {
			return infos, err
		}
		if _, gone := from.Lstat(folder); gone != nil {
			return nil, err
		}
		if tries == listTries {
			return nil, hint.With(fmt.Errorf("list %s: files were removed during every attempt to list them", folder),
				"another command is changing the repository; try again once it has finished")
		}
	}
}

// Names returns the names in a folder as List does. On a disk it does not stat each file, so thousands cost
// little.
func Names(from billy.Filesystem, folder string) ([]string, error) {
	if d, ok := from.(*disk); ok {
		return readSorted(d.path(folder), (*os.File).Readdirnames, strings.Compare)
	}
	if layer, ok := from.(interface {
		Names(folder string) ([]string, error)
	}); ok {
		return layer.Names(folder)
	}
	infos, err := List(from, folder)
	names := lists.Map(infos, os.FileInfo.Name)
	return names, err
}

// readSorted returns all entries that read yields for the folder at, sorted by order.
func readSorted[T any](at string, read func(*os.File, int) ([]T, error), order func(a, b T) int) ([]T, error) {
	f, err := os.Open(at)
	if err != nil {
		return nil, err
	}
	out, err := read(f, -1)
	slices.SortFunc(out, order)
	return out, errors.Join(err, f.Close())
}
