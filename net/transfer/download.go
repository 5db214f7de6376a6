package transfer

import "aergo/repo/object"

// download is the message by which a clone of aergo 0.7 asks for the server's packs, whose states it would
// take on trust. It is always answered by [noFrames], and the client then requests objects and executes them.
type download struct {
	Heads           []object.Hash
	FromBytes, Skip uint64
}

func (m *download) fields(c *coder) {
	c.begin(numberDownload, 4)
	c.hashes(&m.Heads, maxDownloadHeads)
	c.Uint(&m.FromBytes)
	c.Uint(&m.Skip)
}

// noFrames is the message that answers a [download] with an empty list of pack frames.
type noFrames struct{}

func (m *noFrames) fields(c *coder) {
	c.begin(numberFrames, 2)
	c.Array(0)
}
