package wal_test

import (
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5/memfs"

	"aergo/branch/wal"
	"aergo/internal/test/must"
	"aergo/repo/object"
)

func TestDamageIsToldFromATornTail(t *testing.T) {
	frame := wal.Append(nil, wal.Record(1, 1))
	flipped := slices.Clone(frame)
	flipped[len(flipped)-1] ^= 1
	for _, test := range []struct {
		name        string
		second      []byte // follows one intact frame
		refusal     error  // returned for each payload
		lengthBytes int
		want        error
	}{
		{"intact", frame, nil, 2 * len(frame), nil},
		{"torn header", frame[:wal.HeadBytes-1], nil, len(frame), nil},
		{"torn payload", frame[:len(frame)-1], nil, len(frame), nil},
		{"zeros", make([]byte, 2*wal.HeadBytes), nil, len(frame), nil},
		{"wrong checksum at the end", flipped, nil, len(frame), nil},
		{"wrong checksum before a frame", slices.Concat(flipped, frame), nil, 0, wal.ErrDamaged},
		{"malformed payload", nil, object.ErrMalformed, 0, wal.ErrDamaged},
		{"payload of a later version", nil, object.ErrLater, 0, object.ErrLater},
	} {
		got, err := wal.EachFrame(slices.Concat(frame, test.second), wal.ErrDamaged, func([]byte) error { return test.refusal })
		isDamage := errors.Is(test.want, wal.ErrDamaged)
		if got != int64(test.lengthBytes) || !errors.Is(err, test.want) || errors.Is(err, wal.ErrDamaged) != isDamage {
			t.Errorf("%s: %d bytes, %v, want %d, %v", test.name, got, err, test.lengthBytes, test.want)
		}
	}
}

func TestFramesOfLaterVersionsAreRefused(t *testing.T) {
	for version, want := range map[uint64]error{2: nil, 3: object.ErrLater} {
		payload := append(object.AppendArray(nil, 1), wal.VersionRecord(version)...)
		if err := wal.CheckVersion(payload, 2); !errors.Is(err, want) {
			t.Errorf("version %d: error is %v, want %v", version, err, want)
		}
	}
}

func TestReadsReachTheDurableLength(t *testing.T) {
	log := wal.NewLog(memfs.New(), "pool")
	end, err := log.Begin(wal.Append(nil, wal.Record(1, 1)))
	must.Do(t, err)
	for read, want := range map[wal.Position]error{
		end:                  nil,
		{File: end.File + 1}: nil,
		{File: end.File, LengthBytes: end.LengthBytes - 1}: wal.ErrDamaged,
		{}: wal.ErrDamaged,
	} {
		if err := log.TruncationCheck()(read); !errors.Is(err, want) {
			t.Errorf("read up to %+v: error is %v, want %v", read, err, want)
		}
	}
}

func TestTheCurrentFileIsNotRemoved(t *testing.T) {
	log := wal.NewLog(memfs.New(), "pool")
	at, err := log.Begin(nil)
	must.Do(t, err)
	if err := log.Remove(at.File); err == nil || !strings.Contains(err.Error(), "it is the current file") {
		t.Errorf("error is %v", err)
	}
}

func TestOnlyDamageIsRepaired(t *testing.T) {
	log := wal.NewLog(memfs.New(), "pool")
	_, err := log.Begin(wal.Append(nil, wal.Record(1, 1)))
	must.Do(t, err)
	report, err := log.Repair(object.ErrLater, func(uint64, []byte) error { return nil })
	if report != nil || !errors.Is(err, object.ErrLater) {
		t.Errorf("report is %+v, error is %v, want %v", report, err, object.ErrLater)
	}
}

// A length of 2 GiB or more is negative where int has 32 bits.
func TestSalvageSkipsAnImpossibleLength(t *testing.T) {
	frame := wal.Append(nil, wal.Record(1, 1))
	for _, length := range []uint32{0x7fffffff, 0xffff0000} {
		damaged := slices.Clone(frame)
		binary.BigEndian.PutUint32(damaged, length)
		frames, bits, lostBytes := wal.Salvage(slices.Concat(damaged, frame))
		if len(frames) != 1 || !slices.Equal(frames[0], frame) || bits != 0 || lostBytes != int64(len(damaged)) {
			t.Errorf("length %#x: frames are %x, with %d bits fixed and %d bytes lost", length, frames, bits, lostBytes)
		}
	}
}
