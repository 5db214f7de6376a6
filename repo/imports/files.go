package imports

import (
	"fmt"
	"io"
	"maps"

	"aergo/contract/table/format"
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
	opt.Types = maps.Clone(opt.Types)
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
			if _, stated := opt.Types[c.Name]; !stated && t.Len() > 0 {
				opt.Types[c.Name] = c.Type
			}
		}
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
