// Package eval evaluates the formulas of spreadsheets, for display.
//
// It knows the operators and the common functions. It gives a result only where Excel and LibreOffice agree,
// whatever their language; TestOfficeComputesTheSame compares it with LibreOffice. Anything else is an error
// that IFERROR does not catch, and never a guess.
package eval

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"aergo/format/formula"
)

// Place is the position of a cell. Sheets are counted from 0, and columns and rows from 1.
type Place struct{ Sheet, Column, Row int }

// Book gives access to the cells of a workbook.
type Book interface {
	// Sheet returns the index of a sheet, or -1.
	Sheet(name string) int
	// Extent returns the last column and row of a sheet that have cells.
	Extent(sheet int) (columns, rows int)
	// Cell returns the value of a cell, or else isFormula.
	Cell(at Place) (v Value, isFormula bool)
	// Formula returns the formula of a cell in Excel's syntax, without defined names.
	Formula(at Place) (string, error)
}

// Evaluator evaluates the cells of a book, each at most once. It is not safe for concurrent use.
type Evaluator struct {
	ctx       context.Context // asked while cells are read
	book      Book
	today     time.Time
	functions map[string]function
	results   map[Place]result
	at        Place // of the formula that is being evaluated
	depth     int
	reads     int
}

type result struct {
	value Value
	err   error
}

// Limits of an evaluation.
const (
	maxDepth        = 20_000 // of formulas that wait for each other, and of the operations in them
	maxFormulaBytes = 16 << 10
	readsPerCheck   = 1024 // of the context
)

// New returns an evaluator that fails with ctx.Err() once ctx has ended. today is the value of TODAY().
func New(ctx context.Context, book Book, today time.Time) *Evaluator {
	return &Evaluator{ctx: ctx, book: book, today: today, functions: functions(), results: map[Place]result{}}
}

// Cell returns the value of a cell. An error of spreadsheets, such as #DIV/0!, is a value of the kind Error.
// err says why the value is unknown.
func (e *Evaluator) Cell(at Place) (Value, error) {
	e.reads++
	if e.reads%readsPerCheck == 0 && e.ctx.Err() != nil {
		e.reads-- // so that the next read fails too
		return Value{}, e.ctx.Err()
	}
	v, isFormula := e.book.Cell(at)
	if !isFormula {
		return v, nil
	}
	r, ok := e.results[at]
	if !ok {
		e.results[at] = result{err: unsupported("a formula that depends on its own result")}
		r.value, r.err = e.Formula(at)
		e.results[at] = r
	}
	return r.value, r.err
}

// Formula evaluates the formula of a cell, even if the book has a value for that cell.
func (e *Evaluator) Formula(at Place) (Value, error) {
	if err := e.ctx.Err(); err != nil {
		return Value{}, err
	}
	text, err := e.book.Formula(at)
	if err != nil {
		return Value{}, err
	}
	x, err := parse(text)
	if err != nil {
		return Value{}, err
	}

	outer := e.at
	e.at = at
	v, err := e.scalar(x)
	e.at = outer
	if code, ok := errors.AsType[cellError](err); ok {
		return Value{Kind: Error, Text: string(code)}, nil
	}
	v.Kind = cmp.Or(v.Kind, Number) // a formula shows an empty cell as 0
	return v, err
}

// cellError is an error value of spreadsheets while it passes through a formula.
type cellError string

const (
	errDivision cellError = "#DIV/0!"
	errValue    cellError = "#VALUE!"
	errNumber   cellError = "#NUM!"
	errMissing  cellError = "#N/A"
)

func (e cellError) Error() string { return string(e) }

func unsupported(what string) error { return errors.New("aergo cannot compute " + what) }

func errArguments() error { return unsupported("a function with these arguments") }

// read is like Cell, but returns an error value as a cellError.
func (e *Evaluator) read(at Place) (Value, error) {
	v, err := e.Cell(at)
	if v.Kind == Error {
		return Value{}, cellError(v.Text)
	}
	return v, err
}

// area is a rectangle of cells.
type area struct {
	first         Place
	width, height int
}

func (a area) place(column, row int) Place {
	return Place{a.first.Sheet, a.first.Column + column, a.first.Row + row}
}

// areaOf returns the cells of an expression, which must be a reference.
func (e *Evaluator) areaOf(x *expression) (area, error) {
	if x.kind != reference {
		return area{}, errArguments()
	}
	sheet, cells := e.at.Sheet, x.text
	if i := strings.LastIndexByte(x.text, '!'); i >= 0 {
		sheet, cells = e.book.Sheet(x.text[:i]), x.text[i+1:]
	}
	r, ok := formula.Parse(cells)
	if !ok || sheet < 0 || r.Right.N < r.Left.N || r.Bottom.N < r.Top.N {
		return area{}, unsupported(fmt.Sprintf("the reference %.60s", x.text))
	}
	first := Place{sheet, max(r.Left.N, 1), max(r.Top.N, 1)}
	return area{first, cmp.Or(r.Right.N, formula.MaxColumns) - first.Column + 1, cmp.Or(r.Bottom.N, formula.MaxRows) - first.Row + 1}, nil
}

// filled returns the width and height of the part of equally large areas in which one may have cells.
func (e *Evaluator) filled(areas ...area) (width, height int) {
	for _, a := range areas {
		columns, rows := e.book.Extent(a.first.Sheet)
		width, height = max(width, min(a.width, columns-a.first.Column+1)), max(height, min(a.height, rows-a.first.Row+1))
	}
	return width, height
}

// each calls fn with the positions in equally large areas at which one of them may have a cell.
func (e *Evaluator) each(areas []area, fn func(column, row int) error) error {
	for _, a := range areas {
		if a.width != areas[0].width || a.height != areas[0].height {
			return unsupported("with ranges of different sizes")
		}
	}
	width, height := e.filled(areas...)
	for row := range height {
		for column := range width {
			if err := fn(column, row); err != nil {
				return err
			}
		}
	}
	return nil
}

// scalar evaluates an expression to a single value.
func (e *Evaluator) scalar(x *expression) (Value, error) {
	return e.element(x, func(a area) (Value, error) {
		if a.width > 1 || a.height > 1 {
			return Value{}, unsupported("with whole ranges")
		}
		return e.read(a.first)
	})
}

// element evaluates an expression, and takes the value of each reference among its operands from pick.
func (e *Evaluator) element(x *expression, pick func(area) (Value, error)) (Value, error) {
	e.depth++
	defer func() { e.depth-- }()
	switch {
	case e.depth > maxDepth:
		return Value{}, unsupported("such a long chain of formulas")
	case x.kind == constant:
		return x.value, nil
	case x.kind == call:
		return e.call(x.text, x.operands)
	case x.kind == reference:
		a, err := e.areaOf(x)
		if err != nil {
			return Value{}, err
		}
		return pick(a)
	}

	left, err := e.element(x.operands[0], pick)
	if err != nil {
		return left, err
	}
	right, err := e.element(x.operands[1], pick)
	if err != nil {
		return right, err
	}
	return operate(x.text, left, right)
}
