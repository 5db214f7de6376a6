package workspace

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"aergo/branch"
	"aergo/ops/importer"
	"aergo/ops/recalc"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/words"
	"aergo/server/gateway"
	"aergo/server/sheets"
	"aergo/sql/lexer"
	"aergo/table"
	"aergo/table/value"
	"aergo/worktree"
	"aergo/worktree/upload"
)

// maxDownloadRows bounds a table that is converted to a file, which happens in memory.
const maxDownloadRows = 1_000_000

func (s *server) download(v *gateway.Visit) (gateway.Answer, error) {
	name := v.Param("table")
	format := v.Param("format")
	if !slices.Contains([]string{"", "csv", "xlsx", "ods", "json"}, format) {
		return gateway.Answer{}, usageError("format must be csv, xlsx, ods or json", "leave it out for the table's own format")
	}
	at, err := v.Block(v.Param("at"))
	if err != nil {
		return gateway.Answer{}, err
	}
	tables, err := v.Repository().Tables(v.Context(), at.ID.String())
	if err == nil {
		err = checkDownload(tables, name)
	}
	if err != nil {
		return gateway.Answer{}, err
	}

	view, err := sheets.ParseView(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	var file worktree.File
	isView := view.Search+view.Sort != "" || len(view.Filters) > 0
	err = s.transfer(v, func() (err error) {
		if isView {
			file, err = s.downloadView(v, name, at, view)
		} else {
			file, err = s.downloadTable(v, name, at, format)
		}
		return err
	})
	if errors.Is(err, worktree.ErrKey) { // a table without declared columns has no file, but a query shows it
		query := "SELECT * FROM " + lexer.Quote(name)
		to := gateway.Link(v.Name(), "query", "sql", query, "at", at.ID, "format", "spreadsheet")
		return gateway.SeeOther("/api/v1/repositories/" + strings.TrimPrefix(to, "/r/")), nil
	}
	if err != nil {
		return gateway.Answer{}, err
	}

	if v.Request().Method == http.MethodGet {
		for _, table := range file.Tables {
			list, x := versionsOf(v, table), version{Commit: at.ID, IsPlain: file.IsPlain, IsPart: isView, Stamp: file.Stamp}
			if file.Copy != nil {
				x.Copy = list.storeCopy(&upload.Copy{Imported: map[string]*importer.Copy{file.Tables[0]: file.Copy}}, at.ID)
			}
			list.add(x, nil)
		}
	}
	if format == "csv" || file.IsPlain && format == "" {
		file.Data = markUTF8(file.Data)
	}
	header := [][2]string{{"Content-Disposition", attachment(file.Name)}}
	return gateway.Answer{Type: "application/octet-stream", Header: header, Body: file.Data}, nil
}

// markUTF8 puts a byte order mark before a text in UTF-8 that has accents, which Excel garbles without it.
func markUTF8(text []byte) []byte {
	const mark = "\ufeff"
	if !utf8.Valid(text) || utf8.RuneCount(text) == len(text) {
		return text
	}
	return append([]byte(mark), bytes.TrimPrefix(text, []byte(mark))...)
}

// downloadView returns the committed rows that a sheet shows in a view.
func (s *server) downloadView(v *gateway.Visit, table string, at branch.Block, view sheet.View) (worktree.File, error) {
	home, _ := v.Branch("") // any branch will do for a block
	d, err := sheet.Open(v.Context(), v.Repository().Inside(), &s.sheets, sheet.Viewer{Branch: home.Name, At: at.ID})
	if err != nil {
		return worktree.File{}, err
	}
	tuples, results, err := d.Keys(v.Context(), table, view, maxDownloadRows)
	if err != nil {
		return worktree.File{}, err
	}
	formats := formatsAt(v, at.ID, table)
	rows := worktree.SomeRows{Tuples: tuples, NumberFormat: func(tuple []byte, column string) string {
		if number := formats.Column(column).Format(tuple).Number; number != nil {
			return number.String()
		}
		return ""
	}}
	return worktree.DownloadRows(v.Context(), shownResults{v.Repository(), results, formats.Schema}, table, at, v.Param("format"), rows)
}

// downloadTable returns all rows of a table. Its own workbook has the formulas, and any other file gets
// their results. That file differs from the commit, so an upload needs a copy of it, as for a view.
func (s *server) downloadTable(v *gateway.Visit, name string, at branch.Block, format string) (worktree.File, error) {
	file, err := worktree.Download(v.Context(), v.Repository(), name, at, format)
	if err == nil && file.IsPlain && v.Rows(at.ID.String()).Results(name).IsStale() {
		file, err = s.downloadView(v, name, at, sheet.View{})
		file.Name = name + "." + cmp.Or(format, "csv")
	}
	return file, err
}

// shownResults presents a table with the results of formulas that its sheet shows.
type shownResults struct {
	repo.API
	results *recalc.Table
	schema  *table.Schema
}

func (s shownResults) Rows(ctx context.Context, name, at string, fn func(repo.Row) error) error {
	if !s.results.IsStale() {
		return s.API.Rows(ctx, name, at, fn)
	}
	return s.API.Rows(ctx, name, at, func(row repo.Row) (err error) {
		fields := table.FieldList(row.Data)
		for _, c := range s.schema.Columns {
			r := s.results.Result(row.Tuple, c.Name)
			if r.State == recalc.Outdated { // a file cannot grey it out, and an empty cell would pass for 0
				r.Value = value.AppendText(nil, "#N/A")
			}
			if r.Value != nil {
				fields = slices.DeleteFunc(fields, func(f value.Field) bool { return f.Name == c.Name })
				fields = append(fields, value.Field{Name: c.Name, Enc: r.Value})
			}
		}
		slices.SortFunc(fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
		if row.Data, err = table.AppendRow(nil, fields); err != nil {
			return err
		}
		return fn(row)
	})
}

func checkDownload(tables []repo.Table, name string) error {
	i := slices.IndexFunc(tables, func(t repo.Table) bool { return t.Name == name })
	if i < 0 {
		return fmt.Errorf("%q: %w", name, repo.ErrNoTable)
	}
	if tables[i].Rows > maxDownloadRows {
		return gateway.NewError(http.StatusRequestEntityTooLarge, "too-large",
			"a download has at most "+words.Number(maxDownloadRows)+" rows", "select a part of the table on the Query page")
	}
	return nil
}

// transfer calls fn once fewer than maxTransfers other calls are running.
func (s *server) transfer(v *gateway.Visit, fn func() error) error {
	select {
	case s.transfers <- struct{}{}:
		defer func() { <-s.transfers }()
		return fn()
	case <-v.Context().Done():
		return v.Context().Err()
	}
}

// attachment returns a Content-Disposition header for a user-chosen file name. It replaces the characters
// that could name another folder, or hide the file's real extension.
func attachment(name string) string {
	name = strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) || strings.ContainsRune(`/\:"`, r) {
			return '_'
		}
		return r
	}, name)
	return mime.FormatMediaType("attachment", map[string]string{"filename": name})
}
