package query

import (
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Position says where the checked out branch or tag is. It is the part of a [Status] that is cheap to read.
type Position struct {
	Branch     ref.Name // empty for a tag
	Head       object.Hash
	Height     uint64
	HasPending bool
	Edition    uint64
}
