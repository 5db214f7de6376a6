package workspace

import (
	"errors"
	"fmt"
	"mime"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"aergo/repo"
	"aergo/repo/words"
	"aergo/server/gateway"
	"aergo/worktree"
)

// maxDownloadRows bounds a table that is converted to a file, which happens in memory.
const maxDownloadRows = 1_000_000

func (s *server) download(v gateway.Visit) (gateway.Answer, error) {
	name, err := v.RequireParam("table")
	if err != nil {
		return gateway.Answer{}, err
	}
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

	var file worktree.File
	err = s.transfer(v, func() (err error) {
		file, err = worktree.Download(v.Context(), v.Repository(), name, at, format)
		return err
	})
	if errors.Is(err, worktree.ErrKey) { // a table without declared columns has no file, but a query shows it
		query := "SELECT * FROM " + quoteName(name)
		to := gateway.Link(v.Name(), "query", "sql", query, "at", at.ID, "format", "csv")
		return gateway.SeeOther("/api/v1/repositories/" + strings.TrimPrefix(to, "/r/")), nil
	}
	if err != nil {
		return gateway.Answer{}, err
	}

	if v.Request().Method == http.MethodGet {
		for _, table := range file.Tables {
			versionsOf(v, table).add(version{at.ID.String(), file.IsPlain})
		}
	}
	header := [][2]string{{"Content-Disposition", attachment(file.Name)}}
	return gateway.Answer{Type: "application/octet-stream", Header: header, Body: file.Data}, nil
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
func (s *server) transfer(v gateway.Visit, fn func() error) error {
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
