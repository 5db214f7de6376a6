package transfer

import "aergo/repo/object"

// download is the message by which a clone of aergo 0.7 asks for the server's packs, whose states it would
// take on trust. It is always answered by [noFrames], and the client then requests objects and executes them.
type download struct {
	Heads           []object.Hash
	FromBytes, Skip uint64
}

func (m *download) size() int { return 4 }
func (m *download) append(b []byte) []byte {
	b = appendHashes(appendHead(b, m, numberDownload), m.Heads)
	return object.AppendUint(object.AppendUint(b, m.FromBytes), m.Skip)
}

func (m *download) read(r *object.Reader) {
	m.Heads, m.FromBytes, m.Skip = readHashes(r, maxDownloadHeads), r.Uint(), r.Uint()
}

// noFrames is the message that answers a [download] with an empty list of pack frames.
type noFrames struct{}

func (m *noFrames) size() int { return 2 }
func (m *noFrames) append(b []byte) []byte {
	return object.AppendArray(appendHead(b, m, numberFrames), 0)
}
func (m *noFrames) read(r *object.Reader) { r.ArrayOf(0) }
