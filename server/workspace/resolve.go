package workspace

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"

	"aergo/ops/choices"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/server/gateway"
	"aergo/server/gateway/htmlform"
	"aergo/server/sheets"
	"aergo/table/hiddenkey"
	"aergo/table/keytext"
)

// conflictID identifies a conflict in a posted HTML form, with a fingerprint of the values that the page
// showed.
type conflictID struct {
	Table string // empty for a waiting transaction without a conflicting cell
	Tuple []byte // the encoded key; empty for a schema
	Field string
	Seen  string // see repo.ResolveRequest
}

func idOf(c *repo.OpenCell) conflictID {
	return conflictID{c.Table, rowkey.Append(nil, c.Key...), c.Field, c.Fingerprint()}
}

// String encodes the ID for a hidden field of an HTML form. It uses base64, because browsers rewrite line
// breaks in fields, and a key or column name may contain them.
func (id conflictID) String() string { return encodeID(id) }

func encodeID[ID conflictID | pileID](id ID) string {
	data, _ := json.Marshal(id) // cannot fail on strings and bytes
	return base64.RawURLEncoding.EncodeToString(data)
}

func decodeID[ID conflictID | pileID](text string, id *ID) (ok bool) {
	data, err := base64.RawURLEncoding.DecodeString(text)
	return err == nil && json.Unmarshal(data, id) == nil
}

func (s *server) resolve(v *gateway.Visit) (gateway.Answer, error) {
	b, err := findBranch(v, v.Param("rev"))
	if err != nil {
		return gateway.Answer{}, err
	}
	if field(v, "pile") != "" {
		return s.resolveMany(v, b)
	}
	if field(v, "later") != "" {
		return s.letLaterTimeWin(v, b)
	}
	var id conflictID
	if !decodeID(field(v, "conflict"), &id) || id.Seen == "" {
		return gateway.Answer{}, errBadForm
	}

	var commit object.Hash
	err = s.change(v, sheets.Decide, b, "resolve", func(api repo.API) error {
		if id.Table == "" {
			commit, err = s.resolveTransaction(v, api)
			return err
		}
		req, err := s.parseChoice(v, b.Name, id)
		if err != nil {
			return err
		}
		done, err := api.Decide(v.Context(), req)
		commit = done.Block
		return err
	})
	return gateway.SeeOther(gateway.Link(v.Name(), "conflicts", "rev", b.Name, "skip", v.Param("skip"), "done", commit)), err
}

// emptyChoice is the value of the button that ends a conflict by emptying its cell.
const emptyChoice = "empty"

func (s *server) parseChoice(v *gateway.Visit, name ref.Name, id conflictID) (req repo.ResolveRequest, err error) {
	req = repo.ResolveRequest{Table: id.Table, Schema: len(id.Tuple) == 0, Field: id.Field, RowOnly: id.Field == "", Seen: id.Seen}
	subject := "the columns of " + id.Table
	if !req.Schema {
		key, err := rowkey.Decode(id.Tuple)
		if err != nil {
			return req, errBadForm
		}
		req.Key = keytext.Format(key)
		subject = strings.TrimSpace(id.Table + "/" + req.Key + " " + id.Field)
		if schema, _ := v.Repository().Schema(v.Context(), id.Table, string(name)); schema != nil && hiddenkey.Is(schema.Key) {
			subject = "a row of " + id.Table // its key means nothing to people
		}
	}
	req.Message = s.signedMessage(v, "Resolve "+subject)

	choice, text := field(v, "choice"), htmlform.PostedText(field(v, "value"))
	if choice == choices.SetValueID && strings.TrimSpace(text) == "" {
		return req, usageError("no value was typed, so the conflict stays", "type a value, or press Empty the cell")
	}
	if choice == emptyChoice {
		choice, text = choices.SetValueID, ""
	}
	choices.Select(&req, choice)
	switch choice {
	case "":
		err = errBadForm
	case choices.KeepBothID:
		req.NewKey = strings.TrimSpace(field(v, "key"))
	case choices.SetValueID:
		err = s.parseTyped(v, name, id, text, &req)
	}
	return req, err
}

// signedMessage adds the caller's name to a commit message, unless the caller owns the clone. The message has
// to name the caller, because the instruction to discard a change is signed with the key that signs the
// block, not with the caller's key.
func (s *server) signedMessage(v *gateway.Visit, message string) string {
	if s.isOwner(v) {
		return message
	}
	return fmt.Sprintf("%s, as %s has chosen", message, v.Who().Name)
}

// parseTyped parses the new value that the user has typed for a cell, and stores it in req. Like the browser
// sheet, it accepts the notation that the table's file uses.
func (s *server) parseTyped(v *gateway.Visit, name ref.Name, id conflictID, text string, req *repo.ResolveRequest) error {
	if req.Schema || id.Field == "" {
		return errBadForm
	}
	session, err := sheet.Open(v.Context(), v.Repository().Inside().OnBranch(name), &s.sheets, sheet.Viewer{Branch: name, Who: v.Who()})
	if err != nil {
		return err
	}
	typed := sheet.Decision{Row: hex.EncodeToString(id.Tuple), Column: id.Field, Text: text}
	parsed, err := session.Request(v.Context(), id.Table, typed)
	req.Set = parsed.Set
	return err
}

// resolveTransaction applies or discards a transaction that a merge has left unapplied, and that has no
// conflicting cell. It need not check a fingerprint of the values that the page showed, since transactions
// are immutable.
func (s *server) resolveTransaction(v *gateway.Visit, api repo.API) (object.Hash, error) {
	var done repo.MergeResult
	var err error
	switch tx := field(v, "tx"); {
	case tx == "":
		err = errBadForm
	case field(v, "choice") == choices.KeepID:
		done, err = api.DropExcluded(v.Context(), tx, s.signedMessage(v, "Discard a waiting change"))
	case field(v, "choice") == tx:
		done, err = api.ReplayExcluded(v.Context(), tx, s.signedMessage(v, "Apply a waiting change"))
	default:
		err = errBadForm
	}
	return done.Block, err
}
