package cells

import (
	"fmt"

	"aergo/format/form"
	"aergo/ops/display"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/table"
	"aergo/table/derived"
	"aergo/table/keytext"
	"aergo/table/saved"
	"aergo/table/value"
)

// Note describes the change of a row in an internal table, such as a file's layout or a contract.
type Note struct {
	Text   string
	Fields []FieldDiff // for a reviewer who wants the details

	isRoutine bool // aergo has made the change by itself
}

// maxNoteFields is the maximum number of fields in a Note.
const maxNoteFields = 100

// DescribeBookkeeping describes any change of a table in which aergo keeps the details of working files. The
// keys and values of these tables mean nothing to people. It returns "" for other tables.
func DescribeBookkeeping(tableName string) string {
	switch {
	case tableName == query.LayoutTable:
		return "Changed the order of a file's rows, or how its values are written"
	case tableName == derived.Table:
		return "Recorded the results of a workbook's formulas"
	case saved.IsTable(tableName):
		return "Stored a file as it was saved"
	}
	return ""
}

func appendNotes(notes []Note, list []repo.Difference) []Note {
	if text := DescribeBookkeeping(list[0].Table); text != "" {
		return append(notes, Note{Text: text, isRoutine: true})
	}
	for _, d := range list {
		if d.Schema {
			continue
		}
		n := Note{Text: Line(describeChange(d))}
		for _, f := range display.DescribeForms(d).Fields {
			if len(n.Fields) < maxNoteFields && (d.Table != repo.TrackedFilesTable || isFileContent(d.Kind, f)) {
				n.Fields = append(n.Fields, FieldDiff{Name: f.Name, Old: Full(f.Old), New: Full(f.New), Differs: true})
			}
		}
		notes = append(notes, n)
	}
	return notes
}

func describeChange(d repo.Difference) string {
	verb := map[repo.DifferenceKind]string{repo.Added: "Added", repo.Removed: "Removed", repo.Changed: "Changed"}[d.Kind]
	key := keytext.Format(d.Key)
	switch {
	case d.Table == repo.TrackedFilesTable && d.Kind == repo.Changed:
		return "Changed the formatting of " + key
	case d.Table == repo.TrackedFilesTable:
		return verb + " the file " + key
	case d.Table == table.ContractTable:
		return verb + " the contract " + key
	case d.Table == "aergo.views":
		return verb + " the view " + key
	}
	return fmt.Sprintf("%s the record %s in %s", verb, key, d.Table[len("aergo."):])
}

// isFileContent reports whether a changed field of a file's row is something that a person wrote, such as a
// title or a cell outside the table.
func isFileContent(kind repo.DifferenceKind, f repo.FieldDifference) bool {
	if f.Name == form.WorkbookField {
		return kind == repo.Changed && value.KindOf(f.New) == value.KindText // DescribeForms has replaced the value with a description
	}
	return kind == repo.Changed && f.Name != form.LayoutField && f.Name != form.TemplateField
}
