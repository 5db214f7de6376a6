// Package bytesize parses and formats sizes in bytes, such as 500MB or 2GiB.
package bytesize

import (
	"fmt"
	"strconv"
	"strings"
)

type unit struct {
	name  string
	bytes int64
}

// units returns the units of size, largest first.
func units() []unit {
	return []unit{
		{"TiB", 1 << 40}, {"TB", 1e12}, {"GiB", 1 << 30}, {"GB", 1e9}, {"MiB", 1 << 20}, {"MB", 1e6}, {"KiB", 1 << 10}, {"kB", 1e3}, {"B", 1},
	}
}

// Parse parses a positive integer followed by a unit. The unit is case-insensitive.
func Parse(typed string) (sizeBytes int64, err error) {
	for _, u := range units() {
		digits, ok := strings.CutSuffix(strings.ToLower(strings.TrimSpace(typed)), strings.ToLower(u.name))
		n, err := strconv.ParseInt(strings.TrimSpace(digits), 10, 64)
		if ok && err == nil && n > 0 && n <= 1<<60/u.bytes {
			return n * u.bytes, nil
		}
	}
	return 0, fmt.Errorf("%q is not a size, such as 500MB or 2GiB", typed)
}

// Format returns sizeBytes as an exact multiple of the largest unit that divides it.
func Format(sizeBytes int64) string {
	for _, u := range units() {
		if sizeBytes%u.bytes == 0 {
			return strconv.FormatInt(sizeBytes/u.bytes, 10) + " " + u.name
		}
	}
	return ""
}
