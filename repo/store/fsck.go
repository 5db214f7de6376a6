package store

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"

	"aergo/repo/crypt"
	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// Stats counts the data that Fsck has read.
type Stats struct {
	Packs, Indexes int
	Objects        int
	PackBytes      int64
	IndexBytes     int64
	// TornBytes counts the bytes after the last commit. Either they belong to a running writer, or they are
	// left over from a crash and the next Begin cuts them off.
	TornBytes int64
	Problems  int
}

// Fsck reads every byte of the store and checks every checksum and every hash, bypassing this process's
// caches and loaded indexes. It calls fn for each problem, and stops if fn returns an error. Damage is not an
// error of Fsck itself.
func (d *Disk) Fsck(ctx context.Context, fn func(problem *CorruptError) error) (Stats, error) {
	c := &checker{d: d, ctx: ctx, report: fn, progress: newMeter(ctx)}
	done := map[uint32]bool{}
	for {
		whole, err := c.checkPacks(done)
		if whole || err != nil {
			return c.Stats, err
		}
	}
}

// checkPacks checks the currently listed packs that are not in done. It returns false if another process has
// removed a pack in the meantime: its objects are then in a new pack, so the caller must list the packs
// again.
func (c *checker) checkPacks(done map[uint32]bool) (finished bool, err error) {
	sizes, err := c.d.dir.List()
	if err != nil {
		return false, fmt.Errorf("fsck: %w", err)
	}
	numbers := packNumbers(maps.Keys(sizes))
	c.progress.total = 0
	for _, n := range numbers {
		c.progress.total += sizes[packName(n)]
	}
	for i, n := range numbers {
		if done[n] {
			continue
		}
		p := newPack(n)
		p.size = sizes[p.name]
		_, hasIndex := sizes[indexName(n)]
		p.sealed = hasIndex || i < len(numbers)-1
		err := errors.Join(c.checkPack(p, hasIndex), p.close())
		if errors.Is(err, os.ErrNotExist) && !c.d.dir.Exists(p.name) {
			return false, nil
		}
		if err != nil {
			return false, fmt.Errorf("fsck: %w", err)
		}
		done[n] = true
		c.progress.before += p.size
	}
	return true, nil
}

type checker struct {
	progress *meter
	d        *Disk
	ctx      context.Context
	report   func(*CorruptError) error
	Stats
}

func (c *checker) reportProblem(e *CorruptError) error {
	c.Problems++
	return c.report(e)
}

// checkPack checks one pack: first its structure, then its frames, then its index. It skips the index unless
// hasIndex is set, since an index that is written during the check describes more than was read.
func (c *checker) checkPack(p *pack, hasIndex bool) error {
	file, err := c.d.dir.Open(p.name)
	if err != nil {
		return err
	}
	p.file, p.checked = file, true
	s := newScan(&c.d.dir, file, p, p.size, p.sealed)
	if err := s.run(p.number); err != nil {
		return fmt.Errorf("scan %s: %w", p.name, err)
	}
	c.Packs++
	c.PackBytes += p.size
	if !p.sealed && len(s.damage) == 0 {
		if err := c.checkTail(p, s); err != nil {
			return err
		}
	}
	for _, e := range append(s.damage, s.sums...) {
		if err := c.reportProblem(e); err != nil {
			return err
		}
	}
	seen := make(map[int64]bool, len(s.frames))
	for _, f := range s.frames {
		seen[f.offset] = true
		c.progress.reach(f.offset)
		if err := c.checkFrame(p, &slot{offset: f.offset, bytes: f.bytes}); err != nil {
			return err
		}
	}
	if !hasIndex {
		return nil
	}
	t, err := c.checkIndex(p, s)
	if t == nil || err != nil {
		return err
	}
	// Check the frames (compressed groups of objects) that the pack's index lists, but that the scan of the
	// pack has missed because of damage.
	for i := range t.Frames() {
		if x := t.Extent(i); !seen[int64(x.Offset)] {
			if err := c.checkFrame(p, &slot{offset: int64(x.Offset), bytes: int(x.Bytes)}); err != nil {
				return err
			}
		}
	}
	return nil
}

// holdsBefore reports whether the store has the object h, ignoring any copy at or after offset in the pack
// with the given number. This process may have indexed that part of the pack before it was damaged.
func (d *Disk) holdsBefore(h object.Hash, number uint32, offset int64) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	for _, p := range d.packs {
		if at, ok := p.find(h); ok && (p.number != number || at.slot.offset < offset) {
			return true
		}
	}
	return false
}

// checkTail decides whether the [Tail] of the last pack comes from an interrupted commit, or is a finished
// commit that was damaged. In the second case it checks the frames that remain of that commit.
func (c *checker) checkTail(p *pack, s *scanner) error {
	if err := c.d.refresh(); err != nil {
		return err
	}
	damage, err := c.d.checkTailUnreferenced(c.ctx, s.tail(), func(h object.Hash) bool { return c.d.holdsBefore(h, p.number, s.end) })
	if err != nil {
		return err
	}
	if size, err := c.d.dir.Size(p.file); damage == nil || err != nil || size != p.size {
		c.TornBytes += p.size - s.end // torn, or since committed by a running writer
		return err
	}
	s.damage = append(s.damage, damage)
	for _, f := range s.tailFrames {
		if err := c.checkFrame(p, &slot{offset: f.offset, bytes: f.bytes}); err != nil {
			return err
		}
	}
	return nil
}

func (c *checker) checkFrame(p *pack, s *slot) error {
	if err := c.ctx.Err(); err != nil {
		return err
	}
	f, err := c.d.readFrame(p, s)
	if damage, ok := errors.AsType[*CorruptError](err); ok {
		return c.reportProblem(damage)
	}
	if err != nil {
		return err
	}
	for i := range f.Objects {
		c.Objects++
		if actual, ok := f.Verify(i); !ok {
			if err := c.reportProblem(p.badObject(s.offset, f.Objects[i].Hash, actual)); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkIndex checks the index file of p against a scan of the pack, and returns the index if it can be read.
// A missing index is not damage.
func (c *checker) checkIndex(p *pack, s *scanner) (*packfile.Table, error) {
	name := indexName(p.number)
	raw, err := c.d.dir.ReadAll(name, maxIndexBytes)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if errors.Is(err, crypt.ErrSegment) {
		return nil, c.reportProblem(&CorruptError{File: name, Reason: crypt.ErrSegment.Error()})
	}
	if err != nil {
		return nil, err
	}
	c.Indexes++
	c.IndexBytes += int64(len(raw))
	t, err := packfile.DecodeTable(raw)
	if err != nil {
		return nil, c.reportProblem(&CorruptError{File: name, Reason: err.Error()})
	}
	if len(s.damage) > 0 {
		return t, nil
	}
	p.index, p.salt = &packfile.LazyIndex{}, s.salt
	p.applyScan(s)
	if !bytes.Equal(p.newTable().Raw, raw) {
		return t, c.reportProblem(&CorruptError{File: name, Reason: "index does not match its pack"})
	}
	return t, nil
}
