package wal

import "aergo/repo/object"

// recordVersion is the kind of the record [23, version], with which a frame begins that holds records which
// the first version of its file does not have.
const recordVersion = 23

// Record begins a record of a kind. It is an array of n elements, of which the kind is the first.
func Record(n, kind int) []byte {
	return object.AppendUint(object.AppendArray(nil, n), uint64(kind))
}

// VersionRecord returns the record that begins a frame of a later version than the first.
func VersionRecord(version uint64) []byte {
	return object.AppendUint(Record(2, recordVersion), version)
}

// CheckVersion returns an error that wraps object.ErrLater for a payload of a later version than is known.
func CheckVersion(payload []byte, known uint64) error {
	r := object.NewReader(payload)
	if r.Array(MaxBytes) == 0 || r.Array(2) != 2 || r.Uint() != recordVersion || r.Err() != nil {
		return nil // it is for its reader to judge
	}

	r.Version(known)
	return r.Err()
}
