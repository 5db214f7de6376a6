package store

// Repaired is the name of RepairResult up to aergo 0.3.
//
// Deprecated: use RepairResult.
type Repaired = RepairResult

// Shared is the name of SharedPacks up to aergo 0.3.
//
// Deprecated: use SharedPacks.
type Shared = SharedPacks

// Hurry calls UseFastCompression.
//
// Deprecated: use UseFastCompression.
func Hurry(w Writer) {
	UseFastCompression(w)
}
