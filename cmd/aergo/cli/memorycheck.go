package cli

import (
	"archive/zip"
	"cmp"
	"fmt"
	"math"
	"os"
	"strings"
	"syscall"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"aergo/cmd/aergo/ui"
)

// importBytes returns the minimum memory that importing a file needs: three times its size or, for a large
// file, whose rows spill to a temporary file, 256 MiB plus half its size.
func importBytes(fileBytes int64) int64 { return min(3*fileBytes, 256<<20+fileBytes/2) }

// reservedBytes is the address space that Go reserves, 64 MiB at a time, before it needs it. It counts
// against an address space limit, as does the mapped input file.
const reservedBytes = 128 << 20

// CheckFitsMemory fails with ENOMEM if there is too little free memory to import files of the given total
// size, and to hold heldBytes besides. Running out of memory later would end the process without any advice.
func CheckFitsMemory(fileBytes, heldBytes int64) error {
	needed, free := importBytes(fileBytes)+heldBytes, memoryFree("/", cgroupLimit())
	if addresses := addressesFree("/"); addresses < math.MaxInt64 {
		needed, free = needed+fileBytes+reservedBytes, min(free, addresses)
	}
	if needed <= free {
		return nil
	}
	return fmt.Errorf("importing a file of %s needs at least %s of memory, but only %s are free: %w",
		ui.Bytes(fileBytes), ui.Bytes(needed), ui.Bytes(free), syscall.ENOMEM)
}

// CheckWorkbookFits is CheckFitsMemory for a workbook that is to be tracked. Its XML is edited in a few huge
// blocks, which can fail to be allocated before WatchMemory gets its turn.
func CheckWorkbookFits(path string) error {
	const copies, mostBytes = 5, 1 << 40 // a file may state any size, which must not overflow the sum
	z, err := zip.OpenReader(path)
	if err != nil { // reading the workbook reports it
		return nil
	}
	var packed, unpacked uint64
	for _, f := range z.File {
		packed, unpacked = packed+min(f.CompressedSize64, mostBytes), unpacked+min(f.UncompressedSize64, mostBytes)
	}
	return cmp.Or(CheckFitsMemory(int64(packed), int64(copies*unpacked)), z.Close())
}

// memoryCeiling returns the most memory that Go's runtime can hold, given that it has mapped so many bytes.
// It returns math.MaxInt64 if its limit and the files under root give no bound.
func memoryCeiling(root string, limit, mappedBytes int64) int64 {
	const spareBytes = 16 << 20 // for what the runtime does not count
	most := int64(math.MaxInt64)
	if free := memoryFree(root, limit); free < math.MaxInt64 {
		most = readStatus(root, "RssAnon:") + readStatus(root, "VmSwap:") + max(0, free-spareBytes)
	}
	if addresses := addressesFree(root); addresses < math.MaxInt64 {
		most = min(most, mappedBytes+max(0, addresses-reservedBytes))
	}
	return most
}

// checkRoom fails with ENOMEM if a live heap leaves too little room below the ceiling for garbage. The
// collector would then fall behind, and the heap outgrow the ceiling.
func checkRoom(liveBytes, ceilingBytes int64) error {
	if liveBytes+liveBytes/4 <= ceilingBytes {
		return nil
	}
	return WithHint("free some memory, or use a larger machine; aergo status shows where the command has stopped",
		fmt.Errorf("the command needs more than the %s of memory that it can get: %w", ui.Bytes(ceilingBytes), syscall.ENOMEM))
}

// cgroupLimit returns the memory limit of the process's cgroup, which containers and systemd's MemoryMax set.
func cgroupLimit() int64 {
	limit, err := memlimit.FromCgroup()
	if err != nil { // there is no limit, or the system does not show it
		return math.MaxInt64
	}
	return int64(min(limit, math.MaxInt64))
}

// memoryFree returns the number of bytes that this process may still allocate, according to its limit and to
// Linux's proc files under root. It returns math.MaxInt64 if they give no bound.
func memoryFree(root string, limit int64) int64 {
	free := int64(math.MaxInt64)
	if available := readNumber(root+"proc/meminfo", "MemAvailable:"); available > 0 {
		free = (available + readNumber(root+"proc/meminfo", "SwapFree:")) << 10
	}
	if limit < math.MaxInt64 {
		free = min(free, max(0, limit-readStatus(root, "RssAnon:")))
	}
	return free
}

// addressesFree returns the address space that remains under ulimit -v, according to the proc files under
// root. It returns math.MaxInt64 if there is no limit.
func addressesFree(root string) int64 {
	if most := readNumber(root+"proc/self/limits", "Max address space"); most > 0 {
		return max(0, most-readStatus(root, "VmSize:"))
	}
	return math.MaxInt64
}

// readStatus returns one of the process's sizes in bytes.
func readStatus(root, label string) int64 { return readNumber(root+"proc/self/status", label) << 10 }

// readNumber returns the number after a label in a file, or 0 if there is none, as on systems without /proc.
func readNumber(file, label string) (n int64) {
	text, _ := os.ReadFile(file)
	_, rest, _ := strings.Cut(string(text), label)
	_, _ = fmt.Sscan(rest, &n)
	return n
}
