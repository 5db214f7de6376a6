package datamerge

import "aergo/format/linemerge"

// MergeLinesFirst merges as git does with the driver: by line if that is clean and gives a sound file, and
// otherwise by row and cell.
func MergeLinesFirst(name string, v linemerge.Versions, opts Options) (_ linemerge.Result, isByLine bool, _ error) {
	if byLine := linemerge.Merge(v); byLine.Conflicts() == 0 {
		verdict, err := Review(name, v, byLine.Ours(), opts)
		if err != nil {
			return nil, false, err
		}
		if verdict == Sound {
			return byLine, true, nil
		}
	}
	merged, err := Merge(name, v, opts)
	return merged.Text, false, err
}
