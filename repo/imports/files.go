package imports

import (
	"fmt"
	"io"
	"maps"

	"aergo/contract/table/format"
	"aergo/contract/table/format/notation"
	"aergo/contract/table/formats"
	"aergo/contract/table/keyless"
)

// Part is one of several files that are imported at once. They come one after the other.
type Part struct {
	Name   string
	Format string // as in Request
	Bytes  int64
}

// readFiles reads the file, or all parts. What the first shows of the columns' types holds for the others.
func readFiles(in io.Reader, req *Request, opt format.Options) (*format.Table, error) {
	if len(req.Parts) == 0 {
		return readFile(req.Format, in, opt)
	}
	opt.Types, opt.Found, opt.Layouts = maps.Clone(opt.Types), maps.Clone(opt.Found), map[string]notation.Layout{}
	var parts []format.Part
	for _, p := range req.Parts {
		part := io.LimitReader(in, p.Bytes)
		t, err := readFile(p.Format, part, opt)
		if err == nil {
			_, err = io.Copy(io.Discard, part) // what stands below the table
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", p.Name, err)
		}
		for _, c := range t.Columns() {
			switch _, stated := opt.Types[c.Name]; {
			case stated || t.Len() == 0:
			case opt.Typed && !c.Key && c.Type.HasExceptions(): // which the next may have, too
				opt.Found[c.Name] = c.Type
			default:
				opt.Types[c.Name] = c.Type
			}
		}
		dialect := t.Dialect()
		maps.Copy(opt.Layouts, dialect.Layouts())
		parts = append(parts, format.Part{Name: p.Name, Table: t})
	}
	return format.Join(parts)
}

func readFile(formatName string, in io.Reader, opt format.Options) (*format.Table, error) {
	if !keyless.Is(opt.Key) {
		return formats.Read(formatName, in, opt)
	}
	data, err := io.ReadAll(in)
	if err != nil {
		return nil, err
	}
	t, _, err := keyless.Read(formatName, data, opt)
	return t, err
}
