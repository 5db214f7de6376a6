package encrypt

import (
	"fmt"
	"io/fs"
	"math"
	"syscall"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/inventory"
	"aergo/repo/durable"
)

// checkRoom fails unless there is room to rewrite the files of the folders, one at a time. A repository that
// is only partly encrypted cannot even be read.
func checkRoom(folders []billy.Filesystem) error {
	const blockBytes, spareBytes = 4 << 10, 64 << 10
	for _, folder := range folders {
		free := durable.FreeBytes(folder)
		if free == math.MaxInt64 {
			continue
		}

		var largest, growth int64
		err := inventory.Walk(folder, inventory.Plain, func(name string, info fs.FileInfo) error {
			largest = max(largest, info.Size())
			growth += info.Size()/64 + min(info.Size(), blockBytes)
			if others, more := durable.OtherNames(folder, name); len(others)+more > 0 { // another clone keeps the old file
				growth += info.Size()
			}
			return nil
		})
		if err != nil {
			return err
		}
		if needed := largest + growth + spareBytes; needed > free {
			return fmt.Errorf("encrypting needs %d kB in %s, which has %d kB: %w", needed/1000, folder.Root(), free/1000, syscall.ENOSPC)
		}
	}
	return nil
}
