package scim

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strconv"
)

// countItems corrects the itemsPerPage of a list response to the number of resources in it, as RFC 7644,
// section 3.4.2.4, requires. The library reports the requested page size instead.
func countItems(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		buffered := &bufferedResponse{ResponseWriter: w}
		next.ServeHTTP(buffered, r)
		if buffered.body.Len() > 0 {
			_, _ = w.Write(withCount(buffered.body.Bytes())) // fails only if the client has left
		}
	})
}

// bufferedResponse buffers the body of a response instead of sending it.
type bufferedResponse struct {
	http.ResponseWriter
	body bytes.Buffer
}

func (h *bufferedResponse) Write(p []byte) (int, error) { return h.body.Write(p) }

// withCount returns body with the correct itemsPerPage. A body that is not a list response is returned
// unchanged.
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
