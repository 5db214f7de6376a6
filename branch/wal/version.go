package wal

import "aergo/repo/object"

// recordVersion is the kind of the record [23, version]. That record begins each frame that contains records
// unknown to version 1 of the format.
const recordVersion = 23

// Record returns the start of a record: an array of n elements, the first of which is kind.
func Record(n, kind int) []byte {
	return object.AppendUint(object.AppendArray(nil, n), uint64(kind))
}

// VersionRecord returns the record that states the format version of a frame, a group of records that are
// written to the log together. Every frame of a version above 1 begins with this record.
func VersionRecord(version uint64) []byte {
	return object.AppendUint(Record(2, recordVersion), version)
}

// CheckVersion returns an error that wraps object.ErrLater if the payload's version is above known.
func CheckVersion(payload []byte, known uint64) error {
	r := object.NewReader(payload)
	if r.Array(MaxBytes) == 0 || r.Array(2) != 2 || r.Uint() != recordVersion || r.Err() != nil {
		return nil // no version record; the caller reports malformed payloads
	}

	r.Version(known)
	return r.Err()
}
