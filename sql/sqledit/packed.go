package sqledit

import (
	"encoding/binary"
	"slices"

	"aergo/sql/param"
)

// packedParams holds the parameters of a statement in one allocation, at a fifth of their usual size. This
// matters because a transaction retains all values of a COPY. Each parameter is a byte for Untyped, followed
// by its name and its value, each prefixed by its length.
type packedParams []byte

func pack(params []param.Param) packedParams {
	var p packedParams
	for _, each := range params {
		untyped := byte(0)
		if each.Untyped {
			untyped = 1
		}
		p = append(p, untyped)
		p = append(binary.AppendUvarint(p, uint64(len(each.Name))), each.Name...)
		p = append(binary.AppendUvarint(p, uint64(len(each.Value))), each.Value...)
	}
	return slices.Clone(p) // drop the spare capacity
}

// unpack returns the parameters. Their values alias p.
func (p packedParams) unpack() []param.Param {
	var params []param.Param
	for len(p) > 0 {
		name, rest := p[1:].cut()
		value, rest := rest.cut()
		params = append(params, param.Param{Name: string(name), Value: value, Untyped: p[0] == 1})
		p = rest
	}
	return params
}

// cut returns the length-prefixed bytes that p begins with, and the rest.
func (p packedParams) cut() (first []byte, rest packedParams) {
	length, from := binary.Uvarint(p)
	to := from + int(length)
	return p[from:to:to], p[to:]
}
