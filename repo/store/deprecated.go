package store

// The names of these types up to aergo 0.3.
type (
	// Deprecated: use RepairResult.
	Repaired = RepairResult
	// Deprecated: use SharedPacks.
	Shared = SharedPacks
)

// Hurry calls UseFastCompression.
//
// Deprecated: use UseFastCompression.
func Hurry(w Writer) {
	UseFastCompression(w)
}
