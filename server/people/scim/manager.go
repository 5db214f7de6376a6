package scim

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"strings"
)

// acceptPlainManager lets a PATCH give a user's manager as a string, as Microsoft Entra does, although RFC
// 7643 requires an object. Otherwise the library would refuse the whole request, including any deactivation
// in it.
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

// wrapManagers rewrites the body of a PATCH so that each manager given as a string becomes an object. It
// returns a body that it cannot parse unchanged, for the library to handle.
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
