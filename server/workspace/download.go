package workspace

import (
	"errors"
	"fmt"
	"mime"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"aergo/branch"
	"aergo/ops/importer"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/words"
	"aergo/server/gateway"
	"aergo/server/sheets"
	"aergo/sql/lexer"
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
	err = s.transfer(v, func() (err error) {
		if view.Search+view.Sort != "" || len(view.Filters) > 0 {
			file, err = s.downloadView(v, name, at, view)
		} else {
			file, err = worktree.Download(v.Context(), v.Repository(), name, at, format)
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
			list, x := versionsOf(v, table), version{Commit: at.ID, IsPlain: file.IsPlain, IsPart: file.Copy != nil, Stamp: file.Stamp}
			if x.IsPart {
				x.Copy = list.storeCopy(&upload.Copy{Imported: map[string]*importer.Copy{file.Tables[0]: file.Copy}}, at.ID)
			}
			list.add(x, nil)
		}
	}
	header := [][2]string{{"Content-Disposition", attachment(file.Name)}}
	return gateway.Answer{Type: "application/octet-stream", Header: header, Body: file.Data}, nil
}

// downloadView returns the committed rows that a sheet shows in a view.
func (s *server) downloadView(v *gateway.Visit, table string, at branch.Block, view sheet.View) (worktree.File, error) {
	home, _ := v.Branch("") // any branch will do for a block
	d, err := sheet.Open(v.Context(), v.Repository().Inside(), &s.sheets, sheet.Viewer{Branch: home.Name, At: at.ID})
	if err != nil {
		return worktree.File{}, err
	}
	tuples, err := d.Keys(v.Context(), table, view, maxDownloadRows)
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
	return worktree.DownloadRows(v.Context(), v.Repository(), table, at, v.Param("format"), rows)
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
