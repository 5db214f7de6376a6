package query

// LayoutTable holds the order of rows and the spelling of working files. The key of each row begins with the
// table that the file shows. Its rows mean nothing to people, so the API's Diff and Tables leave it out
// unless it is named.
const LayoutTable = "aergo-layout"
