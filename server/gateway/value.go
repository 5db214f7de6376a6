package gateway

import (
	"context"
	"io"
	"net/http"
	"strconv"

	"aergo/repo/object"
	"aergo/table"
	"aergo/table/value"
)

const textType = "text/plain; charset=utf-8"

// serveValue responds with the value of a field, however long it is. The right to read the row is enough.
func (v *Visit) serveValue() (Answer, error) {
	name := v.query["field"]
	row, a, err := v.row()
	if err != nil {
		return a, err
	}
	enc, ok := table.Lookup(row.Data, name)
	if !ok {
		return Answer{}, &requestError{
			http.StatusNotFound, "no-field", "the row has no field " + quoteUntrusted(name), "request the row with get to see its fields",
		}
	}
	if value.KindOf(enc) == value.KindFile {
		return v.serveFieldFile(a, row, enc)
	}
	pieces := valuePieces{v.repo}
	kind, ref, long := value.AsLong(enc)
	if long {
		// Check for missing content now, while an error response can still be sent.
		if _, err := pieces.Get(v.ctx, ref.Hash); err != nil {
			return Answer{}, err
		}
	} else {
		kind = value.KindOf(enc)
	}
	switch kind {
	case value.KindText:
		a.Type = textType
	case value.KindBytes:
		a.Type = bytesType
		a.Header = append(a.Header, [2]string{"Content-Disposition", "attachment"})
	}
	if long && kind != value.KindList {
		a.Header = append(a.Header, [2]string{"Content-Length", strconv.FormatUint(ref.SizeBytes, 10)})
	}
	if value.HasChanges(enc) { // it is read into memory, so it counts as a query
		leave, err := v.g.queryGate.Enter(v.ctx, v.client())
		if err != nil {
			return Answer{}, err
		}
		v.cleanups = append(v.cleanups, leave)
	}
	a.Stream = func(w io.Writer) error { return value.Copy(v.sendCtx, w, pieces, enc) }
	return a, nil
}

// valuePieces reads the pieces of long values from a repository.
type valuePieces struct{ Repository }

// Get implements object.Getter.
func (p valuePieces) Get(ctx context.Context, h object.Hash) ([]byte, error) { return p.Object(ctx, h) }
