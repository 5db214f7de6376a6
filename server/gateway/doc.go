// Package gateway serves the repository API over HTTP: JSON for every read operation, objects by their hash,
// and HTML pages. API.md documents the JSON.
//
// By default the gateway only reads. Options can let it accept batches signed by their authors, and forms
// with changes and calls, which an Editor applies or a LineSubmitter signs. It holds no key, and leaves all
// decisions on rights to Access. A repository that the caller may not read looks like one that does not
// exist. The operation log is never exposed. Only a caller who may Edit learns of uncommitted changes and of
// remotes.
//
// Other packages add routes and pages as a Part.
//
// Every name and value that the gateway shows is treated as hostile. Pages run only the gateway's own
// scripts, and are readable without them. The size of requests and answers is bounded, and so is the number
// of concurrent requests. These guarantees cover the gateway's own routes: each part documents what it adds.
package gateway
