package scim

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strconv"
)

// countItems makes a list's itemsPerPage the number of its resources, as RFC 7644 has it in section 3.4.2.4.
// The library gives the number that was asked for.
func countItems(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		held := &heldResponse{ResponseWriter: w}
		next.ServeHTTP(held, r)
		if held.body.Len() > 0 {
			_, _ = w.Write(withCount(held.body.Bytes())) // the client has left
		}
	})
}

// heldResponse keeps the body of a response back.
type heldResponse struct {
	http.ResponseWriter
	body bytes.Buffer
}

func (h *heldResponse) Write(p []byte) (int, error) { return h.body.Write(p) }

// withCount returns a body with the right itemsPerPage, or unchanged if it is no list.
func withCount(body []byte) []byte {
	var list map[string]json.RawMessage
	var resources []json.RawMessage
	if json.Unmarshal(body, &list) != nil || list["itemsPerPage"] == nil || json.Unmarshal(list["Resources"], &resources) != nil {
		return body
	}

	list["itemsPerPage"] = json.RawMessage(strconv.Itoa(len(resources)))
	if counted, err := json.Marshal(list); err == nil {
		return counted
	}
	return body
}
