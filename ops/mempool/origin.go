package mempool

import (
	"aergo/consensus/directory"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// OriginAt returns the origin of a batch that is submitted to a server of the Directory d. It is zero unless
// a governor can be told of it. server may be nil.
func OriginAt(d *directory.Directory, server *directory.Identity) directory.Key {
	if n := d.Network(); server == nil || n == nil || n.Governor == "" || !editions.Of(d.Edition()).SystemCalls {
		return directory.Key{}
	}
	return server.Key
}

// OwnOrigin is OriginAt for the node of this repository.
func OwnOrigin(r *plumbing.Repository, d *directory.Directory) directory.Key {
	return OriginAt(d, d.Identity(r.Config().Owner))
}

// AppendOrigin appends the extension that names the origin of a batch, if there is one.
func (s BaseState) AppendOrigin(extensions []object.Extension) []object.Extension {
	if s.Origin == (directory.Key{}) {
		return extensions
	}
	return append(extensions, object.Extension{ID: object.ExtensionOrigin, Data: s.Origin[:]})
}
