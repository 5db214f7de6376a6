package remote

import (
	"aergo/ops/blobstore"
	"aergo/repo/object"
)

// ReceiverOfFiles returns a Receiver whose received blocks refer to the given files.
func ReceiverOfFiles(files ...object.FileRef) *Receiver {
	return &Receiver{files: blobstore.SetOf(files...)}
}
