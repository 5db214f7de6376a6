package execution

// Seek is what the function that View.Rows calls may return as its error, as those of fs.WalkDir do with
// fs.SkipDir. The walk then begins anew among the rows of its prefix, without reading those in between.
type Seek struct {
	Key []byte
	// Back asks for the rows below the key, descending. Otherwise they come from the key on.
	Back bool
}

func (*Seek) Error() string { return "a walk over rows was to go on elsewhere" }
