package localweb

import (
	"net/http"
	"net/url"
	"testing"
)

func TestTheSheetShowsAndFindsPhonesFractionsAndExponents(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"numbers.xlsx", "numbers.ods"} {
		ann := newBookOwner(t, name)
		for _, text := range []string{"123-4562", "2 1/2", "2.47E+04", "555-1232"} {
			ann.wantShown("search="+url.QueryEscape(text), "2|(555) 123-4562|2 1/2|2.47E+04|555-1232")
		}
		ann.typeInto("book", 0, "Size", "7 3/4", http.StatusOK)
		ann.typeInto("book", 0, "Count", "5E-3", http.StatusOK)
		ann.commitDraft(http.StatusOK)
		ann.wantRows("book", "id,Phone,Size,Count,Local 1,5551234561,7.75,0.005,5551231 2,5551234562,2.5,24691.356,5551232")
	}
}
