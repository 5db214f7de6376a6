package bucket

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"time"

	"aergo/repo/object"
)

// uploadsMax is how many new parts are on their way to the store at the same time. Each is in memory.
const uploadsMax = 4

// A part that is cut off is sent again as a whole, so parts are as large as the line carries in partTime.
// Until one has shown how fast that is, they have firstPartBytes.
const (
	partTime       = 10 * time.Second
	firstPartBytes = 2 << 20
	partMinBytes   = 512 << 10
)

// sender puts new parts while their files are still being written to. Publishing a file waits for its parts.
type sender struct {
	free chan struct{} // holds one for each part on its way

	mu    sync.Mutex
	size  int                // of the next parts, in bytes
	parts map[string]*upload // by name, until they have arrived
	rooms [][]byte           // memory of parts that have arrived
	made  int                // rooms until now
	freed chan struct{}      // gets one when there is a room again
}

const (
	// nearRooms is how many parts are in memory if the store is near.
	nearRooms = 3
	// nearTime is how long a part takes at most if the store is near.
	nearTime = 100 * time.Millisecond
)

// upload is a part on its way, or one that has not arrived.
type upload struct {
	to   Objects
	data []byte
	done chan struct{} // closed when the store has answered, or does not
	lost bool          // it has not arrived; set before done is closed
	room []byte        // to be used again when it has arrived; nil if somebody else may need it
}

// roomBytes is the memory of a part that is being written to.
const roomBytes = saltBytes + partMaxBytes + 2<<20

func newSender() *sender {
	return &sender{free: make(chan struct{}, uploadsMax), size: firstPartBytes, parts: map[string]*upload{}, freed: make(chan struct{}, 1)}
}

// partBytes returns how large the next part is to be.
func (s *sender) partBytes() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.size
}

// timed notes how long a part has taken to arrive. Of a small one that says more about the distance than
// about the line.
func (s *sender) timed(sizeBytes int, took time.Duration) {
	if sizeBytes < partMinBytes {
		return
	}
	carried := float64(sizeBytes) * float64(partTime) / float64(max(took, 1))

	s.mu.Lock()
	defer s.mu.Unlock()
	s.size = int(max(partMinBytes, min(carried, partMaxBytes)))
}

// read fills b with bytes of a part that has not arrived, and says whether it is such a one.
func (s *sender) read(name string, b []byte, at int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	u := s.parts[name]
	if u != nil {
		copy(b, u.data[at:])
	}
	return u != nil
}

// newRoom returns memory for the object of a part that is being written to. It has the random bytes already.
func (s *sender) newRoom(sizeBytes int) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := len(s.rooms); n > 0 && sizeBytes <= roomBytes {
		room := s.rooms[n-1][:saltBytes]
		s.rooms = s.rooms[:n-1]
		_, _ = rand.Read(room) // which does not fail
		return room
	}
	s.made++
	return newRoom(max(sizeBytes, roomBytes))
}

// awaitRoom waits a moment for memory for the next part. What a process has never touched takes as long as a
// part to a store nearby.
func (s *sender) awaitRoom(ctx context.Context) {
	end := time.NewTimer(nearTime)
	defer end.Stop()
	for {
		s.mu.Lock()
		wait := len(s.rooms) == 0 && s.made >= nearRooms && s.made <= uploadsMax
		s.mu.Unlock()
		if !wait {
			return
		}
		select {
		case <-s.freed:
		case <-end.C:
			return
		case <-ctx.Done():
			return
		}
	}
}

// reuse gives back the memory of a part, of which nobody needs more than the sender.
func (s *sender) reuse(name string, room []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if u := s.parts[name]; u != nil {
		u.room = room
	} else {
		s.keep(room)
	}
}

// keep keeps memory to be used again. The caller holds mu.
func (s *sender) keep(room []byte) {
	if cap(room) >= roomBytes && len(s.rooms) <= uploadsMax {
		s.rooms = append(s.rooms, room)
		select {
		case s.freed <- struct{}{}:
		default:
		}
	}
}

// send begins to put a part. It fails if an earlier one does not arrive.
func (s *sender) send(ctx context.Context, to Objects, name string, data []byte) error {
	select {
	case s.free <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	if err := s.again(ctx); err != nil {
		<-s.free
		return err
	}
	u := &upload{to: to, data: data, done: make(chan struct{})}
	s.mu.Lock()
	s.parts[name] = u
	s.mu.Unlock()
	go func() {
		if began := time.Now(); u.create(ctx, name) == nil {
			s.timed(len(data), time.Since(began))
			s.forget(name)
		} else {
			u.lost = true
		}
		close(u.done)
		<-s.free
	}()
	return nil
}

func (s *sender) forget(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if u := s.parts[name]; u != nil {
		s.keep(u.room)
		delete(s.parts, name)
	}
}

// create puts a part, and repeats what the store has not answered.
func (u *upload) create(ctx context.Context, name string) error {
	var err error
	for range attempts {
		// It is ours if it is there: the request came twice.
		if _, err = u.to.Create(ctx, partsPrefix+name, u.data); err == nil || errors.Is(err, ErrRaced) {
			return nil
		}
		if errors.Is(err, ErrRefused) || ctx.Err() != nil {
			break
		}
	}
	return err
}

// again puts the parts again that have not arrived.
func (s *sender) again(ctx context.Context) error {
	lost := map[string]*upload{}
	s.mu.Lock()
	for name, u := range s.parts {
		select {
		case <-u.done:
			if u.lost {
				lost[name] = u
			}
		default:
		}
	}
	s.mu.Unlock()
	for name, u := range lost {
		if err := u.create(ctx, name); err != nil {
			return err
		}
		s.forget(name)
	}
	return nil
}

// arrived returns when some parts are in the store.
func (s *sender) arrived(ctx context.Context, parts ...part) error {
	for i := range parts {
		s.mu.Lock()
		u := s.parts[parts[i].Object]
		s.mu.Unlock()
		if u != nil {
			<-u.done
		}
	}
	return s.again(ctx)
}

// put writes a new part, and returns where the bytes are in it.
func (f *Folder) put(ctx context.Context, data []byte) (part, error) {
	p, err := f.send(ctx, salted(data), false)
	if err == nil {
		err = f.sender.arrived(ctx, p)
	}
	return p, err
}

// salted returns the object that is a new part with some bytes.
func salted(data []byte) []byte {
	return append(newRoom(saltBytes+len(data)), data...)
}

// newRoom returns memory for the object of a new part. It has the random bytes already.
func newRoom(sizeBytes int) []byte {
	room := make([]byte, saltBytes, sizeBytes)
	_, _ = rand.Read(room) // which does not fail
	return room
}

// send begins to put the object of a new part, and returns where the bytes are in it. Of one that is passing
// little is kept on this machine.
func (f *Folder) send(ctx context.Context, whole []byte, passing bool) (part, error) {
	name := object.Sum(whole).String()
	in, to, err := f.stores.newest()
	if err == nil {
		err = f.sender.send(ctx, to, name, whole)
	}
	if err != nil {
		return part{}, err
	}
	kept := whole
	if passing && len(whole) > blockBytes {
		kept = bytes.Clone(whole[:min(len(whole), blockBytes)]) // where a pack says which one it is
	}
	f.reader.keep(name, kept)
	return part{Object: name, ObjectBytes: int64(len(whole)), At: saltBytes, Bytes: int64(len(whole) - saltBytes), In: in}, nil
}
