package ui

import (
	"fmt"

	"aergo/repo/words"
)

// Clean escapes the control characters in untrusted text. It forwards to words.Clean.
func Clean(text string) string { return words.Clean(text) }

// Bytes returns a size with three digits or so, in units of 1000: "61.7 MB".
func Bytes(sizeBytes int64) string {
	if sizeBytes > -1000 && sizeBytes < 1000 {
		return fmt.Sprintf("%d B", sizeBytes)
	}
	value, unit := float64(sizeBytes)/1000, 0
	// 999.95 and above would be printed as 1000.0.
	for ; value >= 999.95 || value <= -999.95; value /= 1000 {
		unit++
	}
	return fmt.Sprintf("%.1f %cB", value, "kMGTPE"[unit])
}
