package format

import (
	"bytes"
	"fmt"
	"slices"

	"aergo/format/jsonscan"
	"aergo/table/value"
)

// detectLayout determines the layout of an input that begins with an object: one row per line, a sequence of
// multi-line rows, or an array of rows nested in that first object.
func (s *jsonSplitter) detectLayout(opt Options) error {
	text, err := s.in.sample(layoutBytes)
	if err != nil {
		return err
	}
	var b jsonscan.Brackets
	n, closed := b.Scan(text)
	if !closed && opt.Lenient { // the rows may follow a long description
		if text, err = s.in.sample(s.in.limit); err != nil {
			return err
		}
		n, closed = new(jsonscan.Brackets).Scan(text)
	}
	isAlone := len(bytes.TrimSpace(text[min(n, len(text)):])) == 0
	mayWrap := isAlone && (len(opt.Key) == 0 || opt.Lenient && n > layoutBytes)
	if closed && !mayWrap && opt.Sheet == "" && hasKey(text[:n], opt) {
		s.stream = !jsonscan.IsLine(text, n)
		return nil
	}
	arrays := jsonscan.FindArrays(text, func(object []byte) bool { return hasKey(object, opt) })
	if opt.Sheet != "" {
		arrays = slices.DeleteFunc(arrays, func(a jsonscan.Array) bool { return a.Path != opt.Sheet })
		if len(arrays) == 0 {
			return s.at.WrapError("", NewError(ErrSheet, "there is no member %q with an array of objects that have the key", opt.Sheet))
		}
	}
	if len(arrays) == 0 {
		// No array holds rows, so read the top-level objects themselves as rows. Any error is reported for
		// the first object.
		s.stream = closed && !jsonscan.IsLine(text, n) || !closed && bytes.IndexByte(text, '\n') >= 0
		return nil
	}

	candidates := make([]Candidate, len(arrays))
	for i, a := range arrays {
		candidates[i] = Candidate{Path: a.Path, Bytes: a.Bytes}
		candidates[i].Columns, _ = memberNames(a.First)
		s.members = append(s.members, a.Path)
	}
	best, err := opt.ChooseRows(candidates)
	if err != nil {
		return s.at.WrapError("", err)
	}
	arrays[0], s.members[0], s.members[best] = arrays[best], s.members[best], s.members[0]
	s.envelope, s.array = arrays[0].Depth, true
	s.note = fmt.Sprintf("reading the rows from %q", arrays[0].Path)
	s.consume(arrays[0].Offset)
	return nil
}

// hasKey reports whether the JSON object in text is a table row: either it has a member for each key column,
// or it is a row as aergo exports it.
func hasKey(text []byte, opt Options) bool {
	names, err := memberNames(text)
	if err == nil && !slices.ContainsFunc(opt.Key, func(name string) bool { return !slices.Contains(names, name) }) {
		return true
	}
	return newJSONReader(opt).isExported(text)
}

// memberNames returns the columns that the JSON object in text would have as a row.
func memberNames(text []byte) (names []string, err error) {
	jsonscan.BlankCommas(text)
	text, _ = jsonscan.DropRepeated(text)
	text, _ = jsonscan.RoundTiny(text)
	text = jsonscan.FoldDeep(text)
	fields, err := value.ParseJSONObject(text)
	for _, f := range fields {
		names = append(names, f.Name)
	}
	return names, err
}

// closeEnvelope skips the rest of the objects that enclose the array of rows.
func (s *jsonSplitter) closeEnvelope() error {
	b := jsonscan.Brackets{Depth: s.envelope}
	for {
		w := s.in.window()
		n, closed := b.Scan(w)
		if closed {
			s.consume(n)
			return nil
		}
		s.consume(len(w))
		if s.in.eof {
			return s.at.WrapError("", NewError(ErrSyntax, "the object around the rows is not closed"))
		}
		if err := s.in.fill(); err != nil {
			return err
		}
	}
}
