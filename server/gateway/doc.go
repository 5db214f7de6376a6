// Package gateway serves the door over HTTP: JSON for every verb that reads, objects by their hash, and pages
// for people. API.md documents the JSON.
//
// By default it only reads. Options can let it accept batches signed by their authors, and forms with changes
// and calls, which an Editor applies or a LineSubmitter signs. It holds no key and decides no rights itself:
// it asks Access. A repository that the caller may not read looks like one that does not exist. Pending
// transactions, the operation log and remotes are never exposed.
//
// Other packages add routes and pages as a Part.
//
// Every name and value that it shows is treated as hostile. Pages run only the gateway's own scripts, and
// work without them. The size of requests and answers is bounded, and so is their number at a time. All of
// this applies to the gateway's own routes: each part documents what it adds.
package gateway
