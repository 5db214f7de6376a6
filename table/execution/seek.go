package execution

// Seek is an error that the callback of View.Rows may return to reposition the scan, much as fs.SkipDir
// steers fs.WalkDir. The scan continues at Key within the same prefix, without reading the rows in between.
type Seek struct {
	Key []byte
	// Back selects the rows below Key, in descending order. Otherwise the scan ascends from Key.
	Back bool
}

func (*Seek) Error() string { return "a walk over rows was to go on elsewhere" }
