package scim

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"strings"
)

// acceptPlainManager lets a PATCH name a user's manager by a text, as Microsoft Entra does, where RFC 7643
// has an object. The library would refuse the whole request, and with it a deactivation that it carries.
func acceptPlainManager(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPatch {
			body, err := io.ReadAll(r.Body)
			if err != nil {
				http.Error(w, "the body cannot be read", http.StatusBadRequest)
				return
			}
			r.Body = io.NopCloser(bytes.NewReader(wrapManagers(body)))
		}
		next.ServeHTTP(w, r)
	})
}

// wrapManagers returns the body of a PATCH with each plain manager as an object. It leaves a body that it
// does not understand to the library.
func wrapManagers(body []byte) []byte {
	var request object
	if json.Unmarshal(body, &request) != nil {
		return body
	}

	operations, _ := request["Operations"].([]any)
	changed := false
	for _, each := range operations {
		op, _ := each.(object)
		if id, isText := op["value"].(string); isText && strings.HasSuffix(strings.ToLower(text(op, "path")), ":manager") {
			op["value"], changed = object{"value": id}, true
		}
	}
	if wrapped, err := json.Marshal(request); changed && err == nil {
		return wrapped
	}
	return body
}
