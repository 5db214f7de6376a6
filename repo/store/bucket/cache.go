package bucket

import (
	"cmp"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"aergo/internal/atomicfile"
	"aergo/repo/durable"
)

const (
	// blockBytes is the size of the blocks in which file data is fetched from the object store and cached.
	blockBytes = 256 << 10
	// touchAge is how stale a block's modification time may get before a read updates it. The time records
	// the block's last use.
	touchAge = time.Hour
)

// cache keeps blocks of file data from the object store on the local disk. Several processes may share one
// folder. Each cache file appears atomically. It has a checksum, because it is not synced and a system crash
// may corrupt it.
type cache struct {
	folder string      // empty if caching is disabled
	limit  int64       // in bytes
	isOff  atomic.Bool // nothing more is saved

	mu    sync.Mutex
	added int64 // bytes added since the folder was last measured
}

// measureShare sets how often the folder's size is measured: after limit/measureShare bytes have been added.
// The same amount is kept free, so that the limit holds between measurements.
const measureShare = 16

// newCache returns a cache whose count of added bytes starts at a random value. That count triggers the
// measuring of the folder's size. If it started at zero, commands that each add little would never measure
// the folder, and it would grow without bound.
func newCache(folder string, limit int64) *cache {
	return &cache{folder: folder, limit: limit, added: rand.Int64N(limit/measureShare + 1)}
}

func blockName(object string, n int64) string { return object + "." + strconv.FormatInt(n, 10) }

// checksum covers a block's name too. So it rejects the blocks of aergo 0.5, which may be error pages.
func checksum(name string, data []byte) uint32 {
	table := crc32.MakeTable(crc32.Castagnoli)
	return crc32.Update(crc32.Checksum([]byte(name), table), table, data)
}

// load returns a block from the disk, or nil if it is missing or damaged.
func (c *cache) load(name string) []byte {
	if c.folder == "" {
		return nil
	}
	path := filepath.Join(c.folder, name)
	data, err := os.ReadFile(path)
	if err != nil || len(data) < 4 || binary.BigEndian.Uint32(data[len(data)-4:]) != checksum(name, data[:len(data)-4]) {
		return nil
	}
	if info, err := os.Stat(path); err == nil && time.Since(info.ModTime()) > touchAge {
		now := time.Now()
		_ = os.Chtimes(path, now, now) // record the use for evict
	}
	return data[:len(data)-4]
}

// has reports whether a block is on the disk.
func (c *cache) has(name string) bool {
	if c.folder == "" {
		return false
	}
	_, err := os.Stat(filepath.Join(c.folder, name))
	return err == nil
}

// saveAll writes data to the cache on disk, in blocks of blockBytes. data is the content of the named object,
// starting at its block n.
func (c *cache) saveAll(object string, n int64, data []byte) {
	for block := range slices.Chunk(data, blockBytes) {
		c.save(blockName(object, n), block)
		n++
	}
}

// save writes a downloaded piece of an object to the cache on disk. Errors are ignored, since the piece can
// be fetched again.
func (c *cache) save(name string, data []byte) {
	if c.folder == "" || c.isOff.Load() {
		return
	}
	sum := binary.BigEndian.AppendUint32(nil, checksum(name, data))
	if writeFile(filepath.Join(c.folder, name), data, sum) != nil {
		return
	}
	c.mu.Lock()
	c.added += int64(len(data))
	full := c.added > c.limit/measureShare
	if full {
		c.added = 0
	}
	c.mu.Unlock()
	if full {
		c.evict()
	}
}

// writeFile writes a file atomically, without syncing it.
func writeFile(path string, pieces ...[]byte) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".new-")
	if errors.Is(err, os.ErrNotExist) {
		if err = os.MkdirAll(filepath.Dir(path), 0o700); err == nil {
			f, err = os.CreateTemp(filepath.Dir(path), ".new-")
		}
	}
	if err != nil {
		return err
	}
	for _, data := range pieces {
		if err == nil {
			_, err = f.Write(data)
		}
	}
	return atomicfile.Commit(atomicfile.OS{}, f.Name(), path, errors.Join(err, f.Close()))
}

// retain removes the cached blocks of every object that is not listed in the argument objects, since these
// blocks may hold erased data.
func (c *cache) retain(objects map[string]bool) {
	if c.folder == "" {
		return
	}
	entries, err := os.ReadDir(c.folder)
	if err != nil {
		return // the folder does not exist yet
	}
	for _, e := range entries {
		if object, _, _ := strings.Cut(e.Name(), "."); !objects[object] {
			_ = os.Remove(filepath.Join(c.folder, e.Name()))
		}
	}
}

// evict removes the least recently used blocks of cached file data until a tenth of the cache's size limit is
// free.
func (c *cache) evict() {
	entries, err := os.ReadDir(c.folder)
	if err != nil {
		return
	}
	type cachedFile struct {
		name  string
		at    time.Time
		bytes int64
	}
	var all []cachedFile
	total := int64(0)
	for _, e := range entries {
		if info, err := e.Info(); err == nil && durable.IsFile(info) && e.Name() != rootName {
			all = append(all, cachedFile{e.Name(), info.ModTime(), info.Size()})
			total += info.Size()
		}
	}
	if total <= c.limit-c.limit/measureShare {
		return
	}
	slices.SortFunc(all, func(a, b cachedFile) int { return cmp.Or(a.at.Compare(b.at), cmp.Compare(a.name, b.name)) })
	for _, u := range all {
		if total <= c.limit-c.limit/10 {
			break
		}
		if os.Remove(filepath.Join(c.folder, u.name)) == nil {
			total -= u.bytes
		}
	}
}
