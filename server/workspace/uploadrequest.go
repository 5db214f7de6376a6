package workspace

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"aergo/ops/importer"
	"aergo/server/gateway"
	"aergo/table/value"
	"aergo/worktree"
	"aergo/worktree/tracking"
	"aergo/worktree/upload"
)

var uploadParams = []string{
	"name", "branch", "table", "key", "types", "sheet", "header_row", "dates", "decimal", "encoding", "base", "force", "head", "message",
	"counters", "rules", "more", "delete", "mine", "theirs", "both", "others", "match", "only_update", "update_all", "share", "hidden",
}

// maxSheets limits the tables that one upload creates.
const maxSheets = 64

// maxCells limits the cells of an upload, since its bytes say little about the memory that reading it takes.
const maxCells = 3_000_000

const useClone = "put it into the folder of a clone, and add it there"

// tableChoice says how a file, or a sheet of it, becomes a table.
type tableChoice struct {
	Sheet     string            `json:"sheet"`
	Table     string            `json:"table"`
	HeaderRow int               `json:"header_row"`
	Key       []string          `json:"key"`
	Types     map[string]string `json:"types"`
	Counters  []string          `json:"counters"`
	Rules     []ruleChoice      `json:"rules"`
}

// readChoices returns the choice that the request's parameters make, followed by those of "more".
func readChoices(v *gateway.Visit) ([]tableChoice, error) {
	first := tableChoice{Sheet: v.Param("sheet"), Table: v.Param("table")}
	if text := v.Param("header_row"); text != "" {
		first.HeaderRow, _ = strconv.Atoi(text) // 0 for any other text
		if first.HeaderRow < 1 {
			return nil, usageError("the line of the column names must be a number, 1 or more", "correct it, or leave it empty")
		}
	}
	param := func(name string) []byte { return []byte(cmp.Or(v.Param(name), "null")) }
	if json.Unmarshal(param("key"), &first.Key) != nil || json.Unmarshal(param("types"), &first.Types) != nil {
		return nil, usageError("key or types cannot be read", `write them like ["id"] and {"zip":"text"}`)
	}
	if json.Unmarshal(param("counters"), &first.Counters) != nil || json.Unmarshal(param("rules"), &first.Rules) != nil {
		return nil, usageError("counters or rules cannot be read", `write them like ["left"] and [{"column":"left","is":"min","value":"0"}]`)
	}

	var more []tableChoice
	if json.Unmarshal(param("more"), &more) != nil || len(more) >= maxSheets {
		return nil, usageError(fmt.Sprintf("more cannot be read, or has %d sheets or more", maxSheets), `write it like [{"sheet":"Suppliers"}]`)
	}
	return append([]tableChoice{first}, more...), nil
}

func (c tableChoice) parse(v *gateway.Visit) (t upload.Target, err error) {
	t = upload.Target{Table: strings.TrimSpace(c.Table), Key: c.Key, Types: map[string]value.Type{}}
	t.Reading = worktree.ReadSettings{
		Sheet: c.Sheet, HeaderRow: max(c.HeaderRow, 0), Order: v.Param("dates"), Decimal: v.Param("decimal"), Encoding: v.Param("encoding"),
	}
	for column, name := range c.Types {
		if t.Types[column], err = value.ParseType(name); err != nil {
			return t, usageError("unknown type "+strconv.Quote(name), "choose a type from the list")
		}
	}
	return t, nil
}

func readConflictChoices(v *gateway.Visit) (upload.Choices, error) {
	c := upload.Choices{
		Mine: strings.Fields(v.Param("mine")), Theirs: strings.Fields(v.Param("theirs")), Both: strings.Fields(v.Param("both")),
		Others: tracking.Side(v.Param("others")),
	}
	if c.Others != "" && c.Others != tracking.Mine && c.Others != tracking.Theirs {
		return c, usageError("others must be mine or theirs", "leave it out to settle each conflict by its id")
	}
	return c, nil
}

func readMatch(v *gateway.Visit) (importer.Match, error) {
	m := importer.Match{OnlyUpdates: v.Param("only_update") == "true", UpdatesAll: v.Param("update_all") == "true"}
	if json.Unmarshal([]byte(cmp.Or(v.Param("match"), "null")), &m.Columns) != nil {
		return m, usageError("match cannot be read", `write it like ["name","room"]`)
	}
	if base := v.Param("base"); len(m.Columns) > 0 && base != foreignBase && base != detectBase {
		return m, usageError("match is only for a file from elsewhere", "add base=elsewhere")
	}
	return m, nil
}

func readUpload(v *gateway.Visit, choices []tableChoice) (u upload.File, err error) {
	if u.Name, err = v.RequireParam("name"); err != nil {
		return u, err
	}
	base := v.Param("base")
	u.Force, u.Deletes = v.Param("force") == "true", v.Param("delete") == "true"
	u.IsForeign, u.FindsCopy = strings.HasPrefix(base, foreignBase), base != "" && base != noBase
	u.Sharing = worktree.Sharing{Share: worktree.Share(v.Param("share")), TakesHidden: v.Param("hidden") == "true"}
	if err := u.Sharing.Share.Check(); err != nil {
		return u, err
	}
	if u.Choices, err = readConflictChoices(v); err != nil {
		return u, err
	}
	if u.Match, err = readMatch(v); err != nil {
		return u, err
	}
	for i, c := range choices {
		t, err := c.parse(v)
		if err != nil {
			return u, err
		}
		if i == 0 {
			u.Target = t
		} else {
			u.More = append(u.More, t)
		}
	}

	// Replace the gateway's error for a large body. Its hint, to send the request in parts, would make each
	// part replace the table's rows.
	u.Data, err = io.ReadAll(v.Request().Body)
	if tooLarge, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return u, gateway.NewError(http.StatusRequestEntityTooLarge, "too-large",
			fmt.Sprintf("the file is larger than %d MiB", tooLarge.Limit>>20), useClone)
	}
	return u, err
}
