package importer

import (
	"bytes"
	"slices"

	"aergo/format/docversion"
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/internal/lists"
	"aergo/internal/pieces"
	"aergo/ops/importer/change"
	"aergo/repo/state/key"
)

// excerpterOf returns the named workbook format and its Excerpter. The Excerpter is nil if the format cannot
// make excerpts, which are copies of a workbook without its unchanged rows.
func excerpterOf(formatName string) (workbook.Format, workbook.Excerpter) {
	f, _ := formats.Workbook(formatName) // an unknown name gives a nil Excerpter
	cutter, _ := f.Kind.(workbook.Excerpter)
	return f, cutter
}

// newWorkbookIndex is NewIndex for a workbook. The index allows reading a workbook with some rows left out
// (an excerpt). Rows are never added to or removed from such an excerpt, since that would renumber the other
// rows.
func (f File) newWorkbookIndex(scale pieces.Scale) *Index {
	order := f.Rows.InputOrder() // rows without a key are found by their places, so no line may lie between them
	hasPlaces := len(order) > scale.LeadRows && f.Rows.Line(order[len(order)-1])-f.Rows.Line(order[0]) < len(order)
	if isKeyless(f.Options) && f.excerpt == nil && !(f.HidesKey() && hasPlaces) {
		return nil
	}
	kind, _ := excerpterOf(f.Format)
	req, err := kind.NewExcerptRequest(f.Data, f.Rows, f.Options, scale.LeadRows)
	if err != nil {
		return nil
	}
	return &Index{Scale: scale, Signature: f.signature(), Book: &req}
}

// CutBook is like CutText for a workbook.
func (x *Index) CutBook(r ReadSettings, copied, file []byte, rows change.List) (*Excerpts, error) {
	_, cutter := excerpterOf(r.Format)
	if cutter == nil {
		return nil, ErrExcerpt
	}
	out := &Excerpts{IsEdited: !bytes.Equal(copied, file), index: x}
	req := *x.Book
	req.Keys = map[string]bool{}
	for _, c := range rows {
		comps, _ := key.Decode(c.Tuple) // a damaged key is not found
		texts := lists.Map(comps, key.Component.String)
		req.Keys[workbook.JoinKey(texts)] = true
	}
	firstLine := req.From - x.LeadRows + 1
	if r.Known != nil {
		for i, name := range r.Known.Keys() {
			if req.Keys[name] {
				req.Rows = append(req.Rows, firstLine+i)
			}
		}
		req.Rows, req.Keys = slices.Sorted(slices.Values(req.Rows)), nil
	}

	before, after, err := cutter.CutExcerpts(copied, file, req)
	edges := lists.Map(before.Edges, func(line int) int { return line - firstLine })
	out.Copy, out.ofCopy = before.Data, excerpt{whole: copied, edges: edges, expand: withNewVersion(before.Expand)}
	out.File, out.ofFile = after.Data, excerpt{whole: file, expand: withNewVersion(after.Expand)}
	return out, err
}

// withNewVersion wraps expand, which turns a workbook of only the edited rows back into the whole workbook.
// The wrapper recomputes the document property that holds the workbook's version, so that it is a hash of all
// rows, and not only of the edited rows.
func withNewVersion(expand func([]byte) ([]byte, error)) func([]byte) ([]byte, error) {
	return func(edited []byte) ([]byte, error) {
		whole, err := expand(edited)
		if err != nil {
			return nil, ErrExcerpt
		}
		return docversion.Renew(whole)
	}
}
