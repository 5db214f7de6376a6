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

// serveValue answers with what a field holds, however long it is. The right to read the row is enough.
func (v *visit) serveValue() (answer, error) {
	name := v.query["field"]
	row, a, err := v.row()
	if err != nil {
		return a, err
	}
	enc, ok := table.Lookup(row.Data, name)
	if !ok {
		return answer{}, &requestError{
			http.StatusNotFound, "no-field", "the row has no field " + quoteUntrusted(name), "request the row with get to see its fields",
		}
	}
	if value.KindOf(enc) == value.KindFile {
		return v.serveFieldFile(a, row, enc)
	}
	pieces := valuePieces{v.repo}
	kind, ref, long := value.AsLong(enc)
	if long {
		// What is not here has an answer of its own.
		if _, err := pieces.Get(v.ctx, ref.Hash); err != nil {
			return answer{}, err
		}
	} else {
		kind = value.KindOf(enc)
	}
	switch kind {
	case value.KindText:
		a.contentType = textType
	case value.KindBytes:
		a.contentType = bytesType
		a.header = append(a.header, [2]string{"Content-Disposition", "attachment"})
	}
	if long && kind != value.KindList {
		a.header = append(a.header, [2]string{"Content-Length", strconv.FormatUint(ref.SizeBytes, 10)})
	}
	if value.HasChanges(enc) { // it is read whole
		leave, err := v.g.asking.Enter(v.ctx, v.g.clientOf(v.req))
		if err != nil {
			return answer{}, err
		}
		v.after = append(v.after, leave)
	}
	a.stream = func(w io.Writer) error { return value.Copy(v.sending, w, pieces, enc) }
	return a, nil
}

// valuePieces are those of long values.
type valuePieces struct{ Repository }

// Get implements object.Getter.
func (p valuePieces) Get(ctx context.Context, h object.Hash) ([]byte, error) { return p.Object(ctx, h) }
