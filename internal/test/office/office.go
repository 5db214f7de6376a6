// Package office simulates a person who uses a spreadsheet program. It edits and prints XLSX files with
// excelize, which shares no code with aergo's own handling of workbooks.
package office

import (
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
)

// Edit opens or creates a workbook, carries out some commands, and saves it. A command is one of these, with
// spaces between its words. A sheet that is not there is added, and ↵ in a text is a line break.
//
//	SHEET set CELL ROW...    rows from a cell down, with | between their cells: numbers, =formulas or texts
//	SHEET insert-row N       likewise delete-row; insert-column and delete-column take a letter
//	SHEET width COLUMN N
//	SHEET format RANGE CODE  a number format, such as 0%
//	SHEET link CELL URL
//	SHEET note CELL TEXT
//	SHEET chart CELL RANGE
//	SHEET table RANGE
//	SHEET name NAME RANGE
//	SHEET rename NAME
//	SHEET remove
//	SHEET hide               with "very", only a macro can show it; hide-row and hide-column take N or a letter
//	SHEET pivot RANGE FIELD  a pivot table of a range on any sheet
func Edit(path string, commands ...string) error {
	f, err := excelize.OpenFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		f = excelize.NewFile()
		err = f.SetSheetName("Sheet1", strings.Fields(commands[0])[0])
	}
	if err != nil {
		return err
	}
	for _, command := range commands {
		if err := Run(f, command); err != nil {
			return errors.Join(fmt.Errorf("%s: %w", command, err), f.Close())
		}
	}
	return errors.Join(f.SaveAs(path), f.Close())
}

// Run executes one command on an open workbook. See Edit for the commands.
func Run(f *excelize.File, command string) error {
	words := append(strings.Fields(command), "", "", "")
	sheet, first, second := words[0], words[2], words[3]
	if _, err := f.NewSheet(sheet); err != nil {
		return err
	}
	row, _ := strconv.Atoi(first) // excelize refuses row 0
	switch words[1] {
	case "set":
		return setRows(f, sheet, first, strings.Fields(command)[3:])
	case "insert-row":
		return f.InsertRows(sheet, row, 1)
	case "delete-row":
		return f.RemoveRow(sheet, row)
	case "insert-column":
		return f.InsertCols(sheet, first, 1)
	case "delete-column":
		return f.RemoveCol(sheet, first)
	case "width":
		width, err := strconv.ParseFloat(second, 64)
		return errors.Join(err, f.SetColWidth(sheet, first, first, width))
	case "format":
		from, to, _ := strings.Cut(first, ":")
		style, err := f.NewStyle(&excelize.Style{CustomNumFmt: &second})
		return errors.Join(err, f.SetCellStyle(sheet, from, to, style))
	case "link":
		return f.SetCellHyperLink(sheet, first, second, "External")
	case "note":
		return f.AddComment(sheet, excelize.Comment{Cell: first, Text: second})
	case "chart":
		return f.AddChart(sheet, first, &excelize.Chart{Type: excelize.Col, Series: []excelize.ChartSeries{{Values: second}}})
	case "table":
		return f.AddTable(sheet, &excelize.Table{Range: first})
	case "name":
		return f.SetDefinedName(&excelize.DefinedName{Name: first, RefersTo: second})
	case "rename":
		return f.SetSheetName(sheet, first)
	case "hide":
		return f.SetSheetVisible(sheet, false, first == "very")
	case "hide-row":
		return f.SetRowVisible(sheet, row, false)
	case "hide-column":
		return f.SetColVisible(sheet, first, false)
	case "pivot":
		fields := []excelize.PivotTableField{{Data: second}}
		return f.AddPivotTable(&excelize.PivotTableOptions{DataRange: first, PivotTableRange: sheet + "!K1:M9", Rows: fields, Data: fields})
	case "remove":
		return f.DeleteSheet(sheet)
	}
	return errors.New("no such command")
}

func setRows(f *excelize.File, sheet, corner string, rows []string) error {
	left, top, err := excelize.CellNameToCoordinates(corner)
	for i, row := range rows {
		for j, text := range strings.Split(row, "|") {
			cell, _ := excelize.CoordinatesToCellName(left+j, top+i) // on failure cell is empty, and the next call fails
			number, notNumber := strconv.Atoi(text)
			switch {
			case strings.HasPrefix(text, "="):
				err = errors.Join(err, f.SetCellFormula(sheet, cell, text[1:]))
			case notNumber == nil:
				err = errors.Join(err, f.SetCellValue(sheet, cell, number))
			default:
				err = errors.Join(err, f.SetCellStr(sheet, cell, strings.ReplaceAll(text, "↵", "\n")))
			}
		}
	}
	return err
}

// Print returns a line for each sheet of a workbook and for each named range, such as
//
//	Orders: id|eur 1|710 2|=B2*2 B=40
//
// A link follows its cell in angle brackets, and the widths that are set come last.
func Print(path string) (string, error) {
	f, err := excelize.OpenFile(path)
	if err != nil {
		return "", err
	}
	text, err := Describe(f)
	return text, errors.Join(err, f.Close())
}

// Describe is like [Print], but takes a workbook that is already open. It returns a line of text for each
// sheet and each named range.
func Describe(f *excelize.File) (string, error) {
	var out strings.Builder
	for _, sheet := range f.GetSheetList() {
		rows, err := f.GetRows(sheet)
		if err != nil {
			return "", err
		}
		line, columns := sheet+":", 0
		for i, row := range rows {
			for j := range row {
				row[j] = describeCell(f, sheet, j+1, i+1, row[j])
			}
			line, columns = line+" "+strings.TrimRight(strings.Join(row, "|"), "|"), max(columns, len(row))
		}
		line = strings.TrimSpace(line)
		usual, _ := f.GetColWidth(sheet, "XFD") // cannot fail, since the sheet exists
		for column := range columns {
			name, _ := excelize.ColumnNumberToName(column + 1)
			if width, err := f.GetColWidth(sheet, name); err == nil && width != usual {
				line += fmt.Sprintf(" %s=%v", name, width)
			}
		}
		out.WriteString(line + "\n")
	}
	for _, name := range f.GetDefinedName() {
		fmt.Fprintf(&out, "%s is %s\n", name.Name, name.RefersTo)
	}
	return out.String(), nil
}

// describeCell returns a cell's formula, or else its text, followed by any link.
func describeCell(f *excelize.File, sheet string, column, row int, text string) string {
	cell, _ := excelize.CoordinatesToCellName(column, row)
	if formula, err := f.GetCellFormula(sheet, cell); err == nil && formula != "" {
		text = "=" + formula
	}
	if ok, link, err := f.GetCellHyperLink(sheet, cell); ok && err == nil {
		text += "<" + link + ">"
	}
	return text
}
