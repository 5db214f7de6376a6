package backup

import "io"

// Verifier checks the files of archives against their manifests. It reads a file that several archives share
// only once. The zero value is ready for use.
type Verifier struct {
	intact map[sharedFile]bool
}

type sharedFile struct{ folder, name, sha256 string }

// Verify fails with ErrDamaged if a file of an archive is missing or has changed.
func (v *Verifier) Verify(f *ArchiveFolder) error {
	for _, e := range f.Manifest.Files {
		if err := v.VerifyFile(f, e); err != nil {
			return err
		}
	}
	return nil
}

// VerifyFile is Verify for one file.
func (v *Verifier) VerifyFile(f *ArchiveFolder, e Entry) error {
	id := sharedFile{f.fs.Root(), e.Beside, e.SHA256}
	if v.intact[id] {
		return nil
	}
	if err := f.Copy(io.Discard, e); err != nil || e.Beside == "" {
		return err
	}

	if v.intact == nil {
		v.intact = map[sharedFile]bool{}
	}
	v.intact[id] = true
	return nil
}
