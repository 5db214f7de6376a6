package worktree

import (
	"bytes"
	"context"
	"time"
)

// Stamp is the size and the modification time of a file.
type Stamp struct{ Bytes, Time int64 }

// clockTick is longer than the steps in which any disk keeps times. FAT's are two seconds.
const clockTick = 3 * time.Second

// sighting records the [Stamp] with which a file matched its stored copy. Times are in Unix nanoseconds.
//
// A second save within one tick of the disk's clock may have the same stamp. So a stamp stands for the
// content only once the content has been compared after that tick. The disk's clock may be far from ours, but
// the tick had begun when we first saw the stamp. A program such as cp -p can also give other content the
// same stamp. That moves the file's change time, and the content is then compared again.
type sighting struct {
	Bytes     int64 `json:"bytes"`
	Time      int64 `json:"time"`
	Changed   int64 `json:"changed,omitempty"`    // see changeTimeOf
	FirstSeen int64 `json:"first_seen,omitempty"` // by our clock
	IsSettled bool  `json:"settled,omitempty"`    // the content was compared after the tick
}

// Touched returns the files whose size or time has changed since aergo last saw them. It reads none of them.
// A result that keeps changing means that a file is being saved.
func (t *Tree) Touched() map[string]Stamp {
	out := map[string]Stamp{}
	for name, w := range t.record.allFiles() {
		now, _ := t.stamp(name) // a file is missing for a moment while some programs save
		if now != (Stamp{w.Bytes, w.Time}) {
			out[name] = now
		}
	}
	return out
}

// stamp returns the size and the modification time of a file.
func (t *Tree) stamp(name string) (Stamp, error) {
	t.survey.forget() // a stamp tells whether the file was saved meanwhile
	info, err := t.stat(name)
	if err != nil {
		return Stamp{}, err
	}
	return Stamp{info.Size(), info.ModTime().UnixNano()}, nil
}

// readChangeTime returns a file's change time, or 0 if that is unknown.
func readChangeTime(t *Tree, name string) int64 {
	info, err := t.stat(name)
	if err != nil {
		return 0
	}
	return changeTimeOf(t.absolute(name), info)
}

// readIfTouched reads a working file, and reports whether it differs from aergo's stored copy. It returns no
// data if the file has not been saved since w's [sighting].
func (t *Tree) readIfTouched(name string, w *fileState) (data []byte, edited bool, err error) {
	now, err := t.stamp(name)
	if err != nil {
		return nil, false, err
	}
	t.readStamps[pathOf(name)] = now
	isTouched := now != Stamp{w.Bytes, w.Time}
	tickBegan, changed := max(w.Time, w.FirstSeen), readChangeTime(t, name)
	if changed != w.Changed {
		tickBegan = max(tickBegan, changed)
	} else if !isTouched && w.IsSettled {
		return nil, false, nil
	}

	isTickOver := time.Since(time.Unix(0, tickBegan)) > clockTick
	if isTouched || !t.scale.IsWorthCutting(int(now.Bytes)) || !hasContent(t, name, w.Copy) {
		data, err = t.read(name)
		if err != nil {
			return nil, false, err
		}
		edited = contentName(data) != w.Copy
		if isTouched || edited {
			return data, edited, nil
		}
	}
	if isTickOver {
		w.IsSettled, w.Changed = true, changed
		t.settledBytes += now.Bytes
	}
	return nil, false, nil
}

// recordStamp records in w the size and time that a file had when it was read, or its current ones if it was
// not read.
func (t *Tree) recordStamp(name string, w *fileState) (err error) {
	now, wasRead := t.readStamps[pathOf(name)]
	if !wasRead {
		now, err = t.stamp(name)
	}
	w.sighting = sighting{Bytes: now.Bytes, Time: now.Time, Changed: readChangeTime(t, name), FirstSeen: time.Now().UnixNano()}
	return err
}

// minSettledBytes is the size below which reading files again is faster than writing the record.
const minSettledBytes = 1 << 20

// saveSettled stores the sightings that a reader has settled, so that the next command need not read these
// files. It gives up if the record is busy, replaced or read-only.
func (t *Tree) saveSettled(ctx context.Context) {
	if t.settledBytes < minSettledBytes || t.hasLocalNames() {
		return
	}
	t.settledBytes = 0
	ctx, giveUp := context.WithCancel(ctx)
	defer giveUp()
	release, err := t.lock.Acquire(ctx, func(string) { giveUp() })
	if err != nil {
		return
	}
	defer release()
	if now, err := t.readOwn(recordFile); err == nil && bytes.Equal(now, t.recordText) {
		_ = t.writeRecord()
	}
}
