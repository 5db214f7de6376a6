// Package sharing manages the repository that a team shares. It sets up a folder or object store for use
// without a daemon, says who may use it, and deletes and renames a remote's branches.
//
// The shared copy takes over the repository's Directory, and the original becomes an ordinary clone of it. So
// there is a single list of users, and a block that any of them seals there is valid in all clones. Private
// keys are never copied to the shared location. Package durable handles file permissions.
package sharing
