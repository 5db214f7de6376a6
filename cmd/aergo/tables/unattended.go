package tables

import "aergo/worktree"

// The parts of this package that aergo sync needs.

// TouchedFiles returns the working files that are not as aergo has left them. It does not need an open
// repository.
func (a Commands) TouchedFiles() (touched map[string]worktree.Stamp, err error) {
	err = a.withFiles(nil, func(t *worktree.Tree) error {
		touched = t.Touched()
		return nil
	})
	return touched, err
}

// PrintTaken says what has become of a file that was a working file already.
func (a Commands) PrintTaken(done *worktree.StageResult) error { return a.printTaken(done, nil) }

// NoteWritten says what has become of a file when its table had changed.
func (a Commands) NoteWritten(f *worktree.WriteResult) { a.noteWritten(f) }

// ExplainFile adds a hint to an error about a working file.
func ExplainFile(err error) error { return explainFile(err) }
