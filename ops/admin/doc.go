// Package admin reads and changes the repository's Directory: identities, roles, grants, and the network
// whose delegates run the repository.
//
// Package consensus/directory has the rules of a Directory.
package admin
